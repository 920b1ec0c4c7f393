// Package proxychecks runs beside the proxy's nginx. It refuses the few requests that would stop the cluster, or that Qdrant
// would answer with success and wrong data: a creation that no server can apply, a snapshot that lacks shards, and a snapshot
// that is restored over a collection. It holds the answer to a restore, and to the update or delete of a collection, until all
// servers agree with it. It has no API key, and asks the servers with the credentials of the caller.
package proxychecks

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Anybody who reaches the proxy can send these requests, and the pod is not ready without this process. So together they must
// fit into its memory.
const (
	maxRequests = 128
	maxBody     = 256 << 10
	// maxCreation is the server's default limit. One creation at a time can have more than maxBody, for its metadata.
	maxCreation = 32 << 20
	bodyTimeout = 10 * time.Second
)

// Addresses are those of a server or a Service, as host:port.
type Addresses struct{ REST, GRPC string }

// Options say how to reach the servers.
type Options struct {
	// Servers lead to any ready server, and Snapshots to the one that nginx asks for snapshots. The first of a list that accepts
	// a connection gets the request.
	Servers, Snapshots []Addresses
	// Peers returns the addresses of the single servers of a cluster.
	Peers func(clusterapi.Cluster) []Addresses
	// CAFile verifies the servers, whose certificate must have ServerName. Without it, connections are not encrypted.
	CAFile, ServerName string
	Log                *slog.Logger
}

// Serve answers the requests of nginx, in HTTP/1.1 and gRPC, until the context ends.
func Serve(ctx context.Context, listener net.Listener, options Options) error {
	server := &http.Server{
		Handler:           &handler{Options: options, running: make(chan struct{}, maxRequests), large: make(chan struct{}, 1), maps: newMemoryMaps()},
		ReadHeaderTimeout: bodyTimeout,
		Protocols:         &http.Protocols{},
	}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serving the checks of the proxy: %w", err)
	}
	return nil
}

type handler struct {
	Options
	running, large chan struct{}
	maps           *memoryMaps
}

// ServeHTTP passes a request on after its check, or refuses it.
func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var err error
	select {
	case h.running <- struct{}{}:
		defer func() { <-h.running }()
		err = h.serve(w, r)
	default:
		err = fmt.Errorf("%d other requests are being checked", maxRequests)
	}
	if err == nil || r.Context().Err() != nil {
		return
	}
	answer := refusalFor(err, kindOf(r))
	h.Log.Info("refused a request", "request", r.Header.Get("X-Request-Id"), "path", r.URL.Path, "status", answer.status, "error", err)
	answer.write(w, r)
}

func (h *handler) serve(w http.ResponseWriter, r *http.Request) (err error) {
	var body []byte
	if !isUpload(r) {
		var release func()
		body, release, err = h.readBody(w, r)
		defer release()
		if err != nil {
			return err
		}
		r.Body, r.ContentLength, r.TransferEncoding = io.NopCloser(bytes.NewReader(body)), int64(len(body)), nil
	}
	asked, err := parse(r, body)
	if err != nil {
		return refusal{http.StatusBadRequest, "the proxy refuses the request, and nothing was changed: " + err.Error()}
	}
	c := caller{h.Options, credentials(r.Header), h.maps, handshakeTimeout}
	ctx := r.Context()
	to, err := c.check(ctx, asked, isGRPC(r))
	if err != nil {
		return err
	}
	defer to.close()
	if isUpload(r) && !asked.skips {
		asked.upload = listUpload(r)
		defer asked.upload.end()
	}
	return forward(w, r, to, func(answer *http.Response) error { return c.hold(ctx, asked, to, answer) })
}

// check returns the connection on which a request may be sent.
func (c caller) check(ctx context.Context, asked request, grpc bool) (*connection, error) {
	switch asked.kind {
	case creation:
		return c.connectForCreation(ctx, asked, grpc)
	case shardKey:
		return c.connectForShardKey(ctx, asked.collection, grpc)
	case snapshot:
		return c.connectToAllShards(ctx, asked.collection, grpc)
	case restore:
		return c.connectToReceiver(ctx, asked)
	case update, vectorName:
		if err := c.requireSafePeers(ctx); err != nil {
			return nil, err
		}
	case deletion:
		// nginx asks the same server whether a collection exists.
		return c.connect(ctx, c.Snapshots, grpc, connectTimeout)
	}
	return c.connect(ctx, c.Servers, grpc, connectTimeout)
}

