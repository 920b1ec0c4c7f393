package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/wal"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/busytest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
)

// withLog gives each server a host name and a sidecar, as in a pod. It returns the servers under these names.
func withLog(t testing.TB, m *objectstore.MinIO, s servers) (folder, servers) {
	t.Helper()
	f := newIncremental(t, m)
	f.env["SHEPHERD_INCREMENTAL_LOG"] = "true"
	f.env["SHEPHERD_FALLBACK_EVERY"] = "0"
	addresses := map[string]string{}
	var urls []string
	for _, server := range s.Servers {
		sidecar := httptest.NewServer(wal.Handler(server.Storage(), func() []string { return []string{apiKey} }))
		t.Cleanup(sidecar.Close)
		addresses[server.Name+":"+ports.WAL] = sidecar.Listener.Addr().String()
		addresses[server.Name+":6333"] = strings.TrimPrefix(server.URL(), "http://")
		urls = append(urls, "http://"+server.Name+":6333")
	}
	f.dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		return connect.Dial(ctx, network, cmp.Or(addresses[address], address))
	}
	s.flag = "--url=" + strings.Join(urls, ",")
	return f, s
}

// continues takes a backup that must consist of logs.
func (f folder) continues(t testing.TB, s servers) {
	t.Helper()
	require.NotRegexp(t, "copying|WARN", f.works(t, "backup", s.flag))
}

func restoreAt(at time.Time) string { return "--at=" + at.Format(time.RFC3339Nano) }

// TestRecoveryPoints: Given a run after each kind of write; When the time of each is restored; Then clients see what they saw then.
func TestRecoveryPoints(t *testing.T) {
	t.Parallel()
	f, s := withLog(t, startStore(t), startServers(t, 1, qdrantprocess.Options{}))
	s.createSealed(t, 1, 1)
	f.works(t, "backup", s.flag)
	call := func(method, path, body string) { s.Call(t, method, "/collections/words"+path+"?wait=true", body) }
	states := map[time.Time]map[string]any{}
	for _, change := range []func(){
		func() {},
		func() {
			s.busy().Upsert(t, "words", 150, 290, 16)
			call("POST", "/points/payload", `{"points": [1, 2, 280], "payload": {"user": "ada"}}`)
		},
		func() {
			call("PUT", "/index", `{"field_name": "user", "field_schema": "keyword"}`)
			call("POST", "/points/delete", `{"filter": {"must": [{"key": "user", "match": {"value": "ada"}}]}}`)
			call("POST", "/points/payload", `{"points": [3, 281], "payload": {"user": "ada"}}`)
			s.Servers[0].Kill()
			require.NoError(t, errors.Join(s.Servers[0].Start(t.Context()), s.AwaitReady(t.Context())))
		},
	} {
		change()
		f.continues(t, s)
		states[time.Now()] = s.Read(t, "words")
	}
	record := filepath.Join(t.TempDir(), "erasures")
	last := s.Read(t, "words")
	f.works(t, "erase", s.flag, "--collection=words", "--where=user=ada", "--record="+record)
	erased := s.Read(t, "words")
	require.NotEqual(t, last, erased)

	for at, want := range states {
		s.empty(t)
		assert.Contains(t, f.works(t, "restore", s.flag, restoreAt(at)), "erase --replay")
		require.Equal(t, want, s.Read(t, "words"))
		s.awaitGraph(t, "words", s.count(t, "words"))
	}

	f.works(t, "prune", "--keep-within=0")
	f.works(t, "verify", s.flag)
	s.empty(t)
	f.works(t, "restore", s.flag)
	f.works(t, "erase", s.flag, "--replay="+record)
	assert.Equal(t, erased, s.Read(t, "words"))

	s.empty(t)
	f.restoreByScript(t, s, "words", 1)
	assert.Equal(t, last, s.Read(t, "words"))
	s.awaitGraph(t, "words", s.count(t, "words"))
}

