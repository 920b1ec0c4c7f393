package standby

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// definer gives the standby a collection with the primary's definition. Each step can be repeated after an interruption.
type definer struct {
	*cycle
	copied *collection
	// standby is renewed after each change.
	standby observation
	// postponed is true if the points can be copied although a change has to wait.
	postponed bool
	// keys are the shard keys that the copy is to have for now.
	keys []shardKey
}

// define returns the observation of the standby after its changes.
func (c *cycle) define(ctx context.Context, copied *collection) (observation, error) {
	if copied.defined == c.serials() && !c.final {
		return c.standby, nil
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	if err := mayDefine(copied.name, c.primary); err != nil {
		return c.standby, err
	}
	d := &definer{cycle: c, copied: copied, standby: c.standby}
	// The limits of strict mode are lifted before an index is added. An index precedes the setting that rebuilds the graphs for it.
	for _, step := range []func(context.Context) (changed bool, _ error){d.create, d.defineKeys, d.defineHarmless, d.defineSchema, d.defineSettings} {
		changed, err := step(ctx)
		if err == nil && changed {
			err = d.observeAgain(ctx)
		}
		if err != nil {
			return d.standby, err
		}
	}
	if !slices.Equal(keysOf(d.onStandby()), d.keys) {
		return d.standby, errors.New("its shard keys have other ids than on the primary")
	}
	d.reportDropped(ctx)
	if !d.postponed {
		copied.defined = c.serials()
	}
	return d.standby, nil
}

func (d *definer) onStandby() details { return d.standby.collections[d.copied.name] }

func (d *definer) onPrimary() details { return d.primary.collections[d.copied.name] }

// observeAgain returns when all peers that answer have applied the last change.
func (d *definer) observeAgain(ctx context.Context) error {
	d.noteBusy("the definition of " + d.copied.name + " has changed")
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	for {
		standby, err := d.standbyNow(ctx)
		if err != nil {
			return err
		}
		if standby.has(d.copied.name) && standby.agreesOn(d.copied.name) {
			d.standby = standby
			d.adopt(ctx, d.copied, standby)
			return nil
		}
		if wait.Sleep(ctx, applyTime) != nil {
			return errors.New("not all peers of the standby have its new definition: see shepherd status")
		}
	}
}

func (d *definer) create(ctx context.Context) (bool, error) {
	name := d.copied.name
	plan, err := planCreation(name, d.standby, d.primary)
	if err != nil {
		return false, err
	}
	if plan == keepCopy {
		return false, nil
	}
	if err := mayPlaceShards(d.standby, d.Peers); err != nil {
		return false, err
	}
	d.copied.drop(func(*shard) bool { return true })
	return true, holding(ctx, d.placing, func() error {
		if plan == replaceCopy {
			if err := d.standby.Leader.DeleteCollection(ctx, name); err != nil {
				return err
			}
		}
		d.Log.InfoContext(ctx, "creating the copy of collection "+name, logfield.Collection(name))
		return d.standby.Leader.CreateCollection(ctx, name, creationRequest(d.onPrimary().Config, d.Peers))
	})
}

func (d *definer) defineKeys(ctx context.Context) (bool, error) {
	have, unplaceable := keysOf(d.onStandby()), mayPlaceShards(d.standby, d.Peers)
	var waiting []shardKey
	d.keys, waiting = reachableKeys(have, keysOf(d.onPrimary()), d.copied.haltedKeys(have), unplaceable == nil)
	d.copied.lacksKeys = whyKeysWait(waiting, unplaceable)
	steps := keySteps(have, d.keys)
	for _, step := range steps {
		if err := holding(ctx, d.placing, func() error { return d.applyKeyStep(ctx, step) }); err != nil {
			return false, err
		}
	}
	return len(steps) > 0, nil
}

func (d *definer) applyKeyStep(ctx context.Context, step keyStep) error {
	leader, name, key := d.standby.Leader, d.copied.name, json.RawMessage(step.key)
	// The server may give the same ids to other shards, for which the old records would be wrong.
	d.copied.drop(func(s *shard) bool { return step.has(s.id) })
	d.copied.adopted = 0
	records := object{}
	for id := step.first; id < step.end; id++ {
		records[marks.RecordKey(id)] = nil
	}
	d.copied.storing.Lock()
	err := d.standby.storeMetadata(ctx, name, records)
	d.copied.storing.Unlock()
	if err != nil {
		return err
	}
	if step.deletes {
		return leader.DeleteShardKey(ctx, name, key)
	}
	if err := mayPlaceShards(d.standby, d.Peers); err != nil {
		return err
	}
	return leader.CreateShardKey(ctx, name, key, int(step.end-step.first), replicasOfKey(step.shardKey, d.onPrimary(), d.Peers))
}

// defineHarmless sets the metadata and strict mode, which leaves the optimizers alone.
func (d *definer) defineHarmless(ctx context.Context) (bool, error) {
	update := harmlessUpdate(d.onStandby().Config, d.onPrimary().Config, d.Peers)
	if update == nil {
		return false, nil
	}
	return true, d.standby.Leader.UpdateCollection(ctx, d.copied.name, update)
}

// primaryIndexes asks only after a change of the primary's consensus or of the collection's replicas. A description
// lists an index when a replica has built it, which can be long after the consensus has agreed on it.
func (d *definer) primaryIndexes(ctx context.Context) (object, error) {
	state := d.primary.stateOf(d.copied.name)
	if d.copied.indexesOf == state && !d.final {
		return d.copied.indexes, nil
	}
	peers := []*clusterapi.Client{d.primary.Leader}
	if d.final { // the leader's replica may be the last to build one
		peers = append(d.primary.Clients(), d.primary.Leader)
	}
	d.copied.indexes, d.copied.indexesOf = nil, ""
	indexes := object{}
	for _, peer := range peers {
		listed, err := d.readIndexes(ctx, peer)
		if err != nil {
			return nil, err
		}
		maps.Copy(indexes, listed)
	}
	d.copied.indexes = indexes
	if d.primary.settled {
		d.copied.indexesOf = state
	}
	return indexes, nil
}

func (d *definer) readIndexes(ctx context.Context, peer *clusterapi.Client) (indexes object, err error) {
	err = holding(ctx, d.describing, func() error {
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		definition, err := peer.Definition(ctx, d.copied.name)
		indexes = definition.Indexes
		return err
	})
	return indexes, err
}

// defineSchema creates and deletes payload indexes and named vectors.
func (d *definer) defineSchema(ctx context.Context) (bool, error) {
	onStandby, name, leader := d.onStandby().Config, d.copied.name, d.standby.Leader
	mark, _ := marks.FollowedOf(onStandby)
	sameVectors := collectionconfig.SameVectors(onStandby, d.onPrimary().Config)
	indexes, err := d.primaryIndexes(ctx)
	// The description fails while a shard of the primary is away. The other shards must still be copied, and the missing one
	// reports the problem.
	// A new index would also change the segments by which a partial record knows the replicas.
	waits := err != nil && !d.final || d.isPartial()
	if waits && mark.Schema != "" && sameVectors {
		d.postponed = true
		return false, nil
	}
	vectors := collectionconfig.VectorSchemas(d.onPrimary().Config)
	schema := marks.Digest([]any{indexes, vectors})
	if err != nil || mark.Schema == schema {
		return false, err
	}
	have, err := leader.Definition(ctx, name)
	if err != nil {
		return false, err
	}
	if err := reconcile(ctx, name, have.Indexes, indexes, leader.DeleteIndex, leader.CreateIndex); err != nil {
		return false, err
	}
	if err := d.defineVectors(ctx, collectionconfig.VectorSchemas(onStandby), vectors); err != nil {
		return false, err
	}
	// A new vector has only the settings that no update can change.
	mark.Schema = schema
	if !sameVectors {
		mark.Optimizers = ""
	}
	return true, d.standby.storeMetadata(ctx, name, object{marks.Follow: encode(mark)})
}

func (d *definer) defineVectors(ctx context.Context, have, want map[string]object) error {
	if encode(have) == encode(want) {
		return nil
	}
	// The running work on the shards has points with the former vectors.
	d.copied.stop()
	return reconcile(ctx, d.copied.name, have, want, d.standby.Leader.DeleteVector, d.standby.Leader.CreateVector)
}

// reconcile removes the indexes or vectors that differ from the wanted ones, and then creates those that are missing.
func reconcile[T any](
	ctx context.Context, collection string, have, want map[string]T,
	remove func(ctx context.Context, collection, name string) error,
	create func(ctx context.Context, collection, name string, value T) error,
) error {
	for _, name := range differing(have, want) {
		if err := remove(ctx, collection, name); err != nil {
			return err
		}
	}
	for _, name := range differing(want, have) {
		if err := create(ctx, collection, name, want[name]); err != nil {
			return err
		}
	}
	return nil
}

func (d *definer) isPartial() bool {
	return slices.ContainsFunc(d.copied.all(), func(s *shard) bool { return s.record().IsPartial() })
}

// defineSettings sets all that defineHarmless has left.
func (d *definer) defineSettings(ctx context.Context) (bool, error) {
	partial := d.isPartial()
	want := d.onPrimary().Config
	// The standby can be slower than the primary, whose next rebuild would then take back the unfinished one.
	if kept, rebuilds := collectionconfig.WithoutRebuild(want, d.onStandby().Config); rebuilds && d.mayBeRebuilding(ctx) {
		want, d.postponed = kept, true
	}
	update := settingsUpdate(d.onStandby().Config, want, d.Peers, partial)
	// The end of a whole copy changes what the settings are to be.
	d.postponed = d.postponed || partial
	if update == nil {
		return false, nil
	}
	err := d.standby.Leader.UpdateCollection(ctx, d.copied.name, update)
	if errors.Is(err, clusterapi.ErrOldPeer) && !d.final && !d.mayHideOrLose() {
		d.postponed = true // the points need not wait
		return false, nil
	}
	return true, err
}

// segmentsEvery is the time between two looks at the segments of a copy, each of which costs the servers their largest telemetry.
const segmentsEvery = 30 * time.Second

// mayBeRebuilding is false if all peers of the standby have shown that the last rebuild of the copy has finished.
func (d *definer) mayBeRebuilding(ctx context.Context) bool {
	recently := time.Since(d.copied.rebuilding) < segmentsEvery && !d.final
	if recently || len(d.standby.Peers) < d.standby.Size {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	outdated := func(s clusterapi.SegmentIndexes) bool { return collectionconfig.AwaitsRebuild(s, d.onStandby().Config) }
	for _, peer := range d.standby.Peers {
		if segments, err := peer.Segments(ctx, d.copied.name); err != nil || slices.ContainsFunc(segments, outdated) {
			d.copied.rebuilding = time.Now()
			return true
		}
	}
	return false
}

// mayHideOrLose reports whether the copy has prevent_unoptimized although the primary no longer has, so that upserts are unsafe.
func (d *definer) mayHideOrLose() bool {
	return collectionconfig.HidesUnindexed(d.onStandby().Config) && !collectionconfig.HidesUnindexed(d.onPrimary().Config)
}

// reportDropped names the settings of the primary that a copy lacks. A server answers 200 to a setting that it does not
// know, and the follower cannot send every setting of a newer server. The points are copied nevertheless.
func (d *definer) reportDropped(ctx context.Context) {
	name := d.copied.name
	if features.Standby.Tested(slices.Concat(d.standby.versions, d.primary.versions)...) {
		d.board.setDropped(name, "")
		return
	}
	if d.postponed {
		return
	}
	indexes, err := d.standbyIndexes(ctx)
	if err != nil {
		// A description fails while a shard is away, which that shard reports. The last result stays.
		return
	}
	// Unlike a description, the telemetry has the exact numbers.
	have := clusterapi.Definition{Config: d.onStandby().Config, Indexes: indexes}
	dropped := strings.Join(droppedSettings(have, d.onPrimary().Config, d.copied.indexes), ", ")
	changed := d.board.setDropped(name, dropped)
	if changed && dropped != "" {
		d.Log.WarnContext(ctx, "the copy of collection "+name+" lacks settings of the primary: "+dropped, logfield.Collection(name))
	}
}

// standbyIndexes asks only after the follower has changed them.
func (d *definer) standbyIndexes(ctx context.Context) (_ object, err error) {
	mark, _ := marks.FollowedOf(d.onStandby().Config)
	if d.copied.copiedFor != mark.Schema {
		if d.copied.copiedIndexes, err = d.readIndexes(ctx, d.standby.Leader); err != nil {
			return nil, err
		}
		d.copied.copiedFor = mark.Schema
	}
	return d.copied.copiedIndexes, nil
}
