//go:build linux

package faults

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

// On five peers, each lacks some shards, and asks only one replica for them. Nothing diverts the name of the dead one.
func TestALimitedFanOutFailsNoSearchWhenANodeDies(t *testing.T) {
	r := startRelease(t, setup{peers: 5, values: "nodeFailure: {enabled: false}"})
	r.create("docs", 5, 3, 2)
	require.NoError(t, r.pods[0].UpdateCollection(t.Context(), "docs", collectionconfig.FanOutUpdate()))
	lost, others := r.pods[4], r.pods[:4]
	client := ledger.REST{APIKey: apiKey, Client: r.http}
	for _, p := range others {
		client.URLs = append(client.URLs, p.URL())
	}
	l, err := ledger.Start(t.Context(), ledger.Config{Collection: "docs", Stream: client, StreamWrites: 2, StreamSearches: 20})
	require.NoError(t, err)
	t.Cleanup(func() { l.Stop() })
	r.awaitWrites(l)

	died := time.Now()
	lost.loseNode()
	r.awaitDead(lost, "docs")
	r.awaitWrites(l)
	report := l.Stop()
	_, searches := l.StreamBetween(died, time.Now())
	assert.Zero(t, searches.Outage, report.ErrorSample())
	t.Logf("the longest search took %s", searches.Longest)
}
