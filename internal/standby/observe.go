package standby

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// Phase is the value of phaseKey. It is empty in a cluster that has never followed.
type Phase string

// Values of Phase.
const (
	Following Phase = "Following"
	Promoting Phase = "Promoting"
	Promoted  Phase = "Promoted"
)

// Keys in the metadata of a cluster.
const (
	// phaseKey is written by the follower.
	phaseKey = "shepherd-standby-v1"
	// gateKey is written by tend's WriteGate.
	gateKey = marks.ReadOnly
	// reportKey is written by tend's WriteGate too. It has the Report, as a JSON text.
	reportKey = "shepherd-standby-report-v1"
)

func (p Phase) hasCopies() bool { return p == Following || p == Promoting }

// askTimeout bounds a few reads, and changeTimeout the changes to the definition of one collection.
const (
	askTimeout    = 2 * time.Minute
	changeTimeout = 30 * time.Minute
)

// ThroughProxy returns the cluster behind the proxy of a release with a standby.role.
func ThroughProxy(url string, client *http.Client) clusterclient.Cluster {
	peer := func(ordinal string) *clusterapi.Client {
		return clusterapi.NewWithHTTP(strings.TrimRight(url, "/")+"/peers/"+ordinal, "", client)
	}
	return clusterclient.Cluster{
		Seeds: []*clusterapi.Client{peer("0"), peer("1"), peer("2")},
		Reach: func(p clusterapi.Peer) *clusterapi.Client {
			pod, _, _ := strings.Cut(p.URI, ".")
			return peer(pod[strings.LastIndex(pod, "-")+1:])
		},
	}
}

// observation is what a majority of a cluster's peers report.
type observation struct {
	clusterclient.Majority
	// at is a time before they were asked.
	at    time.Time
	phase Phase
	// refusesWrites is true while the WriteGate is closed.
	refusesWrites bool
	views         map[clusterapi.PeerID]map[string]details
	// collections is the leader's view.
	collections map[string]details
	versions    []string
}

func observe(ctx context.Context, c clusterclient.Cluster) (observation, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	at := time.Now().UTC()
	majority, err := c.Majority(ctx)
	if err != nil {
		return observation{}, err
	}
	phase, err := majority.Leader.Metadata(ctx, phaseKey)
	if err != nil {
		return observation{}, err
	}
	closed, err := gateClosed(ctx, majority.Leader)
	if err != nil {
		return observation{}, err
	}
	o := observation{Majority: majority, at: at, phase: Phase(phase), refusesWrites: closed}
	err = o.readViews(ctx)
	return o, err
}

// readViews asks all peers at once for their versions and collections.
func (o *observation) readViews(ctx context.Context) error {
	o.views = map[clusterapi.PeerID]map[string]details{}
	readView := (*clusterapi.Client).Details
	if o.refusesWrites {
		readView = (*clusterapi.Client).OptimizerDetails
	}
	var mu sync.Mutex
	var asking errgroup.Group
	for id, peer := range o.Peers {
		asking.Go(func() error {
			version, err := peer.Version(ctx)
			if err != nil {
				return err
			}
			view, err := readView(peer, ctx)
			if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			o.views[id] = view
			o.versions = append(o.versions, version)
			if peer == o.Leader {
				o.collections = view
			}
			return nil
		})
	}
	return asking.Wait()
}

func (o observation) has(collection string) bool {
	_, exists := o.collections[collection]
	return exists
}

// config returns the configuration of a collection, or nil.
func (o observation) config(collection string) object { return o.collections[collection].Config }

// names returns the names of all collections, in order.
func (o observation) names() []string { return slices.Sorted(maps.Keys(o.collections)) }

// lasting returns the names of the collections that are not temporary, in order.
func (o observation) lasting() []string { return slices.DeleteFunc(o.names(), temporary) }

func (o observation) clients(peers []clusterapi.PeerID) []*clusterapi.Client {
	var clients []*clusterapi.Client
	for _, id := range peers {
		clients = append(clients, o.Peers[id])
	}
	return clients
}

// commit leaves out the entry that has closed the WriteGate, so that the cycles of a planned switch stay incremental.
func (o observation) commit() uint64 {
	if o.refusesWrites {
		return o.Commit - 1
	}
	return o.Commit
}

// shardName names a shard. It has the same id in both clusters.
type shardName struct {
	collection string
	id         clusterapi.ShardID
}

func (s shardName) String() string { return fmt.Sprintf("shard %s/%d", s.collection, s.id) }

// argument returns the name as commands take it.
func (s shardName) argument() string { return fmt.Sprintf("%s/%d", s.collection, s.id) }

