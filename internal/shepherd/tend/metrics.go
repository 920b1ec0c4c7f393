package tend

import (
	"cmp"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// metrics has facts that Qdrant does not export, and the work of tend.
type metrics struct {
	peers, replicas, missing, transferAge, blocked, silent, forced *prometheus.GaugeVec
	fenced, lone, unavailable, unrecovered, restores               *prometheus.GaugeVec
	withoutPod, transfers, observed, paused, unsupported, minimum  prometheus.Gauge
	moves, drains, rebalances, failures                            *prometheus.CounterVec
	points, bytes, eventsLost                                      prometheus.Counter
}

func newMetrics(r prometheus.Registerer) (*metrics, error) {
	gauge := func(name, help string) prometheus.Gauge {
		return prometheus.NewGauge(prometheus.GaugeOpts{Name: "shepherd_" + name, Help: help})
	}
	gauges := func(name, help string, labels ...string) *prometheus.GaugeVec {
		return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "shepherd_" + name, Help: help}, labels)
	}
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Name: "shepherd_" + name, Help: help})
	}
	counters := func(name, help string, labels ...string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: "shepherd_" + name, Help: help}, labels)
	}
	m := &metrics{
		peers:       gauges("peer_info", "1 for each peer that answers, with the leader that it follows.", "peer", "pod", "leader"),
		replicas:    gauges("replicas", "Replicas by state; if peers disagree, by the least healthy state that a peer reports.", "collection", "state"),
		missing:     gauges("replicas_missing", "Replicas that a collection lacks to reach its replication factor or the number of peers.", "collection"),
		unavailable: gauges("shards_unavailable", "Shards of a collection without an Active replica on a peer that answers.", "collection"),
		unrecovered: gauges("replicas_unrecovered", "Dead replicas that could be recovered, in a collection without a transfer.", "collection"),
		withoutPod:  gauge("peers_without_pod", "Members of the cluster without a pod."),
		transfers:   gauge("transfers", "Shard transfers in progress."),
		transferAge: gauges("transfer_age_seconds", "How long a transfer has been seen.", "collection", "shard", "from", "to"),
		observed:    gauge("last_observation_timestamp_seconds", "Time at which at least one peer last answered an observation of the cluster."),
		moves:       counters("moves_total", "Moves that were started, finished or failed.", "kind", "why", "result"),
		points:      counter("points_moved_total", "Points in replicas that finished moves created."),
		bytes:       counter("bytes_moved_total", "Estimated bytes of vectors and payload in replicas that finished moves created."),
		drains:      counters("drains_total", "Drains of peers that were started, finished, turned round (the peer stays), or failed (the pod was gone too early).", "result"),
		rebalances:  counters("rebalances_total", "Rebalances that were started, finished or interrupted.", "result"),
		silent:      gauges("servers_without_answer", "Servers that gave no usable answer at the last observation, by reason.", "reason"),
		blocked:     gauges("blocked", "Problems that wait for something or somebody, by reason.", "reason"),
		forced:      gauges("last_forced_stop_timestamp_seconds", "Time of the last stop of a pod that did not wait until it was safe, by reason.", "pod", "reason"),
		fenced:      gauges("last_fenced_timestamp_seconds", "Last time at which the server of a pod is known to have been fenced.", "pod", "reason"),
		lone:        gauges("lone_write_spans", "Spans of time in which a pod may have lost acknowledged writes, and that nobody has cleared.", "pod"),
		restores:    gauges("unfinished_restore", "1 while an empty replica of a collection serves beside one with points.", "collection"),
		paused:      gauge("paused", "1 while the StatefulSet is annotated as paused."),
		unsupported: gauge("unsupported_server", "1 while a peer runs a server that is too old; shepherd changes nothing then."),
		failures:    counters("observation_errors_total", "Observations in which a pod's server, or Kubernetes, did not answer.", "target"),
		eventsLost:  counter("events_lost_total", "Events that were not written, because too many were waiting or the API server refused them."),
		minimum:     gauge("replicas_desired_minimum", "The number of replicas below which the guard refuses to scale down."),
	}
	for _, c := range []prometheus.Collector{
		m.peers, m.replicas, m.missing, m.unavailable, m.unrecovered, m.withoutPod, m.transfers, m.transferAge, m.observed, m.moves, m.points, m.bytes, m.drains,
		m.rebalances, m.blocked, m.silent, m.forced, m.fenced, m.lone, m.restores, m.paused, m.unsupported, m.failures, m.minimum, m.eventsLost,
	} {
		if err := r.Register(c); err != nil {
			return nil, err
		}
	}
	// The first increase of a series is visible only if the series exists before.
	for _, target := range []string{targetQdrant, targetKubernetes} {
		m.failures.WithLabelValues(target)
	}
	for _, result := range []string{started, finished, turnedRound, failed} {
		m.drains.WithLabelValues(result)
	}
	for _, result := range []string{started, finished, interrupted} {
		m.rebalances.WithLabelValues(result)
	}
	for _, kind := range plan.Kinds() {
		for _, why := range kind.Whys() {
			for _, result := range []string{started, finished, failed} {
				m.moves.WithLabelValues(string(kind), why, result)
			}
		}
	}
	return m, nil
}

