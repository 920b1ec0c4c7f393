package protocol

import (
	"encoding/json"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

// KeyDecision is the key of the ConfigMap with tend's last Decision.
const KeyDecision = "decision.v1"

// tend writes an unchanged decision again after DecisionRenewal. An older one than DecisionLife is from a tend that no longer
// reconciles; the difference allows for its longest backoff.
const (
	DecisionRenewal = 30 * time.Second
	DecisionLife    = 2 * time.Minute
)

// Decision is what tend has decided. It is only shown: no process acts on it.
type Decision struct {
	At time.Time `json:"at"`
	// Requests is a hash of what operators had asked for at that time.
	Requests uint32                     `json:"requests"`
	Held     string                     `json:"held,omitempty"`
	Leaving  map[clusterapi.PeerID]bool `json:"leaving,omitempty"`
	Lost     map[clusterapi.PeerID]bool `json:"lost,omitempty"`
	Moves    []plan.Move                `json:"moves,omitempty"`
	Blocked  []plan.Block               `json:"blocked,omitempty"`
	Notes    []Note                     `json:"notes,omitempty"`
}

// Note is something that an operator should know. It is reported once in the log, as an Event, in status and in a metric
// until it is over.
type Note struct {
	// Reason is one word in upper camel case, Text a sentence in lower case.
	Reason string `json:"reason"`
	Text   string `json:"text"`
	// Subject tells notes of one reason apart whose texts may change, for example because they have numbers. Without a
	// subject, each text is a note of its own.
	Subject string `json:"-"`
	// Warning is true if an operator may have to act.
	Warning bool `json:"warning"`
	// Count is how many shards the note is about; 0 if it is not about shards.
	Count int `json:"-"`
}

// String returns the value of KeyDecision.
func (d Decision) String() string {
	text, _ := json.Marshal(d) // it has only texts, numbers and times
	return string(text)
}

// ParseDecision returns a zero value for a text that is none.
func ParseDecision(text string) (d Decision) {
	if json.Unmarshal([]byte(text), &d) != nil {
		return Decision{}
	}
	return d
}
