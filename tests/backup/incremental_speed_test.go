package backup

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
)

// model is one shard of vectors with 768 dimensions, 500 bytes of payload, two payload indexes and UUIDs.
type model struct {
	servers
	b      *testing.B
	points int
}

// largeShard scales the segments and the indexing threshold of values-large.yaml, whose shards have 12.5 million KiB.
func largeShard(points int) string {
	return fmt.Sprintf(`"quantization_config": {"scalar": {"type": "int8"}}, "optimizers_config": {"max_segment_size": %d, "indexing_threshold": %d}`,
		3*points*2_048_000/12_500_000, 3*points*2000/12_500_000)
}

// BenchmarkIncremental compares incremental backups and logs with full backups of the same states:
//
//	QDRANT_BIN=… go test -v -run '^$' -bench Incremental -benchtime 1x -timeout 2h ./tests/backup
func BenchmarkIncremental(b *testing.B) {
	binary := filepath.Join(b.TempDir(), "shepherd")
	require.NoError(b, exec.CommandContext(b.Context(), "go", "build", "-o", binary, "../../cmd/shepherd").Run())
	for _, shard := range []struct {
		name, settings string
		points         int
	}{
		{"large", largeShard(20_000), 20_000},
		{"large", largeShard(200_000), 200_000},
		{"production", `"optimizers_config": {"max_segment_size": 1000000, "indexing_threshold": 2000}`, 100_000},
	} {
		b.Run(fmt.Sprint(shard.name, "_", shard.points), func(b *testing.B) {
			store, m := startStore(b), newModel(b, shard.settings, shard.points)
			for b.Loop() {
				full, incremental := newFolder(b, store), newIncremental(b, store)
				b.Logf("peak memory of the first backup: %s, of a full one %s", m.peakMemory(binary, incremental), m.peakMemory(binary, full))
				copyBytes := m.nights(full, incremental)
				m.restores(full, incremental)
				m.dayOfLogs(store, copyBytes)
			}
		})
	}
}

// newModel builds a cheap graph, because only its size matters here.
func newModel(b *testing.B, settings string, points int) *model {
	m := &model{servers: startServers(b, 1, qdrantprocess.Options{}), b: b}
	m.busy().Call(b, "PUT", "/collections/c?timeout=120", `{"vectors": {"size": 768, "distance": "Dot", "on_disk": true}, "shard_number": 1,
		"hnsw_config": {"m": 16, "ef_construct": 16, "payload_m": 0}, `+settings+`}`)
	require.NoError(b, m.api.CreateIndex(b.Context(), "c", "n", "integer"))
	require.NoError(b, m.api.CreateIndex(b.Context(), "c", "tag", "keyword"))
	for m.points < points {
		m.write(500, 0)
	}
	m.awaitGraph(b, "c", points*9/10)
	return m
}

func modelPoint(n int) clusterapi.Object {
	var text strings.Builder
	for text.Len() < 500 {
		fmt.Fprintf(&text, "word%d ", rand.IntN(5000))
	}
	id := sha256.Sum256(fmt.Append(nil, n))
	payload := clusterapi.Object{"n": n, "tag": fmt.Sprint("tag", n%100), "text": text.String()}
	return clusterapi.Object{"id": fmt.Sprintf("%x", id[:16]), "vector": randomDocument(n).Vector[:768], "payload": payload}
}

func (m *model) write(added, overwritten int) {
	var points []clusterapi.Object
	for range overwritten {
		points = append(points, modelPoint(rand.IntN(m.points)))
	}
	for range added {
		points = append(points, modelPoint(m.points))
		m.points++
	}
	require.NoError(m.b, m.api.Upsert(m.b.Context(), "c", points...))
}

type countingConn struct {
	net.Conn
	read *atomic.Int64
}

func (c countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.read.Add(int64(n))
	return n, err
}

// size counts all objects, also the manifests and lists.
func (m *model) size(f folder) (bytes float64) {
	objects, err := f.Store.List(m.b.Context(), "")
	require.NoError(m.b, err)
	for _, o := range objects {
		bytes += float64(o.Size)
	}
	return bytes
}

