package standby

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

// promotes matches the changes with which a promotion becomes irreversible.
const promotes = "Promoting|Promoted|max_optimization_threads|drop_replica"

func (s *scene) promote(p Promotion) error {
	_, err := s.Promote(s.patiently(), p, s.say)
	return err
}

func (s *scene) closeGate() {
	s.from.Metadata[gateKey] = "true"
	s.from.Commit++
}

func (s *scene) requirePromoted() {
	s.t.Helper()
	require.Equal(s.t, "Promoted", s.to.Metadata[phaseKey])
	require.Empty(s.t, s.copied().Metadata())
	require.Equal(s.t, "true", s.to.Metadata["shepherd-adopt-declarations-v1"])
}

func TestPromotions(t *testing.T) {
	t.Parallel()
	play(t, "a planned one copies the last writes", func(s *scene) {
		s.write()
		s.closeGate()
		require.NoError(s.t, s.promote(Promotion{}))
		s.requirePromoted()
		assert.Len(s.t, s.copied().Replica(12).IDs, 5)
		assert.NotContains(s.t, s.said, "may be lost")
	})
	play(t, "a forced one makes the replicas equal, and drops the others", func(s *scene) {
		s.from.Away[1] = true
		s.to.Away[13] = true
		s.copied().Replica(11).Content = clusterstub.Content{Version: 1}
		require.NoError(s.t, s.promote(Promotion{Force: true}))
		s.requirePromoted()
		assert.Len(s.t, s.copied().Replica(11).IDs, 4)
		assert.Len(s.t, s.to.Changes(overwrites), 1)
		assert.Len(s.t, s.to.Changes("drop_replica"), 1)
		assert.Len(s.t, s.to.Changes(`drop_replica.*"peer_id":13`), 1)
		assert.Contains(s.t, s.said, "may be lost")
	})
	play(t, "the replicas of a faulty copy are sent whole", func(s *scene) {
		s.changeRecord(func(r *record) { r.Faulty = true })
		require.NoError(s.t, s.promote(Promotion{Force: true}))
		assert.Len(s.t, s.to.Changes(overwrites), 2)
	})
	play(t, "a Dead replica costs no replica of another shard", func(s *scene) {
		s.addShard()
		s.copied().Shards[1].Replicas[12].State = clusterapi.Dead
		require.NoError(s.t, s.promote(Promotion{Force: true}))
		assert.Len(s.t, s.to.Changes("drop_replica"), 1)
		assert.Len(s.t, s.to.Changes(`drop_replica.*"shard_id":1`), 1)
	})
	play(t, "an interrupted one needs no primary", func(s *scene) {
		s.to.Metadata[phaseKey] = "Promoting"
		require.NoError(s.t, s.promote(Promotion{}))
		s.requirePromoted()
	})
	play(t, "declared tokens without a copy of their ids stay revoked", func(s *scene) {
		s.Declarations = Declarations{"auth.tokens": {"app.collections": "digest"}}
		require.NoError(s.t, s.promote(Promotion{Force: true}))
		assert.Len(s.t, s.to.Changes(`PUT /collections/shepherd-tokens.*"shepherd-adopt":true`), 1)
	})
	play(t, "without declared tokens, no collection is created for them", func(s *scene) {
		require.NoError(s.t, s.promote(Promotion{Force: true}))
		s.requireNone("shepherd-tokens")
	})
	play(t, "an ignored shard stays as it is", func(s *scene) {
		s.copied().Replica(11).Version = 1
		s.copied().Replica(12).State = clusterapi.Dead
		require.NoError(s.t, s.promote(Promotion{Force: true, Ignore: []string{"c/0"}}))
		s.requirePromoted()
		s.requireNone(destroys)
	})
}

func TestAPlannedPromotionWaits(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]refusal{
		"for the gate":      {"the primary takes writes", func(s *scene) { s.from.Metadata[gateKey] = "false" }},
		"for the primary":   {"use --force", func(s *scene) { s.from.Away[2] = true }},
		"for the optimizer": {"is optimizing", func(s *scene) { s.original().Replica(1).Status = "yellow" }},
		"for a halted copy": {"somebody has written", func(s *scene) { fill(s.copied(), 99) }},
		"for every shard":   {unavailable, func(s *scene) { s.from.Fail("partial/create", 0) }},
		"for the schema":    {unavailable, func(s *scene) { s.from.Fail("^GET /collections/c ", 0) }},
		"for the aliases":   {unavailable, func(s *scene) { s.to.Fail("/aliases", 0) }},
		"for the last write": {"has changed", func(s *scene) {
			s.from.On("partial/create", func() { s.original().Replica(1).Version++ })
		}},
	} {
		play(t, name, func(s *scene) {
			s.closeGate()
			c.arrange(s)
			assert.ErrorContains(s.t, s.promote(Promotion{}), "nothing is promoted")
			assert.Contains(s.t, s.said+s.Status().Text(), c.why)
			s.requireNone(promotes)
		})
	}
}

