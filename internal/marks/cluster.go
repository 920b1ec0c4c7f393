package marks

import (
	"encoding/json"
	"slices"
)

// Keys in the metadata of a cluster that both the standby and backups read.
const (
	// ReadOnly is "true" while no proxy passes writes.
	ReadOnly = "shepherd-standby-fenced-v1"
	// Uncopied has names of the primary's collections as a JSON text, among them all that the standby lacks. It means
	// nothing in a cluster without copies.
	Uncopied = "shepherd-standby-uncopied-v1"
)

// UncopiedNames returns the collections in a value of Uncopied that the standby still lacks.
func UncopiedNames(value string, exists func(name string) bool) []string {
	var names []string
	_ = json.Unmarshal([]byte(value), &names) // any other value names nothing
	return slices.DeleteFunc(names, exists)
}
