package preflight

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
)

// defaults are those of the chart for the keys of Settings. A test compares them with values.yaml.
const defaults = `
replicas: 3
autoscaling: {minReplicas: 3, maxReplicas: 10, targetCPUUtilizationPercentage: 70}
resources: {requests: {cpu: 500m, memory: 1Gi}, limits: {memory: 4Gi}}
podAntiAffinity: soft
zoneSpread: {mode: soft, topologyKey: topology.kubernetes.io/zone}
persistence: {data: {size: 10Gi}, snapshots: {enabled: true, size: 10Gi}, audit: {size: 10Gi}, growth: {enabled: true}}
storageClass: {name: qdrant-fast, provisioner: ebs.csi.aws.com, allowVolumeExpansion: true}
networkPolicy:
  enabled: true
  metrics: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
backup: {store: {provider: s3}, verify: {size: 50Gi}}
service: {ipFamilies: []}
extraObjects: []
tls: {issuer: secret}
auth: {keys: {apiKey: api-key, readOnlyApiKey: read-only-api-key}}
`

type toggle struct{ Enabled bool }

type volume struct {
	Enabled bool
	// StorageClass is nil for the default class, and empty for volumes that were created manually.
	StorageClass *string
	Size         resource.Quantity
}

type monitor struct {
	Enabled bool
	Labels  map[string]string
}

// Settings are the values on which the needs of a release depend. Each field has the name of its key.
type Settings struct {
	NameOverride, FullnameOverride          string
	CommonLabels, PodLabels, PodAnnotations map[string]string

	Replicas int
	// replicasAreNull leaves the number of pods to an external autoscaler.
	replicasAreNull bool
	Autoscaling     struct {
		Enabled, External              bool
		MinReplicas, MaxReplicas       int
		TargetCPUUtilizationPercentage int64
	}
	Resources                     struct{ Requests, Limits corev1.ResourceList }
	PodAntiAffinity               string
	ZoneSpread                    struct{ Mode, TopologyKey string }
	NodeSelector                  map[string]string
	Affinity                      corev1.Affinity
	Tolerations                   []corev1.Toleration
	TerminationGracePeriodSeconds int

	Persistence struct {
		Data, Snapshots, Audit volume
		Growth                 toggle
	}
	StorageClass struct {
		Create, AllowVolumeExpansion bool
		Name, Provisioner            string
		Parameters                   map[string]string
	}
	VolumeSnapshots struct {
		Enabled, CreateClass bool
		ClassName            string
	}
	Backup struct {
		Enabled bool
		Verify  struct {
			Enabled      bool
			Namespace    string
			StorageClass string
			Size         resource.Quantity
		}
		Store struct {
			Provider      string
			CloudIdentity bool
		}
	}

	Shepherd, Guard, Proxy toggle
	NodeFailure            toggle
	Rebalance              struct{ ReadNodeZones bool }
	Recovery               struct{ DeleteClaims, ReplaceLostNodes bool }
	Metrics                struct{ ServiceMonitor, PodMonitor, PrometheusRule monitor }

	Service struct {
		IPFamilyPolicy string
		IPFamilies     []string
	}
	Mesh         struct{ Provider string }
	LoadBalancer struct {
		Enabled     bool
		Class       string
		Annotations map[string]string
	}
	Ingress struct {
		Enabled bool
		GRPC    toggle
	}
	Gateway       struct{ HTTPRoute, GRPCRoute, BackendTLSPolicy toggle }
	NetworkPolicy struct {
		Enabled bool
		Metrics []networkingv1.NetworkPolicyPeer
	}

	TLS  struct{ Mode, Issuer string }
	Auth struct {
		ExistingSecret string
		Generate       bool
		Keys           struct{ APIKey, ReadOnlyAPIKey string }
		Tokens         map[string]struct{ Namespace string }
	}

	ExtraObjects []any
}

