package command

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWhereThePluginRunsACommand(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"status -n a -o json":                      "a/ tend/ false [status -o json]",
		"--as me -na restore --as b --namespace=c": "c/me /restore false [restore --as b]",
		"restore --prefix -n":                      "/ /restore false [restore --prefix -n]",
		"backups":                                  "/ tend/ false [backups]",
		"backups --prefix p":                       "/ /restore false [backups --prefix p]",
		"volume-snapshots --context x take":        "/ /volume-snapshots false [volume-snapshots take]",
		"volume-snapshots restore --statefulset q": "/ / false [volume-snapshots restore --statefulset q]",
		"standby rejoin status --yes":              "/ follow/ false [standby rejoin status --yes]",
		"replace q-0":                              "/ tend/ true [replace q-0]",
		"erase --replay -":                         "/ tend/ true [erase --replay -]",
		"apply -f - -f values.json":                "/ tend/ true [apply -f - -f values.json]",
		"backup --help":                            "/ / false [backup --help]",
		"-n a help standby promote":                "a/ / false [standby promote --help]",
		"help scale":                               "/ / false [scale --help]",
		"replace help":                             "/ tend/ true [replace help]",
		"preflight --context c -f v -n a":          "a/ / false [preflight -f v]",
		"bundle -n a":                              "a/ / false [bundle]",
		"tend":                                     "the chart runs tend", "backup --dry": "unknown flag", "restore --identity-file -": "no standard input", "backup now": "usage: ",
	} {
		in, err := ParsePlugin(strings.Fields(line))
		if err != nil {
			assert.ErrorContains(t, err, want, line)
			continue
		}
		o := in.kubectl.overrides
		assert.Equal(t, want, fmt.Sprintf("%s/%s %s/%s %t %v", o.Context.Namespace, o.AuthInfo.Impersonate, in.Daemon, in.CronJob, in.Input, in.Args), line)
	}
}

func TestThePluginIgnoresNoVariable(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	env := map[string]string{"SHEPHERD_DRY_RUN": "true", "SHEPHERD_PLAN": "true"}
	for line, want := range map[string]string{
		"prune":           "unset SHEPHERD_DRY_RUN, and use --dry-run",
		"apply":           "unset SHEPHERD_PLAN, and use --plan",
		"prune --dry-run": "finding the release",
		"status":          "finding the release",
	} {
		var log strings.Builder
		args := append(strings.Fields(line), "--kubeconfig", os.DevNull, "--server", server.URL)
		assert.NotZero(t, RunPlugin(t.Context(), "", args, Process{Out: io.Discard, Err: &log, Env: func(name string) string { return env[name] }}))
		assert.Contains(t, log.String(), want, line)
	}
}

func TestALocalCommandOfThePluginReadsItsVariables(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, "asked for "+r.URL.Path, http.StatusForbidden)
	}))
	defer server.Close()
	for _, c := range []struct{ variable, line, want string }{
		{"SHEPHERD_CONTEXT", "bundle", `context "v" does not exist`},
		{"SHEPHERD_NAMESPACE", "bundle", "/namespaces/v/"},
		{"SHEPHERD_NAMESPACE", "bundle -n flag", "/namespaces/flag/"},
		{"SHEPHERD_NAMESPACE", "volume-snapshots reclaim --statefulset q", "/namespaces/v/"},
	} {
		var log strings.Builder
		env := map[string]string{c.variable: "v"}
		args := append(strings.Fields(c.line), "--kubeconfig", os.DevNull, "--server", server.URL)
		assert.NotZero(t, RunPlugin(t.Context(), "", args, Process{Out: io.Discard, Err: &log, Env: func(name string) string { return env[name] }}))
		assert.Contains(t, log.String(), c.want, c.line)
	}
}

func TestTheHelpOfThePlugin(t *testing.T) {
	t.Parallel()
	help := func(args ...string) string {
		var out strings.Builder
		assert.Zero(t, RunPlugin(t.Context(), "", args, Process{Out: &out, Err: io.Discard, Env: func(string) string { return "" }}), args)
		return out.String()
	}
	assert.NotContains(t, help("--help"), chartGroup)
	assert.NotContains(t, help("--help"), "generate-key")
	assert.Contains(t, help("tend", "--help"), "kubectl shepherd tend")
	assert.Contains(t, help("status", "--help"), "--release")
	assert.Contains(t, help("restore", "--help"), "--prefix")
	assert.Contains(t, help("volume-snapshots", "reclaim", "--help"), "--statefulset string")
	assert.NotContains(t, help("status", "--help"), "required")
	assert.NotRegexp(t, `.{121}`, help("--help"))
	for path := range helpTexts {
		assert.NotRegexp(t, `.{121}|\(SHEPHERD_|--(domain|bucket|log-level) string`, help(strings.Fields(path+" --help")...))
	}

	// These would fail if they connected to a cluster.
	assert.Contains(t, help("__complete", "res"), "restore\t")
	assert.Contains(t, help("__complete", "restore", "-n", "qdrant", "--coll"), "--collections\t")
	assert.Contains(t, help("__complete", "prune"), "prune\t")
	assert.Empty(t, help("__complete", "prune", "-n", ""))
}

func TestThePluginFollowsAJob(t *testing.T) {
	t.Parallel()
	const spec = `"spec": {"template": {"spec": {"containers": [{"name": "backup", "args": ["backup"]}]}}}`
	pod := func(state string) string {
		return `{"items": [{"status": {"containerStatuses": [{"name": "backup", "state": ` + state + `}]}, "metadata": {"name": "p"}}]}`
	}
	const first = "2026-12-01T10:00:00.1Z one\n"
	// Each request takes the next answer.
	answers := map[string][]string{
		"statefulsets": {`{"items": [{}, {}]}`},
		"cronjobs":     {`{"items": [{"spec": {"jobTemplate": {` + spec + `}}}]}`},
		"jobs":         {`{"metadata": {"name": "j"}}`},
		"j":            {`{` + spec + `}`, `{` + spec + `}`, `{` + spec + `, "status": {"conditions": [{"type": "Failed", "status": "True"}]}}`},
		"pods":         {pod(`{"waiting": {"reason": "ErrImagePull"}}`), pod(`{"running": {}}`), pod(`{"terminated": {"exitCode": 3}}`)},
		"log":          {first + "2026-12-01T10:00:00.2Z tw", first + "2026-12-01T10:00:00.2Z two\n"},
	}
	var mu sync.Mutex
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPost {
			assert.Contains(t, string(body), "--max-rate=1Mi")
		}
		name := path.Base(r.URL.Path)
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, answers[name][0])
		answers[name] = answers[name][1:]
	}))
	defer server.Close()
	var out, log strings.Builder
	process := Process{Out: &out, Err: &log, Env: func(string) string { return "" }}
	args := []string{"backup", "--kubeconfig", os.DevNull, "--server", server.URL, "--max-rate=1Mi"}
	assert.Equal(t, 1, RunPlugin(t.Context(), "", args, process))
	assert.Contains(t, log.String(), "name one with --release")
	assert.Equal(t, 3, RunPlugin(t.Context(), "", append(args, "--release", "q"), process))
	assert.Equal(t, "one\ntwo\n", out.String())
	assert.Contains(t, log.String(), "cannot be pulled")
}
