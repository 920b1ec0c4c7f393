package clusterclient_test

import (
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

func TestReplicasNeedTheLeaderAndAMajority(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		silent []clusterapi.PeerID
		known  bool
	}{{[]clusterapi.PeerID{3}, true}, {[]clusterapi.PeerID{1}, false}, {[]clusterapi.PeerID{2, 3}, false}} {
		cluster := clusterstub.New(1, 2, 3)
		cluster.Add("c")
		cluster.Before = func(r clusterstub.Request) int {
			if r.Matches("/collections") && slices.Contains(c.silent, r.Peer) {
				return http.StatusServiceUnavailable
			}
			return 0
		}
		_, err := cluster.Client().Replicas(t.Context(), "c", 0)
		assert.Equal(t, c.known, err == nil, "%+v", c)
	}
}

func TestACollectionIsGoneOnlyIfAMajoritySaysSo(t *testing.T) {
	t.Parallel()
	cluster := clusterstub.New(1, 2)
	_, err := cluster.Client().Replicas(t.Context(), "c", 0)
	assert.ErrorIs(t, err, clusterclient.ErrGone)
	cluster.Away[2] = true
	_, err = cluster.Client().Replicas(t.Context(), "c", 0)
	assert.ErrorContains(t, err, "no majority")
}

func TestServersOfTwoClustersAreRefused(t *testing.T) {
	t.Parallel()
	both := clusterstub.New(1).Client()
	both.Seeds = append(both.Seeds, clusterstub.New(2).Client().Seeds...)
	_, err := both.Peers(t.Context())
	assert.ErrorContains(t, err, "not peers of one cluster")
}
