package decide

import (
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// loneWriteNotes needs no pod: the writes stay lost when it is scaled away.
func loneWriteNotes(f Snapshot) (notes []Note) {
	for _, claim := range f.Claims {
		for _, span := range claim.OpenLoneWrites() {
			until := span.Until.Format(time.RFC3339)
			notes = append(notes, Note{Reason: LoneWrites, Subject: fmt.Sprint(claim.Name, span.From.Unix()), Warning: true, Text: fmt.Sprintf(
				"%s: make each point that was written or deleted then equal to its source, and replay nothing "+
					"(docs/alerts/ShepherdLoneWrites.md); then run shepherd clear-lone-writes --until %s",
				describeSpan(claim, span, MostNames), until)})
		}
	}
	return notes
}

func describeSpan(claim kube.Claim, span protocol.Span, mostNames int) string {
	return fmt.Sprintf("pod %s may have lost acknowledged writes to %s between %s and %s", claim.Pod(),
		FirstNames(span.Collections, mostNames), span.From.Format(time.RFC3339), span.Until.Format(time.RFC3339))
}

// Clearance is what an operator's word that the lone writes up to a time are dealt with means for one claim.
type Clearance struct {
	Ordinal int
	// Until is the end of the last span that is cleared, so that a time in the future hides no later one. It is zero if none is.
	Until time.Time
	// Cleared and Open describe the spans, with all their collections.
	Cleared, Open []string
}

// ClearLoneWrites returns a Clearance for each claim that has spans.
func ClearLoneWrites(claims []kube.Claim, until time.Time) (clearances []Clearance) {
	for _, claim := range claims {
		spans := claim.OpenLoneWrites()
		if len(spans) == 0 {
			continue
		}
		c := Clearance{Ordinal: claim.Ordinal}
		for _, span := range spans {
			text := describeSpan(claim, span, len(span.Collections))
			if span.Until.After(until) {
				c.Open = append(c.Open, text)
				continue
			}
			c.Until = span.Until
			c.Cleared = append(c.Cleared, text)
		}
		clearances = append(clearances, c)
	}
	return clearances
}
