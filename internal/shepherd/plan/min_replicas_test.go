package plan

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestMinReplicas(t *testing.T) {
	t.Parallel()
	for collection, want := range map[string][]string{
		"a/1: 1":                {"repair a/0: copy 1>2"},
		"a/1: k@1":              {"repair a/0: copy 1>2"},
		"a/1: 1,2":              {},
		"a/3: 1,2,3":            {},
		"a/1: k@1,2,3":          {},
		"shepherd-check-a/1: 1": {},
	} {
		p := drawn(t, "1 2 3", collection).WithMinReplicas(2)
		goal := goalOf(p)
		goal.DropSurplus = true
		assert.Equal(t, want, lines(Make(p, goal).Moves), collection)
		whole, _ := p.Whole()
		assert.Equal(t, len(want) == 0, whole, collection)
	}
}