func TestTheLogOfAClusterUnderWrites(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	f, s := withLog(t, startStore(t), startServers(t, 2, qdrantprocess.Options{}))
	s.CreateTuned(t, 2)
	s.CreateKeyed(t)
	s.Call(t, "PATCH", "/collections/keyed?timeout=120", `{"optimizers_config": {"prevent_unoptimized": true}}`)
	l := s.beginLedger(t)
	f.works(t, "backup", s.flag)
	for id := range 3 {
		s.Call(t, "POST", "/collections/tuned/points/delete?wait=true", fmt.Sprintf(`{"points": [%d]}`, id))
		s.Call(t, "POST", "/collections/keyed/points/delete?wait=true", fmt.Sprintf(`{"points": [%d], "shard_key": 7}`, id))
		require.NoError(t, l.AwaitWrites(t.Context(), 128))
		f.continues(t, s)
	}
	l.Stop()
	tuned, keyed := s.Read(t, "live"), s.Read(t, "keyed")
	for _, b := range f.list(t) {
		s.empty(t)
		f.works(t, "restore", s.flag, restoreAt(b.Ended))
		l.JudgeRestored(t.Context(), s.peers(), b.Started, b.Ended).RequireNoLostWrites(t)
	}
	assert.Equal(t, tuned, s.Read(t, "live"))
	assert.Equal(t, keyed, s.Read(t, "keyed"))

	// The WAL of a restored replica consists of the files of its log.
	f.works(t, "backup", s.flag)
	s.WriteKeyed(t)
	f.continues(t, s)
	f.requireRestores(t, s, "keyed")
}

// TestALogThatDoesNotContinue: When anything makes the log uncertain; Then the run says why and copies segments, and the next
// one continues from there.
func TestALogThatDoesNotContinue(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	store, source := startStore(t), startServers(t, 1, qdrantprocess.Options{})
	for reason, happen := range map[string]func(*testing.T, servers){
		"no longer has entry": outrunTheLog,
		"was replaced": func(t *testing.T, s servers) {
			name, err := s.api.SnapshotShard(t.Context(), "words", 0)
			require.NoError(t, errors.Join(err, s.api.RecoverShard(t.Context(), "words", 0, name)))
		},
		"to begin a new log": func(t *testing.T, s servers) {
			s.Call(t, "PATCH", "/collections/words?timeout=120", `{"params": {"read_fan_out_factor": 1}}`)
		},
		"none of its segments": func(t *testing.T, s servers) {
			s.empty(t)
			s.createSealed(t, 1, 1)
		},
	} {
		t.Run(reason, func(t *testing.T) {
			f, s := withLog(t, store, source)
			defer s.empty(t)
			s.createSealed(t, 1, 1)
			f.works(t, "backup", s.flag)
			happen(t, s)
			assert.Contains(t, f.works(t, "backup", s.flag), reason)
			f.requireRestores(t, s, "words")
			s.busy().Upsert(t, "words", 195, 205, 16)
			f.continues(t, s)
			f.requireRestores(t, s, "words")
		})
	}

	t.Run("without_the_sidecar", func(t *testing.T) {
		f, s := withLog(t, store, source)
		s.createSealed(t, 1, 1)
		away := f
		away.dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			if strings.HasSuffix(address, ports.WAL) {
				return nil, errors.New("the sidecar is away")
			}
			return f.dial(ctx, network, address)
		}
		assert.Regexp(t, "(?s)1 shards have no log.*has no log.*check the sidecar", away.works(t, "backup", s.flag))
		first := f.newestShard(t)
		assert.Contains(t, away.works(t, "backup", s.flag, "--fallback-every=1h"), "its recovery point is")
		assert.Equal(t, first.Started, f.list(t)[1].RecoveryPoint())
		f.requireRestores(t, s, "words")
	})
}

func TestALogContinuesAcrossLargeEntries(t *testing.T) {
	t.Parallel()
	f, s := withLog(t, startStore(t), startServers(t, 1, qdrantprocess.Options{}))
	s.CreateTuned(t, 1)
	write := func(n string) {
		s.Call(t, "PUT", "/collections/tuned/points?wait=true", `{"points": [{"id": `+n+`, "vector": {"dense": [1, 1, 1]}, "payload": {"n": `+n+`}}]}`)
	}
	write("1")
	f.works(t, "backup", s.flag)
	write("2")
	s.busy().FillLog(t, "tuned", 4_300_000)
	write("3")
	f.works(t, "backup", s.flag)
	f.requireRestores(t, s, "tuned")
}

