package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/preflight"
)

func parse[T any](t *testing.T, text string) (value T) {
	t.Helper()
	require.NoError(t, yaml.Unmarshal([]byte(text), &value))
	return value
}

func TestOptions(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		env      string
		terminal bool
		want     string
	}{
		{env: `{OCI_REGISTRY: r, NAMESPACE: ns}`, terminal: true},
		{env: `{OCI_REGISTRY: r, NAMESPACE: ns, "YES": "1"}`},
		{env: `{OCI_REGISTRY: r, NAMESPACE: ns}`, want: "set YES=1"},
		{env: `{OCI_REGISTRY: r, NAMESPACE: ns, "YES": "0"}`, want: "set YES=1"},
		{env: `{OCI_REGISTRY: r}`, terminal: true, want: "NAMESPACE="},
		{env: `{OCI_REGISTRY: r, NAMESPACE: ns, ROLLOUT_TIMEOUT: long}`, terminal: true, want: "ROLLOUT_TIMEOUT"},
	} {
		env := parse[map[string]string](t, c.env)
		_, err := readOptions(func(name string) string { return env[name] }, c.terminal)
		if c.want == "" {
			assert.NoError(t, err, c.env)
		} else {
			assert.ErrorContains(t, err, c.want, c.env)
		}
	}
}

func TestTheContextStaysTheOneThatWasRead(t *testing.T) {
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	t.Setenv("KUBECONFIG", kubeconfig)
	write := func(current, serverOfA string) {
		require.NoError(t, os.WriteFile(kubeconfig, fmt.Appendf(nil, `
current-context: %q
contexts: [{name: a, context: {cluster: a}}, {name: b, context: {cluster: b}}]
clusters: [{name: a, cluster: {server: %q}}, {name: b, cluster: {server: "https://b.invalid"}}]
`, current, serverOfA), 0o600))
	}
	write("", "https://a.invalid")
	_, err := connect("")
	require.ErrorContains(t, err, "no current context")
	_, err = connect("c")
	require.ErrorContains(t, err, "reading the context c")

	write("a", "https://a.invalid")
	read, err := connect("")
	require.NoError(t, err)
	write("b", "https://a.invalid")
	assert.Equal(t, "a", read.name)
	assert.NoError(t, read.unchanged(), "another current context does not matter")
	write("a", "https://other.invalid")
	assert.ErrorContains(t, read.unchanged(), "has changed from https://a.invalid to https://other.invalid")
}

func TestWhichRevisionKeepsItsValues(t *testing.T) {
	t.Parallel()
	for statuses, want := range map[string]int{
		`[]`:                             0,
		`[superseded, uninstalled]`:      0,
		`[superseded, deployed]`:         2,
		`[superseded, deployed, failed]`: 2,
		`[failed, failed]`:               2,
	} {
		var history []revision
		for i, status := range parse[[]string](t, statuses) {
			history = append(history, revision{i + 1, status})
		}
		current, exists := currentRevision(history)
		assert.Equal(t, want, current.Revision, statuses)
		assert.Equal(t, want != 0, exists, statuses)
	}
}

func TestValuesFiles(t *testing.T) {
	t.Parallel()
	assert.Equal(t, []string{"values/values-recommended.yaml"}, valuesFiles(nil, nil))
	assert.Equal(t, []string{"mine.yaml"}, valuesFiles([]string{"mine.yaml"}, nil))
	assert.Empty(t, valuesFiles(nil, &release{}), "an existing release gets no profile")
}

func TestValuesToInstall(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		existing, files, want string
		changes               []string
	}{
		{existing: `{replicas: 5, a: {b: null}}`, want: `{replicas: 5, a: {b: null}}`},
		{
			existing: `{tls: {mode: strict}, extraEnv: [old]}`, files: `{tls: {p2p: false}, extraEnv: [secret]}`,
			want:    `{tls: {mode: strict, p2p: false}, extraEnv: [secret]}`,
			changes: []string{"extraEnv: another list", "tls.p2p: not set -> false"},
		},
		{
			existing: `{shepherd: {enabled: true, image: {registry: mirror, tag: old}}}`,
			files:    `{shepherd: {image: {repository: r, digest: d, pullPolicy: Never}}}`,
			want:     `{shepherd: {enabled: true, image: {}}}`,
			changes:  []string{`shepherd.image.registry: "mirror" -> not set`, `shepherd.image.tag: "old" -> not set`},
		},
	} {
		existing := &release{values: parse[preflight.Values](t, c.existing)}
		got := valuesToInstall(existing, parse[preflight.Values](t, c.files))
		assert.Equal(t, parse[preflight.Values](t, c.want), got)
		assert.Equal(t, c.changes, changes(existing.values, got))
	}
}

