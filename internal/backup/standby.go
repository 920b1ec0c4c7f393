package backup

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// This file takes the time of a standby's copy from the follower's records. A replica of a standby is Active however
// old its points are.

var errUncopied = errors.New("it has not been copied from the primary yet: see shepherd standby status")

// region is how a cluster falls short of the primary of its pair. It is zero for that primary, and without a pair.
type region struct {
	// frozen is as in source.
	frozen bool
	// uncopied are the primary's collections that a standby lacks.
	uncopied []string
}

func readRegion(ctx context.Context, m clusterclient.Majority, configs map[string]object) (region, error) {
	if m.Single {
		return region{}, nil
	}
	follows := slices.ContainsFunc(slices.Collect(maps.Values(configs)), marks.IsFollowed)
	if !follows {
		readOnly, err := m.Leader.Metadata(ctx, marks.ReadOnly)
		return region{frozen: readOnly == "true"}, err
	}
	value, err := m.Leader.Metadata(ctx, marks.Uncopied)
	exists := func(name string) bool { return configs[name] != nil }
	return region{uncopied: marks.UncopiedNames(value, exists)}, err
}

// keepNewestCopies removes the replicas of a standby's shard that are behind another, and returns what the rest has.
func (t *taker) keepNewestCopies(
	ctx context.Context, task task, active map[clusterapi.PeerID]*clusterapi.Client,
) (marks.Revision, error) {
	manifests, err := task.manifests(ctx, active)
	if err != nil {
		return marks.Revision{}, err
	}
	// The follower writes the record before it changes a replica, so a record that is read later explains each.
	rec, err := t.followerRecord(ctx, task)
	if err != nil {
		return marks.Revision{}, err
	}
	has, err := copyToBackUp(rec, manifests)
	if err != nil {
		return marks.Revision{}, err
	}
	maps.DeleteFunc(active, func(peer clusterapi.PeerID, _ *clusterapi.Client) bool {
		return marks.Signature(manifests[peer]) != has.Signature
	})
	return has, nil
}

// manifests leaves out a replica that does not answer or could not be loaded, unless that leaves none.
func (t task) manifests(
	ctx context.Context, active map[clusterapi.PeerID]*clusterapi.Client,
) (map[clusterapi.PeerID]clusterapi.Manifest, error) {
	manifests := map[clusterapi.PeerID]clusterapi.Manifest{}
	var unread error
	for id, peer := range active {
		bounded, cancel := context.WithTimeout(ctx, clusterclient.ChangeTimeout)
		manifest, err := peer.Manifest(bounded, t.source.Name, t.shard)
		cancel()
		if err != nil {
			unread = err
			continue
		}
		manifests[id] = manifest
	}
	if len(manifests) == 0 {
		return nil, unread
	}
	return manifests, nil
}

func (t *taker) followerRecord(ctx context.Context, task task) (rec marks.Record, err error) {
	err = t.Cluster.AtLeader(ctx, func(ctx context.Context, m clusterclient.Majority) error {
		configs, err := readConfigs(ctx, m.Leader)
		rec = marks.RecordOf(configs[task.source.Name], task.shard)
		return err
	})
	return rec, err
}

// copyToBackUp returns the newest revision among the replicas, and refuses one of an unknown time, which may be empty.
// The exception is a halted shard: it may have the last copy of some points, which operators save with a backup.
func copyToBackUp(rec marks.Record, manifests map[clusterapi.PeerID]clusterapi.Manifest) (marks.Revision, error) {
	peer, has, _ := rec.Newest(manifests)
	usable := !has.Writes.IsZero() || rec.Halt != ""
	if peer == 0 || !usable {
		return has, clusterclient.Refuse("no replica has a copy of the primary's shard from a known time: " +
			"see shepherd standby status")
	}
	return has, nil
}

// dateCopy notes in the snapshot of a standby's shard which state of the primary it has.
func (t *taker) dateCopy(ctx context.Context, task task, before marks.Revision, snapshot *catalog.Snapshot) error {
	after, err := t.followerRecord(ctx, task)
	if err != nil {
		return err
	}
	var suspect string
	snapshot.Standby, suspect = timesOfCopy(before, after.Is)
	if suspect != "" {
		snapshot.Suspect = suspect
	}
	return nil
}

// timesOfCopy returns what holds for a snapshot that was taken between two revisions, of which it may have either, and
// why it may hold deleted points.
func timesOfCopy(before, after marks.Revision) (times catalog.Standby, suspect string) {
	times = catalog.Standby{Copy: true, From: before.Writes}
	if before.Writes.IsZero() {
		return times, "the standby's copy is of an unknown time"
	}
	times.Until = after.Received
	if before.LacksDeletes() || after.Deletes.Before(before.Writes) {
		suspect = "the primary was optimizing when the standby copied it"
		if !before.Deletes.IsZero() && !after.Deletes.IsZero() {
			suspect += ", so it may lack the deletes since " + before.Deletes.UTC().Format(time.RFC3339)
		}
	}
	return times, suspect
}
