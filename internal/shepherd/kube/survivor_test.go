package kube

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

func TestParseSurvivor(t *testing.T) {
	t.Parallel()
	s := protocol.Survivor{Asked: 1764600000, Peer: 18446744073709551615, Lost: "7,8"}
	assert.Equal(t, "asked=1764600000 peer=18446744073709551615 lost=7,8", s.String())
	assert.Equal(t, s, protocol.ParseSurvivor(s.String()))
	assert.Equal(t, []clusterapi.PeerID{7, 8}, s.LostPeers())
	for _, text := range []string{"", "true", "asked=1 peer=2", "asked=1 peer=2 lost=", "asked=1 peer=2 lost=7,", "asked=1 peer=2 lost=0", "asked=1 peer=0 lost=7",
		"asked=0 peer=2 lost=7", "asked=-1 peer=2 lost=7", "asked=1 peer=x lost=7", "peer=2 lost=7"} {
		assert.Zero(t, protocol.ParseSurvivor(text), text)
	}
}