func TestARefusedWriteIsNotReplayed(t *testing.T) {
	t.Parallel()
	f, s := withLog(t, startStore(t), startServers(t, 1, qdrantprocess.Options{}))
	s.CreateTuned(t, 1)
	const points = `"points": [{"id": 1, "vector": {"dense": [7, 7, 7], "typo": [1]}}]`
	for _, write := range [][3]string{
		{"PUT", "", `{` + points + `}`},
		{"PUT", "", `{` + points + `, "update_filter": {"must": [{"has_id": [1]}]}}`},
		{"PUT", "", `{"batch": {"ids": [1], "vectors": {"typo": [[1]]}}}`},
		{"PUT", "/vectors", `{` + points + `}`},
		{"POST", "/vectors/delete", `{"points": [1], "vector": ["typo"]}`},
	} {
		s.Call(t, "PUT", "/collections/tuned/points?wait=true", `{"points": [{"id": 1, "vector": {"dense": [1, 1, 1]}, "payload": {"n": 1}}]}`)
		require.NotContains(t, f.works(t, "backup", s.flag), "has no log")
		s.Call(t, write[0], "/collections/tuned/points"+write[1], write[2])
		assert.Contains(t, f.works(t, "backup", s.flag), "the unknown vector", write)
		f.requireRestores(t, s, "tuned")
	}
}

// outrunTheLog writes until the server has deleted the first file of its WAL.
func outrunTheLog(t *testing.T, s servers) {
	for id := range 4 {
		s.Call(t, "POST", "/collections/words/points/payload?wait=true", fmt.Sprintf(`{"points": [%d], "payload": {"a": %q}}`, id, strings.Repeat("a", 700_000)))
	}
	require.Eventually(t, func() bool {
		_, err := os.Stat(filepath.Join(s.Servers[0].Storage(), "collections/words/0/wal/closed-0"))
		return errors.Is(err, os.ErrNotExist)
	}, patience, 100*time.Millisecond)
}

// After a power loss, the WAL ends where the last run has read it, and only the other replica has the later writes.
func TestTheLogOfAReplicaThatHasLostWrites(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	f, s := withLog(t, startStore(t), startServers(t, 2, qdrantprocess.Options{}))
	s.createSealed(t, 1, 2)
	f.works(t, "backup", s.flag)
	view, err := s.api.Cluster(t.Context())
	require.NoError(t, err)
	followed, saved := s.Servers[1], t.TempDir()
	if f.newestShard(t).Cursor.Peer == view.PeerID {
		followed = s.Servers[0]
	}
	restartWith := func(change func(directory string) error) {
		followed.Kill()
		require.NoError(t, errors.Join(change(saved), followed.Start(t.Context()), s.AwaitReady(t.Context())))
	}
	restartWith(followed.SaveCollections)
	f.continues(t, s)
	s.busy().Upsert(t, "words", 200, 210, 16)
	require.NoError(t, s.AwaitActive(t.Context(), "words", 2))
	restartWith(followed.RestoreCollections)
	said := f.works(t, "backup", s.flag)
	assert.Contains(t, said, "its replicas differ after a restart")
	assert.Contains(t, said, "210 points")
}

// A run sees the new collection before its load, which the log then lacks.
func TestAShardKeepsNoRecoveryPointFromBeforeItReplacedAnother(t *testing.T) {
	t.Parallel()
	for name, replace := range map[string]func(*testing.T, servers){
		"by an alias": func(t *testing.T, s servers) {
			require.NoError(t, s.api.SetAliases(t.Context(), map[string]string{"live": "next"}))
		},
		"by a deletion": func(t *testing.T, s servers) { require.NoError(t, s.api.DeleteCollection(t.Context(), "old")) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, s := withLog(t, startStore(t), startServers(t, 1, qdrantprocess.Options{}))
			f.env["SHEPHERD_FALLBACK_EVERY"] = "1h"
			for _, collection := range []string{"old", "next"} {
				s.Call(t, "PUT", "/collections/"+collection+"?timeout=120", `{"vectors": {"size": 1, "distance": "Dot"}}`)
				s.Call(t, "PUT", "/collections/"+collection+"/points?wait=true", `{"points": [{"id": 0, "vector": [1]}]}`)
			}
			require.NoError(t, s.api.SetAliases(t.Context(), map[string]string{"live": "old"}))
			f.works(t, "backup", s.flag)

			s.Call(t, "PUT", "/collections/next/points?wait=true", `{"points": [{"id": 1, "vector": [1]}]}`)
			// This ends the log, as a bulk load does.
			snapshot, err := s.api.SnapshotShard(t.Context(), "next", 0)
			require.NoError(t, err)
			require.NoError(t, s.api.RecoverShard(t.Context(), "next", 0, snapshot))
			require.Contains(t, f.works(t, "backup", s.flag), "shard next/0 keeps its recovery point")

			replace(t, s)
			f.works(t, "backup", s.flag)
			s.empty(t)
			f.works(t, "restore", s.flag)
			assert.Equal(t, 2, s.count(t, "next"))
		})
	}
}

