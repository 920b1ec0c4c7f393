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
	// ProgressKey has the Progress of a standby as a JSON text.
	ProgressKey = "shepherd-standby-progress-v1"
	// TermKey counts promotions, as a decimal text. A standby has the term of its primary.
	TermKey = "shepherd-standby-term-v1"
	// RivalKey has the highest term with which the other region was seen promoted.
	RivalKey = "shepherd-standby-rival-v1"
)

// UncopiedNames returns the collections in a value of Uncopied that the standby still lacks.
func UncopiedNames(value string, exists func(name string) bool) []string {
	var names []string
	_ = json.Unmarshal([]byte(value), &names) // any other value names nothing
	return slices.DeleteFunc(names, exists)
}

// Terms are the values of TermKey and RivalKey. Both are 0 in a cluster without them.
type Terms struct{ Own, Rival uint64 }

// SteppedDown reports whether the cluster must refuse writes, because the other region was promoted after it.
func (t Terms) SteppedDown() bool { return t.Rival > t.Own }
