// Package workload uses Qdrant as its users do: it creates collections, loads real vectors, searches with and without
// filters, updates and deletes points, and checks every answer against its own computation. Each step returns
// figures, or an error that names the wrong answer, so that tests and commands can use it.
//
// A step needs a client (Connect) and the name of a collection. It starts nothing, and restores what it changes
// unless its comment says otherwise.
package workload

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
)

// batch and streams are the optimum on two processors: larger batches and more streams only add latency.
const (
	batch   = 256
	streams = 2
)

// The payload of a word.
const (
	fieldWord   = "word"
	fieldLetter = "letter" // the first character, a keyword
	fieldLength = "length" // in characters
	fieldRank   = "rank"   // position in order of frequency, from 0; also the point's id
)

// Connect returns a client for the gRPC address target, host:port.
func Connect(target, apiKey string, encrypted *tls.Config) (*qdrant.Client, error) {
	host, portText, err := net.SplitHostPort(target)
	if err != nil {
		return nil, fmt.Errorf("reading target %q: %w", target, err)
	}
	port, err := strconv.Atoi(portText)
	if err != nil {
		return nil, fmt.Errorf("reading the port of target %q: %w", target, err)
	}
	config := &qdrant.Config{Host: host, Port: port, SkipCompatibilityCheck: true, UseTLS: encrypted != nil, TLSConfig: encrypted}
	if apiKey != "" {
		// Send the key as a header: APIKey logs a warning for each connection without TLS.
		config.Headers = map[string]string{"api-key": apiKey}
	}
	client, err := qdrant.NewClient(config)
	if err != nil {
		return nil, fmt.Errorf("connecting to %s: %w", target, err)
	}
	return client, nil
}

// Collection has the settings for creating a collection. A zero value means the server's default, which tests of
// those defaults need.
type Collection struct {
	Name             string
	Dim              uint64
	Distance         qdrant.Distance // Cosine
	Shards           uint32
	Replicas         uint32
	WriteConsistency uint32
	M                uint64
	EFConstruct      uint64
	// FullScanThresholdKB and IndexingThresholdKB are KiB of vectors in one segment. A small set never reaches the
	// defaults: the server then searches without a graph, is green, and has a meaningless recall of 1.
	FullScanThresholdKB uint64
	IndexingThresholdKB uint64
}

// Words returns the settings of a collection that always builds its graph. The graph is built after the words are
// loaded, see Index.
func Words(name string, shards, replicas uint32) Collection {
	return Collection{Name: name, Dim: wordvectors.Dim, Shards: shards, Replicas: replicas, FullScanThresholdKB: 10}
}

// Create creates a collection, and outlasts a slow consensus.
func Create(ctx context.Context, client *qdrant.Client, c Collection) error {
	request := &qdrant.CreateCollection{
		CollectionName: c.Name,
		VectorsConfig: qdrant.NewVectorsConfig(&qdrant.VectorParams{
			Size: c.Dim, Distance: cmp.Or(c.Distance, qdrant.Distance_Cosine),
		}),
		ShardNumber:            set(c.Shards),
		ReplicationFactor:      set(c.Replicas),
		WriteConsistencyFactor: set(c.WriteConsistency),
	}
	if c.M > 0 || c.EFConstruct > 0 || c.FullScanThresholdKB > 0 {
		request.HnswConfig = &qdrant.HnswConfigDiff{
			M: set(c.M), EfConstruct: set(c.EFConstruct), FullScanThreshold: set(c.FullScanThresholdKB),
		}
	}
	if c.IndexingThresholdKB > 0 {
		request.OptimizersConfig = &qdrant.OptimizersConfigDiff{IndexingThreshold: set(c.IndexingThresholdKB)}
	}
	err := client.CreateCollection(ctx, request)
	if consensusTimedOut(err) {
		err = awaitCreated(ctx, client, request)
	}
	if err != nil {
		return fmt.Errorf("creating collection %s: %w", c.Name, err)
	}
	return nil
}

// set returns nil for zero, which omits the setting from the request.
func set[T uint32 | uint64](value T) *T {
	if value == 0 {
		return nil
	}
	return &value
}