// Values of labels.
const (
	targetQdrant     = "qdrant"
	targetKubernetes = "kubernetes"

	started     = "started"
	finished    = "finished"
	failed      = "failed"
	turnedRound = "turned_round"
	interrupted = "interrupted"
)

// show sets all gauges from one observation.
func (m *metrics) show(f decide.Snapshot, p topology.ClusterState, d decide.Decision, seen map[transferKey]watched) {
	m.paused.Set(number(f.StatefulSet.Paused))
	m.unsupported.Set(number(p.Unsupported() != ""))
	least, _ := decide.MinReplicas(p)
	m.minimum.Set(float64(least))
	m.showClaims(f.Claims)
	m.peers.Reset()
	gone, joined := 0, 0
	answering := false
	for _, member := range p.Members {
		if decide.WithoutPod(f, p, member) {
			gone++
		}
		if p.Joined(member.ID) && !d.Goal.Leaving[member.ID] {
			joined++
		}
		if member.Answers {
			answering = true
			m.peers.WithLabelValues(member.ID.String(), member.Pod, member.Raft.Leader.String()).Set(1)
		}
	}
	m.withoutPod.Set(float64(gone))
	for _, cause := range causes {
		m.silent.WithLabelValues(string(cause)).Set(0)
	}
	for _, s := range p.Silent {
		m.silent.WithLabelValues(string(s.Cause)).Inc()
	}
	m.blocked.Reset()
	for _, note := range d.Notes {
		if note.Warning {
			m.blocked.WithLabelValues(note.Reason).Add(float64(max(1, note.Count)))
		}
	}
	if !answering {
		return // keep the last values; the timestamp shows their age
	}
	m.observed.Set(float64(p.At.UnixMilli()) / 1000)
	m.showShards(p, joined, seen)
}

func (m *metrics) showClaims(claims []kube.Claim) {
	m.forced.Reset()
	m.fenced.Reset()
	m.lone.Reset()
	for _, claim := range claims {
		if report := claim.Isolation; !report.Fenced.IsZero() {
			last := cmp.Or(report.Lifted, report.Renewed, report.Fenced)
			m.fenced.WithLabelValues(claim.Pod(), report.Reason()).Set(float64(last.Unix()))
		}
		if stop := claim.Forced; !stop.At.IsZero() {
			m.forced.WithLabelValues(claim.Pod(), stop.Reason).Set(float64(stop.At.Unix()))
		}
		m.lone.WithLabelValues(claim.Pod()).Set(float64(len(claim.OpenLoneWrites())))
	}
}

func (m *metrics) showShards(p topology.ClusterState, joined int, seen map[transferKey]watched) {
	m.replicas.Reset()
	m.missing.Reset()
	m.unavailable.Reset()
	m.unrecovered.Reset()
	m.transferAge.Reset()
	transfers := 0
	for _, c := range p.Collections {
		missing := 0
		// With a series of 0, an alert on Active replicas fires if there are none.
		m.replicas.WithLabelValues(c.Name, string(clusterapi.Active)).Set(0)
		for _, s := range c.Shards {
			missing += max(0, c.Wanted(s, joined)-len(s.Replicas))
			m.unavailable.WithLabelValues(c.Name).Add(number(!p.WholeWithout(s)))
			for _, r := range s.Replicas {
				m.replicas.WithLabelValues(c.Name, string(r.State)).Add(1)
			}
			transfers += len(s.Transfers)
			for _, t := range s.Transfers {
				age := p.At.Sub(seen[transferKey{c.Name, s.ID, t.From, t.To}].began).Seconds()
				m.transferAge.WithLabelValues(c.Name, strconv.Itoa(int(s.ID)), t.From.String(), t.To.String()).Set(max(age, 0))
			}
		}
		m.missing.WithLabelValues(c.Name).Set(float64(missing))
		m.unrecovered.WithLabelValues(c.Name).Set(float64(p.Unrecovered(c)))
	}
	m.transfers.Set(float64(transfers))
	m.restores.Reset()
	for _, name := range decide.UnfinishedRestores(p) {
		m.restores.WithLabelValues(name).Set(1)
	}
}

func (m *metrics) move(move plan.Move, result string) {
	m.moves.WithLabelValues(string(move.Kind), move.Why, result).Inc()
}

func number(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}

// causes are the values of topology.Cause, for the metric.
var causes = []topology.Cause{
	topology.Unreachable, topology.RefusedKey, topology.Slow, topology.Failing, topology.Malformed, topology.Disabled,
}
