package proxymetrics

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// tests/proxy proves that nginx sends such lines.
func TestParse(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]request{
		"<190>Dec 23 04:46:15 rest: 200 0.003 ":            {"rest", "200", 3 * time.Millisecond, ""},
		"<190>Dec  3 04:46:15 rest: 499 12.000 -":          {"rest", "499", 12 * time.Second, ""},
		"<190>Dec 23 04:46:15 rest: 429 0.000 -- writes":   {"rest", "429", 0, "writes"},
		"<190>Dec 23 04:46:15 grpc: 200 0.000 8- searches": {"grpc", "8", 0, "searches"},
		"<190>Dec 23 04:46:15 grpc: 200 0.000 8- -":        {"grpc", "8", 0, ""},
		"<190>Dec 23 04:46:15 grpc: 200 0.000 0":           {"grpc", "0", 0, ""},
		"<190>Dec 23 04:46:15 grpc: 200 0.010 14":          {"grpc", "14", 10 * time.Millisecond, ""},
		"<190>Dec 23 04:46:15 grpc: 200 0.010 -5":          {"grpc", "5", 10 * time.Millisecond, ""},
		"<190>Dec 23 04:46:15 grpc: 499 0.010 --":          {"grpc", "499", 10 * time.Millisecond, ""},
		"<190>Dec 23 04:46:15 grpc: 200 0.010 9999":        {"grpc", "200", 10 * time.Millisecond, ""},
	} {
		got, err := parse([]byte(line))
		require.NoError(t, err, line)
		assert.Equal(t, want, got, line)
	}
	for _, line := range []string{"", "rest: ", "<190>Dec 23 04:46:15 other: 200 0.003 -", "<190>Dec 23 04:46:15 rest: x 0.003 -", "<190>Dec 23 04:46:15 rest: 200 x", "\xff\x00: : :"} {
		_, err := parse([]byte(line))
		require.Error(t, err, line)
	}
}
