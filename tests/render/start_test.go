package render

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/watch"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/programtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// wait bounds everything that a script does here; all of it takes milliseconds.
const wait = 5 * time.Minute

func bash(t *testing.T) string {
	t.Helper()
	path, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("SKIP: the scripts of the chart need bash to be run: install it with the system's package manager")
	}
	if runtime.GOOS != "linux" || exec.CommandContext(t.Context(), path, "-c", "((BASH_VERSINFO >= 5))").Run() != nil {
		t.Skip("SKIP: the scripts of the chart need Linux and bash 5, as in the server's image")
	}
	return path
}

func TestScriptsAreBash(t *testing.T) {
	t.Parallel()
	shell := bash(t)
	scripts := map[string]string{}
	for name, values := range map[string]string{"a cluster": ``, "with TLS": `tls: {mode: strict, existingSecret: s}`, "a single node": `{replicas: 1, cluster: {enabled: false}}`, "shepherd": withShepherd} {
		o := chart.Render(t, values)
		scripts["start.sh of "+name] = o.StartScript(t)
		if o.Has("Pod", "q-qdrant-test") && values != withShepherd {
			command := o.Pod(t, "q-qdrant-test").Spec.Containers[0].Command
			require.Equal(t, []string{"/bin/bash", "-c"}, command[:2])
			scripts["the test of "+name] = command[2]
		}
	}
	each(t, scripts, func(t *testing.T, script string) {
		check := exec.CommandContext(t.Context(), shell, "-n")
		check.Stdin = strings.NewReader(script)
		output, err := check.CombinedOutput()
		require.NoError(t, err, "%s", output)
		assert.Empty(t, string(output))
	})
}

// peer is a pod that runs the rendered start.sh, in a directory in place of /qdrant. The server is a stub that says how it was
// started; which peers answer is a matter of files.
type peer struct {
	dir    string
	stays  bool // the script stays above the server
	cmd    *exec.Cmd
	stderr *output
	done   chan error
}

// output is a buffer that may be read while a process writes to it.
type output struct {
	mu     sync.Mutex
	buffer bytes.Buffer
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.buffer.Write(p)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.buffer.String()
}

func newPeer(t *testing.T, pod, values string) *peer {
	t.Helper()
	shell := bash(t)
	dir := t.TempDir()
	for _, name := range []string{"storage", "bin", "answers", "init"} {
		require.NoError(t, os.Mkdir(filepath.Join(dir, name), 0o755))
	}
	executable := func(path, text string) {
		programtest.Write(t, filepath.Join(dir, path), []byte("#!"+shell+"\n"+text))
	}
	executable("qdrant", `printf '%s\n' "$$" "$(ulimit -Sn)" "$(ulimit -Hn)" "$@" > started.tmp && mv started.tmp started; exit 7`+"\n")
	// timeout 5 bash -c "</dev/tcp/HOST/6335": the peer answers if there is a file of its name. If the file has a text, that is the error.
	executable("bin/timeout", `echo "$4" >> "`+dir+`/asked"
host=${4#</dev/tcp/}; file="`+dir+`/answers/${host%/*}"
[ "${host#*/}" = 6335 ] || exit 9
if [ -s "$file" ]; then cat "$file" >&2; exit 124; fi
[ -e "$file" ] || { echo "bash: connect: Connection refused" >&2; exit 1; }`+"\n")
	executable("bin/sleep", "exec /bin/sleep 0.01\n")

	script := chart.Render(t, values).StartScript(t)
	require.Contains(t, script, "\ncd /qdrant\n")
	script = strings.ReplaceAll(script, "\ncd /qdrant\n", "\ncd "+dir+"\n")
	script = strings.ReplaceAll(script, "/qdrant/shepherd/", dir+"/shepherd/")
	script = strings.ReplaceAll(script, "/qdrant/init/", dir+"/init/")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "start.sh"), []byte(script), 0o644))

	ctx, cancel := context.WithTimeout(t.Context(), wait)
	t.Cleanup(cancel)
	p := &peer{dir: dir, stays: values == withShepherd, stderr: &output{}, done: make(chan error, 1)}
	p.cmd = exec.CommandContext(ctx, shell, filepath.Join(dir, "start.sh"))
	p.cmd.Env = []string{"POD_NAME=" + pod, "POD_NAMESPACE=" + chart.Namespace, "PATH=" + filepath.Join(dir, "bin") + ":" + os.Getenv("PATH")}
	p.cmd.Stderr = p.stderr
	p.cmd.WaitDelay = time.Minute
	return p
}

