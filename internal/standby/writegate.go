package standby

import (
	"context"
	"errors"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
)

// WriteGate publishes in the metadata of a cluster whether it refuses writes. The other region cannot tell by asking:
// during a rollout, one pod of the proxy refuses them while another passes them.
type WriteGate struct {
	Cluster clusterclient.Cluster
	// Closed reports whether the role is standby, and no pod of the proxy with another role is left.
	Closed func(context.Context) (bool, error)
	// Report returns what else the other region has to know, unless it is nil.
	Report func(context.Context) (Report, error)
	// SteppedDown is set to 1 while the other region is promoted with a higher term, unless it is nil.
	SteppedDown prometheus.Gauge
}

// Reconcile writes only a change, because each entry of the consensus makes the follower read the telemetry.
func (g WriteGate) Reconcile(ctx context.Context) (problems []error, err error) {
	closed, err := g.Closed(ctx)
	if err != nil {
		return nil, err
	}
	m, err := g.Cluster.Majority(ctx)
	if err != nil {
		return nil, err
	}
	// A planned promotion begins when the gate is closed, so the report has to be current by then.
	if err := g.publishReport(ctx, m.Leader); err != nil {
		return nil, err
	}
	published, err := gateClosed(ctx, m.Leader)
	if err == nil && published != closed {
		err = m.Leader.SetMetadata(ctx, gateKey, strconv.FormatBool(closed))
	}
	if err != nil {
		return nil, err
	}
	terms, err := clusterclient.ReadTerms(ctx, m.Leader)
	if err != nil {
		return nil, err
	}
	// With the role standby, the cluster refuses writes by intent, and the follower asks for the rejoin.
	steppedDown := terms.SteppedDown() && !closed
	if g.SteppedDown != nil {
		g.SteppedDown.Set(oneIf(steppedDown))
	}
	if steppedDown {
		return []error{errSteppedDown}, nil
	}
	return nil, nil
}

func (g WriteGate) publishReport(ctx context.Context, leader *clusterapi.Client) error {
	if g.Report == nil {
		return nil
	}
	report, err := g.Report(ctx)
	if err != nil {
		return err
	}
	return report.publish(ctx, leader)
}

func gateClosed(ctx context.Context, peer *clusterapi.Client) (bool, error) {
	published, err := peer.Metadata(ctx, gateKey)
	return published == "true", err
}

// Open returns nil if a proxy may pass writes to the cluster, after it has published that the gate is open. It needs no
// majority for its reads, because a peer that lags behind a promotion only makes it refuse.
func Open(ctx context.Context, c clusterclient.Cluster) error {
	peers, err := c.Peers(ctx)
	if err != nil {
		return err
	}
	phase, err := peers.First().Metadata(ctx, phaseKey)
	if err != nil {
		return err
	}
	if Phase(phase).hasCopies() {
		return errors.New("this cluster is not promoted: set standby.role=standby again, and run shepherd standby promote")
	}
	closed, err := gateClosed(ctx, peers.First())
	if err != nil {
		return err
	}
	if !closed {
		return nil
	}
	return peers.First().SetMetadata(ctx, gateKey, "false")
}
