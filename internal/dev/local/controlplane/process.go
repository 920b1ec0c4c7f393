package controlplane

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
	"github.com/qdrant-shepherd/shepherd/client/childprocess"
)

// stopTime is how long a process has to end after SIGTERM.
const stopTime = 10 * time.Second

// process is one program of a control plane.
type process struct {
	*childprocess.Process

	name, log string
}

// startProcess starts a program that ends with this process at the latest. With its pid file a later run can end it.
func startProcess(ctx context.Context, directory, name, program string, arguments ...string) (*process, error) {
	p := &process{name: name, log: filepath.Join(directory, name+".log")}
	if err := os.RemoveAll(p.log); err != nil { // of an earlier run
		return nil, fmt.Errorf("starting %s: %w", name, err)
	}
	// Stop ends it, not a context: the API server must end before etcd.
	command := exec.CommandContext(context.WithoutCancel(ctx), program, arguments...)
	command.Dir = directory
	// GOGC=300: a control plane that runs for minutes should collect less garbage. It uses a gigabyte more.
	command.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + directory, "GOGC=300"}
	var err error
	if p.Process, err = childprocess.Start(command, childprocess.Files{Log: p.log, PID: pidFile(directory, name)}); err != nil {
		return nil, fmt.Errorf("starting %s: %w", name, err)
	}
	return p, nil
}

// gone returns why the process has ended, or nil while it runs.
func (p *process) gone() error {
	if p.Running() {
		return nil
	}
	said, err := os.ReadFile(p.log)
	if err != nil {
		return fmt.Errorf("%s has ended: %w", p.name, err)
	}
	text := string(said)
	switch {
	case strings.Contains(text, "address already in use"):
		return fmt.Errorf("%s has ended: another process took its port; run the command again", p.name)
	case strings.Contains(text, "no space left on device"):
		return fmt.Errorf("%s has ended: no space left in %s", p.name, filepath.Dir(p.log))
	}
	return fmt.Errorf("%s has ended: %s", p.name, lastLines(text, 5))
}

func pidFile(directory, name string) string { return filepath.Join(directory, name+".pid") }

// EndLeft ends the processes that an earlier run left in a directory, and returns their names. It finds them by their
// pid files, and ends a process only if its command line names the directory, because another process may have the
// pid now.
func EndLeft(ctx context.Context, directory string) (ended []string, err error) {
	files, err := filepath.Glob(filepath.Join(directory, "*.pid"))
	if err != nil {
		return nil, err
	}
	slices.Reverse(files) // etcd, the first by name, ends last
	var failures []error
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".pid")
		was, err := endByFile(ctx, file, directory)
		if err != nil {
			failures = append(failures, fmt.Errorf("ending the %s of an earlier run: %w", name, err))
			continue
		}
		if was {
			ended = append(ended, name)
		}
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			failures = append(failures, err)
		}
	}
	return ended, errors.Join(failures...)
}

func endByFile(ctx context.Context, file, directory string) (bool, error) {
	content, err := os.ReadFile(file)
	if err != nil {
		return false, err
	}
	pid := parsePID(content)
	if pid <= 1 || !ours(ctx, pid, directory) {
		return false, nil
	}
	found, err := os.FindProcess(pid)
	if err != nil {
		return false, err
	}
	if err := found.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return false, err
	}
	for deadline := time.Now().Add(stopTime); ours(ctx, pid, directory); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			if err := found.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
				return false, err
			}
			deadline = deadline.Add(stopTime)
		}
	}
	return true, nil
}

// parsePID returns 0 for an incomplete file: its writer was killed before it started anything else.
func parsePID(content []byte) int {
	pid, err := strconv.Atoi(strings.TrimSpace(string(content)))
	if err != nil {
		return 0
	}
	return pid
}

// ours reports whether a process runs that was started for the directory.
func ours(ctx context.Context, pid int, directory string) bool {
	return strings.Contains(commandLine(ctx, pid), directory)
}

// commandLine returns the command line of a process, or "" if it has ended.
func commandLine(ctx context.Context, pid int) string {
	if system, err := procfs.NewDefaultFS(); err == nil {
		// A process has no arguments between its start and its first instruction, and none after its end until its parent
		// waits for it.
		for range 10 {
			process, err := system.Proc(pid)
			if err != nil {
				break
			}
			if arguments, _ := process.CmdLine(); len(arguments) > 0 {
				return strings.Join(arguments, " ")
			}
			time.Sleep(10 * time.Millisecond)
		}
		return ""
	}
	out, err := exec.CommandContext(ctx, "ps", "-ww", "-o", "args=", "-p", strconv.Itoa(pid)).Output()
	if err != nil {
		return ""
	}
	return string(out)
}
