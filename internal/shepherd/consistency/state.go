// Package consistency decides which replicas tend compares, runs the comparisons, and records their results. It changes
// nothing in the cluster: the planner drops and repairs replicas by its State.
package consistency

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

// Key is the entry of tend's ConfigMap that has the State. Another format gets another key.
const Key = "comparisons.v1"

// mostRecords bounds each list of the State, because a ConfigMap has 1 MiB. Transfers of whole replicas are always
// recorded; the walk finds what else is left out.
const mostRecords = 300

// State is what has yet to be compared, and what was found. Its methods return a changed copy.
type State struct {
	Transfers   []Transfer   `json:"transfers,omitempty"`
	Differences []Difference `json:"differences,omitempty"`
	// A tend that does not know Temporaries finds them among the pending replacements, and drops one of the two replicas
	// if it balances their shard.
	Temporaries []plan.Temporary `json:"temporaries,omitempty"`
	// A tend that does not know SearchReplicas takes them for replicas that a user has added.
	SearchReplicas plan.SearchReplicas `json:"searchReplicas,omitempty"`
	// A tend that does not know Suspects and UncleanStarts leaves their shards to its walk.
	Suspects      []Suspect      `json:"suspects,omitempty"`
	UncleanStarts []UncleanStart `json:"uncleanStarts,omitempty"`
}

// Transfer is a replica that tend has requested or has seen being recovered.
type Transfer struct {
	plan.Received
	// Since is when it reached its stage.
	Since time.Time `json:"since"`
	// Method is empty if no transfer of the whole replica was seen. After a WAL delta, the replica still has data of its own.
	Method string `json:"method,omitempty"`
	// SourceStarted identifies the process of the source. One that has restarted may have lost writes.
	SourceStarted time.Time `json:"sourceStarted,omitzero"`
	// NoRepair is true if the source can no longer be trusted to have every write that the replica has.
	NoRepair bool `json:"noRepair,omitempty"`
	// ReceiverStarted identifies the process that has received the replica.
	ReceiverStarted time.Time `json:"receiverStarted,omitzero"`
	// NoOverwrite is true if the replica was repaired once, or if its process has restarted since the transfer. One that is
	// cut off acknowledges writes alone, and after its restart nothing shows that.
	NoOverwrite bool `json:"noOverwrite,omitempty"`
	// Substitute is zero if no replica could take the place of the source, or if tend has not requested the transfer.
	Substitute Substitute `json:"twin,omitzero"`
	// FromSubstitute is true if it has taken that place.
	FromSubstitute bool `json:"fromTwin,omitempty"`
	// Error is why the last comparison has failed.
	Error string `json:"error,omitempty"`
}

// Difference is a shard whose Active replicas differ.
type Difference struct {
	Shard plan.ShardName `json:"shard"`
	// Points is how many points differ at least.
	Points int `json:"points"`
}

// Parse is the inverse of String. Any other text is an empty State.
func Parse(text string) (s State) {
	if json.Unmarshal([]byte(text), &s) != nil {
		return State{}
	}
	return s
}

// Resumed returns the State with which another tend continues. A replica that was equal is compared again, because the server
// may have recovered it while nobody observed the cluster.
func (s State) Resumed() State {
	s = s.clone()
	for i, t := range s.Transfers {
		if t.Stage == plan.Equal {
			s.Transfers[i].Stage = plan.Comparing
		}
	}
	return s
}

func (s State) String() string {
	if len(s.Transfers)+len(s.Differences)+len(s.Temporaries)+len(s.SearchReplicas)+len(s.Suspects)+len(s.UncleanStarts) == 0 {
		return ""
	}
	text, _ := json.Marshal(s) // it has only texts, numbers and times
	return string(text)
}

// Received returns the transfers of whole replicas, for the planner.
func (s State) Received() (list []plan.Received) {
	for _, t := range s.Transfers {
		if t.Method != "" {
			list = append(list, t.Received)
		}
	}
	return list
}

// Pending returns the replicas that were copied or recovered, and have yet to be compared or repaired.
func (s State) Pending() (list []plan.Received) {
	for _, t := range s.Transfers {
		// Without a method, only the stage tells a recovered replica from one that is still Dead.
		if t.Method != "" || t.Stage == plan.Comparing {
			list = append(list, t.Received)
		}
	}
	return list
}

// Differing returns the shards whose replicas differ.
func (s State) Differing() map[plan.ShardName]bool {
	shards := map[plan.ShardName]bool{}
	for _, d := range s.Differences {
		shards[d.Shard] = true
	}
	return shards
}

// Balancing reports whether a move for balance has begun and has yet to end.
func (s State) Balancing() bool {
	return slices.ContainsFunc(s.Transfers, func(t Transfer) bool { return t.Why == plan.WhyBalance && t.Stage != plan.Requested })
}

// Failed reports whether the receiver of a move is to be dropped.
func (s State) Failed(m plan.Move) bool {
	i := s.index(m.Shard, m.To)
	return i >= 0 && s.Transfers[i].Stage == plan.Failed
}

func (s State) clone() State {
	return State{
		Transfers: slices.Clone(s.Transfers), Differences: slices.Clone(s.Differences), Temporaries: slices.Clone(s.Temporaries),
		SearchReplicas: slices.Clone(s.SearchReplicas), Suspects: slices.Clone(s.Suspects), UncleanStarts: slices.Clone(s.UncleanStarts),
	}
}

// index returns the position of the transfer to a replica, or -1.
func (s State) index(shard plan.ShardName, to clusterapi.PeerID) int {
	return slices.IndexFunc(s.Transfers, func(t Transfer) bool { return t.To == to && t.Shard == shard })
}
