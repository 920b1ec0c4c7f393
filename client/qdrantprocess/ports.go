package qdrantprocess

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"testing"
)

// The range of FreePorts. It is below the ports that a system gives to connections and to listeners on port 0, which
// begin at 32768 on Linux and at 49152 on macOS. Any process could take such a port before its server listens, or while
// the server restarts. It is above 10080, which browsers refuse.
const (
	firstPort = 11000
	portCount = 9000
)

// reservations holds a UDP socket for each port that FreePorts has returned. It keeps FreePorts from returning the same
// port again, in this process and in others. The socket is portCount above the port, which a caller may use for UDP too.
var reservations struct {
	sync.Mutex
	sockets []net.PacketConn
}

// FreePorts returns n different TCP ports of the loopback interface that nobody uses. As long as this process runs, no
// other call of FreePorts on the machine returns them. Each port costs one file descriptor.
func FreePorts(ctx context.Context, n int) ([]int, error) {
	ports := make([]int, 0, n)
	offset := rand.IntN(portCount)
	var err error
	for i := 0; len(ports) < n; i++ {
		if i == portCount {
			return nil, fmt.Errorf("finding %d free ports from %d to %d: %w", n, firstPort, firstPort+portCount-1, err)
		}
		port := firstPort + (offset+i)%portCount
		if refusal := reserve(ctx, port); refusal != nil {
			err = refusal
			continue
		}
		ports = append(ports, port)
	}
	return ports, nil
}

// reserve fails if the port is reserved already, or if a server listens on it.
func reserve(ctx context.Context, port int) error {
	var config net.ListenConfig
	socket, err := config.ListenPacket(ctx, "udp", loopback(port+portCount))
	if err != nil {
		return err
	}
	listener, err := config.Listen(ctx, "tcp", loopback(port))
	if err != nil {
		_ = socket.Close()
		return err
	}
	reservations.Lock()
	defer reservations.Unlock()
	reservations.sockets = append(reservations.sockets, socket)
	return listener.Close()
}

// FreeAddress returns the host and port of one of FreePorts, or fails the test.
func FreeAddress(t testing.TB) string {
	t.Helper()
	ports, err := FreePorts(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	return loopback(ports[0])
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
