package standby

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/features"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

// requests records the lines of all requests to a cluster from now on.
func requests(c *clusterstub.Cluster) map[string]int {
	lines := map[string]int{}
	c.Before = func(r clusterstub.Request) int {
		lines[r.Line]++
		return 0
	}
	return lines
}

func TestAShardFollowsItsLog(t *testing.T) {
	t.Parallel()
	play(t, "after a write and a delete", func(s *scene) {
		s.write()
		time.Sleep(time.Second)
		require.NoError(s.t, s.Cycle(s.t.Context()))
		s.requireCopied(2, 3, 4, 5)
		s.requireNone(overwrites)
		assert.Zero(s.t, s.age())
		assert.Empty(s.t, s.from.Changes(""), "the follower only reads the primary")
	})
	play(t, "a defined copy needs no description", func(s *scene) {
		s.write()
		s.from.Fail("^GET /collections/c ", 0)
		s.catchUp()
		s.requireCopied(2, 3, 4, 5)
	})
	play(t, "deletes of most points", func(s *scene) {
		fill(s.original(), 8, 1)
		s.name(2, 3, 4)
		s.catchUp()
		s.requireCopied(1)
	})
	play(t, "a queued write holds the age back", func(s *scene) {
		time.Sleep(time.Minute)
		s.original().Replica(1).Queued = 2
		s.catchUp()
		assert.Equal(s.t, time.Minute, s.age())

		time.Sleep(time.Second)
		s.original().Replica(1).Version += 2
		s.catchUp()
		assert.Equal(s.t, time.Second, s.age(), "the first two are applied, although the queue is never empty")
	})
	play(t, "a transfer has deleted points", func(s *scene) {
		fill(s.original(), 8, 1, 2, 3)
		s.original().Replica(1).Page.Transferred = true
		s.catchUp()
		s.requireCopied(1, 2, 3)
	})
	play(t, "a log that loses the entries after the position is cut", func(s *scene) {
		s.write()
		s.to.Fail("points/delete", 0)
		require.ErrorContains(s.t, s.Cycle(s.t.Context()), unavailable)
		s.to.Before = nil
		fill(s.original(), 7, 1, 2, 3, 4)
		s.catchUp()
		s.requireCopied(1, 2, 3, 4)
	})
	play(t, "an index that is listed after its commit", func(s *scene) {
		s.lookTwice()
		s.original().Indexes = object{"late": "bool"}
		fill(s.original(), 8, 1, 2, 3, 4)
		time.Sleep(observationLife)
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.to.Changes("^PUT .*/index .*late"), 1)
	})
	play(t, "a new follower goes on from the record", func(s *scene) {
		s.write()
		s.restart()
		require.NoError(s.t, s.Cycle(s.t.Context()))
		s.requireCopied(2, 3, 4, 5)
		s.requireNone(overwrites)
	})
	play(t, "the marks of a copy that was brought back to the primary", func(s *scene) {
		back := s.from.Add("back")
		back.Config.Child("optimizer_config")["max_optimization_threads"] = 0
		back.Metadata()[marks.Follow] = encode(marks.Followed{UUID: "earlier", Threads: 2})
		back.Metadata()[marks.RecordKey(0)] = encode(record{Halt: "of another cluster"})
		s.catchUp()
		mark, _ := marks.FollowedOf(s.to.Collections["back"].Config)
		assert.EqualValues(s.t, 2, mark.Threads)
		assert.Len(s.t, s.to.Collections["back"].Replica(13).IDs, 4)
	})
}

func TestADeleteAsksOnlyItsSourceUnlessTheConsensusHasChanged(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		s.lookTwice()
		s.write()
		asked := requests(s.from)
		time.Sleep(time.Second)
		s.catchUp()
		s.requireCopied(2, 3, 4, 5)
		assert.Equal(s.t, len(s.from.Peers)+1, asked["GET /cluster"])

		fill(s.original(), 9, 2, 3, 4, 5)
		s.name(2)
		s.duringTheRead(func() {
			s.from.Commit++
			s.original().Replica(1).State, s.original().Replica(1).IDs = clusterapi.Recovery, nil
		})
		time.Sleep(time.Second)
		require.ErrorIs(s.t, s.Cycle(s.t.Context()), errInactive)
		s.requireNone(destroys)
	})
}

