package command_test

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

const byDay = `{"must": {"key": "day", "range": {"gte": "2026-03-10", "lt": "2026-03-13"}}}`

func (c tuned) search(name, filter string) {
	c.Call(c.t, "POST", "/collections/"+name+"/points/query", `{"query": 1, "filter": `+filter+`}`)
}

func (c tuned) status() string { return strings.Join(strings.Fields(c.run("status")), " ") }

// advisedCommand searches until the status names a command, and returns its arguments.
func (c tuned) advisedCommand(name, field, filter string) (args []string) {
	advice := regexp.MustCompile(fmt.Sprintf(`%s keep filtering by "%s", .*? run shepherd (create-index \S+ \S+ \S+)`, name, field))
	patiently.EventuallyTrue(c.t, "the advice for "+field, func() bool {
		c.search(name, filter)
		args = advice.FindStringSubmatch(c.status())
		return args != nil
	})
	return strings.Fields(args[1])
}

func (c tuned) fails(args ...string) string {
	code, out, said := c.release.RunWith(c.t.Context(), c.dial, args...)
	require.NotZero(c.t, code, out)
	return out + said
}

func printedRecall(t *testing.T, out, when string) float64 {
	t.Helper()
	found := regexp.MustCompile(`filter ` + when + `: (\S+)`).FindStringSubmatch(out)
	require.NotNil(t, found, out)
	recall, err := strconv.ParseFloat(found[1], 64)
	require.NoError(t, err)
	return recall
}

func TestTheAdvisedCommandGivesAFilterItsHits(t *testing.T) {
	c := newTuned(t, 2)
	c.load("docs")
	c.writeSteadily("docs")
	c.begin()
	c.search("docs", `{"must": {"key": "price", "range": {"lt": 40}}}`)
	for range 50 {
		c.search("docs", `{"must": {"key": "meta.year", "match": {"value": 3}}}`)
	}

	for field, filter := range map[string]string{"team": byTeam, "day": byDay} {
		command := c.advisedCommand("docs", field, filter)
		assert.NotRegexp(t, `"price"|"meta.year"`, c.status(), "one search and one burst cause no note")
		series := fmt.Sprintf(`shepherd_missing_payload_index{collection="docs",command=%q,field=%q}`, strings.Join(command, " "), field)
		assert.InDelta(t, 1, c.metric(series), 0)

		c.release.In = "no\n"
		assert.Regexp(t, `(?s)can match differently.*Writes wait.*nothing was changed`, c.fails(command...))
		require.NotContains(t, c.describe("docs").Schema, field, "neither tend nor a declined command creates an index")

		c.release.In = "yes\n"
		out := c.run(command...)
		assert.Less(t, printedRecall(t, out, "before"), 0.8)
		assert.GreaterOrEqual(t, printedRecall(t, out, "after"), 0.95)
		assert.GreaterOrEqual(t, c.recall("docs", filter), 0.95)
		patiently.EventuallyTrue(t, "the end of the note and the alert", func() bool {
			return c.metric(series) == 0 && !strings.Contains(c.status(), "SearchTuning")
		})
	}
}

func TestWhichIndexesTheCommandRefuses(t *testing.T) {
	c := newTuned(t, 1)
	c.load("docs", "team")
	for arguments, refusal := range map[string]string{
		"--field=mixed --type=keyword":        "point 2999 has a value that does not fit an index of the type keyword",
		"--field=price --type=integer":        "does not fit an index of the type integer",
		"--field=team --type=text":            "which this one would replace",
		"--field=typo --type=keyword":         "no point has that field",
		"--field=shares[].end --type=integer": "a delete can remove those that its must_not excludes. Add --in-lists",
		"--field=price --type=number":         "is not one of bool, datetime",
	} {
		assert.Contains(t, c.fails(strings.Fields("create-index docs --yes "+arguments)...), refusal)
	}
	assert.Equal(t, clusterapi.Object{"team": "keyword"}, c.describe("docs").Indexes())

	assert.Contains(t, c.run("create-index", "docs", "--yes", "--field=shares[].end", "--type=integer", "--in-lists"), "looks at the whole point")
	assert.Contains(t, c.describe("docs").Schema, "shares[].end")
}

func TestADeclaredCollectionGetsItsIndexFromTheValues(t *testing.T) {
	c := newTuned(t, 1)
	c.load("docs")
	declared := c.declare("collections: {docs: {config: {vectors: {size: 16}}}}")
	out := c.run("create-index", "docs", "--field=meta.year", "--type=integer", "--yes", "-f", declared)
	require.Empty(t, c.describe("docs").Schema)

	_, lines, _ := strings.Cut(out, "\n\n")
	require.NoError(t, yaml.Unmarshal([]byte(lines), new(any)), out)
	c.run("apply", "-f", declared, "-f", c.declare(lines))
	assert.Equal(t, false, c.describe("docs").Schema["meta.year"].Child("params")["range"])
}

func TestStatusWarnsOfAnAddedIndexUntilItIsDeletedOrAccepted(t *testing.T) {
	c := newTuned(t, 1)
	c.load("docs", "own")
	require.NoError(t, c.peer.CreateIndex(t.Context(), "docs", "team", clusterapi.Object{"type": "keyword"}))
	require.NoError(t, c.peer.CreateIndex(t.Context(), "docs", "meta.year", clusterapi.Object{"type": "integer", "lookup": true, "range": false}))
	const record = `{"meta.year":"integer","team":"keyword"}`
	require.NoError(t, c.peer.UpdateCollection(t.Context(), "docs", collectionconfig.MetadataUpdate(clusterapi.Object{marks.AddedIndexes: record})))
	status := c.status()
	assert.Equal(t, 2, strings.Count(status, "! AddedIndex:"), status)
	assert.Contains(t, status, "run shepherd accept-index docs --field=team")

	assert.Contains(t, c.fails("accept-index", "docs", "--field=own"), "tend has not added it")
	assert.Contains(t, c.run("accept-index", "docs", "--field=team"), "can match differently")
	assert.Equal(t, 1, strings.Count(c.status(), "AddedIndex"))
	require.NoError(t, c.peer.DeleteIndex(t.Context(), "docs", "meta.year"))
	assert.NotContains(t, c.status(), "AddedIndex")
	described := c.describe("docs")
	assert.Contains(t, described.Schema, "team")
	assert.JSONEq(t, record, fmt.Sprint(collectionconfig.Metadata(described.Config)[marks.AddedIndexes]), "the Go client reads it")
}
