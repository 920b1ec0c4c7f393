package preflight

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/values"
)

// cloud is a kind of cluster that has a profile.
type cloud struct {
	name, profile string
	// driver provides its block storage, and inTree is the provisioner that Kubernetes translates to that driver.
	driver, inTree string
	// providerID begins that field of its nodes.
	providerID string
}

var (
	eksAuto = cloud{name: "EKS Auto Mode", profile: "values-eks-auto.yaml", driver: "ebs.csi.eks.amazonaws.com"}
	eks     = cloud{"EKS", "values-prod.yaml", "ebs.csi.aws.com", "kubernetes.io/aws-ebs", "aws://"}
	gke     = cloud{"GKE", "values-gke.yaml", "pd.csi.storage.gke.io", "kubernetes.io/gce-pd", "gce://"}
	aks     = cloud{"AKS", "values-aks.yaml", "disk.csi.azure.com", "kubernetes.io/azure-disk", "azure://"}
	clouds  = []cloud{eksAuto, eks, gke, aks}
)

// cloud returns the zero value for any other cluster.
func (c Cluster) cloud() cloud {
	for _, candidate := range clouds {
		if c.hasDriver(candidate.driver) || c.hasProvider(candidate.providerID) {
			return candidate
		}
	}
	return cloud{}
}

// isAutopilot goes by the nodes, because GKE Standard has the API group auto.gke.io too.
func (c Cluster) isAutopilot() bool {
	if c.cloud() != gke || c.Nodes.Err != nil {
		return false
	}
	return !slices.ContainsFunc(c.Nodes.Items, func(node corev1.Node) bool { return !strings.HasPrefix(node.Name, "gk3-") })
}

func (c Cluster) hasDriver(name string) bool {
	return slices.ContainsFunc(c.Drivers.Items, func(driver storagev1.CSIDriver) bool { return driver.Name == name })
}

func (c Cluster) hasProvider(prefix string) bool {
	provided := func(node corev1.Node) bool { return strings.HasPrefix(node.Spec.ProviderID, prefix) }
	return prefix != "" && slices.ContainsFunc(c.Nodes.Items, provided)
}

// values returns the profile. It is part of the binary, so an error is one of the build.
func (c cloud) values() Values {
	text, err := values.Clouds.ReadFile(c.profile)
	if err != nil {
		panic(err)
	}
	var profile Values
	if err := yaml.Unmarshal(text, &profile); err != nil {
		panic(fmt.Errorf("reading %s: %w", c.profile, err))
	}
	return profile
}

// defaultGracePeriod is the shortest that the chart chooses with shepherd.
const defaultGracePeriod = 5400

// podsOfTheProfiles is the number of pods for which the waits of the clouds' profiles fit into their grace period.
const podsOfTheProfiles = 12

func checkNodeUpgrades(s Settings, c Cluster) *Finding {
	cloud := c.cloud()
	if cloud.profile == "" || !s.Shepherd.Enabled {
		return nil
	}
	profile := cloud.values()
	if c.isAutopilot() {
		cloud.name = "GKE Autopilot"
		profile = Values{"terminationGracePeriodSeconds": 600.0, "rollout": map[string]any{"maxWait": "170s", "permitFor": "30s"}}
	}
	limit, limited := profile["terminationGracePeriodSeconds"].(float64)
	if !limited {
		return nil
	}
	grace := s.TerminationGracePeriodSeconds
	if grace == 0 {
		grace = defaultGracePeriod
	}
	if grace <= int(limit) {
		return finding(Met, "the grace period of %d s fits into a node upgrade of %s", grace, cloud.name)
	}
	found := finding(Warning, "a node upgrade of %s does not wait for the grace period of %d s", cloud.name, grace)
	if s.mostPeers() > podsOfTheProfiles {
		return found.remedy("lower rollout.maxWait and rollout.permitFor until terminationGracePeriodSeconds can be %d", int(limit))
	}
	return found.set("terminationGracePeriodSeconds", limit).set("rollout", profile["rollout"])
}
