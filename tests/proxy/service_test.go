package proxy

import (
	"context"
	"io"
	"math/rand/v2"
	"net"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
)

// service does what kube-proxy does for a Service without affinity: each new connection goes to a random ready server,
// and stays with it.
type service struct {
	profile.Addresses
	ready atomic.Pointer[[]*qdrantprocess.Server]
}

func startService(t testing.TB, ready ...*qdrantprocess.Server) *service {
	t.Helper()
	s := &service{}
	s.ready.Store(&ready)
	s.REST = listen(t, func() string { return s.choose().REST })
	s.GRPC = listen(t, func() string { return s.choose().GRPC })
	return s
}

func (s *service) choose() profile.Addresses {
	ready := *s.ready.Load()
	return profile.AddressesOf(ready[rand.IntN(len(ready))])
}

func listen(t testing.TB, choose func() string) (address string) {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	ctx := t.Context()
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go relay(ctx, client, choose())
		}
	}()
	return listener.Addr().String()
}

func relay(ctx context.Context, client net.Conn, address string) {
	defer func() { _ = client.Close() }()
	server, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(server, client)
		_ = server.Close()
	}()
	_, _ = io.Copy(client, server)
}
