package decide

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func TestACollectionThatRefusesItsPeersIsNamed(t *testing.T) {
	t.Parallel()
	p := wellScene(3).State()
	p.Collections = []topology.Collection{{Name: "enough", MaxTimeout: 60}, {Name: "low", MaxTimeout: 30}, {Name: "none"}}
	notes := unsafeTimeouts(p, time.Minute)
	require.Len(t, notes, 1)
	assert.Regexp(t, "the collections low, and .* to 60", notes[0].Text)
	assert.Empty(t, unsafeTimeouts(p, 30*time.Second))
}
