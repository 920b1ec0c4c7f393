package indexing

import (
	"context"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
)

// requestTimeout bounds a request, because a peer that recovers a snapshot may not answer for minutes.
const requestTimeout = 30 * time.Second

// Monitor checks the collections of a cluster. It is a periodic.Reconciler.
type Monitor struct {
	peers     func(context.Context) (clusterclient.Peers, error)
	unindexed *prometheus.GaugeVec
	red       *prometheus.GaugeVec
	log       *slog.Logger

	verdicts map[string]verdict
	// differed has the collections whose settings differed between peers at the last check.
	differed map[string]bool
	problems []error
}

// NewMonitor registers the metrics of a monitor.
func NewMonitor(peers func(context.Context) (clusterclient.Peers, error), registerer prometheus.Registerer, log *slog.Logger) *Monitor {
	unindexed := promauto.With(registerer).NewGaugeVec(prometheus.GaugeOpts{
		Name: "shepherd_unindexed_vectors", Help: "Vectors without a graph, of each large collection that stays mostly without one.",
	}, []string{"collection"})
	red := promauto.With(registerer).NewGaugeVec(prometheus.GaugeOpts{
		Name: "shepherd_red_replicas", Help: "Replicas on which an optimizer or an update has failed, of each collection that has some.",
	}, []string{"collection"})
	return &Monitor{peers: peers, unindexed: unindexed, red: red, log: log}
}

// Reconcile returns a problem for each slow or red collection. While a peer does not answer, it repeats the last result and
// returns no error: tend reports that peer, and a quick retry would not see the growth that shows a load.
func (m *Monitor) Reconcile(ctx context.Context) ([]error, error) {
	collections, err := m.read(ctx)
	if err != nil {
		m.log.InfoContext(ctx, "skipping the check of the graphs", "error", err)
		return m.problems, nil
	}
	verdicts, differed := map[string]verdict{}, map[string]bool{}
	unindexed, red := map[string]int{}, map[string]int{}
	var problems []error
	for _, name := range slices.Sorted(maps.Keys(collections)) {
		c := collections[name]
		if difference := differingSettings(name, c.peersBySettings); difference != nil {
			differed[name] = true
			if m.differed[name] { // a change reaches the peers one after another
				problems = append(problems, difference)
			}
		}
		if len(c.redOn) > 0 {
			red[name] = len(c.redOn)
			problems = append(problems, redProblem(name, c.redOn))
		}
		verdicts[name] = m.check(ctx, c)
		if verdicts[name].slow {
			unindexed[name] = verdicts[name].unindexed()
			problems = append(problems, verdicts[name].problem(name))
		}
	}
	m.export(m.unindexed, unindexed)
	m.export(m.red, red)
	m.verdicts, m.differed, m.problems = verdicts, differed, problems
	return problems, nil
}

// Off finds no problem, which clears those that a Monitor has reported.
type Off struct{}

// Reconcile implements periodic.Reconciler.
func (Off) Reconcile(context.Context) ([]error, error) { return nil, nil }

// observed is a collection, with a peer to ask about it.
type observed struct {
	*collection
	peer *clusterapi.Client
}

// read merges the telemetry of all peers, because each counts only the vectors of its own replicas.
func (m *Monitor) read(ctx context.Context) (map[string]observed, error) {
	peers, err := m.peers(ctx)
	if err != nil {
		return nil, err
	}
	if err := peers.Complete(); err != nil {
		return nil, err
	}
	collections := map[string]observed{}
	for _, peer := range peers.Clients {
		request, cancel := context.WithTimeout(ctx, requestTimeout)
		err := peer.EachIndexReport(request, func(report clusterapi.IndexReport) {
			if _, known := collections[report.Name]; !known {
				collections[report.Name] = observed{newCollection(report), peer}
			}
			collections[report.Name].add(nameOf(peer), report)
		})
		cancel()
		if err != nil {
			return nil, err
		}
	}
	return collections, nil
}

// nameOf returns the pod in a peer's address, or else the address.
func nameOf(peer *clusterapi.Client) string {
	address, err := url.Parse(peer.URL())
	if err != nil || !strings.Contains(address.Host, "-") {
		return peer.URL()
	}
	pod, _, _ := strings.Cut(address.Hostname(), ".")
	return pod
}

// check asks only for the description of a large collection, which costs a request to each of its shards.
func (m *Monitor) check(ctx context.Context, c observed) verdict {
	name, size := c.first.Name, c.size()
	if size.dense == 0 {
		return verdict{}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	described, err := c.peer.Collection(ctx, name)
	if err != nil {
		m.log.InfoContext(ctx, "skipping the check of a graph", "collection", name, "error", err)
		return m.verdicts[name]
	}
	now := observation{size: size, settings: c.first.Config.IndexSettings, status: described.Status, indexed: described.IndexedVectors}
	return judge(m.verdicts[name], now)
}

// export sets a gauge to the counts by collection. It does not reset the gauge, because a scrape in between would start
// an alert's waiting time again.
func (m *Monitor) export(gauge *prometheus.GaugeVec, counts map[string]int) {
	for name := range m.verdicts {
		if _, counted := counts[name]; !counted {
			gauge.DeleteLabelValues(name)
		}
	}
	for name, count := range counts {
		gauge.WithLabelValues(name).Set(float64(count))
	}
}