// state writes raft_state.json as a peer leaves it.
func (p *peer) state(t *testing.T, text string) *peer {
	t.Helper()
	return p.file(t, "raft_state.json", text)
}

// answers makes other pods answer on the peers' port.
func (p *peer) answers(t *testing.T, pods ...string) *peer {
	t.Helper()
	for _, pod := range pods {
		host := pod + ".q-qdrant-headless." + chart.Namespace + ".svc.cluster.local"
		require.NoError(t, os.WriteFile(filepath.Join(p.dir, "answers", host), nil, 0o644))
	}
	return p
}

func (p *peer) start(t *testing.T) *peer {
	t.Helper()
	require.NoError(t, p.cmd.Start())
	go func() { p.done <- p.cmd.Wait() }()
	return p
}

// says waits until the script has said something.
func (p *peer) says(t *testing.T, text string) {
	t.Helper()
	require.Eventually(t, func() bool { return strings.Contains(p.stderr.String(), text) }, wait, 5*time.Millisecond, "%s", p.stderr)
}

// arguments waits for the server and returns what it was started with.
func (p *peer) arguments(t *testing.T) []string {
	t.Helper()
	var exit *exec.ExitError
	require.ErrorAs(t, <-p.done, &exit, "%s", p.stderr)
	require.Equal(t, 7, exit.ExitCode(), "the server's exit code is the container's: %s", p.stderr)
	started, err := os.ReadFile(filepath.Join(p.dir, "started"))
	require.NoError(t, err)
	lines := strings.Split(strings.TrimSuffix(string(started), "\n"), "\n")
	require.GreaterOrEqual(t, len(lines), 3)
	if !p.stays {
		assert.Equal(t, strconv.Itoa(p.cmd.Process.Pid), lines[0], "the server is not the process that the container started")
	}
	assert.Equal(t, lines[2], lines[1], "the soft limit of open files is not the hard one")
	return lines[3:]
}

// asked returns the pods that the script tried to reach, each once.
func (p *peer) asked(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(p.dir, "asked"))
	if os.IsNotExist(err) {
		return nil
	}
	require.NoError(t, err)
	var pods []string
	for line := range strings.Lines(string(text)) {
		pod, _, _ := strings.Cut(strings.TrimPrefix(line, "</dev/tcp/"), ".")
		if !slices.Contains(pods, pod) {
			pods = append(pods, pod)
		}
	}
	return pods
}

func uri(pod string) string {
	return "http://" + pod + ".q-qdrant-headless.qdrant-test.svc.cluster.local:6335"
}

// joined is what a member of a cluster has on its volume, and refused what an attempt to join leaves behind.
const (
	joined  = `{"state":{"hard_state":{"term":2,"vote":7,"commit":12},"conf_state":{}},"this_peer_id":7}`
	refused = `{"state":{"hard_state":{"term":0,"vote":0,"commit":0},"conf_state":{}},"this_peer_id":9}`
)

