package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
)

// commands has the package of each command with an image.
var commands = map[string]string{"shepherd": "./cmd/shepherd", "vector": "./client/cmd/vector"}

// compile builds the binary. It excludes everything that makes builds on different machines differ: paths, the state
// of the working tree, the build id of the linker, and settings of the environment.
func compile(ctx context.Context, module, name, version string, platform v1.Platform) ([]byte, error) {
	dir, err := os.MkdirTemp("", "shepherd-image-")
	if err != nil {
		return nil, fmt.Errorf("building %s: %w", name, err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	output := filepath.Join(dir, name)
	command := exec.CommandContext(ctx, "go", "build", "-buildvcs=false",
		"-tags", "grpcnotrace", // gRPC's tracing page keeps the linker from dropping unused methods, which doubles the size
		"-ldflags", "-s -w -buildid= -X main.version="+version, "-o", output, commands[name])
	command.Dir = module
	command.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+platform.OS, "GOARCH="+platform.Architecture,
		"GOFLAGS="+repository.CompilerFlags, "GOEXPERIMENT=", "GOAMD64=v1", "GOARM64=v8.0", "GOFIPS140=off")
	var said bytes.Buffer
	command.Stdout, command.Stderr = &said, &said
	if err := childprocess.Run(ctx, command); err != nil {
		return nil, fmt.Errorf("building %s for %s: %w\n%s", name, platform, err, said.String())
	}
	return os.ReadFile(output)
}
