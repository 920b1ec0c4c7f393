package backup

import (
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/segments"
	"github.com/qdrant-shepherd/shepherd/internal/backup/wal"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// This file decides which objects of the last backup a new one uses again.

// Sharing configures an incremental backup.
type Sharing struct {
	// Full shares nothing. FullEvery is the age from which an object is not shared.
	Full      bool
	FullEvery time.Duration
	// KeepWithin is how long object lock should protect the backup, if the store has it.
	KeepWithin time.Duration
	// WAL turns the log on.
	WAL *wal.Client
	// FallbackEvery is the least time between two copies of the segments of a shard whose log does not continue.
	FallbackEvery time.Duration
}

// base is the last backup, as a new one sees it.
type base struct {
	catalog.Base
	Sharing
	now time.Time
	// segments are by name, logs and due by lineage.
	segments map[string]catalog.Object
	logs     map[string]catalog.Snapshot
	due      map[string]bool
	// lostShard is true if one of its shards is gone or has changed. Those points may be in another shard by now, whose
	// older snapshot would lack them.
	lostShard bool
}

func newBase(last catalog.Base, sharing Sharing, now time.Time) base {
	b := base{Base: last, Sharing: sharing, now: now, segments: map[string]catalog.Object{}, logs: map[string]catalog.Snapshot{}}
	for _, s := range last.Snapshots {
		for _, o := range s.Shared {
			b.segments[o.Name()] = o
		}
		if s.Cursor != nil && b.sharesAll(s.Objects()) {
			b.logs[s.Cursor.Lineage] = s
		}
	}
	b.due = b.dueForRenewal()
	return b
}

// objection says why an object is not shared by a snapshot that is to last for some time, or is empty.
func (b base) objection(o catalog.Object, lasting time.Duration) string {
	written := catalog.Owner(o.Key).Time()
	switch {
	case b.Full:
		return "--full shares nothing"
	case !b.Has(o):
		return "the store has lost its segments"
	case !b.IsReady(o):
		return "the store has archived its segments, or may have"
	case !written.After(b.LastFailure()):
		// A verification ends at the first damage, so it says nothing about the other objects.
		return "a verification has failed since its segments were stored"
	case b.now.Sub(written)+lasting >= b.FullEvery:
		return "its stored segments have reached the age of --full-every (backup.incremental.fullEvery)"
	default:
		return ""
	}
}

func (b base) sharesAll(objects []catalog.Object) bool {
	return !slices.ContainsFunc(objects, func(o catalog.Object) bool { return b.objection(o, 0) != "" })
}

// mayResume reports whether a run keeps a snapshot from its earlier attempt, whose shared objects may be unfit by now.
func (b base) mayResume(run catalog.ID, s catalog.Snapshot) bool {
	return b.sharesAll(slices.DeleteFunc(s.Objects(), func(o catalog.Object) bool { return catalog.Owner(o.Key) == run }))
}

// offer is what a replica has in common with the last backup.
type offer struct {
	server clusterapi.Process
	// shares is false if its snapshot cannot be split.
	shares bool
	salt   string
	// stored are its segments that need not be copied. Without any, whyWhole has the reason.
	stored      clusterapi.Manifest
	storedBytes int64
	whyWhole    string
}

func (b base) offerOf(manifest clusterapi.Manifest, salt string) offer {
	o := offer{shares: true, salt: salt, stored: clusterapi.Manifest{}, whyWhole: "it has no sealed segment"}
	objection := ""
	for id, segment := range manifest {
		name := segments.Name(segment, salt)
		if name == "" {
			continue
		}
		o.whyWhole = "the last backup has none of its segments, as after a move, an optimization, an upgrade or a change of recipients"
		object, found := b.segments[name]
		if !found {
			continue
		}
		if why := b.objection(object, b.renewEvery()); why != "" {
			objection = why
			continue
		}
		o.stored[id] = segment
		o.storedBytes += object.Bytes
	}
	switch {
	case b.ID == "":
		o.whyWhole = "the cluster has no earlier incremental backup that can be read"
	case objection != "":
		o.whyWhole = objection
	}
	return o
}
