package command

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/volumesnapshot"
)

// volumeSnapshotSettings are those that the Job, tend and status share.
type volumeSnapshotSettings struct {
	// object names the Lease and the ConfigMap of the Job. It is empty if the release takes no volume snapshots.
	object string
	rpo    time.Duration
	jobs   job.Tracker
}

func (f *flags) volumeSnapshotObject() {
	f.StringVar(&f.settings.volumeSnapshots.object, "volume-snapshot-object", "", "name of the Lease that admits one Job for volume snapshots at a time, and of the ConfigMap with its reports")
}

func (f *flags) volumeSnapshotMonitoring() {
	f.volumeSnapshotObject()
	f.duration(&f.settings.volumeSnapshots.rpo, "volume-snapshot-rpo", defaultRPO, "for alerts: how old the newest set of volume snapshots may be")
}

// snapshotSource defines whose volume snapshots a command is about.
func (f *flags) snapshotSource() {
	f.must(&f.settings.namespace, "namespace", "namespace of the volume snapshots")
	f.must(&f.settings.statefulSet, "statefulset", "name of the StatefulSet whose volumes they are from")
}

func (s *settings) snapshotClient() (c volumesnapshot.Client, err error) {
	c.Names = s.names()
	c.Core, c.Snapshots, err = s.process.ConnectSnapshots()
	return c, err
}

func volumeSnapshotsCommand(b builder) *cobra.Command {
	define := func(f *flags) {
		f.snapshotSource()
		f.output()
	}
	cmd := b.command("volume-snapshots", "List the sets of volume snapshots", commandline.Arguments(0, 0), define, runVolumeSnapshots)
	cmd.AddCommand(takeSnapshotsCommand(b), pruneSnapshotsCommand(b), restoreSnapshotsCommand(b), reclaimVolumesCommand(b))
	return cmd
}

func runVolumeSnapshots(ctx context.Context, s *settings, _ []string) error {
	if err := oneOf("output", s.output, "text", "json"); err != nil {
		return err
	}
	client, err := s.snapshotClient()
	if err != nil {
		return err
	}
	sets, err := client.List(ctx)
	if err != nil {
		return err
	}
	if err := client.MarkOrphans(ctx, sets); err != nil {
		s.log.Warn(err.Error())
	}
	return s.show(setList(sets))
}

type setList volumesnapshot.Sets

// Text returns a table.
func (l setList) Text() string {
	if len(l) == 0 {
		return "There is no set of volume snapshots.\n"
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "SET\tAGE\tQDRANT\tPEERS\tPOINTS\tSTATE")
	for _, set := range l {
		state := "unfinished"
		if set.Complete {
			state = "complete"
		}
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%d\t%s\n", set.ID, age(set.Created), strings.Map(visible, set.Server), len(set.Peers), set.Points, strings.Map(visible, cmp.Or(set.Problem, state)))
	}
	_ = table.Flush()
	for _, set := range l {
		if set.SourceGone {
			fmt.Fprintf(&text, "%s: a source claim is gone; with a driver that deletes snapshots with their volume, so is the set\n", set.ID)
		}
	}
	return text.String()
}

// pruningSnapshots defines the flags of the Job.
func (f *flags) pruningSnapshots(o *volumesnapshot.PruneOptions) {
	f.volumeSnapshotObject()
	f.StringVar(&f.settings.pod, "pod", "", "name of the pod that this runs in")
	f.retention(&o.Policy, "set")
}

func takeSnapshotsCommand(b builder) *cobra.Command {
	var take volumesnapshot.TakeOptions
	var prune volumesnapshot.PruneOptions
	var schedule string
	var readyWithin time.Duration
	define := func(f *flags) {
		f.cluster()
		f.kubernetes()
		f.pruningSnapshots(&prune)
		f.StringVar(&take.Class, "class", "", "VolumeSnapshotClass (default: that of the driver)")
		f.duration(&take.Patience, "patience", 30*time.Minute, "how long to wait for a cluster at rest, and for the driver to cut the volumes")
		f.StringVar(&schedule, "schedule", "0 1 * * *", "schedule of the CronJob")
		f.duration(&readyWithin, "ready-within", 0, "time after which a set that is not ready to use is given up; 0: shortly before the next run of --schedule")
	}
	run := func(ctx context.Context, s *settings, _ []string) error {
		interval, err := volumesnapshot.BeforeNextRun(schedule, time.Now())
		if err != nil {
			return commandline.UsageError{Err: err}
		}
		take.ReadyBy = time.Now().Add(cmp.Or(readyWithin, interval))
		err = s.runner(s.volumeSnapshots.object, volumesnapshot.OperationTake, "volumes").Run(ctx, func(ctx context.Context, progress *backup.Progress) (string, error) {
			return takeSnapshots(ctx, s, take, progress)
		})
		if err != nil {
			return err
		}
		return pruneSnapshots(ctx, s, prune)
	}
	return b.command("take", "Take a set of volume snapshots of all peers, and then prune", commandline.Arguments(0, 0), define, run)
}