// Settings returns the values with the defaults of the chart.
func (v Values) Settings() (Settings, error) {
	var base Values
	if err := yaml.Unmarshal([]byte(defaults), &base); err != nil {
		return Settings{}, fmt.Errorf("reading the defaults: %w", err)
	}
	text, err := json.Marshal(helmvalues.Merge(base, withoutEmptyTexts(withoutNulls(v), base)))
	if err != nil {
		return Settings{}, fmt.Errorf("reading the values: %w", err)
	}
	var settings Settings
	if err := json.Unmarshal(text, &settings); err != nil {
		return Settings{}, fmt.Errorf("reading the values: %w; helm lint names the key", err)
	}
	replicas, hasReplicas := v["replicas"]
	settings.replicasAreNull = hasReplicas && replicas == nil
	return settings, nil
}

// Name is the value of the label app.
func (s Settings) Name() string { return cmp.Or(s.NameOverride, "qdrant") }

// Peers is the number of pods of a new release.
func (s Settings) Peers() int {
	if s.Autoscaling.Enabled && s.Replicas > 0 {
		return max(s.Autoscaling.MinReplicas, min(s.Autoscaling.MaxReplicas, s.Replicas))
	}
	return s.Replicas
}

func (s Settings) mostPeers() int {
	if s.Autoscaling.Enabled {
		return s.Autoscaling.MaxReplicas
	}
	return s.Replicas
}

// volumes returns those that have claims, by their key in persistence.
func (s Settings) volumes() map[string]volume {
	volumes := map[string]volume{"data": s.Persistence.Data}
	if s.Persistence.Snapshots.Enabled {
		volumes["snapshots"] = s.Persistence.Snapshots
	}
	if s.Persistence.Audit.Enabled {
		volumes["audit"] = s.Persistence.Audit
	}
	return volumes
}

func (s Settings) verifiesBackups() bool { return s.Backup.Enabled && s.Backup.Verify.Enabled }

// hasHookJobs is qdrant.keys.needed or qdrant.growth.needed of the chart.
func (s Settings) hasHookJobs() bool {
	issuesCertificates := s.TLS.Mode == "strict" && s.TLS.Issuer == "shepherd"
	grows := s.Shepherd.Enabled && s.Persistence.Growth.Enabled
	return s.Auth.Generate || issuesCertificates || grows
}

// tokenNamespaces returns those that tokens name for their Secrets.
func (s Settings) tokenNamespaces() []string {
	var namespaces []string
	for _, name := range sortedKeys(s.Auth.Tokens) {
		if namespace := s.Auth.Tokens[name].Namespace; namespace != "" {
			namespaces = append(namespaces, namespace)
		}
	}
	return namespaces
}

// ownsClass reports whether the StorageClass is an object of the release.
func (s Settings) ownsClass(c Cluster) bool {
	class, exists := c.class(s.StorageClass.Name)
	isOwn := class.Annotations["meta.helm.sh/release-name"] == c.Release && class.Annotations["meta.helm.sh/release-namespace"] == c.Namespace
	return s.StorageClass.Create && (!exists || isOwn)
}

// createsScratchClass is qdrant.storageClass.scratch of the chart.
func (s Settings) createsScratchClass(c Cluster) bool {
	return s.verifiesBackups() && s.ownsClass(c) && s.Backup.Verify.StorageClass == ""
}

func (s Settings) createsSnapshotClass() bool {
	return s.VolumeSnapshots.Enabled && s.VolumeSnapshots.CreateClass && s.VolumeSnapshots.ClassName == ""
}

// Storage describes what all claims of a new release request.
func (s Settings) Storage() string {
	var ofPeer, scratch int64
	for _, v := range s.volumes() {
		ofPeer += v.Size.Value()
	}
	if s.verifiesBackups() {
		scratch = s.Backup.Verify.Size.Value()
	}
	with := func(peers int) string {
		return fmt.Sprintf("%.0f GiB with %d pods", math.Ceil(float64(ofPeer*int64(peers)+scratch)/(1<<30)), peers)
	}
	if s.mostPeers() > s.Peers() {
		return with(s.Peers()) + ", and " + with(s.mostPeers())
	}
	return with(s.Peers())
}
