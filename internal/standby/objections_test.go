package standby

import (
	"context"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

func keeping(digest string) Declarations {
	return Declarations{"collections": {"c.retention": digest}}
}

func (s *scene) publish(r Report) { s.from.Metadata[reportKey] = encode(r) }

// lookTwice lets the follower count the points of the primary two times.
func (s *scene) lookTwice() {
	for range 2 {
		time.Sleep(observationLife)
		s.catchUp()
	}
}

func (s *scene) warnings() string { return strings.Join(s.Status().Warnings, "\n") }

// overridingAllBut returns a promotion with all flags that override an objection, except one.
func overridingAllBut(flag string) Promotion {
	return Promotion{
		AllowDifferingReplicas:     flag != replicasFlag,
		AllowDifferingDeclarations: flag != declarationsFlag,
		KeepDeletedCollections:     flag != collectionsFlag,
	}
}

var objected = map[string]struct {
	arrange    func(*scene)
	fact, flag string
}{
	"a replica has more points": {
		func(s *scene) { s.original().Replica(2).IDs = []int{1, 2, 3, 4, 5} }, "replicas of shard c/0 differ", replicasFlag,
	},
	"a replica has other points": {func(s *scene) {
		s.original().Replica(2).IDs = []int{1, 2, 3, 5}
		s.publish(Report{Differing: []string{"c/0"}})
	}, "replicas of shard c/0 differ", replicasFlag},
	"another retention": {func(s *scene) {
		s.Declarations = keeping("short")
		s.publish(Report{Declarations: keeping("long")})
	}, "differ in collections.c.retention", declarationsFlag},
	"a deleted collection": {func(s *scene) {
		s.from.Add("tenant")
		s.catchUp()
		delete(s.from.Collections, "tenant")
	}, "collection tenant is deleted", collectionsFlag},
	"a collection that has stayed at a rejoin": {
		func(s *scene) { s.to.Add("tenant") }, "collection tenant is deleted", collectionsFlag,
	},
}

func TestOnlyItsOwnFlagOverridesAnObjection(t *testing.T) {
	t.Parallel()
	for name, c := range objected {
		play(t, name, func(s *scene) {
			c.arrange(s)
			s.lookTwice()
			assert.Contains(s.t, s.warnings(), c.fact)

			s.closeGate()
			_, err := s.Promote(s.t.Context(), overridingAllBut(c.flag), s.say)
			require.ErrorContains(s.t, err, c.fact)
			assert.Equal(s.t, []string{c.flag}, regexp.MustCompile(`--[a-z-]+`).FindAllString(err.Error(), -1))
			s.requireNone(promotes)

			require.NoError(s.t, s.promote(overridingAllBut("")))
			s.requirePromoted()
			assert.Contains(s.t, s.said, c.fact)
			assert.NotContains(s.t, s.said, "rejoin", "that is no remedy on a primary")
			assert.Empty(s.t, s.warnings())
		})
	}
}

func TestAFailoverNamesTheLastKnownObjections(t *testing.T) {
	t.Parallel()
	for name, c := range objected {
		play(t, name, func(s *scene) {
			c.arrange(s)
			s.lookTwice()
			s.from.Away[1] = true
			require.Error(s.t, s.Cycle(s.t.Context()))
			require.NoError(s.t, s.promote(Promotion{Force: true}))
			assert.Contains(s.t, s.said, c.fact)
		})
	}
}

func TestWhatDoesNotStopAPlannedPromotion(t *testing.T) {
	t.Parallel()
	for name, arrange := range map[string]func(*scene){
		"a difference that is repaired": func(s *scene) { s.publish(Report{Differing: []string{"c/0"}}) },
		"a Dead replica": func(s *scene) {
			s.original().Replica(2).State = clusterapi.Dead
			s.original().Replica(2).IDs = nil
		},
		"a temporary collection": func(s *scene) { s.to.Add(marks.SmokePrefix + "1") },
		"revoked tokens": func(s *scene) {
			s.from.Add(marks.TokenCollection)
			s.catchUp()
			delete(s.from.Collections, marks.TokenCollection)
		},
	} {
		play(t, name, func(s *scene) {
			arrange(s)
			s.closeGate()
			require.NoError(s.t, s.promote(Promotion{}))
			assert.NotContains(s.t, s.said, "Warning")
		})
	}
	play(t, "a primary of an earlier release", func(s *scene) {
		s.Declarations = keeping("short")
		s.closeGate()
		require.NoError(s.t, s.promote(Promotion{}))
		assert.Contains(s.t, s.said, "does not publish its declarations of collections")
	})
}

func TestAPlannedPromotionNeedsItsComparison(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]refusal{
		"the counts are equal": {"differ", func(s *scene) { s.original().Replica(2).IDs = []int{1, 2, 3, 5} }},
		"it fails":             {unavailable, func(s *scene) { s.from.Fail("/scroll", 0) }},
		"no report":            {unavailable, func(s *scene) { s.from.Fail(reportKey, 0) }},
		"an Active replica is away": {"peer 3 does not answer", func(s *scene) {
			s.from.Peers = append(s.from.Peers, 3)
			s.from.Away[3] = true
			s.original().Shards[0].Replicas[3] = &clusterstub.Replica{State: clusterapi.Active}
		}},
		"the switch is cancelled meanwhile": {"the primary takes writes", func(s *scene) {
			s.from.On("/scroll", func() { s.from.Metadata[gateKey] = "false" })
		}},
	} {
		play(t, name, func(s *scene) {
			s.closeGate()
			c.arrange(s)
			ctx, cancel := context.WithTimeout(s.t.Context(), 20*time.Second)
			defer cancel()
			_, err := s.Promote(ctx, Promotion{}, s.say)
			require.ErrorContains(s.t, err, "nothing is promoted")
			assert.Contains(s.t, s.said+err.Error(), c.why)
			s.requireNone(promotes)
		})
	}
}