func takeSnapshots(ctx context.Context, s *settings, o volumesnapshot.TakeOptions, progress *backup.Progress) (string, error) {
	client, err := s.snapshotClient()
	if err != nil {
		return "", err
	}
	peers, err := s.peers("")
	if err != nil {
		return "", err
	}
	o.Log = s.log
	o.Look = func(ctx context.Context, pods int) topology.Picture {
		picture, _ := topology.Observe(ctx, peers.Targets(pods, client.Names.Pod), connect.ObserveTimeout)
		return picture
	}
	o.Sync = peers.SyncVolume
	o.Progress = func(done, all int) {
		progress.Shards.Store(int64(all))
		progress.Done.Store(int64(done))
	}
	set, err := client.Take(ctx, o)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("set %s is complete: %d volumes with about %d points, cut within %s", set.ID, len(set.Peers), set.Points, set.Ended.Sub(set.Started).Round(time.Second)), nil
}

func pruneSnapshotsCommand(b builder) *cobra.Command {
	var o volumesnapshot.PruneOptions
	define := func(f *flags) {
		f.snapshotSource()
		f.pruningSnapshots(&o)
		f.StringVar(&o.AcceptShrink, "accept-shrink", "", "ID of a set that rightly has much less data than those before it")
		f.BoolVar(&f.settings.dryRun, "dry-run", false, "show what would be deleted")
	}
	run := func(ctx context.Context, s *settings, _ []string) error {
		if s.volumeSnapshots.object == "" && !s.dryRun {
			return commandline.Usage("run this in a Job from the CronJob, which has the retention of the release (docs/operations/snapshots.md)")
		}
		return pruneSnapshots(ctx, s, o)
	}
	return b.command("prune", "Delete the sets that have expired", commandline.Arguments(0, 0), define, run)
}

func pruneSnapshots(ctx context.Context, s *settings, o volumesnapshot.PruneOptions) error {
	return s.runner(s.volumeSnapshots.object, volumesnapshot.OperationPrune, "sets").Run(ctx, func(ctx context.Context, _ *backup.Progress) (string, error) {
		client, err := s.snapshotClient()
		if err != nil {
			return "", err
		}
		o.DryRun = s.dryRun
		kept, deleted, err := client.Prune(ctx, o)
		return fmt.Sprintf("kept %d sets, and %s %d %v", kept, s.deleted(), len(deleted), deleted), err
	})
}

func (s *settings) monitorVolumeSnapshots(ctx context.Context, client *kube.Client, registerer prometheus.Registerer) error {
	snapshots, err := s.snapshotClient()
	if err != nil {
		return err
	}
	jobs := &s.volumeSnapshots.jobs
	jobs.Interval, jobs.Log = s.backup.monitor.Interval, s.log
	jobs.Reports = func(ctx context.Context) (map[string]string, error) {
		return client.ConfigMap(ctx, s.volumeSnapshots.object)
	}
	return snapshots.Monitor(ctx, jobs, s.volumeSnapshots.rpo, registerer)
}

// volumeSnapshotStatus returns the line of the status about volume snapshots; "" if the release takes none.
func (s *settings) volumeSnapshotStatus(ctx context.Context, client *kube.Client) string {
	if s.volumeSnapshots.object == "" {
		return ""
	}
	const title = "volume snapshots: "
	snapshots, err := s.snapshotClient()
	if err != nil {
		return title + err.Error()
	}
	sets, err := snapshots.List(ctx)
	if err != nil {
		return title + err.Error()
	}
	text := title + "no complete set"
	if newest, found := sets.Newest(); found {
		text = fmt.Sprintf("%s%d complete, the newest is %s, %s old", title, sets.Usable(), newest.ID, age(newest.Created))
	}
	reports, err := client.ConfigMap(ctx, s.volumeSnapshots.object)
	if err != nil {
		return text + "; " + err.Error()
	}
	if taking := job.Read(reports, volumesnapshot.OperationTake); taking.Running {
		text += "; a set is being taken: " + taking.Progress("volumes")
	}
	for _, operation := range []string{volumesnapshot.OperationTake, volumesnapshot.OperationPrune} {
		if failure := job.Read(reports, operation).Error; failure != "" {
			text += "; the last Job failed: " + strings.Map(visible, failure)
		}
	}
	return text
}
