// Package vectorcommand is the command vector, for programs that add subcommands to it.
package vectorcommand

import (
	"os"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/internal/command"
)

// Root returns the command. env reads environment variables.
func Root(version string, env func(string) string, streams commandline.Streams) *cobra.Command {
	return command.Root(version, command.Process{
		Env: env, In: streams.In, Out: streams.Out, Err: streams.Err,
		Terminal: isTerminal(streams.Err), InTerminal: isTerminal(streams.In),
	})
}

func isTerminal(stream any) bool {
	file, isFile := stream.(*os.File)
	return isFile && term.IsTerminal(int(file.Fd()))
}
