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
		if err != nil {
			return region{}, err
		}
		terms, err := clusterclient.ReadTerms(ctx, m.Leader)
		return region{frozen: readOnly == "true" || terms.SteppedDown()}, err
	}
	value, err := m.Leader.Metadata(ctx, marks.Uncopied)
	exists := func(name string) bool { return configs[name] != nil }
	return region{uncopied: marks.UncopiedNames(value, exists)}, err
}

// copyState is what the follower has recorded of a standby's shard. It is zero for any other shard.
type copyState struct {
	marks.Record
	// from is the recovery point, which every Active replica has, unless the record is partial.
	from time.Time
}

func (t *taker) readCopyState(ctx context.Context, task task) (state copyState, err error) {
	if !task.source.followed {
		return state, nil
	}
	err = t.Cluster.AtLeader(ctx, func(ctx context.Context, m clusterclient.Majority) error {
		progress, err := m.Leader.Metadata(ctx, marks.ProgressKey)
		if err != nil {
			return err
		}
		configs, err := readConfigs(ctx, m.Leader)
		state.Record = marks.RecordOf(configs[task.source.Name], task.shard)
		state.from = marks.ProgressOf(progress).RecoveryPoint(task.source.Name, task.shard, state.Record)
		return err
	})
	return state, err
}

// prepareCopy returns the state of a standby's shard before its snapshot, and removes the replicas that are behind another.
// It refuses a copy of an unknown time, which may be empty. The exception is a halted shard: it may have the last copy of some
// points, which operators save with a backup.
func (t *taker) prepareCopy(ctx context.Context, task task, active map[clusterapi.PeerID]*clusterapi.Client) (copyState, error) {
	state, err := t.readCopyState(ctx, task)
	if err != nil || !task.source.followed {
		return state, err
	}
	if state.IsPartial() {
		manifests, err := task.manifests(ctx, active)
		if err != nil {
			return state, err
		}
		newest, has, _ := state.Newest(manifests)
		maps.DeleteFunc(active, func(peer clusterapi.PeerID, _ *clusterapi.Client) bool { return !slices.Contains(newest, peer) })
		state.from = has.Writes
		state.LacksDeletes = state.LacksDeletes || has.Deletes.Before(has.Writes)
	}
	if len(active) == 0 || state.from.IsZero() && state.Halt == "" {
		return state, clusterclient.Refuse("no replica has a copy of the primary's shard from a known time: see shepherd standby status")
	}
	return state, nil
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

// dateCopy notes in a snapshot which state of the primary it has, if it is of a standby.
func (t *taker) dateCopy(ctx context.Context, task task, before copyState, snapshot *catalog.Snapshot) error {
	snapshot.Standby = catalog.Standby{Copy: task.source.followed, From: before.from}
	after, err := t.readCopyState(ctx, task)
	if suspect := suspectCopy(before, after); err == nil && task.source.followed && suspect != "" {
		snapshot.Suspect = suspect
	}
	return err
}

// suspectCopy says why a snapshot that was taken between two states may hold deleted points, or returns "".
func suspectCopy(before, after copyState) string {
	switch {
	case before.from.IsZero():
		return "the standby's copy is of an unknown time"
	case before.LacksDeletes || after.LacksDeletes || !after.Cleaned.Equal(before.Cleaned):
		return "the primary was optimizing when the standby copied it"
	}
	return ""
}
