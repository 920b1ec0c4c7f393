package migration

import (
	"context"
	"errors"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
)

const (
	shardsPage = "operations/change-shards.md"
	firstPass  = "copy products_v1 products_v2 --shards 6"
	pass       = "copy products_v1 products_v2"
	lastPass   = "copy products_v1 products_v2 --alias products"
)

// release has only the peers of the default installation.
type release struct {
	move
	cluster *qdrantprocess.Cluster
}

func startRelease(t testing.TB) release {
	t.Helper()
	r := release{move{TB: t}, chart.Render(t, "", chart.DefaultInstallation()).StartServers(t, 3)}
	r.peers = r.cluster.Servers
	r.to = r.connect(r.peers[0])
	return r
}

func (r release) target() string { return "static:///" + strings.Join(r.cluster.GRPC(), ",") }

func (r release) vector(line string) *exec.Cmd {
	return r.command(append([]string{strings.Fields(line)[0], "--target", r.target()}, strings.Fields(line)[1:]...)...)
}

func (r release) refuses(command *exec.Cmd) string {
	r.Helper()
	said, err := command.CombinedOutput()
	require.Error(r, err, "%s", said)
	return string(said)
}

// search asks the peers in turn through the alias, without any retry. stop returns the searches and their failures.
func (r release) search(query []float32) (stop func() (searches int, failures []error)) {
	var clients []*qdrant.Client
	for _, server := range r.peers {
		client, err := qdrant.NewClient(&qdrant.Config{Host: "127.0.0.1", Port: server.GRPCPort(), SkipCompatibilityCheck: true})
		require.NoError(r, err)
		r.Cleanup(func() { _ = client.Close() })
		clients = append(clients, client)
	}
	var searches int
	var failures []error
	rate := time.Tick(50 * time.Millisecond)
	end := repeat(r, func() bool {
		<-rate
		hits, err := clients[searches%len(clients)].Query(r.Context(), &qdrant.QueryPoints{CollectionName: "products", Query: qdrant.NewQueryDense(query)})
		if err == nil && len(hits) == 0 {
			err = errors.New("no hits")
		}
		if err != nil {
			failures = append(failures, err)
		}
		searches++
		return true
	})
	return func() (int, []error) {
		end()
		return searches, failures
	}
}

// reader types the page's blocks.
type reader struct {
	*manual.Shell
	t *testing.T
}

func (r release) openPage(t *testing.T) reader {
	directory := t.TempDir()
	built, err := exec.CommandContext(t.Context(), "go", "build", "-o", directory, "../../cmd/shepherd", "../../client/cmd/vector").CombinedOutput()
	require.NoError(t, err, "%s", built)
	var urls []string
	for _, server := range r.peers {
		urls = append(urls, server.URL())
	}
	shell := manual.NewShell(t, directory, "QDRANT_TARGET="+r.target(), "SHEPHERD_URL="+strings.Join(urls, ","), "TMPDIR="+t.TempDir())
	shell.Type(t, `PATH=$PWD:$PATH; kubectl() { "$@"; }`)
	return reader{shell, t}
}

// follow types the commands under a heading, and requires the output that the page shows for them.
func (r reader) follow(heading string) (said string) {
	r.t.Helper()
	blocks := slices.DeleteFunc(manual.Blocks(r.t, shardsPage), func(b manual.Block) bool { return b.Heading != heading })
	require.NotEmpty(r.t, blocks, heading)
	for _, block := range blocks {
		if block.Language == "bash" {
			said += r.Type(r.t, block.Text)
		} else {
			manual.RequirePrinted(r.t, block, said)
		}
	}
	return said
}

func (r release) startLedger(idRange uint64) *ledger.Ledger {
	l, err := ledger.Start(r.Context(), ledger.Config{Targets: r.cluster.GRPC(), Collection: "products", Range: idRange})
	require.NoError(r, err)
	r.Cleanup(func() { l.Stop() })
	require.NoError(r, l.AwaitWrites(r.Context(), 100))
	return l
}

