package preflight

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/version"
	podresources "k8s.io/component-helpers/resource"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"
)

// oldestKubernetes is the kubeVersion of the chart.
const oldestKubernetes = "1.30"

func checkVersion(_ Settings, c Cluster) *Finding {
	running, err := version.ParseGeneric(c.Version)
	if err != nil {
		return finding(Unknown, "the API server reports the version %q", c.Version)
	}
	if running.LessThan(version.MustParseGeneric(oldestKubernetes)) {
		return finding(Unmet, "%s is older than %s", c.Version, oldestKubernetes).remedy("upgrade the cluster")
	}
	return finding(Met, "%s", c.Version)
}

// amount has CPU in thousandths, and memory in bytes.
type amount struct{ cpu, memory int64 }

var (
	// besidePeer is each peer's share of the requests of the sidecars, tend and the proxy.
	besidePeer = amount{cpu: 100, memory: 256 << 20}
	// smallestPeer is the least to which requests are lowered.
	smallestPeer = amount{cpu: 100, memory: 512 << 20}
)

func amountOf(list corev1.ResourceList) amount {
	return amount{list.Cpu().MilliValue(), list.Memory().Value()}
}

func (a amount) cpuText() string {
	return resource.NewMilliQuantity(a.cpu, resource.DecimalSI).String()
}

func (a amount) memoryText() string {
	return resource.NewQuantity(a.memory, resource.BinarySI).String()
}

func (a amount) String() string { return fmt.Sprintf("%s CPU and %s", a.cpuText(), a.memoryText()) }

// host is a node that may run a peer.
type host struct {
	labels     map[string]string
	size, free amount
}

func (h host) room(peer amount) int {
	byCPU := h.free.cpu / (peer.cpu + besidePeer.cpu)
	byMemory := h.free.memory / (peer.memory + besidePeer.memory)
	return int(max(0, min(byCPU, byMemory)))
}

func hosts(s Settings, c Cluster) []host {
	used := requested(c)
	var all []host
	for _, node := range c.Nodes.Items {
		if !accepts(node, s) {
			continue
		}
		size := amountOf(node.Status.Allocatable)
		free := amount{size.cpu - used[node.Name].cpu, size.memory - used[node.Name].memory}
		all = append(all, host{node.Labels, size, free})
	}
	return all
}

// requested sums the requests on each node. The pods of the release do not count, because an upgrade replaces them.
func requested(c Cluster) map[string]amount {
	used := map[string]amount{}
	for _, pod := range c.Pods.Items {
		ended := pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
		own := pod.Namespace == c.Namespace && pod.Labels["app.kubernetes.io/instance"] == c.Release
		if ended || own {
			continue
		}
		requests := amountOf(podresources.PodRequests(&pod, podresources.PodResourcesOptions{}))
		before := used[pod.Spec.NodeName]
		used[pod.Spec.NodeName] = amount{before.cpu + requests.cpu, before.memory + requests.memory}
	}
	return used
}

// accepts needs no look at the node's conditions: one that is not ready has a taint.
func accepts(node corev1.Node, s Settings) bool {
	repels := func(taint *corev1.Taint) bool { return taint.Effect != corev1.TaintEffectPreferNoSchedule }
	_, repelled := scheduling.FindMatchingUntoleratedTaint(klog.Background(), node.Spec.Taints, s.Tolerations, repels, true)
	// The scheduler also takes an invalid term for one that does not match.
	selected, _ := nodeaffinity.NewRequiredNodeAffinity(s.NodeSelector, &s.Affinity).Match(&node)
	return selected && !repelled && !node.Spec.Unschedulable
}

// room returns how many peers fit.
func room(hosts []host, peer amount, onePerNode bool) int {
	sum := 0
	for _, h := range hosts {
		fitting := h.room(peer)
		if onePerNode {
			fitting = min(fitting, 1)
		}
		sum += fitting
	}
	return sum
}

