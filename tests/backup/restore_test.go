package backup

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

func (s servers) beginLedger(t *testing.T) *ledger.Ledger {
	t.Helper()
	s.Call(t, "PUT", "/collections/ledger?timeout=120", `{"vectors": {"size": 16, "distance": "Dot"}, "shard_number": 3, "replication_factor": 2, "optimizers_config": {"indexing_threshold": 1}}`)
	require.NoError(t, s.AwaitActive(t.Context(), "ledger", 2))
	l, err := ledger.Start(t.Context(), ledger.Config{Targets: s.GRPC(), APIKey: apiKey, Collection: "ledger", IDs: 16, Settle: time.Millisecond})
	require.NoError(t, err)
	t.Cleanup(func() { l.Stop() })
	require.NoError(t, l.AwaitWrites(t.Context(), 64))
	return l
}

// TestRestore: Given a backup of three peers that was taken under writes; When it is restored; Then clients see what they saw, and each
// id of the ledger has a value from the time of the backup. QDRANT_PREVIOUS_BIN, if it is set, is the server of the source. The first restore
// then goes from that version to the version of QDRANT_BIN.
func TestRestore(t *testing.T) {
	t.Parallel()
	f, source := newFolder(t, startStore(t)), startServers(t, 3, qdrantprocess.Options{Binary: os.Getenv("QDRANT_PREVIOUS_BIN")})
	assert.Contains(t, f.works(t, "backup", source.flag), "nothing to back up")
	source.CreateTuned(t, 2)
	source.CreateKeyed(t)
	l := source.beginLedger(t)
	assert.Contains(t, f.works(t, "backup", source.flag), "3 collections, 9 shards")
	require.NoError(t, l.AwaitWrites(t.Context(), 64))
	assert.Zero(t, l.Stop().Writes.Failed)
	taken, tuned, keyed := f.list(t)[0], source.Read(t, "live"), source.Read(t, "keyed")
	requireRestored := func(t *testing.T, target servers, replicas int) {
		t.Helper()
		l.JudgeRestored(t.Context(), target.peers(), taken.Started, taken.Ended).RequireNoLostWrites(t)
		assert.Equal(t, tuned, target.Read(t, "live"))
		assert.Equal(t, keyed, target.Read(t, "keyed"))
		target.WriteKeyed(t)
		assert.Equal(t, keyed, target.Read(t, "keyed"), "each point belongs to the shard that has it")
		for _, name := range target.collections(t) {
			view, err := target.api.CollectionCluster(t.Context(), name)
			require.NoError(t, err)
			assert.NoError(t, view.ActiveOn(replicas), name)
		}
	}

	t.Run("into_one_peer_with_other_defaults", func(t *testing.T) {
		target := startServers(t, 1, qdrantprocess.Options{Env: []string{
			"QDRANT__STORAGE__HNSW_INDEX__M=40", "QDRANT__STORAGE__COLLECTION__QUANTIZATION__SCALAR__TYPE=int8", "QDRANT__STORAGE__COLLECTION__STRICT_MODE__ENABLED=true",
		}})
		assert.Contains(t, f.works(t, "verify", target.flag), "is verified")
		assert.Contains(t, f.works(t, "backups"), "yes, in")
		f.fails(t, "set --replication-factor", "restore", target.flag)
		f.fails(t, "snapshots volume", "restore", target.flag, "--replication-factor=1", "--snapshots-size=1Ki")
		f.fails(t, "no such backup", "restore", target.flag, "--at="+taken.Started.Format(time.RFC3339))
		t.Log(f.works(t, "restore", target.flag, "--replication-factor=1", "--dry-run"))
		require.Empty(t, target.collections(t))
		f.works(t, "restore", target.flag, "--replication-factor=1", "--at="+taken.Ended.Add(time.Second).Format(time.RFC3339))
		requireRestored(t, target, 1)
		assert.NotEmpty(t, l.Judge(t.Context(), target.peers()).Lost, "the control: later writes are missing")
		assert.NotEmpty(t, l.JudgeRestored(t.Context(), source.peers(), taken.Started, taken.Ended).Phantoms, "the control: the source has later writes")
	})

	t.Run("beside_the_live_collection", func(t *testing.T) {
		source.Call(t, "POST", "/collections/live/points/delete?wait=true", `{"points": [1, 2, 3]}`)
		f.fails(t, "collection tuned exists", "restore", source.flag, "--collections=tuned")
		assert.Contains(t, f.works(t, "restore", source.flag, "--collections=tuned", "--as=copy"), `alias "live" exists`)
		assert.NotEqual(t, tuned, source.Read(t, "live"))
		f.works(t, "restore", source.flag, "--collections=tuned", "--as=*-restored", "--switch-aliases")
		assert.Equal(t, tuned, source.Read(t, "live"))
	})

	t.Run("with_three_replicas", func(t *testing.T) {
		source.empty(t)
		f.works(t, "restore", source.flag, "--replication-factor=3")
		requireRestored(t, source, 3)
	})

	t.Run("interrupted", func(t *testing.T) {
		source.empty(t)
		// restore is interrupted when it asks for its nth shard, and returns how many it has asked for.
		restore := func(nth int64) (int64, string) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var shards atomic.Int64
			_, output := f.run(ctx, "restore", source.flag, "--parallel=1", f.through(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
				if strings.Contains(r.URL.Path, ".tar") && shards.Add(1) == nth {
					cancel()
				}
				next.ServeHTTP(w, r)
			}))
			return shards.Load(), output
		}
		_, output := restore(6)
		require.Contains(t, output, "collection ledger is not complete")
		newFolder(t, f.minio).fails(t, "is an unfinished restore", "backup", source.flag)
		f.fails(t, "is an unfinished restore", "restore", source.flag, "--replication-factor=1")
		assert.Contains(t, f.works(t, "restore", source.flag, "--abort"), "[ledger]")
		// The peer that is asked can apply the delete later than the one that answered it.
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			names, err := source.api.Collections(t.Context())
			require.NoError(c, err)
			assert.Equal(c, []string{"keyed"}, names)
		}, time.Minute, 100*time.Millisecond)
		restore(2)
		shards, output := restore(0)
		assert.EqualValues(t, 4, shards, output)
		requireRestored(t, source, 2)
	})

	t.Run("without_shepherd", func(t *testing.T) {
		source.empty(t)
		for _, name := range []string{"keyed", "ledger", "tuned"} {
			f.restoreByScript(t, source, name, 2)
		}
		requireRestored(t, source, 2)
	})
}

