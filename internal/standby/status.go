package standby

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// Status is what the follower knows.
type Status struct {
	Time  time.Time `json:"time"`
	Phase Phase     `json:"phase"`
	// Problem is what concerns all collections.
	Problem     string             `json:"problem,omitempty"`
	Warnings    []string           `json:"warnings,omitempty"`
	Collections []CollectionStatus `json:"collections"`
}

// CollectionStatus has the recovery point of a collection's oldest shard.
type CollectionStatus struct {
	Name string `json:"name"`
	// The copy has every change that the primary acknowledged before Writes, by the follower's clock. It is zero if that is
	// unknown. Deletes is the same time.
	Writes  time.Time `json:"writes,omitzero"`
	Deletes time.Time `json:"deletes,omitzero"`
	// Bytes were received in the last cycle.
	Bytes   int64  `json:"bytes"`
	Problem string `json:"problem,omitempty"`
	Halted  bool   `json:"halted"`
	// Dropped names the settings of the primary that the copy lacks.
	Dropped string `json:"dropped,omitempty"`
	// Notes say what makes the copy costly.
	Notes []string `json:"notes,omitempty"`
}

// droppedNotes returns a sentence for each copy that lacks settings.
func (s Status) droppedNotes() []string {
	var notes []string
	for _, c := range s.Collections {
		if c.Dropped != "" {
			notes = append(notes, c.Name+" lacks settings of the primary: "+c.Dropped)
		}
	}
	return notes
}

func age(t, now time.Time) string {
	if t.IsZero() {
		return "unknown"
	}
	return now.Sub(t).Round(time.Second).String()
}

// Text returns the status for people.
func (s Status) Text() string {
	var text strings.Builder
	fmt.Fprintf(&text, "Phase: %s\n\n", cmp.Or(s.Phase, "not following"))
	notes := slices.Concat([]string{s.Problem}, s.Warnings, s.droppedNotes())
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "COLLECTION\tSTATE\tAGE\tLAST CYCLE")
	for _, c := range s.Collections {
		state := "following"
		switch {
		case c.Halted:
			state = "HALTED"
		case c.Problem != "" || s.Problem != "":
			state = "waiting"
		case c.Writes.IsZero():
			state = "first copy"
		}
		if c.Problem != "" {
			notes = append(notes, c.Name+": "+c.Problem)
		}
		for _, note := range c.Notes {
			notes = append(notes, c.Name+": "+note)
		}
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%.1f MiB\n", c.Name, state, age(c.Writes, s.Time), float64(c.Bytes)/(1<<20))
	}
	_ = table.Flush()
	for _, note := range slices.DeleteFunc(notes, func(note string) bool { return note == "" }) {
		text.WriteString("\n! " + note + "\n")
	}
	return text.String()
}

// Status sends no request.
func (f *Follower) Status() Status { return f.board.snapshot() }
