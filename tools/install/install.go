package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/apikeys"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/preflight"
)

type installer struct {
	options
	cluster kubeContext
	// directory is temporary. It has the values and the published chart.
	directory string
	// confirm asks the user a question.
	confirm func(ctx context.Context, question string) bool
}

func (i installer) run(ctx context.Context) error {
	p, err := i.plan(ctx)
	if err != nil {
		for _, part := range p.ignored { // it may be the cause
			fmt.Println("WARNING:", part)
		}
		return err
	}
	fmt.Print("\n" + p.text(i.options, i.cluster))
	if !i.yes && !i.confirm(ctx, "Continue?") {
		return errors.New("nothing was changed")
	}
	defer reportProgress()()
	chart, err := i.publish(ctx, p.platforms)
	if err != nil {
		return err
	}
	if err := i.prepareNamespace(ctx, p); err != nil {
		return err
	}
	for _, values := range p.steps {
		fmt.Println("\nInstalling the chart with Qdrant", serverTag(values))
		if err := i.diagnosed(ctx, func() error { return i.upgrade(ctx, os.Stdout, chart, values) }); err != nil {
			return err
		}
		if err := i.awaitRollout(ctx); err != nil {
			return err
		}
	}
	fmt.Println("\nRunning helm test")
	if err := i.helm(ctx, os.Stdout, "test", i.release, "--logs", "--hide-notes"); err != nil {
		return fmt.Errorf("testing release %s, whose pods are ready: %w; the test also fails while shards move to a new pod, "+
			"so follow them with kubectl shepherd status, and run helm test again", i.release, err)
	}
	i.warnOfZones(ctx, p)
	fmt.Printf("\nThe release %s is ready. After `make plugin`, this shows its status:\n", i.release)
	fmt.Printf("  kubectl shepherd status --context %s --namespace %s\n", i.cluster.name, i.namespace)
	return nil
}

// reportProgress prints a line every 45 seconds, because the compiler and Helm work in silence.
func reportProgress() (stop func()) {
	began, stopped := time.Now(), make(chan struct{})
	go func() {
		for {
			select {
			case <-stopped:
				return
			case <-time.After(45 * time.Second):
				fmt.Fprintf(os.Stderr, "... make install is working (%.0f s)\n", time.Since(began).Seconds())
			}
		}
	}()
	return func() { close(stopped) }
}

// plan changes nothing.
func (i installer) plan(ctx context.Context) (plan, error) {
	fmt.Printf("Preflight in the context %s\n", i.cluster.name)
	p, err := i.chooseValues(ctx)
	if err != nil {
		return p, err
	}
	cluster, err := preflight.Observe(ctx, i.cluster.api, i.namespace, i.release, p.values)
	if err != nil {
		return p, err
	}
	if err := checkRegistry(i.registry, p.values); err != nil {
		return p, err
	}
	claims, err := i.claims(ctx)
	if err != nil {
		return p, err
	}
	p.reusedClaims, err = reusedClaims(i.options, p, claims)
	if err != nil {
		return p, err
	}
	if p, err = i.check(ctx, os.Stdout, p, cluster); err != nil {
		return p, err
	}
	running, err := i.runningServers(ctx)
	if err != nil {
		return p, err
	}
	p.steps, p.warnings = upgradeSteps(p.values, p.settings.Peers(), running)
	p.values = p.steps[len(p.steps)-1]
	// The chart refuses wrong values here, before anything is compiled.
	if err := i.upgrade(ctx, io.Discard, "charts/qdrant", p.steps[0], "--dry-run=server", "--set", "shepherd.image.repository=unpublished"); err != nil {
		return p, err
	}
	p.platforms = i.platforms
	if len(p.platforms) == 0 {
		p.platforms = platformsOf(cluster)
	}
	p.keys, err = i.planKeys(ctx, p)
	return p, err
}

func (i installer) chooseValues(ctx context.Context) (plan, error) {
	existing, err := i.existing(ctx)
	if err != nil {
		return plan{}, err
	}
	p := plan{existing: existing, files: valuesFiles(i.files, existing)}
	ofFiles, err := preflight.ReadValues(p.files...)
	if err != nil {
		return p, err
	}
	p.ignored = preflight.IgnoredParts(p.files...)
	if existing != nil {
		p.revoked = existing.values.TokensNotIn(ofFiles)
	}
	p.values = withoutStepTag(valuesToInstall(existing, ofFiles), ofFiles).Without(p.revoked)
	p.settings, err = p.values.Settings()
	return p, err
}

