package profile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/proxychecks"
)

// Addresses are those of a server, a Service or the proxy, as host:port.
type Addresses = proxychecks.Addresses

// AddressesOf returns those of a server.
func AddressesOf(server *qdrantprocess.Server) Addresses {
	_, rest, _ := strings.Cut(server.URL(), "://")
	return Addresses{REST: rest, GRPC: server.GRPC()}
}

// Proxy is a running nginx.
type Proxy struct {
	Addresses
	// Status is the address for probes. Shepherd takes the access log at Measures, and the questions of nginx at Queue.
	Status, Measures, Queue string
	// Directory has access.log, and the certificate.
	Directory string
	process   *childprocess.Process
	// checks is the address of shepherd's checks.
	checks     string
	stopChecks func() error
	stopQueue  func()
}

// FindNginx returns the path of NGINX_BIN, or of the nginx on the PATH.
func FindNginx() (string, error) {
	path, err := exec.LookPath(cmp.Or(os.Getenv("NGINX_BIN"), "nginx"))
	if err != nil {
		return "", fmt.Errorf("there is no nginx; run `make programs`, or set NGINX_BIN: %w", err)
	}
	return path, nil
}

// StartProxy runs nginx with a rendered configuration, and shepherd's checks and queue beside it. A Service without session affinity leads
// to each of spread in turn, and any other one to server.
func StartProxy(ctx context.Context, directory, config string, server Addresses, spread ...Addresses) (*Proxy, error) {
	binary, err := FindNginx()
	if err != nil {
		return nil, err
	}
	ports, err := qdrantprocess.FreePorts(ctx, 5)
	if err != nil {
		return nil, err
	}
	address := func(i int) string { return fmt.Sprint("127.0.0.1:", ports[i]) }
	p := &Proxy{REST: address(0), GRPC: address(1), Status: address(2), Measures: address(3), Queue: address(4), Directory: directory}
	if len(spread) == 0 {
		spread = []Addresses{server}
	}
	if err := p.startChecks(ctx, config, server, spread); err != nil {
		return nil, err
	}
	path := filepath.Join(directory, "nginx.conf")
	if err := os.WriteFile(path, []byte(p.localize(config, server, spread)), 0o600); err != nil {
		return nil, errors.Join(fmt.Errorf("writing the proxy's configuration: %w", err), p.stopChecks())
	}
	options := "daemon off;"
	if os.Getuid() == 0 { // nginx would change to another user, which may not exist
		options += " user root root;"
	}
	command := exec.CommandContext(context.WithoutCancel(ctx), binary, "-c", path, "-e", "stderr", "-g", options)
	p.process, err = childprocess.Start(command, childprocess.Files{Log: filepath.Join(directory, "log")})
	if err != nil {
		return nil, errors.Join(err, p.stopChecks())
	}
	p.startQueue(ctx)
	if err := wait.Until(ctx, "nginx to listen", wait.Options{}, p.listens); err != nil {
		return nil, errors.Join(err, p.Stop())
	}
	return p, nil
}

// Pod has the addresses of a server's REST API and of its sidecar's routes for a follower.
type Pod struct{ REST, Changes string }

// These match the names of single pods: with any ordinal, and in the upstream of one.
var (
	podAddress     = regexp.MustCompile(`q-qdrant-\$ordinal\.\S+:6333`)
	sidecarAddress = regexp.MustCompile(`q-qdrant-\$ordinal\.\S+:` + ports.Changes)
	pooledAddress  = regexp.MustCompile(`q-qdrant-(\d+)\.\S+:(\d+) resolve`)
)

