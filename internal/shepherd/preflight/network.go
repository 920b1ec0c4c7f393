package preflight

import (
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
)

var meshGroups = map[string]string{"istio": "networking.istio.io", "linkerd": "policy.linkerd.io"}

// injectedMesh returns the mesh whose sidecar the pods get because of their namespace, or "".
func injectedMesh(s Settings, namespace corev1.Namespace) string {
	injection := namespace.Labels["istio-injection"]
	istio := injection == "enabled" || injection == "" && namespace.Labels["istio.io/rev"] != ""
	if istio && labels.Merge(s.CommonLabels, s.PodLabels)["sidecar.istio.io/inject"] != "false" {
		return "istio"
	}
	if namespace.Annotations["linkerd.io/inject"] == "enabled" && s.PodAnnotations["linkerd.io/inject"] != "disabled" {
		return "linkerd"
	}
	return ""
}

func checkMesh(s Settings, c Cluster) *Finding {
	namespace, _ := c.namespace(c.Namespace)
	provider, injected := s.Mesh.Provider, injectedMesh(s, namespace)
	switch {
	case injected != "" && injected != provider:
		return finding(Unmet, "the namespace injects the sidecar of %s, and the values do not expect it", injected).set("mesh.provider", injected)
	case provider == "" && c.Namespaces.Err != nil:
		return finding(Unknown, "%v", c.Namespaces.Err)
	case provider == "":
		return finding(Met, "the namespace injects no sidecar into these pods")
	case !c.serves(meshGroups[provider]):
		return finding(Unmet, "%s is not installed", provider).remedy("install it, or set mesh.provider to null")
	case namespace.Labels["pod-security.kubernetes.io/enforce"] == "restricted", namespace.Labels["pod-security.kubernetes.io/enforce"] == "baseline":
		return finding(Unknown, "%s is installed, but Pod Security refuses its init container unless it uses its CNI plugin", provider)
	}
	return finding(Met, "%s is installed", provider)
}

// checkIPFamily goes by the Service of the API server, which has the first family of the cluster. Probes use that one.
func checkIPFamily(s Settings, c Cluster) *Finding {
	dualStack := strings.HasSuffix(s.Service.IPFamilyPolicy, "DualStack")
	switch {
	case dualStack || len(s.Service.IPFamilies) > 0:
		return nil
	case c.Services.Err != nil:
		return finding(Unknown, "you may not list the Services; if the cluster has only IPv6, set service.ipFamilies to [IPv6]")
	case slices.ContainsFunc(c.Services.Items, isAPIServerOnIPv6):
		return finding(Unmet, "the cluster uses IPv6, and the pods would listen on IPv4 alone").set("service.ipFamilies", []any{"IPv6"})
	}
	return nil
}

func isAPIServerOnIPv6(service corev1.Service) bool {
	isAPIServer := service.Namespace == corev1.NamespaceDefault && service.Name == "kubernetes"
	return isAPIServer && slices.Index(service.Spec.IPFamilies, corev1.IPv6Protocol) == 0
}

func checkLoadBalancer(s Settings, c Cluster) *Finding {
	if !s.LoadBalancer.Enabled {
		return nil
	}
	missing := func(detail string) *Finding {
		return finding(Unmet, "%s", detail).set("loadBalancer.enabled", false).
			turnsOff("the load balancer, through which clients outside the cluster connect")
	}
	cloud := c.cloud()
	awsController := c.serves("elbv2.k8s.aws")
	awsType := s.LoadBalancer.Annotations["service.beta.kubernetes.io/aws-load-balancer-type"]
	switch {
	case cloud == eksAuto && s.LoadBalancer.Class == "" && !awsController:
		return finding(Warning, "%s has a load balancer class of its own, as in %s", cloud.name, cloud.profile).
			set("loadBalancer", cloud.values()["loadBalancer"])
	case cloud == eks && awsType == "external" && !awsController:
		return missing("the annotations ask for the AWS Load Balancer Controller, which is not installed").remedy("install it")
	case cloud.name != "":
		return finding(Met, "%s provides it", cloud.name)
	case c.serves("metallb.io") || slices.ContainsFunc(c.Services.Items, hasAddress):
		return finding(Warning, "the cluster has a controller, but the profiles have no annotation that makes its load balancers internal").
			remedy("check loadBalancer.annotations and loadBalancer.sourceRanges")
	case c.Services.Err != nil || c.Nodes.Err != nil || slices.ContainsFunc(c.Nodes.Items, hasCloudProvider):
		return finding(Unknown, "no Service shows a controller; if there is one, check that loadBalancer.annotations make it internal")
	}
	return missing("there is no sign of a controller").remedy("install one, such as MetalLB")
}

func hasAddress(service corev1.Service) bool { return len(service.Status.LoadBalancer.Ingress) > 0 }

func hasCloudProvider(node corev1.Node) bool {
	return node.Spec.ProviderID != "" && !strings.HasPrefix(node.Spec.ProviderID, "kind://")
}

// policySwitches turn on the enforcement of network policies, which a new cluster of these clouds lacks.
var policySwitches = map[cloud]string{
	eks:     "set enableNetworkPolicy in the configuration of the add-on vpc-cni",
	eksAuto: "set enable-network-policy-controller in the ConfigMap amazon-vpc-cni of kube-system, unless you have",
	gke:     "create the cluster with --enable-dataplane-v2, or update it with --enable-network-policy",
	aks:     "create or update the cluster with --network-dataplane cilium or --network-policy",
}

var policyAgents = regexp.MustCompile(`^(anetd|azure-npm|calico-node|cilium)-`)

func enforcesPolicies(pod corev1.Pod) bool {
	ofVPCPlugin := func(container corev1.Container) bool {
		return slices.Contains(container.Args, "--enable-network-policy=true")
	}
	return policyAgents.MatchString(pod.Name) || slices.ContainsFunc(pod.Spec.Containers, ofVPCPlugin)
}

func checkPolicies(s Settings, c Cluster) *Finding {
	cloud := c.cloud()
	switch {
	case !s.NetworkPolicy.Enabled:
		return nil
	case c.isAutopilot() || slices.ContainsFunc(c.Pods.Items, enforcesPolicies):
		return finding(Met, "the network plugin has an agent that enforces them")
	case policySwitches[cloud] != "":
		return finding(Warning, "%s ignores them by default, and no pod shows an agent; without one, every pod reaches the servers", cloud.name).
			remedy("%s", policySwitches[cloud])
	}
	return finding(Unknown, "no API shows whether the network plugin enforces them; if it does not, every pod reaches the servers")
}

func checkAPIs(s Settings, c Cluster) *Finding {
	var needed, missing []string
	if s.TLS.Issuer == "certManager" {
		needed = append(needed, "cert-manager.io")
	}
	if s.Gateway.HTTPRoute.Enabled || s.Gateway.GRPCRoute.Enabled {
		needed = append(needed, "gateway.networking.k8s.io")
	}
	for _, group := range needed {
		if !c.serves(group) {
			missing = append(missing, group)
		}
	}
	switch {
	case len(needed) == 0:
		return nil
	case len(missing) > 0:
		return finding(Unmet, "the cluster lacks %s", strings.Join(missing, " and ")).remedy("install the project that defines the API")
	}
	return finding(Met, "the cluster has %s", strings.Join(needed, " and "))
}
