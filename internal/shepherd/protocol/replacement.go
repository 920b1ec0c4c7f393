package protocol

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Replacement is a request to replace a peer and the claims of its pod. The steps follow from each observation:
//
//  1. The peer is drained while it runs. If it does not answer, there must be proof that it does not run.
//  2. Its data claim is marked as retired, and its pod is deleted. The sidecar holds the stop.
//  3. The peer is removed from the cluster. Until then, a new collection could get a shard on it.
//  4. The claims are deleted, and the pod that keeps them in use.
//  5. The StatefulSet creates them again, and the new pod joins as a new peer.
type Replacement struct {
	Pod     string            `json:"pod"`
	Ordinal int               `json:"ordinal"`
	Peer    clusterapi.PeerID `json:"peer"`
	// Claims are the UIDs of the claims to delete. Their successors have the same names.
	Claims []string `json:"claims"`
	// Unattended is true if tend has made the request, because the node of the volume is lost.
	Unattended bool `json:"unattended,omitempty"`
}

// ParseReplacement is the inverse of String. It returns nil for any other text.
func ParseReplacement(text string) *Replacement {
	var r Replacement
	if json.Unmarshal([]byte(text), &r) != nil || r.Peer <= Founding || r.Ordinal < 0 {
		return nil
	}
	return &r
}

func (r Replacement) String() string {
	text, _ := json.Marshal(r) // it has only texts and numbers
	return string(text)
}

// Store writes the request into the data of the ConfigMap, and reports whether it could: there is only one at a time.
func (r Replacement) Store(data map[string]string, now time.Time) bool {
	if ParseReplacement(data[KeyReplace]) != nil {
		return false
	}
	data[KeyReplace] = r.String()
	if r.Unattended {
		data[KeyUnattended] = strings.Join(append(UnattendedInLastDay(data[KeyUnattended], now), now.UTC().Format(time.RFC3339)), "\n")
	}
	return true
}

// Forget removes the request from the data of the ConfigMap, unless there is another one by now.
func (r Replacement) Forget(data map[string]string) {
	if r.Stored(data) {
		delete(data, KeyReplace)
	}
}

// Stored reports whether the data of the ConfigMap has this request.
func (r Replacement) Stored(data map[string]string) bool {
	stored := ParseReplacement(data[KeyReplace])
	return stored != nil && stored.String() == r.String()
}

// UnattendedInLastDay returns the lines of KeyUnattended that are less than a day old. A line that is no time counts too.
func UnattendedInLastDay(text string, now time.Time) []string {
	return slices.DeleteFunc(strings.Fields(text), func(line string) bool {
		at, err := time.Parse(time.RFC3339, line)
		return err == nil && now.Sub(at) >= 24*time.Hour
	})
}
