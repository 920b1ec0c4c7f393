package command

import (
	"context"
	"fmt"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/statusscreen"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/volumesnapshot"
)

type statusOptions struct {
	observeFlags
	outputFlags
	snapshotObject string
	defaults       decide.Factors
}

func (o *statusOptions) addFlags(f *flags) {
	f.include(&o.observeFlags, &o.outputFlags)
	o.addLease(f)
	f.volumeSnapshotObject(&o.snapshotObject)
	f.IntVar(&o.defaults.Replication, "default-replication", 1, "replication factor that the servers give new collections")
	f.IntVar(&o.defaults.WriteConsistency, "default-write-consistency", 1, "write consistency factor that the servers give new collections")
}

func (o *statusOptions) run(ctx context.Context, s *session, _ []string) error {
	seen, err := o.observe(ctx, s)
	if err != nil {
		return err
	}
	permit, err := seen.client.Permit().Holder(ctx)
	if err != nil {
		return err
	}
	decision, at := decide.Published(seen.snapshot, seen.state, seen.settings)
	status := statusscreen.MakeStatus(seen.names.StatefulSet, permit, seen.snapshot, seen.state, decision)
	status.DecidedAt = at
	status.Notes = append(status.Notes, decide.UnfinishedRestoreNotes(seen.state)...)
	status.Notes = append(status.Notes, decide.BelowTheDefaults(seen.state, o.defaults)...)
	status.Notes = append(status.Notes, addedIndexNotes(ctx, seen)...)
	status.VolumeSnapshots = o.volumeSnapshotStatus(ctx, s, seen.client)
	return o.show(s, status)
}

// volumeSnapshotStatus returns the line of the status about volume snapshots; "" if the release takes none.
func (o *statusOptions) volumeSnapshotStatus(ctx context.Context, s *session, client *kube.Client) string {
	if o.snapshotObject == "" {
		return ""
	}
	const title = "volume snapshots: "
	snapshots, err := s.snapshotClient(o.names())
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
	reports, err := client.ConfigMap(ctx, o.snapshotObject)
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
