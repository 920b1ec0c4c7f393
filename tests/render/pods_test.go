package render

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/some"
)

// podOf is the pod of an object and its metadata; nil if it has none.
func podOf(t *testing.T, o chart.Objects, object chart.Object) (*metav1.ObjectMeta, *corev1.PodSpec) {
	t.Helper()
	name := object.Typed.GetName()
	switch object.Kind {
	case "StatefulSet":
		template := &o.StatefulSet(t, name).Spec.Template
		return &template.ObjectMeta, &template.Spec
	case "Deployment":
		template := &o.Deployment(t, name).Spec.Template
		return &template.ObjectMeta, &template.Spec
	case "Job":
		template := &o.Job(t, name).Spec.Template
		return &template.ObjectMeta, &template.Spec
	case "Pod":
		pod := o.Pod(t, name)
		return &pod.ObjectMeta, &pod.Spec
	}
	return nil, nil
}

// allPods has each kind of pod that the chart makes.
const allPods = withShepherd + withKeys

// eachPod runs a test for every pod of a render.
func eachPod(t *testing.T, o chart.Objects, run func(t *testing.T, meta *metav1.ObjectMeta, pod *corev1.PodSpec)) {
	t.Helper()
	var kinds []string
	for _, object := range o.All {
		if meta, pod := podOf(t, o, object); pod != nil {
			kinds = append(kinds, object.Kind)
			t.Run(object.Kind, func(t *testing.T) { run(t, meta, pod) })
		}
	}
	slices.Sort(kinds)
	assert.Equal(t, []string{"Deployment", "Job", "Job", "Job", "Pod", "StatefulSet"}, kinds)
}

// What a cluster asks of pods, it asks of all: a mesh by annotations, a scheduler by priorities, a registry by a Secret.
func TestAllPodsHaveTheSameOptions(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, allPods+`
imagePullSecrets: [{name: registry}]
global: {imagePullSecrets: [shared, registry, {name: other}]}
commonLabels: {team: search, tier: all}
podLabels: {tier: data}
podAnnotations: {sidecar.istio.io/inject: "false"}
priorityClassName: high
runtimeClassName: kata
schedulerName: stork
nodeSelector: {disk: nvme}
tolerations: [{key: dedicated, operator: Exists}]
dnsConfig: {options: [{name: ndots, value: "2"}]}
affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: Exists}]}]}}}
`)
	eachPod(t, o, func(t *testing.T, meta *metav1.ObjectMeta, pod *corev1.PodSpec) {
		assert.Equal(t, "search", meta.Labels["team"])
		assert.Equal(t, "data", meta.Labels["tier"], "pods' own labels win")
		assert.Equal(t, "false", meta.Annotations["sidecar.istio.io/inject"])
		assert.Equal(t, []corev1.LocalObjectReference{{Name: "registry"}, {Name: "shared"}, {Name: "other"}}, pod.ImagePullSecrets)
		assert.Equal(t, "high", pod.PriorityClassName)
		assert.Equal(t, new("kata"), pod.RuntimeClassName)
		assert.Equal(t, "stork", pod.SchedulerName)
		assert.Equal(t, map[string]string{"disk": "nvme"}, pod.NodeSelector)
		assert.Len(t, pod.Tolerations, 1)
		assert.Equal(t, "ndots", pod.DNSConfig.Options[0].Name)
		assert.NotNil(t, pod.Affinity.NodeAffinity)
	})
	assert.Nil(t, o.Deployment(t, "q-shepherd").Spec.Template.Spec.Affinity.PodAntiAffinity, "it may run beside a server")
}

// Each container has the resources of its values, without what is null: a quota may ask for limits of everything.
func TestAllContainersHaveResources(t *testing.T) {
	t.Parallel()
	const limits = `{requests: {cpu: 5m, memory: null}, limits: {cpu: 50m, memory: 64Mi, ephemeral-storage: null}}`
	o := chart.Render(t, `
shepherd: {enabled: true, image: {repository: r}, resources: `+limits+`, tend: {resources: `+limits+`}}
auth: {generate: true}
resources: `+limits+`
helmTest: {resources: `+limits+`}
`)
	eachPod(t, o, func(t *testing.T, _ *metav1.ObjectMeta, pod *corev1.PodSpec) {
		for _, container := range some.Of(t, slices.Concat(pod.InitContainers, pod.Containers)) {
			assert.Len(t, container.Resources.Requests, 1, container.Name)
			assert.Len(t, container.Resources.Limits, 2, container.Name)
			assert.Equal(t, "50m", container.Resources.Limits.Cpu().String(), container.Name)
		}
	})
}

