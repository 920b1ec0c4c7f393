package standby

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

// newProxy returns the lookout of a new pod.
func (s *scene) newProxy(own, other *clusterstub.Cluster) *Lookout {
	return &Lookout{Own: own.Client(), Other: other.Client(), File: filepath.Join(s.t.TempDir(), "stop"), Log: slog.New(slog.DiscardHandler)}
}

func (s *scene) refuses(l *Lookout) bool {
	s.t.Helper()
	require.NoError(s.t, l.Look(s.t.Context()))
	_, err := os.Stat(l.File)
	return err == nil
}

// writing returns whether a new proxy of the first and of the second region would pass writes.
func (s *scene) writing() [2]bool {
	return [2]bool{!s.refuses(s.newProxy(s.from, s.to)), !s.refuses(s.newProxy(s.to, s.from))}
}

func (s *scene) rejoin() {
	s.to.Metadata[gateKey] = "true"
	require.NoError(s.t, s.Rejoin(s.patiently(), nil, true, s.say))
}

func TestWhenAPrimaryStepsDown(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		own   marks.Terms
		other sighting
		want  bool
	}{
		"promoted after it":             {marks.Terms{Own: 1}, sighting{Promoted, 2}, true},
		"promoted before it":            {marks.Terms{Own: 2}, sighting{Promoted, 1}, false},
		"a rehearsal":                   {marks.Terms{Own: 1}, sighting{Promoted, 1}, false},
		"it follows with a higher term": {marks.Terms{}, sighting{Following, 5}, false},
		"its promotion has not ended":   {marks.Terms{}, sighting{Promoting, 5}, false},
		"unreachable":                   {marks.Terms{Own: 1}, sighting{}, false},
		"unreachable again":             {marks.Terms{Own: 1, Rival: 2}, sighting{}, true},
		"it follows again":              {marks.Terms{Own: 1, Rival: 2}, sighting{Following, 1}, false},
		"the role is taken back":        {marks.Terms{Own: 4, Rival: 2}, sighting{Promoted, 2}, false},
	} {
		assert.Equal(t, c.want, marks.Terms{Own: c.own.Own, Rival: rivalAfter(c.own, c.other)}.SteppedDown(), name)
	}
}

func TestOnlyOneRegionTakesWrites(t *testing.T) {
	t.Parallel()
	play(t, "after a failover, also while the new primary is unreachable", func(s *scene) {
		running := s.newProxy(s.from, s.to)
		require.False(s.t, s.refuses(running))
		s.from.Away[1] = true
		require.NoError(s.t, s.promote(Promotion{Force: true}))
		assert.NotContains(s.t, s.said, "stop its writes")
		s.from.Away[1] = false
		assert.True(s.t, s.refuses(running))
		assert.Equal(s.t, [2]bool{false, true}, s.writing())

		s.to.Fail("", 0)
		assert.True(s.t, s.refuses(s.newProxy(s.from, s.to)))
		require.ErrorIs(s.t, CheckWritable(s.t.Context(), s.Primary.Seeds[0]), errSteppedDown)
	})
	play(t, "after a mistaken --force, and its remedy", func(s *scene) {
		require.NoError(s.t, s.promote(Promotion{Force: true}))
		assert.Regexp(s.t, "^The primary answers, and this promotion will stop its writes", s.said)
		running := s.newProxy(s.from, s.to)
		require.True(s.t, s.refuses(running))
		_, err := Reclaim(s.t.Context(), s.Primary)
		require.NoError(s.t, err)
		assert.False(s.t, s.refuses(running))
		assert.Equal(s.t, [2]bool{true, false}, s.writing())

		s.rejoin()
		require.NoError(s.t, s.promote(Promotion{Force: true}))
		assert.Equal(s.t, [2]bool{false, true}, s.writing(), "a later failover outranks it")
	})
	play(t, "when the role is taken back before the promotion is seen", func(s *scene) {
		require.NoError(s.t, s.promote(Promotion{Force: true}))
		time.Sleep(time.Second)
		_, err := Reclaim(s.t.Context(), s.Primary)
		require.NoError(s.t, err)
		assert.Equal(s.t, [2]bool{true, false}, s.writing())
	})
	play(t, "after a cancelled switch", func(s *scene) {
		s.closeGate()
		require.NoError(s.t, s.promote(Promotion{}))
		require.NoError(s.t, Open(s.t.Context(), s.Primary))
		running := s.newProxy(s.from, s.to)
		require.True(s.t, s.refuses(running))
		s.rejoin()
		assert.False(s.t, s.refuses(running))
		s.to.Fail("", 0)
		assert.False(s.t, s.refuses(s.newProxy(s.from, s.to)))
	})
	play(t, "a primary that was restored from a backup has no term, and stays", func(s *scene) {
		s.from.Metadata[marks.TermKey] = "7"
		s.catchUp()
		delete(s.from.Metadata, marks.TermKey)
		assert.False(s.t, s.refuses(s.newProxy(s.from, s.to)))
		s.catchUp()
		require.NoError(s.t, s.promote(Promotion{Rehearse: true}))
		assert.False(s.t, s.refuses(s.newProxy(s.from, s.to)))
	})
	play(t, "a primary without a majority steps down too", func(s *scene) {
		require.NoError(s.t, s.promote(Promotion{Force: true}))
		s.from.Fail("^PUT", 0)
		proxy := s.newProxy(s.from, s.to)
		require.Error(s.t, proxy.Look(s.t.Context()))
		s.from.Before = nil
		s.to.Fail("", 0)
		assert.True(s.t, s.refuses(proxy))
		assert.Equal(s.t, s.to.Metadata[marks.TermKey], s.from.Metadata[marks.RivalKey])
	})
}

func TestARehearsalStopsNoWrites(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		s.from.Metadata = map[string]string{phaseKey: "Promoted", marks.TermKey: "3"}
		s.catchUp()
		require.NoError(s.t, s.promote(Promotion{Rehearse: true}))
		s.requirePromoted()
		assert.Equal(s.t, [2]bool{true, true}, s.writing())
		assert.NotContains(s.t, s.said, "stop its writes")
	})
	for first, want := range map[*Promotion][2]bool{{Rehearse: true}: {true, true}, {Force: true}: {false, true}} {
		play(t, "the repeat of an interrupted one does what that began", func(s *scene) {
			s.to.Fail("^PATCH", 0)
			require.Error(s.t, s.promote(*first))
			s.to.Before = nil
			require.NoError(s.t, s.promote(Promotion{}))
			assert.Equal(s.t, want, s.writing())
		})
	}
}

func TestAStandbyCannotReclaim(t *testing.T) {
	t.Parallel()
	play(t, "", func(s *scene) {
		_, err := Reclaim(s.t.Context(), s.Standby)
		require.ErrorContains(s.t, err, "standby promote")
		s.requireNone("")
	})
}
