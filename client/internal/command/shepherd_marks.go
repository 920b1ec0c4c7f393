package command

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

// Shepherd's keys in the metadata of a collection. They say what goes on with that one collection, and shepherd would
// take another that has them for a standby's copy, or for the work of a restore.
const (
	// followMark also begins the keys of the follower's records.
	followMark  = "shepherd-follow-v1"
	restoreMark = "shepherd-restore"
	// aliasMark begins the keys that remember declared aliases. They would keep shepherd from creating an alias for a copy.
	aliasMark = "shepherd-alias-v1-"
	// originMark has the names from before a restore. Erasures of those collections cover a collection that has it, so it
	// stays with the data.
	originMark = "shepherd-origin-v1"
)

// Shepherd's own collections.
const (
	tokenCollection = "shepherd-tokens"
	smokePrefix     = "shepherd-check-"
	// scratchPrefix begins the names that backups, the standby and tend ignore.
	scratchPrefix = smokePrefix + "features-"
)

func belongsToShepherd(collection string) bool {
	return collection == tokenCollection || strings.HasPrefix(collection, smokePrefix)
}

// removeShepherdMarks makes the request that of an ordinary collection. The mark of a standby's copy has the settings of the
// primary that the copy may lack.
func removeShepherdMarks(request *qdrant.CreateCollection) {
	if mark := request.GetMetadata()[followMark]; mark != nil {
		setOptimizerThreads(request, primaryThreads(mark.GetStringValue()))
		restoreWriteLimits(request.GetStrictModeConfig(), mark.GetStringValue())
	}
	maps.DeleteFunc(request.GetMetadata(), func(key string, _ *qdrant.Value) bool {
		return key == restoreMark || strings.HasPrefix(key, followMark) || strings.HasPrefix(key, aliasMark)
	})
}

// primaryThreads returns the number in a follower's mark, or nil if the server chooses it.
func primaryThreads(mark string) *qdrant.MaxOptimizationThreads {
	var followed struct {
		Threads *uint64 `json:"threads"`
	}
	if json.Unmarshal([]byte(mark), &followed) != nil || followed.Threads == nil {
		return nil
	}
	return qdrant.NewMaxOptimizationThreads(*followed.Threads)
}

// restoreWriteLimits sets the limits of strict mode that the follower has lifted. Its mark has them as REST does.
func restoreWriteLimits(strict *qdrant.StrictModeConfig, mark string) {
	var followed struct {
		Limits map[string]json.RawMessage `json:"limits"`
	}
	if strict == nil || json.Unmarshal([]byte(mark), &followed) != nil {
		return
	}
	for field, value := range followed.Limits {
		text := fmt.Sprintf(`{%q: %s}`, field, value)
		if strings.HasSuffix(field, "_config") { // gRPC has a message around a map
			text = fmt.Sprintf(`{%q: %s}`, field, text)
		}
		var limit qdrant.StrictModeConfig
		if protojson.Unmarshal([]byte(text), &limit) == nil {
			proto.Merge(strict, &limit)
		}
	}
}
