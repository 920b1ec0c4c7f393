// Package volumesnapshot takes, lists, prunes and restores sets of VolumeSnapshots: one of the data volume of each peer,
// all at the same term and commit of the consensus. The VolumeSnapshots themselves record all that is known about a set,
// so a set outlives its release.
package volumesnapshot

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	snapshotv1 "github.com/kubernetes-csi/external-snapshotter/client/v8/apis/volumesnapshot/v1"
	snapshotclient "github.com/kubernetes-csi/external-snapshotter/client/v8/clientset/versioned/typed/volumesnapshot/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// Labels and annotations of the VolumeSnapshots.
const (
	LabelStatefulSet = "qdrant-shepherd.io/statefulset"
	// LabelSet has the ID of the set. LabelComplete is set last, when all snapshots of the set are ready to use.
	LabelSet      = "qdrant-shepherd.io/set"
	LabelComplete = "qdrant-shepherd.io/complete"
	// LabelRestoredFrom has the ID of a set, on the objects by which another namespace refers to it.
	LabelRestoredFrom = "qdrant-shepherd.io/restored-from"

	annotationRecord = "qdrant-shepherd.io/record"
	// annotationEnded has the time at which all volumes were cut.
	annotationEnded = "qdrant-shepherd.io/ended"
	// annotationAccepted: a person says that earlier sets rightly have more points.
	annotationAccepted = "qdrant-shepherd.io/shrink-accepted"
)

// record is what a VolumeSnapshot says of its set and of its claim.
type record struct {
	Cut
	Started time.Time `json:"started"`
	Ordinal int       `json:"ordinal"`
	// Claim has what a restore needs to create the claim again.
	Claim claimRecord `json:"claim"`
}

type claimRecord struct {
	Labels map[string]string `json:"labels,omitempty"`
	// Version is the value of protocol.AnnotationVersion.
	Version string                           `json:"version,omitempty"`
	Spec    corev1.PersistentVolumeClaimSpec `json:"spec"`
}

// Cut is the state of a cluster that all volumes of a set have.
type Cut struct {
	Term   uint64 `json:"term"`
	Commit uint64 `json:"commit"`
	// Peers are by the ordinals of their pods.
	Peers []clusterapi.PeerID `json:"peers"`
	// Server is the version of Qdrant. Points is the approximate number in all collections.
	Server string `json:"server"`
	Points int64  `json:"points"`
}

// Set is a set of VolumeSnapshots.
type Set struct {
	ID string `json:"id"`
	Cut
	// The set has every write that was acknowledged before Started, and none that was sent after Ended. Both are by the
	// clock of the Job; Created is by that of the API server.
	Started time.Time `json:"started"`
	Ended   time.Time `json:"ended,omitzero"`
	Created time.Time `json:"created"`
	// Complete is true once the set was finished. Problem says why it cannot be restored all the same.
	Complete bool   `json:"complete"`
	Problem  string `json:"problem,omitempty"`
	// SourceGone is true if one of its claims was deleted since. See MarkOrphans.
	SourceGone bool `json:"sourceGone,omitempty"`

	accepted bool
	// unknown is true if a record cannot be read, perhaps because a newer version wrote it.
	unknown bool
	members []member
}

// member is one VolumeSnapshot of a set.
type member struct {
	*snapshotv1.VolumeSnapshot
	record record
}

// Usable reports whether the set can be restored.
func (s Set) Usable() bool { return s.Complete && s.Problem == "" }

// Sets are in order of time, the oldest first.
type Sets []Set

// Newest returns the newest set that can be restored.
func (l Sets) Newest() (Set, bool) {
	for _, s := range slices.Backward(l) {
		if s.Usable() {
			return s, true
		}
	}
	return Set{}, false
}

// Usable counts the sets that can be restored.
func (l Sets) Usable() (n int) {
	for _, s := range l {
		if s.Usable() {
			n++
		}
	}
	return n
}

// find returns a set by its ID.
func (l Sets) find(id string) (*Set, error) {
	i := slices.IndexFunc(l, func(s Set) bool { return s.ID == id })
	if i < 0 {
		return nil, fmt.Errorf("there is no set %s: shepherd volume-snapshots lists them", id)
	}
	return &l[i], nil
}

// Client reads and writes the sets of one StatefulSet.
type Client struct {
	Core      kubernetes.Interface
	Snapshots snapshotclient.SnapshotV1Interface
	Names     kube.Names
}

