package proxychecks

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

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
	// recovery is that of a snapshot, which the request has or names.
	recovery
)

// request is what a check needs to know.
type request struct {
	kind       kind
	collection string
	// replaces is true for a recovery whose snapshot replaces the other replicas, and whose caller waits for it.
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
		asked.kind = recovery
		asked.replaces = cmp.Or(options.Priority, "snapshot") == "snapshot" && r.URL.Query().Get("wait") != "false"
	case r.Method == http.MethodPost:
		asked.kind = snapshot
	}
	return asked, err
}

// collectionField is the number of the field with the collection in each request of lib/api/src/grpc/proto.
const collectionField protowire.Number = 1

var grpcMethods = map[string]kind{
	"/qdrant.Collections/Update":      update,
	"/qdrant.Collections/Delete":      deletion,
	"/qdrant.Points/CreateVectorName": vectorName,
	"/qdrant.Points/DeleteVectorName": vectorName,
	"/qdrant.Snapshots/Create":        snapshot,
}

func parseGRPC(r *http.Request, body []byte) (request, error) {
	needed, known := grpcMethods[r.URL.Path]
	if !known {
		return request{}, fmt.Errorf("there is no check for %s", r.URL.Path)
	}
	fields, err := grpcwire.DecodeFrame(body)
	if err != nil {
		return request{}, err
	}
	asked := request{kind: needed}
	for _, f := range fields {
		if f.Number == collectionField { // the last one counts, as in the server
			asked.collection = string(f.Bytes)
		}
	}
	return asked, nil
}