func TestStart(t *testing.T) {
	t.Parallel()
	var others []string // all that there may be
	for ordinal := 1; ordinal < 16; ordinal++ {
		others = append(others, fmt.Sprintf("q-qdrant-%d", ordinal))
	}
	each(t, map[string]struct {
		pod     string
		values  string
		state   string
		answers []string
		want    []string
		asked   []string
		says    string
	}{
		"pod 0 founds the cluster when nobody answers": {
			pod:   "q-qdrant-0",
			want:  []string{"--uri", uri("q-qdrant-0"), "--bootstrap", uri("q-qdrant-0")},
			asked: others,
		},
		"pod 0 with an empty volume joins the cluster that is there": {
			pod: "q-qdrant-0", answers: []string{"q-qdrant-2"},
			want:  []string{"--uri", uri("q-qdrant-0"), "--bootstrap", uri("q-qdrant-2")},
			asked: []string{"q-qdrant-1", "q-qdrant-2"},
			says:  "the volume is empty and q-qdrant-2 responds",
		},
		"pod 0 whose join was refused tries again": {
			pod: "q-qdrant-0", state: refused, answers: []string{"q-qdrant-1", "q-qdrant-2"},
			want: []string{"--uri", uri("q-qdrant-0"), "--bootstrap", uri("q-qdrant-1")}, asked: []string{"q-qdrant-1"},
		},
		"pod 0 that was a member needs nobody": {
			pod: "q-qdrant-0", state: joined,
			want: []string{"--uri", uri("q-qdrant-0"), "--bootstrap", uri("q-qdrant-0")}, asked: nil,
		},
		"another pod that was a member needs nobody": {
			pod: "q-qdrant-2", state: joined,
			want: []string{"--uri", uri("q-qdrant-2"), "--bootstrap", uri("q-qdrant-0")}, asked: nil,
		},
		"another pod joins through pod 0": {
			pod: "q-qdrant-1", answers: []string{"q-qdrant-0"},
			want: []string{"--uri", uri("q-qdrant-1"), "--bootstrap", uri("q-qdrant-0")}, asked: []string{"q-qdrant-0"},
		},
		"further arguments come last": {
			pod: "q-qdrant-1", answers: []string{"q-qdrant-0"}, values: `extraArgs: [--disable-telemetry]`,
			want: []string{"--uri", uri("q-qdrant-1"), "--bootstrap", uri("q-qdrant-0"), "--disable-telemetry", "two words"}, asked: []string{"q-qdrant-0"},
		},
		"with TLS peers have https addresses": {
			pod: "q-qdrant-1", answers: []string{"q-qdrant-0"}, values: `tls: {mode: strict, existingSecret: s}`,
			want:  []string{"--uri", strings.Replace(uri("q-qdrant-1"), "http", "https", 1), "--bootstrap", strings.Replace(uri("q-qdrant-0"), "http", "https", 1)},
			asked: []string{"q-qdrant-0"},
		},
		"with TLS for clients alone they have not": {
			pod: "q-qdrant-1", answers: []string{"q-qdrant-0"}, values: `tls: {mode: strict, existingSecret: s, p2p: false}`,
			want: []string{"--uri", uri("q-qdrant-1"), "--bootstrap", uri("q-qdrant-0")}, asked: []string{"q-qdrant-0"},
		},
		"a single node has no peers": {
			pod: "q-qdrant-0", values: `{replicas: 1, cluster: {enabled: false}}`, want: []string{}, asked: nil,
		},
	}, func(t *testing.T, c struct {
		pod     string
		values  string
		state   string
		answers []string
		want    []string
		asked   []string
		says    string
	}) {
		p := newPeer(t, c.pod, c.values).answers(t, c.answers...)
		if c.state != "" {
			p.state(t, c.state)
		}
		if strings.Contains(c.values, "extraArgs") {
			p.cmd.Args = append(p.cmd.Args, "--disable-telemetry", "two words")
		}
		assert.Equal(t, c.want, p.start(t).arguments(t))
		assert.Equal(t, c.asked, p.asked(t))
		if c.says != "" {
			assert.Contains(t, p.stderr.String(), c.says)
		}
	})
}

// A server on a copy of another release's volume would take the place of a peer there.
func TestStartRefusesTheVolumeOfAnotherRelease(t *testing.T) {
	t.Parallel()
	for address, own := range map[string]bool{
		uri("q-qdrant-1"):                          true,
		"http://q-qdrant-1.q-qdrant-headless:6335": true,
		"http://10.0.0.7:6335":                     true,
		strings.Replace(uri("q-qdrant-1"), "qdrant-test", "qdrant-test-2", 1): false,
		strings.ReplaceAll(uri("q-qdrant-1"), "q-qdrant", "p-qdrant"):         false,
		// A copy from the middle of an adoption.
		`http://q-qdrant-1.q-qdrant-headless:6335/","8":"http://q-qdrant-2.q-qdrant-headless.other.svc:6335`: false,
	} {
		state := strings.TrimSuffix(joined, "}") + `,"peer_address_by_id":{"7":"` + address + `/"}}`
		p := newPeer(t, "q-qdrant-1", "").state(t, state).start(t)
		if own {
			assert.NotEmpty(t, p.arguments(t), address)
			continue
		}
		assert.Error(t, <-p.done, address)
		assert.Contains(t, p.stderr.String(), "the volume belongs to a peer of another release", address)
		assert.NoFileExists(t, filepath.Join(p.dir, "started"), address)
	}
}

