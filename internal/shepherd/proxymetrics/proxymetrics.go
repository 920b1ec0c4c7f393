// Package proxymetrics measures the proxy that the chart puts in front of the servers. nginx itself counts only its
// connections, so this package also reads its access log. That also tells the queue of the end of each request.
package proxymetrics

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/proxyqueue"
)

// Options configure Run.
type Options struct {
	// Listen is the UDP address to which nginx sends its access log, in the form that parse describes.
	Listen string
	// Status is the URL of nginx' stub_status page.
	Status string
	// Certificate is the file with the certificate that nginx serves, or "".
	Certificate string
	// AskedFile is that of standby.Lookout on a primary, and otherwise "".
	AskedFile string
	// QueueListen is the address of the queue, and Memory the bytes that it may take, or 0.
	QueueListen string
	Memory      int64
	Registerer  prometheus.Registerer
	Log         *slog.Logger
}

// receiveBuffer holds the lines of about a tenth of a second at 50,000 requests per second.
const receiveBuffer = 4 << 20

func listen(ctx context.Context, options Options) (net.PacketConn, error) {
	socket, err := new(net.ListenConfig).ListenPacket(ctx, "udp", options.Listen)
	if err != nil {
		return nil, fmt.Errorf("listening for the access log: %w", err)
	}
	if udp, is := socket.(*net.UDPConn); is {
		if err := udp.SetReadBuffer(receiveBuffer); err != nil {
			options.Log.Warn("the buffer for the access log is small, so requests may be missing in the metrics", "error", err)
		}
	}
	return socket, nil
}

// Run serves the queue and counts requests, until the context ends.
func Run(ctx context.Context, options Options) error {
	c := newCounters()
	collectors := []prometheus.Collector{c.requests, c.duration, c.refusals, c.waits, newState(options)}
	if options.AskedFile != "" {
		collectors = append(collectors, reachOf(options.AskedFile))
	}
	for _, collector := range collectors {
		if err := options.Registerer.Register(collector); err != nil {
			return err
		}
	}
	// The log comes first, so that the queue misses no end of a request.
	socket, err := listen(ctx, options)
	if err != nil {
		return err
	}
	queue := proxyqueue.NewServer(options.Memory, c.decided)
	group, running := errgroup.WithContext(ctx)
	defer context.AfterFunc(running, func() { _ = socket.Close() })()
	group.Go(func() error { return queue.Serve(running, options.QueueListen) })
	group.Go(func() error {
		return read(running, socket, options.Log, func(r request) {
			queue.End(r.id, r.outcome(), r.bytes)
			c.ended(r)
		})
	})
	return group.Wait()
}

func read(ctx context.Context, socket net.PacketConn, log *slog.Logger, ended func(request)) error {
	line := make([]byte, 2048) // nginx sends no more
	for {
		n, _, err := socket.ReadFrom(line)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("reading the access log: %w", err)
		case err != nil:
			log.Debug("reading the access log", "error", err)
			continue
		}
		r, err := parse(line[:n])
		if err != nil {
			log.Debug("a line of the access log", "error", err)
			continue
		}
		ended(r)
	}
}
