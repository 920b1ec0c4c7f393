// Package changes serves what the follower of another region asks the sidecar of a server.
package changes

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/qdrant-shepherd/shepherd/internal/backup/wal"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
)

const (
	// digestsAtOnce bounds the memory of a sidecar.
	digestsAtOnce = 2
	timeout       = 2 * time.Minute
)

// Handler is wal.ChangesHandler, and has the digests of points behind the same keys, so that a comparison does not send
// them between the regions.
func Handler(storage string, server *clusterapi.Client, keys func() []string) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", wal.ChangesHandler(storage, keys))
	mux.Handle("POST "+clusterapi.DigestsPath, wal.RequireKey(keys, digester{server, semaphore.NewWeighted(digestsAtOnce)}))
	return mux
}

type digester struct {
	server  *clusterapi.Client
	reading *semaphore.Weighted
}

func (d digester) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request clusterapi.DigestRange
	if json.NewDecoder(io.LimitReader(r.Body, 8<<10)).Decode(&request) != nil || request.Collection == "" {
		http.Error(w, "name a collection and a shard", http.StatusBadRequest)
		return
	}
	page, err := d.read(r.Context(), request)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	_ = json.NewEncoder(w).Encode(clusterapi.Object{"result": page}) // the caller notices a broken answer
}

func (d digester) read(ctx context.Context, request clusterapi.DigestRange) (clusterapi.DigestPage, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := d.reading.Acquire(ctx, 1); err != nil {
		return clusterapi.DigestPage{}, err
	}
	defer d.reading.Release(1)
	page, _, err := compare.Digests(ctx, d.server, request)
	return page, err
}
