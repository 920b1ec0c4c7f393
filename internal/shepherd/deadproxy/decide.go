// Package deadproxy evicts a proxy whose node is dead. Kubernetes would keep it in its Service for about 50 seconds, and half of
// the new connections of clients would hang on it.
package deadproxy

import (
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/silence"
)

const (
	deadAfter = 3 * time.Second
	// evictEvery bounds the harm if it is tend's own network that fails in part.
	evictEvery = 5 * time.Minute
)

func inService(pod kube.Pod) bool { return pod.Ready && !pod.Deleting && pod.IP != "" }

// proxy is a pod that is in its Service.
type proxy struct {
	pod   kube.Pod
	count silence.Count
	// hasAccepted shows that the network policies admit the probe.
	hasAccepted bool
}

// chooseDead returns a proxy that has dropped its probes while another one has accepted all. If none has, tend itself may be
// cut off.
func chooseDead(proxies []*proxy) (kube.Pod, bool) {
	witnessed := slices.ContainsFunc(proxies, func(p *proxy) bool { return p.count.Accepting() >= deadAfter })
	dead := slices.IndexFunc(proxies, func(p *proxy) bool { return p.hasAccepted && p.count.Silent() >= deadAfter })
	if !witnessed || dead < 0 {
		return kube.Pod{}, false
	}
	return proxies[dead].pod, true
}

// mayEvict takes the value of protocol.KeyProxyEvicted.
func mayEvict(set kube.StatefulSet, lastEviction string, now time.Time) bool {
	last, _ := time.Parse(time.RFC3339, lastEviction) // any other text is none
	return !set.Paused && now.Sub(last).Abs() >= evictEvery
}
