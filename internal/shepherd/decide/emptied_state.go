package decide

import (
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// StateEmptied is the reason of the Event about a ConfigMap that has lost what tend had written.
const StateEmptied = "StateEmptied"

// EmptiedState returns the text of that Event, or "". Other features of tend may have written their keys again already.
func (f Snapshot) EmptiedState() string {
	written := f.State[protocol.KeyDecision] != "" || f.State[protocol.KeyMinReplicas] != ""
	// A pod writes its peer id itself, also before tend's first round. Only tend writes the version.
	tendHasRun := slices.ContainsFunc(f.Claims, func(claim kube.Claim) bool { return claim.Version.Known() })
	if written || f.NoState != "" || !tendHasRun {
		return ""
	}
	return "the state of tend is empty, although the claims belong to a cluster. Unless you have just installed the release over " +
		"existing claims, its objects were replaced, as by helm upgrade --force, Argo CD's Replace=true or Flux's force. " +
		"That also revokes the tokens and ends a pause: see docs/operations/helm.md#never-replace-the-objects"
}
