package decide

import (
	"fmt"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// KeyRefused is the reason of the note about servers that refuse the API key.
const KeyRefused = "KeyRefused"

// mostRefusals is how many of the pods that refuse the API key the note names.
const mostRefusals = 5

// NoReport is the reason of notes about peers that do not report their shards.
const NoReport = "NoReport"

// unreported reports the peers that answer and do not report their shards. One that only takes long may be busy.
func unreported(p topology.ClusterState) []Note {
	var notes []Note
	for _, m := range p.Members {
		switch {
		case m.NoReport == "" || !p.Joined(m.ID):
		case m.NoReportCause == topology.Slow:
			notes = append(notes, Note{Reason: NoReport, Subject: m.String() + " is slow", Text: fmt.Sprintf("%s answers, and takes long to report its shards: "+
				"it may be recovering a snapshot", m)})
		default:
			notes = append(notes, Note{Reason: NoReport, Subject: m.String(), Warning: true, Text: fmt.Sprintf("%s answers, but its report of its shards cannot be used, "+
				"so none is moved to it: %s", m, m.NoReport)})
		}
	}
	return notes
}

// refusals returns one note for all servers that refuse the API key, because they have one cause. shepherd tries all
// keys that it has before a server counts as one.
func refusals(p topology.ClusterState) []Note {
	var pods []string
	for _, s := range p.Silent {
		if s.Cause == topology.RefusedKey {
			pods = append(pods, s.Pod)
		}
	}
	if len(pods) == 0 {
		return nil
	}
	return []Note{{Reason: KeyRefused, Subject: "all", Text: fmt.Sprintf("every API key that shepherd has is refused by %s, whose shards it neither sees nor changes: "+
		"a server keeps the keys that it started with; change auth.revision to restart the pods with those of the Secret", FirstNames(pods, mostRefusals)), Warning: true}}
}
