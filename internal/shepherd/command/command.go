// Package command has shepherd's sub-commands: it reads flags and environment variables, and connects the packages
// that do the work. Each sub-command is an options struct, composed of groups of flags, and one line in Root.
package command

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"runtime/debug"

	snapshotclient "github.com/kubernetes-csi/external-snapshotter/client/v8/clientset/versioned/typed/volumesnapshot/v1"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/client-go/kubernetes"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/backup"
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
	// kubectl is nil unless the process is the plugin.
	kubectl *kubectlFlags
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

const chartGroup = "Commands Run by the Chart"

// Root returns the command with all its sub-commands.
func Root(version string, process Process) *cobra.Command {
	root := commandline.Root("shepherd", "Starts, updates, scales and repairs a Qdrant cluster without losing a shard", version)
	group := func(title string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
		for _, cmd := range commands {
			cmd.GroupID = title
			root.AddCommand(cmd)
		}
	}
	cmd := process.command
	none, optional, one := commandline.Arguments(0, 0), commandline.Arguments(0, 1), commandline.Arguments(1, 1)
	group("Inspection Commands",
		cmd("preflight", "Check that a cluster meets the needs of values files (uses your kubeconfig)", none, &preflightOptions{}),
		cmd("status", "Show peers, volumes, shards, transfers, and the next changes", none, &statusOptions{}),
		cmd("plan", "Show which shards scaling would move, or what blocks it", none, &planOptions{}),
		withFeatures(cmd("check", "Check that the peers form one working cluster and require the API key", none, &checkOptions{})),
		cmd("compare [COLLECTION[/SHARD]]", "Compare the ids, payloads and vectors of all replicas; exit 1 if they differ", optional, &compareOptions{}),
		cmd("await-optimizers COLLECTION", "Wait until no replica of a collection is optimizing", one, &awaitOptimizersOptions{}),
		cmd("audit", "Search the audit logs of all peers", none, &auditOptions{}),
		cmd("telemetry", "Print the telemetry of each pod's server as JSON", none, &telemetryOptions{}),
		cmd("bundle [FILE]", "Write objects, logs and status to a zip archive, without keys (uses your kubeconfig)", optional, &bundleOptions{}))
	group("Cluster Management Commands",
		cmd("scale PODS", "Change the number of pods, draining pods before they are removed", optional, &scaleOptions{}),
		cmd("replace POD", "Drain the peer of a pod, then replace the peer and its volumes", optional, &replaceOptions{}),
		cmd("certificates", "Show the certificates that the servers use, and when they expire", onlySubCommands, &certificatesOptions{},
			cmd("rotate", "Replace the server certificate, and optionally the CA", none, &rotateCertificatesOptions{})))
	group("Application Commands",
		cmd("apply", "Create and update the collections and aliases of a values file", none, &applyOptions{}),
		cmd("create-index COLLECTION", "Create a payload index for a filter, and rebuild the graphs with its links", one, &createIndexOptions{}),
		cmd("accept-index COLLECTION", "Keep a payload index that an earlier tend has added, and end the warning of status", one, &acceptIndexOptions{}),
		cmd("rebuild-graphs COLLECTION", "Build the graphs of a collection again, with the links of all its payload indexes", one, &rebuildGraphsOptions{}),
		cmd("limit-fan-out COLLECTION", "Let a peer ask one replica for each shard that it lacks, so that added pods add searches", one, &limitFanOutOptions{}),
		cmd("token [NAME]", "Print a token that a values file declares, or wait until the tokens have the new API key", optional, &tokenOptions{}),
		cmd("removed-tokens", "Print the flags of Helm that revoke the tokens and rights which values files no longer have", none, &removedTokensOptions{}),
		cmd("expire", "Delete the points that are older than their collection's retention", none, &expireOptions{}),
		cmd("erase", "Delete the points of one subject, check every replica, and record it for restores", none, &eraseOptions{}))
	group("Recovery Commands",
		cmd("repair COLLECTION[/SHARD]", "Save the points that differ, then repair the other replicas from the one you choose", one, &repairOptions{}),
		cmd("accept-loss COLLECTION/SHARD…", "Accept the loss of shards that have no healthy replica, so that recovery can continue", someShards, &acceptLossOptions{}),
		cmd("clear-lone-writes", "List the times in which acknowledged writes may have been lost, or clear them", none, &clearLoneWritesOptions{}),
		cmd("clear-undone-writes", "List the times in which an optimization may have undone writes, or clear them", none, &clearUndoneWritesOptions{}),
		cmd("recover-majority POD", "Recover the cluster from one surviving peer after a majority of the peers is permanently lost", one, &recoverMajorityOptions{}),
		cmd("skip-entry", "Skip the entries of the consensus that no server can apply", none, &skipEntryOptions{}),
		cmd("standby", "Show how current a standby is, promote it, or rejoin a primary", onlySubCommands, &standbyStatusOptions{},
			cmd("status", "Show the age of each collection's copy", none, &standbyStatusOptions{}),
			cmd("promote", "Wait for the primary's last writes, then stop following", none, &promoteOptions{}),
			cmd("rejoin [COLLECTION…]", "Follow the primary, and discard what only this cluster has", cobra.ArbitraryArgs, &rejoinOptions{}),
			cmd("reclaim", "Take the role of the primary back from a region that was promoted", none, &reclaimOptions{})))
	group("Backup Commands",
		cmd("backup", "Copy one replica of each shard to an object store", none, &backupOptions{take: backup.TakeOptions{Version: version}}),
		cmd("backups", "List the complete backups, and whether they were verified", none, &backupsOptions{}),
		cmd("restore", "Create collections from a backup", none, &restoreOptions{}),
		cmd("verify", "Restore a backup into a temporary server, check it, and record the result", none, &verifyOptions{}),
		cmd("prune", "Delete the backups that have expired", none, &pruneOptions{}),
		cmd("volume-snapshots", "List the sets of volume snapshots", onlySubCommands, &volumeSnapshotsOptions{},
			cmd("take", "Take a set of volume snapshots of all peers, and then prune", none, &takeSnapshotsOptions{}),
			cmd("prune", "Delete the sets that have expired", none, &pruneSnapshotsOptions{}),
			cmd("restore [SET]", "Create the claims of a new release from a set, by default the newest (uses your kubeconfig)", optional, &restoreSnapshotsOptions{}),
			cmd("reclaim", "Release the volumes that an in-place restore retained, once all pods are ready (uses your kubeconfig)", none, &reclaimVolumesOptions{})))
	ofChart := []*cobra.Command{
		cmd("start", "Decide how the server of this pod may start, and write its arguments (init container)", none, &startOptions{}),
		cmd("watch", "Decide when this pod is ready and when it may stop (sidecar)", none, &watchOptions{}),
		cmd("tend", "Drain, repair and balance the whole cluster (one leader at a time)", none, &tendOptions{}),
		cmd("follow", "Copy the collections of a primary to this cluster, in cycles", none, &followOptions{}),
		cmd("await-promotion", "Wait until this cluster may take writes (init container of the proxy)", none, &awaitPromotionOptions{}),
		cmd("watch-term", "Make the proxy refuse writes when the other region is promoted (sidecar of the proxy)", none, &watchTermOptions{}),
		cmd("slo", "Probe the availability, latency and recall of the collections in slo.collections", none, &sloOptions{}),
		cmd("ship-audit", "Print the audit log of this pod, and bound its size (sidecar)", none, &shipAuditOptions{}),
		cmd("proxy-checks", "Look at the cluster before requests that would give wrong data (sidecar of the proxy)", none, &proxyChecksOptions{}),
		cmd("proxy-metrics", "Queue the requests of the proxy, and serve its metrics (sidecar)", none, &proxyMetricsOptions{}),
		cmd("claim-templates", "Change the sizes and classes of the claim templates before an upgrade (hook)", none, &claimTemplatesOptions{}),
		cmd("generate-key", "Create the Secret with the API keys, unless it exists", none, &generateKeyOptions{}),
		cmd("generate-certificate", "Create the Secrets with a CA and the server certificate, unless they exist", none, &generateCertificateOptions{}),
	}
	if process.kubectl != nil {
		asPlugin(root, ofChart)
	} else {
		group(chartGroup, ofChart...)
	}
	describe(root)
	if process.kubectl != nil {
		hideWhatTheReleaseSets(root)
	}
	return root
}

