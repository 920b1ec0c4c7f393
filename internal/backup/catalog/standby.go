package catalog

import (
	"cmp"
	"slices"
	"time"
)

// Standby says which state of its primary a standby had when it was backed up.
type Standby struct {
	// Copy is false for the collections of a primary.
	Copy bool `json:"copy"`
	// The copy has every write that the primary acknowledged before From, and none that was sent after Until. From is
	// zero if it is unknown, and Until of a shard if that is the end of its snapshot.
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until,omitzero"`
}

func (s Standby) caveat() string {
	switch {
	case !s.Copy:
		return ""
	case s.From.IsZero():
		return "it is of a standby, whose copy is of an unknown time"
	}
	return "it is of a standby, and has the primary's writes up to " + s.From.UTC().Format(time.RFC3339)
}

// standbyOf returns the times that hold for all shards, or the zero value if none of them is a standby's copy.
func standbyOf(contents Contents) Standby {
	var from, until []time.Time
	for _, collection := range contents.Collections {
		for _, shard := range collection.Shards {
			if shard.Standby.Copy {
				from = append(from, shard.Standby.From)
			}
			until = append(until, cmp.Or(shard.Standby.Until, shard.Ended))
		}
	}
	if len(from) == 0 {
		return Standby{}
	}
	return Standby{
		Copy:  true,
		From:  slices.MinFunc(from, time.Time.Compare),
		Until: slices.MaxFunc(until, time.Time.Compare),
	}
}

// RecoveryPoint returns the time before which the backup has every acknowledged write. It is zero if it is unknown.
func (s Summary) RecoveryPoint() time.Time {
	olderThanCopy := !s.Older.IsZero() && s.Older.Before(s.Standby.From)
	if s.Standby.Copy && !olderThanCopy {
		return s.Standby.From
	}
	return cmp.Or(s.Older, s.Started)
}

// LastWrite returns a time after which no write of the backup was sent. A backup with an invalid manifest has only a
// start.
func (s Summary) LastWrite() time.Time { return cmp.Or(s.Standby.Until, s.Ended, s.Started) }