func TestAWriteOnItsWayIsNoDifference(t *testing.T) {
	t.Parallel()
	for name, arrange := range map[string]func(*scene){
		"it is queued":       func(s *scene) { s.original().Replica(1).Queued = 1 },
		"an optimizer works": func(s *scene) { s.original().Replica(1).Status = "yellow" },
		"it arrives": func(s *scene) {
			time.Sleep(observationLife)
			s.catchUp()
			s.write()
		},
	} {
		play(t, name, func(s *scene) {
			s.original().Replica(2).IDs = []int{1, 2, 3, 4, 5}
			arrange(s)
			s.lookTwice()
			assert.Empty(s.t, s.warnings())
		})
	}
}

func TestOfWhichShardsTheContentsAreCompared(t *testing.T) {
	t.Parallel()
	var c details
	for id, bytes := range []int64{contentsBudget - 10, 11, 10, 1, 1 << 40} {
		c.Shards = append(c.Shards, clusterapi.ShardDetails{
			ID: clusterapi.ShardID(id), Local: &clusterapi.ReplicaStatus{VectorsBytes: bytes},
			States: map[clusterapi.PeerID]clusterapi.ReplicaState{1: clusterapi.Active, 2: clusterapi.Active},
		})
	}
	c.Name = "c"
	view := map[string]details{"c": c}
	primary := observation{collections: view, views: map[clusterapi.PeerID]map[string]details{1: view, 2: view}}
	want := map[shardName]bool{{"c", 0}: true, {"c", 2}: true, {"c", 4}: true}
	assert.Equal(t, want, comparedWhole(primary, Report{Differing: []string{"c/4"}}))
	promised := Promotion{}.promised(comparedByIDs(primary, Report{Differing: []string{"c/4"}}))
	assert.Contains(t, promised, "c/1, c/3 were compared only by their ids")
	assert.NotContains(t, promised, "all of them")
}

func TestWhichDeclarationsAreCompared(t *testing.T) {
	t.Parallel()
	own := Declarations{"collections": {"c.config": "1"}, "aliases": {}}
	for name, c := range map[string]struct {
		published  Declarations
		fact, flag string
	}{
		"equal":           {own, "", ""},
		"a later release": {Declarations{"collections": {"c.config": "1"}, "aliases": {}, "new": {"a": "1"}}, "", ""},
		"fewer sections":  {Declarations{"collections": {"c.config": "1"}}, "its declarations of aliases", ""},
		"another value":   {Declarations{"collections": {"c.config": "2"}, "aliases": {}}, "in collections.c.config", declarationsFlag},
		"one key fewer":   {Declarations{"collections": {}, "aliases": {}}, "in collections.c.config", declarationsFlag},
		"one key more": {
			Declarations{"collections": {"c.config": "1"}, "aliases": {"a.collection": "1"}}, "in aliases.a.collection", declarationsFlag,
		},
	} {
		found := declarationObjections(own, c.published)
		if c.fact == "" {
			assert.Empty(t, found, name)
			continue
		}
		require.Len(t, found, 1, name)
		assert.True(t, strings.HasSuffix(found[0].fact, c.fact), "%s: %s", name, found[0].fact)
		assert.Equal(t, c.flag, found[0].flag, name)
	}
}

func TestTheReportIsPublishedBeforeTheGateCloses(t *testing.T) {
	t.Parallel()
	stored, err := os.ReadFile("testdata/report-v1.json")
	require.NoError(t, err)
	earlier, c := clusterstub.New(1), clusterstub.New(1)
	earlier.Metadata[reportKey] = string(stored)
	report, err := readReport(t.Context(), earlier.Client().Seeds[0])
	require.NoError(t, err)
	require.JSONEq(t, string(stored), encode(report))

	gate := WriteGate{
		Cluster: c.Client(),
		Closed:  func(context.Context) (bool, error) { return true, nil },
		Report:  func(context.Context) (Report, error) { return report, nil },
	}
	c.Fail("^PUT .*"+reportKey, 0)
	_, err = gate.Reconcile(t.Context())
	require.Error(t, err)
	require.Empty(t, c.Changes(""))
	c.Before = nil
	for range 2 {
		_, err = gate.Reconcile(t.Context())
		require.NoError(t, err)
	}
	assert.Len(t, c.Changes(reportKey), 1, "only a change is written")
	assert.Equal(t, "true", c.Metadata[gateKey])
}
