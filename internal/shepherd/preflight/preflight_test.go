package preflight

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
)

const root = "../../../"

func parse[T any](t *testing.T, text string) (value T) {
	t.Helper()
	require.NoError(t, yaml.Unmarshal([]byte(text), &value))
	return value
}

func node(name, more string) string {
	return "{metadata: {name: " + name + ", labels: {topology.kubernetes.io/zone: " + name + "}}, " +
		"status: {allocatable: {cpu: 4, memory: 30Gi}}, spec: {" + more + "}}"
}

func nodes(all ...string) string { return "nodes: {items: [" + strings.Join(all, ", ") + "]}" }

func prometheus(namespace, spec string) string {
	return "prometheuses: {items: [{metadata: {name: p, namespace: " + namespace + "}, spec: {" + spec + "}}]}"
}

const everyNamespace = "serviceMonitorNamespaceSelector: {}, ruleNamespaceSelector: {}, "

// completeEKS meets all needs of the production and hardened profiles.
var completeEKS = strings.Join([]string{`
namespace: vectors
release: q
version: v1.33.4-eks-1
groups: [metrics.k8s.io, monitoring.coreos.com, snapshot.storage.k8s.io, elbv2.k8s.aws]
drivers: {items: [{metadata: {name: ebs.csi.aws.com}}]}
pods: {items: [{spec: {containers: [{args: [--enable-network-policy=true]}]}}]}
snapshotClasses:
  items: [{metadata: {name: ebs, annotations: {snapshot.storage.kubernetes.io/is-default-class: "true"}}, driver: ebs.csi.aws.com}]`,
	nodes(node("a", ""), node("b", ""), node("c", "")),
	prometheus("monitoring", everyNamespace+"serviceMonitorSelector: {}, ruleSelector: {}"),
}, "\n")

func hardened(t *testing.T, more string) Values {
	t.Helper()
	values, err := ReadValues(root + "values/values-recommended.yaml")
	require.NoError(t, err)
	return helmvalues.Merge(values, parse[Values](t, more))
}

// clusterWith returns completeEKS with other fields.
func clusterWith(t *testing.T, fields string) Cluster {
	t.Helper()
	text, err := yaml.Marshal(helmvalues.Merge(parse[Values](t, completeEKS), parse[Values](t, fields)))
	require.NoError(t, err)
	return parse[Cluster](t, string(text))
}

func check(t *testing.T, values Values, cluster Cluster) (Report, map[string]Finding) {
	t.Helper()
	report, err := Check(values, cluster)
	require.NoError(t, err)
	byNeed := map[string]Finding{}
	for _, f := range report.Findings {
		byNeed[f.Need] = f
	}
	return report, byNeed
}

func TestACompleteClusterMeetsEveryNeed(t *testing.T) {
	t.Parallel()
	report, _ := check(t, hardened(t, ""), clusterWith(t, ""))
	for _, f := range report.Findings {
		want := Met
		if f.Need == "disk quota" {
			want = Unknown
		}
		assert.Equal(t, want, f.Status, f)
		assert.Nil(t, f.Values, f)
	}
	assert.Len(t, report.Findings, len(checks)-10,
		"all but the CPU target, node upgrades, the scratch volume, backup identity, the IP family, other APIs and four of permissions")
}

const (
	onGKE     = "drivers: {items: [{metadata: {name: pd.csi.storage.gke.io}}]}\n"
	onAKS     = "drivers: {items: [{metadata: {name: disk.csi.azure.com}}]}\n"
	onEKSAuto = "drivers: {items: [{metadata: {name: ebs.csi.eks.amazonaws.com}}]}\ngroups: [karpenter.sh]\n"
	noDriver  = "drivers: {items: []}\ngroups: []\n"
	localPath = `classes: {items: [{metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}},
  provisioner: rancher.io/local-path}]}`
	ownClass    = "{storageClass: {create: false}, persistence: {data: {storageClass: own}, snapshots: {storageClass: own}}}"
	verifying   = "backup: {enabled: true, verify: {enabled: true}}"
	largePeers  = "resources: {requests: {memory: 32Gi}}"
	halvedPeers = "resources: {requests: {memory: 16Gi}, limits: {memory: 16Gi}}"
	fileSystem  = "csi.storage.k8s.io/fstype: xfs"
)

func identityOf(provider string) string {
	return "backup: {enabled: true, store: {cloudIdentity: true, provider: " + provider + "}}"
}

