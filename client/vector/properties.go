package vector

import (
	"context"
	"maps"
	"math"
	"time"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/internal/vectorconfig"
	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
	"github.com/qdrant-shepherd/shepherd/client/vector/internal/retry"
)

// properties are what calls need to know of the collection on the server.
type properties[T any] struct {
	codec     *codec.Codec[T] // knows the sizes of all vectors
	sizes     map[string]int  // of the vectors, by name
	documents int             // the maximum in a request
	ids       int             // the maximum in the filter of a scroll
	// customSharding: the application has created the shards, for its shard keys.
	customSharding bool
	requiresTenant bool          // a scroll needs one
	shards         uint32        // of the collection, or of each shard key
	ef             uint64        // the maximum of a search; 0 means no limit
	timeout        time.Duration // the maximum that a read may request; 0 means no limit
	hits           uint32        // the maximum of a search; 0 means no limit
	page           uint32        // the maximum of a scroll; 0 means no limit
	vectors        map[string]*qdrant.VectorParams
	tuning         map[string]SearchParams // by vector
	read           time.Time
}

// mostIDs keeps a request that names ids far below the size that a server takes.
const mostIDs = 10_000

func (c *Collection[T]) propertiesOf(info *qdrant.CollectionInfo) *properties[T] {
	p := &properties[T]{sizes: sizesOf(info), documents: batchLimit(info), vectors: vectorconfig.Dense(info), tuning: c.tuningOf(info), read: time.Now()}
	p.ids, p.shards = mostIDs, info.GetConfig().GetParams().GetShardNumber()
	p.codec = c.codec.Sized(p.sizes)
	p.customSharding = info.GetConfig().GetParams().GetShardingMethod() == qdrant.ShardingMethod_Custom
	p.requiresTenant = strictmode.RequiresTenant(info)
	if strict := info.GetConfig().GetStrictModeConfig(); strict.GetEnabled() {
		p.ef, p.timeout = uint64(strict.GetSearchMaxHnswEf()), time.Duration(strict.GetMaxTimeout())*time.Second
		p.hits, p.page = strict.GetMaxQueryLimit(), strict.GetMaxQueryLimit()
		if rate := strict.GetReadRateLimit(); rate > 0 { // each point counts, and a call waits only some seconds for its turn
			p.page = uint32(strictmode.Within(max(1, int(rate)/10), p.page))
		}
		p.ids = strictmode.Within(strictmode.Within(mostIDs, p.page), strict.GetConditionMaxSize())
	}
	return p
}

// changed reads the properties again, after a vector did not have the size in those that were used, and reports whether
// the sizes differ now. An alias may have been pointed to another collection.
func (c *Collection[T]) changed(ctx context.Context, used *properties[T]) bool {
	if !c.schema.OpenSizes() {
		return false
	}
	if now := c.server.Load(); !maps.Equal(used.sizes, now.sizes) {
		return true // another call has read them
	}
	return !maps.Equal(used.sizes, c.reread(ctx).sizes)
}

// reread returns the present properties after a call has failed, or the known ones: the first error is the one that tells.
func (c *Collection[T]) reread(ctx context.Context) *properties[T] {
	if info, err := c.db.Raw().GetCollectionInfo(ctx, c.name); err == nil {
		c.server.Store(c.propertiesOf(info))
	}
	return c.server.Load()
}

// serverTimeout is the time that a server spends on a read without a timeout (DEFAULT_SEARCH_TIMEOUT,
// lib/collection/src/operations/shared_storage_config.rs).
const serverTimeout = time.Minute

// patient returns the timeout for the request of a read: the given one, or one for the time that is left. It is nil if
// the server's own is long enough. The context that it returns keeps the limit of an attempt, although the request
// grants more.
func (c *Collection[T]) patient(ctx context.Context, given *uint64) (context.Context, *uint64) {
	if given != nil {
		return ctx, given
	}
	left := c.db.config.Timeout
	if deadline, bounded := ctx.Deadline(); bounded {
		left = time.Until(deadline)
	}
	if most := c.server.Load().timeout; most > 0 {
		left = min(left, most)
	}
	if left <= serverTimeout {
		return ctx, nil
	}
	return retry.Impatient(ctx), new(uint64(math.Ceil(left.Seconds())))
}
