package collections

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/clusterstub"
)

func promotedScene() *scene {
	s := &scene{Cluster: clusterstub.New(1, 2), memory: state{}}
	s.Add("c")
	s.Add("restored")
	s.Aliases["a"] = "restored"
	s.Metadata[marks.AdoptDeclarations] = "true"
	return s
}

// pass is one pass of a tend that has just started.
func (s *scene) pass(t *testing.T, values string) error {
	t.Helper()
	file, err := declaration.Parse([]byte(values))
	require.NoError(t, err)
	a := Applier{File: file, Store: s.memory, Peers: s.Client().Peers, Paired: true, Report: func(string) {}}
	problems, err := a.Reconcile(t.Context())
	return errors.Join(append(problems, err)...)
}

const endsAdoption = "DELETE /cluster/metadata/keys/" + marks.AdoptDeclarations

func TestAPromotedClusterIsAdoptedAsItIs(t *testing.T) {
	t.Parallel()
	const values = "{collections: {lost: {config: {vectors: {}}}}, aliases: {a: {collection: c}, gone: {collection: c, movable: true}}}"
	s := promotedScene()
	for range 2 {
		err := s.pass(t, values)
		assert.ErrorContains(t, err, "aliases.a: it was moved to restored")
		assert.ErrorContains(t, err, "aliases.gone: it has existed and is gone")
		assert.ErrorContains(t, err, "collections.lost: the collection has vanished")
		assert.Equal(t, endsAdoption, collectionChanges(s.Changes("")))
		delete(s.Metadata, marks.AdoptDeclarations) // the stub does not
	}

	assert.Error(t, s.pass(t, "aliases: {a: {misspelled: c}}"))
	assert.ErrorContains(t, s.pass(t, "aliases: {a: {collection: c}}"), "was moved", "a mistake does not erase the memory")

	s.Add("next")
	require.NoError(t, s.pass(t, "aliases: {a: {collection: next}}"))
	assert.Len(t, s.Changes("aliases.*next"), 1, "a later declaration is carried out")
}

func TestAnAdoptionEndsOnlyWhenItIsRemembered(t *testing.T) {
	t.Parallel()
	for name, arrange := range map[string]func(*scene){
		"no mark is read":      func(s *scene) { s.Fail("^GET /cluster/metadata", 0) },
		"an unreadable memory": func(s *scene) { s.memory["aliases.v1"] = "{" },
	} {
		s := promotedScene()
		arrange(s)
		assert.Error(t, s.pass(t, "aliases: {a: {collection: c}}"), name)
		assert.Empty(t, s.Changes(""), name)
	}
}

func TestAnAdoptionEndsWithoutDeclarations(t *testing.T) {
	t.Parallel()
	s := promotedScene()
	require.NoError(t, s.pass(t, "{}"))
	assert.Equal(t, endsAdoption, collectionChanges(s.Changes("")))
	assert.Empty(t, s.memory)
}
