package protocol

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// FollowMark in the metadata of a collection has its Followed, as a JSON text.
const FollowMark = "shepherd-follow-v1"

// AdoptMark is in the metadata of TokenCollection from a promotion until tend has adopted its ids.
const AdoptMark = "shepherd-adopt"

// Followed says that a collection is a copy of one on the primary.
type Followed struct {
	// UUID is that of the primary's collection, and Threads its max_optimization_threads. The copy has 0.
	UUID    string `json:"uuid"`
	Threads any    `json:"threads"`
	// Schema and Settings are digests of what was last applied.
	Schema   string `json:"schema,omitempty"`
	Settings string `json:"settings,omitempty"`
}

// FollowedOf returns the FollowMark in the configuration of a collection.
func FollowedOf(config clusterapi.Object) (f Followed, found bool) {
	text, found := config.Child("metadata")[FollowMark].(string)
	_ = json.Unmarshal([]byte(text), &f) // without a UUID, the follower halts
	return f, found
}

// Unfollow changes the configuration of a copy to the one that it has after a promotion, and reports whether it was a copy.
func Unfollow(config clusterapi.Object) bool {
	f, found := FollowedOf(config)
	if found {
		config.Child("optimizer_config")["max_optimization_threads"] = f.Threads
		maps.DeleteFunc(config.Child("metadata"), func(key string, _ any) bool { return strings.HasPrefix(key, FollowMark) })
	}
	return found
}

// RecordKey returns the key of the follower's record of a shard. There is none before the first copy.
func RecordKey(id clusterapi.ShardID) string { return fmt.Sprintf("%s-%d", FollowMark, id) }
