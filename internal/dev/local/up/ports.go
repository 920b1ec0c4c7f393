package up

import (
	"context"
	"fmt"
	"net"
	"strconv"
)

// ports are the ports of pods that run as processes on this machine: the chart's ports for the first pod, and ten
// higher for each next pod.
type ports struct{ first int }

// apart is the distance between the ports of two consecutive pods.
const apart = 10

func (p ports) rest(ordinal int) int    { return p.first + apart*ordinal }
func (p ports) grpc(ordinal int) int    { return p.rest(ordinal) + 1 }
func (p ports) p2p(ordinal int) int     { return p.rest(ordinal) + 2 }
func (p ports) metrics(ordinal int) int { return p.rest(ordinal) + 3 }
func (p ports) watch(ordinal int) int   { return p.rest(ordinal) + 4 }

// watchMetrics returns the port of watch's metrics in a pod of the StatefulSet, tendMetrics the port of tend's
// metrics.
func (p ports) watchMetrics(ordinal int) int { return p.rest(ordinal) + 5 }
func (p ports) tendMetrics() int             { return p.first + 6 }

// served returns the ports of a pod that clients use.
func (p ports) served(ordinal int) []int { return []int{p.rest(ordinal), p.grpc(ordinal)} }

// all returns the ports of a pod with a real server.
func (p ports) all(ordinal int) []int {
	return append(p.served(ordinal), p.p2p(ordinal), p.metrics(ordinal), p.watch(ordinal), p.watchMetrics(ordinal))
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// free returns an error if a process listens on one of the ports.
func free(ctx context.Context, ports []int) error {
	for _, port := range ports {
		listener, err := new(net.ListenConfig).Listen(ctx, "tcp", loopback(port))
		if err != nil {
			return fmt.Errorf("port %d is in use; stop the process that listens there, or choose other ports with PORT=%d", port, DefaultPort+1000)
		}
		_ = listener.Close()
	}
	return nil
}
