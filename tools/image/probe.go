package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
)

const probeTimeout = 30 * time.Second

// probe begins an upload to a repository and cancels it. It returns how the registry is reached: https, http, or
// http-loopback.
func probe(ctx context.Context, repository string) (string, error) {
	ref, err := name.ParseReference(repository)
	if err != nil {
		return "", fmt.Errorf("reading where to push: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	observer := &probeTransport{ctx: ctx}
	if err := remote.CheckPushPermission(ref, authn.DefaultKeychain, observer); err != nil {
		return "", fmt.Errorf("cannot push to %s; %s: %w", repository, remedyOf(err, ref.Context().RegistryStr()), err)
	}
	switch {
	case !observer.plain.Load():
		return "https", nil
	case isLoopback(ref.Context().RegistryStr()):
		return "http-loopback", nil
	}
	return "http", nil
}

func remedyOf(err error, registry string) string {
	refusal, is := errors.AsType[*transport.Error](err)
	switch {
	case is && refusal.StatusCode == http.StatusNotFound:
		return "check the name, and create the repository"
	case registry == name.DefaultRegistry: // with its host, Docker stores the login where no push reads it
		return "check the name, and run `docker login`"
	}
	return "check the name, and run `docker login " + registry + "`"
}

func isLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = address
	}
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// probeTransport notes whether the upload began without TLS. It also sets the deadline, for which CheckPushPermission has
// no parameter.
type probeTransport struct {
	ctx   context.Context
	plain atomic.Bool
}

func (t *probeTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := remote.DefaultTransport.RoundTrip(request.WithContext(t.ctx))
	if err == nil && response.StatusCode == http.StatusAccepted && request.URL.Scheme == "http" {
		t.plain.Store(true)
	}
	return response, err
}
