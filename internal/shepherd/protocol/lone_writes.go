package protocol

import (
	"encoding/json"
	"fmt"
	"time"
)

// Annotations of a data claim for the writes that its server has acknowledged alone.
const (
	// AnnotationLoneWrites has a copy of the LoneWrites on its volume. Another format gets another name.
	AnnotationLoneWrites = "qdrant-shepherd.io/lone-writes-v1"
	// AnnotationLoneWritesCleared is a time in RFC 3339. An operator has dealt with the spans that had ended by then.
	AnnotationLoneWritesCleared = "qdrant-shepherd.io/lone-writes-cleared"
)

const loneWritesVersion = 1

// LoneWrites is the record of a pod: the times in which its server may have acknowledged writes that only one replica took.
type LoneWrites Spans

// With is that of Spans.
func (l LoneWrites) With(spans ...Span) LoneWrites { return LoneWrites(Spans(l).With(spans...)) }

// After is that of Spans.
func (l LoneWrites) After(cleared time.Time) LoneWrites { return LoneWrites(Spans(l).After(cleared)) }

type storedLoneWrites struct {
	Version int    `json:"version"`
	Spans   []Span `json:"spans"`
}

// String returns the content of the file, and the value of AnnotationLoneWrites. It is empty without spans.
func (l LoneWrites) String() string {
	if len(l) == 0 {
		return ""
	}
	text, _ := json.Marshal(storedLoneWrites{Version: loneWritesVersion, Spans: l}) // it has only texts, numbers and times
	return string(text)
}

// ParseLoneWrites is the inverse of String.
func ParseLoneWrites(text string) (LoneWrites, error) {
	if text == "" {
		return nil, nil
	}
	var stored storedLoneWrites
	if err := json.Unmarshal([]byte(text), &stored); err != nil {
		return nil, fmt.Errorf("reading a record of lone writes: %w", err)
	}
	if stored.Version != loneWritesVersion {
		return nil, fmt.Errorf("reading a record of lone writes: it has version %d instead of %d", stored.Version, loneWritesVersion)
	}
	return stored.Spans, nil
}
