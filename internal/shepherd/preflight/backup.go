package preflight

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// checkBackupIdentity looks for what gives a pod its cloud identity. The roles of that identity are not in the cluster.
func checkBackupIdentity(s Settings, c Cluster) *Finding {
	if !s.Backup.Enabled || !s.Backup.Store.CloudIdentity {
		return nil
	}
	switch s.Backup.Store.Provider {
	case "azure":
		return checkAzureIdentity(c)
	case "gcs":
		return checkGoogleIdentity(c)
	}
	if cloud := c.cloud(); cloud == gke || cloud == aks {
		return finding(Warning, "the values ask for an identity of AWS, which %s does not provide by itself", cloud.name).
			remedy("for the cloud's own store, set backup.store.provider as %s shows", cloud.profile)
	}
	return nil
}

func checkAzureIdentity(c Cluster) *Finding {
	injects := func(webhook metav1.PartialObjectMetadata) bool {
		return strings.HasPrefix(webhook.Name, "azure-wi-webhook")
	}
	switch {
	case c.Webhooks.Err != nil:
		return finding(Unknown, "%v", c.Webhooks.Err)
	case slices.ContainsFunc(c.Webhooks.Items, injects):
		return finding(Met, "the webhook of Azure's workload identity is installed")
	}
	return finding(Unmet, "the webhook of Azure's workload identity is not installed").
		remedy("run az aks update with --enable-oidc-issuer and --enable-workload-identity, or use an account key")
}

func checkGoogleIdentity(c Cluster) *Finding {
	serves := func(node corev1.Node) bool { return node.Labels["iam.gke.io/gke-metadata-server-enabled"] == "true" }
	lacks := func(node corev1.Node) bool { return !serves(node) }
	switch {
	case c.Nodes.Err != nil:
		return finding(Unknown, "%v", c.Nodes.Err)
	case len(c.Nodes.Items) == 0:
		return finding(Unknown, "there is no node yet that could show GKE's metadata server")
	case !slices.ContainsFunc(c.Nodes.Items, lacks):
		return finding(Met, "every node runs GKE's metadata server")
	case c.cloud() == gke:
		return finding(Warning, "not every node shows GKE's metadata server, without which a pod has the identity of its node").
			remedy("unless this is Autopilot, update the cluster with --workload-pool, and its node pools with --workload-metadata=GKE_METADATA")
	}
	return finding(Unmet, "the cluster does not run on Google Cloud, so it has no metadata server").
		remedy("use an HMAC key, with backup.store.provider set to s3")
}
