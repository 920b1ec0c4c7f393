package protocol

import (
	"encoding/json"
)

// OpinionPath is where a sidecar serves its Opinion, on the port of its metrics.
const OpinionPath = "/opinion/v1"

// Opinion has the peers that one sidecar finds silent. It names them by their hosts, because another release's pod may have got
// the address at which it was asked.
type Opinion struct {
	Of     string   `json:"of"`
	Silent []string `json:"silent"`
	// SilentAt has the addresses at which they are. DNS may still give that of an earlier pod.
	SilentAt []string `json:"silentAt,omitempty"`
	// Failing are those of them to which its server's messages fail too.
	Failing []string `json:"failing,omitempty"`
	// Mute is the only peer whose server accepts connections and does not react, if there is one.
	Mute string `json:"mute,omitempty"`
	// BootReported is true once the sidecar's claim has AnnotationUncleanStart for the present start, or needs none.
	BootReported bool `json:"bootReported,omitempty"`
}

// Annotations of a data claim for the failure of a node.
const (
	// AnnotationLostPeers has the LostPeers of its pod. Another format gets another name.
	AnnotationLostPeers = "qdrant-shepherd.io/lost-peers-v1"
	// AnnotationMutePeers has, in the same format, the peer that its pod has diverted because that server does not react.
	AnnotationMutePeers = "qdrant-shepherd.io/mute-peers-v1"
	// AnnotationUncleanStart is the last time, in RFC 3339, at which its pod started on another kernel without a graceful
	// stop before. The volume may then lack the last writes.
	AnnotationUncleanStart = "qdrant-shepherd.io/unclean-start"
)

// KeyProxyEvicted is the key of the ConfigMap with the last time, in RFC 3339, at which tend has evicted a proxy.
const KeyProxyEvicted = "proxyEvicted"

// LostPeers are those whose names a sidecar has diverted.
type LostPeers struct {
	// Pod is the UID of the sidecar's pod.
	Pod      string `json:"pod"`
	Ordinals []int  `json:"ordinals"`
}

// String returns the value of AnnotationLostPeers.
func (l LostPeers) String() string {
	text, _ := json.Marshal(l) // it has only texts and numbers
	return string(text)
}

// ParseLostPeers returns a zero value for a text that is none.
func ParseLostPeers(text string) (l LostPeers) {
	if json.Unmarshal([]byte(text), &l) != nil {
		return LostPeers{}
	}
	return l
}
