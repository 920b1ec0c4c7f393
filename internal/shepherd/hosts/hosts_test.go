package hosts

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const kubelets = "127.0.0.1\tlocalhost\n10.0.0.117\tq-0.h\tq-0\n# Entries added by HostAliases.\n10.1.1.1\tstore"

func read(t *testing.T, shared, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(shared, name))
	require.NoError(t, err)
	return string(text)
}

func entries(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(line, "#") {
			lines = append(lines, strings.Join(strings.Fields(line), " "))
		}
	}
	return lines
}

func TestDivert(t *testing.T) {
	t.Parallel()
	shared, own := t.TempDir(), entries(kubelets)
	require.NoError(t, Prepare(shared, []byte(kubelets), []string{"q-1.h", "q-2.h", "q-11.h"}))
	mounted, err := os.Stat(filepath.Join(shared, File))
	require.NoError(t, err)
	for _, c := range []struct{ names, want []string }{
		{[]string{"q-1.h"}, []string{"224.0.0.0 q-1.h"}},
		{[]string{"q-11.h", "q-2.h"}, []string{"224.0.0.0 q-2.h", "224.0.0.0 q-11.h"}},
		{[]string{"q-0.h", "store"}, nil},
		{nil, nil},
	} {
		require.NoError(t, Divert(shared, c.names))
		assert.Equal(t, append(own[:len(own):len(own)], c.want...), entries(read(t, shared, File)))
		now, err := os.Stat(filepath.Join(shared, File))
		require.NoError(t, err)
		assert.True(t, os.SameFile(mounted, now))
		assert.Equal(t, mounted.Size(), now.Size())
	}
	assert.NoFileExists(t, filepath.Join(shared, DeadlineFile))
	assert.Equal(t, read(t, shared, CleanFile), read(t, shared, File))
}

func TestADiversionHasADeadline(t *testing.T) {
	t.Parallel()
	shared, before := t.TempDir(), time.Now().Truncate(time.Microsecond)
	require.NoError(t, Prepare(shared, nil, []string{"q-1.h"}))
	require.NoError(t, Divert(shared, []string{"q-1.h"}))
	microseconds, err := strconv.ParseInt(strings.TrimSuffix(read(t, shared, DeadlineFile), "\n"), 10, 64)
	require.NoError(t, err)
	assert.WithinRange(t, time.UnixMicro(microseconds).Add(-3*time.Second), before, time.Now())
}

func TestANewSandboxKeepsNothingButTheInode(t *testing.T) {
	t.Parallel()
	shared := t.TempDir()
	require.NoError(t, Prepare(shared, []byte(kubelets), []string{"q-1.h"}))
	require.NoError(t, Divert(shared, []string{"q-1.h"}))
	mounted := filepath.Join(t.TempDir(), File)
	require.NoError(t, os.Link(filepath.Join(shared, File), mounted))

	require.NoError(t, Prepare(shared, []byte("10.0.0.8 q-0.h\n"), []string{"q-1.h"}))
	assert.Equal(t, []string{"10.0.0.8 q-0.h", ""}, entries(read(t, filepath.Dir(mounted), File)))
	assert.NoFileExists(t, filepath.Join(shared, DeadlineFile))
}
