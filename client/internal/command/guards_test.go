package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/vector/tune"
)

// inProcess is a desk in an empty directory, at the in-process server.
type inProcess struct {
	desk
	db      *vector.DB
	cluster *qdranttest.Cluster
}

func startInProcess(t *testing.T) inProcess {
	cluster := qdranttest.Start(t, 1, qdranttest.Options{})
	t.Chdir(t.TempDir())
	return inProcess{desk{t: t, target: cluster.Target()}, connected(t, cluster), cluster}
}

func (s inProcess) aliases() map[string]string {
	aliases, err := s.db.Aliases(s.t.Context())
	require.NoError(s.t, err)
	return aliases
}

func textOfFile(t *testing.T, path string) string {
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(content)
}

func TestWhichPointsAWriteMayReplace(t *testing.T) {
	type named = map[string]any
	one, two := []float32{1, 0}, []float32{0, 1}
	stored := document{Vectors: named{"a": one}, Payload: named{"text": "old"}}
	numberedTexts := guard{numbered: true, embedded: "a"}
	for name, c := range map[string]struct {
		guard   guard
		next    document
		refusal string
	}{
		"a vector would be erased":    {guard{erases: true}, document{Vectors: named{"b": one}}, "would be erased"},
		"it is replaced":              {guard{erases: true}, document{Vectors: named{"a": two}}, ""},
		"it is embedded again":        {guard{erases: true, embedded: "a"}, document{text: "new"}, ""},
		"another one is embedded":     {guard{erases: true, embedded: "b"}, document{text: "new"}, "would be erased"},
		"the same numbered row":       {guard{numbered: true}, document{Vectors: named{"a": one}}, ""},
		"another numbered row":        {guard{numbered: true}, document{Vectors: named{"a": two}}, "another file"},
		"the same numbered text":      {numberedTexts, document{text: "old", Payload: named{"text": "old"}}, ""},
		"another numbered text":       {numberedTexts, document{text: "new", Payload: named{"text": "new"}}, "another file"},
		"a text that is not stored":   {numberedTexts, document{text: "new"}, "another file"},
		"that text in a resumed load": {guard{numbered: true, embedded: "a", resumed: true}, document{text: "new"}, ""},
	} {
		err := c.guard.check(stored, c.next, nil)
		if c.refusal == "" {
			assert.NoError(t, err, name)
		} else {
			assert.ErrorContains(t, err, c.refusal, name)
		}
	}
}

func TestWritesAreComparedWithTheStoredPoints(t *testing.T) {
	s := startInProcess(t)
	rows := randomVectors(4, 2)
	writeFBin(t, "first.fbin", rows[:2])
	writeFBin(t, "second.fbin", rows[2:])
	s.line("load first.fbin --collection parts")
	s.refuses("load second.fbin --collection parts", "another file")
	release := s.cluster.Server(0).FailCalls(qdranttest.CallFault{Method: "Points/Get", Code: codes.PermissionDenied, Message: "no"})
	s.refuses("load first.fbin --collection parts", "nothing is written")
	release()
	s.line("load second.fbin --collection parts --overwrite")

	writeText(t, "both.jsonl", `{"id": 1, "vector": {"a": [1], "b": [2]}}`)
	writeText(t, "a.jsonl", `{"id": 1, "vector": [3]}`)
	s.line("load both.jsonl --format points --collection two")
	s.line("load a.jsonl --collection one --vector-name a")
	s.refuses("load a.jsonl --collection two --vector-name a", `has the vector "b"`)
	s.refuses("copy one two", `has the vector "b"`)
	s.refuses("copy two one", `no dense vector "b"`)
	s.refuses("copy one one", "the same collection")
	writeText(t, "bare.jsonl", `{"id": 1, "$qdrant": {}}`)
	s.refuses("load bare.jsonl --collection one", `has the vector "a"`)

	s.line("copy one other")
	require.NoError(t, s.db.SaveModel(t.Context(), "one", "a", vector.Model{Name: "small"}))
	require.NoError(t, s.db.SaveModel(t.Context(), "other", "a", vector.Model{Name: "large"}))
	s.refuses("copy one other", "vectors of the model large")
	s.line("export one one.jsonl")
	s.refuses("load one.jsonl --collection other", "vectors of the model large")
}

func TestAnotherModelWritesNothing(t *testing.T) {
	s, e := startInProcess(t), startEndpoint(t)
	writeText(t, "a.csv", "id,text\n1,one\n")
	const load = "load a.csv --collection c --embed text --embed-url "
	s.line(load + e.url + "/a --embed-model small")
	s.refuses(load+e.url+"/a --embed-model large", `embedded with the model "small"`)
	s.refuses(load+e.url+"/b", "another model than small")
}

func TestNumbersThatTheDatatypeWouldChange(t *testing.T) {
	for datatype, x := range map[qdrant.Datatype]float32{qdrant.Datatype_Uint8: 1.5, qdrant.Datatype_Float16: 1e5} {
		dense := map[string]*qdrant.VectorParams{"": {Datatype: &datatype, Distance: qdrant.Distance_Dot}}
		assert.ErrorContains(t, checkVectors(document{Vectors: map[string]any{"": []float32{x}}}, dense, nil), "cannot hold")
	}
}

