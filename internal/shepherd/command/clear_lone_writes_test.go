package command_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
)

func TestClearLoneWrites(t *testing.T) {
	t.Parallel()
	w := shepherdtest.New(t, 3, qdranttest.Options{})
	client := kube.New(w.API, kube.Names{Namespace: shepherdtest.Namespace, StatefulSet: shepherdtest.StatefulSet})
	report := func(hour string) {
		record := `{"version":1,"spans":[{"from":"2027-01-04T` + hour + `:00:00Z","until":"2027-01-04T` + hour + `:01:00Z","collections":["docs"]}]}`
		require.NoError(t, client.AnnotateClaim(t.Context(), 1, map[string]*string{protocol.AnnotationLoneWrites: &record}))
	}
	run := func(args ...string) string {
		code, out, said := w.Run(t.Context(), args...)
		require.Zero(t, code, said)
		return out
	}
	const span = "pod q-1 may have lost acknowledged writes to docs between 2027-01-04T10:00:00Z and 2027-01-04T10:01:00Z"
	assert.Contains(t, run("clear-lone-writes"), "No pod has a record")
	report("10")
	assert.Equal(t, "not cleared: "+span+"\n", run("clear-lone-writes"))
	assert.Equal(t, "not cleared: "+span+"\n", run("clear-lone-writes", "--until=2027-01-04T10:00:59Z"))
	assert.Contains(t, run("status"), "! LoneWrites: "+span)

	assert.Equal(t, "cleared: "+span+"\n", run("clear-lone-writes", "--until=2030-01-01T00:00:00Z"))
	assert.NotContains(t, run("status"), "LoneWrites")
	report("11")
	assert.Contains(t, run("status"), "--until 2027-01-04T11:01:00Z", "a time in the future hides no later span")

	code, _, said := w.Run(t.Context(), "clear-lone-writes", "--until=now")
	assert.Equal(t, commandline.ExitUsage, code)
	assert.Contains(t, said, "is no time")
}
