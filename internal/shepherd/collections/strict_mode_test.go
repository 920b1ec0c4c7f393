package collections

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
)

func TestAClusterGetsAFloorForMaxTimeout(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ declared, peers, want, warnings int }{{30, 3, 60, 1}, {30, 1, 30, 0}, {60, 3, 60, 0}, {90, 3, 90, 0}} {
		a := Applier{PeerTimeout: time.Minute}
		strict := map[string]any{"max_timeout": test.declared}
		a.File.Collections.Valid = map[string]declaration.Collection{"docs": {Config: clusterapi.Object{"strict_mode_config": strict}}}
		got, warnings := a.wanted("docs", clusterclient.Peers{Size: test.peers})
		assert.Equal(t, test.want, collectionconfig.Number(got.Config.Child("strict_mode_config")["max_timeout"]), test)
		assert.Len(t, warnings, test.warnings, test)
		assert.Equal(t, test.declared, strict["max_timeout"])
	}
}
