package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCopyKeepsABrokenCopyFromAnAlias(t *testing.T) {
	s := startInProcess(t)
	writeText(t, "a.csv", "id,vector,lang\n1,[1 2],en\n2,[3 1],en\n")
	s.line("load a.csv --collection indexed --index lang:keyword")
	s.line("load a.csv --collection plain")
	assert.Contains(t, s.line("copy indexed v1 --alias docs"), "alias docs points to v1")
	s.refuses("copy v1 empty --filter lang=EN --alias docs", "still points to v1.*check count.*vector promote empty")
	s.refuses("copy plain v2 --alias docs", "lang:keyword is missing")
	assert.Equal(t, "v1", s.aliases()["docs"])
	assert.Contains(t, s.line("copy plain v2 --alias docs --allow-changes"), "v2 instead of v1")
	assert.Contains(t, s.line("copy v1 empty --filter lang=EN --alias docs --min-points 0"), "empty instead of v2")
}

func TestPromoteNotesWhatApplicationsMustKnow(t *testing.T) {
	s := startInProcess(t)
	writeText(t, "a.csv", "id,page_content,price\n1,a,1\n2,b,2.5\n")
	writeText(t, "b.csv", "id,text,price\n1,a,1\n2,b,ask\n")
	s.line("load a.csv --collection v1 --embed page_content --embed-model m --embed-url " + serveHashes(t, 0, strings.ToLower))
	s.line("load b.csv --collection v2 --embed text --embed-model m --embed-url " + serveHashes(t, 0, strings.ToUpper))
	require.NoError(t, s.db.Alias(t.Context(), "docs", "v1"))
	assert.Regexp(t, "(?s)another model.*page_content is missing.*price is text instead of a number", s.line("promote v2 --alias docs --recall 0"))
	assert.NotContains(t, s.line("copy v2 v3 --alias docs"), "applications must change")
}

func TestAnUpdateLeavesNoTextWithItsOldVector(t *testing.T) {
	s := startInProcess(t)
	writeText(t, "a.csv", numberedTexts(3))
	s.line("load a.csv --collection c --embed text --embed-model m --embed-url " + serveHashes(t, 0, strings.ToLower))
	writeText(t, "same.csv", "id,text,price\n1,text 1,5\n")
	s.line("load same.csv --collection c --update")
	writeText(t, "new.csv", "id,text\n1,corrected\n")
	s.refuses("load new.csv --collection c --update", "--embed text.*--skip-bad-rows")
	assert.Contains(t, s.line("query c --id 1"), `"text 1"`)
	s.line("load new.csv --collection c --update --embed text")
	assert.Contains(t, s.line("query c --limit 1 --text corrected"), `{"price":5,"text":"corrected"}`)
}

func TestAPromotionSaysWhatItWouldDrop(t *testing.T) {
	s := startInProcess(t)
	writeText(t, "a.csv", "id,vector\n1,[1 2]\n2,[3 1]\n")
	s.line("load a.csv --collection v1")
	assert.NotContains(t, s.line("promote v1 --alias docs --recall 0"), "v1 has")
	said := s.line("copy v1 v2 --alias docs")
	assert.Contains(t, said, "v2 has 2 points, and v1 has 2 points")
	assert.NotContains(t, said, "WARNING")

	s.line("copy v2 v3")
	writeText(t, "later.csv", "id,vector\n3,[1 4]\n")
	s.line("load later.csv --collection docs")
	assert.Regexp(t, "WARNING: v3 has 2 points, but v2 has 3 points.*rollback --alias docs", s.line("promote v3 --alias docs --recall 0 --allow-differences"))
	assert.Contains(t, s.line("copy v2 v4 --alias docs"), "WARNING: v4 has 3 points, but v3 has 2 points")

	want := &replacement{InUse: pointCount{Collection: "v4", Points: 3}, Next: pointCount{Collection: "v1", Points: 2}}
	assert.Equal(t, want, resultOf[switched](s.desk, "promote v1 --alias docs --recall 0").Counts)
}
