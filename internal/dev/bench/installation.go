package bench

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/stat"
)

// installation is a way to install Qdrant.
type installation struct {
	name            string
	peers, replicas int
	profiles        []string
	set             string // Helm's --set
}

const (
	baseline   = "baseline"
	production = "production"
	// standard is the installation of `make install`, oneShard the same with one shard, and oneServer that on one peer.
	standard  = "default"
	oneShard  = "one-shard"
	oneServer = "one-server"
)

var standardProfiles = []string{"prod", "hardened", "low-latency"}

// The baseline has the server's own defaults, which give three peers three shards, as the official chart does.
var installations = []installation{
	{name: baseline, peers: 3, replicas: 1},
	{name: "development", peers: 1, replicas: 1, profiles: []string{"dev"}},
	{name: production, peers: 3, replicas: 3, profiles: []string{"prod"}},
	{name: "low-latency", peers: 3, replicas: 3, profiles: []string{"prod", "low-latency"}},
	{name: standard, peers: 3, replicas: 3, profiles: standardProfiles},
	{name: oneShard, peers: 3, replicas: 3, profiles: standardProfiles, set: "collection.shardNumber=1"},
	{name: oneServer, peers: 1, replicas: 1, profiles: standardProfiles, set: "collection.shardNumber=1"},
}

func installationNames() (names []string) {
	for _, i := range installations {
		names = append(names, i.name)
	}
	return names
}

// grouped is a point in one of ten groups of the same size, and in one of a hundred subgroups. They are keywords, as
// tenants and categories are. An integer index would add links for its ranges, which change the graph of every search.
type grouped struct {
	ID       uint64    `vector:",id"`
	Vector   []float32 `vector:",vector,unnamed"`
	Group    string    `vector:"group,index"`
	Subgroup string    `vector:"subgroup,index"`
	Text     string    `vector:"text"`
}

func groupedAt(set wordvectors.Set, row int) grouped {
	return grouped{ID: uint64(row), Vector: set.Vectors[row], Group: strconv.Itoa(row % 10), Subgroup: strconv.Itoa(row % 100), Text: chunkAt(set, row)}
}

// chunkAt returns a payload of 1 KB, as a chunk of a document is, from the texts of the rows from some row on.
func chunkAt(set wordvectors.Set, row int) string {
	var text strings.Builder
	for ; text.Len() < 1000; row++ {
		fmt.Fprint(&text, row, " ", set.Words[row%set.Len()], " ")
	}
	return text.String()
}

// cluster is a running installation with one collection.
type cluster struct {
	installation
	proxy      *profile.Proxy
	connection vector.Config
	servers    *qdrantprocess.Cluster
	directory  string
	db         *vector.DB
	collection *vector.Collection[grouped]
	// loaded and optimized are the times from the first write until the last was acknowledged, and until all replicas
	// had their graphs.
	loaded, optimized time.Duration
	// scratches is the number of collections that were created for writes.
	scratches int
}

// start runs the servers. The caller closes the cluster, also after an error.
func (c *cluster) start(ctx context.Context, o Options) (err error) {
	var release profile.Release
	if c.profiles != nil {
		if release, err = profile.Render(ctx, o.Helm, c.set, c.profiles...); err != nil {
			return err
		}
	}
	if c.directory, err = os.MkdirTemp("", "vector-bench-"); err != nil {
		return fmt.Errorf("making a directory for the servers: %w", err)
	}
	options := qdrantprocess.Options{Binary: o.ServerBinary}
	if strings.Contains(release.Proxy, "ssl_certificate") { // the profile with TLS also has the proxy
		options.TLS = c.directory
		if c.connection.TLS, err = profile.WriteCertificate(c.directory, profile.ServerName); err != nil {
			return err
		}
	}
	if c.servers, err = profile.Start(ctx, c.directory, c.peers, release.Server, options); err != nil {
		return err
	}
	return c.connect(ctx, release)
}

// connect takes the way of a client, which leads through nginx if the release has it.
func (c *cluster) connect(ctx context.Context, release profile.Release) (err error) {
	c.connection.APIKey = profile.APIKey
	c.connection.Target = "static:///" + strings.Join(c.servers.GRPC(), ",")
	if release.Proxy != "" {
		var servers []profile.Addresses
		for _, s := range c.servers.Servers {
			servers = append(servers, profile.AddressesOf(s))
		}
		if c.proxy, err = profile.StartProxy(ctx, c.directory, release.Proxy, servers[0], servers...); err != nil {
			return err
		}
		c.connection.Target = c.proxy.GRPC
	}
	c.db, err = vector.Connect(ctx, c.connection)
	return err
}

