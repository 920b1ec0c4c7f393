//go:build linux

package faults

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

// TestEachReaction has faults that follow each other in one release. No test of the gate asserts a time.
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
	r.awaitActive(reportsRepeatIn)
	verdict := r.judge(writer)
	assert.Empty(t, slices.Concat(verdict.Phantoms, verdict.Problems))
	for id, write := range writer.LostWrites(verdict) {
		assert.True(t, covers(p.record(), write), "id %d was written at %v, and the record is %s", id, write, p.record())
	}
}

func TestAReturnUnderWritesLosesNone(t *testing.T) {
	r := startRelease(t, setup{essential: true})
	p, away := r.begin(scene{}), r.pods[2]
	r.awaitWrites(p.ledgers...) // a replica without clocks would be copied whole
	away.delete()
	r.pods[0].load("docs-0", 16, 200, 15)
	away.start()
	away.awaitReady()
	p.endUnharmed()
	r.command("compare")
}
