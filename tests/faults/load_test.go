//go:build linux

package faults

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/stat"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

// This file has clients that write to the collection "written", and search "searched".

const loadDimensions = 384

// calls describes them.
type calls struct {
	grpc, search bool
	// batch is the number of points of a write, or of queries of a search.
	batch uint64
	// text is the size of each point's payload. With one, a search asks for the payloads.
	text int
	// queued writes do not wait until they are applied.
	queued   bool
	key      string
	patience time.Duration
}

// call is one of them.
type call struct {
	due, ended time.Time
	// firstID is that of the points of a write.
	firstID           uint64
	answered, refused bool
}

// caller makes calls of one kind, and keeps them.
type caller struct {
	calls
	release *release
	payload string
	// rest sends a request below /collections/, also for a caller of gRPC.
	rest  func(ctx context.Context, method, path, body string) (answered, refused bool)
	send  func(ctx context.Context, id uint64) (answered, refused bool)
	mutex sync.Mutex
	made  []call
}

var lastID atomic.Uint64

// loadVectors are made once, also as JSON, so that the clients take little CPU.
var loadVectors = sync.OnceValues(func() (vectors [][]float32, texts []string) {
	vectors = wordvectors.Clustered(1009, loadDimensions).Base.Vectors
	for _, vector := range vectors {
		text, _ := json.Marshal(vector)
		texts = append(texts, string(text))
	}
	return vectors, texts
})

// words returns a text that compresses about as well as prose.
func words(bytes int) string {
	var text strings.Builder
	for random := rand.NewZipf(rand.New(rand.NewPCG(1, 1)), 1.1, 1, 50_000); text.Len() < bytes; {
		text.WriteString(strconv.FormatUint(7919*random.Uint64(), 36) + " ")
	}
	return text.String()[:bytes]
}

func (r *release) newCaller(c calls, hosts []string) *caller {
	result := &caller{calls: c, release: r, payload: words(c.text)}
	result.rest, result.send = result.restTo(hosts), result.overREST
	if c.grpc {
		result.send = result.overGRPC(hosts)
	}
	return result
}

func (c *caller) restTo(hosts []string) func(ctx context.Context, method, path, body string) (bool, bool) {
	transport := c.release.http.Transport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = 4096
	// Each call that waits takes a connection. Hundreds of full handshakes a second would leave the servers none of two cores.
	transport.TLSClientConfig.ClientSessionCache = tls.NewLRUClientSessionCache(0)
	transport.TLSClientConfig.CurvePreferences = []tls.CurveID{tls.X25519}
	c.release.t.Cleanup(transport.CloseIdleConnections)
	client := &http.Client{Transport: transport}
	return func(ctx context.Context, method, path, body string) (bool, bool) {
		url := c.release.scheme() + "://" + hosts[rand.N(len(hosts))] + ":6333/collections/" + path
		answer, err := resttest.Send(ctx, client, c.key, method, url, strings.NewReader(body), "Content-Type", "application/json")
		return err == nil && answer.StatusCode == http.StatusOK, err == nil && answer.StatusCode == http.StatusTooManyRequests
	}
}

func (c *caller) overREST(ctx context.Context, id uint64) (answered, refused bool) {
	_, texts := loadVectors()
	parts := make([]string, c.batch)
	for i := range c.batch {
		vector := texts[(id+i)%uint64(len(texts))]
		if c.search {
			parts[i] = fmt.Sprintf(`{"query":%s,"with_payload":%t}`, vector, c.text > 0)
		} else {
			parts[i] = fmt.Sprintf(`{"id":%d,"vector":%s,"payload":{"text":"%s"}}`, id+i, vector, c.payload)
		}
	}
	if c.search {
		return c.rest(ctx, http.MethodPost, "searched/points/query/batch", `{"searches":[`+strings.Join(parts, ",")+`]}`)
	}
	return c.rest(ctx, http.MethodPut, fmt.Sprint("written/points?wait=", !c.queued), `{"points":[`+strings.Join(parts, ",")+`]}`)
}

// overGRPC has 36 connections, as so many pods of an application do. nginx takes 128 calls at once on each.
func (c *caller) overGRPC(hosts []string) func(context.Context, uint64) (bool, bool) {
	r := c.release
	security := insecure.NewCredentials()
	if r.scheme() == "https" {
		security = credentials.NewTLS(r.http.Transport.(*http.Transport).TLSClientConfig)
	}
	dial := func(ctx context.Context, address string) (net.Conn, error) { return r.dial(ctx, "tcp", address) }
	var clients []qdrant.PointsClient
	for i := range 36 {
		connection, err := grpc.NewClient("passthrough:///"+hosts[i%len(hosts)]+":6334", grpc.WithTransportCredentials(security), grpc.WithContextDialer(dial))
		require.NoError(r.t, err)
		r.t.Cleanup(func() { _ = connection.Close() })
		connection.Connect()
		clients = append(clients, qdrant.NewPointsClient(connection))
	}
	vectors, _ := loadVectors()
	payload := qdrant.NewValueMap(map[string]any{"text": c.payload})
	return func(ctx context.Context, id uint64) (bool, bool) {
		ctx, client := metadata.AppendToOutgoingContext(ctx, "api-key", c.key), clients[rand.N(len(clients))]
		var err error
		if c.search {
			queries := make([]*qdrant.QueryPoints, c.batch)
			for i := range c.batch {
				queries[i] = &qdrant.QueryPoints{
					CollectionName: "searched", Query: qdrant.NewQueryDense(vectors[(id+i)%uint64(len(vectors))]), WithPayload: qdrant.NewWithPayload(c.text > 0),
				}
			}
			_, err = client.QueryBatch(ctx, &qdrant.QueryBatchPoints{CollectionName: "searched", QueryPoints: queries})
		} else {
			points := make([]*qdrant.PointStruct, c.batch)
			for i := range c.batch {
				points[i] = &qdrant.PointStruct{Id: qdrant.NewIDNum(id + i), Vectors: qdrant.NewVectorsDense(vectors[(id+i)%uint64(len(vectors))]), Payload: payload}
			}
			_, err = client.Upsert(ctx, &qdrant.UpsertPoints{CollectionName: "written", Points: points, Wait: new(!c.queued)})
		}
		return err == nil, status.Code(err) == codes.ResourceExhausted
	}
}

