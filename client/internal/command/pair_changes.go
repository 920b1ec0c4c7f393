package command

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"math"
	"os"
	"slices"
	"time"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/wait"
)

// writerWindow is the least time for which a source must stay the same. A small one is compared between two writes.
var writerWindow = time.Second

var contentSeed = maphash.MakeSeed()

// fingerprinter hashes the vectors and payloads of points. The hashes hold within one process.
type fingerprinter struct{ text []byte }

func (f *fingerprinter) of(one document) listed {
	f.text = appendValue(appendValue(f.text[:0], one.Vectors), one.Payload)
	return listed{one.ID, maphash.Bytes(contentSeed, f.text)}
}

// appendValue gives different values different texts, by a letter for the type and the length of each part.
func appendValue(text []byte, value any) []byte {
	switch v := value.(type) {
	case string:
		text = appendHead(text, 's', len(v))
		text = append(text, v...)
	case []float32:
		text = appendHead(text, 'v', len(v))
		for _, x := range v {
			text = binary.LittleEndian.AppendUint32(text, math.Float32bits(x))
		}
	case [][]float32:
		text = appendHead(text, 'm', len(v))
		for _, row := range v {
			text = appendValue(text, row)
		}
	case vector.Sparse:
		text = appendHead(text, 'i', len(v.Indices))
		text, _ = binary.Append(text, binary.LittleEndian, v.Indices) // it takes every slice of numbers
		text = appendValue(text, v.Values)
	case []any:
		text = appendHead(text, 'l', len(v))
		for _, item := range v {
			text = appendValue(text, item)
		}
	case map[string]any:
		text = appendHead(text, 'o', len(v))
		for _, key := range slices.Sorted(maps.Keys(v)) {
			text = appendValue(appendValue(text, key), v[key])
		}
	default:
		text = fmt.Appendf(text, "(%T %[1]v)", v)
	}
	return text
}

func appendHead(text []byte, kind byte, length int) []byte {
	return binary.AppendUvarint(append(text, kind), uint64(length))
}

func sameContent(a, b listed) bool { return a.content == b.content }

// sourceChange is what has happened to the source since it was read last.
type sourceChange struct {
	// Points are those that have changed, and that the copy has in another state.
	Points []difference `json:"points,omitempty"`
	// Doubt says why there may be more.
	Doubt string `json:"doubt,omitempty"`
}

// String returns "" if nothing has changed.
func (c sourceChange) String() string {
	if len(c.Points) == 0 {
		return c.Doubt
	}
	var found tally
	for _, d := range c.Points {
		found.add(d)
	}
	return fmt.Sprintf("%s points of the source have changed after the comparison, so a writer is still running, or its replicas differ; %s",
		count(int64(len(c.Points))), found.examples())
}

// changeOfSource reads the source whole once more, no sooner than the writerWindow after a moment.
func (p *pair) changeOfSource(ctx context.Context, since time.Time) (change sourceChange, err error) {
	if err := wait.Sleep(ctx, writerWindow-time.Since(since)); err != nil {
		return change, err
	}
	if change.Doubt, err = p.awaitQueues(ctx); err != nil {
		return change, err
	}
	show := p.reporter("checking", p.plan.Points)
	defer func() { show.close(err == nil) }()
	p.plan.Points = 0
	for _, part := range p.parts {
		suspects, err := p.reread(ctx, part, show)
		if err != nil {
			return change, err
		}
		// Two replicas can differ in the last bits of a number, which only the comparison of whole points allows for.
		if err := p.diffListed(ctx, part.key, suspects, func(d difference) { change.Points = append(change.Points, d) }); err != nil {
			return change, err
		}
	}
	now, err := readDefinition(ctx, p.from.db, p.from.c.Name(), p.from.info.Raw)
	if added := keysBeyond(now.keys(), p.from.keys()); err == nil && len(added) > 0 {
		change.Doubt = fmt.Sprintf("the source has the new shard keys %v, so a writer is still running", added)
	}
	return change, err
}

// reread renews the fingerprints of a part, and returns the points whose fingerprints are new, gone or different.
func (p *pair) reread(ctx context.Context, part *keyPart, show *reporter) (*idFile, error) {
	from, _ := p.sides(part.key)
	before, suspects := part.seen, p.files.next()
	defer func() { _ = os.Remove(before.path) }() // only to save room
	part.seen = p.files.next()
	now := func(yield func(listed, error) bool) {
		var prints fingerprinter
		for one, err := range from.all(ctx) {
			p.countPoint(show)
			if !yield(prints.of(one), err) {
				return
			}
		}
	}
	err := diffPoints(visiting(now, part.seen.add), before.all, sameContent, func(d difference) error { return suspects.add(listed{id: d.ID}) })
	return suspects, errors.Join(err, part.seen.flush(), suspects.flush())
}

// awaitQueues gives the source time to apply the writes that it has acknowledged. It returns why its reads may still lack
// some, or "".
func (p *pair) awaitQueues(ctx context.Context) (doubt string, err error) {
	err = awaitOnPeers(ctx, p.from.c, func(info *qdrant.CollectionInfo) error {
		doubt = doubtOf(info)
		switch {
		case unfinishedIn(info) != "":
			return wait.Permanent(errors.New(doubt))
		case doubt != "":
			return errors.New(doubt)
		}
		return nil
	})
	if doubt != "" && ctx.Err() == nil {
		return doubt, nil
	}
	return "", err
}
