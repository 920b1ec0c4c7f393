package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/qdrant-shepherd/shepherd/client/internal/metadata"
	"github.com/qdrant-shepherd/shepherd/client/internal/newapi"
	"github.com/qdrant-shepherd/shepherd/client/internal/placement"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// definition is what it takes to create a collection again. Its requests name no collection.
type definition struct {
	Collection message[qdrant.CreateCollection]             `json:"collection"`
	Indexes    []message[qdrant.CreateFieldIndexCollection] `json:"payload_indexes,omitempty"`
	ShardKeys  []message[qdrant.CreateShardKey]             `json:"shard_keys,omitempty"`
	FanOut     fanOut                                       `json:"read_fan_out,omitzero"`
	// Unknown names the settings that the requests may lack.
	Unknown []string `json:"unknown_settings,omitempty"`
	// nameless names the settings that the requests have only by number, so that JSON cannot hold them.
	nameless []string
	// serverQuantization is true if nothing says whether the collection is quantized, so that the server's default
	// applies. Otherwise a request without quantization means none, as it does in an export.
	serverQuantization bool
}

// message is a request of the gRPC API in protobuf's JSON.
type message[M any] struct{ request *M }

func (m message[M]) MarshalJSON() ([]byte, error) {
	return protojson.MarshalOptions{UseProtoNames: true}.Marshal(newapi.Named(any(m.request).(proto.Message)))
}

func (m *message[M]) UnmarshalJSON(text []byte) error {
	m.request = new(M)
	return newapi.UnmarshalJSON(text, any(m.request).(proto.Message))
}

func readDefinition(ctx context.Context, db *vector.DB, name string, info *qdrant.CollectionInfo) (d definition, err error) {
	version, err := serverVersion(ctx, db)
	if err != nil {
		return d, err
	}
	d.Collection.request, d.FanOut = creationOf(info, version), fanOutOf(info)
	d.Unknown, d.nameless = unknownSettings(info)
	for _, field := range slices.Sorted(maps.Keys(info.GetPayloadSchema())) {
		index := info.GetPayloadSchema()[field]
		// The kinds of indexes in requests have the same names as those in responses, with a prefix.
		kind, known := qdrant.FieldType_value["FieldType"+index.GetDataType().String()]
		if !known {
			return d, fmt.Errorf("the index of field %s of collection %s has the unknown kind %s; use a newer vector", field, name, index.GetDataType())
		}
		d.Indexes = append(d.Indexes, message[qdrant.CreateFieldIndexCollection]{&qdrant.CreateFieldIndexCollection{
			FieldName: field, FieldType: new(qdrant.FieldType(kind)), FieldIndexParams: index.GetParams(),
		}})
	}
	if hasShardKeys(info) {
		err = d.readShardKeys(ctx, db, name)
	}
	return d, err
}

// serverVersion returns "" for an old server that does not tell it.
func serverVersion(ctx context.Context, db *vector.DB) (string, error) {
	about, err := db.Raw().HealthCheck(ctx)
	if err != nil && !db.OldServer() {
		return "", fmt.Errorf("asking the server for its version: %w", err)
	}
	return about.GetVersion(), nil
}

// olderRescoring is how servers rescore that have no setting for it. Those that have one describe their default as none.
const olderRescoring = "by_segment"

