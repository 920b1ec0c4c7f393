package migration

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

func TestASingleServerMovesIntoProduction(t *testing.T) {
	slowtest.Skip(t)
	m := startMove(t)
	const articles = 6000
	m.write("library", articles, 1)
	require.NoError(t, m.from.Alias(t.Context(), "docs", "library"))
	// One is copied before the run is killed, and one after.
	ledgers := []*ledger.Ledger{m.beginLedger("events"), m.beginLedger("orders")}
	awaitWrites := func() {
		for _, l := range ledgers {
			require.NoError(t, l.AwaitWrites(t.Context(), 300))
		}
	}
	awaitWrites()
	assert.Regexp(t, `library +new +6,000`, m.succeeds(m.migration("--plan")))

	killed := m.migration("--page-size", "2")
	require.NoError(t, killed.Start())
	require.Eventually(t, func() bool {
		points, _ := m.to.Raw().Count(t.Context(), &qdrant.CountPoints{CollectionName: "library"})
		return points > 0
	}, 10*time.Minute, 10*time.Millisecond)
	require.NoError(t, killed.Process.Kill())
	require.Error(t, killed.Wait())
	continued := m.succeeds(m.migration())
	assert.Regexp(t, `library +unfinished`, continued)
	assert.NotRegexp(t, `library +finished +6,000[ -]+6,000`, continued, "it has started over")

	m.write("library", articles, 100)
	awaitWrites()
	for _, l := range ledgers {
		l.Stop()
	}
	second := m.succeeds(m.migration("--delete", "--yes"))
	t.Log(continued, second)
	assert.Regexp(t, `library +finished +6,000 +0 +0 +0 +60 +0`, second)
	assert.Contains(t, second, "both sides are equal")

	var peers []ledger.Peer
	for _, server := range m.peers {
		peers = append(peers, ledger.Peer{Name: server.Name, Client: clusterapi.New(server.URL(), "")})
	}
	for _, l := range ledgers {
		verdict := l.Judge(t.Context(), peers)
		verdict.RequireNoLostWrites(t)
		assert.Equal(t, 9, verdict.Replicas)
	}
	info, err := m.to.Raw().GetCollectionInfo(t.Context(), "docs")
	require.NoError(t, err)
	assert.EqualValues(t, 2, info.GetConfig().GetParams().GetWriteConsistencyFactor())
	assert.Contains(t, info.GetPayloadSchema(), "title")
	assert.Zero(t, vector.DeferredSince(info), "the killed run has left the optimizers off")

	resttest.OK(t, "", "POST", m.peers[0].URL()+"/collections/docs/points/delete?wait=true", `{"points": [1]}`)
	afterSwitch, err := m.migration().CombinedOutput()
	require.Error(t, err)
	assert.Regexp(t, "(?s)point 1 is missing.*nothing was changed", string(afterSwitch))
}

func (m move) beginLedger(collection string) *ledger.Ledger {
	require.NoError(m, m.from.Raw().CreateCollection(m.Context(), ledger.Collection(collection, 1, 1, 1)))
	// The stream adds its points at the end, and a run with pages of two points has to overtake it.
	config := ledger.Config{Targets: []string{m.source.GRPC()}, APIKey: fullKey, Collection: collection, StreamWrites: 5}
	l, err := ledger.Start(m.Context(), config)
	require.NoError(m, err)
	m.Cleanup(func() { l.Stop() })
	return l
}

// BenchmarkSecondPass compares a pass after 1 % of the points have changed with an export of both sides.
func BenchmarkSecondPass(b *testing.B) {
	for _, points := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(points), func(b *testing.B) {
			m := startMove(b)
			m.write("docs", points, 1)
			m.succeeds(m.migration())
			copied, err := vector.Open[article](b.Context(), m.to, "docs")
			require.NoError(b, err)
			var exports, passes time.Duration
			var peak uint64
			for b.Loop() {
				m.write("docs", points, 100)
				_, err := copied.AwaitIndexed(b.Context())
				require.NoError(b, err)
				for _, server := range []*qdrantprocess.Server{m.source, m.peers[0]} {
					took, _ := m.measure(m.command("export", "docs", filepath.Join(b.TempDir(), "docs.jsonl"), "--target", server.GRPC()))
					exports += took
				}
				took, memory := m.measure(m.migration("--delete", "--yes"))
				passes += took
				peak = max(peak, memory)
			}
			b.ReportMetric(float64(passes)/float64(exports), "pass/exports")
			b.ReportMetric(float64(peak)/(1<<20), "peak-MiB")
		})
	}
}

// measure needs Linux. It does not use the rusage of the process, whose peak includes that of the test.
func (m move) measure(command *exec.Cmd) (took time.Duration, peak uint64) {
	began := time.Now()
	require.NoError(m, command.Start())
	process, err := procfs.NewProc(command.Process.Pid)
	require.NoError(m, err)
	require.Eventually(m, func() bool {
		status, _ := process.NewStatus()
		peak = max(peak, status.VmHWM)
		return status.VmHWM == 0 // it has exited
	}, time.Hour, 10*time.Millisecond)
	require.NoError(m, command.Wait())
	return time.Since(began), peak
}