// callTimeout bounds one call to the API server.
const callTimeout = 30 * time.Second

// List returns all sets, also unfinished ones.
func (c Client) List(ctx context.Context) (Sets, error) {
	return c.list(ctx, "")
}

// list returns the set with an ID, if it exists, or all sets for an empty ID.
func (c Client) list(ctx context.Context, id string) (Sets, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	selector := fmt.Sprintf("%s=%s,%s", LabelStatefulSet, c.Names.StatefulSet, LabelSet)
	if id != "" {
		selector += "=" + id
	}
	list, err := c.Snapshots.VolumeSnapshots(c.Names.Namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
	switch {
	case kube.IsNotFound(err):
		return nil, fmt.Errorf("listing the VolumeSnapshots: the cluster does not know this kind; install the snapshot controller and its definitions: %w", err)
	case err != nil:
		return nil, fmt.Errorf("listing the VolumeSnapshots: %w", err)
	}
	return group(list.Items), nil
}

// group sorts snapshots into their sets. One that is being deleted counts as gone.
func group(snapshots []snapshotv1.VolumeSnapshot) Sets {
	byID := map[string][]*snapshotv1.VolumeSnapshot{}
	for i := range snapshots {
		if s := &snapshots[i]; s.DeletionTimestamp == nil {
			byID[s.Labels[LabelSet]] = append(byID[s.Labels[LabelSet]], s)
		}
	}
	sets := Sets{}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		sets = append(sets, readSet(id, byID[id]))
	}
	slices.SortStableFunc(sets, func(a, b Set) int { return a.Created.Compare(b.Created) })
	return sets
}

func readSet(id string, snapshots []*snapshotv1.VolumeSnapshot) Set {
	s := Set{ID: id, Created: snapshots[0].CreationTimestamp.Time}
	for _, snapshot := range snapshots {
		m := member{VolumeSnapshot: snapshot}
		if json.Unmarshal([]byte(snapshot.Annotations[annotationRecord]), &m.record) != nil || len(m.record.Peers) == 0 {
			s.unknown, s.Problem = true, fmt.Sprintf("the annotation %s of %s cannot be read", annotationRecord, snapshot.Name)
		} else {
			s.Cut, s.Started = m.record.Cut, m.record.Started
		}
		if ended, err := time.Parse(time.RFC3339Nano, snapshot.Annotations[annotationEnded]); err == nil {
			s.Ended = ended
		}
		// The first label proves that the set was finished, even if the Job was killed before it wrote the others.
		s.Complete = s.Complete || snapshot.Labels[LabelComplete] == "true"
		s.accepted = s.accepted || snapshot.Annotations[annotationAccepted] == "true"
		s.members = append(s.members, m)
	}
	slices.SortFunc(s.members, func(a, b member) int { return cmp.Compare(a.record.Ordinal, b.record.Ordinal) })
	if s.Complete && !s.unknown {
		if _, err := s.count(ready); err != nil {
			s.Problem = err.Error()
		}
	}
	return s
}

// count returns how many peers have a snapshot that has reached a stage, and an error unless all have.
func (s Set) count(reached func(snapshotv1.VolumeSnapshotStatus) bool) (n int, err error) {
	for ordinal := range s.Peers {
		i := slices.IndexFunc(s.members, func(m member) bool { return m.record.Ordinal == ordinal })
		if i < 0 {
			err = fmt.Errorf("the snapshot of pod %d is missing", ordinal)
			continue
		}
		switch m := s.members[i]; {
		case m.Status == nil:
			err = fmt.Errorf("%s has no status: the snapshot controller may not run", m.Name)
		case reached(*m.Status):
			n++
		case m.Status.Error != nil && m.Status.Error.Message != nil:
			err = fmt.Errorf("%s: %s", m.Name, *m.Status.Error.Message)
		default:
			err = fmt.Errorf("%s is not ready", m.Name)
		}
	}
	return n, err
}

// wasCut reports whether later writes no longer reach the snapshot. The driver may still have to upload it.
func wasCut(status snapshotv1.VolumeSnapshotStatus) bool {
	return status.CreationTime != nil || ready(status)
}

func ready(status snapshotv1.VolumeSnapshotStatus) bool {
	return status.ReadyToUse != nil && *status.ReadyToUse
}
