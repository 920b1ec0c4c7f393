package catalog

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/evidence"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// ID names a backup, such as 20261224T020000Z-k3f9. IDs sort by time.
type ID string

const (
	timeLayout      = "20060102T150405Z"
	exactTimeLayout = "20060102T150405.000Z"
)

var idPattern = regexp.MustCompile(`^[0-9]{8}T[0-9]{6}Z-[a-z0-9]{4}$`)

// NewID returns the ID of a backup that begins at a time.
func NewID(at time.Time) ID { return ID(at.UTC().Format(timeLayout) + "-" + random()) }

func random() string { return strings.ToLower(rand.Text()[:4]) }

// Time returns when the backup began. It is zero for a text that is no ID.
func (id ID) Time() time.Time {
	if !idPattern.MatchString(string(id)) {
		return time.Time{}
	}
	at, _ := time.Parse(timeLayout, string(id[:len(timeLayout)]))
	return at
}

// Summary is what everybody who can read the bucket may know about a backup. It has no names.
type Summary struct {
	ID ID `json:"id"`
	// Cluster identifies the source. It is empty if an earlier release has taken the backup.
	Cluster string `json:"cluster,omitempty"`
	// Failed counts the collections that could not be copied. With any, the backup is partial.
	Failed int `json:"failedCollections,omitempty"`
	// The backup has every write that was acknowledged before Started, and none that was sent after Ended.
	Started time.Time `json:"started"`
	Ended   time.Time `json:"ended"`
	// Server is the newest version of Qdrant among the peers, Shepherd the version that wrote the backup.
	Server      string `json:"server"`
	Shepherd    string `json:"shepherd"`
	Collections int    `json:"collections"`
	Shards      int    `json:"shards"`
	Points      int64  `json:"points"`
	// Stored counts the bytes of the shards' objects, and Reused those among them that earlier backups have written.
	Stored int64 `json:"stored"`
	Reused int64 `json:"reused,omitempty"`
	// Older is set if it has shards as an earlier backup had them. It then holds in place of Started.
	Older time.Time `json:"older,omitzero"`
	// BrokenLogs counts the shards whose log did not continue, or did not begin.
	BrokenLogs int `json:"brokenLogs,omitempty"`
	// DeletesChecked is false if a release has taken the backup that did not look for deleted points. Suspect counts the
	// shards that may hold some all the same.
	DeletesChecked bool `json:"deletesChecked,omitempty"`
	Suspect        int  `json:"suspectShards,omitempty"`
	// Standby is set if any shard is a standby's copy. Its times then hold in place of Started and Ended.
	Standby Standby `json:"standby,omitzero"`
}

// Added returns the bytes of shards that the backup has written itself.
func (s Summary) Added() int64 { return s.Stored - s.Reused }

// Caveat returns a sentence if the backup is of a standby, has older shards or may hold deleted points, or "".
func (s Summary) Caveat() string {
	caveats := slices.DeleteFunc([]string{s.Standby.caveat(), s.olderCaveat(), s.deletesCaveat()}, func(c string) bool { return c == "" })
	return strings.Join(caveats, "; ")
}

func (s Summary) olderCaveat() string {
	if s.Older.IsZero() {
		return ""
	}
	return "its recovery point is " + s.Older.Format(time.RFC3339) + ", because the log of some shards does not continue"
}

func (s Summary) deletesCaveat() string {
	switch {
	case s.Suspect > 0:
		return fmt.Sprintf("%d of its shards may hold deleted points", s.Suspect)
	case !s.DeletesChecked && s.Shards > 0:
		return "it may hold deleted points, because an earlier release of shepherd has taken it"
	default:
		return ""
	}
}

// WithTotals returns the summary with the counts and sizes of some contents.
func (s Summary) WithTotals(contents Contents) Summary {
	s.Collections = len(contents.Collections)
	s.Failed = len(contents.Failed)
	s.DeletesChecked = true
	s.Standby = standbyOf(contents)
	for _, collection := range contents.Collections {
		for _, shard := range collection.Shards {
			s.add(shard)
		}
	}
	return s
}

