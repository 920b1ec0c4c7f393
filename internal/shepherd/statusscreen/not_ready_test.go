package statusscreen

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

func TestEachPodThatIsNotReadyHasACause(t *testing.T) {
	t.Parallel()
	const unscheduled = `conditions: [{type: PodScheduled, status: "False", message: "0/3 nodes are available: `
	const crashed = `containerStatuses: [{name: qdrant, state: {waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: `
	for want, c := range map[string]struct {
		status string
		claim  kube.Claim
	}{
		"unschedulable (0/3 nodes are available: 3 Insufficient memory.); add a node": {status: unscheduled + `3 Insufficient memory."}]`},
		"a claim is not bound":                  {status: unscheduled + `pod has unbound immediate PersistentVolumeClaims."}]`},
		"the image shepherd:x cannot be pulled": {status: `initContainerStatuses: [{image: "shepherd:x", state: {waiting: {reason: ImagePullBackOff}}}]`},
		"qdrant ran out of memory":              {status: crashed + `{reason: OOMKilled, exitCode: 137}}}]`},
		"exited with code 101":                  {status: crashed + `{exitCode: 101}}}]`},
		"its disk is full":                      {crashed + `{exitCode: 101}}}]`, kube.Claim{Size: 10 << 30, Free: 4096}},
		"its start waits: an operator":          {claim: kube.Claim{Verdict: "wait-hold: an operator holds it", VerdictPod: "new"}},
		"its containers are starting":           {claim: kube.Claim{Verdict: "wait-hold: an operator holds it", VerdictPod: "old"}},
	} {
		var pod corev1.Pod
		require.NoError(t, yaml.UnmarshalStrict([]byte(c.status), &pod.Status))
		pods := []kube.Pod{{Name: "q-0", UID: "new", Starting: true, Cause: kube.Diagnose(&pod)}, {Name: "q-1", Ordinal: 1, Ready: true}}
		status := Status{NotReady: notReady(decide.Snapshot{Pods: pods, Claims: []kube.Claim{c.claim}})}
		assert.Len(t, status.NotReady, 1)
		assert.Contains(t, status.Text(), want)
	}
}

func TestASharedDiskIsNamed(t *testing.T) {
	t.Parallel()
	volume := Volume{Claim: "qdrant-storage-q-0", Size: 1 << 30, Used: 206 << 30, FileSystem: 252 << 30}
	assert.Contains(t, Status{Volumes: []Volume{volume}}.Text(), "206 GiB of a shared 252 GiB file system")
}
