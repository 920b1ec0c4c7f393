package standby_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/featurecheck"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

func TestAnUntestedPatchIsCopiedWithAllItsSettings(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	p := follow(t, startRegion(t, 1), startRegion(t, 1))
	p.Versions = nil
	for _, r := range []*region{p.from, p.to} {
		r.intercept("/", func(int, *http.Request) (*http.Response, error) {
			body := io.NopCloser(strings.NewReader(`{"version": "1.21.999"}`))
			return &http.Response{StatusCode: http.StatusOK, Body: body}, nil
		})
	}
	p.from.create(t, "c", 1, 1)
	p.from.Call(t, "PUT", "/collections/c/index?wait=true",
		`{"field_name": "title", "field_schema": {"type": "text", "tokenizer": "word", "lowercase": true}}`)
	p.from.Call(t, "PATCH", "/collections/c", `{
		"params": {"read_fan_out_factor": 1}, "optimizers_config": {"deleted_threshold": 0.3}, "metadata": {"owner": "search"},
		"quantization_config": {"scalar": {"type": "int8", "quantile": 0.99}},
		"strict_mode_config": {"enabled": true, "max_query_limit": 5000}}`)
	p.catchUp(t, "c")
	assert.Empty(t, p.collection("c").Dropped)

	p.to.Call(t, "PATCH", "/collections/c", `{"optimizers_config": {"deleted_threshold": 0.4}}`)
	p.forget()
	p.catchUp(t, "c")
	assert.Equal(t, "optimizer_config.deleted_threshold is 0.4 instead of 0.3", p.collection("c").Dropped)
}

// Given a primary of the previous minor version, as between the upgrades of the two regions; When it is written to, and
// its source restarts; Then the standby follows its log, and a planned switch keeps every point and setting.
func TestAPrimaryOfThePreviousVersion(t *testing.T) {
	slowtest.Skip(t)
	ctx, previous := t.Context(), servertest.RequirePrevious(t)
	p := follow(t, startRegionOf(t, previous, 3, "QDRANT__STORAGE__WAL__WAL_RETAIN_CLOSED=64"), startRegion(t, 2))
	p.Versions = nil
	version := must(p.from.api.Version(ctx))(t)
	require.Negative(t, serverversion.Parse(version).Compare(serverversion.Parse(must(p.to.api.Version(ctx))(t))), version)
	// tend does that with each untested version.
	needed := []features.Feature{features.Standby, features.Changes}
	report := must(featurecheck.Run(ctx, must(p.from.cluster().Peers(ctx))(t), needed))(t)
	require.False(t, report.Has(features.Failed, needed) || report.Has(features.Unknown, needed), featurecheck.Text(report, needed))
	require.NoError(t, report.Save(ctx, p.from.api))

	p.from.CreateTuned(t, 2)
	p.from.CreateKeyed(t)
	s := newStage(p, newBook(t, p.from, 1, 2, optimizesOften))
	s.awaitCopy(t, "tuned")
	s.awaitCopy(t, "keyed")
	s.scene("a burst", 0, func() { s.upsert(500, 3000) })
	s.scene("filters", 0, s.useFilters)
	s.awaitOthers()
	s.scene("the source restarts", 0, func() {
		p.source(t, "c").Kill()
		s.mixed()
		s.awaitCopy(t, "c")
		p.from.restart(t)
		require.NoError(t, p.from.AwaitActive(ctx, "c", 2))
	})
	p.from.WriteKeyed(t)
	p.from.publishGate(t, true)
	for _, name := range []string{"c", "tuned", "keyed"} {
		assert.Empty(t, p.collection(name).Dropped, name)
	}
	p.promote(t, false)
	require.NoError(t, s.differences(ctx, p.to))
	for _, name := range []string{"tuned", "keyed"} {
		p.requireEqual(t, name)
		assert.Equal(t, must(p.from.api.Definition(ctx, name))(t).Indexes, must(p.to.api.Definition(ctx, name))(t).Indexes, name)
	}
}
