package proxychecks

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"mime"
	"mime/multipart"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// The snapshot of a collection has only the replicas of the peer that took it. Qdrant restores those, leaves the other shards
// empty, and answers with success.

// upload lists the snapshot of a request while it streams through.
type upload struct {
	writer *io.PipeWriter
	listed chan struct{}
	// missing is valid if whole is true, after listed.
	missing []clusterapi.ShardID
	whole   bool
}

func listUpload(r *http.Request) *upload {
	from, to := io.Pipe()
	u := &upload{writer: to, listed: make(chan struct{})}
	_, parameters, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	go func() {
		defer close(u.listed)
		if snapshot, err := snapshotIn(multipart.NewReader(from, parameters["boundary"])); err == nil {
			u.missing, u.whole = shardsWithoutData(snapshot)
		}
		_, _ = io.Copy(io.Discard, from) // what it cannot read is for the server to refuse
	}()
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.TeeReader(r.Body, to), r.Body}
	return u
}

func (u *upload) end() { _ = u.writer.Close() }

// lacks returns the shards that the snapshot lacks. The server must have answered with success, and so have read it.
func (u *upload) lacks() []clusterapi.ShardID {
	if u == nil {
		return nil
	}
	u.end()
	<-u.listed
	return u.missing
}

func snapshotIn(form *multipart.Reader) (io.Reader, error) {
	for {
		if part, err := form.NextRawPart(); err != nil || part.FormName() == "snapshot" {
			return part, err
		}
	}
}

// maxShards bounds the memory for a file that is no snapshot.
const maxShards = 10_000

// shardsWithoutData reads an archive, in which each shard has a directory with its number, and only a replica has segments.
func shardsWithoutData(snapshot io.Reader) (missing []clusterapi.ShardID, whole bool) {
	hasData := map[clusterapi.ShardID]bool{}
	for archive := tar.NewReader(snapshot); len(hasData) < maxShards; {
		file, err := archive.Next()
		if err != nil {
			whole = errors.Is(err, io.EOF)
			break
		}
		directory, below, _ := strings.Cut(path.Clean(file.Name), "/")
		if shard, err := strconv.ParseUint(directory, 10, 32); err == nil {
			id := clusterapi.ShardID(shard)
			hasData[id] = hasData[id] || strings.HasPrefix(below, "segments")
		}
	}
	for shard, has := range hasData {
		if whole && !has {
			missing = append(missing, shard)
		}
	}
	slices.Sort(missing)
	return missing, whole
}

// requireAllShards follows a restore. The server fetches the snapshot of a recovery itself, so only the result can tell.
func requireAllShards(ctx context.Context, receiver *connection, asked request) error {
	missing := asked.upload.lacks()
	if asked.upload != nil && asked.upload.whole {
		return incomplete(asked.collection, missing)
	}
	view, err := receiver.rest().CollectionCluster(ctx, asked.collection)
	if err != nil {
		return refusal{http.StatusInternalServerError, fmt.Sprintf("collection %s is restored, but the proxy cannot tell whether the snapshot had all "+
			"shards (%v): count its points", asked.collection, err)}
	}
	return incomplete(asked.collection, unrestored(view))
}

// unrestored returns the shards of which the receiver has got no replica, and those that cannot be empty by chance.
func unrestored(view clusterapi.CollectionCluster) (missing []clusterapi.ShardID) {
	own, points := map[clusterapi.ShardID]int{}, 0
	for _, replica := range view.Replicas {
		if replica.Local {
			own[replica.Shard] = replica.Points
			points += replica.Points
		}
	}
	// The ring of hashes is uneven, but gives each shard more than half of its even share.
	shards := float64(view.ShardCount)
	byChance := shards*math.Pow(1-0.5/shards, float64(points)) > 1e-6
	for _, replica := range view.Replicas {
		if has, local := own[replica.Shard]; !local || has == 0 && !byChance {
			missing = append(missing, replica.Shard)
		}
	}
	return slices.Compact(missing)
}

func incomplete(collection string, missing []clusterapi.ShardID) error {
	if len(missing) == 0 {
		return nil
	}
	return refusal{http.StatusConflict, fmt.Sprintf("collection %s is incomplete, because the snapshot is that of one peer, and lacks the shards %v: "+
		"before anything writes to it, restore the snapshot of each other peer under the same name, and %s with them", collection, missing, skip)}
}
