package lostpeers

import (
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/silence"
)

// This file finds a mute server: its kernel accepts connections, and it reacts to none. A TLS handshake with it has no timeout, and
// holds an update slot of the own server for as long as it hangs.

const (
	// suspectAfter is when a sidecar gives its opinion, so that the others have it in time.
	suspectAfter = 2500 * time.Millisecond
	// muteAfter lies between two times of Qdrant. A shorter pause must fail no connection, because that costs a replica. And
	// after five seconds without a success, it opens new connections (CHANNEL_TTL in lib/api/src/grpc/transport_channel_pool.rs).
	muteAfter = 4250 * time.Millisecond
	// reactionTimeout is so long that a server which is merely slow still gets its late reactions counted.
	reactionTimeout = 10 * time.Second
)

// unanswered returns for how long the server has ignored all connections, at least. It counts them, so that a starved sidecar
// suspects nobody.
func (p *peer) unanswered() time.Duration { return silence.Every * time.Duration(max(0, p.ignored-1)) }

// suspect returns the only peer whose server does not react. There is none if several do not, as under an overload, or if
// another peer is silent: without two of them, the own server would acknowledge writes alone.
func suspect(others map[int]*peer) (only *peer) {
	for _, p := range others {
		if p.unanswered() < suspectAfter && !p.silent() {
			continue
		}
		if only != nil {
			return nil
		}
		only = p
	}
	if only == nil || only.unanswered() < suspectAfter {
		return nil
	}
	return only
}

// nextMute returns the peer whose name is diverted for being mute, or nil. Only its reaction or the loss of another peer ends that.
func nextMute(present *peer, others map[int]*peer, now time.Time) *peer {
	for _, p := range others {
		if p != present && !p.lost.IsZero() {
			return nil
		}
	}
	for _, p := range others {
		if p == present && p.unanswered() >= muteAfter {
			return present
		}
	}
	p := suspect(others)
	if p == nil || p.unanswered() < muteAfter {
		return nil
	}
	if !majority(p, others, func(other *peer) bool { return now.Sub(other.asked) < opinionLife && other.opinion.Mute == p.host }) {
		return nil
	}
	return p
}

// askServer connects to a port, and closes its half of the connection. The server then closes the other, with TLS or without, and
// logs nothing above DEBUG. One that loads its collections does not listen yet.
func (w *Watch) askServer(ctx context.Context, p *peer, ip, port string) {
	dialing, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	connection, err := w.options.Dial(dialing, "tcp", net.JoinHostPort(ip, port))
	if errors.Is(err, syscall.ECONNREFUSED) {
		w.update(func() { p.ignored = 0 })
	}
	if err != nil {
		return
	}
	defer func() { _ = connection.Close() }()
	defer context.AfterFunc(ctx, func() { _ = connection.Close() })()
	if port == serverPort {
		w.update(func() { p.ignored++ })
	}
	if halves, has := connection.(interface{ CloseWrite() error }); has {
		_ = halves.CloseWrite() // the read has the error too
	}
	_ = connection.SetReadDeadline(time.Now().Add(reactionTimeout))
	_, err = connection.Read(make([]byte, 1))
	if err == nil || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		w.update(func() { p.ignored = 0 })
	}
}