// load creates the collection with only its size, its distance and the indexes for the filters. It returns when every
// replica has been optimized.
func (c *cluster) load(ctx context.Context, base wordvectors.Set) (indexed workload.Indexed, err error) {
	c.collection, err = vector.Open[grouped](ctx, c.db, mainCollection, vector.Size("", len(base.Vectors[0])))
	if err != nil {
		return indexed, err
	}
	began := time.Now()
	if _, err := c.collection.Load(ctx, documents(base, base.Len(), groupedAt), vector.LoadOptions{}); err != nil {
		return indexed, err
	}
	c.loaded = time.Since(began)
	if indexed, err = c.awaitOptimized(ctx); err != nil {
		return indexed, err
	}
	c.optimized = time.Since(began)
	if indexed.Vectors == 0 {
		return indexed, nil // the collection is too small for a graph
	}
	return c.indexRemainder(ctx)
}

// indexRemainder puts the last points of a load into the graphs too. Chance decides how many stay below the indexing
// threshold, and a tenth of the points without a graph makes a search half as costly again.
func (c *cluster) indexRemainder(ctx context.Context) (indexed workload.Indexed, err error) {
	info, err := c.db.Raw().GetCollectionInfo(ctx, mainCollection)
	if err != nil {
		return indexed, err
	}
	for _, threshold := range []uint64{1, info.GetConfig().GetOptimizerConfig().GetIndexingThreshold()} {
		if err := workload.SetIndexingThreshold(ctx, c.db.Raw(), mainCollection, threshold); err != nil {
			return indexed, err
		}
		if indexed, err = c.awaitOptimized(ctx); err != nil {
			return indexed, err
		}
	}
	return indexed, nil
}

func (c *cluster) awaitOptimized(ctx context.Context) (indexed workload.Indexed, err error) {
	for _, address := range c.servers.GRPC() { // a peer answers for its own replicas, where it has them
		peer, err := workload.Connect(address, profile.APIKey, c.connection.TLS)
		if err != nil {
			return indexed, err
		}
		indexed, err = workload.AwaitOptimized(ctx, peer, mainCollection)
		_ = peer.Close()
		if err != nil {
			return indexed, err
		}
	}
	return indexed, nil
}

// rewrite writes points again until each shard has half its indexing threshold outside the graphs, which is the mean state beside a
// writer. The true neighbours stay the same. A small collection gets a tenth of its points.
func (c *cluster) rewrite(ctx context.Context, base wordvectors.Set) (points int, err error) {
	info, err := c.db.Raw().GetCollectionInfo(ctx, mainCollection)
	if err != nil {
		return 0, err
	}
	bytes := 1024 * int(info.GetConfig().GetOptimizerConfig().GetIndexingThreshold()) * int(info.GetConfig().GetParams().GetShardNumber())
	points = min(bytes/2/(4*len(base.Vectors[0])), base.Len()/10)
	if _, err := c.collection.Load(ctx, documents(base, points, groupedAt), vector.LoadOptions{}); err != nil {
		return 0, err
	}
	_, err = c.awaitOptimized(ctx)
	return points, err
}

// suspend keeps the servers off the processors until resume.
func (c *cluster) suspend() error {
	for _, s := range c.servers.Servers {
		if err := s.Freeze(); err != nil {
			return err
		}
	}
	return nil
}

func (c *cluster) resume(ctx context.Context) error {
	for _, s := range c.servers.Servers {
		if err := s.Thaw(); err != nil {
			return err
		}
	}
	return c.servers.AwaitReady(ctx)
}

// costClients keep the servers busy, so that the time in which an idle server wakes up does not count.
const costClients = 12

// costOf returns the CPU milliseconds of all servers and nginx for one call.
func (c *cluster) costOf(ctx context.Context, length time.Duration, do call) (float64, error) {
	before := c.cpu()
	result, err := closedLoop(ctx, costClients, length, do)
	if err != nil {
		return 0, err
	}
	return stat.Milliseconds(c.cpu()-before) / float64(len(result.Times)), nil
}

// cpu is the processor time that all servers and nginx have used so far.
func (c *cluster) cpu() time.Duration {
	used := c.serverCPU()
	if c.proxy == nil {
		return used
	}
	for _, worker := range c.proxy.Workers() {
		used += (&server{pid: worker.PID}).cpu()
	}
	return used
}

// meter returns a function that reports the cores that each server has used since, on average.
func (c *cluster) meter() func() float64 {
	before, began := c.serverCPU(), time.Now()
	return func() float64 {
		return (c.serverCPU() - before).Seconds() / time.Since(began).Seconds() / float64(c.peers)
	}
}

func (c *cluster) serverCPU() (used time.Duration) {
	for _, s := range c.servers.Servers {
		used += (&server{pid: s.PID()}).cpu()
	}
	return used
}

func (c *cluster) close() {
	if c.db != nil {
		_ = c.db.Close()
	}
	if c.proxy != nil {
		_ = c.proxy.Stop()
	}
	if c.servers != nil {
		c.servers.Close()
	}
	_ = os.RemoveAll(c.directory)
}