// A server with an empty key would be open to everyone: 1.19 takes it for none.
func TestStartRefusesAnEmptyKey(t *testing.T) {
	t.Parallel()
	for name, values := range map[string]string{"alone": ``, "with_shepherd": withShepherd} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPeer(t, "q-qdrant-0", values)
			p.cmd.Env = append(p.cmd.Env, "QDRANT__SERVICE__API_KEY=")
			p.start(t)
			var exit *exec.ExitError
			require.ErrorAs(t, <-p.done, &exit)
			assert.Equal(t, 1, exit.ExitCode())
			assert.Contains(t, p.stderr.String(), "not starting: the API key is empty")
			assert.NoFileExists(t, filepath.Join(p.dir, "started"))
		})
	}
	p := newPeer(t, "q-qdrant-0", ``)
	p.cmd.Env = append(p.cmd.Env, "QDRANT__SERVICE__API_KEY=key")
	assert.NotEmpty(t, p.start(t).arguments(t))
}

// With shepherd the script decides nothing: it passes on what was decided, and does not start a server without.
func TestStartAsShepherdDecided(t *testing.T) {
	t.Parallel()
	each(t, map[string]struct {
		arguments string
		once      string
		restarted bool // the container has started before in this pod
		further   []string
		want      []string
	}{
		"one argument a line":         {arguments: "--uri\nhttp://a:6335\n--bootstrap\nhttp://b:6335\n", want: []string{"--uri", "http://a:6335", "--bootstrap", "http://b:6335"}},
		"spaces and stars are kept":   {arguments: "--uri\ntwo  words *\n", want: []string{"--uri", "two  words *"}},
		"no end of the last line":     {arguments: "--uri\nhttp://a:6335", want: []string{"--uri", "http://a:6335"}},
		"none":                        {want: []string{}},
		"the first start":             {arguments: "--uri\nhttp://a:6335\n", once: "--reinit\n--uri\nhttp://b:6335\n", want: []string{"--reinit", "--uri", "http://b:6335"}},
		"a restart of the container":  {arguments: "--uri\nhttp://a:6335\n", once: "--reinit\n--uri\nhttp://b:6335\n", restarted: true, want: []string{"--uri", "http://a:6335"}},
		"further arguments come last": {arguments: "--uri\nhttp://a:6335\n", further: []string{"--disable-telemetry"}, want: []string{"--uri", "http://a:6335", "--disable-telemetry"}},
	}, func(t *testing.T, c struct {
		arguments string
		once      string
		restarted bool
		further   []string
		want      []string
	}) {
		p := newPeer(t, "q-qdrant-1", withShepherd)
		require.NoError(t, os.Mkdir(filepath.Join(p.dir, "shepherd"), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(p.dir, "shepherd", "arguments"), []byte(c.arguments), 0o600))
		if c.once != "" {
			require.NoError(t, os.WriteFile(filepath.Join(p.dir, "shepherd", "arguments-once"), []byte(c.once), 0o600))
		}
		if c.restarted {
			require.NoError(t, os.WriteFile(filepath.Join(p.dir, "init", "started"), nil, 0o600))
		}
		p.cmd.Args = append(p.cmd.Args, c.further...)
		assert.Equal(t, c.want, p.start(t).arguments(t))
		assert.Empty(t, p.asked(t))
	})

	p := newPeer(t, "q-qdrant-1", withShepherd).start(t)
	require.Error(t, <-p.done, "nothing was decided")
	assert.NoFileExists(t, filepath.Join(p.dir, "started"))
}

// A new peer waits for the one that it joins through, for trying would end the process; then it joins.
func TestStartWaitsForPodZero(t *testing.T) {
	t.Parallel()
	for name, state := range map[string]string{"empty volume": "", "refused join": refused} {
		t.Run(strings.ReplaceAll(name, " ", "_"), func(t *testing.T) {
			t.Parallel()
			p := newPeer(t, "q-qdrant-1", ``).answers(t, "q-qdrant-2")
			if state != "" {
				p.state(t, state)
			}
			p.start(t).says(t, "waiting for q-qdrant-0 to respond")
			assert.NoFileExists(t, filepath.Join(p.dir, "started"))
			assert.Equal(t, []string{"q-qdrant-0"}, p.asked(t))
			p.answers(t, "q-qdrant-0")
			assert.Equal(t, []string{"--uri", uri("q-qdrant-1"), "--bootstrap", uri("q-qdrant-0")}, p.arguments(t))
		})
	}
}

