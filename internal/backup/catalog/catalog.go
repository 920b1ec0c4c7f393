// Package catalog is the layout of backups in a store. A later fact is a new object, so that object lock works.
//
//	v1/data/ID/NAME-RANDOM.tar.zst.age       the snapshot of a shard
//	v1/data/ID/NAME-RANDOM.ids1.zst.age      a list of its ids
//	v1/data/ID/contents-RANDOM.json.zst.age  Contents
//	v1/progress/ID/NAME.json                 a shard is stored; for a backup that continues
//	v1/progress/ID/CLUSTER.cluster           which cluster takes the backup; written first
//	v1/manifests/ID.json                     Manifest
//	v1/verified/ID/TIME.json                 Verification
//	v1/fingerprints/ID.json                  Fingerprints, of the first verification
//	v1/accepted/ID.json                      a person accepts that the data has shrunk
//
// Backups in v1/ share no objects. Incremental ones have the same keys below v2/, and these too:
//
//	v2/data/ID/NAME-RANDOM.seg.zst.age       the fixed files of a sealed segment; later backups use it too
//	v2/data/ID/NAME-RANDOM.wal.zst.age       entries of a shard's WAL; likewise
//	v2/uses/ID/RANDOM.json.zst               Uses
//	v2/progress/ID/OLDEST.pin                the run may use the objects of the backups from OLDEST on
//	v2/damaged/TIME/ID/OBJECT                a verification has failed at this object
package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// Bounds for what is read into memory: documents of a fixed shape, and those with about 1 KiB for each shard.
const (
	maxSmall = 16 << 10
	maxLarge = 64 << 20
)

// Catalog has the backups under one prefix.
type Catalog struct {
	Store *store.Store
	Keys  Keys
	// Incremental selects the format v2 for the methods that take an ID. Listings have both formats.
	Incremental bool
}

// Write stores what produce writes as a new object of a backup. kind is the extension of the stream, such as ".tar".
func (c Catalog) Write(ctx context.Context, id ID, name, kind string, format archive.Format, produce func(io.Writer) error) (Object, error) {
	return c.WriteSized(ctx, id, name, kind, 0, format, produce)
}

// WriteSized is Write for a stream of up to so many bytes.
func (c Catalog) WriteSized(ctx context.Context, id ID, name, kind string, most int64, format archive.Format, produce func(io.Writer) error) (Object, error) {
	return c.upload(ctx, c.under(data, id)+name+"-"+random()+kind, most, format, produce)
}

func (c Catalog) upload(ctx context.Context, key string, most int64, format archive.Format, produce func(io.Writer) error) (o Object, err error) {
	o.Key = key + format.Extension()
	o.Stored, err = c.Store.UploadSized(ctx, o.Key, most, func(to io.Writer) (err error) {
		o.Digest, err = format.Pack(to, produce)
		return err
	})
	return o, c.namePolicy(err)
}

// Read writes the stream of an object; see archive.Identities.Unpack.
func (c Catalog) Read(ctx context.Context, to io.Writer, o Object, identities archive.Identities) error {
	from := c.Store.Open(ctx, o.Key)
	defer func() { _ = from.Close() }()
	err := identities.Unpack(to, from, o.Key, o.Digest)
	if Lost(err) {
		return objectError{error: err, key: o.Key}
	}
	return err
}

// Listed returns the objects that a backup may use, without their damage.
func (c Catalog) Listed(ctx context.Context, id ID) (Pool, error) {
	if c.Incremental {
		return c.listedIn(ctx, c.folder(data))
	}
	return c.listedIn(ctx, c.under(data, id))
}

func (c Catalog) listedIn(ctx context.Context, folder string) (Pool, error) {
	objects, err := c.Store.List(ctx, folder)
	p := Pool{Sizes: map[string]int64{}, Access: map[string]store.Access{}}
	for _, object := range objects {
		p.Sizes[object.Key] = object.Size
		if object.Access != store.Ready {
			p.Access[object.Key] = object.Access
		}
	}
	return p, err
}

func total(sizes map[string]int64) (bytes int64) {
	for _, size := range sizes {
		bytes += size
	}
	return bytes
}

// CheckObjects returns an error that names the first shard whose object is missing or has another size.
func (c Catalog) CheckObjects(sizes map[string]int64, collections ...Collection) error {
	for _, collection := range collections {
		for _, s := range collection.Shards {
			if key := s.missing(sizes); key != "" {
				return archive.Damaged("the object of shard %s/%d is missing or has another size: %s%s", collection.Name, s.ID, c.Store, key)
			}
		}
	}
	return nil
}

// NoteProgress records that the snapshot that Write stored under a name is good.
func (c Catalog) NoteProgress(ctx context.Context, id ID, name string, s Snapshot) error {
	return c.putSigned(ctx, c.under(progress, id)+name+".json", s)
}

