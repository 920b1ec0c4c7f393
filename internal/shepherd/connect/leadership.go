package connect

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// raftRoute is the undocumented call by which the peers send each other the messages of the consensus.
const raftRoute = "/qdrant.Raft/Send"

// TransferLeadership asks the server of the own pod, which leads, to hand over to another peer. It returns when the server has
// the request. p2p is nil unless the peers use TLS between each other.
//
// It frames the one call of gRPC itself, because shepherd links no library of gRPC.
func (c *Cluster) TransferLeadership(ctx context.Context, p2p *tls.Config, leader, successor clusterapi.PeerID) error {
	address := net.JoinHostPort(c.Host(c.OwnPod), p2pPort)
	over := &http.Transport{DialContext: throughLoopback(c.Dial, address), TLSClientConfig: p2p, Protocols: &http.Protocols{}}
	defer over.CloseIdleConnections()
	over.Protocols.SetHTTP2(true)
	over.Protocols.SetUnencryptedHTTP2(true)
	url := "http://" + address + raftRoute
	if p2p != nil {
		url = "https://" + address + raftRoute
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(transferLeader(leader, successor)))
	if err != nil {
		return fmt.Errorf("transferring the leadership: %w", err)
	}
	request.Header.Set("Content-Type", "application/grpc")
	request.Header.Set("Te", "trailers")
	response, err := c.Keys.Transport(over).RoundTrip(request)
	if err != nil {
		return fmt.Errorf("transferring the leadership: %w", err)
	}
	defer func() { _ = response.Body.Close() }()
	// The trailers follow the body.
	if _, err := io.Copy(io.Discard, response.Body); err != nil {
		return fmt.Errorf("transferring the leadership: %w", err)
	}
	field := func(name string) string { return cmp.Or(response.Trailer.Get(name), response.Header.Get(name)) }
	if field("Grpc-Status") != "0" {
		return fmt.Errorf("transferring the leadership: the server answers %s with the gRPC status %q: %s", response.Status, field("Grpc-Status"), field("Grpc-Message"))
	}
	return nil
}

// transferLeader returns the body of the call: Raft's MsgTransferLeader, whose sender is the successor. It must never have a
// term, because a follower that gets one panics.
func transferLeader(leader, successor clusterapi.PeerID) []byte {
	// The keys of protobuf, which are the number of a field and its wire type.
	const (
		typeKey    = 1 << 3
		toKey      = 2 << 3
		fromKey    = 3 << 3
		messageKey = 1<<3 | 2
	)
	const msgTransferLeader = 13
	message := []byte{typeKey, msgTransferLeader}
	message = binary.AppendUvarint(append(message, toKey), uint64(leader))
	message = binary.AppendUvarint(append(message, fromKey), uint64(successor))
	wrapped := append([]byte{messageKey, byte(len(message))}, message...)

	const uncompressed = 0
	frame := binary.BigEndian.AppendUint32([]byte{uncompressed}, uint32(len(wrapped))) //nolint:gosec // at most 26 bytes
	return append(frame, wrapped...)
}