// options hold the flags of one sub-command, and run it.
type options interface {
	addFlags(f *flags)
	run(ctx context.Context, s *session, args []string) error
}

// session is the process while it runs a sub-command.
type session struct {
	Process
	log *slog.Logger
}

func (p Process) command(use, short string, args cobra.PositionalArgs, o options, children ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Args: args}
	cmd.AddCommand(children...)
	f := &flags{Set: commandline.Of(cmd.Flags())}
	level := f.String("log-level", "info", "debug, info, warn or error")
	format := f.String("log-format", "json", "json or text")
	o.addFlags(f)
	f.once("collection", "field", "replay", "subject")
	f.VisitAll(func(flag *pflag.Flag) { f.From(variable(flag.Name), flag.Name) })
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := f.Read(p.Env); err != nil {
			return err
		}
		s := &session{Process: p}
		if err := cmp.Or(s.setLog(cmd.Name(), *level, *format), f.validate()); err != nil {
			return err
		}
		if f.memory > 0 {
			debug.SetMemoryLimit(f.memory / 10 * 9)
		}
		err := o.run(clusterapi.WithRequestID(cmd.Context(), "shepherd-"+cmd.Name()), s, args)
		if exit, is := errors.AsType[exitError](err); is && p.exit != nil {
			*p.exit = exit.code
		}
		return err
	}
	return cmd
}

// onlySubCommands refuses the arguments of a command that has sub-commands: cobra has found none of that name.
func onlySubCommands(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return commandline.Usage("unknown command %q; `%s --help` lists the sub-commands", args[0], cmd.CommandPath())
	}
	return nil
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
var daemons = map[string]bool{"start": true, "watch": true, "tend": true, "slo": true, "follow": true, "proxy-metrics": true, "proxy-checks": true}

// jobs take long, so they log their progress too.
var jobs = map[string]bool{"backup": true, "restore": true, "verify": true, "prune": true, "take": true}

func (s *session) setLog(command, logLevel, logFormat string) error {
	var level slog.Level
	if err := level.UnmarshalText([]byte(logLevel)); err != nil {
		return commandline.Usage("--log-level (SHEPHERD_LOG_LEVEL): %q is not one of debug, info, warn, error", logLevel)
	}
	to := s.Err
	if daemons[command] {
		to = s.Out
	} else if level < slog.LevelWarn && !jobs[command] {
		level = slog.LevelWarn // people want the result, not the progress
	}
	options := &slog.HandlerOptions{Level: level}
	var handler slog.Handler
	switch logFormat {
	case "json":
		handler = slog.NewJSONHandler(to, options)
	case "text":
		handler = slog.NewTextHandler(to, options)
	default:
		return commandline.Usage("--log-format (SHEPHERD_LOG_FORMAT): %q is not one of json, text", logFormat)
	}
	s.log = slog.New(handler).With("role", command)
	if s.Logging != nil {
		s.Logging(s.log)
	}
	return nil
}
