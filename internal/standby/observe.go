package standby

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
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
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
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
	client = &http.Client{Timeout: client.Timeout, Transport: compressingPoints{cmp.Or(client.Transport, http.DefaultTransport)}}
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

// compressingPoints lets Go ask for gzip, which halves the bytes of points between the regions. Within one it does not pay.
type compressingPoints struct{ http.RoundTripper }

func (c compressingPoints) RoundTrip(request *http.Request) (*http.Response, error) {
	if strings.HasSuffix(request.URL.Path, "/points/scroll") {
		request = request.Clone(request.Context())
		request.Header.Del("Accept-Encoding")
	}
	return c.RoundTripper.RoundTrip(request)
}

// observation is what a majority of a cluster's peers report.
type observation struct {
	clusterclient.Majority
	// read is a time before they were asked, and at one before they last confirmed all that their consensus decides.
	read, at time.Time
	phase    Phase
	terms    marks.Terms
	progress marks.Progress
	aliases  map[string]string
	// refusesWrites is true while the WriteGate is closed.
	refusesWrites bool
	views         map[clusterapi.PeerID]map[string]details
	started       map[clusterapi.PeerID]time.Time
	// collections is the leader's view.
	collections map[string]details
	versions    []string

	// A watcher sets these. serial counts its reads. committed is when it first saw the commit, and settled is true if all
	// peers had applied that before this read.
	serial    uint64
	committed time.Time
	settled   bool
}

func observe(ctx context.Context, c clusterclient.Cluster) (observation, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	at := time.Now().UTC()
	majority, err := c.Majority(ctx)
	if err != nil {
		return observation{}, err
	}
	o := observation{Majority: majority, read: at, at: at}
	var asking errgroup.Group
	asking.Go(func() error { return o.readViews(ctx) })
	asking.Go(func() error { return o.readMetadata(ctx) })
	asking.Go(func() (err error) {
		o.aliases, err = majority.Leader.Aliases(ctx)
		return err
	})
	err = asking.Wait()
	return o, err
}

func (o *observation) readMetadata(ctx context.Context) error {
	phase, err := o.Leader.Metadata(ctx, phaseKey)
	if err != nil {
		return err
	}
	o.phase = Phase(phase)
	if o.refusesWrites, err = gateClosed(ctx, o.Leader); err != nil {
		return err
	}
	if o.terms, err = clusterclient.ReadTerms(ctx, o.Leader); err != nil || !o.phase.hasCopies() {
		return err
	}
	progress, err := o.Leader.Metadata(ctx, marks.ProgressKey)
	o.progress = marks.ProgressOf(progress)
	return err
}

// checkFollowing returns an error if somebody else has promoted the standby. That happens when the node of this follower was
// cut off, and another follower has replaced it.
func (o observation) checkFollowing(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	phase, err := o.Leader.Metadata(ctx, phaseKey)
	if err == nil && Phase(phase) != Following {
		return errors.New("the standby was promoted during the copy")
	}
	return err
}

// readViews asks all peers at once for their versions and collections.
func (o *observation) readViews(ctx context.Context) error {
	o.views, o.started = map[clusterapi.PeerID]map[string]details{}, map[clusterapi.PeerID]time.Time{}
	var mu sync.Mutex
	var asking errgroup.Group
	for id, peer := range o.Peers {
		asking.Go(func() error {
			version, err := peer.Version(ctx)
			if err != nil {
				return err
			}
			view, process, err := peer.DetailsAndProcess(ctx)
			if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			o.views[id], o.started[id] = view, process.Started.UTC()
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

// shardName names a shard. It has the same id in both clusters.
type shardName struct {
	collection string
	id         clusterapi.ShardID
}

func (s shardName) String() string { return fmt.Sprintf("shard %s/%d", s.collection, s.id) }

func (s shardName) field() slog.Attr { return logfield.ShardOf(s.collection, s.id) }

func (s shardName) compare(other shardName) int {
	return cmp.Or(cmp.Compare(s.collection, other.collection), cmp.Compare(s.id, other.id))
}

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
	return shardIn(o.views[peer], s)
}

// hasShard reports whether a shard exists with a key.
func (o observation) hasShard(s shardName, key json.RawMessage) bool {
	found := shardIn(o.collections, s)
	return found.States != nil && string(found.Key) == string(key)
}

func shardIn(view map[string]details, s shardName) clusterapi.ShardDetails {
	shards := view[s.collection].Shards
	if i, found := slices.BinarySearchFunc(shards, s.id, func(d clusterapi.ShardDetails, id clusterapi.ShardID) int { return cmp.Compare(d.ID, id) }); found {
		return shards[i]
	}
	return clusterapi.ShardDetails{}
}

// states returns the replicas of a shard as the leader sees them.
func (o observation) states(s shardName) clusterclient.States {
	return shardIn(o.collections, s).States
}

func (o observation) isActive(peer peerID, s shardName) bool {
	return slices.Contains(o.active(s), peer)
}

// agreesOn reports whether all peers that answer have the same configuration and shards of a collection.
func (o observation) agreesOn(collection string) bool {
	for _, view := range o.views {
		own := view[collection]
		if encode(own.Config) != encode(o.config(collection)) || !slices.Equal(shardsOf(own), shardsOf(o.collections[collection])) {
			return false
		}
	}
	return true
}

// stateOf changes with the consensus, and whenever a replica of a collection has applied a write or ended an
// optimization.
func (o observation) stateOf(collection string) string {
	replicas := map[peerID][]clusterapi.ShardDetails{}
	for peer, view := range o.views {
		replicas[peer] = view[collection].Shards
	}
	return marks.Digest([]any{o.Commit, replicas})
}

// sendsOnlyReplica reports whether a peer has the one Active replica of a shard, and transfers it. The receiver then logs
// every write from now on.
func (o observation) sendsOnlyReplica(peer peerID, s shardName) bool {
	return o.shard(peer, s).Local.Status == "" && len(o.states(s)) > 1 && len(o.active(s)) == 1 && len(o.activeButAway(s)) == 0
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
	for peer, state := range o.states(s) {
		if state == clusterapi.Active && o.Peers[peer] == nil {
			peers = append(peers, peer)
		}
	}
	slices.Sort(peers)
	return peers
}

// runsBefore reports whether a server that answers is older than a version.
func (o observation) runsBefore(version string) bool {
	return slices.ContainsFunc(o.versions, func(running string) bool { return serverversion.Before(running, version) })
}

// optimizing reports whether an optimizer may be working on a replica.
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

// fullest returns the Active replica of a shard that reports the most points.
func (o observation) fullest(s shardName) (peer peerID, found bool) {
	active := o.active(s)
	if len(active) == 0 {
		return 0, false
	}
	return slices.MaxFunc(active, func(a, b peerID) int { return cmp.Compare(o.shard(a, s).Local.Points, o.shard(b, s).Local.Points) }), true
}

// pointsOf estimates the points of a shard.
func (o observation) pointsOf(s shardName) int {
	if peer, found := o.fullest(s); found {
		return o.shard(peer, s).Local.Points
	}
	return 0
}

// bytesOf estimates the size of a shard.
func (o observation) bytesOf(s shardName) int64 {
	if peer, found := o.fullest(s); found {
		return o.shard(peer, s).Local.VectorsBytes + o.shard(peer, s).Local.PayloadsBytes
	}
	return 0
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
