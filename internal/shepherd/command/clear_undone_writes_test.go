package command_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
)

func TestClearUndoneWrites(t *testing.T) {
	t.Parallel()
	w := shepherdtest.New(t, 3, qdranttest.Options{})
	client := kube.New(w.API, kube.Names{Namespace: shepherdtest.Namespace, StatefulSet: shepherdtest.StatefulSet, State: "q-tend"})
	store := func(record string) {
		require.NoError(t, client.UpdateState(t.Context(), func(data map[string]string) { data[protocol.KeyCancelledOptimizations] = record }))
	}
	run := func(args ...string) string {
		code, out, said := w.Run(t.Context(), args...)
		require.Zero(t, code, said)
		return out
	}
	const (
		command = "clear-undone-writes"
		text    = "a cancelled or failed optimization may have undone updates and deletes in docs between "
		first   = text + "2027-01-04T10:00:00Z and 2027-01-04T10:01:00Z"
		second  = text + "2027-01-04T11:00:00Z and 2027-01-04T11:01:00Z"
	)
	assert.Contains(t, run(command), "No cancelled optimization")
	store(`{"open": [{"from": "2027-01-04T10:00:00Z", "until": "2027-01-04T10:01:00Z", "collections": ["docs"]},
		{"from": "2027-01-04T11:00:00Z", "until": "2027-01-04T11:01:00Z", "collections": ["docs"]}]}`)
	assert.Equal(t, "not cleared: "+first+"\nnot cleared: "+second+"\n", run(command))
	assert.Contains(t, run("status"), "! OptimizationCancelled: "+first)

	assert.Equal(t, "cleared: "+first+"\nnot cleared: "+second+"\n", run(command, "--until=2027-01-04T11:00:59Z"))
	assert.Equal(t, "cleared: "+second+"\n", run(command, "--until=2027-01-04T11:01:00Z"))
	assert.NotContains(t, run("status"), "OptimizationCancelled")

	store("{")
	assert.Contains(t, run("status"), "! Unreadable: reading key "+protocol.KeyCancelledOptimizations)
	code, _, said := w.Run(t.Context(), command, "--until=2030-01-01T00:00:00Z")
	assert.Equal(t, 1, code)
	assert.Contains(t, said, "correct or remove it")
}