// denying returns the field of a cluster whose user lacks a right, and may grant only those that the user holds.
func denying(verb, group, resource, namespace string) string {
	const right = "{verb: %s, group: '%s', resource: %s, namespace: '%s'}"
	lacking := []string{fmt.Sprintf(right, verb, group, resource, namespace), fmt.Sprintf(right, "escalate", rbacGroup, "clusterroles", "")}
	if namespace != "" {
		lacking = append(lacking, fmt.Sprintf(right, "escalate", rbacGroup, "roles", namespace))
	}
	return "denied: [" + strings.Join(lacking, ", ") + "]\n"
}

func apiServerOn(families string) string {
	return "services: {items: [{metadata: {name: kubernetes, namespace: default}, spec: {ipFamilies: [" + families + "]}}]}"
}

var findings = map[string]struct {
	cluster, values, need string
	status                Status
	fitted, turnsOff      string
}{
	"an old cluster":   {cluster: "version: v1.29.9", need: "Kubernetes", status: Unmet},
	"a vendor's build": {cluster: "version: v1.30.0-gke.100", need: "Kubernetes", status: Met},

	"two nodes": {
		cluster: nodes(node("a", ""), node("b", "")), need: "nodes", status: Unmet, turnsOff: "separate node",
		fitted: "{podAntiAffinity: soft, resources: {requests: {memory: 8Gi}, limits: {memory: 8Gi}}}",
	},
	"a tainted node": {
		cluster: nodes(node("a", ""), node("b", ""), node("c", "taints: [{key: k, effect: NoSchedule}]")),
		values:  "resources: {requests: {memory: 1Gi}}", need: "nodes", status: Unmet, fitted: "podAntiAffinity: soft", turnsOff: "separate node",
	},
	"a tolerated taint": {
		cluster: nodes(node("a", ""), node("b", ""), node("c", "taints: [{key: k, effect: NoSchedule}]")),
		values:  "tolerations: [{key: k, operator: Exists}]", need: "nodes", status: Met,
	},
	"no selected node": {values: "nodeSelector: {pool: other}", need: "nodes", status: Unmet},
	"a node that other pods fill": {
		cluster: "pods: {items: [{spec: {nodeName: a, containers: [{resources: {requests: {cpu: 3200m}}}]}}]}",
		need:    "nodes", status: Unmet, fitted: "{resources: {requests: {cpu: 500m}}, autoscaling: {targetCPUUtilizationPercentage: 560}}",
	},
	"a node that the release fills": {
		cluster: `pods: {items: [{metadata: {namespace: vectors, labels: {app.kubernetes.io/instance: q}},
  spec: {nodeName: a, containers: [{resources: {requests: {memory: 16Gi}}}]}}]}`,
		need: "nodes", status: Met,
	},
	"nodes on demand":      {cluster: onEKSAuto + nodes(), need: "nodes", status: Unknown},
	"two zones":            {cluster: nodes(node("a", ""), node("b", "")), need: "zones", status: Warning},
	"no zone for a spread": {values: "zoneSpread: {mode: hard, topologyKey: rack}", need: "zones", status: Unmet, fitted: "zoneSpread: {mode: soft}", turnsOff: "zones"},
	"small nodes of GKE Standard": {
		cluster: onGKE + "groups: [auto.gke.io]", values: largePeers, need: "nodes", status: Unmet, fitted: halvedPeers,
	},
	"copies of small nodes":  {cluster: "clusterAutoscaler: true", values: largePeers, need: "nodes", status: Unmet, fitted: halvedPeers},
	"copies of a large node": {cluster: "clusterAutoscaler: true\n" + nodes(node("a", "")), need: "nodes", status: Unknown},
	"nodes of Autopilot":     {cluster: onGKE + nodes(node("gk3-a", "")), values: largePeers, need: "nodes", status: Unknown},
	"zones of Autopilot":     {cluster: onGKE + nodes(), need: "zones", status: Warning, fitted: "zoneSpread: {mode: hard}"},
	"upgrades on Autopilot": {
		cluster: onGKE + nodes(), need: "node upgrades", status: Warning, fitted: "{terminationGracePeriodSeconds: 600, rollout: {maxWait: 170s, permitFor: 30s}}",
	},
	"policies on a fresh cloud": {cluster: onAKS + "pods: {items: []}", need: "network policies", status: Warning},
	"policies elsewhere":        {cluster: noDriver + "pods: {items: []}", need: "network policies", status: Unknown},
	"upgrades on GKE": {
		cluster: onGKE, need: "node upgrades", status: Warning, fitted: "{terminationGracePeriodSeconds: 3600, rollout: {maxWait: 20m, permitFor: 3m}}",
	},
	"upgrades of many pods": {cluster: onAKS, values: "autoscaling: {maxReplicas: 13}", need: "node upgrades", status: Warning},

	"Azure's webhook": {
		cluster: "webhooks: {items: [{metadata: {name: azure-wi-webhook-mutating-webhook-configuration}}]}",
		values:  identityOf("azure"), need: "backup identity", status: Met,
	},
	"GKE's metadata server": {
		cluster: nodes("{metadata: {labels: {iam.gke.io/gke-metadata-server-enabled: 'true'}}}"),
		values:  identityOf("gcs"), need: "backup identity", status: Met,
	},
	"AKS without identities":   {cluster: onAKS, values: identityOf("azure"), need: "backup identity", status: Unmet},
	"GKE without identities":   {cluster: onGKE, values: identityOf("gcs"), need: "backup identity", status: Warning},
	"Google's identity on EKS": {values: identityOf("gcs"), need: "backup identity", status: Unmet},
	"Amazon's identity on AKS": {cluster: onAKS, values: identityOf("s3"), need: "backup identity", status: Warning},

	"the driver of GKE": {
		cluster: onGKE, values: "storageClass: {parameters: {throughput: '250'}}", need: "CSI driver", status: Unmet,
		fitted: "storageClass: {provisioner: pd.csi.storage.gke.io, parameters: {type: pd-ssd, iops: null, encrypted: null, throughput: null, " + fileSystem + "}}",
	},
	"the driver of Auto Mode keeps the user's key": {
		cluster: onEKSAuto, values: "storageClass: {parameters: {kmsKeyId: k}}", need: "CSI driver", status: Unmet,
		fitted: "storageClass: {provisioner: ebs.csi.eks.amazonaws.com, parameters: {type: gp3, iops: '3000', encrypted: 'true', kmsKeyId: k, " + fileSystem + "}}",
	},
	"the class of a failed installation": {
		cluster: onAKS + "classes: {items: [{metadata: {name: qdrant-fast}, provisioner: ebs.csi.aws.com}]}", need: "CSI driver", status: Unmet,
		fitted: `{persistence: {data: {storageClass: qdrant-fast-2}, snapshots: {storageClass: qdrant-fast-2}}, storageClass: {name: qdrant-fast-2,
  provisioner: disk.csi.azure.com, parameters: {skuName: Premium_LRS, type: null, iops: null, encrypted: null, ` + fileSystem + "}}}",
	},
	"a key that the next driver cannot take": {
		cluster: onGKE, values: "storageClass: {parameters: {kmsKeyId: k}}", need: "CSI driver", status: Unmet, turnsOff: "your own key",
		fitted: "storageClass: {provisioner: pd.csi.storage.gke.io, parameters: {type: pd-ssd, iops: null, encrypted: null, kmsKeyId: null, " + fileSystem + "}}",
	},
	"only local volumes": {
		cluster: noDriver + localPath, need: "CSI driver", status: Unmet, turnsOff: "encrypted volumes",
		fitted: "{storageClass: {create: false}, persistence: {data: {storageClass: local}, snapshots: {storageClass: local}}}",
	},
	"EKS without its driver": {
		cluster: noDriver + "classes: {items: [{metadata: {name: gp2}, provisioner: kubernetes.io/aws-ebs}]}", need: "CSI driver", status: Unmet,
	},
	"a class that is missing": {values: ownClass, need: "storage class", status: Unmet},
	"NFS": {
		cluster: "classes: {items: [{metadata: {name: own}, provisioner: nfs.csi.k8s.io}]}", values: ownClass, need: "storage class", status: Unmet,
	},
	"no expansion":    {cluster: noDriver + localPath, need: "volume expansion", status: Warning},
	"no snapshot API": {cluster: "groups: []", need: "volume snapshots", status: Unmet, fitted: "volumeSnapshots: {enabled: false}", turnsOff: "snapshots"},
	"snapshots of another driver": {
		cluster: onGKE, need: "volume snapshots", status: Unmet, fitted: "volumeSnapshots: {createClass: true}",
	},
	"no right to create a snapshot class": {
		cluster: onGKE + denying("create", snapshotGroup, "volumesnapshotclasses", ""),
		need:    "volume snapshots", status: Unmet, fitted: "volumeSnapshots: {enabled: false}", turnsOff: "snapshots",
	},
	"verifications without a default class": {values: "{" + verifying + "}", need: "scratch volume", status: Met},
	"verifications without any class":       {values: "{storageClass: {create: false}, " + verifying + "}", need: "scratch volume", status: Unmet},
	"empty texts":                           {values: "{storageClass: {provisioner: ''}, persistence: {data: {size: ''}}}", need: "CSI driver", status: Met},
	"no default snapshot class": {
		cluster: "snapshotClasses: {items: [{metadata: {name: s}, driver: ebs.csi.aws.com}]}",
		need:    "volume snapshots", status: Unmet, fitted: "volumeSnapshots: {className: s}",
	},

	"no operator": {
		cluster: "groups: []", need: "Prometheus operator", status: Unmet, turnsOff: "alerts",
		fitted: "metrics: {serviceMonitor: {enabled: false}, prometheusRule: {enabled: false}}",
	},
	"kube-prometheus-stack": {
		cluster: prometheus("monitoring", everyNamespace+`serviceMonitorSelector: {matchLabels: {release: kps}},
  ruleSelector: {matchExpressions: [{key: team, operator: In, values: [a, b]}]}`),
		need: "Prometheus selectors", status: Unmet, fitted: "metrics: {serviceMonitor: {labels: {release: kps}}, prometheusRule: {labels: {team: a}}}",
	},
	"the label on all objects": {
		cluster: prometheus("monitoring", everyNamespace+"serviceMonitorSelector: {matchLabels: {release: kps}}, ruleSelector: {}"),
		values:  "commonLabels: {release: kps}", need: "Prometheus selectors", status: Met,
	},
	"a Prometheus for its own namespace": {
		cluster: prometheus("monitoring", "serviceMonitorSelector: {}, ruleSelector: {}"), need: "Prometheus selectors", status: Warning,
	},
	"a Prometheus in another namespace": {
		cluster: prometheus("observe", everyNamespace+"serviceMonitorSelector: {}, ruleSelector: {}"),
		values:  "networkPolicy: {metrics: []}", need: "Prometheus access", status: Unmet,
		fitted: "networkPolicy: {metrics: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: observe}}}]}",
	},

	"a namespace of a mesh": {
		cluster: "namespaces: {items: [{metadata: {name: vectors, annotations: {linkerd.io/inject: enabled}}}]}",
		need:    "service mesh", status: Unmet, fitted: "mesh: {provider: linkerd}",
	},
	"out of the mesh": {
		cluster: "namespaces: {items: [{metadata: {name: vectors, labels: {istio-injection: enabled}}}]}",
		values:  "commonLabels: {sidecar.istio.io/inject: 'false'}", need: "service mesh", status: Met,
	},
	"a mesh that is missing":     {values: "mesh: {provider: istio}", need: "service mesh", status: Unmet},
	"EKS without its controller": {cluster: "groups: []", need: "load balancer", status: Unmet, fitted: "loadBalancer: {enabled: false}", turnsOff: "the load balancer"},
	"no controller":              {cluster: noDriver, need: "load balancer", status: Unmet, fitted: "loadBalancer: {enabled: false}", turnsOff: "the load balancer"},
	"another cloud":              {cluster: noDriver + nodes(node("a", "providerID: 'other://1'")), need: "load balancer", status: Unknown},
	"another controller": {
		cluster: noDriver + "services: {items: [{status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}}]}", need: "load balancer", status: Warning,
	},
	"no cert-manager": {values: "tls: {issuer: certManager}", need: "other APIs", status: Unmet},

	"IPv6":                 {cluster: apiServerOn("IPv6"), need: "IP family", status: Unmet, fitted: "service: {ipFamilies: [IPv6]}"},
	"IPv6 with dual stack": {cluster: apiServerOn("IPv6"), values: "service: {ipFamilyPolicy: PreferDualStack}", need: "IP family"},
	"IPv4 before IPv6":     {cluster: apiServerOn("IPv4, IPv6"), need: "IP family"},

	"no admission policies": {
		cluster: denying("create", "admissionregistration.k8s.io", "validatingadmissionpolicies", ""),
		need:    "admission policies", status: Unmet, fitted: "guard: {enabled: false}", turnsOff: "the guard",
	},
	"no parameters of policies": {
		cluster: denying("get", "apps", "statefulsets", ""), values: "recovery: {deleteClaims: true}", need: "admission policies", status: Unmet,
		fitted: "{guard: {enabled: false}, recovery: {deleteClaims: false, replaceLostNodes: false}}", turnsOff: "the replacement of peers",
	},
	"no new class": {
		cluster: denying("create", "storage.k8s.io", "storageclasses", ""), need: "class permissions", status: Unmet, fitted: "storageClass: {create: false}",
	},
	"another class in its place": {
		cluster: denying("create", "storage.k8s.io", "storageclasses", "") + localPath, need: "storage class", status: Unmet,
		fitted: "persistence: {data: {storageClass: local}, snapshots: {storageClass: local}}", turnsOff: "encrypted volumes",
	},
	"no new class where one exists": {
		cluster: denying("create", "storage.k8s.io", "storageclasses", "") + "classes: {items: [{metadata: {name: qdrant-fast}, provisioner: ebs.csi.aws.com}]}",
		values:  "storageClass: {parameters: null}", need: "class permissions",
	},
	"no snapshots to grant": {
		cluster: denying("create", snapshotGroup, "volumesnapshots", "vectors"),
		need:    "snapshot permissions", status: Unmet, fitted: "volumeSnapshots: {enabled: false}", turnsOff: "snapshots",
	},
	"snapshots for somebody who may escalate": {
		cluster: "denied: [{verb: create, group: snapshot.storage.k8s.io, resource: volumesnapshots, namespace: vectors}]", need: "snapshot permissions",
	},
	"no new snapshot class": {
		cluster: denying("create", snapshotGroup, "volumesnapshotclasses", ""), values: "volumeSnapshots: {createClass: true}",
		need: "snapshot permissions", status: Unmet, fitted: "volumeSnapshots: {createClass: false}",
	},
	"no rules": {
		cluster: denying("get", monitoringGroup, "prometheusrules", "vectors"),
		need:    "monitor permissions", status: Unmet, fitted: "metrics: {prometheusRule: {enabled: false}}", turnsOff: "alerts",
	},
	"no nodes to grant": {
		cluster: denying("get", "", "nodes", ""), values: "rebalance: {readNodeZones: true}",
		need: "node permissions", status: Unmet, fitted: "rebalance: {readNodeZones: false}", turnsOff: "zones",
	},
	"no roles":           {cluster: denying("create", rbacGroup, "roles", "vectors"), need: "permissions", status: Unmet},
	"no events to grant": {cluster: denying("create", "", "events", "vectors"), need: "permissions", status: Unmet},
	"no new namespace":   {cluster: denying("create", "", "namespaces", ""), need: "permissions", status: Unmet},
	"no Secret for a token": {
		cluster: denying("create", "", "secrets", "shop"), values: "auth: {tokens: {shop: {namespace: shop}}}", need: "permissions", status: Unmet,
	},
	"no lookup of an external autoscaler": {
		cluster: denying("list", "autoscaling", "horizontalpodautoscalers", "vectors"), values: "{autoscaling: {enabled: false}, replicas: null}",
		need: "permissions", status: Unmet,
	},
	"a permission that is not used": {cluster: denying("create", "networking.k8s.io", "ingresses", "vectors"), need: "permissions", status: Met},
	"objects of any kind":           {values: "extraObjects: [{kind: Other}]", need: "permissions", status: Unknown},
}

