package protocol

import (
	"maps"
	"strconv"
)

// Guard holds what the admission policies check when the StatefulSet is scaled down, and when tend deletes a claim.
type Guard struct {
	// MinReplicas is the smallest number of peers that satisfies the replication factor of each collection.
	MinReplicas int
	Whole       bool
	// Reason is a sentence for the refusal.
	Reason string
	// Drainable is the smallest number of pods to which the StatefulSet may be scaled now: see drainable. It is 0 if
	// that is unknown.
	Drainable int
	// Deletable has the UIDs of the claims that tend may delete now, separated by spaces.
	Deletable string
}

// Write changes the keys of the guard. Before the first observation, no number of replicas is known, and the last one
// stays.
func (g Guard) Write(data map[string]string) {
	data[KeyWhole], data[KeyReason] = strconv.FormatBool(g.Whole), g.Reason
	if g.MinReplicas > 0 {
		data[KeyMinReplicas] = strconv.Itoa(g.MinReplicas)
	}
	delete(data, KeyDrainable)
	if g.Drainable > 0 {
		data[KeyDrainable] = strconv.Itoa(g.Drainable)
	}
	delete(data, KeyDeletable)
	if g.Deletable != "" {
		data[KeyDeletable] = g.Deletable
	}
}

// Written reports whether the data has the values of the guard, apart from the sentence, and whether it has that too.
func (g Guard) Written(data map[string]string) (values, sentence bool) {
	wanted := maps.Clone(data)
	if wanted == nil {
		return false, false
	}
	g.Write(wanted)
	sentence = wanted[KeyReason] == data[KeyReason]
	wanted[KeyReason] = data[KeyReason]
	return maps.Equal(wanted, data), sentence
}