func TestIdleShardsCostNoRequests(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		for _, name := range []string{"d", "e", "f"} {
			s.from.Add(name)
		}
		for range 3 {
			time.Sleep(time.Second)
			s.catchUp()
		}
		onPrimary, onStandby := requests(s.from), requests(s.to)
		time.Sleep(time.Second)
		s.catchUp()
		assert.Equal(s.t, map[string]int{"GET /cluster": 2, "GET /changes/ends": 2}, onPrimary)
		assert.Equal(s.t, map[string]int{"GET /cluster": 3}, onStandby)
		assert.Zero(s.t, s.age())

		s.from.Version, s.to.Version = "1.19.2", "1.19.2"
		s.mature()
		onPrimary, onStandby = requests(s.from), requests(s.to)
		s.mature()
		assert.Zero(s.t, onPrimary["GET /collections/d"]+onStandby["GET /collections/d"], "nor does a new observation with an untested version")
		s.restart()
		s.from.Away[1] = true
		require.Error(s.t, s.Cycle(s.t.Context()))
		assert.Zero(s.t, s.age(), "a new follower and a backup know how current they are")
	})
}

func TestAnotherReplicaCostsNoWholeCopy(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(*scene){
		"it is Dead":      func(s *scene) { s.original().Replica(1).State = clusterapi.Dead },
		"it has moved":    func(s *scene) { delete(s.original().Shards[0].Replicas, 1) },
		"it was replaced": func(s *scene) { s.original().Replica(1).History++ },
	} {
		play(t, name, func(s *scene) {
			s.mature()
			s.write()
			s.from.Commit++
			lose(s)
			require.NoError(s.t, s.Cycle(s.t.Context()))
			s.requireCopied(2, 3, 4, 5)
			s.requireNone(overwrites)
		})
	}
	play(t, "one that is replaced by a shorter log later is not awaited", func(s *scene) {
		s.mature()
		s.from.Commit++
		s.original().Replica(1).State = clusterapi.Dead
		s.catchUp()
		s.replace(2, 1, 2, 3)
		s.catchUp()
		s.requireCopied(1, 2, 3)
	})
	play(t, "one that lags does not set the copy back", func(s *scene) {
		s.mature()
		s.write()
		s.original().Replica(2).Content = clusterstub.Content{Version: 8, IDs: []int{1, 2, 3, 4}}
		s.original().Replica(2).Queued = 1
		s.catchUp()
		s.from.Commit++
		s.original().Replica(1).State = clusterapi.Dead
		require.ErrorContains(s.t, s.Cycle(s.t.Context()), "queued writes")
		s.requireCopied(2, 3, 4, 5)
	})
	play(t, "a write that only the first one had is taken back", func(s *scene) {
		s.mature()
		s.original().Replica(1).Content = clusterstub.Content{Version: 8, IDs: []int{1, 2, 3, 4, 5}}
		s.name(5)
		s.catchUp()
		s.requireCopied(1, 2, 3, 4, 5)
		s.from.Commit++
		s.original().Replica(1).State = clusterapi.Dead
		s.catchUp()
		s.requireCopied(1, 2, 3, 4)
	})
	play(t, "a write that was still on its way to the first one arrives", func(s *scene) {
		s.mature()
		s.original().Replica(2).Content = clusterstub.Content{Version: 8, IDs: []int{1, 2, 3, 4, 5}}
		s.name(5)
		for range 5 {
			time.Sleep(s.WriteTimeout / 5)
			s.catchUp()
		}
		s.from.Commit++
		s.original().Replica(1).State = clusterapi.Dead
		s.catchUp()
		s.requireCopied(1, 2, 3, 4, 5)
	})
}