func (i installer) planKeys(ctx context.Context, p plan) (keysPlan, error) {
	core, exists := i.cluster.api.CoreV1(), false
	if secret := keysSecret(i.release, p.settings); secret != "" {
		_, err := core.Secrets(i.namespace).Get(ctx, secret, metav1.GetOptions{})
		if err != nil && !apierrors.IsNotFound(err) {
			return keysPlan{}, fmt.Errorf("reading the Secret %s: %w", secret, err)
		}
		exists = err == nil
	}
	claims, err := i.claims(ctx)
	if err != nil {
		return keysPlan{}, err
	}
	return planKeys(i.release, p.values, exists, claims)
}

// claims returns the names of all claims in the namespace.
func (i installer) claims(ctx context.Context) ([]string, error) {
	list, err := i.cluster.api.CoreV1().PersistentVolumeClaims(i.namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("listing the claims: %w", err)
	}
	var claims []string
	for _, claim := range list.Items {
		claims = append(claims, claim.Name)
	}
	return claims, nil
}

// confirmed takes Ctrl-C and the end of the input for no.
func confirmed(ctx context.Context, question string) bool {
	fmt.Print(question + " [y/N] ")
	answers := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(os.Stdin).ReadString('\n')
		answers <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case answer := <-answers:
		return answer == "y" || answer == "yes"
	case <-ctx.Done():
		return false
	}
}

// publish returns the archive of the chart that it has pushed.
func (i installer) publish(ctx context.Context, platforms []string) (string, error) {
	fmt.Println("\nPublishing")
	command := exec.CommandContext(ctx, "scripts/publish.sh", i.registry, i.directory, strings.Join(platforms, ","))
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	if err := childprocess.Run(ctx, command); err != nil {
		return "", fmt.Errorf("publishing to %s: %w", i.registry, err)
	}
	archives, err := filepath.Glob(filepath.Join(i.directory, "*.tgz"))
	if err != nil || len(archives) != 1 {
		return "", errors.Join(fmt.Errorf("publishing has left %d charts in %s", len(archives), i.directory), err)
	}
	return archives[0], nil
}

// prepareNamespace creates the namespace and the keys, unless they exist.
func (i installer) prepareNamespace(ctx context.Context, p plan) error {
	namespaces := i.cluster.api.CoreV1().Namespaces()
	// A user who may not read the namespace has been given one that exists.
	if _, err := namespaces.Get(ctx, i.namespace, metav1.GetOptions{}); apierrors.IsNotFound(err) {
		namespace := &corev1.Namespace{Name: i.namespace}
		if _, err := namespaces.Create(ctx, namespace, metav1.CreateOptions{}); err != nil {
			return fmt.Errorf("creating the namespace %s: %w", i.namespace, err)
		}
	}
	// Claims may have been restored while the image was compiled.
	keys, err := i.planKeys(ctx, p)
	if err != nil || !keys.create {
		return err
	}
	auth := p.settings.Auth
	entries := []string{auth.Keys.APIKey, auth.Keys.ReadOnlyAPIKey}
	_, err = apikeys.Ensure(ctx, i.cluster.api, i.namespace, auth.ExistingSecret, entries, func() string { return rand.Text() + rand.Text() })
	return err
}

// upgrade installs or upgrades the release with exactly these values. It does not let Helm wait, which would mark the
// release as failed if a long rollout is interrupted.
func (i installer) upgrade(ctx context.Context, out io.Writer, chart string, values preflight.Values, flags ...string) error {
	text, err := json.Marshal(values)
	if err != nil {
		return fmt.Errorf("writing the values: %w", err)
	}
	file := filepath.Join(i.directory, "release.json")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return fmt.Errorf("writing the values: %w", err)
	}
	args := []string{"upgrade", i.release, chart, "--install", "--reset-values", "--values", file, "--timeout", "15m"}
	return i.helm(ctx, out, append(args, flags...)...)
}