func TestKeys(t *testing.T) {
	t.Parallel()
	const named, generated = `auth: {existingSecret: keys}`, `auth: {generate: true}`
	for name, c := range map[string]struct {
		values, claim  string
		exists, create bool
		want           string
	}{
		"a new release":                      {values: named, create: true, want: "create the Secret keys"},
		"a claim of another program":         {values: named, claim: "data-postgres-0", create: true, want: "create"},
		"keys that exist":                    {values: named, exists: true, claim: "qdrant-storage-q-qdrant-0", want: "keep"},
		"an earlier release":                 {values: named, claim: "qdrant-storage-q-qdrant-0", want: "is of an earlier release"},
		"an earlier release of a name":       {values: named, claim: "qdrant-storage-old-0", want: "is of an earlier release"},
		"no keys":                            {claim: "qdrant-storage-q-qdrant-0", want: "none"},
		"keys from an operator":              {values: named + "\nextraObjects: [{metadata: {name: keys}}]", want: "from extraObjects"},
		"keys from the hook":                 {values: generated, claim: "qdrant-storage-old-0", want: "create the Secret q-qdrant-keys"},
		"keys from the hook, and old claims": {values: generated, claim: "qdrant-storage-q-qdrant-0", want: "is of an earlier release"},
	} {
		keys, err := planKeys("q", parse[preflight.Values](t, c.values), c.exists, []string{c.claim})
		assert.Equal(t, c.create, keys.create, name)
		assert.Contains(t, fmt.Sprint(keys.text, err), c.want, name)
	}
}

func TestPlatforms(t *testing.T) {
	t.Parallel()
	both := []string{"linux/amd64", "linux/arm64"}
	for _, c := range []struct{ architectures, groups, want []string }{
		{architectures: []string{"arm64", "arm64"}, want: []string{"linux/arm64"}},
		{architectures: []string{"arm64", "amd64", "arm64"}, want: both},
		{architectures: []string{"amd64"}, groups: []string{"karpenter.sh"}, want: both},
		{want: both},
	} {
		cluster := preflight.Cluster{Groups: c.groups}
		for _, architecture := range c.architectures {
			node := parse[corev1.Node](t, "status: {nodeInfo: {operatingSystem: linux, architecture: "+architecture+"}}")
			cluster.Nodes.Items = append(cluster.Nodes.Items, node)
		}
		assert.Equal(t, c.want, platformsOf(cluster), c)
	}
}

func TestWhenARolloutHasEnded(t *testing.T) {
	t.Parallel()
	for text, ended := range map[string]bool{
		`{spec: {replicas: 3}, status: {readyReplicas: 3, updatedReplicas: 3}}`:                                                  true,
		`{spec: {replicas: 3}, status: {readyReplicas: 3, updatedReplicas: 2}}`:                                                  false,
		`{spec: {replicas: 3}, status: {readyReplicas: 2, updatedReplicas: 3}}`:                                                  false,
		`{metadata: {generation: 2}, spec: {replicas: 3}, status: {readyReplicas: 3, updatedReplicas: 3}}`:                       false,
		`{spec: {replicas: 3, updateStrategy: {type: OnDelete}}, status: {readyReplicas: 3}}`:                                    true,
		`{spec: {replicas: 3, updateStrategy: {rollingUpdate: {partition: 2}}}, status: {readyReplicas: 3, updatedReplicas: 1}}`: true,
	} {
		assert.Equal(t, ended, pending([]appsv1.StatefulSet{parse[appsv1.StatefulSet](t, text)}, nil, nil) == "", text)
	}
	for text, ended := range map[string]bool{
		`{spec: {replicas: 1}, status: {replicas: 1, updatedReplicas: 1, availableReplicas: 1}}`: true,
		`{spec: {replicas: 1}, status: {replicas: 2, updatedReplicas: 1, availableReplicas: 1}}`: false,
		`{metadata: {name: q-qdrant-follow}, spec: {replicas: 1}}`:                               true,
	} {
		assert.Equal(t, ended, pending(nil, []appsv1.Deployment{parse[appsv1.Deployment](t, text)}, nil) == "", text)
	}
}

// assertRefusal expects no error if want is empty.
func assertRefusal(t *testing.T, err error, want, name string) {
	t.Helper()
	if want == "" {
		assert.NoError(t, err, name)
		return
	}
	assert.ErrorContains(t, err, want, name)
}