func TestOnlyAVerifiedCollectionIsPromoted(t *testing.T) {
	s := startInProcess(t)
	rows := randomVectors(20, 4)
	writeFBin(t, "all.fbin", rows)
	writeFBin(t, "few.fbin", rows[:3])
	for _, name := range []string{"v1", "v2", "taken_previous"} {
		s.line("load all.fbin --collection " + name)
	}
	s.line("load few.fbin --collection few")
	require.NoError(t, s.db.Raw().CreateCollection(t.Context(), &qdrant.CreateCollection{
		CollectionName: "off", VectorsConfig: qdrant.NewVectorsConfig(&qdrant.VectorParams{Size: 4, Distance: qdrant.Distance_Cosine}),
		OptimizersConfig: &qdrant.OptimizersConfigDiff{IndexingThreshold: new(uint64(0))},
	}))
	s.line("load all.fbin --collection off")
	writeText(t, "bad.jsonl", `{"like": 1, "expect": [99]}`)
	s.line("promote v1 --alias docs")
	for line, refusal := range map[string]string{
		"promote few --alias docs":                    "expected at least 10",
		"promote v2 --alias docs --points 21":         "expected 21",
		"promote v2 --alias docs --queries bad.jsonl": "fails the check hits",
		"promote off --alias docs --wait 0":           "fails the check index",
		"promote docs --alias other":                  "there is no collection docs",
		"promote v2 --alias taken":                    "cannot be an alias",
		"rollback --alias docs":                       "there is no alias docs_previous",
	} {
		s.refuses(line, refusal)
		assert.Equal(t, map[string]string{"docs": "v1"}, s.aliases(), line)
	}
	for range 2 {
		s.line("promote v2 --alias docs")
		assert.Equal(t, map[string]string{"docs": "v2", "docs_previous": "v1"}, s.aliases())
	}

	defer s.cluster.Server(0).FailCalls(qdranttest.CallFault{Method: "Upsert", Code: codes.PermissionDenied, Message: "no"})()
	s.refuses("copy v1 v3 --alias docs", "the same command continues")
	assert.Equal(t, "v2", s.aliases()["docs"], "a copy that fails switches no alias")
}

func TestAnIndexThatIsNotReadyFails(t *testing.T) {
	config := &qdrant.CollectionConfig{OptimizerConfig: &qdrant.OptimizersConfigDiff{}}
	assert.False(t, checkIndex(&qdrant.CollectionInfo{Config: config, Status: qdrant.CollectionStatus_Yellow}).Passed)
	assert.True(t, checkIndex(&qdrant.CollectionInfo{Config: config, Status: qdrant.CollectionStatus_Green}).Passed)
}

func TestALowRecallFails(t *testing.T) {
	o := verifyOptions{recall: 0.95}
	assert.False(t, o.judgeRecall(tune.Measurement{Recall: 0.94, Queries: 200}, false).Passed)
	assert.True(t, o.judgeRecall(tune.Measurement{Recall: 0.95, Queries: 200}, false).Passed)
}

func TestAFailedExportReplacesNothing(t *testing.T) {
	s := startInProcess(t)
	writeLines(t, "rows.jsonl", randomVectors(30, 2))
	s.line("load rows.jsonl --collection a")
	s.line("copy a b")
	writeText(t, "out.jsonl", "earlier")
	s.refuses("export a out.jsonl --payload titel", "no point has the field titel")
	release := s.cluster.Server(0).FailCalls(qdranttest.CallFault{Method: "Scroll", Code: codes.PermissionDenied, Message: "no", After: 1})
	s.refuses("export a out.jsonl --page-size 10", "10 rows are written")
	release()
	release = s.cluster.Server(0).FailCalls(qdranttest.CallFault{Method: "Count", Code: codes.PermissionDenied, Message: "no"})
	s.refuses("export a out.jsonl", "continuing at row 10")
	release()
	s.refuses("export b out.jsonl", "belongs to an export of something else")
	checkpoint := textOfFile(t, "out.jsonl.progress")
	writeText(t, "out.jsonl.progress", strings.Replace(checkpoint, `"version":3`, `"version":99`, 1))
	s.refuses("export a out.jsonl", "from a newer version")
	assert.Equal(t, "earlier", textOfFile(t, "out.jsonl"))

	s.line("export a out.jsonl --restart --settings out.jsonl.collection.json")
	assert.FileExists(t, "out.jsonl.collection.json")
}

func TestDevicesAreNotReplaced(t *testing.T) {
	folder := t.TempDir()
	for path, want := range map[string]bool{"-": true, "/dev/fd/99": true, folder: true, "/dev/shm/a": false, filepath.Join(folder, "a"): false} {
		assert.Equal(t, want, isStream(path), path)
	}
}

func TestTheJournalKeepsWhatIsNotAcknowledged(t *testing.T) {
	r := &record{path: filepath.Join(t.TempDir(), "progress")}
	j := openJournal(r, vector.Model{Name: "m"})
	embedder := vector.OpenAIEmbedder{URL: startEndpoint(t).url}
	filesAfter := func(text string, end int) int {
		_, err := j.embed(t.Context(), embedder, []string{text}, end)
		require.NoError(t, err)
		entries, err := os.ReadDir(r.journalDirectory())
		require.NoError(t, err)
		return len(entries)
	}
	assert.Equal(t, 1, filesAfter("a", 1))
	assert.Equal(t, 2, filesAfter("b", 2))
	require.NoError(t, r.save(2))
	assert.Equal(t, 1, filesAfter("c", 3))
}
