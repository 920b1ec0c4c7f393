package protocol

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

const (
	// AnnotationPendingEntry on a data claim: the committed Entry that its server does not get past. Another format gets
	// another name.
	AnnotationPendingEntry = "qdrant-shepherd.io/pending-entry-v1"
	// KeySkips of the ConfigMap has the Skips. The sidecars read it too.
	KeySkips = "skips.v1"
)

// Entry is one of the consensus's log.
type Entry struct {
	EntryID
	// Operation says in words what it does.
	Operation string `json:"operation"`
	// Never says why no server can apply it. It is empty if that does not follow from the entry's values.
	Never string `json:"never,omitempty"`
	// Collection is that of a creation or a transfer that can never apply.
	Collection string `json:"collection,omitempty"`
	// UUID is that of the created collection, unless no peer can have it.
	UUID string `json:"uuid,omitempty"`
	// Shard, Source and Receiver are those of the transfer.
	Shard    clusterapi.ShardID `json:"shard,omitempty"`
	Source   clusterapi.PeerID  `json:"source,omitempty"`
	Receiver clusterapi.PeerID  `json:"receiver,omitempty"`
}

// EntryID tells an entry from all others, also from those of an earlier cluster of the same release.
type EntryID struct {
	Index  uint64 `json:"index"`
	Term   uint64 `json:"term"`
	Digest string `json:"digest"`
}

// String returns the value of AnnotationPendingEntry.
func (e Entry) String() string {
	text, _ := json.Marshal(e) // it has only texts and numbers
	return string(text)
}

// ParseEntry returns a zero value for a text that is none.
func ParseEntry(text string) (e Entry) {
	if json.Unmarshal([]byte(text), &e) != nil {
		return Entry{}
	}
	return e
}

// Skip is an operator's decision that every peer skips an entry.
type Skip struct {
	Entry
	// At is when the servers restart.
	At time.Time `json:"at"`
	// Settled is when the command had dealt with what the entry left behind; it is zero until then.
	Settled time.Time `json:"settled,omitzero"`
}

// Skips are never removed: a new peer replays the log, and nobody can ask a server which entries its files still have.
type Skips []Skip

// Find returns the decision on an entry.
func (s Skips) Find(id EntryID) (Skip, bool) {
	i := slices.IndexFunc(s, func(skip Skip) bool { return skip.EntryID == id })
	if i < 0 {
		return Skip{}, false
	}
	return s[i], true
}

// ReadSkips takes the data of the ConfigMap.
func ReadSkips(data map[string]string) (s Skips, err error) {
	if text := data[KeySkips]; text != "" {
		if err := json.Unmarshal([]byte(text), &s); err != nil {
			return nil, fmt.Errorf("reading %s of tend's ConfigMap: %w; correct or remove that key", KeySkips, err)
		}
	}
	return s, nil
}

// Write stores the decisions in the data of the ConfigMap.
func (s Skips) Write(data map[string]string) {
	text, _ := json.Marshal(s) // it has only texts, numbers and times
	data[KeySkips] = string(text)
}
