package watch

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/lostpeers"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// deactivateAgainAfter spares the servers while a peer stays lost: each attempt asks all of them for their shards.
const deactivateAgainAfter = 10 * time.Second

// deactivateLost gets the replicas of the peers marked Dead that have been lost for a while.
func (w *watcher) deactivateLost(ctx context.Context) {
	due := slices.DeleteFunc(w.lostPeers.Lost(), func(lost lostpeers.Lost) bool { return !overdue(lost, time.Now()) })
	for _, lost := range due {
		if err := w.deactivateReplicasOf(ctx, lost); err != nil && ctx.Err() == nil {
			w.options.Log.Warn("getting the replicas of a lost peer marked Dead", "pod", w.options.Names.Pod(lost.Ordinal), "error", err.Error())
		}
	}
	if len(due) > 0 {
		_ = wait.Sleep(ctx, deactivateAgainAfter)
	}
}

func (w *watcher) deactivateReplicasOf(ctx context.Context, lost lostpeers.Lost) error {
	if allowed, err := w.mayDeactivateReplicasOf(ctx, lost); !allowed {
		return err
	}
	targets := w.targets(w.ordinals(), func(reader topology.Reader) topology.Reader { return reader })
	picture, _ := topology.Observe(ctx, targets, w.options.AskTimeout)
	seen, _ := w.seen()
	storage := os.DirFS(w.options.Storage)
	c := lostCase{
		picture: picture, own: seen.self.Peer, lost: w.lostOrdinals(),
		hasClocks: func(name plan.ShardName) bool { return hasClocks(storage, name) },
	}
	for _, member := range picture.Members {
		if member.Ordinal != lost.Ordinal {
			continue
		}
		if err := w.deactivateAll(ctx, c, member); err != nil {
			return err
		}
	}
	return nil
}

// mayDeactivateReplicasOf needs an answer of the API server.
func (w *watcher) mayDeactivateReplicasOf(ctx context.Context, lost lostpeers.Lost) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, apiTimeout)
	defer cancel()
	set, err := w.options.Kubernetes.StatefulSet(ctx)
	if err != nil || set.Paused {
		return false, err
	}
	pod, err := w.options.Kubernetes.Pod(ctx, w.options.Names.Pod(lost.Ordinal))
	if kube.IsNotFound(err) {
		return false, nil
	}
	if err != nil || !nodeIsDead(lost, pod) {
		return false, err
	}
	// The follower of a standby replaces the segments of each replica, past the write-ahead log that a delta is made of.
	standby := false
	err = w.options.Client(w.options.Pod).EachConfig(ctx, func(_ string, config clusterapi.Object) {
		standby = standby || marks.IsFollowed(config)
	})
	return err == nil && !standby, err
}

// deactivateAll goes on after a shard that fails, and ends when the peer is back.
func (w *watcher) deactivateAll(ctx context.Context, c lostCase, lost topology.Member) (failure error) {
	for _, name := range c.toDeactivate(lost.ID) {
		if !slices.Contains(w.lostOrdinals(), lost.Ordinal) {
			break
		}
		bounded, cancel := context.WithTimeout(ctx, deactivateTimeout)
		err := w.deactivate(bounded, c.picture, name, lost.ID, c.own)
		cancel()
		if err != nil {
			failure = err
			continue
		}
		w.options.Log.Info("the replica of a lost peer is marked Dead, so that it returns by a delta",
			logfield.Shard(name.String()), logfield.Peer(lost.ID))
	}
	return failure
}

func (w *watcher) lostOrdinals() (ordinals []int) {
	for _, lost := range w.lostPeers.Lost() {
		ordinals = append(ordinals, lost.Ordinal)
	}
	return ordinals
}

// hasClocks reads the file that the server writes at each flush after a write (lib/shard/src/files/mod.rs).
func hasClocks(storage fs.FS, name plan.ShardName) bool {
	text, err := fs.ReadFile(storage, path.Join("collections", name.Collection, fmt.Sprint(name.Shard), "newest_clocks.json"))
	if err != nil {
		return false
	}
	var stored struct {
		Clocks []json.RawMessage `json:"clocks"`
	}
	return json.Unmarshal(text, &stored) == nil && len(stored.Clocks) > 0
}
