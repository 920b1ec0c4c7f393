package topology

import (
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// WithMinReplicas returns the state in which every shard should have at least so many replicas. The settings of the
// collections stay as they are on the servers, because a change during an optimization can undo updates and deletes.
func (p ClusterState) WithMinReplicas(least int) ClusterState {
	p.Collections = slices.Clone(p.Collections)
	for i := range p.Collections {
		c := &p.Collections[i]
		if strings.HasPrefix(c.Name, marks.SmokePrefix) {
			continue
		}
		c.MinReplicas = least
		c.Raised = max(0, least-c.ReplicationFactor)
		c.ReplicationFactor = max(c.ReplicationFactor, least)
	}
	return p
}
