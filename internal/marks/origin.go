package marks

import (
	"encoding/json"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// PreviousSuffix ends the alias that `vector promote` gives the former collection, and that `vector rollback` returns to.
const PreviousSuffix = "_previous"

// Origin is the key in the metadata of a restored collection with the names that it had in backups, as a JSON text.
const Origin = "shepherd-origin-v1"

// OriginValue returns the value of Origin.
func OriginValue(names []string) string {
	text, _ := json.Marshal(names) // they are texts
	return string(text)
}

// FormerNames returns the names in Origin, and the name in the backup while a restore has not finished.
func FormerNames(config clusterapi.Object) (names []string) {
	metadata := collectionconfig.Metadata(config)
	origin, _ := metadata[Origin].(string)
	_ = json.Unmarshal([]byte(origin), &names) // any other value names nothing

	var unfinished struct {
		Collection string `json:"collection"`
	}
	restore, _ := metadata[Restore].(string)
	if json.Unmarshal([]byte(restore), &unfinished) == nil && unfinished.Collection != "" {
		names = append(names, unfinished.Collection)
	}
	return names
}