// TestTheManualChangesTheShards: Given writers and searches; When the page's commands are typed; Then no search fails, and
// each replica of the six shards has every write from before and after the pause.
func TestTheManualChangesTheShards(t *testing.T) {
	slowtest.Skip(t)
	r := startRelease(t)
	page := r.openPage(t)
	source := ledger.Collection("products_v1", 3, 3, 2)
	// With the ledger's own threshold, the source is optimized without a pause, and leaves the copy no CPU for its graphs.
	source.OptimizersConfig.IndexingThreshold = new(uint64(20))
	require.NoError(t, r.to.Raw().CreateCollection(t.Context(), source))
	r.atRelease("PUT", "products_v1/index?wait=true", `{"field_name": "user", "field_schema": "integer"}`)
	page.Type(t, `for n in $(seq 3000); do
		echo "{\"id\": $n, \"user\": $n, \"vector\": [$RANDOM$(for _ in {2..16}; do echo -n ", $RANDOM"; done)]}"
	done >products.jsonl; vector load products.jsonl --collection products_v1`)
	page.follow("Applications without an alias")
	before := r.startLedger(0)
	endSearches := r.search(slices.Repeat([]float32{1}, 16))

	page.follow("Before you begin")
	page.follow("Copy beside the writers")
	assert.Contains(t, page.follow("Erasures"), "products_v2")
	require.NoError(t, before.AwaitWrites(t.Context(), 100))
	before.Stop()
	assert.NotContains(t, page.follow("Switch"), "waiting until the index", "the slow checks belong before the pause")
	after := r.startLedger(1)
	assert.Contains(t, r.refuses(r.vector(pass)), "would undo")

	searches, failures := endSearches()
	assert.Empty(t, failures, "of %d searches", searches)
	var peers []ledger.Peer
	for _, server := range r.peers {
		peers = append(peers, ledger.Peer{Name: server.Name, Client: clusterapi.New(server.URL(), "")})
	}
	after.Stop()
	for _, l := range []*ledger.Ledger{before, after} {
		verdict := l.Judge(t.Context(), peers)
		verdict.RequireNoLostWrites(t)
		assert.Equal(t, 6*3, verdict.Replicas)
	}
	assert.Equal(t, "2999\n", r.succeeds(r.vector("query products --count --filter user>0")))

	assert.Contains(t, page.follow("Go back"), "points to products_v1 instead of products_v2")
	assert.Contains(t, r.refuses(r.vector(pass)), "would undo")
}

// startUntil starts a pass with small pages, and returns when it has written to the copy, and has not ended.
func (r release) startUntil(line string, writing func(*qdrant.CollectionInfo) bool) *exec.Cmd {
	command := r.vector(line + " --page-size 2")
	require.NoError(r, command.Start())
	require.Eventually(r, func() bool {
		info, err := r.to.Raw().GetCollectionInfo(r.Context(), "products_v2")
		return err == nil && writing(info)
	}, poll.Within, 5*time.Millisecond)
	return command
}

func isInAPass(info *qdrant.CollectionInfo) bool {
	return info.GetConfig().GetMetadata()["copied_from"].GetStructValue().GetFields()["ids"] == nil
}

func (r release) kill(command *exec.Cmd) {
	require.NoError(r, command.Process.Kill())
	require.Error(r, command.Wait())
}