// Progress returns the snapshots that an unfinished backup has, by their names.
func (c Catalog) Progress(ctx context.Context, id ID) (map[string]Snapshot, error) {
	notes, err := c.Store.List(ctx, c.under(progress, id))
	if err != nil {
		return nil, err
	}
	listed, err := c.Listed(ctx, id)
	if err != nil {
		return nil, err
	}
	snapshots := map[string]Snapshot{}
	for _, note := range notes {
		text, err := c.Store.Get(ctx, note.Key, maxLarge)
		if err != nil {
			return nil, err
		}
		var s Snapshot
		name := strings.TrimSuffix(path.Base(note.Key), ".json")
		trusted := c.Keys.open(text, &s) == nil
		ofThisShard := strings.HasPrefix(s.Object.Key, c.under(data, id)+name)
		usable := s.missing(listed.Sizes) == "" && len(slices.DeleteFunc(s.Objects(), listed.IsReady)) == 0
		if trusted && ofThisShard && usable {
			snapshots[name] = s
		}
	}
	return snapshots, nil
}

// Commit completes a backup whose shards are all in the store.
func (c Catalog) Commit(ctx context.Context, contents Contents, format archive.Format) error {
	id := contents.Summary.ID
	listed, err := c.Listed(ctx, id)
	if err != nil {
		return err
	}
	sizes := listed.Sizes
	if err := errors.Join(c.CheckObjects(sizes, contents.Collections...), c.checkUnarchived(listed, contents)); err != nil {
		return err
	}
	object, err := c.Write(ctx, id, "contents", ".json", format, func(to io.Writer) error { return json.NewEncoder(to).Encode(contents) })
	if err != nil {
		return err
	}
	if object.Bytes > maxLarge {
		return fmt.Errorf("the description of the collections has more than %d MiB, which a restore would refuse", maxLarge>>20)
	}
	maps.DeleteFunc(sizes, func(key string, _ int64) bool { return !strings.HasPrefix(key, c.under(data, id)) })
	m := Manifest{Summary: contents.Summary, Contents: object, Listed: total(sizes) + object.Stored}
	if c.Incremental {
		m.Uses, err = c.writeUses(ctx, contents)
	}
	if err != nil {
		return err
	}
	return c.putSigned(ctx, c.file(manifests, id), m)
}

// LockedUntil returns when the object lock of a backup's own objects ends. It is zero if they have none.
func (c Catalog) LockedUntil(ctx context.Context, id ID) (time.Time, error) {
	return c.Store.LockedUntil(ctx, c.file(manifests, id))
}

// Contents reads the contents of a backup.
func (c Catalog) Contents(ctx context.Context, b Backup, identities archive.Identities) (contents Contents, err error) {
	if b.Invalid != "" {
		return contents, errors.New(b.Invalid)
	}
	if err := c.readJSON(ctx, b.Contents, identities, &contents); err != nil {
		return contents, err
	}
	if contents.Summary != b.Summary {
		return contents, archive.Damaged("its manifest does not match its contents: somebody has changed it")
	}
	return contents, nil
}

// Fingerprints returns those of the first verification of a backup, or nil.
func (c Catalog) Fingerprints(ctx context.Context, b Backup) (f Fingerprints, err error) {
	if !b.Fingerprinted {
		return nil, nil
	}
	text, err := c.Store.Get(ctx, c.WithIncremental(b.Incremental).file(fingerprints, b.ID), maxLarge)
	if err != nil {
		return nil, fmt.Errorf("reading the fingerprints: %w", err)
	}
	if err := json.Unmarshal(text, &f); err != nil {
		return nil, fmt.Errorf("reading the fingerprints: %w", err)
	}
	return f, nil
}

// NoteVerification records a verification, and the fingerprints if it is the first one that passed.
func (c Catalog) NoteVerification(ctx context.Context, b Backup, v Verification, f Fingerprints) error {
	c = c.WithIncremental(b.Incremental)
	if v.Problem == "" && !b.Fingerprinted {
		if err := c.put(ctx, c.file(fingerprints, b.ID), f); err != nil {
			return err
		}
	}
	v.Problem = v.Problem[:min(len(v.Problem), maxSmall/8)]
	return c.put(ctx, c.under(verified, b.ID)+v.At.UTC().Format(exactTimeLayout)+".json", v)
}

// AcceptShrink records that a backup rightly has much less data than those before it.
func (c Catalog) AcceptShrink(ctx context.Context, id ID) error {
	return c.put(ctx, c.file(accepted, id), map[string]time.Time{"at": time.Now().UTC()})
}

// Delete deletes a backup. The manifest goes first, so that no part of a backup passes for a whole one. What Runs finds
// goes last, so that the rest is deleted after an interruption. The data of an incremental backup is left to Sweep.
func (c Catalog) Delete(ctx context.Context, id ID) error {
	folders := []string{manifests, progress, verified, fingerprints, accepted, data}
	if c.Incremental {
		folders = []string{manifests, uses, verified, fingerprints, accepted, progress}
	}
	for _, folder := range folders {
		if err := c.Store.Delete(ctx, c.folder(folder)+string(id)); err != nil {
			return c.namePolicy(err)
		}
	}
	return nil
}

func (c Catalog) putSigned(ctx context.Context, key string, document any) error {
	s, err := c.Keys.sign(document)
	if err != nil {
		return fmt.Errorf("encoding %s: %w", key, err)
	}
	return c.put(ctx, key, s)
}

func (c Catalog) put(ctx context.Context, key string, document any) error {
	text, err := json.Marshal(document)
	if err != nil {
		return fmt.Errorf("encoding %s: %w", key, err)
	}
	return c.namePolicy(c.Store.Put(ctx, key, text))
}