func TestAWholeCopy(t *testing.T) {
	t.Parallel()
	play(t, "is recorded before it overwrites, and happens once", func(s *scene) {
		s.outrun()
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.True(s.t, s.to.Changes("")[0].Matches("^PATCH.*replacing"))
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.to.Changes(overwrites), 3)
		s.requireCopied(2, 3, 4, 5)
	})
	play(t, "of a replacement that has half of the points", func(s *scene) {
		s.replace(2, 1, 2)
		s.catchUp()
		s.requireCopied(1, 2)
	})
	play(t, "is repeated after an interruption", func(s *scene) {
		s.changeRecord(func(r *record) { r.Replacing = []peerID{11, 12, 13} })
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.to.Changes(overwrites), 3)
	})
	play(t, "drops a replica that stays away", func(s *scene) {
		s.outrun()
		s.to.Away[13] = true
		require.Error(s.t, s.Cycle(s.t.Context()))
		time.Sleep(s.Patience)
		s.to.On("drop_replica", func() { delete(s.copied().Shards[0].Replicas, 13) })
		s.catchUp()
		s.requireCopied(2, 3, 4, 5)
	})
	play(t, "prefers a replica that is not optimizing", func(s *scene) {
		s.olderPrimary()
		s.outrun()
		s.original().Replica(1).Status = "yellow"
		s.catchUp()
		assert.EqualValues(s.t, 2, s.stored().Peer)
	})
	play(t, "of an optimizing source has no age until its deleted points are gone", func(s *scene) {
		s.olderPrimary()
		s.outrun()
		s.optimizing(s.original(), "yellow")
		time.Sleep(time.Minute)
		s.to.Before = func(r clusterstub.Request) int {
			if r.Matches("/scroll") && s.stored().LacksDeletes {
				fill(s.copied(), 8, 1, 2, 3, 4, 5)
				return http.StatusForbidden
			}
			return 0
		}
		require.ErrorContains(s.t, s.Cycle(s.t.Context()), "removing the points")
		assert.Greater(s.t, s.age(), time.Minute)
		require.ErrorContains(s.t, s.promote(Promotion{Force: true}), errLacksDeletes.Error())

		s.to.Before = nil
		s.restart()
		s.catchUp()
		s.requireCopied(2, 3, 4, 5)
		assert.Zero(s.t, s.age())
		assert.False(s.t, s.stored().LacksDeletes)
	})
	play(t, "that outlasts the log still gets its age, and is named", func(s *scene) {
		s.olderPrimary()
		s.original().Config["wal_config"] = map[string]any{"wal_capacity_mb": 32}
		s.optimizing(s.original(), "yellow")
		time.Sleep(time.Minute)
		s.duringTheCopy(s.outrun)
		s.to.On("/scroll", func() {
			if s.stored().LacksDeletes && s.stored().Replacing == nil {
				fill(s.copied(), 8, 1, 2, 3, 4, 5)
			}
		})
		s.catchUp()
		s.requireCopied(2, 3, 4, 5)
		assert.Less(s.t, s.age(), time.Minute)
		assert.Contains(s.t, s.Status().Text(), "takes longer than the 32 MiB")
	})
	play(t, "carries a point that the standby refuses", func(s *scene) {
		s.write()
		s.to.Before = func(r clusterstub.Request) int {
			return map[bool]int{true: http.StatusBadRequest}[r.Matches("^PUT .*/points")]
		}
		s.catchUp()
		s.requireCopied(2, 3, 4, 5)
	})
	play(t, "follows a vector that was deleted and added again", func(s *scene) {
		s.write()
		s.original().Replica(1).Page.DeletedVectors = []string{""}
		require.NoError(s.t, s.Cycle(s.t.Context()))
		assert.Len(s.t, s.to.Changes(overwrites), 3)
	})
	play(t, "is not applied after an interruption of its stream", func(s *scene) {
		ctx, interrupt := context.WithCancel(s.t.Context())
		defer interrupt()
		s.duringTheCopy(interrupt)
		require.ErrorIs(s.t, s.Cycle(ctx), context.Canceled)
		s.requireNone("")
	})
}

func TestAWholeCopyHoldsUpNoOtherShard(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		s.Interval, s.MaxRate = time.Second, 1
		s.budget.all = time.Now().Add(time.Hour)
		s.from.Add("waiting")
		ctx, stop := context.WithCancel(s.t.Context())
		defer stop()
		go func() { _ = s.Run(ctx) }()
		time.Sleep(time.Minute + s.Interval/2)
		synctest.Wait()
		assert.Less(s.t, s.age(), 2*s.Interval)
		assert.Zero(s.t, s.Status().Collections[1].Writes)
	})
}

