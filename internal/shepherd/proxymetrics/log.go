package proxymetrics

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/proxyqueue"
)

// request is a line of the access log.
type request struct {
	api, status string
	duration    time.Duration
	// id is nginx' own, which no client chooses.
	id    string
	bytes int
	// unsent is true for a write whose body nginx has read, and not passed on.
	unsent bool
	// overloaded is the kind of a request that a fixed limit has refused.
	overloaded string
}

// parse reads a line such as "<190>Dec 23 04:46:15 rest: 200 0.003 -- 7f3a 512 rest". nginx' tag is the API. After it come the HTTP
// status, the seconds, the gRPC code, the id, the size of the request and its last upstream, with a dash for each place where
// nginx found none. After a refusal by a fixed limit, the kind of the request follows.
func parse(line []byte) (request, error) {
	// The time has colons too, but no space after them.
	head, fields, found := bytes.Cut(line, []byte(": "))
	api := string(head[bytes.LastIndexByte(head, ' ')+1:])
	values := strings.Fields(string(fields))
	if !found || !slices.Contains([]string{"rest", "grpc"}, api) || len(values) < 6 {
		return request{}, fmt.Errorf("%q is not in the form of the proxy's metrics", line)
	}
	status, err := strconv.ParseUint(values[0], 10, 10)
	if err != nil {
		return request{}, fmt.Errorf("the status in %q: %w", line, err)
	}
	seconds, err := strconv.ParseFloat(values[1], 64)
	if err != nil {
		return request{}, fmt.Errorf("the duration in %q: %w", line, err)
	}
	size, err := strconv.Atoi(values[4])
	if err != nil {
		return request{}, fmt.Errorf("the size in %q: %w", line, err)
	}
	// The code comes from the server. Only the 17 codes that gRPC defines become labels.
	code, err := strconv.ParseUint(strings.Trim(values[2], "-"), 10, 8)
	if api == "grpc" && err == nil && code <= 16 {
		status = code
	}
	r := request{
		api: api, status: strconv.FormatUint(status, 10), duration: time.Duration(seconds * float64(time.Second)),
		id: values[3], bytes: size, unsent: values[5] == "queue",
	}
	if last := values[len(values)-1]; slices.Contains(proxyqueue.Kinds, last) {
		r.overloaded = last
	}
	return r, nil
}

func (r request) outcome() proxyqueue.Outcome {
	switch {
	case r.status == "0" || r.status == "200":
		return proxyqueue.Answered
	case r.unsent && slices.Contains([]string{"400", "408", "499"}, r.status): // the first two are for a body that breaks off
		return proxyqueue.Unsent
	case slices.Contains([]string{"1", "4", "499"}, r.status): // a server ends a gRPC call itself at the client's deadline
		return proxyqueue.Left
	default:
		return proxyqueue.Failed
	}
}
