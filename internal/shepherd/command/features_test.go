package command_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/command"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

func TestCheckFeaturesOfALoneServer(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true}).Servers[0]
	var out strings.Builder
	process := command.Process{Env: func(string) string { return "" }, Out: &out, Err: t.Output(), Dial: connect.Dial}
	assert.Zero(t, command.Run(t.Context(), "test", []string{"check", "--features", "--url", server.URL()}, process))
	assert.Regexp(t, `(?m)^backups +works$`, out.String())
}

func TestStatusIgnoresAScratchCollection(t *testing.T) {
	t.Parallel()
	w := shepherdtest.New(t, 3, qdranttest.Options{})
	w.Cluster.CreateCollection("words", 1, 1)
	w.Cluster.CreateCollection(marks.ScratchPrefix+"1-a", 1, 1)
	_, out, _ := w.Run(t.Context(), "status")
	assert.Contains(t, out, "words")
	assert.NotContains(t, out, marks.ScratchPrefix)
}

func TestTendReportsTheFailedFeaturesThatTheReleaseUses(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	forwarder := shepherdtest.Forward(t, qdrantprocess.Start(t, 1, qdrantprocess.Options{}).Servers[0].URL())
	forwarder.Upgrade("/shards/0/points$|/partial/")
	w := shepherdtest.New(t, 1, qdranttest.Options{})
	metrics := qdrantprocess.FreeAddress(t)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { w.RunWith(ctx, forwarder.Dial, "tend", "--metrics-listen="+metrics) })

	var notes string
	require.NoError(t, wait.Until(ctx, "the result of the check", wait.Options{}, func(context.Context) error {
		notes = w.State(t)[protocol.KeyNotesPrefix+"features"]
		if !strings.Contains(notes, "the feature comparisons has failed") {
			return errors.New("the notes are " + notes)
		}
		return nil
	}))
	t.Log(notes)
	assert.NotContains(t, notes, "feature standby", "the release has no role")
	scraped, err := clusterapi.New("http://"+metrics, "").Metrics(ctx)
	require.NoError(t, err)
	assert.Contains(t, string(scraped), `shepherd_feature_check{feature="comparisons",result="failed"} 1`)

	code, _, said := w.RunWith(ctx, forwarder.Dial, "compare")
	assert.Equal(t, 1, code)
	assert.Contains(t, said, "the feature comparisons has failed")
}
