package proxymetrics

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/proxyqueue"
)

const stamp = "<190>Dec  3 04:46:15 "

// tests/proxy proves that nginx sends such lines.
func TestParse(t *testing.T) {
	t.Parallel()
	got, err := parse([]byte(stamp + "rest: 429 0.003 -- 7f3a 512 - writes"))
	require.NoError(t, err)
	assert.Equal(t, request{api: "rest", status: "429", duration: 3 * time.Millisecond, id: "7f3a", bytes: 512, overloaded: "writes"}, got)

	for line, want := range map[string]struct {
		status  string
		outcome proxyqueue.Outcome
	}{
		"rest: 200 0.003 -- 7f3a 512 rest ":        {"200", proxyqueue.Answered},
		"rest: 401 0.003 -- 7f3a 512 rest -":       {"401", proxyqueue.Failed},
		"rest: 499 12.000 -- 7f3a 512 rest ":       {"499", proxyqueue.Left},
		"rest: 499 12.000 -- 7f3a 512 queue ":      {"499", proxyqueue.Unsent},
		"rest: 400 12.000 -- 7f3a 512 queue ":      {"400", proxyqueue.Unsent},
		"rest: 503 12.000 -- 7f3a 512 queue ":      {"503", proxyqueue.Failed},
		"grpc: 200 0.000 -0 7f3a 512 - ":           {"0", proxyqueue.Answered},
		"grpc: 200 0.000 8- 7f3a 512 - searches":   {"8", proxyqueue.Failed},
		"grpc: 200 0.010 14- 7f3a 512 - ":          {"14", proxyqueue.Failed},
		"grpc: 200 5.000 1- 7f3a 512 - ":           {"1", proxyqueue.Left},
		"grpc: 499 0.010 -- 7f3a 512 - ":           {"499", proxyqueue.Left},
		"grpc: 200 0.010 9999- 7f3a 512 - unknown": {"200", proxyqueue.Answered},
	} {
		got, err := parse([]byte(stamp + line))
		require.NoError(t, err, line)
		assert.Equal(t, want.status, got.status, line)
		assert.Equal(t, want.outcome, got.outcome(), line)
	}
	for _, line := range []string{
		"", "rest: ", "other: 200 0.003 -- 7f3a 512 -", "rest: x 0.003 -- 7f3a 512 -", "rest: 200 x -- 7f3a 512 -", "rest: 200 0.003 -- 7f3a x -", "\xff\x00: : :",
	} {
		_, err := parse([]byte(stamp + line))
		require.Error(t, err, line)
	}
}
