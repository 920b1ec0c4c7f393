//go:build linux

package faults

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// TestEachReaction is the short test of the gate. Its faults follow each other in one release, and none asserts a time.
func TestEachReaction(t *testing.T) {
	r := startRelease(t, setup{essential: true, values: "fence: {afterSeconds: 3}"})
	r.create("docs", 1, 3, 2)
	p, others := r.pods[2], r.pods[:2]
	heal := func() {
		p.filter()
		poll.EventuallyTrue(t, "the end of the fence", func() bool { return !p.fenced() })
		p.awaitReady()
		r.awaitDiversion(p, false, others...)
		r.awaitActive(0)
	}

	p.filter(dropped.towards(others...)...)
	r.awaitDiversion(p, true, others...)
	poll.EventuallyTrue(t, "the fence of an isolated pod", p.fenced)
	heal()
	assert.Contains(t, p.log("shepherd"), "it reaches 1 of 3 peers")

	p.dropFromPeers("tcp dport { 6333, 6335, 6338 }")
	poll.EventuallyTrue(t, "the fence of a pod that receives nothing", p.fenced)
	heal()
	assert.Contains(t, p.log("shepherd"), "a majority of the peers cannot reach it")

	p.filter(portRefused.towards(others...)...)
	writer := r.write("docs", medium, 20, p)
	poll.EventuallyTrue(t, "the fence for lone writes", p.fenced)
	writer.Stop()
	heal()
	assert.NotEmpty(t, p.record())
}
