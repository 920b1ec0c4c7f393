package protocol

import (
	"encoding/json"
	"time"
)

// Annotations of a data claim for the fence.
const (
	// AnnotationIsolation has the Isolation of its pod. Another format gets another name.
	AnnotationIsolation = "qdrant-shepherd.io/isolation-v1"
	// AnnotationUnfencedUntil is a time in RFC 3339 until which its server is not fenced.
	AnnotationUnfencedUntil = "qdrant-shepherd.io/unfenced-until"
)

// IsolationLife is how long a report of an Isolation counts. It allows for a slow API server and for clocks that differ a little.
const IsolationLife = 10 * time.Second

// Isolation is what a sidecar reports about reaching its peers.
type Isolation struct {
	// Since is when the pod stopped reaching a majority; zero while it reaches one. Until then the report is renewed.
	Since   time.Time `json:"since,omitzero"`
	Renewed time.Time `json:"renewed,omitzero"`
	// Fenced is when the last fence began, and Why its reason. Lifted is when it ended; zero while it lasts.
	Fenced time.Time `json:"fenced,omitzero"`
	Lifted time.Time `json:"lifted,omitzero"`
	Why    string    `json:"why,omitempty"`
	// Alone is true if that fence began because the server acknowledged writes alone. Such a fence counts as an isolation
	// while it lasts.
	Alone bool `json:"alone,omitempty"`
	// Loading is renewed from the end of a fence until the server answers. Kubernetes does not show that start, because the
	// container stays.
	Loading time.Time `json:"loading,omitzero"`
}

// Reason returns the reason of the last fence as a value of a label.
func (i Isolation) Reason() string {
	if i.Alone {
		return "lone_writes"
	}
	return "isolated"
}

// Current reports whether the pod runs and reaches no majority.
func (i Isolation) Current(now time.Time) bool {
	return !i.Since.IsZero() && now.Sub(i.Renewed).Abs() < IsolationLife
}

// IsLoading reports whether the server has yet to answer after a fence.
func (i Isolation) IsLoading(now time.Time) bool { return now.Sub(i.Loading).Abs() < IsolationLife }

// IsFenced reports whether the server was fenced at the time of the report.
func (i Isolation) IsFenced() bool { return !i.Fenced.IsZero() && i.Lifted.IsZero() }

// HasFenced reports whether the server was fenced at any time since it last reached a majority.
func (i Isolation) HasFenced() bool { return !i.Since.IsZero() && !i.Fenced.Before(i.Since) }

// String returns the value of AnnotationIsolation.
func (i Isolation) String() string {
	text, _ := json.Marshal(i) // it has only texts and times
	return string(text)
}

// ParseIsolation returns a zero value for a text that is none.
func ParseIsolation(text string) (i Isolation) {
	if json.Unmarshal([]byte(text), &i) != nil {
		return Isolation{}
	}
	return i
}