func TestEvenAForcedPromotionRefuses(t *testing.T) {
	t.Parallel()
	behind := func(s *scene) { s.copied().Replica(11).Version = 1 }
	for name, c := range map[string]refusal{
		"no standby":           {"follows no primary", func(s *scene) { delete(s.to.Metadata, phaseKey) }},
		"promoted already":     {"follows no primary", func(s *scene) { s.to.Metadata[phaseKey] = "Promoted" }},
		"a snapshot is coming": {"applying a snapshot", func(s *scene) { s.copied().Replica(12).Recovering = true }},
		"nothing is loaded":    {"is current", func(s *scene) { fill(s.copied(), 0) }},
		"the current is away":  {"is current", func(s *scene) { fill(s.copied(), 3); s.to.Away[13] = true }},
		"unknown replicas":     {unavailable, func(s *scene) { s.to.Fail("^GET /collections/c/cluster", 0) }},
		"unknown afterwards":   {unavailable, func(s *scene) { s.to.On("/manifest", func() { s.to.Fail("^GET /collections/c/cluster", 0) }) }},
		"unobservable":         {unavailable, func(s *scene) { s.to.Fail("/telemetry", 0) }},
		"unobservable later":   {unavailable, func(s *scene) { s.to.Fail("/telemetry", 3) }},
		"unequal":              {"has not applied", func(s *scene) { behind(s); s.to.Fail(overwrites, 0) }},
		"no phase is stored":   {unavailable, func(s *scene) { s.to.Fail("^PUT /cluster/metadata", 0) }},
		"written meanwhile": {"replicas have changed", func(s *scene) {
			s.to.On("^GET /collections/c/cluster", func() { s.copied().Replica(11).Version++ })
		}},
		"a transfer goes on": {unavailable, func(s *scene) {
			s.copied().Shards[0].Transfers = []clusterapi.Transfer{{From: 11, To: 12}}
			s.to.Fail("abort_transfer", 0)
		}},
		"an old replica stays": {unavailable, func(s *scene) {
			s.copied().Replica(12).State = clusterapi.Dead
			s.to.Fail("drop_replica", 0)
		}},
	} {
		play(t, name, func(s *scene) {
			c.arrange(s)
			assert.ErrorContains(s.t, s.promote(Promotion{Force: true}), c.why)
			s.requireNone(promotes)
		})
	}
	play(t, "a mark stays", func(s *scene) {
		s.to.Fail("^PATCH", 0)
		require.Error(s.t, s.promote(Promotion{Force: true}))
		assert.Equal(s.t, "Promoting", s.to.Metadata[phaseKey])
	})
}

func TestTheWriteGate(t *testing.T) {
	t.Parallel()
	for phase, opens := range map[string]bool{"": true, "Following": false, "Promoting": false, "Promoted": true} {
		c := clusterstub.New(1)
		c.Metadata = map[string]string{phaseKey: phase, gateKey: "true"}
		assert.Equal(t, opens, Open(t.Context(), c.Client()) == nil, phase)
		assert.Equal(t, opens, c.Metadata[gateKey] == "false", phase)
	}
	for _, key := range []string{phaseKey, gateKey, "^GET /cluster "} {
		c := clusterstub.New(1)
		c.Fail(key, 0)
		assert.Error(t, Open(t.Context(), c.Client()), key)
	}
	c := clusterstub.New(1)
	gate := WriteGate{Cluster: c.Client(), Closed: func(context.Context) (bool, error) { return true, errors.New("unknown") }}
	_, err := gate.Reconcile(t.Context())
	require.Error(t, err)
	require.Empty(t, c.Changes(""))
	gate.Closed = func(context.Context) (bool, error) { return true, nil }
	for _, pattern := range []string{"^GET /cluster ", "^GET .*" + gateKey} {
		c.Fail(pattern, 0)
		_, err = gate.Reconcile(t.Context())
		require.Error(t, err, pattern)
	}
	c.Before = nil
	for range 2 {
		_, err = gate.Reconcile(t.Context())
		require.NoError(t, err)
	}
	assert.Len(t, c.Changes("true"), 1, "only a change is written")
}
