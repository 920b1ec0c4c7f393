// Package topology merges the views of all peers into one picture of a cluster. Peers disagree while the consensus is
// catching up, and permanently if a peer has lost its state. A picture keeps all disagreements, because a decision
// from the view of a single peer could drop the last good copy of a shard.
package topology

import (
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// ClusterState is the state of a cluster at one moment, as all peers report it. It is a value: nothing in it is shared or
// changed later.
type ClusterState struct {
	At time.Time
	// Members are all peers that answer or that an answering peer lists, in order of their ids.
	Members []Member
	// Collections are in order of their names.
	Collections []Collection
	// Silent are the targets that did not answer, with the error, in order of their ordinals.
	Silent []Silent
	// Doubts are the disagreements of the answering peers.
	Doubts []Doubt
	// Unreported is true if peers answer, but none of them reports its shards. Then Collections is empty, which says
	// nothing about the data.
	Unreported bool
	// Recalled is true if none reports them, and Collections are those of an earlier look instead.
	Recalled bool
}

// Doubt is a disagreement of the answering peers.
type Doubt struct {
	Text string // a sentence, lower case
	// Collection is the collection that it concerns. Shards on which peers disagree are not Agreed. It is empty if the
	// doubt concerns peers, and so everything on them.
	Collection string
}

// Member is a peer: its entry in the lists of others and, if it answers, its own view.
type Member struct {
	ID  clusterapi.PeerID
	URI string
	// Pod is the first label of the URI's host if that is a pod of the StatefulSet; otherwise Pod is empty and
	// Ordinal is -1.
	Pod     string
	Ordinal int
	// KnownBy counts the answering members that list this one, including itself. Those whose consensus has stopped do not
	// count.
	KnownBy int
	// Answers is true if the peer answered /cluster in this observation: it is alive. The following fields are its own
	// view; they are zero otherwise.
	Answers bool
	// Reported is true if the peer reported its shards in this observation too. ReportedAt is the time of the report
	// that the picture uses; it is zero if there is none or the last is too old.
	Reported   bool
	ReportedAt time.Time
	// NoReport and NoReportCause say why a peer that answers did not report its shards in this observation.
	NoReport      string
	NoReportCause Cause
	// Version and Started are as of that report.
	Version string
	// Started is the start time of the server's process; it distinguishes processes on the same volume.
	Started time.Time
	// RecoveryMode is true if the peer has reported in this observation that it loads no replica on purpose.
	RecoveryMode bool
	// Quota is as of that report too. A peer that is full answers and serves reads.
	Quota   *clusterapi.Quota
	Raft    clusterapi.Raft
	Working bool // its consensus thread runs
	// Restarting is true if the consensus has ended with an error, and the server will start it again within about a
	// minute. Until then the peer does not take part, but nobody has to do anything about it.
	Restarting bool
	Peers      []clusterapi.Peer
	// Former is true if the peer is listed and votes no more, because another one was made the only voter. No server
	// reports that: see WithoutVoters.
	Former bool
	// Unlisted is true if no member lists the peer, and only its replicas are left: see WithoutVoters.
	Unlisted bool
}

// Silent is a target that did not answer.
type Silent struct {
	Pod     string
	Ordinal int
	Cause   Cause
	Err     string
}

// Collection has the locations of the replicas of a collection.
type Collection struct {
	Name string
	// ReplicationFactor is the largest that any peer reports, and at least MinReplicas.
	ReplicationFactor int
	// WriteConsistencyFactor is the largest that any peer reports.
	WriteConsistencyFactor int
	// MinReplicas also holds for shards with a key: see WithMinReplicas.
	MinReplicas int
	// Raised is what MinReplicas has added to ReplicationFactor.
	Raised int
	// MaxTimeout is that of strict mode, in seconds; 0 if there is none.
	MaxTimeout int
	// Keyed is true if its shards belong to shard keys.
	Keyed      bool
	Resharding bool
	// Shards are in order of their ids.
	Shards []Shard
}

// Shard has one entry for each replica that an answering peer knows. A shard without entries has lost its last
// replica, for example by a forced removal of a peer.
type Shard struct {
	ID  clusterapi.ShardID
	Key string
	// Replicas are in order of their peers.
	Replicas []Replica
	// Transfers are the transfers that any answering peer sees.
	Transfers []clusterapi.Transfer
	// Agreed is true if all answering peers that have joined report the same replicas, states and transfers.
	Agreed bool
	// Unlisted is true if a peer without a replica has points of the shard, which the upload of a snapshot has left there.
	Unlisted bool
}

// Replica is a copy of a shard.
type Replica struct {
	Peer clusterapi.PeerID
	// State is the state that all peers report. If they disagree, it is the least healthy state, or Unknown if some
	// peers do not know the replica, so that a doubt never counts as whole. It is Dummy if the replica's own peer could
	// not load it, and Unknown if that peer answers, but does not report its shards.
	State clusterapi.ReplicaState
	// Points and Bytes (the estimated size of vectors and payload) are reported by the peer itself; they are -1 if it
	// does not answer.
	Points int
	Bytes  int64
	// Optimizing is true if the peer reports an optimizer at work in it.
	Optimizing bool
}
