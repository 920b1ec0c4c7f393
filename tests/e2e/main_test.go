//go:build e2e

// Package e2e proves the chart's promises on a real Kubernetes cluster with a real Qdrant. It starts one kind cluster for
// the whole package (or uses the one that E2E_KUBECONFIG names), gives each test a namespace, and deletes both.
//
// suites.yaml groups the tests by subject. E2E_SUITE names the suite of a run, which then has to use the permissions that the list
// expects of it. A run that leaves a namespace, a claim, a Lease, a cordoned node or a container behind fails.
//
// It needs Docker, kind's node image, Qdrant's image and helm. Where one is missing every test is skipped, with the command
// that helps. FULL=1 runs with more vectors and shards; KEEP=1 leaves the cluster; ARTIFACTS=directory
// is where failed tests leave their evidence; E2E_INSTALL_CSI=command installs a storage driver with snapshots, for the tests that need one;
// E2E_TIMEOUT_SCALE=2 doubles every timeout; E2E_LOSE_WRITE=1 takes an acknowledged write
// away before each verdict, to see that every suite then fails.
package e2e

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gruntwork-io/terratest/modules/logger"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/needs"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
	"github.com/qdrant-shepherd/shepherd/tools/suites/suitefile"
)

// What TestMain leaves for the tests; requireCluster hands it out.
var suite struct {
	cluster *cluster.Cluster
	missing error // why there is no cluster
}

func TestMain(m *testing.M) {
	flag.Parse()
	logger.Default = logger.Discard // terratest would print each try of a wait
	os.Exit(run(m))
}

// run is TestMain with deferred calls, which os.Exit would leave out.
func run(m *testing.M) (code int) {
	if list := flag.Lookup("test.list"); list != nil && list.Value.String() != "" {
		return m.Run() // names only
	}
	fmt.Printf("e2e: suite=%s full=%t keep=%t kubeconfig=%s node-image=%s qdrant-image=%s artifacts=%s timeout-scale=%g\n",
		cmp.Or(os.Getenv(suiteVariable), "(all)"), full(), cluster.Keep(), cmp.Or(cluster.Existing(), "(a new kind cluster)"), images.Node(), images.Qdrant(),
		cmp.Or(os.Getenv("ARTIFACTS"), "(temporary)"), timeouts.Scale)

	ctx := context.Background()
	if suite.missing = missing(ctx); suite.missing != nil {
		fmt.Printf("SKIP: %v\n", suite.missing)
		return m.Run()
	}
	c, err := cluster.Start(ctx, cluster.Options{Shared: os.Getenv(sharedVariable), ShortPeriods: !full()})
	if err != nil {
		fmt.Fprintf(os.Stderr, "e2e: %v\n", err)
		return 1
	}
	fail := func(err error) {
		if err != nil {
			fmt.Fprintf(os.Stderr, "FAIL: %v\n", err)
			code = max(code, 1)
		}
	}
	defer func() {
		if code != 0 || !handsClusterOn() {
			fail(closeCluster(ctx, c))
		}
	}()
	before, err := c.Inventory(ctx)
	if err != nil {
		fail(err)
		return code
	}
	earlier := 0 // requests that an existing cluster has in its audit log from before
	if requests, err := c.Requests(ctx); err == nil {
		earlier = len(requests)
	}
	suite.cluster = c
	code = m.Run()
	if c.Deleted() {
		return max(code, 1) // there is nothing to look at
	}
	fail(checkPermissions(ctx, c, earlier))
	if code != 0 && c.Kept {
		fmt.Println("e2e: the namespaces of failed tests stay, so what is left behind is not looked for")
		return code
	}
	fail(c.AwaitNothingLeft(ctx, before))
	return code
}

// sharedVariable names the directory of a cluster that the suites of one `make test-e2e` share.
const sharedVariable = "E2E_SHARED_CLUSTER"

// handsClusterOn reports whether the next suite may use the cluster, if this one passes.
func handsClusterOn() bool {
	file, err := suitefile.Read("../..")
	if err != nil || os.Getenv(sharedVariable) == "" {
		return false
	}
	running, err := file.Suite(os.Getenv(suiteVariable))
	return err == nil && !running.BreaksNodes
}

// closeCluster deletes a cluster of this run's own, and makes sure that none of its containers stays.
func closeCluster(ctx context.Context, c *cluster.Cluster) error {
	if err := c.Close(); err != nil || c.Kept {
		return err
	}
	left, err := c.Containers(ctx)
	if err == nil && len(left) > 0 {
		err = fmt.Errorf("containers left behind: %v", left)
	}
	return err
}

// missing says what this machine lacks to run any test of this package, with the command that helps.
func missing(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, timeouts.Request)
	defer cancel()
	if err := release.Require(release.Command(), "kubectl"); err != nil {
		return err
	}
	if cluster.Existing() != "" {
		return nil // whatever its nodes need they pull, or have
	}
	if err := images.EngineAnswers(ctx); err != nil {
		return err
	}
	return images.Present(ctx, images.Node(), images.Qdrant())
}

// requireCluster is the first call of every test.
func requireCluster(t *testing.T) *cluster.Cluster {
	t.Helper()
	if suite.missing != nil {
		t.Skipf("SKIP: %v", suite.missing)
	}
	return suite.cluster
}

// suiteOf returns the suite that lists a test.
func suiteOf(t *testing.T) suitefile.Suite {
	t.Helper()
	file, err := suitefile.Read("../..")
	require.NoError(t, err)
	test, _, _ := strings.Cut(t.Name(), "/")
	at := slices.IndexFunc(file.Suites, func(s suitefile.Suite) bool { return slices.Contains(s.Tests, test) })
	require.NotEqual(t, -1, at, "%s is in no suite; add it to %s", test, suitefile.Path)
	return file.Suites[at]
}

// requireDeclared fails the test unless its suite lists the need.
func requireDeclared(t *testing.T, need string) {
	t.Helper()
	file, err := suitefile.Read("../..")
	require.NoError(t, err)
	test, _, _ := strings.Cut(t.Name(), "/")
	require.NoError(t, needs.Declared(file, test, need))
}

// requireImages skips the test where the engine lacks an image beyond Qdrant's, and puts it onto the nodes.
func requireImages(t *testing.T, c *cluster.Cluster, names ...string) {
	t.Helper()
	for need, image := range needs.Images {
		if slices.Contains(names, image) {
			requireDeclared(t, need)
		}
	}
	if c.NodesAreContainers() {
		if err := images.Present(t.Context(), names...); err != nil {
			t.Skipf("SKIP: %v", err)
		}
	}
	if err := c.LoadImages(t.Context(), names...); err != nil {
		t.Fatal(err)
	}
}

// requireNetworkPolicy skips the test where the network plugin lets through what a policy denies.
func requireNetworkPolicy(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	enforced, err := c.EnforcesNetworkPolicy(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if !enforced {
		t.Skip("SKIP: this cluster's network plugin does not enforce NetworkPolicies; set E2E_KUBECONFIG to a cluster whose plugin does")
	}
}

// step runs one part of a test and logs how long it took, so that the output reads as the story of the test. It stops
// the test where the part failed.
func step(t *testing.T, what string, part func()) {
	t.Helper()
	begin := time.Now()
	t.Logf("▶ %s", what)
	part()
	if t.Failed() {
		t.Fatalf("✗ %s, after %.1f s", what, time.Since(begin).Seconds())
	}
	t.Logf("✓ %s, %.1f s", what, time.Since(begin).Seconds())
}
