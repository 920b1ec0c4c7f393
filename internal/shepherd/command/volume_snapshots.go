package command

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/volumesnapshot"
)

func (f *flags) volumeSnapshotObject(p *string) {
	f.StringVar(p, "volume-snapshot-object", "", "name of the Lease that allows one Job for volume snapshots at a time, and of the ConfigMap with its reports")
}

// snapshotSourceFlags say whose volume snapshots a command is about.
type snapshotSourceFlags struct{ releaseFlags }

func (o *snapshotSourceFlags) addFlags(f *flags) {
	f.must(&o.namespace, "namespace", "namespace of the volume snapshots")
	f.must(&o.statefulSet, "statefulset", "name of the StatefulSet that the snapshots were taken from")
}

func (s *session) snapshotClient(names kube.Names) (c volumesnapshot.Client, err error) {
	c.Names = names
	c.Core, c.Snapshots, err = s.ConnectSnapshots()
	return c, err
}

type volumeSnapshotsOptions struct {
	snapshotSourceFlags
	outputFlags
}

func (o *volumeSnapshotsOptions) addFlags(f *flags) {
	f.include(&o.snapshotSourceFlags, &o.outputFlags)
}

func (o *volumeSnapshotsOptions) run(ctx context.Context, s *session, _ []string) error {
	client, err := s.snapshotClient(o.names())
	if err != nil {
		return err
	}
	sets, err := client.List(ctx)
	if err != nil {
		return err
	}
	if err := client.MarkOrphans(ctx, sets); err != nil {
		s.log.Warn(err.Error(), logfield.Error(err))
	}
	return o.show(s, setList(sets))
}

type setList volumesnapshot.Sets

// Text returns a table.
func (l setList) Text() string {
	if len(l) == 0 {
		return "There is no set of volume snapshots.\n"
	}
	var text strings.Builder
	table := newTable(&text, "SET\tAGE\tQDRANT\tPEERS\tPOINTS\tSTATE")
	for _, set := range l {
		state := "unfinished"
		if set.Complete {
			state = "complete"
		}
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%d\t%s\n", set.ID, age(set.Created), strings.Map(visible, set.Server), len(set.Peers), set.Points, strings.Map(visible, cmp.Or(set.Problem, state)))
	}
	_ = table.Flush()
	for _, set := range l {
		text.WriteString(orphanWarning(set))
	}
	return text.String()
}

func orphanWarning(set volumesnapshot.Set) string {
	if !set.SourceGone {
		return ""
	}
	return set.ID + ": a source claim is gone; with a driver that deletes snapshots with their volume, so is the set\n"
}

// snapshotJobFlags are those of the Job for volume snapshots.
type snapshotJobFlags struct {
	snapshotObject, pod string
	pruning             volumesnapshot.PruneOptions
}

func (o *snapshotJobFlags) addFlags(f *flags) {
	f.volumeSnapshotObject(&o.snapshotObject)
	f.StringVar(&o.pod, "pod", "", "name of the pod that this runs in")
	f.retention(&o.pruning.Policy, "set")
}

func (o *snapshotJobFlags) runner(s *session, names kube.Names, name, unit string) job.Runner {
	return s.runner(job.Runner{Name: name, Unit: unit, Object: o.snapshotObject, Pod: o.pod, Release: names, DryRun: o.pruning.DryRun})
}

func (o *snapshotJobFlags) prune(ctx context.Context, s *session, names kube.Names) error {
	return o.runner(s, names, volumesnapshot.OperationPrune, "sets").Run(ctx, func(ctx context.Context, _ *backup.Progress) (string, error) {
		client, err := s.snapshotClient(names)
		if err != nil {
			return "", err
		}
		kept, deleted, err := client.Prune(ctx, o.pruning)
		return fmt.Sprintf("kept %d sets, and %s %d %v", kept, pruneVerb(o.pruning.DryRun), len(deleted), deleted), err
	})
}

type takeSnapshotsOptions struct {
	clusterFlags
	snapshotJobFlags
	config      volumesnapshot.TakeOptions
	schedule    string
	readyWithin time.Duration
}

func (o *takeSnapshotsOptions) addFlags(f *flags) {
	f.include(&o.clusterFlags, &o.snapshotJobFlags)
	f.StringVar(&o.config.Class, "class", "", "VolumeSnapshotClass (default: that of the driver)")
	f.StringVar(&o.config.StateConfigMap, "state-configmap", "", "ConfigMap with the state of tend, to wait for its comparisons of replicas")
	f.duration(&o.config.Patience, "patience", 30*time.Minute, "how long to wait for the cluster to be stable, and for the driver to create the snapshots")
	f.StringVar(&o.schedule, "schedule", "0 1 * * *", "schedule of the CronJob")
	f.duration(&o.readyWithin, "ready-within", 0, "how long to wait for a set to become ready to use; 0: shortly before the next run of --schedule")
}

func (o *takeSnapshotsOptions) run(ctx context.Context, s *session, _ []string) error {
	interval, err := volumesnapshot.BeforeNextRun(o.schedule, time.Now())
	if err != nil {
		return commandline.UsageError{Err: err}
	}
	o.config.ReadyBy = time.Now().Add(cmp.Or(o.readyWithin, interval))
	err = o.runner(s, o.names(), volumesnapshot.OperationTake, "volumes").Run(ctx, func(ctx context.Context, progress *backup.Progress) (string, error) {
		return o.take(ctx, s, progress)
	})
	if err != nil {
		return err
	}
	return o.prune(ctx, s, o.names())
}

func (o *takeSnapshotsOptions) take(ctx context.Context, s *session, progress *backup.Progress) (string, error) {
	client, err := s.snapshotClient(o.names())
	if err != nil {
		return "", err
	}
	peers, err := o.connect(s)
	if err != nil {
		return "", err
	}
	o.config.Log = s.log
	o.config.Look = func(ctx context.Context, pods int) topology.ClusterState {
		state, _ := topology.Observe(ctx, peers.Targets(pods, client.Names.Pod), connect.ObserveTimeout)
		return state
	}
	o.config.Sync = peers.SyncVolume
	o.config.Progress = func(done, all int) {
		progress.Shards.Store(int64(all))
		progress.Done.Store(int64(done))
	}
	set, err := client.Take(ctx, o.config)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("set %s is complete: %d volumes with about %d points, cut within %s", set.ID, len(set.Peers), set.Points, set.Ended.Sub(set.Started).Round(time.Second)), nil
}

type pruneSnapshotsOptions struct {
	snapshotSourceFlags
	snapshotJobFlags
}

func (o *pruneSnapshotsOptions) addFlags(f *flags) {
	f.include(&o.snapshotSourceFlags, &o.snapshotJobFlags)
	f.StringVar(&o.pruning.AcceptShrink, "accept-shrink", "", "ID of a set that you expect to have much less data than earlier ones")
	f.BoolVar(&o.pruning.DryRun, "dry-run", false, "show what would be deleted")
}

func (o *pruneSnapshotsOptions) run(ctx context.Context, s *session, _ []string) error {
	if o.snapshotObject == "" && !o.pruning.DryRun {
		return commandline.Usage("run this in a Job from the CronJob, which has the retention of the release (docs/operations/snapshots.md)")
	}
	return o.prune(ctx, s, o.names())
}
