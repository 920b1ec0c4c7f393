package fence

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

func TestFenceAlone(t *testing.T) {
	t.Parallel()
	t.Run("lasts although the pod reaches its peers", func(t *testing.T) {
		withRelease(t, func(r *release) {
			r.fences[1].FenceAlone("a lone write")
			assert.Equal(t, []int{1}, r.after(aloneFor-round, faults{}))
			assert.Empty(t, r.after(3*round, faults{}))
			claim, _, _ := r.Claim(context.Background(), 1)
			assert.Equal(t, "lone_writes", claim.Isolation.Reason())
			assert.Equal(t, "a lone write", claim.Isolation.Why)
		})
	})
	t.Run("lasts longer while the pod is cut off", func(t *testing.T) {
		withRelease(t, func(r *release) {
			r.fences[1].FenceAlone("a lone write")
			assert.Equal(t, []int{1}, r.after(time.Minute, faults{sides: [3]int{0, 1, 0}}))
			assert.Empty(t, r.after(5*round, faults{}))
		})
	})
	t.Run("is lifted by the annotation", func(t *testing.T) {
		withRelease(t, func(r *release) {
			r.fences[1].FenceAlone("a lone write")
			r.mu.Lock()
			r.claims[1].UnfencedUntil = time.Now().Add(time.Hour)
			r.mu.Unlock()
			assert.Empty(t, r.after(4*round, faults{}))
		})
	})
}

func TestARestartedSidecarKeepsTheFenceForItsTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &release{}
		first := r.newFence(t, 0)
		first.FenceAlone("a lone write")
		<-time.After(aloneFor / 2)
		second := New(first.options)
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		running.Go(func() { second.Run(t.Context()) })
		<-time.After(aloneFor/2 - round)
		assert.FileExists(t, first.path())
		<-time.After(3 * round)
		assert.NoFileExists(t, first.path())
	})
}

// examine asks twice, so that the API server has had time to answer.
func (r *release) examine(ordinals ...int) Findings {
	r.fences[0].Examine(context.Background(), ordinals)
	<-time.After(round / 4)
	return r.fences[0].Examine(context.Background(), ordinals)
}

func TestExamine(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		faults
		want Findings
	}{
		"a healthy cluster":               {want: Findings{Answered: true}},
		"both peers are silent":           {faults{sides: [3]int{1, 0, 0}}, Findings{Answered: true}},
		"no API server":                   {faults{sides: [3]int{1, 0, 0}, noAPI: true}, Findings{}},
		"the servers have just crashed":   {faults{noServers: true}, Findings{Answered: true, AllDown: true}},
		"the sidecars outlive the others": {faults{pod: kube.Pod{Crashing: true}}, Findings{Answered: true, AllGone: true, AllSilent: true, AllDown: true}},
	} {
		t.Run(name, func(t *testing.T) {
			withRelease(t, func(r *release) {
				r.after(0, c.faults)
				assert.Equal(t, c.want, r.examine(1, 2))
			})
		})
	}
}

func TestAServerThatLoadsAfterAFenceIsGone(t *testing.T) {
	t.Parallel()
	withRelease(t, func(r *release) {
		r.fences[1].FenceAlone("a lone write")
		assert.Empty(t, r.after(10*time.Minute, faults{slowLoads: true}))
		assert.True(t, r.examine(1).AllGone)
		r.after(10*round, faults{})
		assert.False(t, r.examine(1).AllGone)
	})
}
