//go:build linux

package faults

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A connection between two peers ends with the REST API of its server if a REST request has opened it. The writes that gRPC still has
// in flight then fail on healthy replicas, and the stopping server can acknowledge the next ones alone.
func TestAStoppingServerKeepsItsConnectionsToThePeers(t *testing.T) {
	r := startRelease(t, setup{production: true})
	r.create("idle", 3, 3, 2)
	r.create("docs", 3, 3, 2)
	for range 2 {
		for _, p := range []*pod{r.pods[2], r.pods[1], r.pods[0]} {
			stop := p.keepWritesInFlight("docs")
			p.delete()
			stop()
			assert.Zero(t, strings.Count(p.log("qdrant"), "Service was not ready"), p.name)
			r.endure(6 * time.Second) // the others drop a connection after five seconds without a success
			p.start()
			p.awaitReady()
			r.awaitActive(time.Second)
		}
	}
}

func (p *pod) keepWritesInFlight(collection string) (stop func()) {
	ctx, cancel := context.WithCancel(p.t.Context())
	client := p.grpc()
	var writers sync.WaitGroup
	for id := range uint64(40) {
		point := &qdrant.PointStruct{Id: qdrant.NewIDNum(id), Vectors: qdrant.NewVectorsDense(make([]float32, 16))}
		writers.Go(func() {
			for err := error(nil); err == nil; {
				_, err = client.Upsert(ctx, &qdrant.UpsertPoints{CollectionName: collection, Points: []*qdrant.PointStruct{point}, Wait: new(true)})
			}
		})
	}
	return func() {
		cancel()
		writers.Wait()
	}
}

// grpc needs a release without TLS.
func (p *pod) grpc() *qdrant.Client {
	trust := p.release.http.Transport.(*http.Transport).TLSClientConfig.Clone()
	trust.ServerName = p.host()
	client, err := qdrant.NewClient(&qdrant.Config{
		Host: p.ip, Port: 6334, APIKey: apiKey, SkipCompatibilityCheck: true, UseTLS: p.release.scheme() == "https", TLSConfig: trust,
	})
	require.NoError(p.t, err)
	p.t.Cleanup(func() { _ = client.Close() })
	return client
}
