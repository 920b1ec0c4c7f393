package watch

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

const active, dead = clusterapi.Active, clusterapi.Dead

// moment is one look.
type moment struct {
	fixture *fixture
	self    *Self // q-0 that answers, if nil
	unwell  bool  // /readyz says no
	ready   bool
	why     string
}

func TestProgress(t *testing.T) {
	t.Parallel()
	well := func() *fixture { return newFixture(3).shard(0, active, active).shard(1, active, "", active) }
	silent := func(misses int) *Self { return &Self{Peer: id(0), Misses: misses} }
	restarted := func(w *fixture) *fixture {
		return w.change(0, func(v *topology.View) { v.State.Started = began.Add(time.Hour) })
	}
	for _, c := range []struct {
		name    string
		moments []moment
	}{
		{"all is well", []moment{{fixture: well(), ready: true, why: "whole"}}},
		{"nobody has looked", []moment{{fixture: &fixture{}, why: "not been observed together"}}},
		{"the server does not answer yet", []moment{{fixture: well(), self: &Self{Misses: 1}, why: "did not answer"}, {fixture: well(), self: &Self{Misses: 9}, why: "does not answer"}}},
		{"readyz", []moment{{fixture: well(), unwell: true, why: "/readyz"}, {fixture: well(), ready: true}}},
		{"no leader", []moment{{fixture: well().change(0, func(v *topology.View) { v.Cluster.Raft.Leader = 0 }), why: "no leader"}, {fixture: well(), ready: true}}},
		{"a learner", []moment{{fixture: well().change(0, func(v *topology.View) { v.Cluster.Raft.IsVoter = false }), why: "no vote"}}},
		{"consensus stopped", []moment{{fixture: well().change(0, func(v *topology.View) { v.Cluster.Consensus.Status = "stopped" }), why: "stopped"}}},
		{"a sick replica is waited for", []moment{
			{fixture: newFixture(3).shard(0, dead, active), why: "c/0"},
			{fixture: newFixture(3).shard(0, clusterapi.Recovery, active), why: "c/0"},
			{fixture: newFixture(3).shard(0, active, active), ready: true},
		}},
		{"a damaged replica is waited for", []moment{{fixture: well().dummy(0, 0), why: "c/0"}, {fixture: well(), ready: true}}},
		{"unless it has no Active twin", []moment{{fixture: well().dummy(0, 0).dummy(1, 0), ready: true}}},
		{"nor is one whose only source is damaged", []moment{{fixture: newFixture(3).shard(0, dead, active).dummy(1, 0), unwell: true, ready: true}}},
		{"a server of another version, or that loads nothing, holds the rollout up", []moment{
			{fixture: newFixture(3).shard(0, active).dummy(0, 0), why: "c/0"},
			{fixture: well().dummy(0, 0).dummy(1, 0).change(2, func(v *topology.View) { v.State.Version = "1.20.3" }), why: "c/0"},
		}},
		{"once healthy is enough", []moment{
			{fixture: newFixture(3).shard(0, dead, active).shard(1, dead, active)},
			{fixture: newFixture(3).shard(0, active, active).shard(1, dead, active), why: "1 shard replicas"},
			{fixture: newFixture(3).shard(0, dead, active).shard(1, active, active), ready: true},
		}},
		{"a replica that goes away is not waited for", []moment{
			{fixture: newFixture(3).shard(0, dead, active)},
			{fixture: newFixture(3).shard(0, "", active), ready: true},
		}},
		{"the own view may be behind: what others call dead is", []moment{
			{fixture: newFixture(3).shard(0, dead, active).change(0, func(v *topology.View) { v.State.Collections[0].Replicas[0].State = active }), why: "c/0"},
		}},
		{"seen as Active before it had caught up, and Dead after", []moment{
			{fixture: newFixture(3).shard(0, active, active), unwell: true},
			{fixture: newFixture(3).shard(0, dead, active), why: "c/0"},
			{fixture: newFixture(3).shard(0, active, active), ready: true},
		}},
		{"states that the server calls healthy are", []moment{{fixture: newFixture(3).shard(0, clusterapi.Listener, clusterapi.ManualRecovery), ready: true}}},
		{"what others suffer does not open it", []moment{
			{fixture: well(), ready: true},
			{fixture: well().down(1, 2), ready: true},
			{fixture: newFixture(3).shard(0, dead, active), ready: true},
			{fixture: well().change(0, func(v *topology.View) { v.Cluster.Raft.Leader = 0 }), ready: true},
			{fixture: well(), unwell: true, ready: true},
		}},
		{"a look without an answer does not open it, three do", []moment{
			{fixture: well(), ready: true}, {fixture: well(), self: silent(1), ready: true}, {fixture: well(), self: silent(2), ready: true},
			{fixture: well(), self: silent(3), why: "does not answer"}, {fixture: well(), ready: true},
		}},
		{"a refused key takes nobody out", []moment{
			{fixture: well(), ready: true},
			{fixture: well().down(0), self: &Self{Peer: id(0), Cause: topology.RefusedKey}, ready: true, why: "refuses the API key"},
			{fixture: well(), ready: true},
		}},
		{"nor does it let anybody in", []moment{{fixture: well(), self: &Self{Cause: topology.RefusedKey}, why: "refuses the API key"}}},
		{"telemetry that waits takes nobody out", []moment{
			{fixture: well(), ready: true},
			{fixture: well().change(0, unreported), ready: true, why: "whole when last observed"},
			{fixture: well(), ready: true},
			{fixture: consensusStops(well().change(0, unreported), 0), why: "that of a majority works"},
		}},
		{"nor does it let anybody in who has not reported", []moment{{fixture: well().change(0, unreported), why: "not reported its shards"}}},
		{"a new process begins anew", []moment{{fixture: well(), ready: true}, {fixture: restarted(well()), unwell: true}, {fixture: restarted(well()), ready: true}}},
		{"removal opens it", []moment{{fixture: well(), ready: true}, {fixture: well().remove(0), why: "stopped"}}},
		{"removal that the peer has not seen", []moment{
			{fixture: well(), ready: true},
			{fixture: well().remove(0).change(0, func(v *topology.View) {
				v.Cluster = newFixture(3).views[0].Cluster
			}), why: "removed"},
		}},
		{"removal that two removed peers have not seen, in a cluster of one", []moment{
			{fixture: well(), ready: true},
			{fixture: newFixture(3).change(1, func(v *topology.View) { v.Cluster.Peers = v.Cluster.Peers[1:2] }), ready: true}, // q-1 alone remains, says q-1 alone
			{fixture: newFixture(3).change(1, func(v *topology.View) { v.Cluster.Peers = v.Cluster.Peers[1:2] }).change(2, func(v *topology.View) { v.Cluster.Peers = v.Cluster.Peers[1:] }), why: "removed"},
		}},
		{"one of two others does not list it yet", []moment{
			{fixture: well(), ready: true},
			{fixture: well().change(1, func(v *topology.View) { v.Cluster.Peers = v.Cluster.Peers[1:] }), ready: true},
		}},
		{"a second cluster is not ready, nor disturbs the first", []moment{{
			fixture: well().remove(0).change(0, func(v *topology.View) { v.Cluster.Consensus.Status = "working" }), why: "removed",
		}}},
		{"a second cluster of one next to one", []moment{
			{fixture: newFixture(2), ready: true},
			{fixture: newFixture(2).remove(1).change(1, func(v *topology.View) { v.Cluster.Consensus.Status = "working" }), ready: true},
		}},
		{"neither of two that do not know each other", []moment{{
			fixture: newFixture(2).remove(1).change(1, func(v *topology.View) { v.Cluster.Consensus.Status = "working" }), why: "one cluster",
		}}},
		{"without cluster mode", []moment{
			{fixture: &fixture{}, self: &Self{Answers: true, Single: true}, unwell: true, why: "/readyz"},
			{fixture: &fixture{}, self: &Self{Answers: true, Single: true}, ready: true},
		}},
		{"consensus that has stopped everywhere takes nobody out", []moment{
			{fixture: well(), ready: true},
			{fixture: consensusStops(well(), 0, 1, 2), ready: true},
			{fixture: consensusStops(well(), 0, 1), ready: true},
			{fixture: consensusStops(well(), 0, 1).down(2), ready: true},
			{fixture: consensusStops(well(), 0), why: "that of a majority works"},
		}},
		{"consensus that has stopped here, and the others elect a leader", []moment{
			{fixture: well(), ready: true},
			{fixture: consensusStops(well(), 0).change(1, noLeader).change(2, noLeader), why: "that of a majority works"},
		}},
		{"nobody becomes ready without consensus", []moment{
			{fixture: consensusStops(well(), 0, 1), why: "consensus has stopped"},
			{fixture: consensusStops(well(), 0, 1, 2), why: "consensus has stopped"},
		}},
		{"a consensus that the server restarts takes nobody out", []moment{
			{fixture: well(), ready: true},
			{fixture: consensusRestarts(well(), 1, 0), ready: true},
			{fixture: consensusRestarts(well(), 6, 0).change(0, unreported), ready: true},
			{fixture: well(), ready: true},
			{fixture: consensusRestarts(well(), 2, 0, 1, 2), ready: true},
			{fixture: consensusRestarts(well(), 7, 0), why: "that of a majority works"}, // for a minute it has not come back
		}},
		{"a new pod waits for it", []moment{
			{fixture: consensusRestarts(well(), 1, 0), why: "about to restart it"},
			{fixture: consensusRestarts(well(), 1, 1, 2).change(0, noLeader), why: "no leader"}, // there will be one
			{fixture: well(), ready: true},
		}},
		{"a server that gets full stays ready", []moment{
			{fixture: well(), ready: true},
			{fixture: newFixture(3).shard(0, dead, active).full(0), ready: true},
		}},
		{"a full server restarts: /readyz says no as long as it is full", []moment{
			{fixture: newFixture(3).shard(0, dead, active), unwell: true, why: "/readyz"},
			{fixture: newFixture(3).shard(0, dead, active).full(0).change(0, func(v *topology.View) { v.Cluster.Raft.PendingOperations = 2 }), unwell: true, why: "/readyz"},
			{fixture: newFixture(3).shard(0, dead, active).full(0).change(1, func(v *topology.View) { v.Cluster.Raft.Commit = 9 }), unwell: true, why: "/readyz"},
			{fixture: newFixture(3).shard(0, clusterapi.Partial, active).full(0), unwell: true, why: "c/0"}, // a transfer that began before
			{fixture: newFixture(3).shard(0, dead, active).full(0), unwell: true, ready: true, why: "below its quota of disk"},
		}},
		{"removed peers that outnumber the members", []moment{
			{fixture: newFixture(5), ready: true},
			{fixture: newFixture(5).remove(0).remove(1).remove(2), why: "that of a majority works"},
		}},
		{"one replica", []moment{{fixture: newFixture(1).shard(0, active), ready: true}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			require.NotEmpty(t, c.moments)
			progress := Progress{}
			for i, m := range c.moments {
				self := Self{Peer: id(0), Answers: true}
				if m.self != nil {
					self = *m.self
				}
				before := progress
				var r Readiness
				progress, r = progress.Observe(self, m.fixture.draw(), !m.unwell)
				require.Equal(t, m.ready, r.Ready, "moment %d: %s", i, r.Why)
				assert.Contains(t, r.Why, m.why, "moment %d", i)
				again, _ := before.Observe(self, m.fixture.draw(), !m.unwell)
				assert.Equal(t, progress, again, "a look changes nothing of what it starts from")
			}
		})
	}
}

