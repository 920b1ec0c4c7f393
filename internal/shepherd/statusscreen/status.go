// Package statusscreen formats the state of a cluster for people: one screen of text, or the same as JSON. It makes
// no requests.
package statusscreen

import (
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// Status is the state of a cluster at one moment, with the next changes of tend.
type Status struct {
	At          time.Time    `json:"at"`
	StatefulSet StatefulSet  `json:"statefulSet"`
	Leader      string       `json:"leader,omitempty"`
	Term        uint64       `json:"term,omitempty"`
	Versions    []string     `json:"versions"`
	Whole       bool         `json:"whole"`
	NotWhole    []string     `json:"notWhole,omitempty"`
	NotReady    []NotReady   `json:"notReady,omitempty"`
	Peers       []Peer       `json:"peers"`
	Collections []Collection `json:"collections"`
	Transfers   []Transfer   `json:"transfers"`
	Volumes     []Volume     `json:"volumes"`
	// VolumeSnapshots is a sentence about the sets of volume snapshots; it is empty if the release takes none.
	VolumeSnapshots string `json:"volumeSnapshots,omitempty"`
	// Permit is the pod that holds the stop permit.
	Permit string `json:"stopPermit,omitempty"`
	// Drain is nil unless a peer that leaves has replicas.
	Drain *Drain `json:"drain,omitempty"`
	// DecidedAt is when tend made the decision in Drain, Held, Next and Notes; zero if they are an estimate.
	DecidedAt time.Time `json:"decidedAt,omitzero"`
	// Held is why nothing would be changed now.
	Held  string        `json:"held,omitempty"`
	Next  []Move        `json:"next"`
	Notes []decide.Note `json:"notes"`
}

// StatefulSet describes the StatefulSet of the pods.
type StatefulSet struct {
	Name     string `json:"name"`
	Replicas int    `json:"replicas"`
	Ready    int    `json:"ready"`
	State    string `json:"state"`
}

// Peer is a member of the cluster, or a pod without a member.
type Peer struct {
	Pod      string            `json:"pod,omitempty"`
	ID       clusterapi.PeerID `json:"peer,omitempty"`
	State    string            `json:"state"`
	Zone     string            `json:"zone,omitempty"`
	Version  string            `json:"version,omitempty"`
	Replicas int               `json:"replicas"`
	// Points and Bytes are -1 if the peer does not answer.
	Points int   `json:"points"`
	Bytes  int64 `json:"bytes"`
}

// Collection summarizes the replicas of a collection.
type Collection struct {
	Name              string                          `json:"name"`
	ReplicationFactor int                             `json:"replicationFactor"`
	Shards            int                             `json:"shards"`
	Replicas          map[clusterapi.ReplicaState]int `json:"replicas"`
	Missing           int                             `json:"missing"`
	Points            int                             `json:"points"`
}

// Transfer is a shard transfer in progress.
type Transfer struct {
	Shard   string `json:"shard"`
	From    string `json:"from"`
	To      string `json:"to"`
	Method  string `json:"method,omitempty"`
	Comment string `json:"comment,omitempty"`
}

// Volume is the volume of a claim. Sizes are in bytes.
type Volume struct {
	Claim string `json:"claim"`
	Class string `json:"class,omitempty"`
	Size  int64  `json:"size"`
	// Used is -1 if it is unknown. Only data volumes are measured.
	Used int64 `json:"used"`
	// FileSystem is the size of the file system that Used is of. It exceeds Size where volumes share a disk.
	FileSystem int64 `json:"fileSystem,omitempty"`
	// Pending says how the volume differs from its claim template.
	Pending string `json:"pending,omitempty"`
}

// Move is a change that would be made.
type Move struct {
	Kind  plan.Kind `json:"kind"`
	Shard string    `json:"shard,omitempty"`
	From  string    `json:"from"`
	To    string    `json:"to,omitempty"`
	Bytes int64     `json:"bytes"`
	Why   string    `json:"why"`
}

// MakeStatus summarizes a situation. permit is the pod that holds the stop permit.
func MakeStatus(name, permit string, f decide.Snapshot, p topology.ClusterState, o decide.Decision) Status {
	s := Status{
		Permit:      permit,
		NotReady:    notReady(f),
		At:          p.At,
		StatefulSet: statefulSet(name, f),
		Peers:       peers(f, p, o.Goal),
		Collections: collections(p),
		Transfers:   transfers(p),
		Volumes:     volumes(f),
		Versions:    versions(p),
		Drain:       drain(p, o),
		Held:        o.Held,
		Next:        moves(p, o.Plan.Moves),
		Notes:       append([]decide.Note{}, o.Notes...),
	}
	s.Whole, s.NotWhole = f.Whole(p)
	if ok, _ := p.Quorum(); ok {
		s.Leader, s.Term = leader(p)
	}
	s.Notes = append(s.Notes, protocol.FeatureNotes(f.State)...)
	s.Notes = append(s.Notes, decide.WritesNeedingAllReplicas(p)...)
	s.Notes = append(s.Notes, decide.ShardKeyNotes(p)...)
	for _, silent := range p.Silent {
		switch {
		case silent.Err == "":
		case silent.Cause == topology.RefusedKey:
			s.Notes = append(s.Notes, decide.Note{Reason: "NoAnswer", Warning: true, Text: fmt.Sprintf("%s refuses the API key: %s", silent.Pod, silent.Err)})
		default:
			s.Notes = append(s.Notes, decide.Note{Reason: "NoAnswer", Warning: true, Text: fmt.Sprintf("%s does not answer: %s", silent.Pod, silent.Err)})
		}
	}
	return s
}

func statefulSet(name string, f decide.Snapshot) StatefulSet {
	ready := 0
	for _, pod := range f.Pods {
		if pod.Ready {
			ready++
		}
	}
	return StatefulSet{Name: name, Replicas: f.StatefulSet.Replicas, Ready: ready, State: stateOf(f.StatefulSet)}
}

func stateOf(s kube.StatefulSet) string {
	switch {
	case s.NamespaceEnding:
		return "its namespace is being deleted"
	case s.Gone:
		return "gone"
	case s.Deleting:
		return "being deleted"
	case s.Paused && s.Updating:
		return "paused, changing"
	case s.Paused:
		return "paused"
	case s.Updating:
		return "changing"
	default:
		return "steady"
	}
}

// peers returns the members and the pods without a member, sorted by ordinal; entries without a pod come last.
func peers(f decide.Snapshot, p topology.ClusterState, w plan.Goal) []Peer {
	list := []Peer{}
	for _, m := range p.Members {
		peer := Peer{Pod: m.Pod, ID: m.ID, Version: m.Version, State: peerState(p, w, m), Zone: w.Zones[m.ID], Points: -1, Bytes: -1}
		if m.Answers {
			peer.Points, peer.Bytes = 0, 0
		}
		for _, r := range p.Replicas(m.ID) {
			peer.Replicas++
			if m.Answers {
				peer.Points += max(0, r.Points)
				peer.Bytes += max(0, r.Bytes)
			}
		}
		list = append(list, peer)
	}
	for _, pod := range f.Pods {
		if len(p.ByPod(pod.Name)) == 0 {
			list = append(list, Peer{Pod: pod.Name, State: podState(pod), Zone: pod.Zone, Points: -1, Bytes: -1})
		}
	}
	ordinals := map[string]int{}
	for _, m := range p.Members {
		if m.Pod != "" {
			ordinals[m.Pod] = m.Ordinal
		}
	}
	for _, pod := range f.Pods {
		ordinals[pod.Name] = pod.Ordinal
	}
	slices.SortStableFunc(list, func(a, b Peer) int {
		left, leftKnown := ordinals[a.Pod]
		right, rightKnown := ordinals[b.Pod]
		switch {
		case leftKnown && rightKnown:
			return left - right
		case leftKnown:
			return -1
		case rightKnown:
			return 1
		default:
			return 0
		}
	})
	return list
}

func podState(pod kube.Pod) string {
	switch {
	case pod.Deleting:
		return "stopping"
	case pod.Starting:
		return "waiting to start"
	case pod.Crashing:
		return "crashing"
	default:
		return "starting"
	}
}

func peerState(p topology.ClusterState, w plan.Goal, m topology.Member) string {
	var state string
	switch {
	case !p.Joined(m.ID):
		return "outside the cluster"
	case !m.Answers:
		state = "silent"
	case m.Restarting:
		state = "consensus restarts"
	case !m.Working:
		state = "consensus stopped"
	case !m.Raft.IsVoter:
		state = "learning"
	case m.Raft.Leader == m.ID:
		state = "leader"
	default:
		state = "follower"
	}
	switch {
	case w.Lost[m.ID]:
		state += ", lost"
	case w.Leaving[m.ID]:
		state += ", leaving"
	}
	if m.Quota.Full() != "" {
		state += ", full"
	}
	return state
}

// leader returns the leader that most answering members follow, and its term.
func leader(p topology.ClusterState) (string, uint64) {
	count := map[clusterapi.PeerID]int{}
	var most topology.Member
	for _, m := range p.Members {
		if m.Answers && m.Working && m.Raft.Leader != 0 {
			if count[m.Raft.Leader]++; count[m.Raft.Leader] > count[most.Raft.Leader] || most.Raft.Leader == 0 {
				most = m
			}
		}
	}
	return call(p, most.Raft.Leader), most.Raft.Term
}

func versions(p topology.ClusterState) []string {
	list := []string{}
	for _, m := range p.Members {
		if m.Answers && !slices.Contains(list, m.Version) {
			list = append(list, m.Version)
		}
	}
	slices.Sort(list)
	return list
}

func collections(p topology.ClusterState) []Collection {
	list := []Collection{}
	joined := p.Size()
	for _, c := range p.Collections {
		sum := Collection{Name: c.Name, ReplicationFactor: c.ReplicationFactor, Shards: len(c.Shards), Replicas: map[clusterapi.ReplicaState]int{}}
		for _, s := range c.Shards {
			points := 0
			for _, r := range s.Replicas {
				sum.Replicas[r.State]++
				if r.State == clusterapi.Active {
					points = max(points, r.Points)
				}
			}
			sum.Points += points
			sum.Missing += max(0, c.Wanted(s, joined)-len(s.Replicas))
		}
		list = append(list, sum)
	}
	return list
}

func transfers(p topology.ClusterState) []Transfer {
	list := []Transfer{}
	for _, c := range p.Collections {
		for _, s := range c.Shards {
			for _, t := range s.Transfers {
				list = append(list, Transfer{
					Shard: plan.ShardName{Collection: c.Name, Shard: s.ID}.String(), From: call(p, t.From), To: call(p, t.To), Method: t.Method, Comment: t.Comment,
				})
			}
		}
	}
	return list
}

// volumes leaves out the claims of pods that were scaled away.
func volumes(f decide.Snapshot) []Volume {
	measured := map[string]kube.Claim{}
	for _, claim := range f.Claims {
		if claim.Size > 0 {
			measured[claim.Name] = claim
		}
	}
	list := []Volume{}
	for _, v := range f.Volumes {
		if v.Ordinal >= f.StatefulSet.Replicas {
			continue
		}
		volume := Volume{Claim: v.Claim, Class: v.Class, Size: v.Capacity, Used: -1}
		if claim, found := measured[v.Claim]; found {
			volume.Used, volume.FileSystem = claim.Size-claim.Free, claim.Size
		}
		volume.Pending, _ = f.Pending(v)
		list = append(list, volume)
	}
	return list
}

func moves(p topology.ClusterState, planned []plan.Move) []Move {
	list := []Move{}
	for _, m := range planned {
		move := Move{Kind: m.Kind, From: call(p, m.From), Bytes: m.Bytes, Why: m.Why}
		if m.Kind != plan.RemovePeer {
			move.Shard = m.Shard.String()
		}
		if m.To != 0 {
			move.To = call(p, m.To)
		}
		list = append(list, move)
	}
	return list
}

// call returns the short name of a peer: its pod, or its id if the pod is unknown or has two peers.
func call(p topology.ClusterState, id clusterapi.PeerID) string {
	m, known := p.Member(id)
	if !known || m.Pod == "" || len(p.ByPod(m.Pod)) > 1 {
		return "peer " + id.String()
	}
	return m.Pod
}
