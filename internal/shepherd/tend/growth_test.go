package tend

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

const gib = 1 << 30

// Grow is refused for the class "fixed".
func (w *fixture) Grow(_ context.Context, v kube.Volume, size int64) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	stored := &w.volumes[slices.IndexFunc(w.volumes, func(o kube.Volume) bool { return o.Claim == v.Claim })]
	if v.Class == "fixed" {
		stored.Refused = "the class cannot expand"
		return errors.New(stored.Refused)
	}
	stored.Requested = size
	return nil
}

func TestGrowth(t *testing.T) {
	t.Parallel()
	// growing has a template of 2 GiB, and a volume of 1 GiB for each ordinal below 4.
	growing := func(t *testing.T, change func(w *fixture, o *Options)) (w *fixture, requested func() []int64) {
		w = newFixture(t, 3, qdranttest.Options{})
		w.set.Templates[0] = kube.Template{Name: kube.DataTemplate, Size: 2 * gib}
		for ordinal := range 4 {
			w.volumes = append(w.volumes, kube.Volume{
				Claim: kube.Names{StatefulSet: "q"}.Claim(ordinal), Template: kube.DataTemplate, Ordinal: ordinal, Class: "fast", Bound: "pv", Requested: gib, Capacity: gib,
			})
		}
		options := w.options()
		options.Settings.Grow, options.Settings.ResizeRestartAfter = true, 5*time.Second
		change(w, &options)
		w.run(options)
		w.calm()
		return w, func() (sizes []int64) {
			volumes, _ := w.Volumes(t.Context())
			for _, v := range volumes {
				sizes = append(sizes, v.Requested/gib)
			}
			return sizes
		}
	}
	for name, c := range map[string]struct {
		change func(w *fixture, o *Options)
		want   []int64
		told   string
	}{
		"the claims of all pods grow": {func(*fixture, *Options) {}, []int64{2, 2, 2, 1}, "ClaimGrows: growing claim qdrant-storage-q-2 from 1Gi to 2Gi"},
		"also if no server answers": {func(w *fixture, _ *Options) {
			for _, server := range w.cluster.Servers() {
				server.Stop()
			}
		}, []int64{2, 2, 2, 1}, ""},
		"a larger one does not shrink": {func(w *fixture, _ *Options) { w.volumes[0].Requested = 3 * gib }, []int64{3, 2, 2, 1}, ""},
		"a pending one cannot":         {func(w *fixture, _ *Options) { w.volumes[0].Bound = "" }, []int64{1, 2, 2, 1}, ""},
		"one of another class is left": {func(w *fixture, _ *Options) { w.set.Templates[0].Class, w.volumes[1].Class = "fast", "slow" }, []int64{2, 1, 2, 1}, ""},
		"a refusal is told": {func(w *fixture, _ *Options) { w.volumes[1].Class = "fixed" }, []int64{2, 1, 2, 1},
			"GrowthBlocked: claim qdrant-storage-q-1 cannot grow to 2Gi: the class cannot expand"},
		"a failure of the driver is told": {func(w *fixture, _ *Options) { w.volumes[1].Failed = "too often" }, []int64{2, 2, 2, 1},
			"GrowthBlocked: claim qdrant-storage-q-1 cannot grow to 2Gi: too often"},
		"paused":       {func(w *fixture, _ *Options) { w.set.Paused = true }, []int64{1, 1, 1, 1}, ""},
		"a dry run":    {func(_ *fixture, o *Options) { o.DryRun = true }, []int64{1, 1, 1, 1}, ""},
		"switched off": {func(_ *fixture, o *Options) { o.Settings.Grow = false }, []int64{1, 1, 1, 1}, ""},
	} {
		inBubble(t, name, func(t *testing.T) {
			w, requested := growing(t, c.change)
			assert.Equal(t, c.want, requested())
			assert.True(t, c.told == "" || w.told(c.told), c.told)
		})
	}
	inBubble(t, "file systems that wait are mounted again, one at a time and once", func(t *testing.T) {
		w, _ := growing(t, func(*fixture, *Options) {})
		since := time.Now()
		w.edit(func() { w.volumes[0].ResizePending, w.volumes[2].ResizePending = since, since })
		gone := func() (ordinals []int) {
			w.edit(func() {
				ordinals = slices.DeleteFunc([]int{0, 1, 2}, func(ordinal int) bool { return w.pods[ordinal].Name != "" })
			})
			return ordinals
		}
		for _, ordinal := range []int{0, 2} {
			w.eventually("a pod is deleted", func() bool { return len(gone()) > 0 })
			assert.GreaterOrEqual(t, time.Since(since), 5*time.Second)
			w.calm()
			assert.Equal(t, []int{ordinal}, gone())
			w.appear(w.cluster.Server(ordinal))
		}
		w.calm()
		assert.Empty(t, gone())
		assert.True(t, w.told("GrowthBlocked: claim qdrant-storage-q-0 waits for its file system"), "the restart has not helped")
	})
}
