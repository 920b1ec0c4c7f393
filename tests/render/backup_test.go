package render

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

const withBackups = `{shepherd: {enabled: true, image: {repository: shepherd}}, backup: {enabled: true, suspend: true, store: {bucket: b}}}`

func TestTheMemoryOfABackupFollowsItsParts(t *testing.T) {
	t.Parallel()
	const large = "persistence: {data: {size: 1Ti}}\n"
	for values, want := range map[string]struct {
		part, limit string
		warns       bool
	}{
		"":                          {"16Mi", "512Mi", false},
		"backup: {partSize: 128Mi}": {"128Mi", "1720Mi", false},
		large:                       {"158Mi", "2095Mi", false},
		large + "backup: {resources: {limits: {memory: 512Mi}}}": {"16Mi", "512Mi", true},
		large + "backup: {resources: {limits: {memory: null}}}":  {"158Mi", "0", false},
	} {
		o := chart.Render(t, values, chart.Below(withBackups))
		job := o.All[slices.IndexFunc(o.All, func(o chart.Object) bool { return o.ID() == "CronJob/q-qdrant-backup" })]
		container := job.Typed.(*batchv1.CronJob).Spec.JobTemplate.Spec.Template.Spec.Containers[0]
		assert.Contains(t, container.Env, corev1.EnvVar{Name: "SHEPHERD_PART_SIZE", Value: want.part}, values)
		assert.Equal(t, want.limit, container.Resources.Limits.Memory().String(), values)
		assert.Equal(t, want.warns, strings.Contains(o.Notes, "WARNING: backup.resources.limits.memory"), values)
	}
}

func TestOneSecretForAllBackupJobs(t *testing.T) {
	t.Parallel()
	files, err := chart.Files(t, "backup: {sharedSecret: the-one, verify: {enabled: true}}", chart.Below(withBackups))
	require.NoError(t, err)
	assert.Equal(t, 5, strings.Count(chart.Join(files), `"the-one"`), "four Jobs and tend")
}
