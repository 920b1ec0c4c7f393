package watch

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path"

	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
)

// UncleanStartsFile is among shepherd's files on the data volume. It has what the claims said of unclean starts when the pod
// last started after a graceful stop. Another format gets another name.
const UncleanStartsFile = "unclean-starts-v1.json"

// deactivateOwn gets the pod's replicas marked Dead. It begins no mark after the context has ended.
func (w *watcher) deactivateOwn(ctx context.Context) {
	const nothing = "marking no replica Dead after the power loss, so tend compares them: "
	loss, err := w.lookAfterPowerLoss(ctx)
	if err != nil {
		w.options.Log.Warn(nothing+err.Error(), logfield.Error(err))
		return
	}
	all, why := loss.marks()
	if why != "" {
		w.options.Log.Warn(nothing + why)
	}
	for _, m := range all {
		if ctx.Err() != nil {
			w.options.Log.Info("the server starts before all its replicas are marked Dead, so tend compares the others")
			return
		}
		// A transfer that was begun must be aborted too.
		bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), deactivateTimeout)
		err := w.deactivate(bounded, loss.picture, m.shard, loss.own, m.by)
		cancel()
		if err != nil {
			w.options.Log.Warn("getting a replica marked Dead after the power loss", logfield.Shard(m.shard.String()), logfield.Error(err))
			continue
		}
		w.options.Log.Info("a replica is marked Dead after the power loss, so that the server recovers it", logfield.Shard(m.shard.String()))
	}
}

func (w *watcher) lookAfterPowerLoss(ctx context.Context) (powerLoss, error) {
	volume, err := start.ReadVolume(w.options.Storage)
	if err != nil {
		return powerLoss{}, err
	}
	asked, err := w.lookAtKubernetes(ctx)
	if err != nil {
		return powerLoss{}, err
	}
	loss := powerLoss{
		picture: w.lookAtOthers(ctx), own: volume.State.Peer, before: readUncleanStarts(w.options.Storage), reported: map[int]bool{},
		paused: asked.set.Paused, room: w.room(),
		hasClocks: func(name plan.ShardName) bool { return hasClocks(os.DirFS(w.options.Storage), name) },
	}
	for _, m := range loss.picture.Members {
		if m.Answers {
			loss.reported[m.Ordinal] = w.lostPeers.HasReportedBoot(ctx, m.Ordinal)
		}
	}
	// After the sidecars, so that the claims have what those have reported.
	loss.now, err = w.askForUncleanStarts(ctx)
	return loss, err
}

func (w *watcher) askForUncleanStarts(ctx context.Context) (uncleanStarts, error) {
	starts := uncleanStarts{}
	for ordinal := range w.ordinals() {
		claim, _, err := w.options.Kubernetes.Claim(ctx, ordinal)
		if err != nil {
			return nil, err
		}
		if !claim.UncleanStart.IsZero() {
			starts[ordinal] = claim.UncleanStart
		}
	}
	return starts, nil
}

// storeUncleanStarts leaves an earlier file after an error. That can only prevent marks.
func (w *watcher) storeUncleanStarts(ctx context.Context) error {
	if _, err := w.lookAtKubernetes(ctx); err != nil { // for the number of pods
		return err
	}
	starts, err := w.askForUncleanStarts(ctx)
	if err != nil {
		return err
	}
	text, _ := json.Marshal(starts) // it has only numbers and times
	return start.WriteNote(w.options.Storage, UncleanStartsFile, string(text)+"\n")
}

// forgetUncleanStarts prevents all marks until the next graceful stop. A last survivor has the only copy of its writes, although
// no other pod has lost its power.
func (w *watcher) forgetUncleanStarts() {
	if err := start.WriteNote(w.options.Storage, UncleanStartsFile, "null\n"); err != nil {
		w.options.Log.Error("recording that the volume has the only copy of some writes", logfield.Error(err))
	}
}

// readUncleanStarts returns nil without a readable file.
func readUncleanStarts(storage string) (starts uncleanStarts) {
	text, err := os.ReadFile(start.NotePath(storage, UncleanStartsFile))
	if err != nil || json.Unmarshal(text, &starts) != nil {
		return nil
	}
	return starts
}

// hasClocks reads the file that the server writes at each flush after a write (lib/shard/src/files/mod.rs).
func hasClocks(storage fs.FS, name plan.ShardName) bool {
	text, err := fs.ReadFile(storage, path.Join("collections", name.Collection, fmt.Sprint(name.Shard), start.ClocksFile))
	return err == nil && start.HasClocks(text)
}
