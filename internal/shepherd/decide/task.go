package decide

import (
	"fmt"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// Task is a change other than a move of a shard.
type Task interface {
	// String says what is done and why, beginning with a verb in its -ing form. It also identifies the task, so that a
	// change for another cause is confirmed anew.
	String() string
	// Reason is the reason of the Event that reports the task.
	Reason() string
	Do(w Writer) error
}

// Writer makes the changes that tasks consist of. tend's executor implements it.
type Writer interface {
	AnnotateClaim(ordinal int, annotations map[string]*string) error
	GrowClaim(v kube.Volume, size int64) error
	DeleteClaim(v kube.Volume) error
	DeletePod(pod kube.Pod, force bool) error
	Scale(from, to int) error
	SetQuotas(quotas clusterapi.Quotas) error
	UpdateState(change func(data map[string]string)) error
	// RequireState reads the state ConfigMap again, and fails if it no longer has a request.
	RequireState(request string, has func(data map[string]string) bool) error
}

type description string

func describe(format string, args ...any) description {
	return description(fmt.Sprintf(format, args...))
}

func (d description) String() string { return string(d) }

type annotateClaim struct {
	ordinal     int
	annotations map[string]*string // a nil value removes one
	description
}

func (annotateClaim) Reason() string { return "ClaimMarked" }

func (t annotateClaim) Do(w Writer) error { return w.AnnotateClaim(t.ordinal, t.annotations) }

// MarksPeer reports whether a task only records the peer of a claim, which changes nothing in the cluster.
func MarksPeer(task Task) bool {
	t, _ := task.(annotateClaim)
	return t.annotations[protocol.AnnotationPeer] != nil
}

type growClaim struct {
	volume kube.Volume
	size   int64
	description
}

func (growClaim) Reason() string { return "ClaimGrows" }

func (t growClaim) Do(w Writer) error { return w.GrowClaim(t.volume, t.size) }

type deletePod struct {
	pod   kube.Pod
	force bool // without waiting for its kubelet
	description
}

func (deletePod) Reason() string { return "PodRestarted" }

func (t deletePod) Do(w Writer) error { return w.DeletePod(t.pod, t.force) }

type deleteClaims struct {
	request protocol.Replacement
	volumes []kube.Volume
	description
}

func (deleteClaims) Reason() string { return "ClaimsDeleted" }

// Do deletes the data claim last: its mark keeps a new peer from starting while any old claim is left.
func (t deleteClaims) Do(w Writer) error {
	if err := w.RequireState("replace the peer", t.request.Stored); err != nil {
		return err
	}
	for _, data := range []bool{false, true} {
		for _, v := range t.volumes {
			if data != (v.Template == kube.DataTemplate) {
				continue
			}
			if err := w.DeleteClaim(v); err != nil {
				return err
			}
		}
	}
	return nil
}

type scale struct {
	request protocol.ScaleRequest
	description
}

func (scale) Reason() string { return "ScaledDown" }

func (t scale) Do(w Writer) error {
	if err := w.RequireState("scale", t.request.Stored); err != nil {
		return err
	}
	if err := w.Scale(t.request.From, t.request.To); err != nil {
		return err
	}
	// Removed at once: a GitOps tool may restore the earlier number, and must not be overruled again and again. If this
	// fails, a later task removes it.
	_ = w.UpdateState(t.request.Forget)
	return nil
}

type setQuotas struct {
	quotas clusterapi.Quotas
	description
}

func (setQuotas) Reason() string { return "QuotasSet" }

func (t setQuotas) Do(w Writer) error { return w.SetQuotas(t.quotas) }

// updateState stores or removes a request in the state ConfigMap.
type updateState struct {
	reason string
	change func(data map[string]string)
	description
}

func (t updateState) Reason() string { return t.reason }

func (t updateState) Do(w Writer) error { return w.UpdateState(t.change) }