// Pod 0 with an empty volume must not found a cluster because the others are slow: only a clear no counts.
func TestPodZeroWaitsForAClearAnswer(t *testing.T) {
	t.Parallel()
	for name, said := range map[string]string{
		"no answer in time": "\n", "no DNS server": "bash: line 1: q-qdrant-1: Temporary failure in name resolution\n", "a node that is gone": "bash: connect: No route to host\n",
	} {
		t.Run(strings.ReplaceAll(name, " ", "_"), func(t *testing.T) {
			t.Parallel()
			p := newPeer(t, "q-qdrant-0", ``)
			host := "q-qdrant-1.q-qdrant-headless." + chart.Namespace + ".svc.cluster.local"
			require.NoError(t, os.WriteFile(filepath.Join(p.dir, "answers", host), []byte(said), 0o644))
			p.start(t).says(t, "it is not known whether q-qdrant-1 runs")
			assert.NoFileExists(t, filepath.Join(p.dir, "started"))
			p.answers(t, "q-qdrant-1")
			assert.Equal(t, []string{"--uri", uri("q-qdrant-0"), "--bootstrap", uri("q-qdrant-1")}, p.arguments(t))
		})
	}
}

// A pod that waits can be deleted at once. As PID 1 the shell would ignore SIGTERM if it had no handler of its own.
func TestStartCanBeStoppedWhileItWaits(t *testing.T) {
	t.Parallel()
	p := newPeer(t, "q-qdrant-1", ``).start(t)
	p.says(t, "waiting for q-qdrant-0")
	require.NoError(t, p.cmd.Process.Signal(syscall.SIGTERM))
	var exit *exec.ExitError
	require.ErrorAs(t, <-p.done, &exit)
	assert.Equal(t, 143, exit.ExitCode(), "-1 is death by the signal's default, which PID 1 does not have")
	assert.NoFileExists(t, filepath.Join(p.dir, "started"))
}

// sidecar answers /stop on a port of its own in place of 6337, as shepherd watch does.
func (p *peer) sidecar(t *testing.T, stop http.HandlerFunc) *httptest.Server {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("GET /stop", stop)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	p.ask(t, server.Listener.Addr().(*net.TCPAddr).Port)
	return server
}

// ask makes the script ask a port.
func (p *peer) ask(t *testing.T, port int) {
	t.Helper()
	path := filepath.Join(p.dir, "start.sh")
	script, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Contains(t, string(script), "/dev/tcp/localhost/6337")
	require.NoError(t, os.WriteFile(path, bytes.ReplaceAll(script, []byte("localhost/6337"), fmt.Appendf(nil, "127.0.0.1/%d", port)), 0o600))
}

