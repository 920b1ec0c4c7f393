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

// Description has the estimated number of points of a collection, and its whole configuration.
type Description struct {
	Points int    `json:"points_count"`
	Config Object `json:"config"`
}

// Describe returns the description of a collection.
func (c *Client) Describe(ctx context.Context, name string) (Description, error) {
	return result[Description](ctx, c, "reading collection "+name, http.MethodGet, collectionPath(name), nil)
}
