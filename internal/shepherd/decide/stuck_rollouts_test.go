package decide

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// rollingScene has pod 2 on the new revision.
func rollingScene() *scene {
	s := wellScene(3)
	s.f.StatefulSet.Revision = "new"
	for i, revision := range []string{"old", "old", "new"} {
		s.f.Pods[i].Revision, s.f.Pods[i].Changed = revision, now.Add(-time.Hour)
	}
	return s
}

func TestAPodThatTheGuardKeepsOnAnOldRevision(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change  func(*scene)
		deleted int
	}{
		"is replaced":                      {func(*scene) {}, 1},
		"not while it may become ready":    {func(s *scene) { s.f.Pods[0].Changed = now.Add(-time.Minute) }, 0},
		"not when it is ready":             {func(s *scene) { s.f.Pods[0].Ready = true }, 0},
		"not while the new revision fails": {func(s *scene) { s.crash(2) }, 0},
		"not before that was tried":        {func(s *scene) { s.f.Pods[2].Revision = "old" }, 0},
		"not while that stays unready":     {func(s *scene) { s.f.Pods[2].Ready = false }, 0},
		"when that only lacks a majority":  {func(s *scene) { s.f.Pods[2].Ready = false; s.Silence(0); s.Silence(1) }, 1},
		"not while the rollout proceeds":   {func(s *scene) { s.f.Pods[1].Deleting = true }, 0},
		"not below the partition":          {func(s *scene) { s.f.StatefulSet.Partition = 2 }, 0},
		"not with OnDelete":                {func(s *scene) { s.f.StatefulSet.OnDelete = true }, 0},
		"not during a pause":               {func(s *scene) { s.f.StatefulSet.Paused = true }, 0},
	} {
		s := rollingScene()
		s.f.Pods[0].Ready = false
		test.change(s)
		assert.Len(t, CrashLoops(s.f, s.State()), test.deleted, name)
	}
}

func TestAFailingRevisionIsNamed(t *testing.T) {
	t.Parallel()
	s := rollingScene()
	s.f.Pods[2].Ready = false
	assert.Empty(t, failingRevision(s.f, now), "a server that loads its collections")
	s.f.Pods[2].Cause = "its image cannot be pulled"
	notes := failingRevision(s.f, now)
	require.Len(t, notes, 1)
	assert.Regexp(t, "revision new fails.*cannot be pulled.*roll back.*rollback.md", notes[0].Text)
	assert.NotContains(t, notes[0].Text, "helm rollback", "under a HorizontalPodAutoscaler, that can change the number of pods")
}
