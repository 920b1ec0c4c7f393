package up

import (
	"context"
	"fmt"
	"os"
	"os/exec"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
)

// runWorkload writes and searches real vectors with tools/smoke, and shows its output.
func runWorkload(ctx context.Context, settings Settings, w world, key string, screen *screen) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	to, err := w.reach(ctx)
	if err != nil {
		return err
	}
	arguments, scheme := []string{"run", "./tools/smoke", "-target", to.grpc}, "http://"
	if settings.TLS {
		arguments, scheme = append(arguments, "-ca", settings.authorities(), "-server-name", statefulSet), "https://"
	}
	arguments = append(arguments, "-rest", scheme+to.rest)
	if w.describe().StandIn {
		arguments = append(arguments, "-stand-in")
	}
	command := exec.CommandContext(ctx, "go", arguments...)
	command.Dir = settings.Root
	command.Env = append(os.Environ(), "QDRANT_API_KEY="+key)
	command.Stdout, command.Stderr = screen.out, screen.out
	if err := childprocess.Run(ctx, command); err != nil {
		return fmt.Errorf("the workload: %w", err)
	}
	return nil
}
