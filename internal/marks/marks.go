// Package marks defines how shepherd's features recognize each other's collections: by reserved names, and by keys in
// their metadata. Both are stored in clusters, so a name or a format never changes. A new format gets a new name.
package marks

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// Reserved names of collections.
const (
	// TokenCollection is the collection with the ids of the tokens that are not revoked.
	TokenCollection = "shepherd-tokens"
	// SmokePrefix begins the name of the collection that `shepherd check` creates and deletes.
	SmokePrefix = "shepherd-check-"
	// ScratchPrefix begins the names of the collections of `shepherd check --features`.
	ScratchPrefix = SmokePrefix + "features-"
)

// IsScratch reports whether a collection belongs to the check of the features. Everything else ignores it.
func IsScratch(name string) bool { return strings.HasPrefix(name, ScratchPrefix) }

// WithoutScratch removes the scratch collections from a list, in place.
func WithoutScratch(collections []clusterapi.CollectionState) []clusterapi.CollectionState {
	return slices.DeleteFunc(collections, func(c clusterapi.CollectionState) bool { return IsScratch(c.Name) })
}

// Keys in the metadata of a collection.
const (
	// Restore is there until the restore of the collection has finished.
	Restore = "shepherd-restore"
	// Follow has the Followed of a standby's copy, as a JSON text.
	Follow = "shepherd-follow-v1"
	// Adopt is in the metadata of TokenCollection from a promotion until tend has adopted its ids.
	Adopt = "shepherd-adopt"
	// AddedIndexes has the type of each field's index that an earlier tend has added, as a JSON text. The Go client reads it.
	AddedIndexes = "shepherd-indexes-v1"
)

// AdoptDeclarations is in the metadata of a cluster from a promotion until tend has adopted its collections and aliases.
const AdoptDeclarations = "shepherd-adopt-declarations-v1"

// SearchTuning is in the metadata of a cluster once tend has taken the indexes of that time for older than their graphs. A promotion
// sets it too, because that is not known of a copy.
const SearchTuning = "shepherd-search-tuning-v1"

// AliasKey returns the key in the metadata of a collection which says that an alias has existed while it was declared for
// this collection. The value is the name of the collection, so that the key means nothing in a copy with another name.
func AliasKey(alias string) string { return "shepherd-alias-v1-" + alias }

// AcceptedIndexKey returns the key in the metadata of a collection which says that a user has accepted one of its AddedIndexes.
func AcceptedIndexKey(field string) string { return "shepherd-accepted-index-v1-" + field }

// RecordKey returns the key of the follower's record of a shard. There is none before the first copy.
func RecordKey(id clusterapi.ShardID) string { return fmt.Sprintf("%s-%d", Follow, id) }

// OfFollower reports whether a key of the metadata is Follow or a RecordKey.
func OfFollower(key string) bool { return strings.HasPrefix(key, Follow) }

// Has reports whether the metadata of a collection has a key.
func Has(config clusterapi.Object, key string) bool {
	return collectionconfig.Metadata(config)[key] != nil
}

// Followed says that a collection is a copy of one on the primary.
type Followed struct {
	// UUID is that of the primary's collection, and Threads its max_optimization_threads. A copy has 0 while one of its shards
	// has a record of the first version.
	UUID    string `json:"uuid"`
	Threads any    `json:"threads"`
	// Limits are those of strict mode that would refuse the follower's writes. The copy has none.
	Limits clusterapi.Object `json:"limits,omitempty"`
	// The others are digests of what was last applied. A change of Optimizers makes the server recreate them.
	Schema     string `json:"schema,omitempty"`
	Settings   string `json:"settings,omitempty"`
	Optimizers string `json:"optimizers,omitempty"`
}

// FollowedOf returns the value of Follow in the configuration of a collection.
func FollowedOf(config clusterapi.Object) (f Followed, found bool) {
	text, found := collectionconfig.Metadata(config)[Follow].(string)
	// A text that cannot be read leaves the UUID empty, and then the follower halts.
	_ = json.Unmarshal([]byte(text), &f)
	return f, found
}

// IsFollowed reports whether a collection is a standby's copy.
func IsFollowed(config clusterapi.Object) bool {
	_, found := FollowedOf(config)
	return found
}

// Unfollow returns the configuration that a copy has after a promotion. It returns any other as it is.
func Unfollow(config clusterapi.Object) clusterapi.Object {
	f, found := FollowedOf(config)
	if !found {
		return config
	}
	metadata := maps.Clone(collectionconfig.Metadata(config))
	maps.DeleteFunc(metadata, func(key string, _ any) bool { return OfFollower(key) })
	config = collectionconfig.WithLimits(collectionconfig.WithMetadata(config, metadata), f.Limits)
	return collectionconfig.WithThreads(config, f.Threads)
}

// CheckWritable returns an error while a collection belongs to a restore or to the follower.
func CheckWritable(config clusterapi.Object) error {
	if Has(config, Restore) {
		return errors.New("its restore has not finished; finish or abort it")
	}
	if IsFollowed(config) {
		return errors.New("it is a standby's copy; make the change on the primary")
	}
	return nil
}
