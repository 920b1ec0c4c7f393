package watch

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// shutdownTime bounds the shutdown of the HTTP servers. A request that still waits then is a hook of a pod that is
// being killed.
const shutdownTime = 2 * time.Second

// servers are the listeners.
type servers struct {
	list   []*http.Server
	failed chan error
}

// endpoint is what one listener serves. tls may be nil.
type endpoint struct {
	address string
	handler http.Handler
	tls     *tls.Config
}

// serving returns nil without a certificate. It reads the files for each connection, so that it follows a renewal.
func (c Certificates) serving() *tls.Config {
	if c.Chain == "" {
		return nil
	}
	load := func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		pair, err := tls.LoadX509KeyPair(c.Chain, c.Key)
		return &pair, err
	}
	return &tls.Config{GetCertificate: load, MinVersion: tls.VersionTLS12}
}

// handler answers probes and hooks.
func (w *watcher) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(response http.ResponseWriter, _ *http.Request) {
		if why := w.hangs(); why != "" {
			answer(response, http.StatusServiceUnavailable, why)
			return
		}
		answer(response, http.StatusOK, "watching")
	})
	mux.HandleFunc("GET /ready", func(response http.ResponseWriter, _ *http.Request) {
		seen, _ := w.seen()
		status := http.StatusServiceUnavailable
		// The loop may be waiting for the peers that are cut off.
		if fenced, why := w.fence.Fenced(); fenced {
			seen.readiness = fencedFor(why)
		}
		if seen.readiness.Ready {
			status = http.StatusOK
		}
		answer(response, status, seen.readiness.Why)
	})
	mux.HandleFunc("GET /stop", func(response http.ResponseWriter, request *http.Request) {
		hold := w.holdHook
		if request.URL.Query().Has("sigterm") {
			hold = w.holdSignal
		}
		v, err := hold(request.Context())
		if err != nil {
			answer(response, http.StatusServiceUnavailable, v.Why)
			return
		}
		answer(response, http.StatusOK, v.Why)
	})
	mux.HandleFunc("POST /dummies", w.answerDummies)
	mux.HandleFunc("POST "+protocol.SyncPath, func(response http.ResponseWriter, _ *http.Request) {
		if err := syncVolume(w.options.Storage); err != nil {
			answer(response, http.StatusInternalServerError, "syncing the data volume: "+err.Error())
			return
		}
		answer(response, http.StatusOK, "the data volume is synced")
	})
	return mux
}

func answer(response http.ResponseWriter, status int, why string) {
	response.Header().Set("Content-Type", "text/plain; charset=utf-8")
	response.WriteHeader(status)
	_, _ = io.WriteString(response, why+"\n")
}

// serve opens the listeners. The contexts of their requests end with ctx.
func (w *watcher) serve(ctx context.Context) (*servers, error) {
	scrapes := http.NewServeMux()
	w.metrics.registry.MustRegister(w.options.Collectors...)
	if w.options.Audit != nil {
		scrapes.Handle("POST "+protocol.AuditPath, w.options.Audit)
	}
	if w.options.NodeFailure {
		scrapes.Handle("GET "+protocol.OpinionPath, w.lostPeers)
	}
	scrapes.Handle("GET /metrics", promhttp.HandlerFor(w.metrics.registry, promhttp.HandlerOpts{}))
	endpoints := []endpoint{{address: w.options.Listen, handler: w.handler()}, {address: w.options.MetricsListen, handler: scrapes}}
	if w.options.WALListen != "" {
		endpoints = append(endpoints, endpoint{address: w.options.WALListen, handler: w.options.WAL, tls: w.options.Certificates.serving()})
	}
	if w.options.ChangesListen != "" {
		endpoints = append(endpoints, endpoint{address: w.options.ChangesListen, handler: w.options.Changes, tls: w.options.Certificates.serving()})
	}
	s := &servers{failed: make(chan error, len(endpoints))}
	for _, one := range endpoints {
		listener, err := new(net.ListenConfig).Listen(ctx, "tcp", one.address)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("listening on %s: %w", one.address, err), s.shutdown(ctx))
		}
		if one.tls != nil {
			listener = tls.NewListener(listener, one.tls)
		}
		server := &http.Server{
			Handler:           one.handler,
			ReadHeaderTimeout: 10 * time.Second,
			BaseContext:       func(net.Listener) context.Context { return ctx },
			ErrorLog:          slog.NewLogLogger(w.options.Log.Handler(), slog.LevelDebug),
		}
		s.list = append(s.list, server)
		go func() {
			if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
				s.failed <- fmt.Errorf("serving on %s: %w", one.address, err)
			}
		}()
	}
	return s, nil
}

func (s *servers) shutdown(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTime)
	defer cancel()
	var errs []error
	for _, server := range s.list {
		if err := server.Shutdown(ctx); err != nil {
			errs = append(errs, fmt.Errorf("closing the listeners: %w", err))
		}
	}
	return errors.Join(errs...)
}
