package wal

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// ChangesHandler tells the follower of another region which points the WALs on a data volume name. It shows ids and
// positions, and never a payload or a vector. Callers need one of the API keys, unless keys is nil because the server has none.
func ChangesHandler(storage string, keys func() []string) http.Handler {
	l := newLogs(storage)
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+clusterapi.LogEndsPath, l.serveEnds)
	mux.HandleFunc("POST "+clusterapi.LogIDsPath, l.serveIDs)
	return RequireKey(keys, mux)
}

// RequireKey passes the requests with one of the API keys on, or all if keys is nil.
func RequireKey(keys func() []string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if keys != nil && !isAmong(r.Header.Get("api-key"), keys()) {
			http.Error(w, needsKey, http.StatusUnauthorized)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (l *logs) serveEnds(w http.ResponseWriter, r *http.Request) {
	ends, err := l.ends(r.URL.Query().Get("since"))
	if err != nil {
		http.Error(w, err.Error(), statusOf(err))
		return
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"result": ends}) // the caller notices a broken answer
}

func (l *logs) serveIDs(w http.ResponseWriter, r *http.Request) {
	var request clusterapi.LogRange
	if json.NewDecoder(io.LimitReader(r.Body, 8<<10)).Decode(&request) != nil || !isName(request.Collection) {
		http.Error(w, "name a collection, a shard and a position", http.StatusBadRequest)
		return
	}
	pages, begun := json.NewEncoder(w), false
	err := l.ids(request, func(page clusterapi.LogPage) error {
		begun = true
		return pages.Encode(page)
	})
	switch {
	case errors.Is(err, ErrCut):
		_ = pages.Encode(clusterapi.LogPage{Cut: strings.TrimPrefix(err.Error(), ErrCut.Error()+": ")})
	case err != nil && !begun:
		http.Error(w, err.Error(), statusOf(err))
	}
}
