package protocol

import (
	"fmt"
)

// Keys of the ConfigMap. The guard reads the first five. Operators write the others by commands, and tend removes what is
// settled.
const (
	KeyMinReplicas = "minReplicas"
	KeyWhole       = "whole"
	KeyReason      = "reason"
	KeyDrainable   = "drainable"
	KeyDeletable   = "deletable"  // UIDs of claims, separated by spaces
	KeyAcceptLoss  = "acceptLoss" // lines of COLLECTION/SHARD
	// KeyAcceptOverwrite has those lines of KeyAcceptLoss of which an operator also gave up the copies that a peer could
	// not load.
	KeyAcceptOverwrite = "acceptOverwrite"
	KeyScale           = "scale"   // FROM to TO: the numbers of pods before and after
	KeyReplace         = "replace" // a Replacement
	// KeyUnattended has the times at which tend began replacements without an operator in the last day, one a line.
	KeyUnattended = "unattended"
)

// ScaleRequest is what an operator has asked for with `shepherd scale`: to lower the number of pods once the pods above
// are drained. It holds as long as nobody else changes the number.
type ScaleRequest struct{ From, To int }

// ParseScale is the inverse of String. It returns a zero request for any other text.
func ParseScale(text string) ScaleRequest {
	var r ScaleRequest
	if _, err := fmt.Sscanf(text, "%d to %d", &r.From, &r.To); err != nil || r.To < 1 || r.From <= r.To {
		return ScaleRequest{}
	}
	return r
}

func (r ScaleRequest) String() string { return fmt.Sprintf("%d to %d", r.From, r.To) }

// Stored reports whether the data of the ConfigMap has this request.
func (r ScaleRequest) Stored(data map[string]string) bool { return ParseScale(data[KeyScale]) == r }

// Forget removes the request from the data of the ConfigMap, unless there is another one by now.
func (r ScaleRequest) Forget(data map[string]string) {
	if r.Stored(data) {
		delete(data, KeyScale)
	}
}
