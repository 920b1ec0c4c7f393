package lone

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/fence"
)

// refusal is a shard for which the server has given up all Active replicas but one.
type refusal struct {
	shard  clusterapi.ShardID
	listed clusterapi.CollectionCluster
}

// check asks for one collection. After a refusal it asks again, so that a report on its way through the consensus fences nobody.
func (w *Watch) check(ctx context.Context, collection string) {
	first, refused := w.ask(ctx, collection)
	if !refused {
		return
	}
	ordinals, known := w.ordinals(otherActivePeers(first.listed, first.shard))
	if !known {
		return
	}
	found := w.awaitSecondLook(ctx, ordinals)
	second, refused := w.ask(ctx, collection)
	if !refused || second.shard != first.shard {
		return
	}
	switch decide(w.standingWith(found)) {
	case letRun:
	case recordOnly:
		w.recordAll()
	case fenceAndRecord:
		w.options.Fence.FenceAlone(fmt.Sprintf("it acknowledges writes to shard %s/%d alone, because it has given up the other replicas "+
			"without the consensus", collection, first.shard))
		w.recordUnasked()
		w.recordAll()
	}
}

// awaitSecondLook returns what is known of some peers when a refusal may be confirmed.
func (w *Watch) awaitSecondLook(ctx context.Context, ordinals []int) fence.Findings {
	began, wereDown := time.Now(), false
	for {
		found := w.options.Fence.Examine(ctx, ordinals)
		// One probe that fails must not end the wait for the kubelet.
		wereDown = wereDown || found.AllDown
		found.AllDown = wereDown
		waited := time.Since(began)
		if waited >= patience(found, false) || waited >= patience(found, true) && w.isWithoutConsensus(ctx) {
			return found
		}
		if wait.Sleep(ctx, min(time.Millisecond+waited/2, patience(found, false)-waited)) != nil {
			return found
		}
	}
}

func (w *Watch) isWithoutConsensus(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, askEvery)
	defer cancel()
	view, err := w.options.Server().Cluster(ctx)
	return err == nil && withoutConsensus(view)
}

// standingWith also remembers that the server has survived its peers.
func (w *Watch) standingWith(found fence.Findings) standing {
	w.mu.Lock()
	defer w.mu.Unlock()
	if found.AllGone && !w.survivor {
		w.survivor = true
		w.requests.Go(w.options.Survives)
	}
	s := standing{allGone: found.AllGone, allSilent: found.AllSilent, survivor: w.survivor, exempt: found.Exempt}
	if !w.stranded.IsZero() {
		s.strandedFor = time.Since(w.stranded)
	}
	if !w.led.IsZero() {
		s.ledFor = time.Since(w.led)
	}
	return s
}

// ask makes one read of a collection, unless no refusal would count.
func (w *Watch) ask(ctx context.Context, collection string) (refusal, bool) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	sent := time.Now()
	listed, err := w.options.Server().CollectionCluster(ctx, collection)
	if err != nil {
		w.failed(err)
		return refusal{}, false
	}
	w.noticeOverwrite(collection, listed)
	err = w.read(ctx, collection, listed)
	if err == nil {
		w.calmed(collection, sent)
		return refusal{}, false
	}
	shard, refused := clusterapi.ShardWithTooFewReplicas(err)
	if !refused || listed.ActiveReplicas()[shard] < leastActive {
		w.failed(err)
		return refusal{}, false
	}
	// The consensus may have deactivated the replicas since the list, as when a server that has returned catches up. Two that
	// are still Active explain no refusal: the majority may just have marked the lone writer's own.
	if since, err := w.options.Server().CollectionCluster(ctx, collection); err == nil && since.ActiveReplicas()[shard] < 2 {
		return refusal{}, false
	}
	found := refusal{shard: shard, listed: listed}
	w.sight(collection, found)
	return found, true
}

func (w *Watch) read(ctx context.Context, collection string, listed clusterapi.CollectionCluster) error {
	if !worthReading(listed) {
		return nil
	}
	var selected []json.RawMessage
	if hasShardKeys(listed) {
		keys, err := w.options.Server().ShardKeys(ctx, collection)
		if err != nil {
			return err
		}
		selected = keysWorthReading(listed, keys)
	}
	return w.options.ReadTwoReplicas(ctx, collection, selected)
}

// ordinals returns those of the pods of some peers. Beside a peer that is no pod of the StatefulSet, nothing is fenced.
func (w *Watch) ordinals(peers []clusterapi.PeerID) (ordinals []int, known bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, peer := range w.view.Peers {
		if slices.Contains(peers, peer.ID) {
			ordinals = append(ordinals, w.options.Names.OrdinalAt(peer.URI))
		}
	}
	return ordinals, len(ordinals) == len(peers) && !slices.Contains(ordinals, -1)
}
