package protocol

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"
)

// Annotations of a data claim for the writes that its server has acknowledged alone.
const (
	// AnnotationLoneWrites has a copy of the LoneWrites on its volume. Another format gets another name.
	AnnotationLoneWrites = "qdrant-shepherd.io/lone-writes-v1"
	// AnnotationLoneWritesCleared is a time in RFC 3339. An operator has dealt with the spans that had ended by then.
	AnnotationLoneWritesCleared = "qdrant-shepherd.io/lone-writes-cleared"
)

const (
	loneWritesVersion = 1
	// mostLoneSpans bounds the record, because all annotations of a claim have 256 KiB.
	mostLoneSpans = 8
)

// LoneSpan is a time in which a server may have acknowledged writes that only one replica took.
type LoneSpan struct {
	From        time.Time `json:"from"`
	Until       time.Time `json:"until"`
	Collections []string  `json:"collections"`
}

// joined returns the span that contains both. s must not begin after later.
func (s LoneSpan) joined(later LoneSpan) LoneSpan {
	if later.Until.After(s.Until) {
		s.Until = later.Until
	}
	s.Collections = slices.Concat(s.Collections, later.Collections)
	slices.Sort(s.Collections)
	s.Collections = slices.Compact(s.Collections)
	return s
}

// LoneWrites is the record of a pod. Its spans are in order, and do not overlap.
type LoneWrites []LoneSpan

// With returns a record that also contains some spans. If there are too many, the oldest ones become one.
func (l LoneWrites) With(spans ...LoneSpan) LoneWrites {
	all := slices.Concat(l, spans)
	slices.SortFunc(all, func(a, b LoneSpan) int { return a.From.Compare(b.From) })
	var record LoneWrites
	for _, span := range all {
		last := len(record) - 1
		if last < 0 || span.From.After(record[last].Until) {
			record = append(record, span)
			continue
		}
		record[last] = record[last].joined(span)
	}
	for len(record) > mostLoneSpans {
		record[1] = record[0].joined(record[1])
		record = record[1:]
	}
	return record
}

// After returns the spans that end after a time.
func (l LoneWrites) After(cleared time.Time) LoneWrites {
	return slices.DeleteFunc(slices.Clone(l), func(s LoneSpan) bool { return !s.Until.After(cleared) })
}

type storedLoneWrites struct {
	Version int        `json:"version"`
	Spans   []LoneSpan `json:"spans"`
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