func (s *Summary) add(shard Shard) {
	s.Shards++
	s.Points += shard.Points.After
	for _, object := range shard.Objects() {
		s.Stored += object.Stored
		if Owner(object.Key) != s.ID {
			s.Reused += object.Stored
		}
	}
	if shard.Cursor != nil && shard.Started.Before(cmp.Or(s.Older, s.Started)) {
		s.Older = shard.Started
	}
	if !shard.DeletesChecked {
		s.DeletesChecked = false
	}
	if shard.Suspect != "" {
		s.Suspect++
	}
}

// Manifest is written last: a backup without one does not exist.
type Manifest struct {
	Summary
	// Contents is the object with the Contents, which is encrypted as the shards are.
	Contents Object `json:"contents"`
	// Listed counts the bytes of all its data objects, also those of failed attempts, which could hide a loss from Stored.
	Listed int64 `json:"listed,omitempty"`
	// Uses names the objects of an incremental backup.
	Uses Object `json:"uses,omitzero"`
}

// AddedWithLists is Added with the lists of the backup's collections and objects.
func (m Manifest) AddedWithLists() int64 { return m.Added() + m.Contents.Stored + m.Uses.Stored }

// Object is a packed stream in the store.
type Object struct {
	Key    string `json:"key"`
	Stored int64  `json:"stored"`
	archive.Digest
}

// Name returns the name under which the object was written.
func (o Object) Name() string {
	file := path.Base(o.Key)
	return file[:max(0, strings.LastIndex(file, "-"))]
}

// Contents is all that a restore needs besides the shards.
type Contents struct {
	// Summary repeats that of the manifest, so that a change to either is noticed.
	Summary     Summary      `json:"summary"`
	Collections []Collection `json:"collections"`
	// Failed has the error of each collection that a partial backup lacks.
	Failed map[string]string `json:"failed,omitempty"`
	// Exclude has the patterns of the collections that were left out on purpose.
	Exclude []string `json:"exclude,omitempty"`
}

// HasAll reports whether the backup has all of some collections.
func (c Contents) HasAll(names ...string) bool {
	for _, name := range names {
		if !slices.ContainsFunc(c.Collections, func(collection Collection) bool { return collection.Name == name }) {
			return false
		}
	}
	return true
}

// Collection is a collection in a backup.
type Collection struct {
	Name string `json:"name"`
	clusterapi.Definition
	Aliases []string `json:"aliases"`
	// Shards are in order of their ids.
	Shards []Shard `json:"shards"`
}

// Shard is a shard in a backup.
type Shard struct {
	ID clusterapi.ShardID `json:"id"`
	// Key is its shard key, a JSON string or number. Replicas is how many it had: a key has a factor of its own.
	Key      json.RawMessage `json:"shardKey,omitempty"`
	Replicas int             `json:"replicas"`
	Snapshot
}

// Snapshot is the copy of one replica.
type Snapshot struct {
	// The tar is Shared, Log and Object, one after another. Only an incremental backup has the first two, and a Cursor.
	Shared  []Object  `json:"shared,omitempty"`
	Log     []Object  `json:"log,omitempty"`
	Cursor  *Cursor   `json:"cursor,omitempty"`
	Object  Object    `json:"object"`
	Started time.Time `json:"started"`
	Ended   time.Time `json:"ended"`
	Points  Counts    `json:"points"`
	// Evidence is what the replica had at the end of its log. The logs of earlier releases have none.
	Evidence *evidence.Evidence `json:"evidence1,omitempty"`
	// Live lists the ids that the replica had, if it was optimizing: before the snapshot, and after it if it was written to.
	// A restore deletes the points that are in no list.
	Live []Object `json:"liveIds,omitempty"`
	// Differing lists ids that only some of the Active replicas had.
	Differing *Object `json:"differingIds,omitempty"`
	// DeletesChecked is as in Summary. Suspect says why the snapshot may hold deleted points all the same.
	DeletesChecked bool   `json:"deletesChecked,omitempty"`
	Suspect        string `json:"suspect,omitempty"`
	// Standby is set if the replica is a standby's copy.
	Standby Standby `json:"standby,omitzero"`
}

