//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	client "github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// disruption is a running ledger over a collection of its own.
type disruption struct {
	*ledger.Ledger
	d          *deployment
	collection string
	factor     int
	begin      time.Time
	// tolerated is how many requests may fail after all retries.
	tolerated int
}

// The factors that values-prod.yaml gives new collections. TestCore reads them back.
const profileReplicas, profileConsistency = 3, 2

// beginLedger creates a collection with the profile's factors and starts to write and read it, without pause, until judged.
func (d *deployment) beginLedger(t *testing.T) *disruption {
	t.Helper()
	if d.slowLedgers {
		return d.beginSlowLedger(t, profileReplicas, profileConsistency)
	}
	return d.beginLedgerOf(t, profileReplicas, profileConsistency)
}

// beginLedgerOf is beginLedger with so many replicas of each shard, of which so many must acknowledge a write.
func (d *deployment) beginLedgerOf(t *testing.T, factor, consistency int) *disruption {
	t.Helper()
	name := d.createLedgerCollection(t, factor, consistency)
	return d.beginLedgerIn(t, ledger.Config{Collection: name}, factor)
}

// quietRate is a fifth of the ledger's rate. The stream follows it.
const quietRate = 1

// beginSlowLedger is beginLedgerOf at a fifth of its rates, for a pod that stays away for minutes, or for releases that
// restart side by side. The source of a WAL delta blocks writes until the receiver has applied the last 10,000
// operations, so the stall grows with the missed writes. At the full rates, only a fast host keeps it within the
// ledger's retries.
func (d *deployment) beginSlowLedger(t *testing.T, factor, consistency int) *disruption {
	t.Helper()
	config := ledger.Config{Collection: d.createLedgerCollection(t, factor, consistency)}
	if !full() {
		config.Rate = quietRate
		config.BlockRate = 0.2
	}
	return d.beginLedgerIn(t, config, factor)
}

// ledgerCollection is ledger.Collection with a light graph. The stream lets the collection grow, and each index build
// with it. The writers' first points still reach the threshold.
func ledgerCollection(name string, shards uint32, factor, consistency int) *client.CreateCollection {
	request := ledger.Collection(name, shards, uint32(factor), uint32(consistency))
	if !full() {
		request.OptimizersConfig.IndexingThreshold = new(uint64(4))
		request.HnswConfig = &client.HnswConfigDiff{M: new(uint64(8)), EfConstruct: new(uint64(32))}
	}
	return request
}

// createLedgerCollection creates the collection of a test's ledger, and returns its name.
func (d *deployment) createLedgerCollection(t *testing.T, factor, consistency int) string {
	t.Helper()
	name := fmt.Sprintf("ledger-%s-%d", strings.ToLower(strings.NewReplacer("/", "-", "_", "-").Replace(t.Name())), factor)
	request := ledgerCollection(name, ledgerShards(factor), factor, consistency)
	if d.slowLedgers && !full() {
		// Each shard then gets a new graph about every 15 seconds, and so several in a rollout.
		request.OptimizersConfig.IndexingThreshold = new(uint64(2))
	}
	if len(d.blockTargets) > 0 && !full() {
		// Otherwise each large update starts an index build in every replica, which takes up to a whole core.
		request.OptimizersConfig.IndexingThreshold = new(uint64(16))
	}
	createCollection(t, d.connect(t, d.keys["api-key"]), request)
	d.awaitActive(t, name, factor)
	return name
}

// beginLedgerIn starts to write and read an existing collection.
func (d *deployment) beginLedgerIn(t *testing.T, config ledger.Config, factor int) *disruption {
	t.Helper()
	config.Targets, config.APIKey, config.TLS = d.grpc, d.keys["api-key"], d.tls
	config.BlockTargets = d.blockTargets
	return d.startLedger(t, config, factor)
}

// loseVariable asks for an acknowledged write to be taken away in each scene, while the ledger goes on. Every suite must then fail.
const loseVariable = "E2E_LOSE_WRITE"

// startLedger is beginLedgerIn with the targets and the key of the configuration.
func (d *deployment) startLedger(t *testing.T, config ledger.Config, factor int) *disruption {
	t.Helper()
	l, err := ledger.Start(t.Context(), config)
	require.NoError(t, err)
	d.evidence.Timeline(t, l)
	t.Cleanup(func() { l.Stop() })
	x := &disruption{Ledger: l, d: d, collection: config.Collection, factor: factor, begin: time.Now()}
	x.requireWrites(t, "before")
	x.loseIfAsked(t)
	return x
}

func (x *disruption) loseIfAsked(t *testing.T) {
	t.Helper()
	if os.Getenv(loseVariable) == "" {
		return
	}
	id, err := x.Lose(t.Context())
	require.NoError(t, err)
	t.Logf("%s has taken away the write of id %d", loseVariable, id)
}