// Drop deletes a collection if it exists. It outlasts a slow consensus for about a minute.
func Drop(ctx context.Context, client *qdrant.Client, name string) error {
	const attempts = 6
	for attempt := 1; ; attempt++ {
		there, err := client.CollectionExists(ctx, name)
		if err == nil && there {
			err = client.DeleteCollection(ctx, name)
		}
		if err == nil {
			return nil
		}
		if attempt == attempts || !consensusTimedOut(err) {
			return fmt.Errorf("deleting collection %s: %w", name, err)
		}
	}
}

// CreatePayloadIndexes indexes the fields that filters use. Call it before Load: the graph gets its links for
// filtered searches when it is built.
func CreatePayloadIndexes(ctx context.Context, client *qdrant.Client, name string) error {
	for field, kind := range map[string]qdrant.FieldType{
		fieldLetter: qdrant.FieldType_FieldTypeKeyword,
		fieldLength: qdrant.FieldType_FieldTypeInteger,
		fieldRank:   qdrant.FieldType_FieldTypeInteger,
	} {
		_, err := client.CreateFieldIndex(ctx, &qdrant.CreateFieldIndexCollection{
			CollectionName: name, FieldName: field, FieldType: &kind, Wait: new(true),
		})
		if err != nil {
			return fmt.Errorf("indexing field %s of collection %s: %w", field, name, err)
		}
	}
	return nil
}

// Loaded is the result of Load.
type Loaded struct {
	Points   int
	Duration time.Duration
}

// PerSecond returns the number of acknowledged points per second.
func (l Loaded) PerSecond() float64 { return float64(l.Points) / l.Duration.Seconds() }

// Load writes a set of words, waits until the server has applied each batch, and then counts them on the server.
func Load(ctx context.Context, client *qdrant.Client, name string, words wordvectors.Set) (Loaded, error) {
	begin := time.Now()
	batches := make(chan []*qdrant.PointStruct)
	failed := make(chan error, streams)
	working, cancel := context.WithCancel(ctx)
	defer cancel()
	var writers sync.WaitGroup
	for range streams {
		writers.Go(func() {
			for points := range batches {
				if err := upsert(working, client, name, points); err != nil {
					failed <- err
					cancel()
					return
				}
			}
		})
	}
	points := pointsOf(words)
	for len(points) > 0 && working.Err() == nil {
		n := min(batch, len(points))
		select {
		case batches <- points[:n]:
			points = points[n:]
		case <-working.Done():
		}
	}
	close(batches)
	writers.Wait()
	select {
	case err := <-failed:
		return Loaded{}, err
	default:
	}
	if err := ctx.Err(); err != nil {
		return Loaded{}, fmt.Errorf("writing to collection %s: %w", name, err)
	}
	loaded := Loaded{Points: words.Len(), Duration: time.Since(begin)}
	return loaded, RequireCount(ctx, client, name, nil, words.Len())
}

func upsert(ctx context.Context, client *qdrant.Client, name string, points []*qdrant.PointStruct) error {
	answer, err := client.Upsert(ctx, &qdrant.UpsertPoints{CollectionName: name, Wait: new(true), Points: points})
	if err != nil {
		return fmt.Errorf("writing %d points to collection %s: %w", len(points), name, err)
	}
	return completed("writing to collection "+name, answer)
}

// completed returns an error unless the server has applied a write with wait=true.
func completed(act string, answer *qdrant.UpdateResult) error {
	if status := answer.GetStatus(); status != qdrant.UpdateStatus_Completed {
		return fmt.Errorf("%s: the server answered %s instead of Completed", act, status)
	}
	return nil
}

func pointsOf(words wordvectors.Set) []*qdrant.PointStruct {
	points := make([]*qdrant.PointStruct, words.Len())
	for i := range points {
		points[i] = &qdrant.PointStruct{
			Id:      qdrant.NewIDNum(uint64(words.Ranks[i])),
			Vectors: qdrant.NewVectorsDense(words.Vectors[i]),
			Payload: map[string]*qdrant.Value{
				fieldWord:   qdrant.NewValueString(words.Words[i]),
				fieldLetter: qdrant.NewValueString(letter(words.Words[i])),
				fieldLength: qdrant.NewValueInt(int64(length(words.Words[i]))),
				fieldRank:   qdrant.NewValueInt(int64(words.Ranks[i])),
			},
		}
	}
	return points
}

