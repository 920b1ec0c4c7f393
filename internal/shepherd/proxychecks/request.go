package proxychecks

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/grpcwire"
)

// kind is the check that a request needs.
type kind int

const (
	// update is one of a collection's settings.
	update kind = iota
	// vectorName creates or deletes one. Qdrant itself waits until all peers have applied that.
	vectorName
	// deletion is that of a collection.
	deletion
	// snapshot creates one of a collection.
	snapshot
	// restore is that of a snapshot, which the request has or names.
	restore
)

// request is what a check needs to know.
type request struct {
	kind       kind
	collection string
	// replaces is true for a restore whose snapshot replaces the other replicas, and whose caller waits for it.
	replaces bool
}

// isUpload reports whether the body of a request is a snapshot.
func isUpload(r *http.Request) bool {
	return r.Method == http.MethodPost && path.Base(r.URL.Path) == "upload"
}

// parse reads a request that nginx has chosen for a check. The body of an upload is not needed.
func parse(r *http.Request, body []byte) (request, error) {
	if isGRPC(r) {
		return parseGRPC(r, body)
	}
	// Qdrant ignores empty segments, and the name of an alias can have an encoded slash.
	segments := strings.FieldsFunc(r.URL.EscapedPath(), func(c rune) bool { return c == '/' })
	if len(segments) < 2 {
		return request{}, fmt.Errorf("%s names no collection", r.URL.Path)
	}
	name, err := url.PathUnescape(segments[1])
	asked := request{kind: vectorName, collection: name}
	switch {
	case r.Method == http.MethodPatch:
		asked.kind = update
	case r.Method == http.MethodDelete && len(segments) == 2:
		asked.kind = deletion
	case isUpload(r), r.Method == http.MethodPut && strings.HasSuffix(path.Clean(r.URL.Path), "/snapshots/recover"):
		options := struct{ Priority string }{r.URL.Query().Get("priority")}
		if !isUpload(r) {
			options.Priority = ""
			_ = json.Unmarshal(body, &options) // the server refuses what is no JSON
		}
		asked.kind = restore
		asked.replaces = cmp.Or(options.Priority, "snapshot") == "snapshot" && r.URL.Query().Get("wait") != "false"
	case r.Method == http.MethodPost:
		asked.kind = snapshot
	}
	return asked, err
}

var grpcMethods = map[string]kind{
	qdrant.Collections_Update_FullMethodName:      update,
	qdrant.Collections_Delete_FullMethodName:      deletion,
	qdrant.Points_CreateVectorName_FullMethodName: vectorName,
	qdrant.Points_DeleteVectorName_FullMethodName: vectorName,
	qdrant.Snapshots_Create_FullMethodName:        snapshot,
}

func parseGRPC(r *http.Request, body []byte) (request, error) {
	needed, known := grpcMethods[r.URL.Path]
	if !known {
		return request{}, fmt.Errorf("there is no check for %s", r.URL.Path)
	}
	// Each of them begins with the collection. Its other fields could take much memory.
	var first qdrant.CreateSnapshotRequest
	err := grpcwire.Decode(body, &first)
	return request{kind: needed, collection: first.GetCollectionName()}, err
}
