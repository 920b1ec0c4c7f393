package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/preflight"
)

// check runs the preflight. If the user accepts the values that fit the cluster, it returns the plan with them.
func (i installer) check(ctx context.Context, out io.Writer, p plan, cluster preflight.Cluster) (plan, error) {
	report, err := preflight.Check(p.values, cluster)
	if err != nil {
		return p, err
	}
	if p.existing != nil {
		report = report.WithoutValues()
	}
	_, _ = io.WriteString(out, report.Text())
	if i.ignorePreflight || report.Passed() && i.yes {
		return p, nil
	}
	file := unusedName()
	var unmet error
	if !report.Passed() {
		unmet = i.unmet(p, file)
	}
	hasValues := slices.ContainsFunc(report.Findings, func(f preflight.Finding) bool { return f.Values != nil })
	// The values are chosen for a release without data.
	if !hasValues || !report.Fits() || p.reusedClaims > 0 {
		return p, unmet
	}
	fitted, err := report.ValuesFile()
	if err != nil {
		return p, err
	}
	_, _ = fmt.Fprintf(out, "\nThese values fit the cluster:\n\n%s\n", fitted)
	if !i.accepts(ctx, out, report.Warnings(), file) {
		return p, unmet
	}
	if err := createFile(file, fitted); err != nil {
		return p, fmt.Errorf("saving the values that fit: %w", err)
	}
	_, _ = fmt.Fprintf(out, "Saved them in %s\n", file)
	return p.withFile(file)
}

// accepts never takes YES=1 for the consent to a loss, because whoever set it has not seen that loss.
func (i installer) accepts(ctx context.Context, out io.Writer, losses []string, file string) bool {
	for _, loss := range losses {
		_, _ = fmt.Fprintln(out, loss)
	}
	if !i.yes {
		return i.confirm(ctx, "Save them in "+file+", and use them?")
	}
	if len(losses) > 0 {
		_, _ = fmt.Fprintln(out, "YES=1 does not accept that.")
	}
	return len(losses) == 0
}

func (p plan) withFile(file string) (plan, error) {
	values, err := preflight.ReadValues(file)
	if err != nil {
		return p, err
	}
	p.files = append(slices.Clone(p.files), file)
	p.values = helmvalues.Merge(p.values, values)
	p.settings, err = p.values.Settings()
	return p, err
}

func (i installer) unmet(p plan, file string) error {
	const unmet = "the cluster does not meet all needs, so nothing was changed. IGNORE_PREFLIGHT=1 continues all the same."
	if p.existing != nil {
		return errors.New(unmet + "\nOtherwise, change the cluster")
	}
	return fmt.Errorf(`%s
Change the cluster, or write the values above into a file, review it, and install with it:
  make plugin
  kubectl shepherd preflight --context %s --namespace %s -f %s --output values > %s
  make install OCI_REGISTRY=%s CONTEXT=%[2]s NAMESPACE=%[3]s RELEASE_NAME=%[7]s VALUES="%[8]s %[5]s"`,
		unmet, i.cluster.name, i.namespace, strings.Join(p.files, " -f "), file, i.registry, i.release, strings.Join(p.files, " "))
}

// unusedName returns a name for the values that fit, so that no file of the user is overwritten.
func unusedName() string {
	name := "my-cluster.yaml"
	for number := 2; ; number++ {
		if _, err := os.Lstat(name); err != nil {
			return name
		}
		name = fmt.Sprintf("my-cluster-%d.yaml", number)
	}
}

func createFile(name, text string) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = file.WriteString(text)
	return errors.Join(err, file.Close())
}
