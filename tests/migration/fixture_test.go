// Package migration tests docs/operations/migrate.md and change-shards.md with real servers.
package migration

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/vectorcommand"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

const (
	// asVector makes the test binary the command vector, so that a run can be killed and measured.
	asVector = "TEST_AS_VECTOR"
	fullKey  = "full"
)

func TestMain(m *testing.M) {
	if os.Getenv(asVector) == "" {
		os.Exit(m.Run())
	}
	streams := commandline.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}
	os.Exit(commandline.Run(context.Background(), vectorcommand.Root("test", os.Getenv, streams), os.Args[1:], streams))
}

// move has a single server, and peers with the settings of the default installation.
type move struct {
	testing.TB
	source   *qdrantprocess.Server
	peers    []*qdrantprocess.Server
	from, to *vector.DB
}

func startMove(t testing.TB) move {
	t.Helper()
	single := qdrantprocess.Options{Single: true, APIKey: fullKey, Env: []string{"QDRANT__SERVICE__READ_ONLY_API_KEY=read"}}
	m := move{TB: t, source: qdrantprocess.Start(t, 1, single).Servers[0]}
	m.peers = chart.Render(t, "", chart.DefaultInstallation()).StartServers(t, 3).Servers
	m.from = m.connect(m.source)
	m.to = m.connect(m.peers[0])
	return m
}

func (m move) connect(server *qdrantprocess.Server) *vector.DB {
	db, err := vector.Connect(m.Context(), vector.Config{Target: server.GRPC(), APIKey: fullKey})
	require.NoError(m, err)
	m.Cleanup(func() { assert.NoError(m, db.Close()) })
	return db
}

// command has the read-only key.
func (m move) command(args ...string) *exec.Cmd {
	command := exec.CommandContext(m.Context(), os.Args[0], args...)
	command.Env = []string{asVector + "=1", "QDRANT_API_KEY=read", "TMPDIR=" + m.TempDir()}
	return command
}

func (m move) migration(flags ...string) *exec.Cmd {
	return m.command(append([]string{"migrate", "--target", m.source.GRPC(), "--to", m.peers[0].GRPC()}, flags...)...)
}

func (m move) succeeds(command *exec.Cmd) string {
	m.Helper()
	said, err := command.CombinedOutput()
	require.NoError(m, err, "%s", said)
	return string(said)
}

type article struct {
	ID     uint64    `vector:",id"`
	Vector []float32 `vector:",vector,unnamed,size=128"`
	Title  string    `vector:"title,index"`
}

// write gives every step-th of so many points of the source a new random vector.
func (m move) write(collection string, points, step int) {
	m.Helper()
	withoutGraph := vector.RawSetting(func(request *qdrant.CreateCollection) { request.HnswConfig = &qdrant.HnswConfigDiff{M: new(uint64(0))} })
	c, err := vector.Open[article](m.Context(), m.from, collection, withoutGraph)
	require.NoError(m, err)
	articles := func(yield func(article, error) bool) {
		for id := 0; id < points; id += step {
			one := article{uint64(id), make([]float32, 128), fmt.Sprint("article ", id)}
			for i := range one.Vector {
				one.Vector[i] = rand.Float32()
			}
			if !yield(one, nil) {
				return
			}
		}
	}
	_, err = c.Load(m.Context(), articles, vector.LoadOptions{})
	require.NoError(m, err)
}