// underShepherd is a pod whose server runs the script.
func underShepherd(t *testing.T, name, server string) *peer {
	t.Helper()
	p := newPeer(t, name, withShepherd)
	programtest.Write(t, filepath.Join(p.dir, "qdrant"), []byte("#!"+bash(t)+"\n"+server+"\n"))
	require.NoError(t, os.MkdirAll(filepath.Join(p.dir, "shepherd"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(p.dir, "shepherd", "arguments"), []byte("--uri\nhttp://x:6335\n"), 0o644))
	p.sleeps(t, "3")
	return p
}

// sleeps makes every sleep of the script last so many seconds.
func (p *peer) sleeps(t *testing.T, seconds string) {
	t.Helper()
	programtest.Write(t, filepath.Join(p.dir, "bin", "sleep"), []byte("#!"+bash(t)+"\nexec /bin/sleep "+seconds+"\n"))
}

// terminate sends SIGTERM to the script once the server runs, and after what is to happen before.
func (p *peer) terminate(t *testing.T, before ...func()) {
	t.Helper()
	require.Eventually(t, func() bool { _, err := os.Stat(filepath.Join(p.dir, "running")); return err == nil }, wait, 5*time.Millisecond)
	for _, do := range before {
		do()
	}
	require.NoError(t, p.cmd.Process.Signal(syscall.SIGTERM))
}

const stopsWell = "trap 'exit 0' TERM; touch running; while :; do /bin/sleep 0.01; done"

// tenSeconds replaces sleep by a function, so that a server stops in time on any machine. Nine seconds pass at once. The
// tenth creates the file "late", and lasts until the server has ended.
const tenSeconds = `BASH_FUNC_sleep%%=() { slept=$((${slept:-0} + 1)); [ "$slept" -ge 10 ] || return 0
: > late; while kill -0 "$server"; do /bin/sleep 0.01; done; }`

// TestStopUnderShepherd: the script stays above the server, so it must hand a stop on, wait for the server and end with its code, and end a
// server that does not.
func TestStopUnderShepherd(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		server string
		stop   bool
		want   int
	}{
		"the server ends by itself":            {server: "exit 7", want: 7},
		"the server stops well":                {server: stopsWell, stop: true, want: 0},
		"the server takes its time":            {server: "trap 'until [ -e late ]; do /bin/sleep 0.01; done; exit 0' TERM; touch running; while :; do /bin/sleep 0.01; done", stop: true, want: 0},
		"the server fails as it stops":         {server: "trap 'exit 3' TERM; touch running; while :; do /bin/sleep 0.01; done", stop: true, want: 3},
		"the server never stops, and is ended": {server: "trap '' TERM; touch running; while :; do /bin/sleep 0.01; done", stop: true, want: 137},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := underShepherd(t, "q-qdrant-0", c.server)
			p.sidecar(t, func(http.ResponseWriter, *http.Request) {})
			p.sleeps(t, "0.02") // in place of each of the thirty seconds that a server has to stop
			if c.want != 137 {
				p.cmd.Env = append(p.cmd.Env, tenSeconds)
			}
			p.start(t)
			if c.stop {
				p.terminate(t)
			}
			err := <-p.done
			assert.Equal(t, c.want, p.cmd.ProcessState.ExitCode(), "%v: %s", err, p.stderr)
		})
	}
}

// A stop is held by process 1 itself, whoever sent the signal: the hook may have failed, or not have run.
func TestStopIsHeldUntilShepherdAllowsIt(t *testing.T) {
	t.Parallel()
	t.Run("the_sidecar_holds_refuses_and_allows", func(t *testing.T) {
		t.Parallel()
		p := underShepherd(t, "q-qdrant-0", stopsWell)
		asked, allowed, times := make(chan struct{}, 10), make(chan struct{}), 0
		p.sidecar(t, func(w http.ResponseWriter, _ *http.Request) {
			times++
			asked <- struct{}{}
			if times == 1 {
				w.WriteHeader(http.StatusServiceUnavailable) // it is restarting
				return
			}
			<-allowed
		})
		p.start(t)
		p.terminate(t)
		<-asked
		<-asked
		select {
		case err := <-p.done:
			t.Fatalf("the server stopped before shepherd allowed it: %v", err)
		case <-time.After(300 * time.Millisecond):
		}
		require.NoError(t, p.cmd.Process.Signal(syscall.SIGTERM), "a second signal changes nothing")
		close(allowed)
		require.NoError(t, <-p.done, "%s", p.stderr)
	})

	t.Run("its_word_outlives_it", func(t *testing.T) {
		t.Parallel()
		p := underShepherd(t, "q-qdrant-0", stopsWell).withoutSidecar(t)
		p.start(t)
		p.terminate(t, func() { p.hear(t, "0 permitted") })
		require.NoError(t, <-p.done)
		assert.Contains(t, p.stderr.String(), "the last word of shepherd: permitted")
	})
	t.Run("but_not_its_word_on_an_earlier_server", func(t *testing.T) {
		t.Parallel()
		p := underShepherd(t, "q-qdrant-0", stopsWell).withoutSidecar(t)
		p.hear(t, "0 permitted")
		p.start(t)
		p.terminate(t)
		require.NoError(t, <-p.done)
		assert.Contains(t, p.stderr.String(), "has not answered for 60 s")
	})
	t.Run("without_it_a_drain_goes_on_to_the_end", func(t *testing.T) {
		t.Parallel()
		p := underShepherd(t, "q-qdrant-0", stopsWell).withoutSidecar(t)
		p.start(t)
		p.terminate(t, func() { p.hear(t, "200 draining") })
		require.NoError(t, <-p.done)
		assert.Contains(t, p.stderr.String(), "the last word of shepherd: draining")
	})
	for pod, seconds := range map[string]string{"q-qdrant-0": "60 s", "q-qdrant-2": "180 s"} {
		t.Run("without_it_"+pod+"_stops_after_"+seconds, func(t *testing.T) {
			t.Parallel()
			p := underShepherd(t, pod, stopsWell).withoutSidecar(t)
			p.start(t)
			p.terminate(t)
			require.NoError(t, <-p.done)
			assert.Contains(t, p.stderr.String(), "has not answered for "+seconds)
		})
	}
	t.Run("without_it_no_pod_stops_while_another_is_away", func(t *testing.T) {
		t.Parallel()
		p := underShepherd(t, "q-qdrant-0", stopsWell).withoutSidecar(t)
		p.state(t, fmt.Sprintf(`{"peer_address_by_id":{"7":"%s/","8":"%s/"},"this_peer_id":7}`, uri("q-qdrant-0"), uri("q-qdrant-1"))).answers(t, "q-qdrant-0")
		p.start(t)
		p.terminate(t)
		require.Eventually(t, func() bool {
			asked, err := os.ReadFile(filepath.Join(p.dir, "asked"))
			return err == nil && strings.Count(string(asked), "q-qdrant-1.") > 100 // once a second
		}, wait, time.Millisecond)
		assert.Empty(t, p.done)
		p.answers(t, "q-qdrant-1")
		require.NoError(t, <-p.done)
		assert.Contains(t, p.stderr.String(), "has not answered for 60 s; all peers have")
	})
}

