package expiry

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

// scene has the collection c of 100 points, of which the points 1 and 2 match every filter. No replica has any after a delete.
type scene struct {
	*clusterstub.Cluster
	c      *clusterstub.Collection
	dryRun bool
	// values declare the retention, and where names the subject.
	values, where string
}

func newScene() *scene {
	s := &scene{Cluster: clusterstub.New(1, 2), where: "user=anna"}
	s.values = "collections: {c: {indexes: {at: datetime}, retention: {field: at, keep: 1d}}, d: {}}"
	s.c = s.Add("c")
	s.c.Indexes["at"] = "datetime"
	s.c.Points = []clusterapi.Object{{"id": 1}, {"id": 2}}
	s.c.Count = func(filter string) int {
		if filter == "null" {
			return 100
		}
		return 2
	}
	s.c.Replica(1).IDs, s.c.Replica(2).IDs = nil, nil
	return s
}

func (s *scene) expire(t *testing.T) error {
	t.Helper()
	file, err := declaration.Parse([]byte(s.values))
	require.NoError(t, err)
	e := Expirer{File: file, Peers: s.Client().Peers, DryRun: s.dryRun, Report: func(Result) {}}
	problems, err := e.Reconcile(t.Context())
	return errors.Join(append(problems, err)...)
}

func (s *scene) erase(t *testing.T) error {
	t.Helper()
	peers, err := s.Client().Peers(t.Context())
	require.NoError(t, err)
	eraser := Eraser{Peers: peers, DryRun: s.dryRun, Timeout: time.Minute, Waiting: func(string) {}}
	_, err = eraser.Erase(t.Context(), Target{Collection: "c", Erasures: []Erasure{erasure(t, s.where, "c")}})
	return err
}

func TestADeleteRepeatsItsFilterBesideTheIDs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newScene()
		require.NoError(t, s.expire(t))
		require.NoError(t, s.erase(t))
		changes := s.Changes("")
		require.Len(t, changes, 3)
		assert.JSONEq(t, `{"shard_key": null, "filter": {"must": [{"has_id": [1, 2]}, {
			"must": {"key": "at", "range": {"gt": "1970-01-01T00:00:00Z", "lt": "1999-12-31T00:00:00Z"}},
			"must_not": {"key": "at", "range": {"gte": "1999-12-31T00:00:00Z"}}}]}}`, changes[0].Body)
		const subject = `{"must": [{"should": [{"key": "user", "match": {"value": "anna"}}]}]}`
		assert.JSONEq(t, `{"shard_key": null, "filter": {"must": [{"has_id": [1, 2]}, `+subject+`]}}`, changes[1].Body)
		assert.JSONEq(t, `{"shard_key": null, "filter": `+subject+`}`, changes[2].Body)
	})
}

func TestNothingIsDeleted(t *testing.T) {
	t.Parallel()
	failing := func(pattern string, after int) func(*scene) { return func(s *scene) { s.Fail(pattern, after) } }
	expire, erase := (*scene).expire, (*scene).erase
	type command = func(*scene, *testing.T) error
	both := []command{expire, erase}
	for name, c := range map[string]struct {
		arrange  func(*scene)
		commands []command
		why      string
	}{
		"a dry run":       {func(s *scene) { s.dryRun = true }, both, ""},
		"a restore":       {func(s *scene) { s.c.Metadata()[marks.Restore] = "{}" }, both, "restore has not finished"},
		"a standby":       {func(s *scene) { s.c.Metadata()[marks.Follow] = "{}" }, both, "standby's copy"},
		"no description":  {failing("^GET /collections/c ", 0), both, "503"},
		"no shard keys":   {failing("/cluster .*", 2), both, "503"},
		"no ids":          {failing("scroll", 0), both, "503"},
		"no peers":        {failing("^GET /cluster ", 0), []command{expire}, "503"},
		"no index":        {func(s *scene) { s.c.Indexes["at"] = "keyword" }, []command{expire}, "no datetime index"},
		"too many":        {func(s *scene) { s.c.Count = nil }, []command{expire}, "more than maxPercent"},
		"no total":        {failing(`count.*"filter":null`, 0), []command{expire}, "503"},
		"no count":        {failing(`count.*"must":`, 0), []command{expire}, "503"},
		"no undated":      {failing("count", 2), []command{expire}, "503"},
		"a failed delete": {failing("has_id", 0), both, "503"},
		"an empty page":   {func(s *scene) { s.c.Points = nil }, []command{expire}, ""},
		"no shard at all": {func(s *scene) { s.c.Config.Child("params")["sharding_method"] = "custom" }, []command{erase}, ""},
	} {
		for _, run := range c.commands {
			s := newScene()
			c.arrange(s)
			err := run(s, t)
			assert.Equal(t, c.why == "", err == nil, "%s: %v", name, err)
			assert.Contains(t, fmt.Sprint(err), c.why, name)
			assert.Empty(t, s.Changes(""), name)
		}
	}
}

func TestARetentionFollowsItsAlias(t *testing.T) {
	t.Parallel()
	s := newScene()
	s.Add("old")
	s.Aliases["a"] = "c"
	s.values = "aliases: {a: {collection: old, movable: true, retention: {field: at, keep: 1d}}}"
	// The alias moves back during the run, which must not delete what it has counted elsewhere.
	s.On("points/count", func() { s.Aliases["a"] = "old" })
	require.NoError(t, s.expire(t))
	require.Len(t, s.Changes(""), 1)
	assert.Equal(t, "POST /collections/c/points/delete", s.Changes("")[0].Line)
	assert.ErrorContains(t, s.expire(t), "aliases.a.retention: field at has no datetime index")
}

func TestARestoreThatTakesAnAliasFromARetentionIsReported(t *testing.T) {
	t.Parallel()
	s := newScene()
	restored := s.Add("restored")
	s.Aliases["live"] = "restored"
	require.NoError(t, s.expire(t))
	restored.Metadata()[marks.Origin] = marks.OriginValue([]string{"c", "live"})
	assert.ErrorContains(t, s.expire(t), "collections.c.retention: alias live has moved to restored")
}
