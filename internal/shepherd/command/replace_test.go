package command_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
)

func TestReplace(t *testing.T) {
	t.Parallel()
	w := shepherdtest.New(t, 3, qdranttest.Options{})
	w.Cluster.CreateCollection("words", 2, 3)
	run := func(wantCode int, want string, args ...string) {
		t.Helper()
		code, out, said := w.Run(t.Context(), append([]string{"replace", "--no-wait"}, args...)...)
		assert.Equal(t, wantCode, code, out+said)
		assert.Contains(t, out+said, want)
	}
	run(2, "name one pod")
	run(2, `"other-1" is not a pod of StatefulSet q`, "other-1")
	run(1, "set recovery.deleteClaims=true", "q-1")
	w.Env["SHEPHERD_DELETE_CLAIMS"] = "true"
	run(1, "the StatefulSet has no pod 3", "q-3")
	run(1, "Collection words has a copy on every peer", "q-1")
	assert.Empty(t, w.State(t), "nobody has typed yes")

	w.In = "yes\n"
	run(0, "qdrant-storage-q-1: ", "q-1")
	request := protocol.ParseReplacement(w.State(t)[protocol.KeyReplace])
	require.NotNil(t, request)
	assert.Equal(t, w.Cluster.Server(1).ID(), uint64(request.Peer))
	run(0, "This goes on if you stop watching", "q-1")
	run(1, "the peer of pod q-1 is being replaced", "q-2")
	run(0, "Cancelled the replacement", "--cancel")
	run(0, "No peer is being replaced", "--cancel")

	w.Cluster.Server(0).Stop()
	run(1, "no peer is replaced while another one is away", "q-1")
	assert.Empty(t, w.State(t))
}
