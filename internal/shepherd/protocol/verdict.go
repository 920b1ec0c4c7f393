package protocol

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Verdict is the result of a decision.
type Verdict string

// Values of Verdict. Those that begin with "wait-" start nothing.
const (
	Found           Verdict = "found"            // the first peer of a new cluster
	Join            Verdict = "join"             // a new peer of an existing cluster
	Start           Verdict = "start"            // a peer with its own state
	Reinit          Verdict = "reinit"           // a peer with its own state, which becomes the only voter
	Restore         Verdict = "restore"          // a volume from a snapshot is adapted; the next observation decides how to start
	SetAside        Verdict = "set-aside"        // the state of a removed peer; the next observation decides how to start
	WaitLostVolume  Verdict = "wait-lost-volume" // the cluster still expects shards on the volume, which is empty
	WaitOldVolume   Verdict = "wait-old-volume"  // the volume is an old copy, or belongs to another peer
	WaitClone       Verdict = "wait-clone"       // the volume belongs to another release, which its server would contact
	WaitRestore     Verdict = "wait-restore"     // a volume from a snapshot does not fit its set, or the release has too few pods
	WaitRetired     Verdict = "wait-retired"     // the peer of the volume is replaced, and the claim is about to be deleted
	WaitEmptied     Verdict = "wait-emptied"     // the volume is empty, a cluster was formed on it, and no peer answers
	WaitPeers       Verdict = "wait-peers"       // a cluster exists, and the pod cannot join it now
	WaitSurvivor    Verdict = "wait-survivor"    // an operator gave up the peer on the volume, and its cluster does not know yet
	WaitFirst       Verdict = "wait-first"       // waiting for ordinal 0 to found the cluster
	WaitUnreadable  Verdict = "wait-unreadable"  // the volume or its claim cannot be read
	WaitUnwritable  Verdict = "wait-unwritable"  // the volume cannot be written
	WaitHold        Verdict = "wait-hold"        // an operator wants no server on the volume
	WaitVersion     Verdict = "wait-version"     // the version of the server does not fit the data, the other peers, or shepherd
	WaitKey         Verdict = "wait-key"         // the API key is empty, so the server would accept every request
	WaitScheme      Verdict = "wait-scheme"      // the peers know each other by http and the server would use https, or the reverse
	WaitUnclustered Verdict = "wait-unclustered" // the collections on the volume were created without cluster mode
	WaitKubernetes  Verdict = "wait-kubernetes"  // the API server does not answer or denies access
)

// Waits reports whether the verdict starts nothing.
func (v Verdict) Waits() bool { return strings.HasPrefix(string(v), "wait-") }

// Prepares reports whether the verdict only changes the volume, so that another one follows.
func (v Verdict) Prepares() bool { return v == SetAside || v == Restore }

// StartDecision is a verdict with its consequences.
type StartDecision struct {
	Verdict Verdict
	// URI and Bootstrap are arguments of the server. Of the verdicts that start one, only "found" has an empty
	// Bootstrap.
	URI       string
	Bootstrap string
	// Peer is the lost peer for "wait-lost-volume", otherwise the peer whose state is on the volume; 0 if there is
	// none.
	Peer clusterapi.PeerID
	// Asked is the operator's decision that "reinit" carries out, as Survivor.Asked.
	Asked int64
	// Confirm is true if several observations must lead to the decision before it is carried out.
	Confirm bool
	// Why is a sentence for the log and the claim: what was found and what an operator can do.
	Why string
}

// Annotation returns the decision as it is written to the claim, such as "wait-lost-volume peer=12: …".
func (d StartDecision) Annotation() string {
	if d.Peer == 0 {
		return fmt.Sprintf("%s: %s", d.Verdict, d.Why)
	}
	return fmt.Sprintf("%s peer=%d: %s", d.Verdict, d.Peer, d.Why)
}

// ParseStartDecision parses the result of Annotation: verdict, peer and sentence. For any other text it returns a
// decision without a verdict.
func ParseStartDecision(text string) StartDecision {
	head, why, found := strings.Cut(text, ": ")
	if !found {
		return StartDecision{}
	}
	verdict, peer, hasPeer := strings.Cut(head, " peer=")
	d := StartDecision{Verdict: Verdict(verdict), Why: why}
	if hasPeer {
		id, err := strconv.ParseUint(peer, 10, 64)
		if err != nil {
			return StartDecision{}
		}
		d.Peer = clusterapi.PeerID(id)
	}
	return d
}
