package expiry

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// erasure takes conditions that are separated by spaces.
func erasure(t *testing.T, where string, collections ...string) Erasure {
	t.Helper()
	e, err := NewErasure(strings.Fields(where), collections, time.Now())
	require.NoError(t, err)
	return e
}

func judge(t *testing.T, m matcher, payload string) verdict {
	t.Helper()
	var point clusterapi.Point
	require.NoError(t, json.Unmarshal([]byte(payload), &point.Payload))
	got, err := m.judge(point)
	require.NoError(t, err)
	return got
}

func TestWhichValuesAreTheSubjects(t *testing.T) {
	t.Parallel()
	const uuid = "550e8400-e29b-41d4-a716-446655440000"
	for value, c := range map[string]struct{ own, others, undecidable string }{
		"42":    {own: `"42" 42 42.0 4.2e1 [7,42] ["x","42"] [[42]]`, others: `"042" "42.0" "420" 420 42.5 -42 null [] {"id":42} true`},
		"042":   {own: `"042"`, others: `42 "42"`},
		"1e3":   {own: `"1e3"`, others: `1000 1e3`},
		"-1.50": {own: `"-1.50" -1.5`, others: `1.5 -1 "-1.5"`},
		"true":  {own: `true "true"`, others: `false 1`},
		"null":  {own: `"null"`, others: `null`},
		"ann":   {own: `"ann"`, others: `"Ann" "anna"`},
		uuid:    {own: `"` + uuid + `" "` + strings.ToUpper(uuid) + `"`, others: `"` + uuid[:35] + `1"`},

		"9007199254740993":     {own: `9007199254740993`, others: `9007199254740992`, undecidable: `9007199254740992.0`},
		"18446744073709551615": {own: `18446744073709551615`, others: `18446744073709551614 1e19`, undecidable: `1.8446744073709552e19`},
	} {
		m := newMatcher([]Erasure{erasure(t, "user="+value, "c")})
		for want, list := range map[verdict]string{ofSubject: c.own, ofAnother: c.others, undecidable: c.undecidable} {
			for stored := range strings.FieldsSeq(list) {
				assert.Equal(t, want, judge(t, m, `{"user": `+stored+`}`), "user=%s and %s", value, stored)
			}
		}
	}
}

func TestWhereTheConditionsMustHold(t *testing.T) {
	t.Parallel()
	const members = `{"m": [{"org": "a", "id": 7}, {"org": "b", "id": 42}], "n": [{"id": 1}], "a.b": 1, "a": {"b": 2}}`
	for where, want := range map[string]verdict{
		"m[].id=42":             ofSubject,
		"m[].org=b m[].id=42":   ofSubject,
		"m[].org=a m[].id=42":   ofAnother,
		`"m"[].org=a m[].id=42`: ofAnother,
		"m[].org=a n[].id=1":    ofSubject,
		"m[1].id=42":            ofSubject,
		"m[0].id=42":            ofAnother,
		"m[2].id=42":            ofAnother,
		"m.id=42":               ofAnother,
		"a.b=2":                 ofSubject,
		"a.b=1":                 ofAnother,
		`"a.b"=1`:               ofSubject,
		"a.b=2 missing=1":       ofAnother,
	} {
		assert.Equal(t, want, judge(t, newMatcher([]Erasure{erasure(t, where, "c")}), members), where)
	}
}

func TestSubjectsDoNotMix(t *testing.T) {
	t.Parallel()
	m := newMatcher([]Erasure{erasure(t, "org=a user=1", "c"), erasure(t, "org=b user=2", "c"), erasure(t, "meta.tags[].id=3", "c")})
	assert.Equal(t, []string{`"meta"."tags"`, `"org"`, `"user"`}, m.selectors())
	assert.Equal(t, ofSubject, judge(t, m, `{"org": "b", "user": 2}`))
	assert.Equal(t, ofAnother, judge(t, m, `{"org": "a", "user": 2}`))
	assert.Equal(t, []string{"meta.tags[].id"}, m.unseen(nil))
	assert.Empty(t, m.unseen(clusterapi.Object{"meta.tags[].id": "integer"}))
}