// TestNoWriteIsLostInAChangeOfShards: Given an application with shard keys, filters and conditional upserts; When passes are
// killed, and a server restarts; Then every replica of the copy equals the application's ledger.
func TestNoWriteIsLostInAChangeOfShards(t *testing.T) {
	slowtest.Skip(t)
	r := startRelease(t)
	r.atRelease("PUT", "products_v1?timeout=120", `{"vectors": {"size": 2, "distance": "Euclid"}, "sharding_method": "custom", "shard_number": 1,
		"optimizers_config": {"indexing_threshold": 4}}`)
	r.atRelease("PUT", "products_v1/index?wait=true", `{"field_name": "group", "field_schema": "integer"}`)
	require.NoError(t, r.to.Alias(t.Context(), "products", "products_v1"))
	app := &application{t: t, url: r.peers[0].URL(), random: rand.New(rand.NewPCG(1, 2)), ledger: map[address]product{}}
	app.addKey("eu")
	app.addKey("us")

	pause := app.resume()
	r.kill(r.startUntil("copy products products_v2 --shards 2", func(info *qdrant.CollectionInfo) bool { return info.GetPointsCount() > 0 }))
	t.Log(r.succeeds(r.vector(pass)))
	pause()
	app.addKey("asia")
	pause = app.resume()
	r.kill(r.startUntil(pass, isInAPass))
	t.Log(r.succeeds(r.vector(pass)))

	app.awaitWrites(300)
	running := r.startUntil(pass, isInAPass)
	r.peers[2].Kill()
	app.awaitWrites(50)
	require.NoError(t, r.peers[2].Start(t.Context()))
	t.Log("the pass beside the restart has ended with", running.Wait())
	require.NoError(t, r.cluster.AwaitActive(t.Context(), "products_v1", 3))
	require.NoError(t, r.cluster.AwaitActive(t.Context(), "products_v2", 3))
	t.Log(r.succeeds(r.vector(pass)))
	r.succeeds(r.vector("verify products_v2 --recall 0")) // the shard keys share their ids, which spoils that measure

	assert.Contains(t, r.refuses(r.vector(lastPass)), "alias products has not moved")
	app.awaitWrites(100)
	pause()
	t.Log(r.succeeds(r.vector(lastPass)))
	pause = app.resume()
	app.awaitWrites(100)
	assert.Contains(t, r.refuses(r.vector(pass+" --delete")), "would undo")
	pause()
	for _, server := range r.peers {
		app.requireOn(server, "products_v2", 3*2)
	}
	poll.Eventually(t, "the graphs of the copy", func(ctx context.Context) error {
		info, err := r.to.Raw().GetCollectionInfo(ctx, "products_v2")
		if err == nil && info.GetIndexedVectorsCount() == 0 {
			return errors.New("the killed run has left the optimizers off")
		}
		return err
	})
}

// TestALateUpdateIsReported: Given an update without wait during the last pass, and one right before the alias moves; Then
// the first keeps the alias, and the second is listed with its shard key.
func TestALateUpdateIsReported(t *testing.T) {
	slowtest.Skip(t)
	r := startRelease(t)
	r.source = r.peers[1]
	r.atRelease("PUT", "products_v1?timeout=120", `{"vectors": {"size": 2, "distance": "Cosine"}, "sharding_method": "custom", "shard_number": 1}`)
	require.NoError(t, r.to.Alias(t.Context(), "products", "products_v1"))
	app := &application{t: t, url: r.peers[0].URL(), random: rand.New(rand.NewPCG(1, 2)), ledger: map[address]product{}}
	for _, key := range []string{"eu", "us", "gone"} {
		app.addKey(key)
	}
	r.succeeds(r.vector("copy products_v1 products_v2 --shards 2"))
	r.succeeds(r.vector("verify products_v2 --recall 0 --allow-degenerate"))
	resttest.OK(t, "", "POST", app.url+"/collections/products_v1/shards/delete", `{"shard_key": "gone"}`)
	assert.Contains(t, r.refuses(r.vector(lastPass)), "the source lacks the shard keys [gone]")
	assert.Contains(t, r.succeeds(r.vector(pass)), "deleted 3,000")
	resttest.OK(t, "", "POST", app.url+"/collections/products_v2/shards/delete", `{"shard_key": "gone"}`)
	update := func(id string) func() {
		return r.changeOfSource("POST", "products/points/payload", `{"shard_key": "us", "points": [`+id+`], "payload": {"sale": 1}}`)
	}

	said := r.refuses(r.vector(lastPass + " " + r.before("Count", update("5"))))
	assert.Regexp(t, "alias products has not moved.*point 5 of shard key us is changed", said)
	assert.Regexp(t, "FAIL +source.*point 5 of shard key us", r.refuses(r.vector("promote products_v2 --alias products --recall 0 --allow-degenerate")))

	said = r.refuses(r.vector(lastPass + " " + r.before("UpdateAliases", update("7"))))
	manual.RequirePrinted(t, manual.Under(t, shardsPage, "Late writes"), said)
	assert.Equal(t, 1, strings.Count(said, "late write:"), said)
}
