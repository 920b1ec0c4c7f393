package vector_test

import (
	"context"
	"testing"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

const apiKey = "sesame"

// What the examples of a release use.
var (
	ctx    = context.Background()
	target string
	db     *vector.DB
)

func TestMain(m *testing.M) {
	qdranttest.Main(m, 1, qdranttest.Options{APIKey: apiKey}, func(c *qdranttest.Cluster) func() {
		var err error
		target = c.Target()
		db, err = vector.Connect(ctx, vector.Config{Target: target, APIKey: apiKey})
		check(err)
		return func() { check(db.Close()) }
	})
}

// library is a collection of the books on the shelf.
func library(name string, settings ...vector.Setting) *vector.Collection[Book] {
	check(db.DropCollection(ctx, name))
	books, err := vector.Open[Book](ctx, db, name, settings...)
	check(err)
	check(books.Upsert(ctx, shelf()...))
	return books
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
