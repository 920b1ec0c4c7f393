package standby

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

func TestAProxyThatHidesTheGateRefusesNoCommand(t *testing.T) {
	t.Parallel()
	for status, passes := range map[int]bool{http.StatusForbidden: true, http.StatusServiceUnavailable: false} {
		cluster := clusterstub.New(1)
		cluster.Before = func(r clusterstub.Request) int {
			if r.Matches("/cluster/metadata/") {
				return status
			}
			return 0
		}
		peers, err := cluster.Client().Peers(t.Context())
		require.NoError(t, err)
		assert.Equal(t, passes, CheckWritable(t.Context(), peers.First()) == nil, status)
	}
}