// TestARolloutHealsConsensus: the consensus has stopped everywhere, and each restart starts it on one peer. Kubernetes
// restarts the next pod only when the one before is ready.
func TestARolloutHealsConsensus(t *testing.T) {
	t.Parallel()
	for _, n := range []int{3, 5} {
		w := newFixture(n).shard(0, active, active)
		for ordinal := range n {
			consensusStops(w, ordinal).change(ordinal, noLeader)
		}
		for next := n - 1; next >= 0; next-- {
			v := MayStop(StopCase{
				Held: time.Minute, Limits: Limits{MaxWait: 30 * time.Minute, Grace: time.Hour}, Permitted: true,
				Pod: names.Pod(next), Ordinal: next, Self: Self{Peer: id(next), Answers: true}, Picture: w.draw(),
				StatefulSet: kube.StatefulSet{UID: "s1", Replicas: n}, OwnPod: kube.Pod{OwnerUID: "s1", Deleting: true},
			})
			require.True(t, v.Release, "q-%d of %d stops: %s", next, n, v.Why)
			w.change(next, func(v *topology.View) { v.Cluster.Consensus.Status = "working" })
			for ordinal := next; 2*(n-next) > n && ordinal < n; ordinal++ {
				w.change(ordinal, func(v *topology.View) { v.Cluster.Raft.Leader = id(n - 1) })
			}
			_, r := Progress{}.Observe(Self{Peer: id(next), Answers: true}, w.draw(), true)
			require.True(t, r.Ready, "q-%d of %d is back: %s", next, n, r.Why)
		}
	}
}

