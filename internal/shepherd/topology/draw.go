package topology

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Draw merges the views into a picture. It makes no requests.
//
// A view of shards counts only if most peers list the answering peer as a member: a peer that was removed, or that
// has founded another cluster, keeps answering with outdated facts. Such an answer is a doubt.
func Draw(at time.Time, views []View) ClusterState {
	reports := newMerger(views)
	for _, v := range views {
		reports.add(v)
	}
	p := draw(at, views, reports)
	p.settle(reports.reports)
	return p
}

// draw merges the views and the reports; the replicas lack what only their peers know.
func draw(at time.Time, views []View, reports *merger) ClusterState {
	picture := ClusterState{At: at}
	for _, v := range inOrder(views) {
		if why := v.silence(); why != "" {
			picture.Silent = append(picture.Silent, Silent{Pod: v.Pod, Ordinal: v.Ordinal, Cause: v.cause(), Err: why})
		}
	}
	members, disputes := members(answersOf(views), statefulSet(views))
	picture.Members = members
	for _, text := range append(disputes, picture.disputes()...) {
		picture.Doubts = append(picture.Doubts, Doubt{Text: text})
	}
	for i := range picture.Members {
		m := &picture.Members[i]
		if m.Reported = reports.reported[m.ID]; m.Reported {
			m.ReportedAt = at
		}
	}
	for _, v := range answersOf(views) {
		i, _ := picture.index(v.Cluster.PeerID)
		if m := &picture.Members[i]; v.StateErr != nil && !m.Reported {
			m.NoReport, m.NoReportCause = v.StateErr.Error(), CauseOf(v.StateErr)
		}
	}
	counted, joined := reports.counted()
	var doubts []Doubt
	picture.Collections, doubts = counted.collections()
	picture.Doubts = append(picture.Doubts, doubts...)
	if !joined {
		for _, c := range picture.Collections {
			for i := range c.Shards {
				c.Shards[i].Agreed = false
			}
		}
	}
	picture.Unreported = picture.answering() > 0 && len(counted.reporters) == 0
	return picture
}

// settle adds what each peer reports about its own replicas. A replica on a peer that answers, but has not reported
// for a while, is Unknown, because it may be a dummy.
func (p *ClusterState) settle(reports map[clusterapi.PeerID]report) {
	places := map[string]int{}
	for i, c := range p.Collections {
		places[c.Name] = i
	}
	for _, m := range p.Members {
		for name, own := range reports[m.ID].own {
			if i, known := places[name]; known {
				p.Collections[i].settle(m.ID, own)
			}
		}
	}
	doubtful := map[clusterapi.PeerID]bool{}
	for _, m := range p.Members {
		if m.Answers && !m.Reported && m.ReportedAt.IsZero() && p.Joined(m.ID) {
			doubtful[m.ID] = true
			p.Doubts = append(p.Doubts, Doubt{Text: fmt.Sprintf("%s does not report its shards", m)})
		}
	}
	if len(doubtful) == 0 {
		return
	}
	for _, c := range p.Collections {
		for i := range c.Shards {
			for j := range c.Shards[i].Replicas {
				if r := &c.Shards[i].Replicas[j]; doubtful[r.Peer] && health(r.State) < health(Dummy) {
					r.State = Unknown
				}
			}
		}
	}
}

// settle adds what a peer reports about its own replicas of the collection.
func (c *Collection) settle(id clusterapi.PeerID, own []ownReplica) {
	for _, said := range own {
		s := c.find(said.shard)
		if s == nil {
			continue
		}
		for i := range s.Replicas {
			r := &s.Replicas[i]
			if r.Peer != id {
				continue
			}
			r.Points, r.Bytes = said.points, said.bytes
			r.Optimizing = said.optimizing
			if said.dummy && health(r.State) < health(Dummy) {
				r.State = Dummy
			}
		}
	}
}

func inOrder(views []View) []View {
	return slices.SortedStableFunc(slices.Values(views), func(a, b View) int { return cmp.Compare(a.Ordinal, b.Ordinal) })
}

// answersOf returns the views that are valid answers, in order of their ordinals.
func answersOf(views []View) []View {
	return slices.DeleteFunc(inOrder(views), func(v View) bool { return v.silence() != "" })
}

// silence returns why the view is not a valid answer of a peer, or "".
func (v View) silence() string {
	switch {
	case v.Err != nil:
		return v.Err.Error()
	case !v.Cluster.Enabled || v.Cluster.PeerID == 0:
		return "the server runs without cluster mode"
	case v.State.PeerID != 0 && v.State.PeerID != v.Cluster.PeerID:
		return fmt.Sprintf("the server answered as peer %s and then as peer %s", v.Cluster.PeerID, v.State.PeerID)
	default:
		return ""
	}
}

func (v View) cause() Cause {
	switch {
	case v.Err != nil:
		return CauseOf(v.Err)
	case !v.Cluster.Enabled || v.Cluster.PeerID == 0:
		return Disabled
	default:
		return Malformed
	}
}

