package ledger

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

// Transport carries the requests of the stream: GRPC or REST. Several ledgers can share one, and its owner closes it.
// turn chooses the target.
type Transport interface {
	write(ctx context.Context, turn int, collection string, write pointWrite) error
	// search returns the ids of the nearest points.
	search(ctx context.Context, turn int, collection string, vector []float32) ([]uint64, error)
}

// searchLimit is the number of points that a search asks for.
const searchLimit uint64 = 3

// GRPC sends to its clients in turn. With DB.Raw of client/vector, it has the retries and keepalives of the Go client.
type GRPC []*qdrant.Client

func (g GRPC) write(ctx context.Context, turn int, collection string, write pointWrite) error {
	return write.send(ctx, g[turn%len(g)], collection)
}

func (g GRPC) search(ctx context.Context, turn int, collection string, vector []float32) ([]uint64, error) {
	request := &qdrant.QueryPoints{CollectionName: collection, Query: qdrant.NewQueryDense(vector), Limit: new(searchLimit)}
	hits, err := g[turn%len(g)].Query(ctx, request)
	if err != nil {
		return nil, err
	}
	var ids []uint64
	for _, hit := range hits {
		ids = append(ids, hit.GetId().GetNum())
	}
	return ids, nil
}

// REST sends to its URLs in turn.
type REST struct {
	URLs   []string
	APIKey string
	// Client is usually a Pool.
	Client *http.Client
	// Query replaces "wait=true" in the writes, for example to add an ordering.
	Query string
	// ShardKey is that of all requests, if the collection has shard keys.
	ShardKey string
}

// Pool returns a client that keeps its HTTP/1.1 connections open, and opens another one when all are busy. config is
// for URLs with https.
func Pool(config *tls.Config) *http.Client {
	// Go's default of two would close most connections after each stall.
	const idleConnections = 100
	return &http.Client{Transport: &http.Transport{TLSClientConfig: config.Clone(), MaxIdleConnsPerHost: idleConnections}}
}

func (r REST) write(ctx context.Context, turn int, collection string, write pointWrite) error {
	ids := []uint64{write.id}
	switch write.operation {
	case upsert:
		point := clusterapi.Object{"id": write.id, "vector": write.vector, "payload": write.payload}
		return r.update(ctx, turn, http.MethodPut, collection+"/points", clusterapi.Object{"points": []clusterapi.Object{point}})
	case setPayload:
		return r.update(ctx, turn, http.MethodPost, collection+"/points/payload", clusterapi.Object{"points": ids, "payload": write.payload})
	default:
		return r.update(ctx, turn, http.MethodPost, collection+"/points/delete", clusterapi.Object{"points": ids})
	}
}

func (r REST) search(ctx context.Context, turn int, collection string, vector []float32) ([]uint64, error) {
	var answer struct {
		Result struct{ Points []clusterapi.Point }
	}
	err := r.call(ctx, turn, http.MethodPost, collection+"/points/query", clusterapi.Object{"query": vector, "limit": searchLimit}, &answer)
	if err != nil {
		return nil, err
	}
	var ids []uint64
	for _, hit := range answer.Result.Points {
		ids = append(ids, hit.ID.Num)
	}
	return ids, nil
}

// update returns an error unless the server has promised to keep a change of points.
func (r REST) update(ctx context.Context, turn int, method, route string, request clusterapi.Object) error {
	var answer struct{ Result struct{ Status string } }
	if err := r.call(ctx, turn, method, route+"?"+cmp.Or(r.Query, "wait=true"), request, &answer); err != nil {
		return err
	}
	if status := answer.Result.Status; status != "completed" && status != "acknowledged" {
		return fmt.Errorf("%s %s was answered with the status %q", method, route, status)
	}
	return nil
}

// call sends a request to a route below /collections, and decodes the answer.
func (r REST) call(ctx context.Context, turn int, method, route string, request clusterapi.Object, answer any) error {
	if r.ShardKey != "" {
		request["shard_key"] = r.ShardKey
	}
	body, err := json.Marshal(request)
	if err != nil {
		return fmt.Errorf("encoding %s %s: %w", method, route, err)
	}
	url := r.URLs[turn%len(r.URLs)] + "/collections/" + route
	got, err := resttest.Send(ctx, r.Client, r.APIKey, method, url, bytes.NewReader(body), "Content-Type", "application/json")
	if err != nil {
		return err
	}
	if got.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %s was answered with %d %s", method, route, got.StatusCode, got.Text)
	}
	if err := json.Unmarshal([]byte(got.Text), answer); err != nil {
		return fmt.Errorf("decoding the answer to %s %s: %w", method, route, err)
	}
	return nil
}