// withoutSidecar has nobody answer to the script. No seconds pass: its clock begins at 0, and sleep moves it.
func (p *peer) withoutSidecar(t *testing.T) *peer {
	t.Helper()
	p.ask(t, 1) // nothing listens there
	path := filepath.Join(p.dir, "start.sh")
	script, err := os.ReadFile(path)
	require.NoError(t, err)
	for from, to := range map[string]string{
		"set -euo pipefail\n":   "set -euo pipefail\nunset EPOCHSECONDS\nEPOCHSECONDS=0\n",
		"    fi\n    sleep 1\n": "    fi\n    EPOCHSECONDS=$((EPOCHSECONDS + 1))\n",
	} {
		require.Contains(t, string(script), from)
		script = bytes.Replace(script, []byte(from), []byte(to), 1)
	}
	require.NoError(t, os.WriteFile(path, script, 0o600))
	return p
}

// hear writes what the sidecar says about a stop.
func (p *peer) hear(t *testing.T, text string) {
	t.Helper()
	path := filepath.Join(p.dir, "shepherd", watch.StopFile)
	require.Eventually(t, func() bool {
		require.NoError(t, os.WriteFile(path, []byte(text+"\n"), 0o600))
		written, err := os.Stat(path)
		require.NoError(t, err)
		// Files that are written within a few milliseconds have the same time.
		started, err := os.Stat(filepath.Join(p.dir, "init", "started"))
		return err != nil || written.ModTime().After(started.ModTime())
	}, wait, time.Millisecond)
}

func TestKeysThatEndInALineFeed(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]string{"abc\n": "[abc] [a b] [unset]\n", "\n": ""} {
		p := newPeer(t, "q-qdrant-0", `{replicas: 1, cluster: {enabled: false}}`)
		stub := `echo "[$QDRANT__SERVICE__API_KEY] [$QDRANT__SERVICE__ALT_API_KEY] [${QDRANT__SERVICE__READ_ONLY_API_KEY-unset}]"`
		programtest.Write(t, filepath.Join(p.dir, "qdrant"), []byte(stub))
		p.cmd.Env = append(p.cmd.Env, "QDRANT__SERVICE__API_KEY="+key, "QDRANT__SERVICE__ALT_API_KEY=a b\r\n", "QDRANT__SERVICE__READ_ONLY_API_KEY=\n")
		seen, err := p.cmd.Output()
		assert.Equal(t, want, string(seen))
		assert.Equal(t, want == "", err != nil, "a blank key is an empty one")
	}
}