func (f folder) restoreByScript(t *testing.T, target servers, name string, replicas int) {
	t.Helper()
	if version, _ := exec.CommandContext(t.Context(), "jq", "--version").Output(); regexp.MustCompile(`^jq-1\.[0-6]\b`).Match(version) {
		t.Skip("SKIP: the script needs jq 1.7 or later; install it")
	}
	script := exec.CommandContext(t.Context(), "../../scripts/restore-without-shepherd.sh", append([]string{f.path(), string(f.list(t)[0].ID), name}, target.urls()...)...)
	script.Env = append(f.minio.Env(), "IDENTITY="+f.identity.File, "QDRANT_API_KEY="+apiKey, fmt.Sprint("REPLICAS=", replicas))
	output, err := script.CombinedOutput()
	require.NoError(t, err, string(output))
}

// TestAClusterThatChanges: Given three peers under writes; When something happens just as a shard is asked for; Then the backup is
// complete and has every acknowledged write, or it fails and names the shard.
func TestAClusterThatChanges(t *testing.T) {
	t.Parallel()
	// A recovery by snapshot could bring deleted points back into the source itself.
	store, source := startStore(t), startServers(t, 3, qdrantprocess.Options{Env: []string{"QDRANT__STORAGE__SHARD_TRANSFER_METHOD=stream_records"}})
	l := source.beginLedger(t)
	// when returns the flag for a backup during whose first stream of a collection something happens.
	when := func(collection string, happen func(peer *qdrantprocess.Server)) string {
		var once sync.Once
		var urls []string
		for _, peer := range source.Servers {
			urls = append(urls, before(t, peer.URL(), func(w http.ResponseWriter, r *http.Request, next http.Handler) {
				rewrite(w, r, next, func(body []byte) []byte {
					if strings.HasPrefix(r.URL.Path, "/collections/"+collection) && strings.HasSuffix(r.URL.Path, "/snapshot") {
						once.Do(func() { happen(peer) })
					}
					return body
				})
			}))
		}
		return "--url=" + strings.Join(urls, ",")
	}

	deleted := newFolder(t, store)
	source.CreateTuned(t, 1)
	deleted.works(t, "backup", when("tuned", func(*qdrantprocess.Server) {
		source.Call(t, "PUT", "/collections/next?timeout=120", `{"vectors": {"size": 1, "distance": "Dot"}, "shard_number": 1}`)
		assert.NoError(t, source.api.SetAliases(t.Context(), map[string]string{"live": "next"}))
		source.Call(t, "DELETE", "/collections/tuned?timeout=120", "")
	}))
	if collections := deleted.identity.Newest(t, deleted.Catalog).Collections; assert.Len(t, collections, 2) {
		assert.Equal(t, "next", collections[1].Name, "it has taken the place of the deleted one")
	}
	source.Call(t, "DELETE", "/collections/next?timeout=120", "")

	killed := newFolder(t, store)
	var victim atomic.Pointer[qdrantprocess.Server]
	killed.works(t, "backup", when("ledger", func(peer *qdrantprocess.Server) { victim.Store(peer); peer.Kill() }))
	require.NoError(t, l.AwaitWrites(t.Context(), 64))
	// The peer is back with replicas that lack writes.
	require.NoError(t, victim.Load().Start(t.Context()))
	stale := newFolder(t, store)
	stale.works(t, "backup", source.flag)
	require.NoError(t, source.AwaitActive(t.Context(), "ledger", 2))
	l.Stop()

	for _, f := range []folder{deleted, killed, stale} {
		source.empty(t)
		f.works(t, "restore", source.flag, "--replication-factor=1")
		l.JudgeRestored(t.Context(), source.peers(), f.list(t)[0].Started, f.list(t)[0].Ended).RequireNoLostWrites(t)
	}

	only := newFolder(t, store)
	only.fails(t, "copying shard ledger/", "backup", "--patience=5s", when("ledger", func(peer *qdrantprocess.Server) { peer.Kill() }))
	assert.Empty(t, only.list(t), "the only replica of a shard is away")
}
