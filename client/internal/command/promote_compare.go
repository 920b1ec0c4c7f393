package command

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/internal/vectorconfig"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// schema is what the requests of applications rely on.
type schema struct {
	info vector.Info
	// shardKeys has one nil for a collection without them.
	shardKeys []any
	// sample has the payloads of the first points, unless reading them needs a tenant.
	sample []document
}

func readSchema(ctx context.Context, db *vector.DB, name string) (schema, error) {
	c, info, err := openToRead(ctx, db, name)
	if err != nil {
		return schema{}, err
	}
	var page vector.Page[document]
	if !strictmode.RequiresTenant(info.Raw) {
		page, err = c.Page(ctx, vector.Filter{}, vector.PageSize(readableAtOnce(200, info)), vector.WithoutVectors())
	}
	if err != nil || !hasShardKeys(info.Raw) {
		return schema{info, []any{nil}, page.Documents}, err
	}
	keys, err := c.ShardKeys(ctx)
	return schema{info, keys, page.Documents}, err
}

// compareSchemas returns the changes that break requests, and those that may be intended.
func compareSchemas(inUse, next schema) (breaks, notes []string) {
	dense := vectorconfig.Dense(inUse.info.Raw)
	for _, name := range slices.Sorted(maps.Keys(dense)) {
		was, is := dense[name], vectorconfig.Dense(next.info.Raw)[name]
		if is == nil || (was.GetMultivectorConfig() == nil) != (is.GetMultivectorConfig() == nil) {
			breaks = append(breaks, fmt.Sprintf("the vector %q is missing", name))
			continue
		}
		otherSpace := spaceOf(was) != spaceOf(is)
		otherModel := recordsAnotherModel(inUse.info, next.info, name)
		change := fmt.Sprintf("the vector %q has %s instead of %s", name, spaceOf(is), spaceOf(was))
		switch {
		case otherSpace && otherModel:
			notes = append(notes, change+", because it is of another model")
		case otherSpace:
			breaks = append(breaks, change)
		case otherModel:
			notes = append(notes, fmt.Sprintf("the vector %q records another model than the one in use", name))
		}
	}
	return append(breaks, otherLosses(inUse, next)...), append(notes, compareFields(inUse.sample, next.sample)...)
}

func otherLosses(inUse, next schema) (losses []string) {
	for name := range vectorconfig.Sparse(inUse.info.Raw) {
		if vectorconfig.Sparse(next.info.Raw)[name] == nil {
			losses = append(losses, fmt.Sprintf("the sparse vector %q is missing", name))
		}
	}
	indexes := indexKinds(next.info.Raw, nil)
	for field, kind := range indexKinds(inUse.info.Raw, nil) {
		if indexes[field] != kind {
			losses = append(losses, fmt.Sprintf("the payload index %s:%s is missing", field, strings.ToLower(kind.String())))
		}
	}
	for _, key := range inUse.shardKeys {
		switch {
		case slices.Contains(next.shardKeys, key):
		case key == nil:
			losses = append(losses, "each write needs a shard key")
		default:
			losses = append(losses, fmt.Sprintf("the shard key %v is missing", key))
		}
	}
	slices.Sort(losses)
	return losses
}

func spaceOf(params *qdrant.VectorParams) string {
	return fmt.Sprintf("%d dimensions (%s)", params.GetSize(), strings.ToLower(params.GetDistance().String()))
}

func recordsAnotherModel(inUse, next vector.Info, vectorName string) bool {
	was, _ := inUse.Model(vectorName) // what cannot be read is not recorded
	is, _ := next.Model(vectorName)
	if is == nil || was == nil {
		return is != nil
	}
	return was.Name != is.Name || !similarFingerprints(was.Fingerprint, is.Fingerprint)
}

// similarFingerprints has the bound of vector.Model.Check, because some endpoints accept any name.
func similarFingerprints(a, b []float32) bool {
	if len(a) != len(b) {
		return false
	}
	var product float64
	for i := range a {
		product += float64(a[i]) * float64(b[i])
	}
	return product >= 0.99*length(a)*length(b)
}

// compare adds the check whether applications that use one collection can use the verified one.
func (o *promoteOptions) compare(ctx context.Context, s *settings, db *vector.DB, inUse string, v *verdict) error {
	if inUse == "" || inUse == v.Collection || o.allowChanges {
		return nil
	}
	before, err := readSchema(ctx, db, inUse)
	if err != nil {
		return fmt.Errorf("%w; --allow-changes does without the collection in use", err)
	}
	after, err := readSchema(ctx, db, v.Collection)
	if err != nil {
		return err
	}
	breaks, notes := compareSchemas(before, after)
	for _, note := range notes {
		s.note("%s; applications must change with the alias", note)
	}
	found := finding{Check: "schema", Passed: len(breaks) == 0, Value: float64(len(breaks)), Detail: "it has the vectors, payload indexes and shard keys of " + inUse}
	if !found.Passed {
		found.Detail = fmt.Sprintf("compared with %s, %s; --allow-changes promotes it all the same", inUse, strings.Join(breaks, ", "))
	}
	v.add(found)
	return nil
}
