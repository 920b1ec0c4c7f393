package watch

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// The free space is on the claim, and is not written again while it is about the same.
func TestSpaceOfTheVolume(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, api := newCluster(t, 3), newAPIServer(3)
		free := atomic.Uint64{} // not that of this machine's disk, which other programs fill
		free.Store(40 << 30)
		newSidecar(t, c, api, 1, func(o *Options) {
			realTimes(o)
			o.Space = func(string) (uint64, uint64, error) { return free.Load(), 100 << 30, nil }
		})
		written := func() string {
			api.mu.Lock()
			defer api.mu.Unlock()
			return api.claims[1][protocol.AnnotationSpace]
		}
		eventually(t, "the space is on the claim", func() bool { return written() != "" })
		assert.Equal(t, kube.SpaceText(40<<30, 100<<30), written())

		free.Add(1 << 20)
		time.Sleep(2 * measureEvery)
		assert.Equal(t, kube.SpaceText(40<<30, 100<<30), written(), "a small change is not written")
		free.Store(30 << 30)
		time.Sleep(2 * measureEvery)
		assert.Equal(t, kube.SpaceText(30<<30, 100<<30), written())
	})
}

func TestAChangeOfTheFreeSpace(t *testing.T) {
	t.Parallel()
	const gib = 1 << 30
	for _, test := range []struct {
		free, written, size uint64
		want                bool
	}{
		{10 * gib, 10 * gib, 1024 * gib, false},
		{10*gib - gib/4, 10 * gib, 1024 * gib, false},
		{10*gib - gib/2, 10 * gib, 1024 * gib, true}, // less than a hundredth of the volume, and half of what tend keeps free
		{11 * gib, 10 * gib, 1024 * gib, true},
		{39, 40, 80, false},
		{38, 40, 80, true},
	} {
		assert.Equal(t, test.want, changed(test.free, test.written, test.size), "%+v", test)
	}
}
