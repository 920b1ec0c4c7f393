package topology

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// worst lists the states from the healthiest to the worst. A state that is not listed is worse than all others.
var worst = []clusterapi.ReplicaState{
	clusterapi.Active, clusterapi.ActiveRead, clusterapi.ReshardingScaleDown, clusterapi.Resharding, clusterapi.Listener, clusterapi.Recovery,
	clusterapi.PartialSnapshot, clusterapi.Partial, clusterapi.Initializing, clusterapi.ManualRecovery, clusterapi.Dead, Dummy,
}

func health(state clusterapi.ReplicaState) int {
	if i := slices.Index(worst, state); i >= 0 {
		return i
	}
	return len(worst)
}

// merger merges the reports of peers one by one, in any order, in time and memory that are linear in the number of
// shards. All reports describe the same replicas, except while the consensus is catching up, so each shard keeps the
// first description and notes whether another one differs.
//
// The reports of peers that have joined and those of others are kept apart: see draw.
type merger struct {
	joined map[clusterapi.PeerID]bool // those that answer and have joined

	mu       sync.Mutex
	of       [2]*merged // of peers that have joined, and of all others
	reported map[clusterapi.PeerID]bool
	reports  map[clusterapi.PeerID]report
}

// merged is the result of some reports.
type merged struct {
	reporters []reporter
	byName    map[string]*mergedCollection
}

// reporter is a peer whose report was merged, with its pod.
type reporter struct {
	peer    clusterapi.PeerID
	pod     string
	ordinal int
}

type mergedCollection struct {
	Collection
	factor  int // the first that was reported
	factors bool
	// consistency and consistencies are the same for the write consistency factor.
	consistency   int
	consistencies bool
	uuid          string // the first that was reported
	uuids         bool
	known         map[clusterapi.PeerID]bool
	shards        map[clusterapi.ShardID]*mergedShard
}

// mergedShard has, of each replica and transfer, in how many reports it is. A report without it differs from the
// others.
type mergedShard struct {
	key       string
	replicas  []mergedReplica
	transfers []mergedTransfer
	differ    bool
	unlisted  bool
}

type mergedReplica struct {
	peer         clusterapi.PeerID
	first, worst clusterapi.ReplicaState
	reports      int
}

type mergedTransfer struct {
	clusterapi.Transfer
	reports int
}

// report is what a peer says about its own replicas. It is remembered.
type report struct {
	at      time.Time
	version string
	started time.Time
	quota   *clusterapi.Quota
	own     map[string][]ownReplica // by collection
}

type ownReplica struct {
	shard      clusterapi.ShardID
	points     int
	bytes      int64
	dummy      bool
	optimizing bool
}

func newMerger(views []View) *merger {
	members, _ := members(answersOf(views), statefulSet(views))
	p := ClusterState{Members: members}
	m := &merger{joined: map[clusterapi.PeerID]bool{}, reported: map[clusterapi.PeerID]bool{}, reports: map[clusterapi.PeerID]report{}}
	for _, member := range members {
		m.joined[member.ID] = member.Answers && p.Joined(member.ID)
	}
	for i := range m.of {
		m.of[i] = &merged{byName: map[string]*mergedCollection{}}
	}
	return m
}

