//go:build e2e

package e2e

import (
	"os"
	"testing"
)

// full reports whether FULL=1 asks for the large sizes and the periods that users get.
func full() bool {
	value := os.Getenv("FULL")
	return value != "" && value != "0" && value != "false"
}

// byRun returns the size of an ordinary run, or that of FULL=1.
func byRun[T any](ordinary, large T) T {
	if full() {
		return large
	}
	return ordinary
}

// ledgerShards is the number of shards of a ledger's collection. tend compares each moved replica, so the time of a test
// grows with it. With six replicas, each of five peers still holds one.
func ledgerShards(replicationFactor int) uint32 {
	if replicationFactor == 1 {
		return 6
	}
	return byRun[uint32](3, 6)
}

// shortPeriods returns the values that shorten the stop of a pod, unless the test needs those of the profile.
func shortPeriods(t *testing.T) []string {
	t.Helper()
	if full() || suiteOf(t).DefaultPeriods {
		return nil
	}
	return []string{"preStopSeconds: 3"}
}
