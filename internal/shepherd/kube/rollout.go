package kube

// Outdated reports whether a pod would come back with another revision if it were deleted.
func (s StatefulSet) Outdated(pod Pod) bool {
	known := s.Revision != "" && pod.Revision != ""
	updated := pod.Ordinal >= s.Partition && pod.Ordinal < s.Replicas
	return known && updated && pod.Revision != s.Revision
}

// ReplacesFirst reports whether tend replaces a pod ahead of the rollout, because it crashes on an old revision. Kubernetes
// begins with the highest ordinal, whose stop would wait for the crashing pod.
func (s StatefulSet) ReplacesFirst(pod Pod) bool {
	return s.Outdated(pod) && pod.CrashLoops() && !s.OnDelete && !s.Paused
}

// CrashLoops reports whether the server has ended more than once, and is not ready. One that runs out of memory while it
// loads its collections is running most of the time.
func (p Pod) CrashLoops() bool {
	ends := p.Restarts
	if p.Crashing {
		ends++
	}
	return !p.Ready && ends > 1
}
