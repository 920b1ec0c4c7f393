//go:build e2e

package release

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"

	"github.com/qdrant-shepherd/shepherd/internal/dev/repository"
)

// The commands that `make tools` builds, by the major version of Helm.
const (
	Helm3 = "helm"
	Helm4 = "helm4"
)

// Variable is the environment variable with the helm command, by name or path.
const Variable = "HELM"

// Command returns the default helm command.
func Command() string { return cmp.Or(os.Getenv(Variable), Helm3) }

// programVariable tells the script launcher/helm which program to run.
const programVariable = "E2E_HELM_PROGRAM"

// extendPath puts launcher/ and the repository's bin/ first on PATH. terratest always runs the first "helm" on the PATH
// of this process, so the launcher is how parallel tests run different versions of Helm.
var extendPath = sync.OnceValue(func() error {
	root, err := repository.Root()
	if err != nil {
		return err
	}
	if err := prependPath(filepath.Join(root, "bin")); err != nil {
		return err
	}
	// Scripts of the runbooks find the launcher too, and get Helm 3 from it. Require reports if that is missing.
	program, _ := exec.LookPath(Helm3)
	if err := os.Setenv(programVariable, program); err != nil {
		return fmt.Errorf("setting %s: %w", programVariable, err)
	}
	return prependPath(filepath.Join(root, "tests", "internal", "release", "launcher"))
})

func prependPath(directory string) error {
	if err := os.Setenv("PATH", directory+string(filepath.ListSeparator)+os.Getenv("PATH")); err != nil {
		return fmt.Errorf("putting %s on PATH: %w", directory, err)
	}
	return nil
}

// programOf returns the program behind a command, which is never the launcher.
func programOf(command string) string {
	if command == Helm3 {
		return os.Getenv(programVariable)
	}
	return command
}

// Require puts the repository's bin/ on PATH and says what to do when one of the commands is missing; without any it
// is Command.
func Require(commands ...string) error {
	if err := extendPath(); err != nil {
		return err
	}
	if len(commands) == 0 {
		commands = []string{Command()}
	}
	for _, command := range commands {
		if _, err := exec.LookPath(programOf(command)); err != nil {
			return fmt.Errorf("%s is neither in bin/ nor on PATH; run: make tools", command)
		}
	}
	return nil
}
