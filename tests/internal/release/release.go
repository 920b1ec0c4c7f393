//go:build e2e

package release

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gruntwork-io/terratest/modules/helm"
	"github.com/gruntwork-io/terratest/modules/logger"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/some"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// Chart is the path of the project's chart from the root of the repository.
const Chart = "charts/qdrant"

// Values are the values of an installation or upgrade: files first, then documents. Later ones override earlier ones.
type Values struct {
	Files []string // paths from the root of the repository, or absolute
	YAML  []string // documents as a user would write them
	Args  []string // further arguments of helm install or helm upgrade: --version, --plain-http, --dry-run=server
}

// Release is a release name in a namespace of a cluster, installed or not.
type Release struct {
	Name      string
	Namespace string

	t       testing.TB // the test that made it
	cluster *cluster.Cluster
	command string
	home    string // helm's own files, so that nothing of the person's is read or written
}

// New returns a release without installing it.
func New(t testing.TB, c *cluster.Cluster, namespace, name string) *Release {
	t.Helper()
	if err := Require(); err != nil {
		t.Fatal(err)
	}
	return &Release{Name: name, Namespace: namespace, t: t, cluster: c, command: Command(), home: t.TempDir()}
}

// Using returns the same release with another helm command.
func (r *Release) Using(t testing.TB, command string) *Release {
	t.Helper()
	if err := Require(command); err != nil {
		t.Fatal(err)
	}
	other := *r
	other.command = command
	return &other
}

// Install is New followed by Release.Install.
func Install(t testing.TB, c *cluster.Cluster, namespace, name, chart string, values Values) *Release {
	t.Helper()
	r := New(t, c, namespace, name)
	r.Install(t, chart, values)
	return r
}

// Fullname returns the name of the release's objects, as the chart derives it.
func (r *Release) Fullname() string {
	if strings.Contains(r.Name, "qdrant") {
		return r.Name
	}
	return r.Name + "-qdrant"
}

// Selector returns the label selector of the release's Qdrant pods.
func (r *Release) Selector() string { return k8s.Selector(r.Name) }

// Install installs the chart (a path from the root of the repository, an archive, or oci://…) and fails the test if
// that fails.
func (r *Release) Install(t testing.TB, chart string, values Values) {
	t.Helper()
	if err := r.InstallE(t, chart, values); err != nil {
		t.Fatal(err)
	}
}

// InstallE is Install with the error, helm's own message in it, for installs that must be refused.
func (r *Release) InstallE(t testing.TB, chart string, values Values) error {
	t.Helper()
	options := r.optionsFor(t, "install", values)
	return r.timed(t, "install "+chart, func(ctx context.Context) error {
		return helm.InstallContextE(t, ctx, options, fromRoot(chart), r.Name)
	})
}

// Upgrade upgrades the release and fails the test if that fails. It never installs: a release that is not there is an
// error.
func (r *Release) Upgrade(t testing.TB, chart string, values Values) {
	t.Helper()
	if err := r.UpgradeE(t, chart, values); err != nil {
		t.Fatal(err)
	}
}

// UpgradeE is Upgrade with the error.
func (r *Release) UpgradeE(t testing.TB, chart string, values Values) error {
	t.Helper()
	options := r.optionsFor(t, "upgrade", values)
	return r.timed(t, "upgrade "+chart, func(ctx context.Context) error {
		// terratest adds --install, with which a test that lost its release would go on with a new one.
		if _, err := helm.RunHelmCommandAndGetOutputContextE(t, ctx, options, "history", "--max", "1", r.Name); err != nil {
			return err
		}
		return helm.UpgradeContextE(t, ctx, options, fromRoot(chart), r.Name)
	})
}

// Rollback goes back to a revision and fails the test if that fails; 0 is the one before the last.
func (r *Release) Rollback(t testing.TB, revision int, args ...string) {
	t.Helper()
	if err := r.RollbackE(t, revision, args...); err != nil {
		t.Fatal(err)
	}
}

// RollbackE is Rollback with the error.
func (r *Release) RollbackE(t testing.TB, revision int, args ...string) error {
	t.Helper()
	options := r.optionsFor(t, "rollback", Values{Args: args})
	return r.timed(t, fmt.Sprintf("rollback to %d", revision), func(ctx context.Context) error {
		return helm.RollbackContextE(t, ctx, options, r.Name, strconv.Itoa(revision))
	})
}

