package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyMakeTestMayLackAServer(t *testing.T) {
	t.Parallel()
	for name, failures := range map[string]int{"test": 0, "race": 0, "rest": 0, "rest-race": 0, "servers": 1, "compose": 1} {
		runs := []Run{{Name: name, Skips: []Skip{{Package: "p", Test: "T", Reason: "QDRANT_BIN is not set; set it"}}}}
		forbidSkips(runs, nil)
		assert.Len(t, runs[0].Failures, failures, name)
	}
}
