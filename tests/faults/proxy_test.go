//go:build linux

package faults

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

// The addresses of the Service of all servers, and of that of pod 0.
const allServers, firstServer = "10.96.0.1", "10.96.0.2"

// proxy is a pod with the rendered nginx and its sidecars.
type proxy struct {
	*sandbox
	release    *release
	host, home string
	containers map[string]*childprocess.Process
}

// startProxies starts two, with Services that offer the pod of a lost node for good. changes are pairs of texts in the
// configuration of the second one, and their replacements.
func (r *release) startProxies(changes ...string) (proxies []*proxy) {
	nginx, err := profile.FindNginx()
	if err != nil {
		r.t.Skip("SKIP:", err)
	}
	for i := range 2 {
		p := &proxy{release: r, host: fmt.Sprintf("proxy-%d.%s", i, shepherdtest.Domain), home: r.t.TempDir(), containers: map[string]*childprocess.Process{}}
		p.sandbox = r.network.newSandbox(p.host)
		p.start(nginx, changes[:i*len(changes)])
		proxies = append(proxies, p)
	}
	offered := ""
	offer := func() {
		if rules := r.serviceRules(); rules != offered {
			for _, p := range proxies {
				run(r.t, rules, p.inside("nft", "-f", "-")...)
			}
			offered = rules
		}
	}
	offer()
	var running sync.WaitGroup
	r.t.Cleanup(running.Wait)
	running.Go(func() {
		for wait.Sleep(r.t.Context(), 100*time.Millisecond) == nil {
			offer()
		}
	})
	return proxies
}

// serviceRules does what kube-proxy does: a new connection goes to a random pod that is neither deleted nor fenced.
func (r *release) serviceRules() string {
	rule := func(service string, pods []*pod) string {
		var choices []string
		for _, p := range pods {
			ip, _ := r.network.names.Load(p.host())
			if !p.deleted.Load() && !p.fenced() {
				choices = append(choices, fmt.Sprintf("%d: %s", len(choices), ip))
			}
		}
		if len(choices) == 0 {
			return "ip daddr " + service + " meta l4proto tcp redirect to :1\n" // where nothing listens
		}
		return fmt.Sprintf("ip daddr %s dnat to numgen random mod %d map { %s }\n", service, len(choices), strings.Join(choices, ", "))
	}
	return "table ip services\ndelete table ip services\ntable ip services {\nchain out {\ntype nat hook output priority -100\n" +
		rule(allServers, r.pods) + rule(firstServer, r.pods[:1]) + "}\n}\n"
}

func (p *proxy) start(nginx string, changes []string) {
	r := p.release
	spec := r.objects.Deployment(p.t, "q-proxy").Spec.Template.Spec
	p.setSysctls(spec.SecurityContext.Sysctls)
	local := strings.NewReplacer(
		"/tmp/", p.home+"/", "/dev/stdout", p.home+"/access.log",
		"/servers/", r.certificates+"/", "/authorities/", r.certificates+"/", "/tls/", r.certificates+"/", "default /tls;", "default "+r.certificates+";",
	)
	for name, text := range map[string]string{
		"hosts":       fmt.Sprintf("127.0.0.1 localhost\n%s q-upstream q-searches\n%s q-snapshots\n", allServers, firstServer),
		"resolv.conf": "nameserver " + r.network.address(1) + "\n",
		"nginx.conf":  local.Replace(strings.NewReplacer(changes...).Replace(r.objects.ConfigMap(p.t, "q-proxy").Data["nginx.conf"])),
	} {
		require.NoError(p.t, os.WriteFile(filepath.Join(p.home, name), []byte(text), 0o600))
	}
	self, err := os.Executable()
	require.NoError(p.t, err)
	for _, sidecar := range spec.InitContainers {
		env := []string{apiVariable + "=" + r.api}
		for _, variable := range slices.DeleteFunc(sidecar.Env, func(v corev1.EnvVar) bool { return v.Value == "" }) {
			env = append(env, variable.Name+"="+local.Replace(variable.Value))
		}
		p.exec(sidecar.Name, env, append([]string{self}, sidecar.Args...)...)
	}
	p.exec("nginx", nil, nginx, "-e", "stderr", "-c", p.home+"/nginx.conf", "-g", "daemon off; user root root;")
	poll.Eventually(p.t, "the proxy "+p.host, func(ctx context.Context) error {
		for _, port := range []string{"8080", "6338"} {
			if _, err := resttest.Send(ctx, r.http, "", http.MethodGet, "http://"+p.host+":"+port+"/healthz", nil); err != nil {
				return err
			}
		}
		return nil
	})
}

func (p *proxy) exec(container string, env []string, args ...string) {
	args = p.inside(append([]string{"unshare", "--mount", "sh", "-c", `mount -n --bind hosts /etc/hosts && mount -n --bind resolv.conf /etc/resolv.conf && exec "$@"`, "sh"}, args...)...)
	command := exec.Command(args[0], args[1:]...)
	command.Dir, command.Env = p.home, append([]string{"PATH=" + os.Getenv("PATH")}, env...)
	log := filepath.Join(p.home, container+".log")
	process, err := childprocess.Start(command, childprocess.Files{Log: log})
	require.NoError(p.t, err)
	p.t.Cleanup(func() {
		process.Kill()
		text, _ := os.ReadFile(log)
		p.release.showLog(container+" of "+p.host, string(text))
	})
	p.containers[container] = process
}

// peakMiB returns the most memory that the first process of a container has had.
func (p *proxy) peakMiB(container string) float64 {
	process, err := procfs.NewProc(p.containers[container].Process.Pid)
	require.NoError(p.t, err)
	status, err := process.NewStatus()
	require.NoError(p.t, err)
	return float64(status.VmHWM-status.RssFile) / (1 << 20)
}

func (p *proxy) url() string { return p.release.scheme() + "://" + p.host + ":6333" }

// inFlight returns the requests that the proxy has not finished.
func (p *proxy) inFlight() int {
	// The request for this figure counts too.
	return int(resttest.Metric(p.t, p.ip+":6338", `shepherd_proxy_connections{state="writing"}`)) - 1
}

// entrances starts the proxies, and returns the hosts that clients call. With plain Qdrant, those are the servers.
func (r *release) entrances() (hosts []string, proxies []*proxy) {
	if !r.plain {
		proxies = r.startProxies()
		return hostsOf(proxies), proxies
	}
	for _, p := range r.pods {
		hosts = append(hosts, p.host())
	}
	return hosts, nil
}

func hostsOf(proxies []*proxy) (hosts []string) {
	for _, p := range proxies {
		hosts = append(hosts, p.host)
	}
	return hosts
}
