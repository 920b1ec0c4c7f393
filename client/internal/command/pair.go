package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"

	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/wait"
)

// pair is a collection and its copy, for migrate, copy and promote. It only reads the source.
type pair struct {
	s     *settings
	from  *origin
	to    destination
	files *idFiles
	plan  collectionPlan
	// keepsShards gives a new shard key as many shards as it has at the source, instead of the number of the copy.
	keepsShards bool
	// copyKeys are the shard keys of the copy. Without shard keys, they have one nil.
	copyKeys []any
	// parts has one for each shard key of either side.
	parts []*keyPart
	// source and copied read the two sides, with all their shard keys.
	source, copied side
	// inCopy stands for the points that the last scan has found in the copy, with the writes and deletes since.
	inCopy idSum
	// compared is when the last comparison began.
	compared time.Time
}

// keyPart is one shard key, and what the last scan has found in it.
type keyPart struct {
	key                       any
	missing, changed, surplus *idFile
	// seen has the fingerprints of the source's points.
	seen *idFile
}

// openCopy reads the copy, and refuses one that cannot hold the same points. remedy says what to do then.
func (p *pair) openCopy(ctx context.Context, remedy string) (err error) {
	if p.to.c, p.to.info, err = openToRead(ctx, p.to.db, p.to.name); err != nil {
		return fmt.Errorf("at the destination: %w", err)
	}
	if err := checkTenantFilter(ctx, p.to.c, p.to.info, vector.Filter{}); err != nil {
		return fmt.Errorf("at the destination: %w", err)
	}
	if wanted, found := vectorLayout(p.from.info.Raw), vectorLayout(p.to.info.Raw); wanted != found {
		return fmt.Errorf("collection %s has %s at the source, but %s at the destination: %s", p.to.name, wanted, found, remedy)
	}
	if err := p.to.checkModels(p.from.definition); err != nil {
		return err
	}
	copied, err := readDefinition(ctx, p.to.db, p.to.name, p.to.info.Raw)
	if err != nil {
		return err
	}
	p.plan.Settings = changedSettings(p.from.Collection.request, copied.Collection.request)
	p.copyKeys, p.parts = copied.keys(), nil
	for _, key := range slices.Concat(p.copyKeys, p.missingKeys()) {
		p.parts = append(p.parts, &keyPart{key: key})
	}
	points, ids := p.from.largestPage(pairPage), idPage
	if p.s.flags.Changed("page-size") {
		points, ids = p.from.pageSize, p.from.pageSize
	}
	p.source, p.copied = newSide(p.from.c, p.from.info, points, ids), newSide(p.to.c, p.to.info, points, ids)
	return nil
}

func (p *pair) sides(key any) (from, to side) {
	from, to = p.source, p.copied
	from.c, to.c = nil, nil
	if slices.Contains(p.from.keys(), key) {
		from.c = ofShardKey(p.from.c, key)
	}
	if slices.Contains(p.copyKeys, key) {
		to.c = ofShardKey(p.to.c, key)
	}
	return from, to
}

// keysBeyond returns the shard keys that only the first list has.
func keysBeyond(keys, others []any) []any {
	return slices.DeleteFunc(slices.Clone(keys), func(key any) bool { return key == nil || slices.Contains(others, key) })
}

func (p *pair) missingKeys() []any { return keysBeyond(p.from.keys(), p.copyKeys) }

func (p *pair) missingIndexes() (missing []*qdrant.CreateFieldIndexCollection) {
	for _, index := range p.from.Indexes {
		field := index.request.GetFieldName()
		wanted, found := p.from.info.Raw.GetPayloadSchema()[field], p.to.info.Raw.GetPayloadSchema()[field]
		if wanted.GetDataType() != found.GetDataType() || !proto.Equal(wanted.GetParams(), found.GetParams()) {
			missing = append(missing, index.request)
		}
	}
	return missing
}

func (p *pair) completeSchema(ctx context.Context) error {
	for _, request := range p.from.ShardKeys {
		key := valueOfKey(request.request.GetShardKey())
		if slices.Contains(p.copyKeys, key) {
			continue
		}
		var settings []vector.Setting
		if p.keepsShards {
			settings = append(settings, vector.Shards(int(request.request.GetShardsNumber())))
		}
		if err := p.to.c.CreateShardKey(ctx, key, settings...); err != nil {
			return err
		}
		p.copyKeys = append(p.copyKeys, key)
	}
	for _, index := range p.missingIndexes() {
		if err := createIndex(ctx, p.to.db, p.to.name, index); err != nil {
			return err
		}
	}
	return nil
}

// awaitIndexing turns the optimizers on again after a run that was killed. Opening the collection does that, once the
// mark of that run has expired.
func (p *pair) awaitIndexing(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	return wait.Until(ctx, "its optimizers", wait.Options{Every: time.Second}, func(ctx context.Context) error {
		if err := p.to.open(ctx); err != nil {
			return err
		}
		if vector.DeferredSince(p.to.info.Raw).IsZero() {
			return nil
		}
		p.s.noteOnce("waiting up to two minutes to turn on the optimizers of collection %s, which an earlier run has turned off", p.to.name)
		return errors.New("another load has turned them off")
	})
}

// awaitOnPeers waits until several descriptions of a collection in a row pass a check. Requests go to the peers in turn,
// each of which applies a change by itself, and answers for one replica of each shard.
func awaitOnPeers(ctx context.Context, c *vector.Collection[document], check func(*qdrant.CollectionInfo) error) error {
	const looks = 6
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	return wait.Until(ctx, "collection "+c.Name(), wait.Options{Every: 20 * time.Millisecond}, func(ctx context.Context) error {
		for range looks {
			info, err := c.Info(ctx)
			if err != nil {
				return wait.Permanent(err)
			}
			if err := check(info.Raw); err != nil {
				return err
			}
		}
		return nil
	})
}
