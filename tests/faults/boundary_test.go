//go:build linux

package faults

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

// operation is one of the consensus that the proxy admits, with a request that succeeds.
type operation struct {
	call, method, path string
	usual              proto.Message
}

const ofCollection = "/collections/{collection_name}"

var (
	someVector = &qdrant.VectorParams{Size: 4, Distance: qdrant.Distance_Dot}
	creation   = operation{qdrant.Collections_Create_FullMethodName, "PUT", ofCollection, &qdrant.CreateCollection{
		ShardNumber: new(uint32(1)), VectorsConfig: qdrant.NewVectorsConfigMap(map[string]*qdrant.VectorParams{"": someVector, "v": someVector}),
	}}
	keyCreation = operation{qdrant.Collections_CreateShardKey_FullMethodName, "PUT", ofCollection + "/shards", &qdrant.CreateShardKeyRequest{
		Request: &qdrant.CreateShardKey{ShardKey: qdrant.NewShardKey("later")},
	}}
	collectionDeletion = operation{qdrant.Collections_Delete_FullMethodName, "DELETE", ofCollection, &qdrant.DeleteCollection{}}
	operations         = []operation{
		creation, keyCreation, collectionDeletion,
		{qdrant.Collections_Update_FullMethodName, "PATCH", ofCollection, &qdrant.UpdateCollection{}},
		{qdrant.Collections_UpdateAliases_FullMethodName, "POST", "/collections/aliases", &qdrant.ChangeAliases{}},
		{qdrant.Collections_DeleteShardKey_FullMethodName, "POST", ofCollection + "/shards/delete", &qdrant.DeleteShardKeyRequest{
			Request: &qdrant.DeleteShardKey{ShardKey: qdrant.NewShardKey("first")},
		}},
		{qdrant.Points_CreateFieldIndex_FullMethodName, "PUT", ofCollection + "/index", &qdrant.CreateFieldIndexCollection{
			FieldName: "f", FieldIndexParams: qdrant.NewPayloadIndexParamsKeyword(&qdrant.KeywordIndexParams{}),
		}},
		{qdrant.Points_DeleteFieldIndex_FullMethodName, "DELETE", ofCollection + "/index/{field_name}", &qdrant.DeleteFieldIndexCollection{FieldName: "f"}},
		{qdrant.Points_CreateVectorName_FullMethodName, "PUT", ofCollection + "/vectors/{vector_name}", &qdrant.CreateVectorNameRequest{
			VectorName: "w", VectorConfig: &qdrant.CreateVectorNameRequest_SparseConfig{SparseConfig: &qdrant.SparseVectorCreationConfig{}},
		}},
		{qdrant.Points_DeleteVectorName_FullMethodName, "DELETE", ofCollection + "/vectors/{vector_name}", &qdrant.DeleteVectorNameRequest{VectorName: "v"}},
	}
)

// boundaryCase is an operation with some changes.
type boundaryCase struct {
	operation
	changes []change
	grpc    bool
}

func (c boundaryCase) String() string {
	text := map[bool]string{true: c.call, false: c.method + " " + c.path}[c.grpc]
	for _, change := range c.changes {
		text += " " + change.name
	}
	return text
}

func (c boundaryCase) request(collection string) proto.Message {
	request := proto.Clone(c.usual).ProtoReflect()
	if name := request.Descriptor().Fields().ByName("collection_name"); name != nil {
		request.Set(name, protoreflect.ValueOf(collection))
	}
	for _, change := range c.changes {
		change.apply(request)
	}
	return request.Interface()
}

// boundaryCases has each change alone, and a tenth as many random pairs, over both protocols and in a random order.
func boundaryCases(random *rand.Rand) (cases []boundaryCase) {
	for _, o := range operations {
		changes := changesOf(o.usual.ProtoReflect().Descriptor())
		for i, one := range changes {
			cases = append(cases, boundaryCase{o, []change{one}, false}, boundaryCase{o, []change{one}, true})
			if i%5 == 0 {
				cases = append(cases, boundaryCase{o, []change{changes[random.IntN(len(changes))], changes[random.IntN(len(changes))]}, i%2 == 0})
			}
		}
	}
	random.Shuffle(len(cases), func(i, j int) { cases[i], cases[j] = cases[j], cases[i] })
	return cases
}

// knownToStop names the fields that stop a plain server. The short form sends all their values, and some of the others.
var knownToStop = []string{"wal_config", "default_segment_number", "depth=", "NaN"}

