package standby

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// defineStep brings one part of the definition of a copy up to date, and reports whether it has changed anything.
type defineStep func(ctx context.Context, onStandby, onPrimary details) (changed bool, err error)

// define gives the standby a collection with the primary's definition. Each step can be repeated after an interruption.
func (c *cycle) define(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	if err := mayDefine(name, c.primary); err != nil {
		return err
	}
	onPrimary := c.primary.collections[name]
	for _, step := range []defineStep{c.create, c.defineKeys, c.defineSchema, c.defineSettings} {
		changed, err := step(ctx, c.standby.collections[name], onPrimary)
		if err != nil {
			return err
		}
		if !changed {
			continue
		}
		standby, err := observe(ctx, c.Standby)
		if err != nil {
			return err
		}
		c.standby = standby
		c.busy = "the definition of " + name + " has changed"
	}
	if !slices.Equal(keysOf(c.standby.collections[name]), keysOf(onPrimary)) {
		return errors.New("its shard keys have other ids than on the primary")
	}
	return nil
}

func (c *cycle) create(ctx context.Context, _, onPrimary details) (bool, error) {
	name := onPrimary.Name
	plan, err := planCreation(name, c.standby, c.primary)
	if err != nil {
		return false, err
	}
	if plan == keepCopy {
		return false, nil
	}
	if err := mayPlaceShards(c.standby, c.Peers); err != nil {
		return false, err
	}
	if plan == replaceCopy {
		if err := c.standby.Leader.DeleteCollection(ctx, name); err != nil {
			return false, err
		}
	}
	c.Log.InfoContext(ctx, "creating the copy of collection "+name, logfield.Collection(name))
	return true, c.standby.Leader.CreateCollection(ctx, name, creationRequest(onPrimary.Config, c.Peers))
}

func (c *cycle) defineKeys(ctx context.Context, onStandby, onPrimary details) (bool, error) {
	steps := keySteps(keysOf(onStandby), keysOf(onPrimary))
	if err := mayChangeKeys(onStandby, steps); err != nil {
		return false, err
	}
	for _, step := range steps {
		if err := c.applyKeyStep(ctx, step, onPrimary); err != nil {
			return false, err
		}
	}
	return len(steps) > 0, nil
}

func (c *cycle) applyKeyStep(ctx context.Context, step keyStep, onPrimary details) error {
	leader, name, key := c.standby.Leader, onPrimary.Name, json.RawMessage(step.key)
	// The server may give the same ids to other shards, for which the old records would be wrong.
	records := object{}
	for id := step.first; id < step.end; id++ {
		records[marks.RecordKey(id)] = nil
	}
	if err := leader.UpdateCollection(ctx, name, collectionconfig.MetadataUpdate(records)); err != nil {
		return err
	}
	if step.deletes {
		return leader.DeleteShardKey(ctx, name, key)
	}
	if err := mayPlaceShards(c.standby, c.Peers); err != nil {
		return err
	}
	return leader.CreateShardKey(ctx, name, key, int(step.end-step.first), replicasOfKey(step.shardKey, onPrimary, c.Peers))
}

// defineSchema creates and deletes payload indexes and named vectors.
func (c *cycle) defineSchema(ctx context.Context, onStandby, onPrimary details) (bool, error) {
	mark, _ := marks.FollowedOf(onStandby.Config)
	asking, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	want, err := c.primary.Leader.Definition(asking, onPrimary.Name)
	if err != nil {
		// The description fails while a shard of the primary is away. The other shards must still be copied, and the
		// missing one reports the problem.
		definedBefore := mark.Schema != "" && collectionconfig.SameVectors(onStandby.Config, onPrimary.Config)
		if definedBefore && !c.final {
			return false, nil
		}
		return false, err
	}
	vectors := collectionconfig.VectorSchemas(onPrimary.Config)
	schema := marks.Digest([]any{want.Indexes, vectors})
	if mark.Schema == schema {
		return false, nil
	}
	if err := c.changeSchema(ctx, onStandby, want.Indexes, vectors); err != nil {
		return false, err
	}
	mark.Schema = schema
	// The change has turned strict mode off, so the settings have to be sent again.
	mark.Settings = ""
	return true, c.standby.storeMark(ctx, onStandby.Name, marks.Follow, mark)
}

func (c *cycle) changeSchema(ctx context.Context, onStandby details, indexes object, vectors map[string]object) error {
	leader, name := c.standby.Leader, onStandby.Name
	have, err := leader.Definition(ctx, name)
	if err != nil {
		return err
	}
	if err := c.prepareSchemaChange(ctx, onStandby); err != nil {
		return err
	}
	if err := reconcile(ctx, name, have.Indexes, indexes, leader.DeleteIndex, leader.CreateIndex); err != nil {
		return err
	}
	haveVectors := collectionconfig.VectorSchemas(onStandby.Config)
	return reconcile(ctx, name, haveVectors, vectors, leader.DeleteVector, leader.CreateVector)
}

// prepareSchemaChange makes the replicas of each shard equal, and records them as altered. The server applies a change of
// the schema like a write, so afterwards the signatures no longer tell which replica is the newest.
func (c *cycle) prepareSchemaChange(ctx context.Context, onStandby details) error {
	records := object{}
	for _, s := range shardsOf(onStandby) {
		rec := c.record(c.standby, s)
		if rec == (record{}) {
			continue
		}
		copies, err := c.changeable(ctx, s)
		if err != nil {
			return fmt.Errorf("%s: %w", s, err)
		}
		rec.Is, err = c.standby.equalize(ctx, s, copies, rec)
		if err != nil {
			return fmt.Errorf("%s: %w", s, err)
		}
		rec.Was = revision{}
		rec.Altered = true
		records[marks.RecordKey(s.id)] = encode(rec)
	}
	// Strict mode may limit the number of indexes. defineSettings turns it on again.
	update := collectionconfig.WithMetadata(collectionconfig.StrictModeOff(), records)
	return c.standby.Leader.UpdateCollection(ctx, onStandby.Name, update)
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

// defineSettings makes the server recreate the optimizers, which is safe because those of a copy never run.
func (c *cycle) defineSettings(ctx context.Context, onStandby, onPrimary details) (bool, error) {
	update := settingsUpdate(onStandby.Config, onPrimary.Config, c.Peers)
	if update == nil {
		return false, nil
	}
	return true, c.standby.Leader.UpdateCollection(ctx, onStandby.Name, update)
}

// reportDropped names the settings of the primary that a copy lacks. A server answers 200 to a setting that it does not
// know, and the follower cannot send every setting of a newer server. The points are copied nevertheless.
func (c *cycle) reportDropped(ctx context.Context, name string) {
	if features.Standby.Tested(slices.Concat(c.standby.versions, c.primary.versions)...) {
		c.board.setDropped(name, "")
		return
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	want, primaryErr := c.primary.Leader.Definition(ctx, name)
	have, standbyErr := c.standby.Leader.Definition(ctx, name)
	if primaryErr != nil || standbyErr != nil {
		// A description fails while a shard is away, which that shard reports. The last result stays.
		return
	}
	// Unlike a description, the telemetry has the exact numbers.
	want.Config = c.primary.config(name)
	have.Config = c.standby.config(name)
	dropped := strings.Join(droppedSettings(have, want), ", ")
	changed := c.board.setDropped(name, dropped)
	if changed && dropped != "" {
		c.Log.WarnContext(ctx, "the copy of collection "+name+" lacks settings of the primary: "+dropped, logfield.Collection(name))
	}
}
