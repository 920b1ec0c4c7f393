package proxychecks

import (
	"bytes"
	"compress/gzip"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"

	"github.com/qdrant-shepherd/shepherd/client/bounds"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/grpcwire"
)

// kind is the check that a request needs.
type kind int

const (
	unknown kind = iota
	// creation is that of a collection, and shardKey that of a shard key.
	creation
	shardKey
	// update is one of a collection's settings.
	update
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
	// skips is true if the caller wants only what would stop the consensus to be refused.
	skips bool
	// priority is that of a restore; empty for the server's default, which is "snapshot".
	priority string
	// upload is set while the request's snapshot streams through.
	upload *upload
}

// isUpload reports whether the body of a request is a snapshot.
func isUpload(r *http.Request) bool {
	return r.Method == http.MethodPost && path.Base(r.URL.Path) == "upload"
}

// segmentsOf leaves out empty ones, as Qdrant does. They stay escaped, because the name of an alias can have a slash.
func segmentsOf(r *http.Request) []string {
	return strings.FieldsFunc(r.URL.EscapedPath(), func(c rune) bool { return c == '/' })
}

var grpcMethods = map[string]kind{
	qdrant.Collections_Create_FullMethodName:         creation,
	qdrant.Collections_CreateShardKey_FullMethodName: shardKey,
	qdrant.Collections_Update_FullMethodName:         update,
	qdrant.Collections_Delete_FullMethodName:         deletion,
	qdrant.Points_CreateVectorName_FullMethodName:    vectorName,
	qdrant.Points_DeleteVectorName_FullMethodName:    vectorName,
	qdrant.Snapshots_Create_FullMethodName:           snapshot,
}

// restOperations has each method with the first segment after the collection.
var restOperations = map[string]kind{
	"PUT ": creation, "PUT shards": shardKey, "PATCH ": update, "DELETE ": deletion,
	"PUT vectors": vectorName, "DELETE vectors": vectorName, "POST snapshots": snapshot, "PUT snapshots": restore,
}

// kindOf takes a request that nginx has chosen for a check.
func kindOf(r *http.Request) kind {
	segments := append(segmentsOf(r), "")
	switch {
	case isGRPC(r):
		return grpcMethods[r.URL.Path]
	case len(segments) < 3:
		return unknown
	case isUpload(r):
		return restore
	}
	operation, _ := url.PathUnescape(segments[2]) // net/http has decoded it before
	return restOperations[r.Method+" "+operation]
}

// parse refuses a request that it cannot read, or whose values no server can apply. The body of an upload is not needed.
func parse(r *http.Request, body []byte) (asked request, err error) {
	asked = request{kind: kindOf(r), skips: r.Header.Get("X-Skip-Checks") == "true"}
	switch {
	case asked.kind == unknown:
		return asked, fmt.Errorf("there is no check for %s %s", r.Method, r.URL.Path)
	case isGRPC(r):
		asked.collection, err = parseGRPC(asked.kind, body)
		return asked, err
	}
	asked.collection, _ = url.PathUnescape(segmentsOf(r)[1])
	if asked.kind == creation || asked.kind == restore {
		if err := bounds.CheckName(asked.collection); err != nil {
			return asked, err
		}
	}
	switch {
	case isUpload(r):
		// Unlike net/url, the server takes a semicolon for a letter.
		query, _ := url.ParseQuery(strings.ReplaceAll(r.URL.RawQuery, ";", "%3B"))
		asked.priority = query.Get("priority")
	case asked.kind == restore:
		asked.priority, err = priorityOf(r, body)
	case asked.kind == creation, asked.kind == update:
		if body, err = decompress(r, body); err == nil {
			err = bounds.CheckJSON(body)
		}
	}
	return asked, err
}

// priorityOf reads the body of a recovery.
func priorityOf(r *http.Request, body []byte) (string, error) {
	body, err := decompress(r, body)
	if err != nil {
		return "", err
	}
	var recovery struct {
		Priority string `json:"priority"`
	}
	if err := json.Unmarshal(body, &recovery); err != nil {
		return "", fmt.Errorf("send an object of JSON, whose priority is a text: %w", err)
	}
	return recovery.Priority, nil
}

func decompress(r *http.Request, body []byte) ([]byte, error) {
	switch encoding := strings.ToLower(r.Header.Get("Content-Encoding")); encoding {
	case "", "identity":
		return body, nil
	case "gzip":
	default:
		return nil, fmt.Errorf("it has the Content-Encoding %s; send it with gzip, or uncompressed", encoding)
	}
	unzipped, err := gzip.NewReader(bytes.NewReader(body))
	if err == nil {
		body, err = io.ReadAll(http.MaxBytesReader(nil, unzipped, maxBody))
	}
	if err != nil {
		return nil, fmt.Errorf("decompressing it with gzip, to at most %d KiB: %w; send it uncompressed", maxBody>>10, err)
	}
	return body, nil
}

func parseGRPC(asked kind, body []byte) (collection string, err error) {
	// Each call begins with the collection.
	var message interface {
		proto.Message
		GetCollectionName() string
	} = &qdrant.CreateSnapshotRequest{}
	if asked == creation {
		message = &qdrant.CreateCollection{}
	}
	if asked == update {
		message = &qdrant.UpdateCollection{}
	}
	encoded, err := grpcwire.Message(body)
	if err == nil {
		err = grpcwire.Decode(encoded, message, "collection_name", "wal_config", "optimizers_config")
	}
	if err != nil {
		return "", err
	}
	undecoded := bounds.Collection{Metadata: bounds.NestingOf(encoded, message.ProtoReflect().Descriptor())}
	return message.GetCollectionName(), errors.Join(bounds.CheckMessage(message), undecoded.Check())
}