// WithPods returns a configuration of the proxy whose paths /peers/ORDINAL/ lead to some pods.
func WithPods(config string, pods ...Pod) string {
	var servers, sidecars string
	for ordinal, pod := range pods {
		servers += fmt.Sprintf("%d %s; ", ordinal, pod.REST)
		sidecars += fmt.Sprintf("%d %s; ", ordinal, pod.Changes)
	}
	config = pooledAddress.ReplaceAllStringFunc(config, func(address string) string {
		parts := pooledAddress.FindStringSubmatch(address)
		switch ordinal, _ := strconv.Atoi(parts[1]); {
		case ordinal >= len(pods):
			return pods[0].REST + " down"
		case parts[2] == ports.Changes:
			return pods[ordinal].Changes
		default:
			return pods[ordinal].REST
		}
	})
	config = sidecarAddress.ReplaceAllLiteralString(podAddress.ReplaceAllLiteralString(config, "${pod_rest}"), "${pod_changes}")
	maps := fmt.Sprintf("map $ordinal $pod_rest { %s}\nmap $ordinal $pod_changes { %s}", servers, sidecars)
	return strings.Replace(config, "include /tmp/resolver.conf;", maps, 1)
}

// inTurn replaces each mention of a Service by the next of some servers.
func inTurn(config, service string, servers []Addresses) string {
	for i := range strings.Count(config, service+":6333") {
		next := servers[i%len(servers)]
		config = strings.Replace(config, service+":6333", next.REST, 1)
		config = strings.Replace(config, service+":6334", next.GRPC, 1)
	}
	return config
}

// upstream returns the servers of the Service for all requests but searches and snapshots.
func upstream(config string, server Addresses, spread []Addresses) []Addresses {
	// The Service for snapshots exists exactly if this one has no affinity.
	if strings.Contains(config, "q-qdrant-snapshots") {
		return spread
	}
	return []Addresses{server}
}

// localize replaces what differs between a pod and this machine.
func (p *Proxy) localize(config string, server Addresses, spread []Addresses) string {
	config = inTurn(config, "q-qdrant-searches", spread)
	config = inTurn(config, "q-qdrant-upstream", upstream(config, server, spread))
	config = inTurn(config, "q-qdrant-snapshots", []Addresses{server})
	config = pooledAddress.ReplaceAllLiteralString(config, server.REST)
	return strings.NewReplacer(
		"listen 6333", "listen "+p.REST,
		"listen 6334", "listen "+p.GRPC,
		"listen 8080", "listen "+p.Status,
		"127.0.0.1:6339,", p.Measures+",",
		"server 127.0.0.1:6341", "server "+p.checks,
		"server 127.0.0.1:6343", "server "+p.Queue,
		"include /tmp/resolver.conf;", "",
		"/tmp/", p.Directory+"/",
		"/servers/", p.Directory+"/",
		"/dev/stdout", p.Directory+"/access.log",
		"default /tls;", "default "+p.Directory+";",
	).Replace(podAddress.ReplaceAllString(config, server.REST))
}

func (p *Proxy) listens(ctx context.Context) error {
	if !p.process.Running() {
		text, err := os.ReadFile(filepath.Join(p.Directory, "log"))
		return wait.Permanent(errors.Join(fmt.Errorf("it ended: %s", text), err))
	}
	for _, address := range []string{p.Status, p.Queue} {
		connection, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		_ = connection.Close()
	}
	return nil
}

// Workers returns the processes that serve requests. Without /proc, there are none.
func (p *Proxy) Workers() (workers []procfs.Proc) {
	all, _ := procfs.AllProcs()
	for _, process := range all {
		stat, err := process.Stat()
		if err == nil && stat.PPID == p.process.Process.Pid {
			workers = append(workers, process)
		}
	}
	return workers
}

// StopQueue leaves nginx without its queue, and frees Measures and Queue.
func (p *Proxy) StopQueue() { p.stopQueue() }

// StopChecks leaves nginx without its checks.
func (p *Proxy) StopChecks() error { return p.stopChecks() }

// Stop ends nginx and its sidecars.
func (p *Proxy) Stop() error {
	defer p.stopQueue()
	return errors.Join(p.process.Stop(time.Minute), p.stopChecks())
}
