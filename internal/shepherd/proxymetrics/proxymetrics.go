// Package proxymetrics measures the proxy that the chart puts in front of the servers. nginx itself counts only its
// connections, so this package also reads its access log.
package proxymetrics

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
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
	AskedFile  string
	Registerer prometheus.Registerer
	Log        *slog.Logger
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

// Run counts requests until the context ends.
func Run(ctx context.Context, options Options) error {
	requests := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "shepherd_proxy_requests_total",
		Help: "Requests that the proxy answered, by API (rest or grpc) and status: the gRPC code, or the HTTP status if there is none.",
	}, []string{"api", "status"})
	duration := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "shepherd_proxy_request_duration_seconds", Help: "Time from the first byte of a request to the last byte of its response, by API.",
		Buckets: []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 10, 60},
	}, []string{"api"})
	refusals := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "shepherd_proxy_overload_refusals_total",
		Help: "Requests that the proxy refused because the servers had too many of their kind in flight: writes, or searches and other reads.",
	}, []string{"kind"})
	// The first increase of a series is visible only if the series exists before.
	for api, statuses := range map[string][]string{"rest": {"200", "429", "502", "504"}, "grpc": {"0", "4", "8", "14"}} {
		duration.WithLabelValues(api)
		for _, status := range statuses {
			requests.WithLabelValues(api, status)
		}
	}
	for _, kind := range kinds {
		refusals.WithLabelValues(kind)
	}
	collectors := []prometheus.Collector{requests, duration, refusals, newState(options)}
	if options.AskedFile != "" {
		collectors = append(collectors, reachOf(options.AskedFile))
	}
	for _, c := range collectors {
		if err := options.Registerer.Register(c); err != nil {
			return err
		}
	}

	socket, err := listen(ctx, options)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	line := make([]byte, 2048) // nginx sends no more
	for {
		n, _, err := socket.ReadFrom(line)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("reading the access log: %w", err)
		case err != nil:
			options.Log.Debug("reading the access log", "error", err)
			continue
		}
		r, err := parse(line[:n])
		if err != nil {
			options.Log.Debug("a line of the access log", "error", err)
			continue
		}
		requests.WithLabelValues(r.api, r.status).Inc()
		duration.WithLabelValues(r.api).Observe(r.duration.Seconds())
		if r.overloaded != "" {
			refusals.WithLabelValues(r.overloaded).Inc()
		}
	}
}

// request is a line of the access log.
type request struct {
	api, status string
	duration    time.Duration
	// overloaded is the kind of a request that was refused for overload.
	overloaded string
}

// kinds each have a limit on the requests in flight.
var kinds = []string{"writes", "searches"}

// parse reads a line such as "<190>Dec 23 04:46:15 rest: 200 0.003 -": nginx' tag is the API, and after it come the HTTP
// status, the seconds and the gRPC code, with a dash for each place where nginx found none. After a refusal for overload, the
// kind of the request follows.
func parse(line []byte) (request, error) {
	// The time has colons too, but no space after them.
	head, fields, found := bytes.Cut(line, []byte(": "))
	api := string(head[bytes.LastIndexByte(head, ' ')+1:])
	values := strings.Fields(string(fields))
	if !found || api != "rest" && api != "grpc" || len(values) < 2 {
		return request{}, fmt.Errorf("%q is not in the form of the proxy's metrics", line)
	}
	status, err := strconv.ParseUint(values[0], 10, 10)
	if err != nil {
		return request{}, fmt.Errorf("the status in %q: %w", line, err)
	}
	seconds, err := strconv.ParseFloat(values[1], 64)
	if err != nil {
		return request{}, fmt.Errorf("the duration in %q: %w", line, err)
	}
	// The code comes from the server. Only the 17 codes that gRPC defines become labels.
	if api == "grpc" && len(values) > 2 {
		if code, err := strconv.ParseUint(strings.Trim(values[2], "-"), 10, 8); err == nil && code <= 16 {
			status = code
		}
	}
	r := request{api: api, status: strconv.FormatUint(status, 10), duration: time.Duration(seconds * float64(time.Second))}
	if last := values[len(values)-1]; slices.Contains(kinds, last) {
		r.overloaded = last
	}
	return r, nil
}