func TestAShardThatCannotFollow(t *testing.T) {
	t.Parallel()
	for why, arrange := range map[string]func(*scene){
		"turbo8": func(s *scene) {
			for _, c := range []*clusterstub.Collection{s.original(), s.copied()} {
				c.Config.Child("params").Child("vectors")["datatype"] = "turbo8"
			}
		},
		"prevent_unoptimized":   func(s *scene) { s.original().Config.Child("optimizer_config")["prevent_unoptimized"] = true },
		"require_tenant_filter": func(s *scene) { s.original().RequireTenant(); s.copied().RequireTenant() },
		"the feature changes": func(s *scene) {
			s.from.Version, s.to.Version = "1.19.7", "1.19.7"
			s.from.Metadata[features.Key] = `{"version":"1.19.7","features":{"changes":{"result":"failed"}}}`
		},
	} {
		play(t, why, func(s *scene) {
			arrange(s)
			s.WholeEvery = time.Minute
			s.write()
			require.NoError(s.t, s.Cycle(s.t.Context()))
			s.requireNone(overwrites + "|" + writes)

			for range 3 {
				time.Sleep(time.Minute)
				require.NoError(s.t, s.Cycle(s.t.Context()))
			}
			assert.Len(s.t, s.to.Changes(overwrites), 3, "only after a change")
			s.requireNone(writes)
			s.requireCopied(2, 3, 4, 5)
			assert.Zero(s.t, s.age())
			assert.Regexp(s.t, `(?s)copied whole when it has changed, because .*`+why+`.* GiB a day.*rpo of 1m0s cannot be met`, s.Status().Text())
		})
	}
	play(t, "points stay hidden after the setting is turned off", func(s *scene) {
		s.olderPrimary()
		optimizers := s.original().Config.Child("optimizer_config")
		optimizers["prevent_unoptimized"] = true
		s.catchUp()
		optimizers["prevent_unoptimized"] = false
		s.write()
		s.optimizing(s.original(), "yellow")
		s.restart()
		require.Error(s.t, s.Cycle(s.t.Context()))
		s.requireNone(writes + "|" + destroys)

		s.from.Commit++
		s.optimizing(s.original(), "green")
		require.NoError(s.t, s.Cycle(s.t.Context()))
		s.requireCopied(2, 3, 4, 5)
		s.requireNone(overwrites)
	})
	play(t, "needs no idle source from 1.20.3 on", func(s *scene) {
		s.original().Config.Child("optimizer_config")["prevent_unoptimized"] = true
		s.write()
		s.optimizing(s.original(), "yellow")
		s.catchUp()
		s.requireCopied(2, 3, 4, 5)
		assert.False(s.t, s.stored().LacksDeletes)
	})
	play(t, "is not replaced unchecked if it requires a tenant", func(s *scene) {
		s.original().RequireTenant()
		s.copied().RequireTenant()
		s.replace(9)
		require.ErrorIs(s.t, s.Cycle(s.t.Context()), clusterapi.ErrTenantFilter)
		s.requireNone(destroys)
	})
	play(t, "is not promoted uncompared if it requires a tenant", func(s *scene) {
		s.original().RequireTenant()
		s.copied().RequireTenant()
		s.closeGate()
		require.ErrorContains(s.t, s.promote(Promotion{}), "cannot be compared, because of require_tenant_filter")
		require.NoError(s.t, s.promote(Promotion{AllowDifferingReplicas: true}))
	})
	play(t, "waits for an idle source if points are hidden", func(s *scene) {
		s.olderPrimary()
		s.original().Config.Child("optimizer_config")["prevent_unoptimized"] = true
		s.write()
		s.optimizing(s.original(), "yellow")
		require.ErrorContains(s.t, s.Cycle(s.t.Context()), "is not optimizing")
		s.requireNone(destroys)
	})
}

func TestTheStatusNamesAShortLog(t *testing.T) {
	t.Parallel()
	for retained, named := range map[int]bool{1: true, 8: false} {
		play(t, "", func(s *scene) {
			s.original().Config["wal_config"] = map[string]any{"wal_capacity_mb": 32, "wal_retain_closed": retained}
			s.catchUp()
			assert.Equal(s.t, named, len(s.Status().Collections[0].Notes) == 1, s.Status().Text())
		})
	}
}

func TestTheAudit(t *testing.T) {
	t.Parallel()
	audits := func(s *scene, result string) int {
		return int(testutil.ToFloat64(s.board.audits.WithLabelValues(result)))
	}
	many := make([]int, 2*leastSuspicious)
	for i := range many {
		many[i] = i
	}
	withMany := func(s *scene) {
		s.replace(8, many...)
		s.catchUp()
		s.AuditEvery = 0
	}
	play(t, "undoes stray writes on any replica", func(s *scene) {
		s.AuditEvery = 0
		s.copied().Replica(13).IDs = []int{1, 2, 4, 9}
		s.catchUp()
		s.requireCopied(1, 2, 3, 4)
		s.catchUp()
		assert.Equal(s.t, []int{1, 1}, []int{audits(s, "different"), audits(s, "passed")})
	})
	play(t, "leaves a point alone that is being written", func(s *scene) {
		s.AuditEvery = 0
		s.duringTheRead(s.write)
		require.NoError(s.t, s.Cycle(s.t.Context()))
		s.requireNone(writes)
		assert.Equal(s.t, 1, audits(s, "passed"))
	})
	play(t, "copies a shard whole that the standby has lost", func(s *scene) {
		withMany(s)
		fill(s.copied(), 1)
		require.ErrorContains(s.t, s.Cycle(s.t.Context()), "is copied whole again")
		assert.Zero(s.t, s.stored().Writes)
		s.catchUp()
		s.requireCopied(many...)
	})
	play(t, "keeps the points that the primary has lost without an entry", func(s *scene) {
		withMany(s)
		fill(s.original(), 8, 1)
		require.ErrorContains(s.t, s.Cycle(s.t.Context()), "less than half")
		s.requireNone(destroys)
	})
}
