package decide

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

var (
	usualEntry = protocol.Entry{Index: 7, Term: 1, Digest: "a"}
	neverEntry = protocol.Entry{Index: 8, Term: 1, Digest: "b", Never: "why", Collection: "docs", UUID: "first"}
)

func withPendingEntries(skips protocol.Skips, entries ...protocol.Entry) (f Snapshot) {
	f.StatefulSet.Replicas, f.State = len(entries), map[string]string{}
	for ordinal, entry := range entries {
		f.Claims = append(f.Claims, kube.Claim{Name: fmt.Sprint("qdrant-storage-q-", ordinal), Ordinal: ordinal, PendingEntry: entry})
	}
	skips.Write(f.State)
	return f
}

func threeWorkingPeers() (p topology.ClusterState) {
	for id := range clusterapi.PeerID(3) {
		p.Members = append(p.Members, topology.Member{
			ID: id + 1, KnownBy: 3, Answers: true, Working: true, Reported: true, Raft: clusterapi.Raft{Leader: 1, Term: 1, IsVoter: true},
		})
	}
	return p
}

func TestWhatFollowsFromPendingEntries(t *testing.T) {
	t.Parallel()
	var none protocol.Entry
	decided, settled := protocol.Skips{{Entry: neverEntry}}, protocol.Skips{{Entry: neverEntry, Settled: time.Now()}}
	sameIndex := neverEntry
	sameIndex.Term++
	for name, c := range map[string]struct {
		pending    []protocol.Entry
		skips      protocol.Skips
		down       bool
		step, note string
	}{
		"nothing is pending":        {pending: []protocol.Entry{none, none, none}},
		"one slow server":           {pending: []protocol.Entry{usualEntry, none, none}, step: "refuse"},
		"two full disks":            {pending: []protocol.Entry{usualEntry, usualEntry, none}, step: "refuse", note: ConsensusStuck},
		"the only server":           {pending: []protocol.Entry{usualEntry}, step: "refuse", note: ConsensusStuck},
		"one that never applies":    {pending: []protocol.Entry{usualEntry, neverEntry, none}, step: "ask", note: ConsensusStuck},
		"the servers restart":       {pending: []protocol.Entry{neverEntry, none, none}, skips: decided, down: true, step: "wait", note: SkipUnfinished},
		"they have skipped it":      {pending: []protocol.Entry{none, none, none}, skips: decided, step: "settle", note: SkipUnfinished},
		"a new pod replays it":      {pending: []protocol.Entry{none, none, neverEntry}, skips: settled},
		"the index in another term": {pending: []protocol.Entry{sameIndex, none, none}, skips: settled, step: "ask", note: ConsensusStuck},
	} {
		f, p := withPendingEntries(c.skips, c.pending...), threeWorkingPeers()
		if c.down {
			p = topology.ClusterState{}
		}
		next, step, note := NextSkipStep(f, p, c.skips), "", ""
		for word, is := range map[string]bool{"ask": next.Ask != nil, "refuse": next.Refuse != nil, "settle": next.Settle != nil, "wait": next.Wait != ""} {
			if is {
				step += word
			}
		}
		for _, n := range pendingEntryNotes(f) {
			note += n.Reason
		}
		assert.Equal(t, []string{c.step, c.note}, []string{step, note}, name)
	}
}

func TestWhichCollectionIsDeletedAfterASkip(t *testing.T) {
	t.Parallel()
	skip, repeated := protocol.Skip{Entry: neverEntry}, protocol.Skip{Index: 9, UUID: "repeated"}
	f := withPendingEntries(protocol.Skips{skip, repeated, {Index: 10}})
	for name, c := range map[string]struct {
		uuids []string
		want  bool
	}{
		"no peer has it":               {[]string{"none", "none"}, true},
		"a peer has created it":        {[]string{"none", "first"}, true},
		"the client has repeated it":   {[]string{"repeated", "first"}, true},
		"a later request's collection": {[]string{"first", "later"}, false},
		"a collection without a UUID":  {[]string{""}, false},
		"no peer answers":              {nil, false},
	} {
		var views []map[string]clusterapi.CollectionState
		for _, id := range c.uuids {
			view := map[string]clusterapi.CollectionState{"other": {UUID: "other"}}
			if id != "none" {
				view["docs"] = clusterapi.CollectionState{UUID: id}
			}
			views = append(views, view)
		}
		assert.Equal(t, c.want, MayDeleteCreated(f, skip, views), name)
	}
	filled := clusterapi.CollectionState{UUID: "first", Replicas: []clusterapi.Replica{{}, {Points: 1}}}
	assert.False(t, MayDeleteCreated(f, skip, []map[string]clusterapi.CollectionState{{"docs": filled}}), "it has points")
	assert.False(t, MayDeleteCreated(f, protocol.Skip{Collection: "docs", Receiver: 1}, []map[string]clusterapi.CollectionState{{}}), "a transfer")
}

func TestWhichReplicaIsOverwrittenAfterASkip(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		receiver, other clusterapi.ReplicaState
		running         bool
		copies, waits   bool
	}{
		"it waits for the transfer": {receiver: clusterapi.ManualRecovery, other: clusterapi.Active, copies: true, waits: true},
		"a transfer runs":           {receiver: clusterapi.ManualRecovery, other: clusterapi.Active, running: true, waits: true},
		"it is recovered":           {receiver: clusterapi.Active, other: clusterapi.Active},
		"its transfer has failed":   {receiver: clusterapi.Dead, other: clusterapi.Active, waits: true},
		"the other is Dead":         {receiver: clusterapi.ManualRecovery, other: clusterapi.Dead},
	} {
		p, shard := threeWorkingPeers(), topology.Shard{Replicas: []topology.Replica{{Peer: 1, State: c.receiver}, {Peer: 2, State: c.other}, {Peer: 3, State: c.other}}}
		if c.running {
			shard.Transfers = []clusterapi.Transfer{{}}
		}
		p.Collections = []topology.Collection{{Name: "docs", Shards: []topology.Shard{shard}}}
		skip := protocol.Skip{Collection: "docs", Source: 3, Receiver: 1}
		r := RecoverReceiver(skip, protocol.Skips{skip}, p)
		assert.Equal(t, []bool{c.copies, c.waits}, []bool{r.Next != nil, r.Waits}, name)
		if r.Next != nil {
			assert.Equal(t, []clusterapi.PeerID{3, 1}, []clusterapi.PeerID{r.Next.From, r.Next.To})
		}
	}
}
