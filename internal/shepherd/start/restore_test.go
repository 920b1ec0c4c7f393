package start

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

const (
	productionURI = "http://q-0.q-headless.production.svc.cluster.local:6335"
	cloneURI      = "http://q-0.q-headless.clone.svc.cluster.local:6335"
)

// restoredSituation is pod 0 of a clone, on a volume from a snapshot that fits.
func restoredSituation() Situation {
	return Situation{
		URI: cloneURI, Fallback: "http://q-1:6335", Replicas: 2,
		Volume: Volume{Restored: "earlier", State: State{
			Exists: true, Peer: own, Term: 3, Commit: 40, URI: productionURI, Known: map[clusterapi.PeerID]string{own: productionURI, other: ""},
		}},
		Claim: kube.Claim{Name: "c", Peer: own, Restored: &protocol.Restored{ID: "now", Set: "s", Term: 3, Commit: 40, Peers: []clusterapi.PeerID{own, other}}},
	}
}

func TestDecideRestored(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*Situation)
		want   protocol.Verdict
		why    string
	}{
		"it fits":                     {func(*Situation) {}, protocol.Restore, "volume snapshots s"},
		"also with TLS in the clone":  {func(s *Situation) { s.URI = "https" + s.URI[4:] }, protocol.Restore, ""},
		"it was adapted":              {func(s *Situation) { s.Volume.Restored, s.Volume.State.URI, s.Volume.State.Commit = "now", cloneURI, 50 }, protocol.Start, ""},
		"it is empty":                 {func(s *Situation) { s.Volume.State = State{} }, protocol.WaitRestore, "its volume is empty"},
		"it is that of another pod":   {func(s *Situation) { s.Ordinal = 1 }, protocol.WaitRestore, "not that of pod 1"},
		"it knows a third peer":       {func(s *Situation) { s.Volume.State.Known[33] = "" }, protocol.WaitRestore, "not that of pod 0"},
		"it is from another moment":   {func(s *Situation) { s.Volume.State.Commit++ }, protocol.WaitRestore, "commit 41"},
		"the release has too few":     {func(s *Situation) { s.Replicas = 1 }, protocol.WaitRestore, "set replicas to 2"},
		"the server is too old":       {func(s *Situation) { s.WrongVersion = "it is" }, protocol.WaitVersion, ""},
		"a copy without the mark":     {func(s *Situation) { s.Claim.Restored = nil }, protocol.WaitClone, productionURI},
		"and without an API server":   {func(s *Situation) { s.Claim, s.API = kube.Claim{}, AwayForLong }, protocol.WaitClone, ""},
		"in place, the API went away": {func(s *Situation) { s.URI, s.API = productionURI, AwayForLong }, protocol.WaitKubernetes, ""},
	} {
		s := restoredSituation()
		c.change(&s)
		d := Decide(s)
		assert.Equal(t, c.want, d.Verdict, name)
		assert.Contains(t, d.Why, c.why, name)
	}
}

func TestElsewhere(t *testing.T) {
	t.Parallel()
	for stored, want := range map[string]bool{
		cloneURI: false,
		"http://q-0.q-headless.clone.svc.example.org:6335": false,
		"http://q-0.q-headless:6335":                       false,
		"http://10.1.2.3:6335":                             false,
		"":                                                 false,
		productionURI:                                      true,
		"http://p-0.p-headless.clone.svc.cluster.local:6335": true,
		"http://p-0.p-headless:6335":                         true,
	} {
		assert.Equal(t, want, elsewhere(Situation{URI: cloneURI, Volume: Volume{State: State{URI: stored}}}), stored)
	}
	for rolled, want := range map[string]bool{cloneURI: false, productionURI: true} {
		adopted := State{URI: "http://q-1.q-headless:6335", Known: map[clusterapi.PeerID]string{other: rolled}}
		assert.Equal(t, want, elsewhere(Situation{URI: cloneURI, Volume: Volume{State: adopted}}), rolled)
	}
}

// TestRestore adapts the volumes of three peers, each of them twice, as after a crash.
func TestRestore(t *testing.T) {
	t.Parallel()
	// Above 2^53, where a float64 rounds.
	peers := []clusterapi.PeerID{9007199254740993, 2, 3}
	mark := protocol.Restored{ID: "now", Term: 3, Commit: 40, Peers: peers}
	const shards = 12
	kept := map[int]clusterapi.PeerID{}
	for ordinal, peer := range peers {
		storage := t.TempDir()
		write := func(path, text string) {
			require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(storage, path)), 0o755))
			require.NoError(t, os.WriteFile(filepath.Join(storage, path), []byte(text), 0o644))
		}
		write(raftFile, fmt.Sprintf(`{"state":{"hard_state":{"term":3,"commit":40}},"this_peer_id":%d,"first_voter":%d,"peer_address_by_id":{"2":%q}}`, peer, peers[0], productionURI))
		write(raftLogDir+"/open-1", productionURI)
		for shard := range shards {
			write(fmt.Sprintf("collections/c[1]/%d/replica_state.json", shard),
				fmt.Sprintf(`{"is_local":true,"this_peer_id":%d,"peers":{"%d":"Active","2":"Active","3":"Dead"}}`, peer, peers[0]))
			write(fmt.Sprintf("collections/c[1]/%d/segments/a", shard), "")
		}
		for range 2 {
			require.NoError(t, restore(storage, mark, func(ordinal int) string { return fmt.Sprint("http://clone-", ordinal) }))
		}

		volume, err := ReadVolume(storage)
		require.NoError(t, err)
		assert.Equal(t, "now", volume.Restored)
		assert.Equal(t, fmt.Sprint("http://clone-", ordinal), volume.State.URI)
		assert.NoDirExists(t, filepath.Join(storage, raftLogDir))
		var raft map[string]json.RawMessage
		require.NoError(t, readJSON(filepath.Join(storage, raftFile), &raft))
		assert.Equal(t, "9007199254740993", string(raft["first_voter"]))
		assert.JSONEq(t, `{"term":3,"index":40}`, string(raft["latest_snapshot_meta"]))

		for shard := range shards {
			var state struct {
				Peers map[clusterapi.PeerID]clusterapi.ReplicaState
			}
			require.NoError(t, readJSON(filepath.Join(storage, fmt.Sprintf("collections/c[1]/%d/replica_state.json", shard)), &state))
			if ordinal == 0 {
				kept[shard], _ = keptCopy("", state.Peers)
			}
			want := map[clusterapi.PeerID]clusterapi.ReplicaState{peers[0]: clusterapi.Dead, 2: clusterapi.Dead, 3: clusterapi.Dead}
			want[kept[shard]] = clusterapi.Active
			assert.Equal(t, want, state.Peers, "all peers keep the same copy")
			discarded, err := exists(filepath.Join(storage, fmt.Sprintf("collections/c[1]/shard_%d.initializing", shard)))
			require.NoError(t, err)
			assert.Equal(t, peer != kept[shard], discarded)
			stays, err := exists(filepath.Join(storage, fmt.Sprintf("collections/c[1]/%d/segments", shard)))
			require.NoError(t, err)
			assert.Equal(t, !discarded, stays)
		}
	}
	senders := map[clusterapi.PeerID]bool{}
	for _, peer := range kept {
		senders[peer] = true
	}
	assert.Equal(t, map[clusterapi.PeerID]bool{peers[0]: true, 2: true}, senders, "both Active peers send copies, and the Dead one does not")
}