// Uninstall removes the release; its volumes stay.
func (r *Release) Uninstall(t testing.TB) {
	t.Helper()
	const purge = true
	options := r.optionsFor(t, "delete", Values{})
	err := r.timed(t, "uninstall", func(ctx context.Context) error {
		return helm.DeleteContextE(t, ctx, options, r.Name, purge)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Test runs the chart's own tests (helm test) and returns what helm and the test pods printed.
func (r *Release) Test(t testing.TB) string {
	t.Helper()
	out, err := r.TestE(t)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// TestE is Test with the error, for test pods that must fail.
func (r *Release) TestE(t testing.TB) (string, error) {
	t.Helper()
	out, err := r.run(t, "test", "test", "--logs", "--timeout", timeouts.HelmTest.String(), r.Name)
	if err != nil {
		err = fmt.Errorf("%w\n%s", err, out)
	}
	return out, err
}

// Notes returns the notes that helm printed.
func (r *Release) Notes(t testing.TB) string { t.Helper(); return r.get(t, "notes") }

func (r *Release) get(t testing.TB, what string) string {
	t.Helper()
	out, err := r.run(t, "get "+what, "get", what, r.Name)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// Helm runs another helm command against the cluster, such as "package", "push" or "history".
func (r *Release) Helm(t testing.TB, command string, args ...string) (string, error) {
	t.Helper()
	return r.run(t, command, command, args...)
}

// WaitReady waits until the release's StatefulSet has rolled out to the number of replicas that the test asks for.
func (r *Release) WaitReady(t testing.TB, replicas int32) {
	t.Helper()
	begin := time.Now()
	if err := r.cluster.WaitRollout(t.Context(), r.Namespace, r.Fullname(), replicas, timeouts.Rollout); err != nil {
		t.Fatal(err)
	}
	t.Logf("%s: %d replicas rolled out and ready after %s", r.Fullname(), replicas, time.Since(begin).Round(time.Second))
}

// Pods lists the release's Qdrant pods, ordinals in order. Without any the test ends.
func (r *Release) Pods(t testing.TB) []corev1.Pod {
	t.Helper()
	pods, err := r.cluster.Pods(t.Context(), r.Namespace, r.Selector())
	if err != nil {
		t.Fatal(err)
	}
	return some.Of(t, pods)
}

func (r *Release) run(t testing.TB, what, command string, args ...string) (string, error) {
	t.Helper()
	var out string
	err := r.timed(t, what, func(ctx context.Context) (err error) {
		out, err = helm.RunHelmCommandAndGetOutputContextE(t, ctx, r.options(), command, args...)
		return err
	})
	return out, err
}

func (r *Release) timed(t testing.TB, what string, run func(ctx context.Context) error) error {
	t.Helper()
	// Longer than helm's own --timeout: a helm that is killed leaves the release pending. Without the test's
	// cancellation, so that it works in a t.Cleanup.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), timeouts.Helm+timeouts.Request)
	defer cancel()
	begin := time.Now()
	err := run(ctx)
	t.Logf("%s %s (release %s, namespace %s): %.1f s", filepath.Base(r.command), what, r.Name, r.Namespace, time.Since(begin).Seconds())
	if err != nil {
		return fmt.Errorf("%s %s of release %s: %w", filepath.Base(r.command), what, r.Name, err)
	}
	return nil
}

// options are those of every helm command.
func (r *Release) options() *helm.Options {
	return &helm.Options{
		KubectlOptions: r.Kubectl(),
		Logger:         logger.Discard,
		EnvVars: map[string]string{
			programVariable:    programOf(r.command),
			"HELM_CACHE_HOME":  filepath.Join(r.home, "cache"),
			"HELM_CONFIG_HOME": filepath.Join(r.home, "config"),
			"HELM_DATA_HOME":   filepath.Join(r.home, "data"),
			"KUBECONFIG":       r.cluster.Kubeconfig,
		},
	}
}

// optionsFor adds the values and the timeout of a helm command. It writes the documents to files that only this user
// reads: on the command line they would be in the process list.
func (r *Release) optionsFor(t testing.TB, command string, values Values) *helm.Options {
	t.Helper()
	options := r.options()
	options.ExtraArgs = map[string][]string{command: slices.Concat(values.Args, []string{"--timeout", timeouts.Helm.String()})}
	for _, file := range values.Files {
		options.ValuesFiles = append(options.ValuesFiles, fromRoot(file))
	}
	for _, document := range values.YAML {
		file := filepath.Join(t.TempDir(), "values.yaml")
		require.NoError(t, os.WriteFile(file, []byte(document), 0o600), "writing values of release %s", r.Name)
		options.ValuesFiles = append(options.ValuesFiles, file)
	}
	return options
}

// fromRoot makes a path of the repository absolute; what is none (oci://…, an absolute path) stays as it is.
func fromRoot(path string) string {
	root, err := repository.Root()
	if err != nil || filepath.IsAbs(path) || strings.Contains(path, "://") {
		return path
	}
	if _, err := os.Stat(filepath.Join(root, path)); err != nil {
		return path
	}
	return filepath.Join(root, path)
}