// choosesNodes reports whether an autoscaler picks the size of a new node for a pending pod. The cluster autoscaler only
// adds copies of the nodes of a pool.
func (c Cluster) choosesNodes() bool { return c.serves("karpenter.sh") || c.isAutopilot() }

// emptied returns the cluster with only the pods that each new node gets too.
func (c Cluster) emptied() Cluster {
	c.Pods.Items = slices.DeleteFunc(slices.Clone(c.Pods.Items), func(pod corev1.Pod) bool {
		owner := metav1.GetControllerOf(&pod)
		return owner == nil || owner.Kind != "DaemonSet" && owner.Kind != "Node"
	})
	return c
}

func checkNodes(s Settings, c Cluster) *Finding {
	if c.Nodes.Err != nil {
		return finding(Unknown, "%v", c.Nodes.Err)
	}
	all, peers, peer := hosts(s, c), s.Peers(), amountOf(s.Resources.Requests)
	hard := s.PodAntiAffinity == "hard"
	fitting := room(all, peer, hard)
	detail := fmt.Sprintf("peers of %s: %d needed, room for %d; schedulable nodes: %d", peer, peers, fitting, len(all))
	switch {
	case fitting >= peers && c.Pods.Err != nil:
		return finding(Unknown, "%s, without the requests of other pods: %v", detail, c.Pods.Err)
	case fitting >= peers:
		return finding(Met, "%s", detail)
	case c.choosesNodes():
		return finding(Unknown, "%s; a node autoscaler may add the rest", detail)
	case c.ClusterAutoscaler:
		return checkEmptyNodes(s, hosts(s, c.emptied()), detail)
	}

	found := finding(Unmet, "%s", detail).remedy("add nodes")
	share := hard && len(all) < peers
	smaller, fits := shrink(peer, func(peer amount) bool { return room(all, peer, hard && !share) >= peers })
	if !fits {
		return found
	}
	if share {
		found.set("podAntiAffinity", "soft").turnsOff("a separate node for each peer")
	}
	return useSmallerPeer(found, s, all, smaller)
}

// checkEmptyNodes asks whether the cluster autoscaler can make room.
func checkEmptyNodes(s Settings, empty []host, detail string) *Finding {
	fitsOnOne := func(peer amount) bool { return room(empty, peer, true) > 0 }
	peer := amountOf(s.Resources.Requests)
	if len(empty) == 0 || fitsOnOne(peer) {
		return finding(Unknown, "%s; the cluster autoscaler may add the rest", detail)
	}
	found := finding(Unmet, "%s; a peer fits on no empty node, and the cluster autoscaler only adds copies", detail).
		remedy("add a pool of larger nodes; one that is at size zero does not show here, so start one of its nodes")
	smaller, fits := shrink(peer, fitsOnOne)
	if !fits {
		return found
	}
	return useSmallerPeer(found, s, empty, smaller)
}

func useSmallerPeer(found *Finding, s Settings, all []host, smaller amount) *Finding {
	peer := amountOf(s.Resources.Requests)
	if smaller.cpu != peer.cpu {
		found.set("resources.requests.cpu", smaller.cpuText())
	}
	if target, changed := fittedCPUTarget(s, all, smaller); changed {
		found.set("autoscaling.targetCPUUtilizationPercentage", target)
	}
	if smaller.memory != peer.memory {
		found.set("resources.requests.memory", smaller.memoryText()).set("resources.limits.memory", smaller.memoryText())
		found.Lowers = fmt.Sprintf("the memory of each peer from %s to %s; a peer whose data needs more is OOM-killed",
			peer.memoryText(), smaller.memoryText())
	}
	return found
}

