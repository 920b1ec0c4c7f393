// Package programtest writes the programs that a test runs in place of real ones.
package programtest

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// Write writes an executable file that can be run at once, also beside parallel tests that start processes.
func Write(t testing.TB, path string, content []byte) {
	t.Helper()
	// A process that is forked while the file is open keeps it open until its own exec, and Linux refuses to run
	// such a file with "text file busy".
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	require.NoError(t, os.WriteFile(path, content, 0o700)) //nolint:gosec // it must be executable
}
