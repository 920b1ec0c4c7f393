package standby

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

const (
	// slicePoints is the number of points that a slice is expected to have.
	slicePoints = 64
	// faultyAfter is how many cycles in a row must find a difference. A point that was changed and changed back during
	// a copy differs once.
	faultyAfter = 3
)

// spotCheck compares a slice of the ids of one shard through the documented API. So it notices if partial snapshots work
// otherwise than assumed. The metrics and the log call it an audit.
type spotCheck struct {
	shard  shardName
	filter json.RawMessage
	// suspects counts the cycles in a row that have found each difference. The slice stays while there are any.
	suspects map[string]int
}

// chooseSpotCheck returns the check of a collection for this cycle.
func (c *cycle) chooseSpotCheck(collection string, shards []shardName) spotCheck {
	last := c.spotChecks[collection]
	undecided := len(last.suspects) > 0 && slices.Contains(shards, last.shard)
	if undecided || len(shards) == 0 {
		return last
	}
	total := 1 + c.primary.points(collection)/len(shards)/slicePoints
	next := spotCheck{
		shard:  shards[rand.IntN(len(shards))],
		filter: sliceFilter(total, rand.IntN(total)),
	}
	c.spotChecks[collection] = next
	return next
}

// sliceReader reads the slice of a check from replicas, and keeps the first error.
type sliceReader struct {
	spotCheck
	limit int
	err   error
}

func (r *sliceReader) read(ctx context.Context, peer *clusterapi.Client) clusterapi.Page {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	request := clusterapi.ScrollRequest{Filter: r.filter, Limit: r.limit, WithPayload: true, WithVector: true}
	page, err := peer.ScrollReplica(ctx, r.shard.collection, r.shard.id, request)
	if r.err == nil {
		r.err = err
	}
	return page
}

// copyChecked is copyShard between two reads of the source. A check that cannot read does not prevent the copy.
func (c *cycle) copyChecked(ctx context.Context, s shardName) (record, error) {
	sourceID := c.record(c.standby, s).Source
	if !slices.Contains(c.primary.active(s), sourceID) {
		return c.copyShard(ctx, s)
	}
	from := c.primary.Peers[sourceID]
	reader := sliceReader{spotCheck: c.spotChecks[s.collection], limit: 2 * slicePoints}
	if limit := collectionconfig.MaxQueryLimit(c.primary.config(s.collection)); limit > 0 {
		reader.limit = min(reader.limit, limit)
	}

	before := reader.read(ctx, from)
	rec, err := c.copyShard(ctx, s)
	if err != nil {
		return rec, err
	}
	after := reader.read(ctx, from)
	deletesCurrent := rec.Is.Deletes.Equal(rec.Is.Writes)
	var found []string
	for _, peer := range c.standby.clients(c.standby.active(s)) {
		found = append(found, differences(before, after, reader.read(ctx, peer), deletesCurrent)...)
	}
	if reader.err != nil {
		c.Log.WarnContext(ctx, "auditing "+s.String()+": "+reader.err.Error(), logfield.ShardOf(s.collection, s.id), logfield.Error(reader.err))
		c.board.countSpotCheck("failed")
		return rec, nil //nolint:nilerr // the copy has worked
	}

	next, faulty := reader.after(found)
	if !faulty {
		c.spotChecks[s.collection] = next
		c.board.countSpotCheck("passed")
		return rec, nil
	}
	c.Log.ErrorContext(ctx, s.String()+" differs from the primary, and is copied again", "points", len(next.suspects),
		logfield.ShardOf(s.collection, s.id))
	c.board.countSpotCheck("different")
	delete(c.spotChecks, s.collection)
	rec.Faulty = true
	return rec, c.standby.storeRecord(ctx, s, rec)
}

// after returns the check after a cycle that has found some differences, and whether the copy is faulty.
func (s spotCheck) after(found []string) (next spotCheck, faulty bool) {
	next = spotCheck{shard: s.shard, filter: s.filter, suspects: map[string]int{}}
	for _, difference := range found {
		next.suspects[difference] = s.suspects[difference] + 1
		if next.suspects[difference] >= faultyAfter {
			faulty = true
		}
	}
	return next, faulty
}

// differences returns a digest for each point that the source had unchanged before and after a copy, and that the copy
// has otherwise. A point that only the copy has counts if the copy is known to have all deletes.
func differences(before, after, copied clusterapi.Page, deletesCurrent bool) []string {
	pages := []clusterapi.Page{before, after, copied}
	points := map[clusterapi.PointID][3]*clusterapi.Point{}
	for i, page := range pages {
		for _, point := range page.Points {
			versions := points[point.ID]
			versions[i] = &point
			points[point.ID] = versions
		}
	}
	var found []string
	for id, versions := range points {
		beyondAPage := slices.ContainsFunc(pages, func(p clusterapi.Page) bool {
			return p.Next != nil && id.Compare(*p.Next) >= 0
		})
		unchanged := compare.SamePoint(versions[0], versions[1])
		pendingDelete := versions[0] == nil && !deletesCurrent
		if beyondAPage || !unchanged || pendingDelete {
			continue
		}
		if !compare.SamePoint(versions[0], versions[2]) {
			found = append(found, canonicalDigest(versions))
		}
	}
	return found
}

// canonicalDigest does not depend on the order in which a server lists named vectors.
func canonicalDigest(value any) string {
	var canonical any
	_ = json.Unmarshal([]byte(encode(value)), &canonical) // it was encoded just now
	return marks.Digest(canonical)
}