// fittedCPUTarget returns the target of the HorizontalPodAutoscaler for a smaller peer. It stands for as many cores as
// before, so that an index build stays below it, but for at most 70 % of the smallest node, so that searches reach it.
func fittedCPUTarget(s Settings, all []host, smaller amount) (percent int64, changed bool) {
	target := s.Autoscaling.TargetCPUUtilizationPercentage
	if !s.Autoscaling.Enabled || target == 0 || smaller.cpu == 0 {
		return 0, false
	}
	millicores := amountOf(s.Resources.Requests).cpu * target / 100
	for _, h := range all {
		if h.room(smaller) > 0 {
			millicores = min(millicores, h.size.cpu*70/100)
		}
	}
	percent = max(1, 100*millicores/smaller.cpu)
	return percent, percent != target
}

// checkCPUTarget reports a target of the HorizontalPodAutoscaler that needs more cores than a node has. The chart itself
// lowers one beyond the limit.
func checkCPUTarget(s Settings, c Cluster) *Finding {
	all, peer := hosts(s, c), amountOf(s.Resources.Requests)
	grows := amount{cpu: peer.cpu * s.Autoscaling.TargetCPUUtilizationPercentage * 11 / 1000} // a tenth above the target
	tooSmall := slices.ContainsFunc(all, func(h host) bool { return h.room(peer) > 0 && h.size.cpu <= grows.cpu })
	beyondLimit := !s.Resources.Limits.Cpu().IsZero() && amountOf(s.Resources.Limits).cpu <= grows.cpu
	target, changed := fittedCPUTarget(s, all, peer)
	if !tooSmall || beyondLimit || !changed {
		return nil
	}
	return finding(Warning, "the HorizontalPodAutoscaler adds pods only above %s CPU, which a node does not have", grows.cpuText()).
		set("autoscaling.targetCPUUtilizationPercentage", target)
}

// shrink halves the requests until they fit. It keeps as much memory as it can, which decides how much data a peer holds.
func shrink(peer amount, fits func(amount) bool) (amount, bool) {
	for _, memory := range halves(peer.memory, smallestPeer.memory, 1<<20) {
		for _, cpu := range halves(peer.cpu, smallestPeer.cpu, 1) {
			if fits(amount{cpu, memory}) {
				return amount{cpu, memory}, true
			}
		}
	}
	return peer, false
}

// halves returns a number and its halves down to the least, each half rounded down to the unit.
func halves(number, least, unit int64) []int64 {
	all := []int64{number}
	for number/2 >= least {
		number = number / 2 / unit * unit
		all = append(all, number)
	}
	return all
}

func checkZones(s Settings, c Cluster) *Finding {
	if s.ZoneSpread.Mode == "none" || s.Peers() < 2 {
		return nil
	}
	if c.Nodes.Err != nil {
		return finding(Unknown, "%v", c.Nodes.Err)
	}
	if c.isAutopilot() && s.ZoneSpread.Mode != "hard" {
		return finding(Warning, "GKE Autopilot adds nodes in other zones only for a required spread").set("zoneSpread.mode", "hard")
	}
	zones := zonesWithRoom(s, c)
	detail := fmt.Sprintf("zones with room for a peer: %d", len(zones))
	switch {
	case len(zones) >= 3:
		return finding(Met, "%s", detail)
	case c.ClusterAutoscaler || c.choosesNodes():
		return finding(Unknown, "%s; a node autoscaler may add nodes in others", detail)
	case len(zones) == 0 && s.ZoneSpread.Mode == "hard":
		return finding(Unmet, "%s", detail).remedy("label the nodes with %s", s.ZoneSpread.TopologyKey).
			set("zoneSpread.mode", "soft").turnsOff("the required spread over zones")
	}
	return finding(Warning, "%s; with fewer than three, the loss of a zone can take the majority of the peers", detail)
}

func zonesWithRoom(s Settings, c Cluster) []string {
	var zones []string
	for _, h := range hosts(s, c) {
		zone := h.labels[s.ZoneSpread.TopologyKey]
		hasRoom := h.room(amountOf(s.Resources.Requests)) > 0
		if zone != "" && hasRoom && !slices.Contains(zones, zone) {
			zones = append(zones, zone)
		}
	}
	return zones
}
