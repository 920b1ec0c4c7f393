package up

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
)

// run runs a program and shows its output.
func (s Settings) run(ctx context.Context, screen *screen, program string, arguments ...string) error {
	command := s.program(ctx, program, arguments...)
	command.Stdout, command.Stderr = screen.out, screen.out
	if err := childprocess.Run(ctx, command); err != nil {
		return fmt.Errorf("%s %s: %w", program, strings.Join(arguments, " "), err)
	}
	return nil
}

func (s Settings) program(ctx context.Context, program string, arguments ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, program, arguments...)
	command.Dir = s.Root
	command.Env = append(os.Environ(), "KUBECONFIG="+s.kubeconfig())
	return command
}
