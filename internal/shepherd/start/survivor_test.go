package start_test

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
)

// TestSurvivor: a peer becomes the only voter at one start of its server, for each decision of a person.
func TestSurvivor(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := qdranttest.Start(t, 3, qdranttest.Options{})
		api := newAPIServer(3)
		p := newPod(t, 1, api, clients(c, ""))
		p.state(t, clusterapi.PeerID(c.Server(1).ID()), 4, "1001,1002,1003", uri("q-1"))
		api.annotate(1, protocol.AnnotationPeer, "1002")
		decision := protocol.Survivor{Asked: 7, Peer: 1002, Lost: "1001,1003"}
		api.annotate(1, protocol.AnnotationSurvivor, decision.String())
		for _, s := range c.Servers() {
			s.Stop()
		}
		once := filepath.Join(p.options.Shared, start.OnceFile)

		plain := "--uri\n" + uri("q-1") + "\n--bootstrap\n" + uri("q-0") + "\n"
		assert.Equal(t, plain, p.starts(t), "a container that restarts starts as ever")
		arguments, err := os.ReadFile(once)
		require.NoError(t, err)
		assert.Equal(t, "--reinit\n--uri\n"+uri("q-1")+"\n", string(arguments))
		assert.Equal(t, "7", api.annotation(1, protocol.AnnotationSurvived))

		assert.Equal(t, plain, p.starts(t), "so does the next pod")
		assert.NoFileExists(t, once)

		decision.Asked = 8
		api.annotate(1, protocol.AnnotationSurvivor, decision.String())
		p.starts(t)
		assert.FileExists(t, once, "another decision")
	})
}

// TestAPeerThatWasGivenUp: it does not start as long as the survivor's cluster lists it: the two could form a majority of
// the old cluster.
func TestAPeerThatWasGivenUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := qdranttest.Start(t, 3, qdranttest.Options{})
		api := newAPIServer(3)
		p := newPod(t, 2, api, clients(c, ""))
		p.state(t, clusterapi.PeerID(c.Server(2).ID()), 4, "1001,1002,1003", uri("q-2"))
		api.annotate(2, protocol.AnnotationPeer, "1003")
		api.annotate(1, protocol.AnnotationPeer, "1002")
		api.annotate(1, protocol.AnnotationSurvivor, protocol.Survivor{Asked: 7, Peer: 1002, Lost: "1001,1003"}.String())
		c.Server(2).Stop()
		c.Server(0).Stop()
		p.waits(t, api, 2, protocol.WaitSurvivor)
	})
}

// TestADecisionThatIsInterrupted: the peer becomes the only voter although something fails while its start is prepared.
func TestADecisionThatIsInterrupted(t *testing.T) {
	t.Parallel()
	survivor := func(t *testing.T) (*apiServer, *pod) {
		t.Helper()
		api := newAPIServer(3)
		p := newPod(t, 1, api, nobody(t))
		p.options.APIWait = time.Minute
		p.state(t, 1002, 4, "1001,1002,1003", uri("q-1"))
		api.annotate(1, protocol.AnnotationPeer, "1002")
		api.annotate(1, protocol.AnnotationSurvivor, protocol.Survivor{Asked: 7, Peer: 1002, Lost: "1001,1003"}.String())
		return api, p
	}
	inBubble(t, "the API server refuses a write", func(t *testing.T) {
		api, p := survivor(t)
		api.readOnly = true
		time.AfterFunc(500*time.Millisecond, func() {
			api.mu.Lock()
			defer api.mu.Unlock()
			api.readOnly = false
		})
		p.starts(t)
		assert.FileExists(t, filepath.Join(p.options.Shared, start.OnceFile))
	})
	inBubble(t, "the arguments cannot be written", func(t *testing.T) {
		_, p := survivor(t)
		shared := p.options.Shared
		p.options.Shared = filepath.Join(shared, "missing")
		require.ErrorContains(t, start.Run(t.Context(), p.options), "writing the server's arguments")
		p.options.Shared = shared
		p.starts(t)
		assert.FileExists(t, filepath.Join(shared, start.OnceFile))
	})
}

// TestAnObsoleteDecision: a person gave up two peers, and they came back before the survivor was restarted.
func TestAnObsoleteDecision(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := qdranttest.Start(t, 3, qdranttest.Options{})
		api := newAPIServer(3)
		for i, id := range []string{"1001", "1002", "1003"} {
			api.annotate(i, protocol.AnnotationPeer, id)
		}
		api.annotate(1, protocol.AnnotationSurvivor, protocol.Survivor{Asked: 7, Peer: 1002, Lost: "1001,1003"}.String())
		p := newPod(t, 2, api, clients(c, ""))
		p.state(t, 1003, 4, "1001,1002,1003", uri("q-2"))
		c.Server(2).Stop()
		p.starts(t)

		c.Server(0).Stop()
		p.waits(t, api, 2, protocol.WaitSurvivor)
		assert.Contains(t, api.claim(2).Verdict, "remove the annotation "+protocol.AnnotationSurvivor)
	})
}
