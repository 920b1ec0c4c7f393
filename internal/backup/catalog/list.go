package catalog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// Backup is a backup that has a manifest.
type Backup struct {
	Manifest
	// Incremental is true for the format v2.
	Incremental bool `json:"incremental,omitempty"`
	// Invalid says why the manifest cannot be trusted. Then only ID, Started and the Cluster that it names are set.
	Invalid string `json:"invalid,omitempty"`
	// Missing is true if the store has lost some of its objects.
	Missing bool `json:"objectsMissing,omitempty"`
	// Damaged is the key of a shared object at which the verification of any backup has failed.
	Damaged string `json:"damagedObject,omitempty"`
	// Archived are the objects that the store lists as such. That is no Problem.
	Archived ArchivedObjects `json:"archivedObjects,omitzero"`
	// Verification is the latest one, or nil.
	Verification *Verification `json:"verification,omitempty"`
	// Fingerprinted is true if any verification has passed, Accepted if a person has accepted a shrink.
	Fingerprinted bool `json:"fingerprinted"`
	Accepted      bool `json:"shrinkAccepted,omitempty"`
	// counted is how many of its bytes another backup of the listing has too, and counts.
	counted int64
}

// Verified reports whether the latest verification passed.
func (b Backup) Verified() bool {
	return b.Problem() == "" && b.Verification != nil && b.Verification.Problem == ""
}

// Problem returns what is known to be wrong with the backup, or "".
func (b Backup) Problem() string {
	switch v := b.Verification; {
	case b.Invalid != "":
		return b.Invalid
	case v != nil && v.Problem != "" && !v.Inconclusive:
		return v.Problem
	case b.Missing:
		return "it is damaged: objects are missing"
	case b.Damaged != "":
		return "it is damaged: a verification has failed at its object " + b.Damaged
	default:
		return ""
	}
}

// Whole reports whether the backup is a recovery point of all collections.
func (b Backup) Whole() bool { return b.Problem() == "" && b.Failed == 0 }

// WholeAndVerified reports whether the backup is a proven recovery point of all collections.
func (b Backup) WholeAndVerified() bool { return b.Whole() && b.Verified() }

// Backups are in order of their starts, the oldest first.
type Backups []Backup

// Newest returns the last backup that meets a condition.
func (l Backups) Newest(meets func(Backup) bool) (Backup, bool) {
	for _, b := range slices.Backward(l) {
		if meets(b) {
			return b, true
		}
	}
	return Backup{}, false
}

// Stored returns the size of the backups, in which a shared object counts once.
func (l Backups) Stored() (bytes int64) {
	for _, b := range l {
		bytes += b.Stored - b.counted
	}
	return bytes
}

// List returns all backups, or an error if the store withholds anything about them.
// It reads the list of objects of each incremental backup.
func (c Catalog) List(ctx context.Context) (Backups, error) { return c.listFormats(ctx, "", true) }

// Overview is List for long histories: it reads only the lists of objects that matter, or that may name a lost object.
// With an ID it returns only that backup, so that an unreadable other one does not matter.
func (c Catalog) Overview(ctx context.Context, only ID) (Backups, error) {
	return c.listFormats(ctx, only, false)
}

