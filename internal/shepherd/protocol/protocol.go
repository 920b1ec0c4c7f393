// Package protocol defines what shepherd's processes tell each other: the annotations of claims, the keys and formats of
// the state ConfigMap, and the verdicts of a start. Processes of different versions meet during an upgrade, so a name or
// a format never changes; a new format gets a new name.
package protocol

import (
	"errors"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// SyncPath is where the sidecar writes all changes of the data volume to its device. The server acknowledges a write before
// it syncs its log (lib/wal/src/segment.rs), so a snapshot of the device could lack the writes of the last seconds.
const SyncPath = "/sync"

// TokenCollection is the collection with the ids of the tokens that are not revoked.
const TokenCollection = "shepherd-tokens"

// SmokePrefix begins the name of the collection that `shepherd check` creates and deletes.
const SmokePrefix = "shepherd-check-"

// RestoreMark is in the metadata of a collection until its restore has finished.
const RestoreMark = "shepherd-restore"

// AuditPath is where the sidecar searches the audit log of its pod, on the port of its metrics.
const AuditPath = "/audit/v1"

// CheckWritable returns an error while a collection has the RestoreMark or the FollowMark.
func CheckWritable(d clusterapi.Definition) error {
	if d.Config.Child("metadata")[RestoreMark] != nil {
		return errors.New("its restore has not finished; finish or abort it")
	}
	if _, followed := FollowedOf(d.Config); followed {
		return errors.New("it is a standby's copy; make the change on the primary")
	}
	return nil
}