// fastRestarts is how many attempts to restart its consensus a server makes within a minute: they wait 1, 2, 4, 8, 16
// and 32 seconds. If these have failed, a cause remains that the server cannot cure, and the consensus counts as
// stopped.
const fastRestarts = 6

func restarting(c clusterapi.Consensus) bool { return c.Restart() > 0 && c.Restart() <= fastRestarts }

// members returns the peers that the answers name, and doubts about single peers.
func members(answers []View, statefulSet string) (list []Member, doubts []string) {
	byID := map[clusterapi.PeerID]*Member{}
	member := func(id clusterapi.PeerID) *Member {
		if byID[id] == nil {
			byID[id] = &Member{ID: id, Ordinal: -1}
		}
		return byID[id]
	}
	for _, v := range answers {
		again := member(v.Cluster.PeerID).Answers
		for _, peer := range v.Cluster.Peers {
			m := member(peer.ID)
			if !again && (v.Cluster.Consensus.Working() || restarting(v.Cluster.Consensus)) {
				m.KnownBy++
			}
			if m.URI != "" && peer.URI != m.URI {
				doubts = append(doubts, fmt.Sprintf("peer %s has the URI %s in one list and %s in that of %s", m.ID, m.URI, peer.URI, v.Pod))
			}
			if m.URI == "" || peer.ID == v.Cluster.PeerID {
				m.URI = peer.URI
			}
		}
		if again {
			doubts = append(doubts, fmt.Sprintf("peer %s answers at more than one pod, including %s", v.Cluster.PeerID, v.Pod))
			continue
		}
		m := member(v.Cluster.PeerID)
		m.Answers = true
		m.Version, m.Started, m.Quota = v.State.Version, v.State.Started, v.State.Quota
		m.Raft, m.Working, m.Peers = v.Cluster.Raft, v.Cluster.Consensus.Working(), slices.Clone(v.Cluster.Peers)
		m.RecoveryMode = v.State.RecoveryMode
		m.Restarting = restarting(v.Cluster.Consensus)
	}
	for _, m := range byID {
		m.Pod, m.Ordinal = podOf(m.URI, statefulSet)
	}
	for _, v := range answers {
		m := member(v.Cluster.PeerID)
		if m.Pod == "" {
			m.Pod, m.Ordinal = v.Pod, v.Ordinal
		}
		if m.Pod != v.Pod {
			doubts = append(doubts, fmt.Sprintf("peer %s answers at pod %s, but its URI is %s", m.ID, v.Pod, m.URI))
		}
	}
	for _, m := range byID {
		list = append(list, *m)
	}
	slices.SortFunc(list, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return list, doubts
}

// statefulSet returns the common name prefix of the views' pods.
func statefulSet(views []View) string {
	for _, v := range views {
		if name, found := strings.CutSuffix(v.Pod, "-"+strconv.Itoa(v.Ordinal)); found {
			return name
		}
	}
	return ""
}

// podOf returns the pod in the host of a peer's URI.
func podOf(uri, statefulSet string) (pod string, ordinal int) {
	parsed, err := url.Parse(uri)
	if err != nil || statefulSet == "" {
		return "", -1
	}
	label, _, _ := strings.Cut(parsed.Hostname(), ".")
	text, found := strings.CutPrefix(label, statefulSet+"-")
	if !found {
		return "", -1
	}
	ordinal, err = strconv.Atoi(text)
	if err != nil || ordinal < 0 || strconv.Itoa(ordinal) != text {
		return "", -1
	}
	return label, ordinal
}

// disputes returns the disagreements of the members about membership and leadership.
func (p ClusterState) disputes() []string {
	var doubts []string
	type reign struct {
		leader clusterapi.PeerID
		term   uint64
	}
	reigns := map[reign]bool{}
	for _, m := range p.Members {
		switch {
		case !p.Joined(m.ID) && m.Answers:
			doubts = append(doubts, fmt.Sprintf("%s answers, but most of the answering peers do not list it", m))
			continue
		case !p.Joined(m.ID):
			doubts = append(doubts, fmt.Sprintf("only %[2]d of %[3]d answering peers list %[1]s", m, m.KnownBy, p.answering()))
			continue
		}
		for _, other := range p.Members {
			if other.Answers && p.Joined(other.ID) && !other.Lists(m.ID) {
				doubts = append(doubts, fmt.Sprintf("%[2]s does not list %[1]s", m, other))
			}
		}
		if m.Answers {
			reigns[reign{m.Raft.Leader, m.Raft.Term}] = true
		}
		if m.Answers && !m.Working {
			doubts = append(doubts, fmt.Sprintf("%s does not take part in the consensus", m))
		}
	}
	if len(reigns) > 1 {
		doubts = append(doubts, "answering peers name different leaders or terms")
	}
	return doubts
}
