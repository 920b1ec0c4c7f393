package lostpeers

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestWhichServerIsMute(t *testing.T) {
	t.Parallel()
	last := []int{2}
	for name, c := range map[string]struct {
		pods int
		faults
		want []string
		mute []int
	}{
		"a frozen server":                 {3, faults{frozen: last}, []string{"q-2.h"}, last},
		"with its sidecar":                {3, faults{frozen: last, noSidecar: last}, []string{"q-2.h"}, last},
		"one of five":                     {5, faults{frozen: last}, []string{"q-2.h"}, last},
		"one of two":                      {2, faults{frozen: []int{1}}, nil, nil},
		"the own one":                     {3, faults{frozen: []int{0}}, nil, nil},
		"one that loads":                  {3, faults{loading: last}, nil, nil},
		"two of five":                     {5, faults{frozen: []int{2, 3}}, nil, nil},
		"all three":                       {3, faults{frozen: []int{0, 1, 2}}, nil, nil},
		"beside a dead node":              {5, faults{frozen: last, dead: []int{3}}, []string{"q-3.h"}, nil},
		"the witness has no sidecar":      {3, faults{frozen: last, noSidecar: []int{1}}, nil, nil},
		"the witness is of an older kind": {3, faults{frozen: last, earlierRelease: []int{1}}, nil, nil},
	} {
		withRelease(t, name, c.pods, func(t *testing.T, r *release) {
			assert.NotContains(t, r.after(4200*time.Millisecond, c.faults), "q-2.h")
			assert.Equal(t, c.want, r.after(400*time.Millisecond, c.faults), "before the own server opens a new connection")
			assert.Equal(t, c.want, r.after(pastAllTimers, c.faults))
			assert.Equal(t, c.mute, r.watches[0].Mute())
			assert.NotContains(t, r.watches[0].Lost(), 2)
			assert.Zero(t, r.watches[c.pods-1].Reception(), "it causes no fence")
			assert.Empty(t, r.after(300*time.Millisecond, faults{}), "the first reaction ends it")
		})
	}
}

func TestAServerThatReactsIsNotMute(t *testing.T) {
	t.Parallel()
	last := []int{2}
	withRelease(t, "pauses of four seconds", 3, func(t *testing.T, r *release) {
		for range 20 {
			assert.Empty(t, r.after(4*time.Second, faults{frozen: last}))
			assert.Empty(t, r.after(70*time.Millisecond, faults{}))
		}
	})
	withRelease(t, "only REST reacts", 3, func(t *testing.T, r *release) {
		for range 100 {
			assert.Empty(t, r.after(300*time.Millisecond, faults{busy: last}))
		}
	})
	withRelease(t, "each reaction takes seven seconds", 3, func(t *testing.T, r *release) {
		r.after(7500*time.Millisecond, faults{slow: last})
		for range 100 {
			assert.Empty(t, r.after(300*time.Millisecond, faults{slow: last}))
		}
	})
}

func TestWhatFollowsAMuteServer(t *testing.T) {
	t.Parallel()
	last := []int{2}
	for name, c := range map[string]struct {
		faults
		want []string
		mute []int
	}{
		"its node dies":          {faults{frozen: last, dead: last}, []string{"q-2.h"}, nil},
		"a second one freezes":   {faults{frozen: []int{2, 3}}, []string{"q-2.h"}, last},
		"another node dies":      {faults{frozen: last, dead: []int{3}}, []string{"q-3.h"}, nil},
		"it is killed and loads": {faults{loading: last}, nil, nil},
	} {
		withRelease(t, name, 5, func(t *testing.T, r *release) {
			assert.NotEmpty(t, r.after(10*time.Second, faults{frozen: last}))
			assert.Equal(t, c.want, r.after(pastAllTimers, c.faults))
			assert.Equal(t, c.mute, r.watches[0].Mute())
		})
	}
}

func TestAPeerThatOthersReachAgainIsNotStillLost(t *testing.T) {
	t.Parallel()
	withRelease(t, "two of five", 5, func(t *testing.T, r *release) {
		r.after(time.Minute, faults{dead: []int{2, 3}})
		assert.Equal(t, []int{2, 3}, r.watches[0].StillLost())
		r.after(2*time.Second, faults{dead: []int{3}, cut: []int{0, 2}})
		assert.Equal(t, []int{2, 3}, r.watches[0].Lost())
		assert.Equal(t, []int{3}, r.watches[0].StillLost())
	})
}
