package standby_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/proxymetrics"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

func TestAMetricShowsThatAPrimaryWouldNotStepDown(t *testing.T) {
	slowtest.Skip(t)
	const metric = "shepherd_standby_reaches_other_region"
	own, other := startRegion(t, 1), qdrantprocess.Start(t, 1, qdrantprocess.Options{APIKey: "right"}).Servers[0]
	withKey := func(key string) clusterclient.Cluster {
		return clusterclient.Cluster{Seeds: []*clusterapi.Client{clusterapi.New(other.URL(), key)}}
	}
	asked, log, registry := t.TempDir()+"/asked", slog.New(slog.NewTextHandler(t.Output(), nil)), prometheus.NewRegistry()
	var running sync.WaitGroup
	running.Go(func() {
		assert.ErrorIs(t, proxymetrics.Run(t.Context(), proxymetrics.Options{Listen: "127.0.0.1:0", QueueListen: "127.0.0.1:0", AskedFile: asked, Registerer: registry, Log: log}), context.Canceled)
	})
	t.Cleanup(running.Wait)
	reaches := func(source clusterclient.Cluster) (value float64) {
		lookout := standby.Lookout{Own: own.cluster(), Other: source, File: t.TempDir() + "/stop", AskedFile: asked, Log: log}
		require.NoError(t, lookout.Look(t.Context()))
		eventually(t, "the metric", func(context.Context) error {
			families, err := registry.Gather()
			for _, family := range families {
				if family.GetName() == metric {
					value = family.GetMetric()[0].GetGauge().GetValue()
					return nil
				}
			}
			return errors.Join(err, errors.New("it is missing"))
		})
		return value
	}
	assert.Zero(t, reaches(withKey("wrong")), "with a wrong key")
	assert.Zero(t, reaches(own.cluster()), "with its own address")
	assert.InDelta(t, 1, reaches(withKey("right")), 0)

	other.Kill()
	require.NoError(t, os.Chtimes(asked, time.Time{}, time.Now().Add(-time.Minute)))
	assert.Zero(t, reaches(withKey("right")), "a minute after the other region is lost")
}
