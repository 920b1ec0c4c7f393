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

func TestARestoreSuspendsOnlyTheAdditionsForMinReplicas(t *testing.T) {
	t.Parallel()
	for collection, want := range map[string][]Kind{
		"a/1: 1":     {RemovePeer},
		"a/1: k@1":   {RemovePeer},
		"a/2: 1":     {ReplicateShard, RemovePeer},
		"a/1: 1,3":   {MoveShard, RemovePeer},
		"a/1: k@1,3": {MoveShard, RemovePeer},
	} {
		p := drawn(t, "1 2 3", collection).WithMinReplicas(2)
		goal := Goal{Strategy: None, Repair: true, Restoring: true, Targets: peers(1, 2), Leaving: peers(3)}
		var kinds []Kind
		for _, move := range Make(p, goal).Moves {
			kinds = append(kinds, move.Kind)
		}
		assert.Equal(t, want, kinds, collection)
	}
}
