package clusterapi

import (
	"context"
	"fmt"
	"net/http"
)

// Hit is a point that a query found.
type Hit struct {
	Point
	Score float64 `json:"score"`
}

// Hits is the answer to a query.
type Hits struct {
	Points []Hit `json:"points"`
}

// Query sends a request of the query API.
func (c *Client) Query(ctx context.Context, collection string, request Object) ([]Hit, error) {
	hits, err := result[Hits](ctx, c, "searching collection "+collection, http.MethodPost, collectionPath(collection, "points", "query"), request)
	return hits.Points, err
}

// QueryBatch sends several queries in one request, and returns an answer for each.
func (c *Client) QueryBatch(ctx context.Context, collection string, requests []Object) ([]Hits, error) {
	act := "searching collection " + collection
	answers, err := result[[]Hits](ctx, c, act, http.MethodPost, collectionPath(collection, "points", "query", "batch"), Object{"searches": requests})
	if err == nil && len(answers) != len(requests) {
		err = fmt.Errorf("%s at %s: %d answers to %d queries", act, c.base, len(answers), len(requests))
	}
	return answers, err
}

// Description has the estimated numbers of a collection, and its whole configuration.
type Description struct {
	Points int `json:"points_count"`
	// Indexed counts the vectors in graphs, and the sparse ones.
	Indexed  int               `json:"indexed_vectors_count"`
	Segments int               `json:"segments_count"`
	Queue    UpdateQueue       `json:"update_queue"`
	Config   Object            `json:"config"`
	Schema   map[string]Object `json:"payload_schema"`
}

// Indexes returns the schema of each payload index by its field, as a request takes it.
func (d Description) Indexes() Object {
	indexes := Object{}
	for field, index := range d.Schema {
		indexes[field] = index["params"]
		if index["params"] == nil {
			indexes[field] = index["data_type"]
		}
	}
	return indexes
}

// Describe returns the description of a collection.
func (c *Client) Describe(ctx context.Context, name string) (Description, error) {
	return result[Description](ctx, c, "reading collection "+name, http.MethodGet, collectionPath(name), nil)
}
