package catalog

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// Pool is the state of the objects that incremental backups share.
type Pool struct {
	// Sizes has all objects by their keys.
	Sizes map[string]int64
	// Access has those that are not Ready.
	Access map[string]store.Access
	// Damaged has the last time at which a verification has failed at an object.
	Damaged map[string]time.Time
}

// Has reports whether the store lists an object with its size.
func (p Pool) Has(o Object) bool {
	size, found := p.Sizes[o.Key]
	return found && size == o.Stored
}

// LastFailure returns when a verification last found damage.
func (p Pool) LastFailure() (last time.Time) {
	for _, at := range p.Damaged {
		if at.After(last) {
			last = at
		}
	}
	return last
}

func (c Catalog) pool(ctx context.Context) (Pool, error) {
	p, err := c.listedIn(ctx, c.folder(data))
	if err != nil {
		return Pool{}, err
	}
	reports, err := c.Store.List(ctx, c.folder(damaged))
	p.Damaged = map[string]time.Time{}
	for _, report := range reports {
		if key, at := c.parseDamage(report.Key); at.After(p.Damaged[key]) {
			p.Damaged[key] = at
		}
	}
	return p, err
}

// objectError is a failure that lies with an object.
type objectError struct {
	error
	key string
}

func (e objectError) Unwrap() error { return e.error }

// Blame attributes the failure to restore a snapshot to its newest part, unless it lies with a certain object. All
// backups that have the same snapshot, or continue its log, use that part.
func (s Snapshot) Blame(failure error) error {
	if _, named := errors.AsType[objectError](failure); named || failure == nil {
		return failure
	}
	newest := s.Object
	if len(s.Log) > 0 {
		newest = s.Log[len(s.Log)-1]
	}
	return objectError{error: failure, key: newest.Key}
}

// NoteDamage records the object at which the verification of an incremental backup has failed, or else its contents. The
// record outlives that backup, because others may use the object.
func (c Catalog) NoteDamage(ctx context.Context, b Backup, at time.Time, failure error) error {
	if !b.Incremental {
		return nil
	}
	c = c.WithIncremental(true)
	key := b.Contents.Key
	if object, is := errors.AsType[objectError](failure); is {
		key = object.key
	}
	return c.put(ctx, c.folder(damaged)+at.UTC().Format(exactTimeLayout)+"/"+strings.TrimPrefix(key, c.folder(data)), b.ID)
}

// parseDamage returns the object and the time in the key of a record. The time is zero for any other key.
func (c Catalog) parseDamage(record string) (key string, at time.Time) {
	text, rest, _ := strings.Cut(strings.TrimPrefix(record, c.folder(damaged)), "/")
	at, _ = time.Parse(exactTimeLayout, text)
	return c.folder(data) + rest, at
}

// judge notes in a backup whether one of its objects is missing or archived, or was found damaged since the backup last
// passed.
func (p Pool) judge(b *Backup, objects []Object) {
	var passed time.Time
	if b.Verification != nil && b.Verification.Problem == "" {
		passed = b.Verification.At
	}
	for _, o := range objects {
		if !p.Has(o) {
			b.Missing = true
		}
		if p.Access[o.Key] == store.Archived {
			b.Archived.add(o.Key)
		}
		if p.Damaged[o.Key].After(passed) {
			b.Damaged = o.Key
		}
	}
}
