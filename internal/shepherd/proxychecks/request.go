package proxychecks

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/grpcwire"
)

// kind is the check that a request needs.
type kind int

const (
	// harmless changes only the metadata or the strict mode of a collection.
	harmless kind = iota
	// change recreates the optimizers (update_collection in lib/storage/src/content_manager/toc/collection_meta_ops.rs, and
	// lib/collection/src/collection/vector_name_schema.rs). A setting that this version does not know counts as one.
	change
	// snapshot creates one of a collection.
	snapshot
	// recovery is the question of nginx whether it may pass on the upload or recovery of a snapshot.
	recovery
)

const (
	// defaultWait is shorter than the five minutes after which the proxy gives up on other requests.
	defaultWait = 4 * time.Minute
	// longestWait leaves time for the change within the hour for which nginx waits.
	longestWait = 50 * time.Minute
	// answerTime is what a refusal needs to arrive before the deadline of a call.
	answerTime = time.Second
)

// request is what a check needs to know.
type request struct {
	kind       kind
	collection string
	// wait is how long a change may wait for the optimizers.
	wait time.Duration
}

func parse(r *http.Request, body []byte) (request, error) {
	if isGRPC(r) {
		return parseGRPC(r, body)
	}
	// Qdrant ignores empty segments, and the name of an alias can have an encoded slash.
	path := strings.FieldsFunc(r.URL.EscapedPath(), func(c rune) bool { return c == '/' })
	if len(path) < 2 {
		return request{}, fmt.Errorf("%s names no collection", r.URL.Path)
	}
	name, err := url.PathUnescape(path[1])
	// The server refuses a timeout that is no number.
	seconds, _ := strconv.ParseUint(r.URL.Query().Get("timeout"), 10, 64)
	asked := request{kind: change, collection: name, wait: waitOf(seconds)}
	switch {
	case r.Method == http.MethodGet:
		asked.kind = recovery
	case r.Method == http.MethodPost:
		asked.kind = snapshot
	case r.Method == http.MethodPatch && keepsOptimizers(body):
		asked.kind = harmless
	}
	return asked, err
}

func keepsOptimizers(update []byte) bool {
	var settings map[string]json.RawMessage
	if json.Unmarshal(update, &settings) != nil {
		return false // it may be compressed
	}
	for name, value := range settings {
		if name != "metadata" && name != "strict_mode_config" && string(value) != "null" {
			return false
		}
	}
	return true
}

// The numbers of fields in lib/api/src/grpc/proto. Each request has its collection in the first one.
const (
	collectionField protowire.Number = 1
	// Those of UpdateCollection that leave the optimizers alone.
	updateTimeoutField protowire.Number = 3
	strictModeField    protowire.Number = 9
	metadataField      protowire.Number = 10
)

// grpcMethods has the least check of each call, and the field with its timeout.
var grpcMethods = map[string]struct {
	kind    kind
	timeout protowire.Number
}{
	"/qdrant.Collections/Update":      {harmless, updateTimeoutField},
	"/qdrant.Points/CreateVectorName": {change, 6},
	"/qdrant.Points/DeleteVectorName": {change, 4},
	"/qdrant.Snapshots/Create":        {kind: snapshot},
}

func parseGRPC(r *http.Request, body []byte) (request, error) {
	method, known := grpcMethods[r.URL.Path]
	if !known {
		return request{}, fmt.Errorf("there is no check for %s", r.URL.Path)
	}
	fields, err := grpcwire.DecodeFrame(body)
	if err != nil {
		return request{}, err
	}
	asked := request{kind: method.kind, wait: defaultWait}
	for _, f := range fields {
		switch f.Number {
		case collectionField:
			asked.collection = string(f.Bytes)
		case method.timeout:
			asked.wait = waitOf(f.Integer)
		case strictModeField, metadataField:
		default:
			if asked.kind == harmless {
				asked.kind = change
			}
		}
	}
	if left, limited := grpcTimeout(r.Header.Get("Grpc-Timeout")); limited {
		asked.wait = min(asked.wait, max(left-answerTime, 0))
	}
	return asked, nil
}

func waitOf(seconds uint64) time.Duration {
	if seconds == 0 {
		return defaultWait
	}
	return time.Duration(min(seconds, uint64(longestWait/time.Second))) * time.Second //nolint:gosec // it is bounded
}