// creationOf returns the request that creates a collection with the same settings as one on a server of that version.
func creationOf(info *qdrant.CollectionInfo, version string) *qdrant.CreateCollection {
	config := proto.CloneOf(info.GetConfig())
	params := config.GetParams()
	request := &qdrant.CreateCollection{
		VectorsConfig: params.GetVectorsConfig(), SparseVectorsConfig: params.GetSparseVectorsConfig(), ShardingMethod: params.ShardingMethod,
		ShardNumber: new(params.GetShardNumber()), ReplicationFactor: params.ReplicationFactor, WriteConsistencyFactor: params.WriteConsistencyFactor,
		HnswConfig: config.GetHnswConfig(), OptimizersConfig: config.GetOptimizerConfig(),
		WalConfig: config.GetWalConfig(), QuantizationConfig: config.GetQuantizationConfig(), StrictModeConfig: config.GetStrictModeConfig(),
		Metadata: config.GetMetadata(),
	}
	if newapi.Rescoring.Supported(version) != nil {
		newapi.Rescoring.Set(request, olderRescoring)
	}
	newapi.Rescoring.Copy(request, config)
	newapi.IDMemory.Copy(request, params)
	removeShepherdMarks(request)
	for _, key := range []string{metadata.Migration, metadata.Copy, metadata.CopyVerified, metadata.CopyPromoted} {
		delete(request.Metadata, key)
	}
	if !vector.DeferredSince(info).IsZero() { // by a load, which will not restore the index of a copy
		setOptimizerThreads(request, nil)
		delete(request.Metadata, metadata.Deferral)
	}
	placement.SetPayload(request, placement.OfPayload(params))
	return request
}

// setOptimizerThreads replaces max_optimization_threads; nil leaves it to the server. A description also has the number
// in a deprecated field, which the server prefers in a request.
func setOptimizerThreads(request *qdrant.CreateCollection, threads *qdrant.MaxOptimizationThreads) {
	if optimizers := request.GetOptimizersConfig(); optimizers != nil {
		optimizers.MaxOptimizationThreads = threads
		optimizers.DeprecatedMaxOptimizationThreads = nil
	}
}

func (d *definition) readShardKeys(ctx context.Context, db *vector.DB, name string) error {
	cluster, err := db.Raw().GetCollectionsClient().CollectionClusterInfo(ctx, &qdrant.CollectionClusterInfoRequest{CollectionName: name})
	if err != nil {
		return fmt.Errorf("reading the shard keys of collection %s: %w", name, err)
	}
	shards := map[uint32]*qdrant.ShardKey{}
	for _, shard := range cluster.GetLocalShards() {
		shards[shard.GetShardId()] = shard.GetShardKey()
	}
	for _, shard := range cluster.GetRemoteShards() {
		shards[shard.GetShardId()] = shard.GetShardKey()
	}
	requests := map[any]*qdrant.CreateShardKey{}
	for _, id := range slices.Sorted(maps.Keys(shards)) {
		key := valueOfKey(shards[id])
		if requests[key] == nil {
			requests[key] = &qdrant.CreateShardKey{ShardKey: shards[id], ShardsNumber: new(uint32)}
			d.ShardKeys = append(d.ShardKeys, message[qdrant.CreateShardKey]{requests[key]})
		}
		*requests[key].ShardsNumber++
	}
	return nil
}

func valueOfKey(key *qdrant.ShardKey) any {
	if number, is := key.GetKey().(*qdrant.ShardKey_Number); is {
		return number.Number
	}
	return key.GetKeyword()
}

// keys returns the shard keys, or one nil for a collection without them.
func (d definition) keys() (keys []any) {
	if d.Collection.request.GetShardingMethod() != qdrant.ShardingMethod_Custom {
		return []any{nil}
	}
	for _, key := range d.ShardKeys {
		keys = append(keys, valueOfKey(key.request.GetShardKey()))
	}
	return keys
}

// dense returns the dense vectors by name, for setDense.
func (d definition) dense() map[string]*qdrant.VectorParams {
	config := d.Collection.request.GetVectorsConfig()
	vectors := map[string]*qdrant.VectorParams{}
	maps.Copy(vectors, config.GetParamsMap().GetMap())
	if config.GetParams() != nil {
		vectors[""] = config.GetParams()
	}
	return vectors
}

func (d definition) setDense(vectors map[string]*qdrant.VectorParams) {
	d.Collection.request.VectorsConfig = qdrant.NewVectorsConfigMap(vectors)
	if len(vectors) == 1 && vectors[""] != nil {
		d.Collection.request.VectorsConfig = qdrant.NewVectorsConfig(vectors[""])
	}
}

