package command

import (
	"fmt"
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
)

// rounding guards the integers of a payload that gRPC has no type for, such as half of all hashes of 64 bits. The server sends
// them as fractions, so nothing tells them from a fraction of that size.
type rounding struct {
	allowed bool
	// fields are those in which an integer may have been rounded.
	fields []string
}

func (r *rounding) define(f *commandline.Set) {
	f.BoolVar(&r.allowed, "allow-rounding", false, "go on although the server rounds payload integers above 2^63-1, such as hashes of 64 bits")
}

// find remembers the fields of a point that may have been rounded, and returns them sorted.
func (r *rounding) find(one document) (found []string) {
	for name, value := range one.Payload {
		if mayBeRounded(value) {
			found = append(found, name)
		}
	}
	slices.Sort(found)
	for _, name := range found {
		if !slices.Contains(r.fields, name) {
			r.fields = append(r.fields, name)
		}
	}
	return found
}

// check refuses a point that is about to be written, if it may have been rounded and that is not allowed.
func (r *rounding) check(s *settings, one document) error {
	for _, name := range r.find(one) {
		if !r.allowed {
			return fmt.Errorf("point %s is not copied: its field %s has a number above 2^63-1, which the server rounds over gRPC; "+
				"store such integers as text, use a backup, or accept the change with --allow-rounding", one.ID, name)
		}
		s.noteOnce("field %s has numbers above 2^63-1: the server rounds such integers over gRPC, so store them as text", name)
	}
	return nil
}

func mayBeRounded(value any) bool {
	switch x := value.(type) {
	case float64:
		return x >= 1<<63 && x <= 1<<64
	case []any:
		return slices.ContainsFunc(x, mayBeRounded)
	case map[string]any:
		return slices.ContainsFunc(slices.Collect(maps.Values(x)), mayBeRounded)
	}
	return false
}
