package compare

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"encoding/json/jsontext"
	"fmt"
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// A page of digests stands for several reads, because its request crosses the link between two regions.
const digestedBytes, mostDigests = 8 * pageBytes, 2 * mostPage

// Digests returns a page of the digests of a replica's points, and about how many bytes it has read for them. Points
// with equal digests are the same. SamePoint has to judge the others, because it tolerates the last bit of a number.
func Digests(ctx context.Context, replica Reader, r clusterapi.DigestRange) (page clusterapi.DigestPage, bytes int, _ error) {
	c := &comparison{Collection: r.Collection, ID: r.Shard, Replicas: []Reader{replica}, limit: 1, most: mostPage}
	for page.Next = r.Offset; ; {
		points, next, err := c.scroll(ctx, page.Next)
		if err != nil {
			return page, bytes, err
		}
		for id, versions := range points {
			page.Points = append(page.Points, clusterapi.PointDigest{ID: id, Digest: digest(versions[0])})
			bytes += size(versions)
		}
		page.Next = next
		if next == nil || bytes >= digestedBytes || len(page.Points) >= mostDigests {
			return page, bytes, nil
		}
	}
}

func digest(point *clusterapi.Point) uint64 {
	hash := sha256.New()
	_, _ = hash.Write(inOrder(point.Vector))
	for _, field := range slices.Sorted(maps.Keys(point.Payload)) {
		_, _ = fmt.Fprintf(hash, "%q%s", field, inOrder(point.Payload[field]))
	}
	return binary.BigEndian.Uint64(hash.Sum(nil))
}

// inOrder sorts the members of all objects, whose order differs between replicas. It leaves the numbers as they are
// written.
func inOrder(text json.RawMessage) []byte {
	if !slices.Contains(text, '{') {
		return text
	}
	value := slices.Clone(text)
	_ = value.Format(jsontext.ReorderRawObjects(true)) // after an error, it is unchanged
	return value
}