func TestClaimsOfAnUninstalledRelease(t *testing.T) {
	t.Parallel()
	two := []string{"qdrant-storage-q-qdrant-0", "qdrant-snapshots-q-qdrant-0", "qdrant-storage-q-qdrant-1"}
	mine := []string{"mine.yaml"}
	for name, c := range map[string]struct {
		existing        *release
		files, claims   []string
		values, refusal string
		reused          int
	}{
		"no claims":                {},
		"claims of other releases": {claims: []string{"qdrant-storage-old-0", "qdrant-storage-q-qdrant-b-qdrant-0"}},
		"the default profiles":     {claims: two, refusal: "docs/operations/uninstall.md"},
		"as many pods":             {claims: two, files: mine, values: "replicas: 2", reused: 2},
		"more pods":                {claims: two, files: mine, reused: 2},
		"fewer pods":               {claims: two, files: mine, values: "replicas: 1", refusal: "2 claims, but the values start 1 pods"},
		"a release that exists":    {claims: two, existing: &release{}, values: "replicas: 1"},
	} {
		settings, err := parse[preflight.Values](t, c.values).Settings()
		require.NoError(t, err)
		o, p := options{release: "q", files: c.files}, plan{existing: c.existing, settings: settings}
		p.reusedClaims, err = reusedClaims(o, p, c.claims)
		assertRefusal(t, err, c.refusal, name)
		assert.Equal(t, c.reused, p.reusedClaims, name)
		assert.Equal(t, c.reused > 0, strings.Contains(p.text(o, kubeContext{}), "reuses 2 claims"), name)
	}
}

func TestOnlyANewReleaseIsToldToChangeItsValues(t *testing.T) {
	t.Parallel()
	cluster := preflight.Cluster{Version: "v1.34.0"}
	cluster.Nodes.Items = parse[[]corev1.Node](t, "[{status: {allocatable: {cpu: 8, memory: 30Gi}}}]")
	values := parse[preflight.Values](t, "{podAntiAffinity: hard, resources: {requests: {memory: 16Gi}}}")
	for _, existing := range []*release{nil, {}} {
		var out strings.Builder
		_, err := installer{}.check(t.Context(), &out, plan{existing: existing, values: values}, cluster)
		require.ErrorContains(t, err, "IGNORE_PREFLIGHT=1")
		said := out.String() + err.Error()
		assert.Contains(t, said, "add nodes")
		for _, advice := range []string{"podAntiAffinity", "resources.limits.memory", "VALUES"} {
			assert.Equal(t, existing == nil, strings.Contains(said, advice), said)
		}
	}
}

func TestAPendingReleaseNamesItsRemedy(t *testing.T) {
	t.Parallel()
	for statuses, want := range map[string]string{
		`[deployed]`:                               "",
		`[deployed, failed]`:                       "",
		`[pending-install]`:                        "helm uninstall q --kube-context c --namespace ns",
		`[deployed, failed, pending-upgrade]`:      "helm rollback q 1 ",
		`[superseded, deployed, pending-rollback]`: "helm rollback q 2 ",
		`[failed, pending-upgrade]`:                "helm rollback q 1 ",
	} {
		var history []revision
		for i, status := range parse[[]string](t, statuses) {
			history = append(history, revision{i + 1, status})
		}
		err := checkNotPending(options{release: "q", context: "c", namespace: "ns"}, history)
		assertRefusal(t, err, want, statuses)
	}
}

func TestAnInterruptedCommandMayCleanUp(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	reader, writer, err := os.Pipe()
	require.NoError(t, err)
	defer func() { _, _ = reader.Close(), writer.Close() }()
	command := exec.CommandContext(ctx, "sh", "-c", `trap 'exit 7' TERM; echo ready; while :; do sleep 0.1; done`)
	command.Stdout = writer
	go func() {
		_, _ = bufio.NewReader(reader).ReadString('\n')
		cancel()
	}()
	assert.EqualError(t, runGracefully(command), "exit status 7")
}

func TestGlobalImageRegistry(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]string{
		`{}`:                                       "",
		`global: {imageRegistry: null}`:            "",
		`global: {imageRegistry: r.example/}`:      "",
		`global: {imageRegistry: mirror.example}`:  "from mirror.example",
		`global: {imageRegistry: r.example/cache}`: "from r.example/cache",
	} {
		assertRefusal(t, checkRegistry("r.example/team", parse[preflight.Values](t, values)), want, values)
	}
}

func TestWhichChartsAreUpgraded(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`annotations: {qdrant-shepherd.io/oldest-server: "1.18"}`: "",
		`{chart: qdrant, version: 0.1.0, appVersion: 1.18.3}`:     "docs/operations/upgrade.md",
		`{chart: qdrant, version: 1.18.3, appVersion: v1.18.3}`:   "another chart",
		`{chart: shop, version: 0.1.0, appVersion: 1.18.3}`:       "another chart",
	} {
		assertRefusal(t, checkChart("q", parse[metadata](t, text)), want, text)
	}
}

func TestThePlanNamesABlockThatIsIgnored(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "mine.yaml")
	require.NoError(t, os.WriteFile(file, []byte("backup: {enabled: true}\nbackup: {parallel: 2}\n"), 0o600))
	_, err := preflight.ReadValues(file)
	require.NoError(t, err)
	text := plan{existing: &release{}, ignored: preflight.IgnoredParts(file)}.text(options{}, kubeContext{})
	assert.Regexp(t, "WARNING .*mine.yaml: backup is in lines 1 and 2", text)
}
