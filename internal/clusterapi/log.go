package clusterapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
)

// This file asks the sidecar beside a peer about the write-ahead logs of its replicas. Only the paths /peers/ORDINAL/ of a
// proxy lead to both the server and these routes. Package wal serves them.

// The routes of the sidecar.
const (
	LogEndsPath = "/changes/ends"
	LogIDsPath  = "/changes/ids"
)

// LogPosition is the place before an entry of a replica's WAL.
type LogPosition struct {
	Index uint64 `json:"index"`
	// CRC covers the seed of a file and its earlier entries, so another history has another one at the same index.
	CRC uint32 `json:"crc"`
}

// LogEnds says where the WALs of a peer end.
type LogEnds struct {
	// Revision is for the next request.
	Revision string `json:"revision"`
	// All is false if Replicas has only those that have changed since the revision of the request.
	All      bool     `json:"all,omitempty"`
	Replicas []LogEnd `json:"replicas,omitempty"`
}

// LogEnd is the end of one WAL. It is nil if the replica is gone, or its WAL cannot be read.
type LogEnd struct {
	Collection string       `json:"collection"`
	Shard      ShardID      `json:"shard"`
	End        *LogPosition `json:"end"`
}

// LogEnds returns the ends that have changed since a revision, which may be empty.
func (c *Client) LogEnds(ctx context.Context, since string) (LogEnds, error) {
	return result[LogEnds](ctx, c, "reading the ends of the write-ahead logs", http.MethodGet, LogEndsPath+"?since="+url.QueryEscape(since), nil)
}

// LogRange names entries of a replica's WAL.
type LogRange struct {
	Collection string  `json:"collection"`
	Shard      ShardID `json:"shard"`
	// After is nil for all entries since the replica was recovered from a snapshot.
	After *LogPosition `json:"after"`
	// Skip is how many ids of the first entry are left out. The sidecar of an earlier release sends them too.
	Skip uint64 `json:"skip,omitempty"`
	// Until is the index of the first entry that is left out.
	Until uint64 `json:"until"`
}

// LogPage has some of the ids that a LogRange names. An id can occur several times.
type LogPage struct {
	IDs []PointID `json:"ids,omitempty"`
	// Transferred is true if a transfer has written the points. It also deletes points, which it does not name.
	Transferred bool `json:"transferred,omitempty"`
	// DeletedVectors has the named vectors that were removed from all points.
	DeletedVectors []string `json:"deletedVectors,omitempty"`
	// End follows the last entry whose ids this page and the earlier ones have. It is nil in the midst of an entry.
	End *LogPosition `json:"end,omitempty"`
	// Within is how many ids of the entry after those this page and the earlier ones have, with the skipped ones.
	Within uint64 `json:"within,omitempty"`
	// Last is true in the last page. Cut says instead why the entries cannot be read to their end.
	Last bool   `json:"last,omitempty"`
	Cut  string `json:"cut,omitempty"`
}

// ErrLogCut means that it is not certain that the WAL has all entries after a position.
var ErrLogCut = errors.New("the WAL does not continue")

// LogIDs calls a function with each page, while the answer arrives. The last page has an End.
func (c *Client) LogIDs(ctx context.Context, r LogRange, each func(LogPage) error) error {
	act := fmt.Sprintf("reading the changes of shard %d of collection %s", r.Shard, r.Collection)
	answer, err := c.open(ctx, act, http.MethodPost, LogIDsPath, r)
	if err != nil {
		return err
	}
	defer func() { _ = answer.Close() }()
	for pages := json.NewDecoder(answer); ; {
		var page LogPage
		if err := pages.Decode(&page); err != nil {
			return fmt.Errorf("%s at %s: reading the answer: %w", act, c.base, err)
		}
		if page.Cut != "" {
			return fmt.Errorf("%w: %s", ErrLogCut, page.Cut)
		}
		if page.Last {
			_, _ = io.Copy(io.Discard, answer) // so that the connection is used again
			return each(page)
		}
		if err := each(page); err != nil {
			return err
		}
	}
}
