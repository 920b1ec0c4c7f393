package manual

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// Shell is a reader's terminal: variables, functions and background jobs last from one block to the next.
type Shell struct {
	// Watch also gets each line of output at once.
	Watch io.Writer

	input  io.Writer
	output *bufio.Scanner
	script string
	cancel context.CancelFunc
}

// NewShell starts Bash in a directory, with further variables. It ends with the test, or at the first command that fails.
func NewShell(t *testing.T, directory string, env ...string) *Shell {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	command := exec.CommandContext(ctx, "bash", "-euo", "pipefail")
	command.Dir, command.Env = directory, append(os.Environ(), env...)
	input, err := command.StdinPipe()
	require.NoError(t, err)
	reader, writer := io.Pipe()
	command.Stdout, command.Stderr = writer, writer
	go func() { writer.CloseWithError(childprocess.Run(ctx, command)) }()
	t.Cleanup(func() { _, _ = io.Copy(io.Discard, reader) })
	return &Shell{Watch: io.Discard, input: input, output: bufio.NewScanner(reader), script: filepath.Join(t.TempDir(), "block.sh"), cancel: cancel}
}

// Type runs commands, which must succeed, and returns their output.
func (s *Shell) Type(t *testing.T, commands string) string {
	t.Helper()
	const end = "-- the block has ended --"
	t.Logf("$ %s", commands)
	deadline := time.AfterFunc(2*timeouts.Patience, s.cancel) // a block may compile, and then wait for a rollout
	defer deadline.Stop()
	require.NoError(t, os.WriteFile(s.script, []byte(commands), 0o600))
	_, err := fmt.Fprintf(s.input, "source '%s' </dev/null\necho; echo '%s'\n", s.script, end)
	require.NoError(t, err)
	var said strings.Builder
	for s.output.Scan() {
		if s.output.Text() == end {
			return said.String()
		}
		_, _ = fmt.Fprintln(io.MultiWriter(&said, t.Output(), s.Watch), s.output.Text())
	}
	require.FailNow(t, "a command has failed", "%v", s.output.Err())
	return ""
}

// RequirePrinted requires the lines of a block of output in their order. An ellipsis stands for any text of a line.
func RequirePrinted(t *testing.T, shown Block, output string) {
	t.Helper()
	var lines []string
	for line := range strings.Lines(shown.Text) {
		words := strings.Fields(regexp.QuoteMeta(line))
		lines = append(lines, strings.ReplaceAll(strings.Join(words, " +"), "…", ".*"))
	}
	require.Regexp(t, strings.Join(lines, "(?s:.*)"), output, "under %q", shown.Heading)
}
