package connect

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/grpcwire"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

func (c *Cluster) ownPeerAddress() string { return net.JoinHostPort(c.Host(c.OwnPod), ports.Peers) }

// TransferLeadership asks the server of the own pod, which leads, to hand over to another peer. It returns when the server has
// the request. p2p is nil unless the peers use TLS between each other.
func (c *Cluster) TransferLeadership(ctx context.Context, p2p *tls.Config, leader, successor clusterapi.PeerID) error {
	scheme := "http://"
	if p2p != nil {
		scheme = "https://"
	}
	over := &http.Transport{DialContext: throughLoopback(c.Dial, c.ownPeerAddress()), TLSClientConfig: p2p, Protocols: onlyHTTP2()}
	defer over.CloseIdleConnections()
	if err := grpcwire.Call(ctx, c.Keys.Transport(over), scheme+c.ownPeerAddress(), "/qdrant.Raft/Send", transferLeader(leader, successor), &emptypb.Empty{}); err != nil {
		return fmt.Errorf("transferring the leadership: %w", err)
	}
	return nil
}

// transferLeader returns Raft's MsgTransferLeader, whose sender is the successor. It must never have a term, because a follower that
// gets one panics.
// Qdrant's client lacks this internal message, whose first field has the bytes of Raft's.
func transferLeader(leader, successor clusterapi.PeerID) *wrapperspb.BytesValue {
	const msgTransferLeader = 13
	var message []byte
	for i, value := range []uint64{msgTransferLeader, uint64(leader), uint64(successor)} { // the fields msg_type, to and from
		message = protowire.AppendVarint(protowire.AppendTag(message, protowire.Number(i+1), protowire.VarintType), value)
	}
	return wrapperspb.Bytes(message)
}
