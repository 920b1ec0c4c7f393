package watch

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// Certificates configure the look at the certificates of the server. Without Chain there is none.
type Certificates struct {
	// Chain, Key and Authorities are files.
	Chain, Key, Authorities string
	// Ports are those that speak TLS. Host is the name by which the others know the pod.
	Ports []int
	Host  string
	// Restart lets tend restart the server if its certificate was renewed.
	Restart bool
	Dial    func(ctx context.Context, network, address string) (net.Conn, error)
}

// reported is the last report on the certificates.
type reported struct {
	looked time.Time
	text   string
}

// tellCertificates writes on the claim which certificates the server uses, where tend and people read it.
func (w *watcher) tellCertificates(ctx context.Context) {
	c := w.options.Certificates
	if c.Chain == "" || time.Since(w.certificates.looked) < measureEvery {
		return
	}
	// A server whose certificate is expired or not trusted does not answer requests, but it completes this handshake.
	report, err := c.report(ctx, w.options.Shared, time.Now())
	if seen, _ := w.seen(); err != nil && !seen.self.Answers {
		return
	}
	w.certificates.looked = time.Now()
	if err != nil {
		w.complain("certificates", err) // a port is not open yet, or the files are being replaced
		return
	}
	w.complain("certificates", nil)
	for _, port := range report.Ports {
		label := strconv.Itoa(port.Port)
		w.metrics.expiry.WithLabelValues(label).Set(float64(port.Expires.Unix()))
		w.metrics.outdated.WithLabelValues(label).Set(0)
		if port.Outdated {
			w.metrics.outdated.WithLabelValues(label).Set(1)
		}
	}
	report.Pod = w.options.PodUID
	text := report.String()
	if text == w.certificates.text {
		return
	}
	if report.Problem != "" {
		w.options.Log.Error("the server cannot use its new certificate: "+report.Problem, "error", report.Problem)
	}
	if w.tell(ctx, protocol.AnnotationCertificates, text) {
		w.certificates.text = text
	}
}

// report compares the certificates of all ports with the files.
func (c Certificates) report(ctx context.Context, shared string, now time.Time) (certs.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, DefaultAskTimeout)
	defer cancel()
	var r certs.Report
	files, err := certs.Read(c.Chain, c.Key, c.Authorities)
	if err != nil {
		return r, err
	}
	if r.Trusts, err = c.trusted(shared); err != nil {
		return r, err
	}
	for _, port := range c.Ports {
		served, err := files.Served(ctx, c.Dial, net.JoinHostPort("localhost", strconv.Itoa(port)))
		if err != nil {
			return r, err
		}
		r.Ports = append(r.Ports, files.Describe(port, served))
	}
	old := func(p certs.Port) bool { return p.Outdated && p.Port != ports.Number(ports.REST) } // which reads a renewed one by itself
	if !slices.ContainsFunc(r.Ports, old) && len(r.Trusts) == len(files.Authorities) {
		return r, nil
	}
	r.Problem = files.Unfit(c.Host, slices.Contains(c.Ports, ports.Number(ports.Peers)), now)
	r.Restart = c.Restart && r.Problem == ""
	return r, nil
}

// trustedFile in the shared directory outlives a restart of the sidecar.
const trustedFile = "authorities"

// trusted returns the fingerprints of the authorities that the server surely trusts: those that the pod has had ever
// since the first call, which comes before the server starts. Only connections between peers need them at the start.
func (c Certificates) trusted(shared string) ([]string, error) {
	authorities, err := certs.ReadFile(c.Authorities)
	if err != nil {
		return nil, err
	}
	list, file := certs.Fingerprints(authorities), filepath.Join(shared, trustedFile)
	if !slices.Contains(c.Ports, ports.Number(ports.Peers)) {
		return list, nil
	}
	before, err := os.ReadFile(file)
	if !errors.Is(err, fs.ErrNotExist) {
		list = slices.DeleteFunc(list, func(authority string) bool { return !strings.Contains(string(before), authority) })
	}
	if text := strings.Join(list, "\n"); text != string(before) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			return nil, fmt.Errorf("noting the authorities of the server: %w", err)
		}
	}
	return list, nil
}