// Replays reports whether a restore replays entries of a log.
func (s Snapshot) Replays() bool { return s.Cursor != nil && s.Cursor.Entries > 0 }

// Unchecked reports whether it has a log that was not compared with its replica.
func (s Snapshot) Unchecked() bool { return s.Replays() && s.Evidence == nil }

// Tar returns the parts of the tar, in order.
func (s Snapshot) Tar() []Object { return slices.Concat(s.Shared, s.Log, []Object{s.Object}) }

// Bytes returns the size of the tar.
func (s Snapshot) Bytes() int64 { return Bytes(s.Tar()) }

// Bytes returns the size of the streams of some objects.
func Bytes(objects []Object) (bytes int64) {
	for _, o := range objects {
		bytes += o.Bytes
	}
	return bytes
}

// Objects returns all objects of the snapshot.
func (s Snapshot) Objects() []Object {
	objects := append(s.Tar(), s.Live...)
	if s.Differing != nil {
		objects = append(objects, *s.Differing)
	}
	return objects
}

// missing returns the key of an object that is not among the sizes, or has another one; otherwise "".
func (s Snapshot) missing(sizes map[string]int64) string {
	for _, o := range s.Objects() {
		if size, found := sizes[o.Key]; !found || size != o.Stored {
			return o.Key
		}
	}
	return ""
}

// Counts are the points of a replica right before and right after the server froze it for the snapshot.
type Counts struct {
	Before int64 `json:"before"`
	After  int64 `json:"after"`
	// Estimated is true if the server could not count exactly.
	Estimated bool `json:"estimated,omitempty"`
	// Idle is true if nothing was written in between, and Written if something was. Both are false if that is unknown.
	Idle    bool `json:"idle,omitempty"`
	Written bool `json:"written,omitempty"`
	// Swing bounds the points that were upserted or deleted between the end of the log and the second count. It is nil if
	// no log tells.
	Swing *int64 `json:"swing,omitempty"`
	// Unapplied is true if the log of an earlier release may have entries that the replica had not applied yet.
	// The counts then prove nothing.
	Unapplied bool `json:"unapplied,omitempty"`
}

// Check returns an error if a restored shard cannot have so many points, after so many others were removed from it.
// Unless the source was idle, points may have come and gone between the two counts, so there is a margin: 1 %, and more
// after writes. Some of the removed points may then be new ones.
func (c Counts) Check(points, removed int64) error {
	least, most := min(c.Before, c.After), max(c.Before, c.After)
	margin := (most + 99) / 100
	switch {
	case c.Idle:
		margin, removed = 0, 0
	case least != most || c.Written:
		margin += most - least + 100
	}
	if c.Swing != nil {
		margin += *c.Swing
	}
	withinMargin := points+removed >= least-margin && points <= most+margin
	plausibleEstimate := c.Estimated && points+removed >= least/2-margin
	if withinMargin || plausibleEstimate || c.Unapplied {
		return nil
	}
	return fmt.Errorf("it has %d points, but the source had %d to %d", points, least, most)
}

// MayHaveMissed reports whether writes between the two counts can explain a number that Check refuses. Both miss points that
// were deleted and written again. Less than half is taken for damage all the same.
func (c Counts) MayHaveMissed(points, removed int64) bool {
	return c.Written && c.Swing == nil && 2*(points+removed) >= min(c.Before, c.After)
}

// Verification is the result of one attempt to restore a backup into a scratch server.
type Verification struct {
	At time.Time `json:"at"`
	// Problem is empty if the backup is good.
	Problem string `json:"problem,omitempty"`
	// Inconclusive is true if the problem may be one of the scratch server, the identity or the way to the store.
	Inconclusive bool `json:"inconclusive,omitempty"`
	// Seconds is how long the restore took, Server the version of the scratch server.
	Seconds float64 `json:"seconds"`
	Server  string  `json:"server"`
}

// Fingerprint identifies the ids and payloads of a shard.
type Fingerprint struct {
	Points int64  `json:"points"`
	SHA256 string `json:"sha256"`
}

// Fingerprints has the fingerprint of each shard of a backup, by the key of its object.
type Fingerprints map[string]Fingerprint
