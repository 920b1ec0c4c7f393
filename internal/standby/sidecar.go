package standby

import (
	"context"
	"encoding/json"
	"io"
	"net/http"

	"golang.org/x/sync/semaphore"

	"github.com/qdrant-shepherd/shepherd/internal/backup/wal"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
)

// digestsAtOnce bounds the memory of a sidecar.
const digestsAtOnce = 2

// SidecarHandler serves what the follower of another region asks the sidecar of a server: wal.ChangesHandler with the
// same keys, and the digests of points, so that a comparison does not send them between the regions.
func SidecarHandler(storage string, server *clusterapi.Client, keys func() []string) http.Handler {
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
	ctx, cancel := context.WithTimeout(r.Context(), askTimeout)
	defer cancel()
	var page clusterapi.DigestPage
	err := holding(ctx, d.reading, func() (err error) {
		page, _, err = compare.Digests(ctx, d.server, request)
		return err
	})
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	_ = json.NewEncoder(w).Encode(object{"result": page}) // the caller notices a broken answer
}