func TestFindings(t *testing.T) {
	t.Parallel()
	for name, c := range findings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, byNeed := check(t, hardened(t, c.values), clusterWith(t, c.cluster))
			got := byNeed[c.need]
			assert.Equal(t, c.status, got.Status, got.Detail)
			assert.Equal(t, parse[Values](t, c.fitted).Leaves(), got.Values.Leaves())
			assert.Contains(t, got.TurnsOff, c.turnsOff)
			assert.Equal(t, c.turnsOff == "", got.TurnsOff == "")
			if got.blocks() {
				assert.NotEmpty(t, got.Remedy)
			}
		})
	}
}

func TestTheValuesFileMeetsWhatItCanAndHidesNoProtection(t *testing.T) {
	t.Parallel()
	for name, c := range findings {
		values, cluster := hardened(t, c.values), clusterWith(t, c.cluster)
		report, _ := check(t, values, cluster)
		file, err := report.ValuesFile()
		require.NoError(t, err)
		fitted := parse[Values](t, file)
		for _, section := range []string{"auth", "tls"} {
			assert.NotContains(t, fitted, section, name)
		}
		assert.NotContains(t, fitted.Leaves(), "networkPolicy.enabled", name)
		if c.turnsOff != "" {
			assert.Regexp(t, "# WARNING: this file turns off .*"+c.turnsOff, file, name)
		}
		for _, f := range report.Findings {
			assert.True(t, !disablesSomething(f.Values) || f.TurnsOff != "", "%s: %s has no warning", name, f.Need)
		}
		_, lowersMemory := fitted.Leaves()["resources.limits.memory"]
		assert.Equal(t, lowersMemory, strings.Contains(file, "# WARNING: this file lowers the memory"), name)
		assert.Equal(t, lowersMemory, strings.Contains(report.Text(), "That lowers the memory"), name)
		if c.fitted == "" {
			continue
		}
		assert.Contains(t, file, "\n# "+c.need+": ", name)
		_, again := check(t, helmvalues.Merge(values, fitted), cluster)
		assert.Nil(t, again[c.need].Values, name)
	}
}

