package migration

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/racedetector"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

const (
	equal      = "both sides are equal"
	oneNumber  = `{"vectors": {"size": 1, "distance": "Dot"}}`
	twoPoints  = `{"points": [{"id": 1, "vector": [1]}, {"id": 2, "vector": [2]}]}`
	firstPoint = `{"points": [1]}`
)

func TestTheVerdict(t *testing.T) {
	slowtest.Skip(t)
	m := startMove(t)
	for name, scene := range map[string]func(move, string){
		"declared": intoADeclaredCollection, "inhabited": intoOneWithPoints, "moved": fromAnotherAddress, "written": besideAWriter,
		"numbers": withOddNumbers, "large": withLargePayloads, "rest": fromAPortForREST, "merged": fromTwoSources,
		"overtaken": overtakenInTheFirstPass, "overtaken-later": overtakenInALaterPass, "added": besideANewCollection,
	} {
		t.Run(name, func(t *testing.T) {
			m.TB = t
			m.atSource("PUT", name, oneNumber)
			m.atSource("PUT", name+"/points?wait=true", twoPoints)
			scene(m, name)
		})
	}
}

func (m move) fails(flags ...string) string {
	m.Helper()
	said, err := m.migration(flags...).CombinedOutput()
	require.Error(m, err, "%s", said)
	return string(said)
}

func (m move) upsert(collection string, id uint64, number float32, payload map[string]any) {
	point := &qdrant.PointStruct{Id: qdrant.NewIDNum(id), Vectors: qdrant.NewVectors(number), Payload: qdrant.NewValueMap(payload)}
	_, err := m.from.Raw().Upsert(m.Context(), &qdrant.UpsertPoints{CollectionName: collection, Points: []*qdrant.PointStruct{point}, Wait: new(true)})
	require.NoError(m, err)
}

func intoADeclaredCollection(m move, name string) {
	m.atRelease("PUT", name, oneNumber)
	assert.Contains(m, m.fails(name, "--into-existing"), "nothing was changed")
	m.succeeds(m.migration(name, "--into-existing", "--yes"))
	m.atSource("POST", name+"/points/delete?wait=true", firstPoint)
	assert.Contains(m, m.succeeds(m.migration(name, "--delete", "--yes")), equal)
}

func intoOneWithPoints(m move, name string) {
	m.atRelease("PUT", name, oneNumber)
	m.atRelease("PUT", name+"/points?wait=true", `{"points": [{"id": 9, "vector": [9]}]}`)
	for range 2 {
		assert.Contains(m, m.fails(name, "--into-existing", "--delete", "--yes"), "nothing is deleted")
	}
	m.atRelease("GET", name+"/points/9", "")
}

func (m move) secondSource(name string) move {
	m.source = qdrantprocess.Start(m, 1, qdrantprocess.Options{}).Servers[0]
	m.atSource("PUT", name, oneNumber)
	m.atSource("PUT", name+"/points?wait=true", `{"points": [{"id": 9, "vector": [9]}]}`)
	return m
}

func fromTwoSources(m move, name string) {
	m.atRelease("PUT", name, oneNumber)
	m.succeeds(m.migration(name, "--into-existing", "--yes"))
	m.secondSource(name).fails(name, "--into-existing", "--yes")
	assert.Contains(m, m.fails(name, "--delete", "--yes"), "nothing was changed")
	m.atRelease("GET", name+"/points/9", "")
}

func fromAnotherAddress(m move, name string) {
	m.succeeds(m.migration(name))
	m.atSource("POST", name+"/points/delete?wait=true", firstPoint)
	other := "--target=passthrough:///" + m.source.GRPC()
	assert.Contains(m, m.fails(name, other, "--delete", "--yes"), "copied from --target "+m.source.GRPC())
	said := m.succeeds(m.migration(name, other, "--into-existing", "--delete", "--yes"))
	assert.Regexp(m, "(?s)the plan:.*volumes looks the same.*"+equal, said)
}

func withOddNumbers(m move, name string) {
	fractions := make([]any, 20_000)
	for i := range fractions {
		fractions[i] = rand.Float64() * math.Pow10(-i%300)
	}
	m.upsert(name, 3, 1, map[string]any{"p": fractions})
	m.atSource("POST", name+"/points/payload?wait=true", fmt.Sprintf(`{"points": [1], "payload": {"hash": %d}}`, uint64(math.MaxUint64-5)))
	assert.Contains(m, m.succeeds(m.migration(name, "--yes")), equal+", except for the field hash")
	m.upsert(name, 4, float32(math.NaN()), nil)
	assert.Contains(m, m.fails(name, "--yes"), "delete it at the source")
}

func withLargePayloads(m move, name string) {
	if runtime.GOOS != "linux" || racedetector.On {
		m.Skip("SKIP: the memory of the command is measured on Linux, without the race detector")
	}
	for id := range uint64(1000) {
		m.upsert(name, id, 1, map[string]any{"text": strings.Repeat("0123456789", 30_000)})
	}
	_, peak := m.measure(m.migration(name, "--yes"))
	m.Logf("both passes took up to %d MiB", peak>>20)
	assert.LessOrEqual(m, peak, uint64(256<<20))
}

func fromAPortForREST(m move, name string) {
	assert.Contains(m, m.fails(name, "--target", strings.TrimPrefix(m.source.URL(), "http://")), "gRPC port, usually 6334")
}