func (c Catalog) listFormats(ctx context.Context, only ID, thorough bool) (Backups, error) {
	formats, err := c.formats(ctx)
	if err != nil {
		return nil, err
	}
	var all Backups
	for _, format := range formats {
		list, err := (&lister{Catalog: format, thorough: thorough}).list(ctx, only)
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	slices.SortFunc(all, byStart)
	return all, nil
}

func byStart(a, b Backup) int { return cmp.Or(a.Started.Compare(b.Started), cmp.Compare(a.ID, b.ID)) }

// lister is one listing of the backups of one format.
type lister struct {
	Catalog
	// Only incremental backups need thorough.
	thorough bool
	runs     func() (map[ID]Run, error)
}

func (c *lister) list(ctx context.Context, only ID) (Backups, error) {
	index := map[string]map[ID]string{}
	for _, folder := range []string{manifests, verified, fingerprints, accepted} {
		var err error
		if index[folder], err = c.lastKeys(ctx, folder); err != nil {
			return nil, err
		}
	}
	var list Backups
	for id := range index[manifests] {
		if only != "" && id != only {
			continue
		}
		list = append(list, Backup{
			ID: id, Started: id.Time(),
			Incremental:   c.Incremental,
			Fingerprinted: index[fingerprints][id] != "",
			Accepted:      index[accepted][id] != "",
		})
	}
	reading, untilError := errgroup.WithContext(ctx)
	c.runs = sync.OnceValues(func() (map[ID]Run, error) { return c.begun(ctx) })
	reading.SetLimit(16)
	for i := range list {
		reading.Go(func() error { return c.read(untilError, &list[i], index[verified][list[i].ID]) })
	}
	if err := reading.Wait(); err != nil {
		return nil, err
	}
	if c.Incremental {
		return list, c.checkShared(ctx, list)
	}
	return list, nil
}

// lastKeys returns the last key of each backup in a folder.
func (c Catalog) lastKeys(ctx context.Context, folder string) (map[ID]string, error) {
	folder = c.folder(folder)
	objects, err := c.Store.List(ctx, folder)
	keys := map[ID]string{}
	for _, object := range objects {
		name, _, _ := strings.Cut(strings.TrimPrefix(object.Key, folder), "/")
		if id := ID(strings.TrimSuffix(name, ".json")); !id.Time().IsZero() {
			keys[id] = max(keys[id], object.Key)
		}
	}
	return keys, err
}

// read completes a backup of which the listings have told. verification is the key of the latest one, or "".
func (c *lister) read(ctx context.Context, b *Backup, verification string) error {
	text, err := c.Store.Get(ctx, c.file(manifests, b.ID), maxSmall)
	switch {
	case c.Incremental && errors.Is(err, store.ErrDenied):
		// A cluster whose policies cover only v1/ can share a prefix with one that takes incremental backups.
		return c.noteUnread(b, c.namePolicy(store.ErrDenied))
	case errors.Is(err, store.ErrArchived):
		b.Archived.add(c.file(manifests, b.ID))
		return c.noteUnread(b, store.ErrArchived)
	case err != nil:
		return err
	}
	b.Manifest, b.Invalid = c.Keys.openManifest(b.ID, text)
	if verification != "" {
		if b.Verification, err = c.readVerification(ctx, verification); err != nil {
			return err
		}
	}
	if b.Invalid != "" || c.Incremental {
		return nil
	}
	listed, err := c.Listed(ctx, b.ID)
	b.Missing = b.lacksObjects(listed.Sizes)
	for key, access := range listed.Access {
		if access == store.Archived {
			b.Archived.add(key)
		}
	}
	return err
}

func (c *lister) readVerification(ctx context.Context, key string) (*Verification, error) {
	text, err := c.Store.Get(ctx, key, maxSmall)
	if errors.Is(err, store.ErrArchived) {
		return &Verification{Problem: "the result of its verification is archived: " + key, Inconclusive: true}, nil
	}
	return parseVerification(key, text), err
}

func (c *lister) noteUnread(b *Backup, why error) error {
	runs, err := c.runs()
	b.Cluster = runs[b.ID].Cluster
	b.Invalid = "its manifest cannot be read: " + why.Error()
	return err
}

// openManifest returns the manifest of a backup. If it cannot be trusted, it says why, and returns only what the ID tells
// and the cluster that the text names.
func (k Keys) openManifest(id ID, text []byte) (m Manifest, invalid string) {
	untrusted := Manifest{ID: id, Started: id.Time()}
	if err := k.open(text, &m); err != nil {
		_ = Keys{}.open(text, &m) // a text that cannot be read names no cluster
		untrusted.Cluster = m.Cluster
		return untrusted, "its manifest is invalid: " + err.Error()
	}
	if m.ID != id || m.Started.Sub(id.Time()).Abs() > time.Second {
		return untrusted, "its manifest is that of another backup"
	}
	return m, ""
}

// lacksObjects reports whether the sizes of a backup's objects show that the store has lost some.
func (m Manifest) lacksObjects(sizes map[string]int64) bool {
	contentsIntact := sizes[m.Contents.Key] == m.Contents.Stored
	// The manifests of earlier releases have no Listed.
	expected := max(m.Listed, m.Stored+m.Contents.Stored)
	return !contentsIntact || total(sizes) < expected
}

// parseVerification takes a result that cannot be read for a failed one.
func parseVerification(key string, text []byte) *Verification {
	var v Verification
	if err := json.Unmarshal(text, &v); err != nil || v.At.IsZero() {
		v.Problem = key + " cannot be read"
	}
	return &v
}