func disablesSomething(values Values) bool {
	for path, value := range values.Leaves() {
		if strings.HasSuffix(path, ".enabled") && value == "false" {
			return true
		}
	}
	return false
}

func TestWhatTheUserCannotSeeIsUnknown(t *testing.T) {
	t.Parallel()
	forbidden, cluster := errors.New("forbidden"), clusterWith(t, "")
	cluster.Namespaces.Err, cluster.Nodes.Err, cluster.Services.Err, cluster.Drivers.Err = forbidden, forbidden, forbidden, forbidden
	cluster.Classes.Err, cluster.SnapshotClasses.Err, cluster.Prometheuses.Err = forbidden, forbidden, forbidden
	cluster.Nodes.Items, cluster.Drivers.Items, cluster.Prometheuses.Items = nil, nil, nil
	report, byNeed := check(t, hardened(t, ""), cluster)
	for _, need := range []string{"nodes", "zones", "CSI driver", "storage class", "volume snapshots", "Prometheus selectors", "IP family", "service mesh", "load balancer"} {
		assert.Equal(t, Unknown, byNeed[need].Status, need)
	}
	assert.True(t, report.Passed())
}

func TestWithoutMetricsServerTheNumberOfPeersStays(t *testing.T) {
	t.Parallel()
	cluster := clusterWith(t, "groups: []")
	cluster.MetricsErr = errors.New("not found")
	report, byNeed := check(t, hardened(t, "{autoscaling: {minReplicas: 5}, podAntiAffinity: soft}"), cluster)
	assert.Contains(t, report.Warnings(), "WARNING: this file turns off the autoscaler, so the number of peers stays fixed.")
	assert.Equal(t, map[string]string{"autoscaling.enabled": "false", "replicas": "5"}, byNeed["metrics-server"].Values.Leaves())
}