// createCollection creates a collection. A server waits 10 s for the consensus and then returns an error, although the cluster may
// still create the collection. This happens where a peer has just joined.
func createCollection(t *testing.T, db *client.Client, request *client.CreateCollection) {
	t.Helper()
	require.Eventually(t, func() bool {
		refused := db.CreateCollection(t.Context(), request)
		if refused == nil {
			return true
		}
		t.Logf("creating collection %s: %v", request.GetCollectionName(), refused)
		there, err := db.CollectionExists(t.Context(), request.GetCollectionName())
		return err == nil && there
	}, timeouts.ClusterFormed, time.Second)
}

// createWithDefaults creates a collection for a ledger that leaves both factors to the release, and requires that it gets these.
func (d *deployment) createWithDefaults(t *testing.T, name string, factor, consistency int) {
	t.Helper()
	request := ledgerCollection(name, ledgerShards(factor), factor, consistency)
	request.ReplicationFactor, request.WriteConsistencyFactor = nil, nil
	createCollection(t, d.connect(t, d.keys["api-key"]), request)
	d.awaitFactors(t, name, factor, consistency)
	d.awaitActive(t, name, factor)
}

// awaitFactors reads each peer's own state, because each fills in its own defaults.
func (d *deployment) awaitFactors(t *testing.T, name string, factor, consistency int) {
	t.Helper()
	what := fmt.Sprintf("the factors %d and %d of %s", factor, consistency, name)
	require.NoError(t, k8s.Poll(t.Context(), timeouts.Balanced, what, func(ctx context.Context) error {
		return d.eachPeer(ctx, func(_ string, peer *clusterapi.Client) error {
			state, err := peer.State(ctx)
			if err != nil {
				return err
			}
			if c := decide.CollectionsOf(state)[name]; c.ReplicationFactor != factor || c.WriteConsistencyFactor != consistency {
				return fmt.Errorf("it has %d and %d", c.ReplicationFactor, c.WriteConsistencyFactor)
			}
			return nil
		})
	}))
}

// dropCollection deletes a collection, also in a cluster that is still recovering from a disruption.
func dropCollection(t *testing.T, db *client.Client, name string) {
	t.Helper()
	require.Eventually(t, func() bool {
		err := workload.Drop(t.Context(), db, name)
		if err != nil {
			t.Log(err)
		}
		return err == nil
	}, timeouts.ClusterFormed, time.Second)
}

// requireWrites waits for a hundred further acknowledged writes: before a disruption so that there is something to lose, after it
// to see that the service is back.
func (x *disruption) requireWrites(t *testing.T, when string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeouts.ClusterFormed)
	defer cancel()
	require.NoErrorf(t, x.AwaitWrites(ctx, 100), "writing %s the disruption", when)
}

// awaitWhole waits until a release of size peers has rolled out, is one cluster, and has every replica of the ledger's collection back.
func (x *disruption) awaitWhole(t *testing.T, size int) {
	t.Helper()
	x.d.WaitReady(t, int32(size))
	x.d.awaitOneCluster(t, size)
	x.d.awaitActive(t, x.collection, x.factor)
	x.d.awaitCompared(t)
}

// awaitCompared waits until tend has finished its transfers: until then, the receiver of a snapshot may hold deleted points.
func (d *deployment) awaitCompared(t *testing.T) {
	t.Helper()
	if !d.shepherd {
		return
	}
	require.NoError(t, k8s.Poll(t.Context(), timeouts.Balanced, "the comparisons after transfers", func(ctx context.Context) error {
		state, err := d.cluster.CoreV1().ConfigMaps(d.namespace).Get(ctx, "q-shepherd", metav1.GetOptions{})
		if err == nil && len(consistency.Parse(state.Data[consistency.Key]).Received()) > 0 {
			err = errors.New(state.Data[consistency.Key])
		}
		return err
	}))
}

// judge holds what every peer has against the record of the ledger, which it stops, and fails the test where a write is lost.
func (x *disruption) judge(t *testing.T) ledger.Verdict {
	t.Helper()
	verdict := x.Judge(t.Context(), x.d.peers(t))
	if !x.d.shepherd && len(verdict.Returned) > 0 {
		t.Logf("LIMIT nothing repairs the server's own recoveries without shepherd: %s", verdict)
		verdict.Returned = nil
	}
	verdict.RequireNoLostWrites(t)
	return verdict
}

// requireNothingLost ends a disruption of a release of size peers: all replicas are back, no acknowledged write is lost, no more
// requests failed after their retries than are tolerated, which is none unless a test says so, and the outage is within its bound.
func (x *disruption) requireNothingLost(t *testing.T, size int) ledger.Report {
	t.Helper()
	x.requireWrites(t, "after")
	x.awaitWhole(t, size)
	verdict := x.judge(t)
	require.NoError(t, verdict.Report.Within(ledger.Budget{Failed: x.tolerated, Outage: x.d.longestOutage}), verdict.Report.ErrorSample())
	t.Logf("LEDGER %s: %s", t.Name(), verdict.Report)
	dropCollection(t, x.d.connect(t, x.d.keys["api-key"]), x.collection)
	return verdict.Report
}
