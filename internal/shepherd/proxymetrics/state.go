package proxymetrics

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
)

// state reads what nginx knows about itself, and its certificate, at each scrape.
type state struct {
	status, certificate               string
	client                            *http.Client
	log                               *slog.Logger
	up, connections, accepted, expiry *prometheus.Desc
}

func newState(options Options) *state {
	describe := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc("shepherd_"+name, help, labels, nil)
	}
	return &state{
		status: options.Status, certificate: options.Certificate, log: options.Log,
		client:      &http.Client{Timeout: 2 * time.Second},
		up:          describe("proxy_up", "1 if nginx answers."),
		connections: describe("proxy_connections", "Open connections of clients, by state: reading a request, writing a response, or waiting for a request.", "state"),
		accepted:    describe("proxy_connections_accepted_total", "Connections that nginx accepted."),
		expiry:      describe("proxy_certificate_expiry_timestamp_seconds", "Time at which the certificate for clients expires."),
	}
}

func (s *state) Describe(descriptions chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{s.up, s.connections, s.accepted, s.expiry} {
		descriptions <- d
	}
}

func (s *state) Collect(metrics chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		metrics <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	seen, err := s.read()
	if err != nil {
		s.log.Warn("nginx does not report its state", "error", err)
		gauge(s.up, 0)
	} else {
		gauge(s.up, 1)
		gauge(s.connections, float64(seen.reading), "reading")
		gauge(s.connections, float64(seen.writing), "writing")
		gauge(s.connections, float64(seen.waiting), "waiting")
		metrics <- prometheus.MustNewConstMetric(s.accepted, prometheus.CounterValue, float64(seen.accepted))
	}
	if s.certificate == "" {
		return
	}
	chain, err := certs.ReadFile(s.certificate)
	if err != nil || len(chain) == 0 {
		s.log.Warn("the certificate for clients cannot be read", "file", s.certificate, "error", err)
		return
	}
	gauge(s.expiry, float64(certs.FirstToExpire(chain, nil).NotAfter.Unix()))
}

type connections struct{ accepted, reading, writing, waiting uint64 }

// read asks the stub_status page, whose format nginx documents at
// https://nginx.org/en/docs/http/ngx_http_stub_status_module.html.
func (s *state) read() (connections, error) {
	response, err := s.client.Get(s.status) //nolint:noctx // a collector has no context; the client has a timeout
	if err != nil {
		return connections{}, err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(response.Body, 4096))
	if err != nil {
		return connections{}, err
	}
	var c connections
	var active, handled, requests uint64
	_, err = fmt.Sscanf(string(text), "Active connections: %d \nserver accepts handled requests\n %d %d %d \nReading: %d Writing: %d Waiting: %d",
		&active, &c.accepted, &handled, &requests, &c.reading, &c.writing, &c.waiting)
	if err != nil {
		return connections{}, fmt.Errorf("%s: %q: %w", s.status, text, err)
	}
	return c, nil
}
