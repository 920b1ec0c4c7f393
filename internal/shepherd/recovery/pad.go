package recovery

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
)

const (
	// stallingBacklog is the number of operations that block a shard for about a second, on a volume that flushes in 1 ms.
	stallingBacklog = 450
	// padBytes is a little more than MAX_BATCH_BYTES. largestPart keeps each request short.
	padBytes, largestPart = 34_400_000, 4_300_000
	// longQueue is the number of queued operations from which a filter would block the writers for long: it waits for all of them.
	longQueue  = 100
	padTimeout = 20 * time.Second
)

// readVersion is the minor version of Qdrant whose source was read for the pad. It stores the pad without its filter, and without ids.
var readVersion = serverversion.Parse("1.19")

func needsPad(transfers []transfer) bool {
	return slices.ContainsFunc(transfers, func(t transfer) bool { return t.backlog >= stallingBacklog && !t.padded })
}

// padFacts decide whether a pad is harmless.
type padFacts struct {
	// versions are those of the servers that forward or store the pad.
	versions []string
	// shards counts those of the shard key on all peers: a filter goes to each.
	shards int
	// doubtful counts the pod's Dead replicas of these shards that may have diverged.
	doubtful int
	backedUp bool
	queue    uint64
	// segmentBytes is the capacity of a segment of the WAL, and retained the number of closed ones that it keeps.
	segmentBytes, retained int
	maxRequest             int
}

// split returns the number of requests of a pad, and the bytes of each.
func split(maxRequest int) (requests, size int) {
	size = min(largestPart, maxRequest*9/10)
	return (padBytes + size - 1) / size, size
}

// forbid returns why there must be no pad, or nil.
func (f padFacts) forbid() error {
	requests, size := split(f.maxRequest)
	inSegment := max(1, f.segmentBytes/size)
	segments := (requests + inSegment - 1) / inSegment
	// While a replica is Dead, the source keeps ten times as many segments. The pad takes at most a fifth of these.
	room := 2 * max(1, f.retained)
	switch {
	case slices.ContainsFunc(f.versions, func(version string) bool { return serverversion.Parse(version) != readVersion }):
		return fmt.Errorf("only Qdrant %s gets pads, and the servers are %s", readVersion, strings.Join(f.versions, ", "))
	case f.shards > mostTogether:
		return fmt.Errorf("the pad would go to %d shards, which is more than %d", f.shards, mostTogether)
	case f.doubtful > 0:
		return errors.New("another replica of the pod may have writes that its source lacks, which a pad could hide")
	case f.queue >= longQueue:
		return fmt.Errorf("the update queues have %d operations, for which the pad would wait", f.queue)
	case segments > room:
		return errors.New("the pad would push the backlog out of the WAL: create the collection with a larger wal_capacity_mb or wal_retain_closed")
	case f.backedUp && segments >= f.retained:
		return errors.New("the pad would push entries out of the WAL that the next backup needs: create the collection with a larger wal_retain_closed")
	}
	return nil
}

// nothing is a filter that cannot match. It needs no payload index, so strict mode allows it.
var nothing = clusterapi.Object{
	"must":     []clusterapi.Object{{"has_id": []int{1}}},
	"must_not": []clusterapi.Object{{"has_id": []int{1}}},
}

// Pad appends operations that change nothing to the WAL of each Active replica. The shard keys are nil without custom sharding.
func Pad(ctx context.Context, server *clusterapi.Client, collection string, shardKeys []json.RawMessage, maxRequest int) error {
	requests, size := split(maxRequest)
	payload := clusterapi.Object{"shepherd_pad": strings.Repeat("x", size)}
	for range requests {
		if err := server.SetPayloadOfMatching(ctx, collection, shardKeys, nothing, payload); err != nil {
			return err
		}
	}
	return nil
}

// pad pads the shard key of the replicas whose clocks were compared, if that is harmless.
func (r *recoverer) pad(ctx context.Context, peers *peers, collection string, view clusterapi.CollectionCluster, compared []transfer) error {
	ctx, cancel := context.WithTimeout(ctx, padTimeout)
	defer cancel()
	began := time.Now()
	keys, err := r.Server.ShardKeys(ctx, collection)
	if err != nil {
		return err
	}
	key := keys[compared[0].shard]
	reached := slices.DeleteFunc(slices.Clone(view.Replicas), func(replica clusterapi.Replica) bool { return !slices.Equal(keys[replica.Shard], key) })
	facts, err := r.lookBeforePad(ctx, peers, collection, reached)
	if err != nil {
		return err
	}
	facts.doubtful = doubtful(view.PeerID, reached, compared)
	if err := facts.forbid(); err != nil {
		return err
	}
	var selector []json.RawMessage
	if key != nil {
		selector = append(selector, key)
	}
	if err := Pad(ctx, r.Server, collection, selector, r.MaxRequest); err != nil {
		return err
	}
	r.Log.Info("padded the WAL, so that the recovery stalls no write", logfield.Collection(collection), "took", time.Since(began).Round(time.Millisecond).String())
	return nil
}

// doubtful counts the Dead replicas of a peer that have diverged, or whose clocks were not compared.
func doubtful(self clusterapi.PeerID, replicas []clusterapi.Replica, compared []transfer) (n int) {
	for _, r := range replicas {
		cleared := slices.ContainsFunc(compared, func(t transfer) bool { return t.shard == r.Shard && t.kind != diverged })
		if r.Peer == self && r.State == clusterapi.Dead && !cleared {
			n++
		}
	}
	return n
}

// lookBeforePad fails if a peer that would get the pad does not answer.
func (r *recoverer) lookBeforePad(ctx context.Context, peers *peers, collection string, reached []clusterapi.Replica) (padFacts, error) {
	shards, involved := map[clusterapi.ShardID]bool{}, map[clusterapi.PeerID]bool{peers.cluster.PeerID: true}
	for _, replica := range reached {
		shards[replica.Shard] = true
		if replica.State != clusterapi.Dead {
			involved[replica.Peer] = true
		}
	}
	facts := padFacts{shards: len(shards), backedUp: r.BackedUp, maxRequest: r.MaxRequest}
	for peer := range involved {
		version, err := peers.version(ctx, peer)
		if err != nil {
			return facts, err
		}
		facts.versions = append(facts.versions, version)
	}
	// Not the description of the collection, for which REST would ask other peers: see the package connect.
	err := r.Server.EachConfig(ctx, func(name string, config clusterapi.Object) {
		if name == collection {
			wal := config.Child("wal_config")
			facts.segmentBytes, facts.retained = collectionconfig.Number(wal["wal_capacity_mb"])<<20, collectionconfig.Number(wal["wal_retain_closed"])
		}
	})
	if err != nil {
		return facts, err
	}
	facts.queue, err = r.QueuedUpdates(ctx, collection)
	return facts, err
}
