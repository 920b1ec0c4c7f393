package command

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// The steps of docs/operations/change-shards.md.
func TestChangingTheNumberOfShards(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIP: slow; run: make test-all")
	}
	s := startServer(t)
	s.rest("PUT", "/collections/products_v1?timeout=120", `{"vectors": {"size": 2, "distance": "Euclid"}, "shard_number": 2,
		"metadata": {"team": "shop", "shepherd-alias-v1-products": "products_v1"}}`)
	s.rest("PUT", "/collections/products_v1/index?wait=true", `{"field_name": "brand", "field_schema": "keyword"}`)
	write := func(collection string, from, to int) {
		var points []string
		for id := from; id < to; id++ {
			points = append(points, fmt.Sprintf(`{"id": %d, "vector": [%d, %d], "payload": {"brand": "b%d"}}`, id, id*id%311, id, id%7))
		}
		s.rest("PUT", "/collections/"+collection+"/points?wait=true", `{"points": [`+strings.Join(points, ",")+`]}`)
	}
	points := func(collection string) any {
		return s.rest("POST", "/collections/"+collection+"/points/scroll", `{"limit": 1000, "with_vector": true}`)["points"]
	}
	write("products_v1", 0, 300)
	s.line("promote products_v1 --alias products")
	before := points("products")

	s.line("copy products_v1 products_v2 --shards 3")
	assert.Contains(t, s.line("copy products_v1 products_v2 --shards 4"), "--shards only counts when it is created")
	s.refuses("promote products_v2 --alias products --points 301", "FAIL +count")
	assert.Len(t, s.rest("GET", "/collections/products/cluster", "")["local_shards"], 2)
	s.line("promote products_v2 --alias products --points 300")

	assert.Len(t, s.rest("GET", "/collections/products/cluster", "")["local_shards"], 3)
	assert.Equal(t, before, points("products"))
	info := s.rest("GET", "/collections/products", "")
	assert.Contains(t, info["payload_schema"], "brand")
	assert.Contains(t, fmt.Sprint(info["config"]), "metadata:map[team:shop]")
	// A point in the wrong shard would exist twice after this.
	write("products", 0, 301)
	assert.EqualValues(t, "301", s.rest("POST", "/collections/products/points/count", `{"exact": true}`)["count"])

	s.line("rollback --alias products")
	assert.Equal(t, before, points("products"))

	// Without an alias, the copy takes the name of the collection.
	s.line("verify products_v2 --points 301")
	s.rest("DELETE", "/collections/products_v1", "")
	s.line("promote products_v2 --alias products_v1")
	assert.Len(t, points("products_v1"), 301)
}
