package command

import (
	"context"
	"maps"
	"slices"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/internal/vectorconfig"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// document is a point of any collection: it has no vector of its own in the schema, so that every name, size and
// distance fits. (A vector.Point asks for an unnamed vector that is compared by cosine.)
type document struct {
	ID      vector.ID      `vector:",id"`
	Vectors map[string]any `vector:",vectors"`
	Payload map[string]any `vector:",payload"`
}

// openToRead opens a collection without changing it.
func openToRead(ctx context.Context, db *vector.DB, name string) (*vector.Collection[document], vector.Info, error) {
	c, err := vector.Open[document](ctx, db, name, vector.ReadOnly())
	if err != nil {
		return nil, vector.Info{}, err
	}
	info, err := c.Info(ctx)
	return c, info, err
}

// chooseVector returns the value of --vector-name, or else the unnamed or the only dense vector.
func chooseVector(collection string, info *qdrant.CollectionInfo, given string) (string, error) {
	vectors := vectorconfig.Dense(info)
	if _, unnamed := vectors[""]; given != "" || unnamed || len(vectors) == 0 {
		return given, nil
	}
	if len(vectors) > 1 {
		return "", commandline.Usage("collection %s has no unnamed vector: name one of %s with --vector-name", collection, quoted(vectors))
	}
	return slices.Collect(maps.Keys(vectors))[0], nil
}
