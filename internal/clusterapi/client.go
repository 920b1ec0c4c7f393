// Package clusterapi is a client for the part of Qdrant's API that only REST has: the cluster, its peers, and the
// locations of replicas, with the server's names. It reads points only if gRPC has no such read, or if the caller
// must know which peer answers. A Client talks to the one peer at its URL and keeps no state except idle connections.
package clusterapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// requestTimeout bounds a request whose context has no deadline, so that a peer that accepts connections and never
// answers cannot block its caller.
const requestTimeout = time.Minute

// Client calls one peer.
type Client struct {
	base   string
	apiKey string
	http   *http.Client
}

// New returns a client for the peer at baseURL, such as http://127.0.0.1:6333. The key is sent with each request
// unless it is empty.
func New(baseURL, apiKey string) *Client {
	return NewWithHTTP(baseURL, apiKey, &http.Client{Timeout: requestTimeout})
}

// NewWithHTTP is like New, but uses the given HTTP client, for TLS or a tunnel.
func NewWithHTTP(baseURL, apiKey string, client *http.Client) *Client {
	return &Client{base: strings.TrimRight(baseURL, "/"), apiKey: apiKey, http: client}
}

// URL returns the address of the client's peer.
func (c *Client) URL() string { return c.base }

// Error is an unsuccessful answer of the server.
type Error struct {
	// Act describes the request and its target.
	Act string
	// Status is the HTTP status code.
	Status int
	// Message is the server's own text.
	Message string
}

func (e *Error) Error() string {
	return fmt.Sprintf("%s: %d %s: %s", e.Act, e.Status, http.StatusText(e.Status), e.Message)
}

// ErrTenantFilter is the cause of the Error for a read that require_tenant_filter refuses. No key is exempt, and no read lists
// the tenants.
var ErrTenantFilter = errors.New("the collection has require_tenant_filter, so Qdrant refuses to read the points of all tenants: " +
	"turn that setting of strict mode off for this")

// Is finds ErrTenantFilter.
func (e *Error) Is(target error) bool {
	return errors.Is(target, ErrTenantFilter) && e.Message == ErrTenantFilter.Error()
}

// HasStatus reports whether an error is an answer with one of the statuses.
func HasStatus(err error, statuses ...int) bool {
	answer, is := errors.AsType[*Error](err)
	return is && slices.Contains(statuses, answer.Status)
}

// noMessage is the message of an answer without a body.
const noMessage = "no message"

// IsUnknownRoute reports whether the server does not have the requested part of the API. For a missing object, it sends
// a message with the same status.
func IsUnknownRoute(err error) bool {
	answer, is := errors.AsType[*Error](err)
	return is && answer.Status == http.StatusNotFound && answer.Message == noMessage
}

// RefusesKey reports whether a status means that the server refuses the API key: it does not know it, or the key does
// not permit the request.
func RefusesKey(status int) bool {
	return status == http.StatusUnauthorized || status == http.StatusForbidden
}

// Cluster returns this peer's view of the cluster.
func (c *Client) Cluster(ctx context.Context) (Cluster, error) {
	return result[Cluster](ctx, c, "reading the cluster", http.MethodGet, "/cluster", nil)
}

// Collections returns the names of all collections.
func (c *Client) Collections(ctx context.Context) ([]string, error) {
	type collections struct {
		Collections []struct {
			Name string `json:"name"`
		} `json:"collections"`
	}
	list, err := result[collections](ctx, c, "listing collections", http.MethodGet, "/collections", nil)
	names := make([]string, 0, len(list.Collections))
	for _, collection := range list.Collections {
		names = append(names, collection.Name)
	}
	return names, err
}

// Collection returns the status and the configuration of a collection.
func (c *Client) Collection(ctx context.Context, name string) (Collection, error) {
	return result[Collection](ctx, c, "reading collection "+name, http.MethodGet, collectionPath(name), nil)
}

// CollectionExists reports whether this peer knows a collection or an alias of that name.
func (c *Client) CollectionExists(ctx context.Context, name string) (bool, error) {
	type answer struct {
		Exists bool `json:"exists"`
	}
	found, err := result[answer](ctx, c, "looking for collection "+name, http.MethodGet, collectionPath(name, "exists"), nil)
	return found.Exists, err
}

