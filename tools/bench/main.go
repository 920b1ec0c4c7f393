// Command bench runs the benchmark of package internal/dev/bench.
package main

import (
	"context"
	"os"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	bench "github.com/qdrant-shepherd/shepherd/internal/dev/bench"
)

func main() {
	ctx, stop := commandline.UntilSignal(context.Background())
	code := commandline.Run(ctx, bench.Command(), os.Args[1:], commandline.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr})
	stop()
	os.Exit(code)
}
