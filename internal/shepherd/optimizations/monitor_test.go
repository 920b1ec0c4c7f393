package optimizations

import (
	"context"
	"errors"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

type configMap struct {
	data map[string]string
	err  error
}

func (c *configMap) UpdateState(_ context.Context, change func(map[string]string)) error {
	if c.err == nil {
		change(c.data)
	}
	return c.err
}

func TestAFindingIsKeptUntilItIsStored(t *testing.T) {
	t.Parallel()
	store := &configMap{data: map[string]string{protocol.KeyCancelledOptimizations: "{"}, err: errors.New("no API server")}
	read := func(context.Context, string) (Logs, error) { return Logs{docs: {cancelled(10, 20)}}, nil }
	m := NewMonitor(read, store, slog.New(slog.DiscardHandler))
	m.Notice("q-0", seen(25, 1))
	m.examine(t.Context(), "q-0", at(25))
	m.storeFindings(t.Context())

	store.err = nil
	m.storeFindings(t.Context())
	assert.Equal(t, "{", store.data[protocol.KeyCancelledOptimizations], "a record that cannot be read is not overwritten")

	clear(store.data)
	m.storeFindings(t.Context())
	record, err := protocol.ReadCancelledOptimizations(store.data)
	require.NoError(t, err)
	assert.True(t, record.Open.Contain("docs", at(10), at(20)))
}