// CollectionCluster returns this peer's view of the replicas of a collection.
func (c *Client) CollectionCluster(ctx context.Context, name string) (CollectionCluster, error) {
	act := "reading the shards of collection " + name
	return result[CollectionCluster](ctx, c, act, http.MethodGet, collectionPath(name, "cluster"), nil)
}

// Scroll reads a page of a collection as this peer answers any client: from its own replicas if possible, otherwise
// from other peers.
func (c *Client) Scroll(ctx context.Context, collection string, request ScrollRequest) (Page, error) {
	path := collectionPath(collection, "points", "scroll")
	return result[Page](ctx, c, "scrolling collection "+collection, http.MethodPost, path, request)
}

// ScrollReplica reads a page of only this peer's own replica of a shard; it fails if the peer has none. Qdrant's
// peers use this endpoint among themselves (src/actix/api/local_shard_api.rs). It reads a replica in any state.
func (c *Client) ScrollReplica(ctx context.Context, collection string, shard ShardID, request ScrollRequest) (Page, error) {
	act := fmt.Sprintf("scrolling the replica of shard %d of collection %s", shard, collection)
	path := collectionPath(collection, "shards", fmt.Sprint(shard), "points", "scroll")
	return result[Page](ctx, c, act, http.MethodPost, path, request)
}

// Telemetry returns the server's telemetry; level 10 returns all details.
func (c *Client) Telemetry(ctx context.Context, level int) (json.RawMessage, error) {
	path := fmt.Sprintf("/telemetry?details_level=%d", level)
	return result[json.RawMessage](ctx, c, "reading telemetry", http.MethodGet, path, nil)
}

// Ready returns nil once the peer reports that its shards are ready. The server never takes that answer back, so it
// describes only the start.
func (c *Client) Ready(ctx context.Context) error {
	_, err := c.call(ctx, "reading the readiness", http.MethodGet, "/readyz", nil)
	return err
}

// Metrics returns the server's metrics in Prometheus' text format.
func (c *Client) Metrics(ctx context.Context) ([]byte, error) {
	return c.call(ctx, "reading metrics", http.MethodGet, "/metrics", nil)
}

var (
	openMaps = regexp.MustCompile(`(?m)^\w*process_open_mmaps (\d+)$`)
	mostMaps = regexp.MustCompile(`(?m)^\w*system_max_mmaps (\d+)$`)
)

// MemoryMaps returns how many a server uses, and its vm.max_map_count. Each is 0 if the server lacks the metric.
func (c *Client) MemoryMaps(ctx context.Context) (used, most int, err error) {
	metrics, err := c.Metrics(ctx)
	gauge := func(line *regexp.Regexp) (value int) {
		if match := line.FindSubmatch(metrics); match != nil {
			value, _ = strconv.Atoi(string(match[1]))
		}
		return value
	}
	return gauge(openMaps), gauge(mostMaps), err
}

// Version returns the version of the server. It needs no API key.
func (c *Client) Version(ctx context.Context) (string, error) {
	body, err := c.call(ctx, "reading the version", http.MethodGet, "/", nil)
	if err != nil {
		return "", err
	}
	var about struct {
		Version string `json:"version"`
	}
	if err := json.Unmarshal(body, &about); err != nil {
		return "", fmt.Errorf("reading the version of %s: %w", c.base, err)
	}
	return about.Version, nil
}

// Process tells one run of a server from the next.
type Process struct {
	Version string    `json:"version"`
	Started time.Time `json:"startup"`
}

// Process returns the version and the start of the server.
func (c *Client) Process(ctx context.Context) (Process, error) {
	telemetry, err := result[struct {
		App Process `json:"app"`
	}](ctx, c, "reading the start of the server", http.MethodGet, "/telemetry?details_level=0", nil)
	return telemetry.App, err
}

