package wal

import (
	"crypto/subtle"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// The body of a request is a Request. The answer has the Span in a header, and the archived tail as its body.
const (
	route      = "/v1/wal"
	spanHeader = "Shepherd-Wal-Span"
)

const needsKey = "the WAL needs the API key; the read-only key and tokens are not accepted"

// Request names the tail of a replica's WAL; see Open.
type Request struct {
	Collection string             `json:"collection"`
	Shard      clusterapi.ShardID `json:"shard"`
	After      *Position          `json:"after,omitempty"`
}

// Handler serves the WALs on a data volume to callers that have one of the API keys.
func Handler(storage string, keys func() []string) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+route, func(w http.ResponseWriter, r *http.Request) {
		if !isAmong(r.Header.Get("api-key"), keys()) {
			http.Error(w, needsKey, http.StatusUnauthorized)
			return
		}
		var request Request
		decoder := json.NewDecoder(io.LimitReader(r.Body, 8<<10))
		decoder.DisallowUnknownFields()
		if decoder.Decode(&request) != nil || !isName(request.Collection) {
			http.Error(w, "name a collection, a shard and a position", http.StatusBadRequest)
			return
		}
		if err := serve(w, storage, request); err != nil {
			http.Error(w, err.Error(), statusOf(err))
		}
	})
	return mux
}

func isAmong(shown string, keys []string) bool {
	equal := func(key string) bool { return subtle.ConstantTimeCompare([]byte(shown), []byte(key)) == 1 }
	return shown != "" && slices.ContainsFunc(keys, equal)
}

func statusOf(err error) int {
	switch {
	case errors.Is(err, ErrCut):
		return http.StatusGone
	case errors.Is(err, errLink):
		return http.StatusUnprocessableEntity
	case errors.Is(err, fs.ErrNotExist):
		return http.StatusNotFound
	default:
		return http.StatusInternalServerError
	}
}

func serve(w http.ResponseWriter, storage string, r Request) error {
	directory, err := descend(storage, pathOf(clusterapi.ShardName{Collection: r.Collection, Shard: r.Shard})...)
	if err != nil {
		return err
	}
	defer func() { _ = directory.Close() }()
	tail, err := Open(withoutLinks{directory}, r.After)
	if err != nil {
		return err
	}
	defer tail.Close()
	span, _ := json.Marshal(tail.Span) // it has only numbers
	w.Header().Set(spanHeader, string(span))
	if tail.Archive(w) != nil {
		// The status is sent, so only a broken connection can tell the caller.
		panic(http.ErrAbortHandler)
	}
	return nil
}