func TestALogOutlastsACancelledOptimization(t *testing.T) {
	slowtest.Skip(t)
	f, s := withLog(t, startStore(t), startServers(t, 1, qdrantprocess.Options{}))
	s.busy().Create(t, "busy")
	f.works(t, "backup", s.flag)
	// The settings end as they began, so the log continues.
	for _, threshold := range []string{"0.3", "0.2"} {
		s.Call(t, "PATCH", "/collections/busy?timeout=120", `{"optimizers_config": {"deleted_threshold": `+threshold+`}}`)
	}
	s.Call(t, "POST", "/collections/busy/points/payload?wait=true", `{"points": [100, 101], "payload": {"private": true}}`)
	f.continues(t, s)
	f.requireRestores(t, s, "busy")
	assert.Equal(t, busytest.Live, s.count(t, "busy"))
}

func TestAKeptShardGetsAnIndexThatWasCreatedAgain(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	f, s := withLog(t, startStore(t), startServers(t, 1, qdrantprocess.Options{}))
	const index = `{"field_name": "n", "field_schema": "integer"}`
	s.createSealed(t, 1, 1)
	s.Call(t, "PUT", "/collections/words/index?wait=true", index)
	f.works(t, "backup", s.flag)
	s.Call(t, "DELETE", "/collections/words/index/n?wait=true", "")
	f.continues(t, s)
	outrunTheLog(t, s)
	s.Call(t, "PUT", "/collections/words/index?wait=true", index)
	require.Contains(t, f.works(t, "backup", s.flag, "--fallback-every=7d"), "keeps its recovery point")
	assert.Equal(t, 1, f.list(t)[2].BrokenLogs)

	f.works(t, "restore", s.flag, "--as=copy")
	restored, err := s.api.Definition(t.Context(), "copy")
	require.NoError(t, err)
	assert.Equal(t, clusterapi.Object{"n": "integer"}, restored.Indexes)

	s.Call(t, "DELETE", "/collections/words?timeout=120", "")
	f.works(t, "backup", s.flag)
	f.fails(t, "--backup "+string(f.list(t)[2].ID), "restore", s.flag, "--collections=words")
}

func TestTheEvidenceOfALog(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	f, s := withLog(t, startStore(t), startServers(t, 1, qdrantprocess.Options{}))
	s.createSealed(t, 1, 1)
	f.works(t, "backup", s.flag)
	s.busy().Upsert(t, "words", 190, 210, 16)
	f.continues(t, s)
	contents := f.identity.Newest(t, f.Catalog)
	shard := &contents.Collections[0].Shards[0]
	commit := func() {
		format, err := archive.NewFormat(true, []string{f.identity.Recipient})
		require.NoError(t, errors.Join(err, f.WithIncremental(true).Commit(t.Context(), contents, format)))
	}

	shard.Evidence.Vectors[0]++
	commit()
	f.fails(t, "other vectors than the source had", "restore", s.flag, "--as=copy")
	f.fails(t, "without a log is "+string(f.list(t)[0].ID), "restore", s.flag, "--as=copy")

	shard.Evidence = nil // as an earlier release has it
	commit()
	assert.Contains(t, f.works(t, "restore", s.flag, "--as=copy"), "lacks evidence")
	assert.Equal(t, s.Read(t, "words"), s.Read(t, "copy"))
	assert.Contains(t, f.works(t, "backup", s.flag), "words/0 to begin a new log")
}

// BenchmarkManyCollections measures a run in which each collection has one new point.
func BenchmarkManyCollections(b *testing.B) {
	for _, collections := range []int{10, 100} {
		b.Run(fmt.Sprint(collections), func(b *testing.B) {
			f, s := withLog(b, startStore(b), startServers(b, 1, qdrantprocess.Options{}))
			write := func(id int) {
				for i := range collections {
					s.busy().Upsert(b, fmt.Sprint("c", i), id, id+1, 2)
				}
			}
			for i := range collections {
				config := clusterapi.Object{"vectors": clusterapi.Object{"size": 2, "distance": "Dot"}, "wal_config": clusterapi.Object{"wal_capacity_mb": 1}}
				require.NoError(b, s.api.CreateCollection(b.Context(), fmt.Sprint("c", i), config))
			}
			write(0)
			f.works(b, "backup", s.flag)
			for b.Loop() {
				b.StopTimer()
				write(1)
				b.StartTimer()
				f.continues(b, s)
			}
		})
	}
}
