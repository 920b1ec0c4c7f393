package main

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
)

func TestAFailureShowsRecentWarnings(t *testing.T) {
	t.Parallel()
	events := parse[[]corev1.Event](t, `
- {type: Warning, lastTimestamp: "2026-01-01T12:01:00Z", involvedObject: {kind: Job, name: keys}, message: exceeded quota}
- {type: Warning, lastTimestamp: "2026-01-01T11:00:00Z", message: old}
- {type: Normal, lastTimestamp: "2026-01-01T12:01:00Z", message: pulled}`)
	assert.Equal(t, "\n  Event of Job keys: exceeded quota", warningsSince(time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC), events))
}

func TestDecisiveZone(t *testing.T) {
	t.Parallel()
	for zones, want := range map[string]string{"a": "", "a,b,c": "", "a,b,b": "b", "a,b,c,a": "a", "a,a,b,b,c": "", ",,": ""} {
		assert.Equal(t, want, decisiveZone(strings.Split(zones, ",")), zones)
	}
}
