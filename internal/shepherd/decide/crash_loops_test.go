package decide

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// crash puts the server of an ordinal into a crash loop.
func (s *scene) crash(ordinal int) {
	pod := &s.f.Pods[ordinal]
	pod.Ready, pod.Crashing, pod.Restarts, pod.Created = false, true, 5, now.Add(-time.Hour)
	s.Silence(ordinal)
}

func TestAPodThatCrashesOnAnOldRevision(t *testing.T) {
	t.Parallel()
	const none = -1
	update := func(s *scene, ordinal int, ready bool) {
		s.f.Pods[ordinal].Revision, s.f.Pods[ordinal].Ready = "new", ready
	}
	for name, test := range map[string]struct {
		change func(*scene)
		want   int
	}{
		"is replaced":                            {func(*scene) {}, 0},
		"also while it loads its collections":    {func(s *scene) { s.f.Pods[0].Crashing = false }, 0},
		"also while the rollout's stop is held":  {func(s *scene) { s.f.Pods[2].Deleting = true }, 0},
		"also after a new pod is ready":          {func(s *scene) { update(s, 2, true) }, 0},
		"one at a time without a majority":       {func(s *scene) { s.crash(1); s.crash(2) }, 0},
		"when the new pod only lacks a majority": {func(s *scene) { s.crash(1); update(s, 2, false) }, 0},
		"only from the partition on":             {func(s *scene) { s.crash(1); s.f.StatefulSet.Partition = 1 }, 1},
		"not after a single crash":               {func(s *scene) { s.f.Pods[0].Restarts = 0 }, none},
		"not while its server answers":           {func(s *scene) { s.Views[0].Err = nil }, none},
		"not while a new pod crashes":            {func(s *scene) { update(s, 2, false); s.crash(2) }, none},
		"nor between its crashes":                {func(s *scene) { update(s, 2, false); s.f.Pods[2].Restarts = 1 }, none},
		"not while a new pod starts":             {func(s *scene) { update(s, 2, false); s.Silence(2) }, none},
		"not while another pod stops":            {func(s *scene) { s.f.Pods[2].Deleting = true; s.Silence(2) }, none},
		"not while a pod is missing":             {func(s *scene) { s.f.Pods = s.f.Pods[:2] }, none},
		"not during a pause":                     {func(s *scene) { s.f.StatefulSet.Paused = true }, none},
		"not with OnDelete":                      {func(s *scene) { s.f.StatefulSet.OnDelete = true }, none},
		"not in a release that is being deleted": {func(s *scene) { s.f.StatefulSet.Deleting = true }, none},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := wellScene(3)
			s.f.StatefulSet.Revision = "new"
			for i := range s.f.Pods {
				s.f.Pods[i].Revision = "old"
			}
			s.crash(0)
			test.change(s)

			for _, task := range staleStarts(s.f, s.State()) {
				assert.False(t, s.f.StatefulSet.Outdated(task.(deletePod).pod), "no other rule changes a revision")
			}
			tasks := CrashLoops(s.f, s.State())
			if test.want == none {
				assert.Empty(t, tasks)
				return
			}
			require.Len(t, tasks, 1)
			assert.Equal(t, test.want, tasks[0].(deletePod).pod.Ordinal)
		})
	}
}

func TestAnOldRestartOfANewPodHoldsNothingUp(t *testing.T) {
	t.Parallel()
	s := wellScene(3)
	s.f.StatefulSet.Revision = "new"
	s.crash(0)
	s.f.Pods[0].Revision = "old"
	updated := &s.f.Pods[2]
	updated.Revision, updated.Ready, updated.Restarts = "new", false, 1
	later := s.State()
	later.At = later.At.Add(stableAfter)
	assert.Len(t, CrashLoops(s.f, later), 1)
}