func letter(word string) string {
	first, _ := utf8.DecodeRuneInString(word)
	return string(first)
}

func length(word string) int { return utf8.RuneCountInString(word) }

// RequireCount returns an error unless the server counts want words that match the filter; a nil filter matches all
// words. Other points in the collection do not matter.
func RequireCount(ctx context.Context, client *qdrant.Client, name string, filter *qdrant.Filter, want int) error {
	if filter == nil {
		filter = &qdrant.Filter{Must: []*qdrant.Condition{qdrant.NewRange(fieldRank, &qdrant.Range{Gte: new(0.0)})}}
	}
	got, err := client.Count(ctx, &qdrant.CountPoints{CollectionName: name, Filter: filter, Exact: new(true)})
	if err != nil {
		return fmt.Errorf("counting the points of collection %s: %w", name, err)
	}
	if got != uint64(want) {
		return fmt.Errorf("counting the points of collection %s: the server has %d instead of %d", name, got, want)
	}
	return nil
}

// Indexed is the state of an indexed collection.
type Indexed struct {
	Points, Vectors, Segments int
	Duration                  time.Duration
}

// indexedShare is the share of points that must be in the graph. A few remain in segments that are too small for a
// graph.
const indexedShare = 0.99

// Index makes the server build the graph: it lowers the size from which a segment gets a graph, and waits. After the
// load, each graph is built once; with a low threshold from the beginning, growing segments would be indexed
// repeatedly.
func Index(ctx context.Context, client *qdrant.Client, name string) (Indexed, error) {
	if err := SetIndexingThreshold(ctx, client, name, 1); err != nil {
		return Indexed{}, err
	}
	return AwaitIndexed(ctx, client, name)
}

// SetIndexingThreshold sets the size from which a segment gets a graph, and does not wait for the optimizers.
func SetIndexingThreshold(ctx context.Context, client *qdrant.Client, name string, kib uint64) error {
	err := client.UpdateCollection(ctx, &qdrant.UpdateCollection{
		CollectionName: name, OptimizersConfig: &qdrant.OptimizersConfigDiff{IndexingThreshold: &kib},
	})
	if err != nil {
		return fmt.Errorf("setting the indexing threshold of collection %s to %d KiB: %w", name, kib, err)
	}
	return nil
}

// AwaitIndexed returns when a collection is green twice in a row and its vectors are in the graph. Green alone is not
// enough: the status changes several times after a load, and a collection that never builds a graph is green too.
func AwaitIndexed(ctx context.Context, client *qdrant.Client, name string) (Indexed, error) {
	return awaitGreen(ctx, client, name, indexedShare)
}

// AwaitOptimized returns when a collection is green twice in a row, with or without a graph.
func AwaitOptimized(ctx context.Context, client *qdrant.Client, name string) (Indexed, error) {
	return awaitGreen(ctx, client, name, 0)
}

// awaitGreen waits for two green answers in a row in which at least a share of the points is in the graph.
func awaitGreen(ctx context.Context, client *qdrant.Client, name string, share float64) (Indexed, error) {
	begin := time.Now()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	last := errors.New("no answer yet")
	for green := 0; ; {
		info, err := client.GetCollectionInfo(ctx, name)
		if err == nil {
			seen := Indexed{
				Points: int(info.GetPointsCount()), Vectors: int(info.GetIndexedVectorsCount()),
				Segments: int(info.GetSegmentsCount()), Duration: time.Since(begin),
			}
			last = fmt.Errorf("it is %s with %d of %d vectors indexed in %d segments", info.GetStatus(), seen.Vectors, seen.Points, seen.Segments)
			if info.GetStatus() == qdrant.CollectionStatus_Green && float64(seen.Vectors) >= share*float64(seen.Points) {
				green++
			} else {
				green = 0
			}
			if green == 2 {
				return seen, nil
			}
		} else if green = 0; status.Code(errors.Unwrap(err)) != codes.DeadlineExceeded {
			last = err // a timeout would hide the previous answer
		}
		select {
		case <-ctx.Done():
			return Indexed{}, fmt.Errorf("waiting for the index of collection %s: %w; last: %w", name, ctx.Err(), last)
		case <-ticker.C:
		}
	}
}
