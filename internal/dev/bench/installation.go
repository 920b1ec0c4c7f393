package bench

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
)

// installation is a way to install Qdrant.
type installation struct {
	name     string
	peers    int
	profiles []string
}

const (
	baseline   = "baseline"
	production = "production"
	lowLatency = "low-latency"
)

// The baseline has the server's own defaults, which give three peers three shards, as the official chart does.
var installations = []installation{
	{baseline, 3, nil},
	{"development", 1, []string{"dev"}},
	{production, 3, []string{"prod"}},
	{lowLatency, 3, []string{"prod", "low-latency"}},
}

func installationNames() (names []string) {
	for _, i := range installations {
		names = append(names, i.name)
	}
	return names
}

// grouped is a point in one of ten groups of the same size.
type grouped struct {
	ID     uint64    `vector:",id"`
	Vector []float32 `vector:",vector,unnamed"`
	Group  int       `vector:"group,index"`
}

func groupedAt(set wordvectors.Set, row int) grouped {
	return grouped{ID: uint64(row), Vector: set.Vectors[row], Group: row % 10}
}

// cluster is a running installation with one collection.
type cluster struct {
	servers    *qdrantprocess.Cluster
	directory  string
	db         *vector.DB
	collection *vector.Collection[grouped]
}

// start runs the servers. The caller closes the cluster, also after an error.
func (c *cluster) start(ctx context.Context, o Options, i installation) (err error) {
	config := ""
	if i.profiles != nil {
		if config, err = profile.Render(ctx, o.Helm, i.profiles...); err != nil {
			return err
		}
	}
	if c.directory, err = os.MkdirTemp("", "vector-bench-"); err != nil {
		return fmt.Errorf("making a directory for the servers: %w", err)
	}
	if c.servers, err = profile.Start(ctx, c.directory, i.peers, config, qdrantprocess.Options{Binary: o.ServerBinary}); err != nil {
		return err
	}
	c.db, err = vector.Connect(ctx, vector.Config{Target: "static:///" + strings.Join(c.servers.GRPC(), ","), APIKey: profile.APIKey})
	return err
}

// load creates the collection with only its size, its distance and the index for the filter. It returns when every
// replica has been optimized.
func (c *cluster) load(ctx context.Context, base wordvectors.Set) (indexed workload.Indexed, err error) {
	c.collection, err = vector.Open[grouped](ctx, c.db, mainCollection, vector.Size("", len(base.Vectors[0])))
	if err != nil {
		return indexed, err
	}
	if _, err := c.collection.Load(ctx, documents(base, base.Len(), groupedAt), vector.LoadOptions{}); err != nil {
		return indexed, err
	}
	for _, address := range c.servers.GRPC() { // a peer answers for its own replicas, where it has them
		peer, err := workload.Connect(address, profile.APIKey, nil)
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

// cpu is the processor time that all servers have used so far.
func (c *cluster) cpu() (used time.Duration) {
	for _, s := range c.servers.Servers {
		used += (&server{pid: s.PID()}).cpu()
	}
	return used
}

func (c *cluster) close() {
	if c.db != nil {
		_ = c.db.Close()
	}
	if c.servers != nil {
		c.servers.Close()
	}
	_ = os.RemoveAll(c.directory)
}