// result sends a request and decodes the "result" of the answer.
func result[T any](ctx context.Context, c *Client, act, method, path string, request any) (T, error) {
	var answer struct {
		Result *T `json:"result"`
	}
	var nothing T
	body, err := c.call(ctx, act, method, path, request)
	if err != nil {
		return nothing, err
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		return nothing, fmt.Errorf("%s: decoding the answer of %s: %w", act, c.base, err)
	}
	if answer.Result == nil {
		return nothing, fmt.Errorf("%s: decoding the answer of %s: it has no result", act, c.base)
	}
	return *answer.Result, nil
}

// call sends one request and returns the body of the answer, or an error with the server's message.
func (c *Client) call(ctx context.Context, act, method, path string, request any) ([]byte, error) {
	answer, err := c.open(ctx, act, method, path, request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = answer.Close() }()
	sharers, _ := ctx.Value(sharersKey{}).(int)
	most := maxAnswer / max(1, sharers)
	body, err := io.ReadAll(io.LimitReader(answer, int64(most)+1))
	if err == nil && len(body) > most {
		err = fmt.Errorf("%w, with more than %d MiB", ErrTooLarge, most>>20)
	}
	if err != nil {
		return nil, fmt.Errorf("%s at %s: reading the answer: %w", act, c.base, err)
	}
	return body, nil
}

// maxAnswer bounds the bytes of an answer that is kept whole, because the containers of shepherd have little memory.
// The list of a thousand peers has a tenth of a MiB.
const maxAnswer = 32 << 20

// ErrTooLarge is the cause of the error for a larger answer.
var ErrTooLarge = errors.New("it is too large")

type sharersKey struct{}

// ShareMemory returns a context for so many requests at a time, whose answers together get the memory of one.
func ShareMemory(ctx context.Context, requests int) context.Context {
	return context.WithValue(ctx, sharersKey{}, requests)
}

// open sends one request and returns the body of the answer, which the caller closes, or an error with the server's
// message.
func (c *Client) open(ctx context.Context, act, method, path string, request any) (io.ReadCloser, error) {
	if request == nil {
		return c.send(ctx, act, method, path, nil, nil)
	}
	encoded, err := json.Marshal(request)
	if err != nil {
		return nil, fmt.Errorf("%s at %s: encoding the request: %w", act, c.base, err)
	}
	// Without gzip, which costs the server more than to read a page of points.
	return c.send(ctx, act, method, path, http.Header{"Content-Type": {"application/json"}, "Accept-Encoding": {"identity"}}, bytes.NewReader(encoded))
}

// send is open with an encoded request.
func (c *Client) send(ctx context.Context, act, method, path string, header http.Header, payload io.Reader) (io.ReadCloser, error) {
	act = act + " at " + c.base
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, payload)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", act, err)
	}
	maps.Copy(req.Header, header)
	if c.apiKey != "" {
		req.Header.Set("api-key", c.apiKey)
	}
	identify(req)
	response, err := c.http.Do(req)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", act, err)
	}
	if response.StatusCode == http.StatusOK {
		return response.Body, nil
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxErrorText))
	if err != nil {
		return nil, fmt.Errorf("%s: reading the answer: %w", act, err)
	}
	message := errorText(body)
	// The server advises to name a tenant, which the operator of a command cannot.
	if strings.Contains(message, "Request is not restricted to tenants") {
		message = ErrTenantFilter.Error()
	}
	return nil, &Error{Act: act, Status: response.StatusCode, Message: message}
}

// maxErrorText bounds the bytes that are read of an error.
const maxErrorText = 64 << 10

// errorText returns the server's message in the body of an error. Handlers answer with {"status": {"error": "…"}},
// the layers around them (authentication, readiness, unknown paths) with plain text or nothing.
func errorText(body []byte) string {
	var answer struct {
		Status struct {
			Error string `json:"error"`
		} `json:"status"`
	}
	if json.Unmarshal(body, &answer) == nil && answer.Status.Error != "" {
		return answer.Status.Error
	}
	return cmp.Or(strings.TrimSpace(string(body)), noMessage)
}

func collectionPath(name string, rest ...string) string {
	var path strings.Builder
	path.WriteString("/collections/" + url.PathEscape(name))
	for _, part := range rest {
		path.WriteString("/" + part)
	}
	return path.String()
}
