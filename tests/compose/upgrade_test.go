//go:build compose

package compose

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
)

// Given a volume that the server of the last release has written; When the stack is up with today's; Then it has every
// point, also the updates and deletes, and takes writes.
func TestTheVolumeOfTheLastReleaseOpens(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	stack := newStack(t, []string{"qdrant"}, nil, stackFile)
	if err := images.Present(t.Context(), images.QdrantOfLastRelease); err != nil {
		t.Skipf("SKIP: %v", err)
	}
	earlier := filepath.Join(t.TempDir(), "compose.earlier.yaml")
	require.NoError(t, os.WriteFile(earlier, []byte("services: {qdrant: {image: "+images.QdrantOfLastRelease+"}}"), 0o600))
	today := stack.files
	stack.files = append(stack.files, earlier)
	stack.must(t, "up", "--detach")
	s := stack.ready(t)
	s.create(t, "docs")
	s.result(t, http.MethodPut, "/collections/docs/index?wait=true", map[string]any{"field_name": "parity", "field_schema": "integer"}, nil)
	s.fill(t, "docs", 300)
	s.result(t, http.MethodPost, "/collections/docs/points/delete?wait=true", map[string]any{"points": []int{2, 3}}, nil)
	s.result(t, http.MethodPost, "/collections/docs/points/payload?wait=true", map[string]any{"points": []int{4}, "payload": map[string]any{"a": "b"}}, nil)
	state := func() (version string, points any) {
		var telemetry struct{ App struct{ Version string } }
		s.result(t, http.MethodGet, "/telemetry", nil, &telemetry)
		s.result(t, http.MethodPost, "/collections/docs/points/scroll", map[string]any{"limit": 1000, "with_vector": true}, &points)
		return telemetry.App.Version, points
	}
	version, before := state()
	require.Contains(t, images.QdrantOfLastRelease, ":v"+version+"-")

	stack.files = today
	stack.must(t, "up", "--detach")
	s = stack.ready(t)
	version, after := state()
	assert.Equal(t, images.Version(), version)
	assert.Equal(t, before, after)
	assert.Equal(t, 1, s.nearest(t, "docs"))
	s.fill(t, "docs", 400)
	assert.Equal(t, 400, s.count(t, "docs"))
}