// lastingShards returns the shards of the collections that are not temporary, in order.
func (o observation) lastingShards() (shards []shardName) {
	for _, name := range o.lasting() {
		shards = append(shards, shardsOf(o.collections[name])...)
	}
	return shards
}

func (o observation) shard(peer clusterapi.PeerID, s shardName) clusterapi.ShardDetails {
	for _, shard := range o.views[peer][s.collection].Shards {
		if shard.ID == s.id {
			return shard
		}
	}
	return clusterapi.ShardDetails{}
}

// active returns the peers that answer, have loaded a replica of their own, and have it Active in every view, in order.
func (o observation) active(s shardName) []clusterapi.PeerID {
	var views []clusterclient.States
	for viewer := range o.views {
		views = append(views, o.shard(viewer, s).States)
	}
	var peers []clusterapi.PeerID
	for _, peer := range slices.Sorted(maps.Keys(o.views)) {
		local := o.shard(peer, s).Local
		if local != nil && local.Loaded() && clusterclient.ActiveInEveryView(peer, views) {
			peers = append(peers, peer)
		}
	}
	return peers
}

// activeButAway returns the peers that do not answer, and whose replica of a shard the leader has as Active, in order.
func (o observation) activeButAway(s shardName) (peers []clusterapi.PeerID) {
	for _, shard := range o.collections[s.collection].Shards {
		for peer, state := range shard.States {
			if shard.ID == s.id && state == clusterapi.Active && o.Peers[peer] == nil {
				peers = append(peers, peer)
			}
		}
	}
	slices.Sort(peers)
	return peers
}

// staysYellow reports whether a wait for the optimizers of a replica might never end: none runs, and no write will
// start one.
func (o observation) staysYellow(peer clusterapi.PeerID, s shardName) bool {
	status := o.shard(peer, s).Local
	return o.refusesWrites && status != nil && status.OptimizersIdle()
}

// optimizing reports whether an optimizer may be working on a replica, so that a snapshot of it may lack deletes.
func (o observation) optimizing(peer clusterapi.PeerID, s shardName) bool {
	status := o.shard(peer, s).Local
	return status != nil && status.Optimizing() && !collectionconfig.OptimizersOff(o.config(s.collection))
}

// points estimates the points of a collection.
func (o observation) points(collection string) (sum int) {
	for _, s := range shardsOf(o.collections[collection]) {
		sum += o.pointsOf(s)
	}
	return sum
}

// pointsOf estimates the points of the fullest Active replica of a shard.
func (o observation) pointsOf(s shardName) (most int) {
	for _, peer := range o.active(s) {
		most = max(most, o.shard(peer, s).Local.Points)
	}
	return most
}

// followed returns the collections that have a mark, in order.
func (o observation) followed() []details {
	var found []details
	for _, name := range o.names() {
		if marks.IsFollowed(o.config(name)) {
			found = append(found, o.collections[name])
		}
	}
	return found
}

func shardsOf(c details) (names []shardName) {
	for _, s := range c.Shards {
		names = append(names, shardName{c.Name, s.ID})
	}
	return names
}

// replicasByLeader reads the replicas of a shard of the standby. Unlike active, it goes by the leader's view alone, and
// by its view of now: a snapshot has to reach every replica that the consensus calls Active.
func (o observation) replicasByLeader(ctx context.Context, s shardName) (replicas, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	view, err := o.Leader.CollectionCluster(ctx, s.collection)
	if err != nil {
		return replicas{}, err
	}
	r := replicas{manifests: map[clusterapi.PeerID]clusterapi.Manifest{}}
	r.transfers = slices.DeleteFunc(view.Transfers, func(t clusterapi.Transfer) bool { return t.Shard != s.id })
	for _, replica := range view.Replicas {
		if replica.Shard != s.id {
			continue
		}
		if replica.State != clusterapi.Active {
			r.inactive = append(r.inactive, replica.Peer)
			continue
		}
		peer := o.Peers[replica.Peer]
		if peer == nil {
			r.absent = append(r.absent, replica.Peer)
			continue
		}
		r.manifests[replica.Peer], err = peer.Manifest(ctx, s.collection, s.id)
		// A replica that was killed while it applied a snapshot comes back Active but not loaded, and answers 500.
		if err != nil && !clusterapi.HasStatus(err, http.StatusInternalServerError) {
			return r, err
		}
	}
	if len(r.manifests) == 0 {
		return r, errors.New("no peer of the standby that answers has an Active replica: see shepherd status")
	}
	return r, nil
}
