//go:build linux

package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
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

// This file has clients that never repeat a call. They write to the collection "written", and search "searched".

const loadDimensions = 384

// calls describes them.
type calls struct {
	grpc, search bool
	// batch is the number of points of a write.
	batch    uint64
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
	send    func(ctx context.Context, id uint64) (answered, refused bool)
	mutex   sync.Mutex
	made    []call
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

func (r *release) newCaller(c calls, hosts []string) *caller {
	result := &caller{calls: c, release: r}
	result.send = result.overREST(hosts)
	if c.grpc {
		result.send = result.overGRPC(hosts)
	}
	return result
}

func (c *caller) overREST(hosts []string) func(context.Context, uint64) (bool, bool) {
	transport := c.release.http.Transport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = 4096
	c.release.t.Cleanup(transport.CloseIdleConnections)
	client := &http.Client{Transport: transport}
	_, texts := loadVectors()
	return func(ctx context.Context, id uint64) (bool, bool) {
		method, path, body := http.MethodPost, "searched/points/query", `{"query":`+texts[id%uint64(len(texts))]+`}`
		if !c.search {
			points := make([]string, c.batch)
			for i := range c.batch {
				points[i] = fmt.Sprintf(`{"id":%d,"vector":%s}`, id+i, texts[(id+i)%uint64(len(texts))])
			}
			method, path, body = http.MethodPut, "written/points?wait=true", `{"points":[`+strings.Join(points, ",")+`]}`
		}
		url := c.release.scheme() + "://" + hosts[rand.N(len(hosts))] + ":6333/collections/" + path
		answer, err := resttest.Send(ctx, client, c.key, method, url, strings.NewReader(body), "Content-Type", "application/json")
		return err == nil && answer.StatusCode == http.StatusOK, err == nil && answer.StatusCode == http.StatusTooManyRequests
	}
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
	return func(ctx context.Context, id uint64) (bool, bool) {
		ctx, client := metadata.AppendToOutgoingContext(ctx, "api-key", c.key), clients[rand.N(len(clients))]
		var err error
		if c.search {
			_, err = client.Query(ctx, &qdrant.QueryPoints{CollectionName: "searched", Query: qdrant.NewQueryDense(vectors[id%uint64(len(vectors))])})
		} else {
			points := make([]*qdrant.PointStruct, c.batch)
			for i := range c.batch {
				points[i] = &qdrant.PointStruct{Id: qdrant.NewIDNum(id + i), Vectors: qdrant.NewVectorsDense(vectors[(id+i)%uint64(len(vectors))])}
			}
			_, err = client.Upsert(ctx, &qdrant.UpsertPoints{CollectionName: "written", Points: points, Wait: new(true)})
		}
		return err == nil, status.Code(err) == codes.ResourceExhausted
	}
}

func (c *caller) call() {
	made := call{due: time.Now(), firstID: lastID.Add(c.batch) - c.batch}
	ctx, cancel := context.WithTimeout(c.release.t.Context(), c.patience)
	defer cancel()
	made.answered, made.refused = c.send(ctx, made.firstID)
	made.ended = time.Now()
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.made = append(c.made, made)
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
	var running sync.WaitGroup
	for range clients {
		running.Go(func() {
			for time.Since(began) < length {
				c.call()
			}
		})
	}
	running.Wait()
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
