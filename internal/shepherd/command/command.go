// Package command has shepherd's sub-commands: it reads flags and environment variables, and connects the packages
// that do the work. Cobra only selects the sub-command.
package command

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"runtime/debug"
	"strings"

	snapshotclient "github.com/kubernetes-csi/external-snapshotter/client/v8/clientset/versioned/typed/volumesnapshot/v1"
	"github.com/spf13/cobra"
	"k8s.io/client-go/kubernetes"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Process is the environment of a sub-command.
type Process struct {
	// Env reads an environment variable; "" counts as unset.
	Env      func(string) string
	In       io.Reader
	Out, Err io.Writer
	// Connect returns a client of the API server. Dial connects to a server by name and port.
	Connect func() (kubernetes.Interface, error)
	Dial    func(ctx context.Context, network, address string) (net.Conn, error)
	// ConnectSnapshots returns the clients for volume snapshots. It works outside a pod too.
	ConnectSnapshots func() (kubernetes.Interface, snapshotclient.SnapshotV1Interface, error)
	// Logging receives the logger, for the messages of libraries; it may be nil.
	Logging func(*slog.Logger)

	// exit receives the code of an exitError; it may be nil.
	exit *int
}

// exitError is a failure with an exit code of its own.
type exitError struct {
	error
	code int
}

// Run runs one sub-command and returns the exit code of the process.
func Run(ctx context.Context, version string, args []string, process Process) int {
	process.exit = new(0)
	code := commandline.Run(ctx, Root(version, process), args, commandline.Streams{In: process.In, Out: process.Out, Err: process.Err})
	return cmp.Or(*process.exit, code)
}

// Root returns the command with all its sub-commands.
func Root(version string, process Process) *cobra.Command {
	root := commandline.Root("shepherd", "Starts, updates, scales and repairs a Qdrant cluster without losing a shard", version)
	for _, add := range []func(builder) *cobra.Command{
		startCommand, watchCommand, tendCommand, proxyMetricsCommand, statusCommand, planCommand, checkCommand, compareCommand, repairCommand, scaleCommand, replaceCommand, acceptLossCommand, recoverMajorityCommand, auditCommand,
		backupCommand, backupsCommand, restoreCommand, verifyCommand, pruneCommand, volumeSnapshotsCommand, certificatesCommand, claimTemplatesCommand, generateKeyCommand, generateCertificateCommand,
	} {
		root.AddCommand(add(builder{process, version}))
	}
	return root
}

// builder creates sub-commands whose flags can also be set by environment variables.
type builder struct {
	process Process
	version string
}

// command returns a sub-command: define defines its flags, run receives their values.
func (b builder) command(use, short string, args cobra.PositionalArgs, define func(*flags), run func(context.Context, *settings, []string) error) *cobra.Command {
	set := &settings{apiKey: strings.TrimSpace(b.process.Env("SHEPHERD_API_KEY")), process: b.process}
	cmd := &cobra.Command{Use: use, Short: short, Args: args}
	f := &flags{Set: commandline.Of(cmd.Flags()), settings: set}
	f.StringVar(&set.logLevel, "log-level", "info", "debug, info, warn or error")
	f.StringVar(&set.logFormat, "log-format", "json", "json or text")
	define(f)
	f.fromEnvironment()
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := f.Read(b.process.Env); err != nil {
			return err
		}
		if err := set.setLog(cmd.Name()); err != nil {
			return err
		}
		if set.memory > 0 {
			debug.SetMemoryLimit(set.memory / 10 * 9)
		}
		err := run(clusterapi.WithRequestID(cmd.Context(), "shepherd-"+cmd.Name()), set, args)
		if exit, is := errors.AsType[exitError](err); is && b.process.exit != nil {
			*b.process.exit = exit.code
		}
		return err
	}
	return cmd
}

// untilStopped is for commands that run until they are stopped: it returns nil for that. A start that is stopped
// fails, because the server must not run then.
func untilStopped(ctx context.Context, err error) error {
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// daemons log to standard output, which they use for nothing else; commands for people log to standard error.
var daemons = map[string]bool{"start": true, "watch": true, "tend": true, "proxy-metrics": true}

// jobs take long, so they log their progress too.
var jobs = map[string]bool{"backup": true, "restore": true, "verify": true, "prune": true, "take": true}

func (s *settings) setLog(command string) error {
	var level slog.Level
	if err := level.UnmarshalText([]byte(s.logLevel)); err != nil {
		return commandline.Usage("--log-level (SHEPHERD_LOG_LEVEL): %q is not one of debug, info, warn, error", s.logLevel)
	}
	to := s.process.Err
	if daemons[command] {
		to = s.process.Out
	} else if level < slog.LevelWarn && !jobs[command] {
		level = slog.LevelWarn // people want the result, not the progress
	}
	options := &slog.HandlerOptions{Level: level}
	var handler slog.Handler
	switch s.logFormat {
	case "json":
		handler = slog.NewJSONHandler(to, options)
	case "text":
		handler = slog.NewTextHandler(to, options)
	default:
		return commandline.Usage("--log-format (SHEPHERD_LOG_FORMAT): %q is not one of json, text", s.logFormat)
	}
	s.log = slog.New(handler).With("role", command)
	if s.process.Logging != nil {
		s.process.Logging(s.log)
	}
	return nil
}
