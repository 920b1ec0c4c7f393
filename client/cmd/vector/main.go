// Command vector loads vectors from files into Qdrant, searches them and looks into collections.
package main

import (
	"context"
	"io"
	"os"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/vectorcommand"
)

// version is set by the linker.
var version = "dev"

func main() {
	ctx, stop := commandline.UntilSignal(context.Background())
	code := run(ctx, os.Args[1:], os.Getenv, os.Stdin, os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

func run(ctx context.Context, args []string, env func(string) string, stdin io.Reader, stdout, stderr io.Writer) int {
	streams := commandline.Streams{In: stdin, Out: stdout, Err: stderr}
	return commandline.Run(ctx, vectorcommand.Root(version, env, streams), args, streams)
}