// hold delays a server's success until the next request finds it true.
func (c caller) hold(ctx context.Context, asked request, to *connection, answer *http.Response) error {
	if answer.StatusCode == http.StatusAccepted {
		return incomplete(asked.collection, asked.upload.lacks())
	}
	if answer.StatusCode != http.StatusOK || cmp.Or(answer.Header.Get("Grpc-Status"), "0") != "0" {
		return nil
	}
	if asked.kind == update || asked.kind == deletion {
		// The change is made, whatever the others do.
		if err := c.awaitApplied(ctx); err != nil {
			c.Log.Info("answering before all servers have applied a change", "collection", asked.collection, "error", err)
		}
	}
	if asked.kind != restore || asked.skips {
		return nil
	}
	// The connection takes the next request only after this answer.
	text, err := io.ReadAll(io.LimitReader(answer.Body, maxBody))
	if err != nil {
		return err
	}
	answer.Body = io.NopCloser(bytes.NewReader(text))
	if err := c.awaitRestored(ctx, to, asked.collection); err != nil {
		return err
	}
	return requireAllShards(ctx, to, asked)
}

// requireSafePeers refuses a change during the upgrade from Qdrant 1.19.0, in which the proxy is replaced before the servers.
// Whatever else goes wrong is left to the request itself.
func (c caller) requireSafePeers(ctx context.Context) error {
	to, err := c.connect(ctx, c.Servers, false, connectTimeout)
	if err != nil {
		return err
	}
	defer to.close()
	if err := to.rest().CheckVersions(ctx); errors.Is(err, clusterapi.ErrOldPeer) {
		return refusal{http.StatusServiceUnavailable, "nothing was changed: " + err.Error() + ", or " + skip}
	}
	return nil
}

// readBody returns a function to call when the body is no longer needed, also with an error.
func (h *handler) readBody(w http.ResponseWriter, r *http.Request) (body []byte, release func(), err error) {
	release = func() {}
	control := http.NewResponseController(w)
	if err := control.SetReadDeadline(time.Now().Add(bodyTimeout)); err != nil {
		return nil, release, err
	}
	limit, remedy := maxBody, kindOf(r).orSkip()
	body, err = io.ReadAll(io.LimitReader(r.Body, maxBody+1))
	if len(body) > maxBody && kindOf(r) == creation {
		select {
		case h.large <- struct{}{}:
			limit, release = maxCreation, func() { <-h.large }
		default:
			return nil, release, errors.New("another large creation is being checked")
		}
		body, err = io.ReadAll(io.LimitReader(io.MultiReader(bytes.NewReader(body), r.Body), maxCreation+1))
	}
	if err != nil {
		return nil, release, fmt.Errorf("reading the request: %w", err)
	}
	if len(body) > limit {
		return nil, release, refusal{http.StatusRequestEntityTooLarge, fmt.Sprintf("the proxy checks requests of up to %d KiB: make it smaller%s", limit>>10, remedy)}
	}
	// The deadline would also end the read by which net/http notices that the caller has gone.
	return body, release, control.SetReadDeadline(time.Time{})
}

// forward sends a request as nginx would have, unless its caller has gone.
func forward(w http.ResponseWriter, r *http.Request, to *connection, hold func(*http.Response) error) (failure error) {
	proxy := httputil.ReverseProxy{
		Transport: to, ModifyResponse: hold,
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme, p.Out.URL.Host, p.Out.URL.RawQuery = to.scheme, to.address, r.URL.RawQuery
			p.Out.Header["X-Forwarded-For"] = r.Header["X-Forwarded-For"]
			p.Out.Header["X-Forwarded-Proto"] = r.Header["X-Forwarded-Proto"]
		},
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, err error) {
			failure = err
			if _, is := errors.AsType[refusal](err); !is {
				failure = refusal{http.StatusBadGateway, "the server has not answered, and may have applied the request: " + err.Error()}
			}
		},
	}
	if err := r.Context().Err(); err != nil {
		return err
	}
	proxy.ServeHTTP(w, r)
	return failure
}
