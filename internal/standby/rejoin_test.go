package standby

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// formerPrimary leaves the standby with a collection of its own, behind a closed gate.
func (s *scene) formerPrimary() {
	clear(s.copied().Metadata())
	s.to.Metadata = map[string]string{phaseKey: "Promoted", gateKey: "true"}
}

func TestWhatARejoinDiscards(t *testing.T) {
	t.Parallel()
	const marked, deleted = "^PATCH /collections/c .*uuid", "^DELETE /collections/c "
	gone := func(s *scene) { delete(s.from.Collections, "c") }
	for name, c := range map[string]struct {
		arrange func(*scene)
		named   []string
		// change matches the one change of a collection. It is empty if there is none.
		change string
	}{
		"a copy":             {func(*scene) {}, nil, ""},
		"a named copy":       {func(*scene) {}, []string{"c"}, marked},
		"a halted copy":      {func(s *scene) { s.board.conclude("c", halt("")) }, nil, marked},
		"its own":            {(*scene).formerPrimary, nil, marked},
		"another shape":      {func(s *scene) { s.original().Config.Child("params")["shard_number"] = 2 }, nil, deleted},
		"an orphan":          {gone, nil, ""},
		"a named orphan":     {gone, []string{"c"}, deleted},
		"another is named":   {func(s *scene) { s.formerPrimary(); s.to.Add("d") }, []string{"d"}, "^DELETE /collections/d "},
		"revoked tokens":     {withRevokedTokens, nil, "^DELETE /collections/shepherd-tokens"},
		"during a switch":    {func(s *scene) { s.closeGate() }, []string{"c"}, marked},
		"while it optimizes": {func(s *scene) { s.optimizing(s.copied(), "yellow") }, []string{"c"}, marked},
	} {
		play(t, name, func(s *scene) {
			c.arrange(s)
			require.NoError(s.t, s.Rejoin(s.patiently(), c.named, false, s.say))
			s.requireNone("")
			require.NoError(s.t, s.Rejoin(s.patiently(), c.named, true, s.say))
			assert.Equal(s.t, "Following", s.to.Metadata[phaseKey])
			if c.change == "" {
				s.requireNone("/collections")
				return
			}
			assert.Len(s.t, s.to.Changes("/collections"), 1)
			assert.Len(s.t, s.to.Changes(c.change), 1)
			s.requireNone(recreates)
		})
	}
}

// withRevokedTokens adds a collection without vectors, whose shape is like that of no collection at all.
func withRevokedTokens(s *scene) {
	s.to.Add(marks.TokenCollection).Config.Child("params")["vectors"] = map[string]any{}
}

func TestARejoinRefuses(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]refusal{
		"both are standbys":    {"standby.role=standby too", (*scene).closeGate},
		"the source follows":   {"the source is a standby", func(s *scene) { s.from.Metadata[phaseKey] = "Following" }},
		"a wrong name":         {"has no collection c", func(s *scene) { delete(s.to.Collections, "c") }},
		"it takes writes":      {"old proxy pods", func(s *scene) { s.to.Metadata[gateKey] = "false" }},
		"no primary":           {"observing the primary", func(s *scene) { s.from.Fail("/telemetry", 0) }},
		"no standby":           {"observing this cluster", func(s *scene) { s.to.Fail("/telemetry", 0) }},
		"no standby later":     {unavailable, func(s *scene) { s.to.Fail("/telemetry", 3) }},
		"no phase is recorded": {unavailable, func(s *scene) { s.to.Fail("^PUT", 0) }},
	} {
		play(t, name, func(s *scene) {
			s.formerPrimary()
			c.arrange(s)
			assert.ErrorContains(s.t, s.Rejoin(s.patiently(), []string{"c"}, true, s.say), c.why)
			s.requireNone("/collections")
		})
	}
}

func TestARequestDoesOnlyWhatItSays(t *testing.T) {
	t.Parallel()
	for body, changes := range map[string]bool{
		`{"command": "status", "force": true, "confirmed": true, "collections": ["c"]`: false,
		`{"command": "rejoin", "collections": ["c"]`:                                   false,
		`{"command": "rejoin", "collections": ["c"], "confirmed": true`:                true,
		`{"command": "rejoin", "collections": ["c", 1], "confirmed": true`:             false,
		`{"command": "promote"`:                             false,
		`{"command": "promote", "force": true`:              true,
		`{"command": "promote", "force": true, "ignore": 1`: false,
	} {
		play(t, body, func(s *scene) {
			request := httptest.NewRequest(http.MethodPut, "/", strings.NewReader(body+`, "timeout": 2500000000}`))
			s.ServeHTTP(httptest.NewRecorder(), request)
			assert.Equal(s.t, changes, len(s.to.Changes("")) > 0)
		})
	}
}
