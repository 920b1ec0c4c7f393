package decide

import (
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// StateEmptied is the reason of the Event about a ConfigMap that has lost what tend had written.
const StateEmptied = "StateEmptied"

// EmptiedState returns the text of that Event, or "". tend writes the ConfigMap before it marks the first claim. Its other
// features may have written their keys again already.
func (f Snapshot) EmptiedState() string {
	written := f.State[protocol.KeyDecision] != "" || f.State[protocol.KeyMinReplicas] != ""
	if written || f.NoState != "" || !slices.ContainsFunc(f.Claims, kube.Claim.Marked) {
		return ""
	}
	return "the state of tend is empty, although the claims belong to a cluster. Unless you have just installed the release over " +
		"existing claims, its objects were replaced, as by helm upgrade --force, Argo CD's Replace=true or Flux's force. " +
		"That also revokes the tokens and ends a pause: see docs/operations/helm.md#never-replace-the-objects"
}
