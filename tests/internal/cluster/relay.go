package cluster

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// relay reaches node ports where this machine has no route to kind's nodes, as with Docker Desktop. Each connection passes
// the control plane's container, so it meets kube-proxy and the network policies as a direct one does. A port-forward would
// end with its pod.
type relay struct {
	container string
	mu        sync.Mutex
	local     map[string]string // the address on loopback for each target, until the process ends
}

// Relayed reports whether this machine and the nodes have no route to each other, or E2E_RELAY=1 says so.
func (c *Cluster) Relayed() bool { return c.relay != nil }

func (c *Cluster) chooseRoute(ctx context.Context, workers []Node) error {
	err := reachable(ctx, workers)
	direct := err == nil && os.Getenv("E2E_RELAY") != "1"
	if direct || c.provider == nil {
		return err
	}
	c.log.Info("node ports are reached through docker exec")
	c.relay = &relay{container: c.Name + "-control-plane", local: map[string]string{}}
	return nil
}

func reachable(ctx context.Context, workers []Node) error {
	for _, worker := range workers {
		address := net.JoinHostPort(worker.Address, "10250")
		err := k8s.Poll(ctx, timeouts.Request, "the kubelet at "+address, func(ctx context.Context) error {
			connection, err := (&net.Dialer{Timeout: 3 * time.Second}).DialContext(ctx, "tcp", address)
			if err != nil {
				return err
			}
			return connection.Close()
		})
		if err != nil {
			return fmt.Errorf("node %s is not reachable from this machine, so node ports are not: %w", worker.Name, err)
		}
	}
	return nil
}

// route returns the address that this machine dials for a port of a node.
func (c *Cluster) route(ctx context.Context, host, port string) (string, error) {
	target, r := net.JoinHostPort(host, port), c.relay
	if r == nil {
		return target, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.local[target] == "" {
		listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
		if err != nil {
			return "", fmt.Errorf("relaying to %s: %w", target, err)
		}
		r.local[target] = listener.Addr().String()
		go r.serve(context.WithoutCancel(ctx), listener, host, port)
	}
	return r.local[target], nil
}

func (r *relay) serve(ctx context.Context, listener net.Listener, host, port string) {
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		go r.connect(ctx, client, host, port)
	}
}

// relayScript ends as soon as either side has closed.
const relayScript = `exec 3<>"/dev/tcp/$0/$1" || exit; cat <&3 & cat <&0 >&3 & wait -n; kill $(jobs -p)`

// connect shows any failure to the client as a closed connection.
func (r *relay) connect(ctx context.Context, client net.Conn, host, port string) {
	defer func() { _ = client.Close() }()
	command := exec.CommandContext(ctx, "docker", "exec", "--interactive", r.container, "bash", "-c", relayScript, host, port)
	command.Stdout = client
	input, err := command.StdinPipe()
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(input, client)
		_ = input.Close()
	}()
	_ = command.Run()
}
