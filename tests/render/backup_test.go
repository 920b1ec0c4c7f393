package render

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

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
		large + "backup: {incremental: {enabled: true}}":         {"158Mi", "4070Mi", false},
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

func TestOnlyTheBackupJobReachesTheWAL(t *testing.T) {
	t.Parallel()
	const others = "auth: {existingSecret: keys}\nmesh: {provider: istio}\n"
	off := chart.Render(t, others, chart.Below(withBackups))
	shared := chart.Render(t, others+"backup: {incremental: {enabled: true}}", chart.Below(withBackups))
	assert.Equal(t, off.StatefulSet(t, chart.Fullname), shared.StatefulSet(t, chart.Fullname), "no server restarts")
	assert.Empty(t, allowedTo(t, shared.NetworkPolicy(t, chart.Fullname), "6340"))
	assert.Contains(t, shared.Notes, "inherit a damaged object")

	o := chart.Render(t, others+"backup: {incremental: {enabled: true, log: true}}", chart.Below(withBackups))
	var opened []string
	for _, object := range o.All {
		if strings.Contains(object.Text, "port: 6340") {
			opened = append(opened, object.ID())
		}
	}
	assert.ElementsMatch(t, []string{"NetworkPolicy/q-qdrant", "NetworkPolicy/q-qdrant-backup"}, opened)
	allowed := allowedTo(t, o.NetworkPolicy(t, chart.Fullname), "6340")
	require.Len(t, allowed, 1)
	assert.Contains(t, fmt.Sprint(allowed), "qdrant-backup")
	pod := o.StatefulSet(t, chart.Fullname).Spec.Template
	assert.Contains(t, pod.Annotations["traffic.sidecar.istio.io/excludeInboundPorts"], "6340")
	assert.Contains(t, pod.Annotations["traffic.sidecar.istio.io/excludeOutboundPorts"], "6340")
	assert.Contains(t, o.ConfigMap(t, chart.Fullname).Data["production.yaml"], "wal_retain_closed: 8")
}

func TestTheNotesWarnOfAScheduleThatDoesNotFitTheLog(t *testing.T) {
	t.Parallel()
	warning := regexp.MustCompile("rebuild segments|only at each run|thousands of backups")
	for values, want := range map[string][]string{
		`{incremental: {enabled: true}}`:                                                              nil,
		`{incremental: {enabled: true}, schedule: "0,30 * * * *"}`:                                    {"rebuild segments"},
		`{incremental: {enabled: true, log: true}}`:                                                   {"only at each run"},
		`{incremental: {enabled: true, log: true}, schedule: "*/5 * * * *"}`:                          {"thousands of backups"},
		`{incremental: {enabled: true, log: true}, schedule: "*/5 * * * *", retention: {within: 2d}}`: nil,
	} {
		o := chart.Render(t, "auth: {existingSecret: keys}\nbackup: "+values, chart.Below(withBackups))
		assert.Equal(t, want, warning.FindAllString(o.Notes, -1), values)
	}
}

// storeClients returns the pods that call the store, by the name of their owner and of their network policy.
func storeClients(t *testing.T, o chart.Objects) map[string]corev1.PodTemplateSpec {
	t.Helper()
	pods := map[string]corev1.PodTemplateSpec{"q-shepherd": o.Deployment(t, "q-shepherd").Spec.Template}
	for _, object := range o.All {
		if job, is := object.Typed.(*batchv1.CronJob); is {
			pods[job.Name] = job.Spec.JobTemplate.Spec.Template
		}
	}
	require.Len(t, pods, 5, "four Jobs and tend")
	return pods
}

// addressesOf returns the destinations that a policy names by address, each with its first port.
func addressesOf(policy *networkingv1.NetworkPolicy) (addresses []string) {
	for _, rule := range policy.Spec.Egress {
		for _, to := range rule.To {
			if to.IPBlock != nil {
				addresses = append(addresses, to.IPBlock.CIDR+":"+rule.Ports[0].Port.String())
			}
		}
	}
	return addresses
}

func TestEachIdentityGetsWhatItNeeds(t *testing.T) {
	t.Parallel()
	for store, want := range map[string]struct {
		provider, label string
		egress          []string
	}{
		"{cloudIdentity: true}":                                 {egress: []string{"169.254.170.23/32:80", "169.254.169.254/32:80"}},
		"{provider: gcs, cloudIdentity: true}":                  {provider: "gcs", egress: []string{"169.254.169.254/32:80", "169.254.169.252/32:988"}},
		"{provider: azure, account: acct, cloudIdentity: true}": {provider: "azure", label: "true"},
		"{provider: azure, account: acct}":                      {provider: "azure"},
	} {
		o := chart.Render(t, "backup: {sharedSecret: s, verify: {enabled: true}, store: "+store+"}", chart.Below(withBackups))
		for name, pod := range storeClients(t, o) {
			env := map[string]string{}
			for _, variable := range pod.Spec.Containers[0].Env {
				env[variable.Name] = variable.Value
			}
			assert.Equal(t, want.provider, env["SHEPHERD_PROVIDER"], "%s with %s", name, store)
			assert.Equal(t, want.label, pod.Labels["azure.workload.identity/use"], "%s with %s", name, store)
			assert.Equal(t, want.egress, addressesOf(o.NetworkPolicy(t, name)), "%s with %s", name, store)
		}
		assert.NotContains(t, o.StatefulSet(t, chart.Fullname).Spec.Template.Labels, "azure.workload.identity/use")
	}
}

func TestTendGetsOnlyTheAccountKeyOfAzure(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, "backup: {store: {provider: azure, account: acct}}", chart.Below(withBackups))
	pod := o.Deployment(t, "q-shepherd").Spec.Template.Spec
	volume := pod.Volumes[slices.IndexFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == "backup" })]
	assert.Equal(t, []corev1.KeyToPath{{Key: "AZURE_STORAGE_KEY", Path: "AZURE_STORAGE_KEY"}}, volume.Secret.Items)
	assert.Contains(t, pod.Containers[0].Env, corev1.EnvVar{Name: "SHEPHERD_ACCOUNT", Value: "acct"})
}
