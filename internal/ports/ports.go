// Package ports has those of the servers, the proxy and shepherd, as the chart sets them.
package ports

import "strconv"

// The ports of a server. The proxy has the first two too.
const (
	REST  = "6333"
	GRPC  = "6334"
	Peers = "6335"
)

// The ports of shepherd.
const (
	// Hooks has the probes and the stop hook of a server's pod.
	Hooks   = "6337"
	Metrics = "6338"
	// ProxyLog takes nginx's access log over UDP, ProxyChecks its requests, and ProxyQueue its questions. All are on the loopback.
	ProxyLog    = "6339"
	ProxyChecks = "6341"
	ProxyQueue  = "6343"
	// WAL serves the write-ahead log to backups, and Changes the ids in it to a standby.
	WAL     = "6340"
	Changes = "6342"
	// Follower takes the commands for a standby, on the loopback of its own pod.
	Follower = "6340"
)

// Number returns one of them as a number.
func Number(port string) int {
	number, _ := strconv.Atoi(port)
	return number
}