// consensusStops has the consensus of some peers stopped by an error.
func consensusStops(w *fixture, ordinals ...int) *fixture {
	for _, ordinal := range ordinals {
		w.change(ordinal, func(v *topology.View) { v.Cluster.Consensus.Status = "stopped_with_err" })
	}
	return w
}

// consensusRestarts has the servers of some peers about to restart their consensus, for the given time.
func consensusRestarts(w *fixture, attempt int, ordinals ...int) *fixture {
	consensusStops(w, ordinals...)
	for _, ordinal := range ordinals {
		w.change(ordinal, func(v *topology.View) {
			v.Cluster.Consensus.Err = fmt.Sprintf("no space left; restarting consensus thread (attempt %d, next attempt in %d sec)", attempt, 1<<(attempt-1))
		})
	}
	return w
}

// unreported is a peer that answers, and whose telemetry waits.
func unreported(v *topology.View) { v.StateErr = context.DeadlineExceeded }

func noLeader(v *topology.View) { v.Cluster.Raft.Leader = 0 }

func TestLatchFile(t *testing.T) {
	t.Parallel()
	shared := t.TempDir()
	progress, err := readProgress(shared)
	require.NoError(t, err)
	assert.Equal(t, Progress{}, progress)
	want := Progress{Process: began, Closed: true, Sick: map[string]bool{"c/0": false}}
	require.NoError(t, writeProgress(shared, want))
	progress, err = readProgress(shared)
	require.NoError(t, err)
	assert.Equal(t, want, progress)
	_, r := progress.Observe(Self{Peer: id(0), Answers: true}, newFixture(3).draw(), false)
	assert.True(t, r.Ready, "a new sidecar of the same process goes on where the old one ended")
}
