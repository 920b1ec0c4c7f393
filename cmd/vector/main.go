// Command vector is client/cmd/vector with the subcommand bench, and with a default ef of 512.
//
// Deprecated: install github.com/qdrant-shepherd/shepherd/client/cmd/vector, and use `make bench`.
package main

import (
	"cmp"
	"context"
	"os"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/vectorcommand"
	bench "github.com/qdrant-shepherd/shepherd/internal/dev/bench"
)

// version is set by the linker.
var version = "dev"

func main() {
	ctx, stop := commandline.UntilSignal(context.Background())
	streams := commandline.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}
	defaults := map[string]string{"QDRANT_PROFILE": "production"}
	root := vectorcommand.Root(version, func(name string) string { return cmp.Or(os.Getenv(name), defaults[name]) }, streams)
	root.AddCommand(bench.Command())
	code := commandline.Run(ctx, root, os.Args[1:], streams)
	stop()
	os.Exit(code)
}