// TestNoRequestStopsTheConsensus sends every operation of the consensus that the proxy admits, with boundary values in each field.
// After each, the consensus must apply the next one, and the server must start again with what it has accepted. FAULTS_SEED
// chooses the order and the pairs.
func TestNoRequestStopsTheConsensus(t *testing.T) {
	cases := boundaryCases(rand.New(rand.NewPCG(seedOf(t), 0)))
	if testing.Short() {
		cases = append(cases[:40:40], slices.DeleteFunc(cases[40:], func(c boundaryCase) bool {
			named := c.call == creation.call && strings.HasPrefix(c.changes[0].name, "collection_name")
			return !named && !slices.ContainsFunc(knownToStop, func(field string) bool { return strings.Contains(c.changes[0].name, field) })
		})...)
	}
	b := startBoundary(t)
	for batch := range slices.Chunk(cases, 60) {
		for _, c := range batch {
			b.try(c)
		}
		b.restart(batch)
	}
	t.Logf("of %d requests, %d over REST and %d over gRPC were accepted", len(cases), b.accepted[false], b.accepted[true])
	assert.Greater(t, min(b.accepted[false], b.accepted[true]), len(cases)/10, "the server must look beyond the form of the requests")
}

type boundary struct {
	*pod
	url        string
	connection *grpc.ClientConn
	accepted   map[bool]int
	made       int
}

func startBoundary(t *testing.T) *boundary {
	r := startRelease(t, setup{peers: 1, production: true, withoutTend: true, essential: true})
	entrance := r.startProxies()[0]
	connection, err := grpc.NewClient(entrance.ip+":6334", grpc.WithTransportCredentials(insecure.NewCredentials()))
	require.NoError(t, err)
	t.Cleanup(func() { _ = connection.Close() })
	b := &boundary{pod: r.pods[0], url: entrance.url(), connection: connection, accepted: map[bool]int{}}
	require.NoError(t, syscall.Mount("", b.path("storage"), "", syscall.MS_REMOUNT, "size=2g"))
	b.prepare()
	return b
}

// prepare limits the server's memory, so that a fault cannot take that of the machine.
func (b *boundary) prepare() {
	require.NoError(b.t, unix.Prlimit(b.serverPID(), unix.RLIMIT_DATA, &unix.Rlimit{Cur: 8 << 30, Max: 8 << 30}, nil))
	b.must(creation, "docs")
}

func (b *boundary) send(c boundaryCase, request proto.Message) error {
	ctx, cancel := context.WithTimeout(b.t.Context(), time.Minute)
	defer cancel()
	if c.grpc {
		return b.connection.Invoke(metadata.AppendToOutgoingContext(ctx, "api-key", apiKey), c.call, request, &emptypb.Empty{})
	}
	path, body := overREST(c.path, request)
	text, err := json.Marshal(body)
	if err != nil { // JSON has no NaN
		return err
	}
	answer, err := resttest.Send(ctx, b.release.http, apiKey, c.method, b.url+path, bytes.NewReader(text), "Content-Type", "application/json")
	if err == nil && answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %.300s", answer.Status, answer.Text)
	}
	return err
}

func (b *boundary) usually(o operation, collection string, changes ...change) error {
	c := boundaryCase{o, changes, true}
	return b.send(c, c.request(collection))
}

func (b *boundary) must(o operation, collection string, changes ...change) {
	require.NoError(b.t, b.usually(o, collection, changes...), o.call)
}

var (
	withKeys = change{apply: func(m protoreflect.Message) {
		m.Interface().(*qdrant.CreateCollection).ShardingMethod = qdrant.ShardingMethod_Custom.Enum()
	}}
	firstKey = change{apply: func(m protoreflect.Message) {
		m.Interface().(*qdrant.CreateShardKeyRequest).Request.ShardKey = qdrant.NewShardKey("first")
	}}
)

// try gives each case a collection of its own. A shard key follows, because some values are first used by a new shard.
func (b *boundary) try(c boundaryCase) {
	b.made++
	collection := fmt.Sprint("case-", b.made)
	if c.call != creation.call {
		b.must(creation, collection, withKeys)
		b.must(keyCreation, collection, firstKey)
	}
	err := b.send(c, c.request(collection))
	if err == nil {
		b.accepted[c.grpc]++
		_ = b.usually(keyCreation, collection)
	}
	require.NoError(b.t, b.usually(collectionDeletion, "none"), "the next operation after %s, which got: %.300v", c, err)
}

// restart then deletes all collections, because a name can be too long for that alone.
func (b *boundary) restart(since []boundaryCase) {
	b.killServer()
	b.startServer()
	poll.Eventually(b.t, "the server's start", func(ctx context.Context) error {
		require.True(b.t, b.server.Running(), "the server does not start after one of %s", since)
		view, err := b.Cluster(ctx)
		if err == nil && view.Raft.Leader == 0 {
			return fmt.Errorf("it does not lead: %+v", view.Raft)
		}
		return err
	})
	require.NotContains(b.t, b.log("qdrant"), "the server has failed to start", "after one of %s", since)
	names, err := b.Collections(b.t.Context())
	require.NoError(b.t, err)
	for _, name := range names {
		require.NoError(b.t, b.DeleteCollection(b.t.Context(), name))
	}
	b.prepare()
}