// setShards changes the numbers that are not 0.
func (d definition) setShards(shards, replicas, consistency int) {
	r := d.Collection.request
	for field, n := range map[**uint32]int{&r.ShardNumber: shards, &r.ReplicationFactor: replicas, &r.WriteConsistencyFactor: consistency} {
		if n > 0 {
			*field = new(uint32(min(n, math.MaxInt32)))
		}
	}
	for _, key := range d.ShardKeys {
		if shards > 0 {
			key.request.ShardsNumber = nil
		}
	}
}

// model returns the name of a vector's embedding model, or "".
func (d definition) model(vector string) string {
	return d.Collection.request.GetMetadata()[metadata.Key(metadata.Model, vector)].GetStructValue().GetFields()["name"].GetStringValue()
}

var vectorRecords = []string{metadata.Tuning, metadata.Model, metadata.Metric}

// rename gives a dense vector and its records another name.
func (d definition) rename(from, to string) {
	vectors := d.dense()
	records := d.Collection.request.GetMetadata()
	if vectors[from] == nil || vectors[to] != nil {
		return
	}
	vectors[to] = vectors[from]
	delete(vectors, from)
	d.setDense(vectors)
	for _, kind := range vectorRecords {
		if record := records[metadata.Key(kind, from)]; record != nil {
			records[metadata.Key(kind, to)] = record
			delete(records, metadata.Key(kind, from))
		}
	}
}

// resize prepares a vector for another model. What was recorded about it no longer holds.
func (d definition) resize(name string, dimension int) {
	vectors := d.dense()
	vectors[name] = cmp.Or(vectors[name], &qdrant.VectorParams{Distance: qdrant.Distance_Cosine})
	vectors[name].Size = uint64(dimension)
	d.setDense(vectors)
	for _, kind := range vectorRecords {
		delete(d.Collection.request.GetMetadata(), metadata.Key(kind, name))
	}
}

// create also succeeds if another process, which loads another slice, has created the collection meanwhile.
func (d definition) create(ctx context.Context, db *vector.DB, name string) error {
	settings := []vector.Setting{vector.RawSetting(func(request *qdrant.CreateCollection) {
		proto.Reset(request)
		proto.Merge(request, d.Collection.request)
		request.CollectionName = name
	})}
	if !d.serverQuantization && d.Collection.request.GetQuantizationConfig() == nil {
		settings = append(settings, vector.Quantized(vector.NoQuantization()))
	}
	c, err := vector.Open[document](ctx, db, name, settings...)
	if err != nil {
		return err
	}
	return d.FanOut.set(ctx, db, c)
}

// complete adds the shard keys and the payload indexes.
func (d definition) complete(ctx context.Context, db *vector.DB, c *vector.Collection[document]) error {
	name := c.Name()
	// The next run would find the collection, and leave it as it is.
	const incomplete = "%w; collection %s is incomplete: delete it before you try again"
	for _, key := range d.ShardKeys {
		shards := cmp.Or(key.request.GetShardsNumber(), d.Collection.request.GetShardNumber(), 1)
		if err := c.CreateShardKey(ctx, valueOfKey(key.request.GetShardKey()), vector.Shards(int(shards))); err != nil && !errors.Is(err, vector.ErrExists) {
			return fmt.Errorf(incomplete, err, name)
		}
	}
	for _, index := range d.Indexes {
		if err := createIndex(ctx, db, name, index.request); err != nil {
			return fmt.Errorf(incomplete, err, name)
		}
	}
	return nil
}

func createIndex(ctx context.Context, db *vector.DB, collection string, request *qdrant.CreateFieldIndexCollection) error {
	request.CollectionName = collection
	request.Wait = new(true)
	if _, err := db.Raw().CreateFieldIndex(ctx, request); err != nil {
		return fmt.Errorf("indexing field %s of collection %s: %w", request.GetFieldName(), collection, err)
	}
	return nil
}
