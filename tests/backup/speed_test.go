package backup

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/stat"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
)

type document struct {
	ID     uint64    `vector:",id"`
	Vector []float32 `vector:",vector,unnamed,size=1536"`
	Title  string    `vector:"title"`
}

func randomDocument(id int) document {
	d := document{ID: uint64(id), Vector: make([]float32, 1536), Title: fmt.Sprint("document ", id)}
	for i := range d.Vector {
		d.Vector[i] = rand.Float32() - 0.5
	}
	return d
}

// prelude lets a script do something for each of the four shards, two at a time as shepherd does.
const prelude = `set -eo pipefail
q() { curl -sSf -H "api-key: $SHEPHERD_API_KEY" "$SHEPHERD_URL/collections/$@"; }
each() { { one 0; one 1; } & one 2; one 3; wait $!; }
`

// ways run in this order. Each is compared with the last one before it that is a reference.
var ways = []struct {
	name, script, cleanup string
	reference             bool
}{
	{"curl into mc pipe", `one() { q big/shards/$1/snapshot | mc pipe -q --concurrent 3 --part-size 16MiB $FOLDER/raw/$1; }; each`, "", true},
	{"snapshots of the server, then mc cp", `one() { q big/shards/$1/snapshots -X POST; mc mv -q $SNAPSHOTS/big/shards/$1/*.snapshot $FOLDER/v1/$1; }; each`, "mc rm -r --force $FOLDER/v1", false},
	{"backup, plain", "exec $SHEPHERD backup --compress=false --encrypt=false --recipients=", "mc rm -r --force $FOLDER/v1", false},
	{"backup at 50 MiB/s", "exec $SHEPHERD backup --max-rate=50Mi", "mc rm -r --force $FOLDER/v1", false},
	{"backup", "exec $SHEPHERD backup", "", false},
	{"mc cp, then recover", `q copy -X PUT --json '{"vectors": {"size": 1536, "distance": "Cosine"}, "shard_number": 4, "optimizers_config": {"indexing_threshold": 0}}'
		one() { mc cp -q $FOLDER/raw/$1 $SNAPSHOTS/copy/shards/$1/s; q copy/shards/$1/snapshots/recover -X PUT --json '{"location": "s"}'; }; each`,
		"q copy -X DELETE; rm -rf $SNAPSHOTS/copy; mc rm -r --force $FOLDER/raw", true},
	{"restore", "exec $SHEPHERD restore --collections=big --as=copy", "q copy -X DELETE; mc rm -r --force $FOLDER/v1", false},
}

// BenchmarkSpeed compares backup and restore of 5 GB with plain tools, while a client searches and writes. It needs 40 GB:
//
//	QDRANT_BIN=… go test -v -run '^$' -bench Speed -benchtime 3x -timeout 2h ./tests/backup
func BenchmarkSpeed(b *testing.B) {
	f, source := newFolder(b, objectstore.Start(b, "127.0.0.1")), startServers(b, 1, qdrantprocess.Options{Single: true, Env: []string{"QDRANT__STORAGE__OPTIMIZERS__INDEXING_THRESHOLD_KB=0"}})
	db, err := vector.Connect(b.Context(), vector.Config{Target: source.GRPC()[0], APIKey: apiKey})
	require.NoError(b, err)
	defer func() { _ = db.Close() }()
	big, small := fill(b, db, "big", 4, 830_000), fill(b, db, "small", 1, 2000)
	binary := filepath.Join(b.TempDir(), "shepherd")
	require.NoError(b, exec.CommandContext(b.Context(), "go", "build", "-o", binary, "../../cmd/shepherd").Run())
	env := append(f.minio.Env(), "SHEPHERD="+binary, "SHEPHERD_URL="+source.URL, "FOLDER="+f.path(), "SNAPSHOTS="+source.Servers[0].Directory+"/snapshots")
	maps.Copy(f.env, objectstore.Keys(objectstore.Root))
	delete(f.env, "SHEPHERD_PART_SIZE")
	for name, value := range f.env {
		env = append(env, name+"="+value)
	}
	run := func(script string) *os.ProcessState {
		command := exec.CommandContext(b.Context(), "bash", "-c", prelude+script)
		command.Env = env
		output, err := command.CombinedOutput()
		require.NoError(b, err, string(output))
		return command.ProcessState
	}
	for b.Loop() {
		var reference time.Duration
		for _, way := range ways {
			syscall.Sync()
			idleSearch, idleWrite := latencies(b, small, big, func() { <-time.After(5 * time.Second) })
			var state *os.ProcessState
			began := time.Now()
			search, write := latencies(b, small, big, func() { state = run(way.script) })
			took := time.Since(began)
			if way.reference {
				reference = took
			}
			b.Logf("%s: %.1f s, %.2f of the reference's speed, %.1f s of processor time, %d MiB; median search %.2f times %.1f ms, write %.2f times %.1f ms; stored: %s",
				way.name, took.Seconds(), reference.Seconds()/took.Seconds(), (state.UserTime() + state.SystemTime()).Seconds(), state.SysUsage().(*syscall.Rusage).Maxrss>>10,
				search/idleSearch, idleSearch, write/idleWrite, idleWrite, strings.Fields(f.minio.MC(b, "du", f.path()))[0])
			run(way.cleanup)
		}
	}
}

func fill(b *testing.B, db *vector.DB, name string, shards, points int) *vector.Collection[document] {
	b.Helper()
	c, err := vector.Open[document](b.Context(), db, name, vector.Shards(shards))
	require.NoError(b, err)
	_, err = c.Load(b.Context(), func(yield func(document, error) bool) {
		for id := range points {
			if !yield(randomDocument(id), nil) {
				return
			}
		}
	}, vector.LoadOptions{})
	require.NoError(b, err)
	return c
}

// latencies returns the median milliseconds of 20 searches and 20 writes a second during something. None may fail.
func latencies(b *testing.B, searched, written *vector.Collection[document], during func()) (search, write float64) {
	b.Helper()
	var searches, writes []time.Duration
	var over atomic.Bool
	var client errgroup.Group
	client.Go(func() error {
		ctx := vector.WithoutRetry(b.Context())
		for ticks := time.Tick(50 * time.Millisecond); !over.Load(); <-ticks {
			d, began := randomDocument(rand.IntN(1000)), time.Now()
			if _, err := searched.Search(ctx, vector.Nearest(d.Vector)); err != nil {
				return err
			}
			searches, began = append(searches, time.Since(began)), time.Now()
			if err := written.Upsert(ctx, d); err != nil {
				return err
			}
			writes = append(writes, time.Since(began))
		}
		return nil
	})
	during()
	over.Store(true)
	assert.NoError(b, client.Wait())
	return stat.LatencyOf(searches).P50, stat.LatencyOf(writes).P50
}