func TestTheDefaultsAreThoseOfTheChart(t *testing.T) {
	t.Parallel()
	ofChart, err := ReadValues(root + "charts/qdrant/values.yaml")
	require.NoError(t, err)
	want, err := ofChart.Settings()
	require.NoError(t, err)
	got, err := Values{}.Settings()
	require.NoError(t, err)
	leaves := func(s Settings) map[string]string {
		text, err := yaml.Marshal(s)
		require.NoError(t, err)
		set := Values(withoutNulls(parse[Values](t, string(text)))).Leaves()
		delete(set, "Tolerations") // It is an empty list in one, and null in the other.
		return set
	}
	assert.Equal(t, leaves(want), leaves(got))

	about, err := os.ReadFile(root + "charts/qdrant/Chart.yaml")
	require.NoError(t, err)
	assert.Contains(t, string(about), `kubeVersion: ">= `+oldestKubernetes+`.0-0"`)
}

func TestACPUTargetBeyondTheNodes(t *testing.T) {
	t.Parallel()
	cluster := clusterWith(t, "")
	_, byNeed := check(t, hardened(t, ""), cluster)
	assert.NotContains(t, byNeed, "CPU target")
	for _, node := range cluster.Nodes.Items {
		cpu := node.Status.Allocatable.Cpu()
		cpu.Set(2)
		node.Status.Allocatable["cpu"] = *cpu
	}
	_, byNeed = check(t, hardened(t, ""), cluster)
	assert.Equal(t, Warning, byNeed["CPU target"].Status)
}
