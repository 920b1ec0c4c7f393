package watch

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
)

// These tests show that the sidecar gives its rules what they need, and does what they decide.

func TestAPauseKeepsADummyFromBeingRecreated(t *testing.T) {
	t.Parallel()
	for paused, want := range map[bool]dummyVerdict{false: startDead, true: startSuspended} {
		inBubble(t, fmt.Sprint("paused ", paused), func(t *testing.T) {
			c, api := qdranttest.Start(t, 3, qdranttest.Options{}), newAPIServer(3)
			c.Place("c", 0, 0, 1)
			c.SetState("c", 0, 0, "Dead")
			states := fmt.Sprintf(`{"this_peer_id":%d,"peers":{}}`, c.Server(0).ID())
			c.Server(0).Stop()
			c.Settle()
			api.set.Paused = paused
			s := newSidecar(t, c, api, 0, func(o *Options) {
				o.Space = func(string) (free, size uint64, err error) { return 1 << 40, 1 << 40, nil }
			})
			volume := damagedVolume(active)
			volume["collections/c/0/replica_state.json"].Data = []byte(states)
			require.NoError(t, os.CopyFS(s.options.Storage, volume))

			answer := httptest.NewRecorder()
			s.web.ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/dummies", strings.NewReader("c/0\n")))

			assert.Equal(t, fmt.Sprintf("verdict=%s\nwait=\n", want), answer.Body.String())
		})
	}
}

// Without the mark, the replica would serve again after its repair, if its twin were away by then.
func TestADummyBesideAServingTwinIsMarkedOutdated(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSidecar(t, newCluster(t, 3), newAPIServer(3), 0)
		require.NoError(t, os.CopyFS(s.options.Storage, damagedVolume(active)))
		preserved := filepath.Join(s.options.Storage, preservedDir, "c/0")
		require.NoError(t, os.MkdirAll(preserved, 0o700))

		s.reconcileDummy(t.Context(), newFixture(3).shard(0, active, dead).dummy(0, 0).draw(), "c/0")
		assert.NoFileExists(t, filepath.Join(preserved, outdatedFile), "a Dead twin takes no writes")

		s.reconcileDummy(t.Context(), newFixture(3).shard(0, active, active).dummy(0, 0).draw(), "c/0")
		assert.FileExists(t, filepath.Join(preserved, outdatedFile))
	})
}
