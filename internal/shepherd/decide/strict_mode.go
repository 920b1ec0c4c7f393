package decide

import (
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// unsafeTimeouts reports the collections whose strict mode refuses the timeout with which peers forward writes.
func unsafeTimeouts(p topology.ClusterState, peerTimeout time.Duration) []Note {
	floor := int(peerTimeout.Seconds())
	var names []string
	for _, c := range p.Collections {
		if c.MaxTimeout > 0 && c.MaxTimeout < floor {
			names = append(names, c.Name)
		}
	}
	if len(names) == 0 || p.Size() < 2 {
		return nil
	}
	text := fmt.Sprintf("the peers refuse each other's writes to the collections %s, and their replicas can differ although they are Active: "+
		"raise strict_mode_config.max_timeout to %d, and run shepherd compare", FirstNames(names, MostNames), floor)
	return []Note{{Reason: UnsafeTimeout, Subject: "max_timeout", Text: text, Warning: true, Count: len(names)}}
}
