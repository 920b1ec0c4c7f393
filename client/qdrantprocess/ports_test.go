package qdrantprocess_test

import (
	"net"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
)

func TestFreePortsStayFreeUntilTheyAreUsed(t *testing.T) {
	t.Parallel()
	var ports []int
	for range 400 {
		one, err := qdrantprocess.FreePorts(t.Context(), 1)
		require.NoError(t, err)
		ports = append(ports, one...)
	}
	slices.Sort(ports)
	assert.Len(t, slices.Compact(slices.Clone(ports)), len(ports), "a port was returned twice")
	assert.Less(t, slices.Max(ports), 32768, "Linux gives this port to connections")
	for _, port := range ports {
		listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:"+strconv.Itoa(port))
		require.NoError(t, err)
		require.NoError(t, listener.Close())
		socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", listener.Addr().String())
		require.NoError(t, err)
		require.NoError(t, socket.Close())
	}
}