// add merges the report of a view, if there is one. The first of two reports of one peer counts.
func (m *merger) add(v View) {
	if v.StateErr != nil || v.silence() != "" {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	id := v.Cluster.PeerID
	if !m.reported[id] {
		m.reports[id] = ownReport(v.State, id)
	}
	m.reported[id] = true
	into := m.of[1]
	if m.joined[id] {
		into = m.of[0]
	}
	into.add(v)
}

// counted returns the reports that count: those of the joined peers, unless no peer has joined.
func (m *merger) counted() (reports *merged, joined bool) {
	for _, joined := range m.joined {
		if joined {
			return m.of[0], true
		}
	}
	return m.of[1], false
}

func ownReport(s clusterapi.State, id clusterapi.PeerID) report {
	r := report{own: map[string][]ownReplica{}}
	for _, c := range s.Collections {
		for _, replica := range c.Replicas {
			if replica.Local && replica.Peer == id {
				r.own[c.Name] = append(r.own[c.Name], ownReplica{replica.Shard, replica.Points, replica.Bytes, replica.Dummy, replica.Optimizing})
			}
		}
	}
	return r
}

func (m *merged) add(v View) {
	m.reporters = append(m.reporters, reporter{v.Cluster.PeerID, v.Pod, v.Ordinal})
	for i := range v.State.Collections {
		said := &v.State.Collections[i]
		c := m.byName[said.Name]
		if c == nil {
			c = &mergedCollection{
				Name: said.Name, factor: said.ReplicationFactor, consistency: said.WriteConsistencyFactor,
				known: map[clusterapi.PeerID]bool{}, shards: make(map[clusterapi.ShardID]*mergedShard, len(said.Shards)),
			}
			m.byName[said.Name] = c
		}
		c.add(v.Cluster.PeerID, said)
	}
}

func (c *mergedCollection) add(by clusterapi.PeerID, said *clusterapi.CollectionState) {
	c.known[by] = true
	c.factors = c.factors || said.ReplicationFactor != c.factor
	c.consistencies = c.consistencies || said.WriteConsistencyFactor != c.consistency
	c.uuid = cmp.Or(c.uuid, said.UUID)
	c.uuids = c.uuids || said.UUID != "" && said.UUID != c.uuid // older servers do not report it
	c.ReplicationFactor = max(c.ReplicationFactor, said.ReplicationFactor)
	c.WriteConsistencyFactor = max(c.WriteConsistencyFactor, said.WriteConsistencyFactor)
	c.MaxTimeout = max(c.MaxTimeout, said.MaxTimeout)
	c.Resharding = c.Resharding || said.Resharding
	for _, id := range said.Shards {
		c.shard(id)
	}
	for i := range said.Replicas {
		c.shard(said.Replicas[i].Shard).addReplica(&said.Replicas[i])
	}
	for _, id := range said.Unlisted {
		c.shard(id).unlisted = true
	}
	for i := range said.Transfers {
		c.shard(said.Transfers[i].Shard).addTransfer(said.Transfers[i])
	}
}

func (c *mergedCollection) shard(id clusterapi.ShardID) *mergedShard {
	s := c.shards[id]
	if s == nil {
		s = &mergedShard{}
		c.shards[id] = s
	}
	return s
}

func (s *mergedShard) addReplica(said *clusterapi.Replica) {
	s.key = cmp.Or(s.key, said.ShardKey)
	i := slices.IndexFunc(s.replicas, func(r mergedReplica) bool { return r.peer == said.Peer })
	if i < 0 {
		i = len(s.replicas)
		s.replicas = append(s.replicas, mergedReplica{peer: said.Peer, worst: said.State})
	}
	r := &s.replicas[i]
	r.reports++
	if !said.Suspended() {
		r.first = cmp.Or(r.first, said.State)
		s.differ = s.differ || said.State != r.first
	}
	if health(said.State) > health(r.worst) {
		r.worst = said.State
	}
}

// addTransfer keeps the comment of the source, the only one that sets it.
func (s *mergedShard) addTransfer(said clusterapi.Transfer) {
	i := slices.IndexFunc(s.transfers, func(t mergedTransfer) bool { return t.From == said.From && t.To == said.To })
	if i < 0 {
		s.transfers = append(s.transfers, mergedTransfer{said, 1})
		return
	}
	t := &s.transfers[i]
	t.reports++
	t.Comment = cmp.Or(t.Comment, said.Comment)
	s.differ = s.differ || said.Sync != t.Sync
}

// collections returns all collections, and the disagreements of the reports.
func (m *merged) collections() (list []Collection, doubts []Doubt) {
	slices.SortStableFunc(m.reporters, func(a, b reporter) int { return cmp.Compare(a.ordinal, b.ordinal) })
	for _, name := range slices.Sorted(maps.Keys(m.byName)) {
		collection, about := m.byName[name].merge(m.reporters)
		list = append(list, collection)
		for _, text := range about {
			doubts = append(doubts, Doubt{text, name})
		}
	}
	return list, doubts
}

func (c *mergedCollection) merge(reporters []reporter) (Collection, []string) {
	var doubts []string
	for _, by := range reporters {
		if !c.known[by.peer] {
			doubts = append(doubts, fmt.Sprintf("collection %s is unknown to peer %s (%s)", c.Name, by.peer, by.pod))
		}
	}
	if c.consistencies {
		doubts = append(doubts, fmt.Sprintf("answering peers name different write consistency factors of collection %s", c.Name))
	}
	if c.factors {
		doubts = append(doubts, fmt.Sprintf("answering peers name different replication factors of collection %s", c.Name))
	}
	if c.uuids {
		doubts = append(doubts, fmt.Sprintf("answering peers have different collections of the name %s: one was deleted and created again", c.Name))
	}
	agreed := len(doubts) == 0
	merged := c.Collection
	merged.Shards = make([]Shard, 0, len(c.shards))
	for _, id := range slices.Sorted(maps.Keys(c.shards)) {
		shard := c.shards[id].merge(id, len(reporters))
		if agreed && !shard.Agreed {
			doubts = append(doubts, fmt.Sprintf("answering peers disagree on the replicas or transfers of shard %s/%d", c.Name, id))
		}
		shard.Agreed = shard.Agreed && agreed
		merged.Keyed = merged.Keyed || shard.Key != ""
		merged.Shards = append(merged.Shards, shard)
	}
	return merged, doubts
}

func (s *mergedShard) merge(id clusterapi.ShardID, reports int) Shard {
	merged := Shard{ID: id, Key: s.key, Agreed: !s.differ, Unlisted: s.unlisted}
	for _, r := range s.replicas {
		state := r.worst
		if r.reports < reports {
			state, merged.Agreed = Unknown, false
		}
		merged.Replicas = append(merged.Replicas, Replica{Peer: r.peer, State: state, Points: -1, Bytes: -1})
	}
	for _, t := range s.transfers {
		merged.Agreed = merged.Agreed && t.reports == reports
		merged.Transfers = append(merged.Transfers, t.Transfer)
	}
	slices.SortFunc(merged.Replicas, func(a, b Replica) int { return cmp.Compare(a.Peer, b.Peer) })
	slices.SortFunc(merged.Transfers, func(a, b clusterapi.Transfer) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
	})
	return merged
}
