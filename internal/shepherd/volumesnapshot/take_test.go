package volumesnapshot

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	snapshotv1 "github.com/kubernetes-csi/external-snapshotter/client/v8/apis/volumesnapshot/v1"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func inBubble(t *testing.T, name string, test func(t *testing.T, w *fixture)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) { test(t, newFixture(t)) })
	})
}

func TestTake(t *testing.T) {
	t.Parallel()
	inBubble(t, "all volumes are synced before the first is cut", func(t *testing.T, w *fixture) {
		w.driver = func(s *snapshotv1.VolumeSnapshot) {
			assert.Len(t, w.synced, 3)
			assert.Equal(t, "disks", *s.Spec.VolumeSnapshotClassName)
			w.finish(s)
		}
		set := w.take()
		assert.True(t, set.Usable())
		assert.Equal(t, Cut{Term: 3, Commit: 40, Peers: []clusterapi.PeerID{101, 102, 103}, Server: "1.19.0", Points: 1000}, set.Cut)
		assert.False(t, set.Ended.Before(set.Started))
	})
	inBubble(t, "a set is complete only after hours of uploads, in which the cluster may change", func(t *testing.T, w *fixture) {
		w.driver = func(s *snapshotv1.VolumeSnapshot) {
			s.Status = &snapshotv1.VolumeSnapshotStatus{CreationTime: new(metav1.Now())}
		}
		taken := make(chan Set)
		go func() { taken <- w.take() }()
		for ordinal := range 3 {
			<-time.After(10 * time.Minute)
			set := w.sets()[0]
			assert.False(t, set.Complete)
			w.mu.Lock()
			w.commit++
			w.mu.Unlock()
			w.finish(set.members[ordinal].VolumeSnapshot)
			_, err := w.Snapshots.VolumeSnapshots("production").Update(t.Context(), set.members[ordinal].VolumeSnapshot, metav1.UpdateOptions{})
			require.NoError(t, err)
		}
		set := <-taken
		assert.True(t, set.Usable())
		assert.Less(t, set.Ended.Sub(set.Started), time.Minute)
	})
	inBubble(t, "a set during which the consensus moves is deleted, and taken again", func(t *testing.T, w *fixture) {
		w.driver = func(s *snapshotv1.VolumeSnapshot) {
			w.commit = 41
			w.finish(s)
		}
		assert.EqualValues(t, 41, w.take().Commit)
		assert.Len(t, w.synced, 6)
		assert.Len(t, w.sets(), 1)
	})
	inBubble(t, "a pod that stops before its sync causes another attempt", func(t *testing.T, w *fixture) {
		options, back := w.options(), time.Now().Add(3*time.Second)
		options.Sync = func(context.Context, string) error {
			if time.Now().After(back) {
				return nil
			}
			w.mu.Lock()
			defer w.mu.Unlock()
			w.change = func(v *topology.View) {
				if v.Ordinal == 2 && !time.Now().After(back) {
					v.Err = errors.New("away")
				}
			}
			return errors.New("no route")
		}
		set, err := w.Take(t.Context(), options)
		require.NoError(t, err)
		assert.True(t, set.Started.After(back))
	})
	for name, c := range map[string]struct{ lasts, waits time.Duration }{
		"a rollout does not use up the attempts": {2 * time.Minute, 2 * time.Minute},
		"a stuck rollout only delays the set":    {time.Hour, 5 * time.Minute},
	} {
		inBubble(t, name, func(t *testing.T, w *fixture) {
			options, began := w.options(), time.Now()
			options.Patience = 10 * time.Minute
			w.setUpdated(1)
			defer time.AfterFunc(c.lasts, func() { w.setUpdated(3) }).Stop()
			w.driver = func(s *snapshotv1.VolumeSnapshot) {
				if time.Since(began) < time.Minute {
					w.commit++
				}
				w.finish(s)
			}
			set, err := w.Take(t.Context(), options)
			require.NoError(t, err)
			assert.WithinDuration(t, began.Add(c.waits), set.Started, 5*time.Second)
		})
	}
	inBubble(t, "a Dead replica is no obstacle", func(t *testing.T, w *fixture) {
		w.change = func(v *topology.View) { v.State.Collections[0].Replicas[1].State = clusterapi.Dead }
		assert.True(t, w.take().Usable())
	})
	last := func(change func(*topology.View)) func(*fixture, *TakeOptions) {
		return func(w *fixture, _ *TakeOptions) {
			w.change = func(v *topology.View) {
				if v.Ordinal == 2 {
					change(v)
				}
			}
		}
	}
	all := func(change func(*clusterapi.CollectionState)) func(*fixture, *TakeOptions) {
		return func(w *fixture, _ *TakeOptions) {
			w.change = func(v *topology.View) { change(&v.State.Collections[0]) }
		}
	}
	for name, c := range map[string]struct {
		fault func(*fixture, *TakeOptions)
		want  string
	}{
		"a peer is away":       {last(func(v *topology.View) { v.Err = errors.New("away") }), "peer 103 (q-2) does not take part"},
		"a peer is behind":     {last(func(v *topology.View) { v.Cluster.Raft.Commit-- }), "has not applied the same entries"},
		"a peer still applies": {last(func(v *topology.View) { v.Cluster.Raft.PendingOperations = 1 }), "has not applied the same entries"},
		"an upgrade runs":      {last(func(v *topology.View) { v.State.Version = "1.18.3" }), "runs Qdrant 1.18.3"},
		"peers disagree":       {last(func(v *topology.View) { v.State.Collections[0].Replicas[0].State = clusterapi.Dead }), "c/0"},
		"a transfer runs": {all(func(c *clusterapi.CollectionState) { c.Transfers = []clusterapi.Transfer{{From: 101, To: 103}} }),
			"shard c/0 is being transferred"},
		"a replica is on its way": {all(func(c *clusterapi.CollectionState) { c.Replicas[1].State = "Partial" }), "shard c/0 is Partial on peer 102"},
		"no replica is Active": {all(func(c *clusterapi.CollectionState) {
			c.Replicas[0].State, c.Replicas[1].State = clusterapi.Dead, clusterapi.Dead
		}),
			"has no Active replica"},
		"a sidecar cannot sync": {func(_ *fixture, o *TakeOptions) {
			o.Sync = func(context.Context, string) error { return errors.New("no route") }
		}, "no route"},
		"there is no controller": {func(w *fixture, _ *TakeOptions) { w.driver = func(*snapshotv1.VolumeSnapshot) {} }, "the snapshot controller may not run"},
		"the driver fails for one volume": {func(w *fixture, _ *TakeOptions) {
			w.driver = func(s *snapshotv1.VolumeSnapshot) {
				if w.finish(s); *s.Spec.Source.PersistentVolumeClaimName == "qdrant-storage-q-1" {
					s.Status = &snapshotv1.VolumeSnapshotStatus{Error: &snapshotv1.VolumeSnapshotError{Message: new("rate exceeded")}}
				}
			}
		}, "-1: rate exceeded"},
		"the consensus never rests": {func(w *fixture, _ *TakeOptions) {
			w.driver = func(s *snapshotv1.VolumeSnapshot) {
				w.commit++
				w.finish(s)
			}
		}, "from term 3 and commit 46 to term 3 and commit 49"},
	} {
		inBubble(t, name+": there is no set", func(t *testing.T, w *fixture) {
			options := w.options()
			c.fault(w, &options)
			_, err := w.Take(t.Context(), options)
			assert.ErrorContains(t, err, c.want)
			assert.Empty(t, w.sets())
		})
	}
	inBubble(t, "a signal leaves nothing", func(t *testing.T, w *fixture) {
		w.driver = func(s *snapshotv1.VolumeSnapshot) {
			s.Status = &snapshotv1.VolumeSnapshotStatus{CreationTime: new(metav1.Now())}
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := w.Take(ctx, w.options())
		assert.ErrorContains(t, err, "is not ready")
		assert.Empty(t, w.sets())
	})
}

func TestAFailedSnapshotIsGivenUp(t *testing.T) {
	t.Parallel()
	for want, failure := range map[time.Duration]*snapshotv1.VolumeSnapshotError{9 * time.Minute: nil, 10 * time.Second: {Message: new("FAILED")}} {
		inBubble(t, want.String(), func(t *testing.T, w *fixture) {
			w.driver = func(s *snapshotv1.VolumeSnapshot) {
				s.Status = &snapshotv1.VolumeSnapshotStatus{CreationTime: new(metav1.Now()), Error: failure}
			}
			o, began := w.options(), time.Now()
			within, err := BeforeNextRun("0,10 1 * * *", began)
			require.NoError(t, err)
			o.ReadyBy = began.Add(within)
			_, err = w.Take(t.Context(), o)
			require.ErrorContains(t, err, "the snapshots to be ready")
			assert.WithinDuration(t, began.Add(want), time.Now(), 5*time.Second)
			assert.Empty(t, w.sets())
		})
	}
}

func TestBalancingResumesAfterTheCut(t *testing.T) {
	t.Parallel()
	for volumes, paused := range map[int64]bool{0: true, 3: false} {
		inBubble(t, fmt.Sprint(paused), func(t *testing.T, w *fixture) {
			data := map[string]string{}
			job.Report{At: time.Now(), Running: true, Shards: volumes}.Write(data, OperationTake)
			m := &Monitor{Connect: func() (Client, error) { return w.Client, nil }, Registerer: prometheus.NewRegistry(), RPO: time.Hour}
			m.Interval, m.Reports = time.Hour, func(context.Context) (map[string]string, error) { return data, nil }
			go func() { _ = m.Run(t.Context()) }()
			synctest.Wait()
			assert.Equal(t, paused, m.Busy())
		})
	}
}