// In a namespace that denies everything by default, each pod has a policy that lets it out to the DNS servers and to what it calls.
func TestEachPodHasANetworkPolicy(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, allPods+`networkPolicy: {dnsPorts: [53, 5353]}`)
	calls := map[string]string{"Deployment": "6443", "Job": "6443", "Pod": "6333", "StatefulSet": "6335"}
	for _, object := range o.All {
		meta, pod := podOf(t, o, object)
		if pod == nil {
			continue
		}
		t.Run(object.Kind, func(t *testing.T) {
			var selecting []*networkingv1.NetworkPolicy
			for _, other := range o.All {
				if other.Kind != "NetworkPolicy" {
					continue
				}
				policy := o.NetworkPolicy(t, other.Typed.GetName())
				selector, err := metav1.LabelSelectorAsSelector(&policy.Spec.PodSelector)
				require.NoError(t, err)
				if selector.Matches(labels.Set(meta.Labels)) {
					selecting = append(selecting, policy)
				}
			}
			require.Len(t, selecting, 1)
			spec := selecting[0].Spec
			assert.Equal(t, []networkingv1.PolicyType{"Ingress", "Egress"}, spec.PolicyTypes)
			var ports []string
			for _, rule := range some.Of(t, spec.Egress) {
				for _, port := range some.Of(t, rule.Ports) {
					ports = append(ports, string(*port.Protocol)+" "+port.Port.String())
				}
			}
			assert.Subset(t, ports, []string{"UDP 53", "TCP 53", "UDP 5353", "TCP 5353", "TCP " + calls[object.Kind]})
		})
	}
	// It has to be there before the job, and to go with it.
	assert.Equal(t, o.Role(t, "q-qdrant-keys").Annotations, o.NetworkPolicy(t, "q-qdrant-keys").Annotations)
}

// The cluster autoscaler removes a node only if it knows that the local files of its pods are worth nothing.
func TestNodesCanBeRemoved(t *testing.T) {
	t.Parallel()
	const annotation = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"
	for values, want := range map[string]string{"": "qdrant-init", withShepherd: "qdrant-init,shepherd", `podAnnotations: {` + annotation + `: mine}`: "mine"} {
		o := chart.Render(t, values+"\n")
		assert.Equal(t, want, o.StatefulSet(t, chart.Fullname).Spec.Template.Annotations[annotation])
	}
	for values, want := range map[string]string{"": "tmp", `podAnnotations: {` + annotation + `: mine}`: "tmp,mine"} {
		o := chart.Render(t, values, chart.DefaultInstallation())
		assert.Equal(t, want, o.Deployment(t, "q-qdrant-proxy").Spec.Template.Annotations[annotation])
	}
	// Snapshots without a claim are worth something.
	o := chart.Render(t, `persistence: {snapshots: {enabled: false}}`)
	assert.NotContains(t, o.StatefulSet(t, chart.Fullname).Spec.Template.Annotations[annotation], "snapshots")
}

func TestRegistriesOfImages(t *testing.T) {
	t.Parallel()
	each(t, map[string]struct{ values, server, shepherd string }{
		"those of the repositories": {withShepherd, "docker.io/qdrant/qdrant:", "example.org/shepherd:t"},
		"one for each": {`{image: {registry: a.example.org}, shepherd: {enabled: true, image: {registry: "b:5000/mirror", repository: example.org/shepherd, tag: t}}}`,
			"a.example.org/qdrant/qdrant:", "b:5000/mirror/shepherd:t"},
		"one for all": {withShepherd + "global: {imageRegistry: localhost:5000}\nimage: {registry: a.example.org}",
			"localhost:5000/qdrant/qdrant:", "localhost:5000/shepherd:t"},
		"a repository without a registry": {`{global: {imageRegistry: m.example.org}, image: {repository: qdrant/qdrant}, shepherd: {enabled: true, image: {repository: localhost/shepherd, tag: t}}}`,
			"m.example.org/qdrant/qdrant:", "m.example.org/shepherd:t"},
	}, func(t *testing.T, c struct{ values, server, shepherd string }) {
		o := chart.Render(t, c.values)
		assert.Contains(t, o.Server(t).Image, c.server)
		assert.Equal(t, c.shepherd, tend(t, o).Image)
	})
}

// On OpenShift, the platform fills in the ids. An id in the pod that is not in the range of the namespace is refused.
func TestOpenShiftChoosesTheIDs(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, allPods, chart.Scenario("values-openshift.yaml"))
	eachPod(t, o, func(t *testing.T, _ *metav1.ObjectMeta, pod *corev1.PodSpec) {
		assert.Nil(t, pod.SecurityContext.RunAsUser)
		assert.Nil(t, pod.SecurityContext.RunAsGroup)
		assert.Nil(t, pod.SecurityContext.FSGroup)
		assert.Equal(t, new(true), pod.SecurityContext.RunAsNonRoot)
	})
}

func TestSomeAnnotationsAreForTheServersAlone(t *testing.T) {
	t.Parallel()
	const appArmor, volumes = "container.apparmor.security.beta.kubernetes.io/qdrant", "backup.velero.io/backup-volumes"
	o := chart.Render(t, `
podAnnotations: {team: all, `+appArmor+`: runtime/default}
server: {podAnnotations: {team: servers, `+volumes+`: qdrant-storage}}
`, chart.DefaultInstallation())
	others := 0
	for _, object := range o.All {
		switch meta, pod := podOf(t, o, object); {
		case object.Kind == "StatefulSet":
			assert.Subset(t, meta.Annotations, map[string]string{"team": "servers", appArmor: "runtime/default", volumes: "qdrant-storage"})
		case pod != nil:
			others++
			assert.Equal(t, "all", meta.Annotations["team"], object.ID())
			assert.NotContains(t, meta.Annotations, appArmor, object.ID())
			assert.NotContains(t, meta.Annotations, volumes, object.ID())
		}
	}
	assert.Greater(t, others, 5)
}