func (c *caller) newIDs() (first uint64) { return lastID.Add(c.batch) - c.batch }

func (c *caller) call() { c.callWith(c.newIDs()) }

func (c *caller) callWith(firstID uint64) (answered bool) {
	made := call{due: time.Now(), firstID: firstID}
	ctx, cancel := context.WithTimeout(c.release.t.Context(), c.patience)
	defer cancel()
	made.answered, made.refused = c.send(ctx, made.firstID)
	made.ended = time.Now()
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.made = append(c.made, made)
	return made.answered
}

// insist repeats something until it succeeds, and waits a second in between, as Retry-After asks.
func (c *caller) insist(succeeds func() bool) {
	for !succeeds() && wait.Sleep(c.release.t.Context(), time.Second) == nil {
		continue
	}
}

// load sends new points, and repeats the call until it is answered.
func (c *caller) load() (firstID uint64) {
	firstID = c.newIDs()
	c.insist(func() bool { return c.callWith(firstID) })
	return firstID
}

// inTurn has some clients each do something again and again. stop waits for the last time.
func (r *release) inTurn(clients int, do func()) (stop func()) {
	ctx, cancel := context.WithCancel(r.t.Context())
	var running sync.WaitGroup
	r.t.Cleanup(running.Wait)
	for range clients {
		running.Go(func() {
			for ctx.Err() == nil {
				do()
			}
		})
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// atRandom calls at a mean rate whatever the answers are, as many users do. stop waits for the last calls.
func (c *caller) atRandom(rate float64) (stop func()) {
	ctx, cancel := context.WithCancel(c.release.t.Context())
	var running sync.WaitGroup
	c.release.t.Cleanup(running.Wait)
	running.Go(func() {
		for next := time.Now(); wait.Sleep(ctx, time.Until(next)) == nil && ctx.Err() == nil; {
			running.Go(c.call)
			next = next.Add(time.Duration(rand.ExpFloat64() / rate * float64(time.Second)))
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// capacity returns the answers a second that some patient clients get, each of which sends one call after another.
func (c *caller) capacity() float64 {
	const clients, warmUp, length = 16, time.Second, 5 * time.Second
	began := time.Now().Add(warmUp)
	stop := c.release.inTurn(clients, c.call)
	c.release.endure(warmUp + length)
	stop()
	return c.answersASecond(began, began.Add(length))
}

func (c *caller) those(chosen func(call) bool) []call {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return slices.DeleteFunc(slices.Clone(c.made), func(made call) bool { return !chosen(made) })
}

func (c *caller) answersASecond(from, to time.Time) float64 {
	answered := c.those(func(made call) bool { return made.answered && made.ended.After(from) && made.ended.Before(to) })
	return float64(len(answered)) / to.Sub(from).Seconds()
}

// share returns the part of the calls of some time that were answered.
func (c *caller) share(from, to time.Time) float64 {
	due := c.those(func(made call) bool { return made.due.After(from) && made.due.Before(to) })
	all := len(due)
	return float64(len(slices.DeleteFunc(due, func(made call) bool { return !made.answered }))) / float64(all)
}

// failsAfter returns for how long after some time calls began that failed.
func (c *caller) failsAfter(end time.Time) (longest time.Duration) {
	for _, made := range c.those(func(made call) bool { return !made.answered }) {
		longest = max(longest, made.due.Sub(end))
	}
	return longest
}

// describe says how the calls of some time have ended.
func (c *caller) describe(from, to time.Time) string {
	var refused, late, failed int
	times := []time.Duration{0}
	for _, made := range c.those(func(made call) bool { return made.due.After(from) && made.due.Before(to) }) {
		switch took := made.ended.Sub(made.due); {
		case made.answered:
			times = append(times, took)
		case made.refused:
			refused++
		case took >= c.patience:
			late++
		default:
			failed++
		}
	}
	return fmt.Sprintf("%d answered with a p95 of %.0f ms, %d refused, %d late, %d failed", len(times)-1, stat.LatencyOf(times).P95, refused, late, failed)
}