// cost takes a backup. It counts all answers of the server, also the ids for the comparison.
func (m *model) cost(f folder) (stored, read float64) {
	var received atomic.Int64
	dial, before := f.dial, m.size(f)
	f.dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		return countingConn{conn, &received}, err
	}
	f.works(m.b, "backup", m.flag)
	return m.size(f) - before, float64(received.Load())
}

// nights returns the size of a full copy. The cost of a night depends on the size of the segment that takes its points.
func (m *model) nights(full, incremental folder) float64 {
	fullStored, fullRead := m.cost(full)
	stored, read := m.cost(incremental)
	m.b.Logf("a full backup stores %.0f MB; without a change: %.1f %% stored, %.1f %% read", fullStored/1e6, 100*stored/fullStored, 100*read/fullRead)
	const nights = 16
	var meanStored, meanRead, worst float64
	for range nights {
		m.write(m.points/200, m.points/200)
		m.awaitGraph(m.b, "c", m.points*9/10)
		fullStored, fullRead = m.cost(full)
		full.works(m.b, "prune", "--keep-within=0")
		stored, read = m.cost(incremental)
		meanStored += 100 * stored / fullStored / nights
		meanRead += 100 * read / fullRead / nights
		worst = max(worst, 100*stored/fullStored)
	}
	m.b.Logf("1 %% change, mean of %d nights: %.1f %% stored (at most %.1f), %.1f %% read", nights, meanStored, worst, meanRead)
	return fullStored
}

func (m *model) restores(full, other folder) {
	seconds := func(f folder) float64 {
		defer m.busy().Call(m.b, "DELETE", "/collections/copy?timeout=120", "")
		began := time.Now()
		f.works(m.b, "restore", m.flag, "--as=copy")
		return time.Since(began).Seconds()
	}
	var ratios []float64
	for range 5 {
		ratios = append(ratios, seconds(other)/seconds(full))
	}
	slices.Sort(ratios)
	m.b.Logf("a restore takes %.2f times as long as that of a full backup (%.2f to %.2f)", ratios[2], ratios[0], ratios[4])
}

// dayOfLogs turns the optimizers off. A run that asked for a snapshot would fail, so none makes the server rebuild a segment.
func (m *model) dayOfLogs(store *objectstore.MinIO, copyBytes float64) {
	m.busy().Call(m.b, "PATCH", "/collections/c?timeout=120", `{"optimizers_config": {"max_optimization_threads": 0}}`)
	f, named := withLog(m.b, store, m.servers)
	f.works(m.b, "backup", named.flag)
	const runs = 96
	before, half := m.size(f), m.points/200
	for run := range runs {
		points := half*(run+1)/runs - half*run/runs
		m.write(points, points)
		f.continues(m.b, named)
	}
	logs := m.size(f) - before
	m.b.Logf("%d logs with 1 %% change store %.2f %% of a full copy", runs, 100*logs/copyBytes)
	full := newFolder(m.b, store)
	full.works(m.b, "backup", m.flag)
	m.restores(full, f)

	// The log has reached half of so short a time.
	const daysToRenewal = 3.5
	f.works(m.b, "backup", named.flag, "--full-every=2s")
	renewal := m.size(f) - before - logs
	m.b.Logf("with its share of a renewal, a day stores %.1f %%", 100*(logs+renewal/daysToRenewal)/copyBytes)
}

var highWaterMark = regexp.MustCompile(`VmHWM:\s*(.*)`)

// peakMemory reads the status of the process, because its rusage begins with the memory of its parent.
func (m *model) peakMemory(binary string, f folder) (peak string) {
	env := objectstore.Keys("backup")
	maps.Copy(env, f.env)
	delete(env, "SHEPHERD_PART_SIZE")
	command := exec.CommandContext(m.b.Context(), binary, "backup", m.flag)
	for name, value := range env {
		command.Env = append(command.Env, name+"="+value)
	}
	require.NoError(m.b, command.Start())
	for range time.Tick(10 * time.Millisecond) {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", command.Process.Pid))
		found := highWaterMark.FindSubmatch(status)
		if found == nil {
			break
		}
		peak = string(found[1])
	}
	require.NoError(m.b, command.Wait())
	return peak
}
