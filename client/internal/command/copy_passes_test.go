package command

import (
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// These tests place each write by a call of the command, so none needs time to pass. tests/migration has the real window.
func init() { writerWindow = time.Millisecond }

// The calls before which a test changes something.
const (
	afterComparing = "Points/Count"
	beforeChanging = "Collections/Update"
	beforeMoving   = "Collections/UpdateAliases"
	switchOver     = "copy v1 v2 --alias docs"
)

// copyScene has the points 0 to 9 in v1, behind the alias docs, and their verified copy v2.
type copyScene struct{ inProcess }

func startCopyScene(t *testing.T) copyScene {
	s := copyScene{startInProcess(t)}
	writeFBin(t, "rows.fbin", randomVectors(10, 2))
	s.line("load rows.fbin --collection v1 --distance dot")
	require.NoError(t, s.db.Alias(t.Context(), "docs", "v1"))
	s.line("copy v1 v2 --shards 3")
	s.line("verify v2 --wait 0")
	return s
}

func (s copyScene) open(name string) *vector.Collection[document] {
	c, err := vector.Open[document](s.t.Context(), s.db, name, vector.MustExist())
	require.NoError(s.t, err)
	return c
}

// write gives a point a payload that no other write has.
func (s copyScene) write(name string, id uint64) {
	point := document{ID: vector.Num(id), Vectors: map[string]any{"": []float32{1, float32(id)}}, Payload: map[string]any{"call": int64(len(s.cluster.Calls()))}}
	assert.NoError(s.t, s.open(name).Upsert(s.t.Context(), point))
}

func (s copyScene) delete(name string, ids ...uint64) {
	for _, id := range ids {
		assert.NoError(s.t, s.open(name).Delete(s.t.Context(), vector.Num(id)))
	}
}

func (s copyScene) points(name string) []document {
	page, err := s.open(name).Page(s.t.Context(), vector.Filter{})
	require.NoError(s.t, err)
	return page.Documents
}

func (s copyScene) has(name string, id uint64) bool {
	found, err := s.open(name).Get(s.t.Context(), vector.Num(id))
	require.NoError(s.t, err)
	return len(found) > 0
}

// before returns a desk at which something happens before the first call of a method.
func (s inProcess) before(method string, change func()) desk {
	once := sync.OnceFunc(change)
	d := s.desk
	d.target = forward(s.t, s.db.Raw().GetConnection(), func(called string) {
		if strings.HasSuffix(called, method) {
			once()
		}
	}, func(*qdrant.CollectionInfo) {})
	return d
}

// changesOf returns the methods with which a function has changed a collection.
func (s copyScene) changesOf(collection string, run func()) (methods []string) {
	earlier := len(s.cluster.Calls())
	run()
	for _, call := range s.cluster.Calls()[earlier:] {
		request, named := call.Request.(interface{ GetCollectionName() string })
		_, method, _ := strings.Cut(call.Method, "/")
		reads := slices.Contains(strings.Fields("Get Scroll Count Query QueryBatch CollectionExists CollectionClusterInfo"), method)
		if named && request.GetCollectionName() == collection && !reads {
			methods = append(methods, call.Method)
		}
	}
	return methods
}

func (s copyScene) interrupt(line string) {
	defer s.cluster.Server(0).FailCalls(qdranttest.CallFault{Method: "Upsert", Code: codes.PermissionDenied, Message: "no"})()
	s.refuses(line, "the same command continues")
}

func TestAFurtherPassWritesOnlyWhatDiffers(t *testing.T) {
	s := startCopyScene(t)
	s.write("v1", 3)
	s.write("v1", 20)
	s.delete("v1", 4)
	assert.Empty(t, s.changesOf("v1", func() {
		assert.Regexp(t, "copied 2 documents and deleted 1, collection v2 has 10\nthe last pass will take up to about", s.line("copy docs v2"))
	}))
	assert.Equal(t, s.points("v1"), s.points("v2"))
	assert.Empty(t, s.changesOf("v2", func() { assert.Zero(t, resultOf[copied](s.desk, "copy v1 v2").Copied) }))

	s.delete("v1", 20)
	s.write("v1", 5)
	assert.Empty(t, s.changesOf("v1", func() {
		said := s.line("copy docs v2 --alias docs")
		assert.Contains(t, said, "alias docs points to v2 instead of v1")
		assert.NotRegexp(t, "WARNING|waiting until the index", said)
	}))
	assert.Equal(t, s.points("v1"), s.points("docs"))
}

func TestAPassAfterTheSwitchIsRefused(t *testing.T) {
	for name, move := range map[string]func(copyScene){
		"the last pass": func(s copyScene) { s.line(switchOver) },
		"promote":       func(s copyScene) { s.line("promote v2 --alias docs --wait 0") },
		"another kind":  func(s copyScene) { s.line(switchOver + " --update") },
		"another client": func(s copyScene) {
			require.NoError(s.t, s.db.ChangeAliases(s.t.Context(), vector.SetAlias("docs_previous", "v1"), vector.SetAlias("docs", "v2")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := startCopyScene(t)
			move(s)
			s.write("docs", 3)
			s.delete("docs", 4)
			assert.Empty(t, s.changesOf("v2", func() {
				for _, line := range []string{"copy v1 v2", "copy v1 v2 --delete --overwrite", "copy v1 docs", switchOver, "copy docs v2"} {
					s.refuses(line, "nothing is copied")
				}
			}))
			s.line("rollback --alias docs")
			s.refuses("copy v1 v2", "an alias has pointed to collection v2")
			s.refuses("promote v2 --alias docs --wait 0", "FAIL +source")
			assert.False(t, s.has("v2", 4))
		})
	}
}

func TestNoCopyWritesToItsSourceThroughAnAlias(t *testing.T) {
	s := startCopyScene(t)
	assert.Empty(t, s.changesOf("v1", func() {
		for _, line := range []string{"copy docs v1", "copy v1 docs", "copy docs v1 --update", "copy docs v1 --only-missing"} {
			s.refuses(line, "both collection v1")
		}
	}))
}

func TestARunningPassStops(t *testing.T) {
	moveAlias := func(s copyScene) { assert.NoError(s.t, s.db.Alias(s.t.Context(), "docs", "v2")) }
	for name, c := range map[string]struct {
		at             string
		source, happen func(copyScene)
		refusal        string
	}{
		"before it begins":  {afterComparing, func(s copyScene) { s.write("v1", 3) }, moveAlias, "would undo"},
		"before it writes":  {beforeChanging, func(s copyScene) { s.write("v1", 3) }, moveAlias, "would undo"},
		"before it deletes": {beforeChanging, func(s copyScene) { s.delete("v1", 3) }, moveAlias, "would undo"},
		"for a later pass":  {afterComparing, func(s copyScene) { s.write("v1", 3) }, func(s copyScene) { s.line("copy v1 v2") }, "another pass"},
		"for a replacement": {afterComparing, func(s copyScene) { s.delete("v1", 3) }, func(s copyScene) {
			assert.NoError(s.t, s.db.DropCollection(s.t.Context(), "v2"))
			s.line("load rows.fbin --collection v2 --distance dot")
		}, "was replaced"},
	} {
		t.Run(name, func(t *testing.T) {
			s := startCopyScene(t)
			c.source(s)
			var want []document
			s.before(c.at, func() {
				c.happen(s)
				s.write("v2", 3)
				want = s.points("v2")
			}).refuses("copy v1 v2", c.refusal)
			assert.Equal(t, want, s.points("v2"))
		})
	}
}

func TestAPassUndoesNoWritesOfOthers(t *testing.T) {
	for name, add := range map[string]func(copyScene){
		"an application": func(s copyScene) { s.write("v2", 50) },
		"a swap":         func(s copyScene) { s.write("v2", 50); s.delete("v2", 1) },
		"an application, and a pass that fails": func(s copyScene) {
			s.write("v2", 50)
			s.write("v1", 1)
			s.interrupt("copy v1 v2 --overwrite")
		},
		"another source, after a pass that fails": func(s copyScene) {
			s.write("v1", 1)
			s.interrupt("copy v1 v2")
			s.line("copy v1 other")
			s.write("other", 50)
			s.line("copy other v2")
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := startCopyScene(t)
			add(s)
			s.write("v2", 4)
			want := s.points("v2")
			s.refuses("copy v1 v2", "would undo their writes")
			s.refuses("promote v2 --alias docs --wait 0", "others have changed the copy, and --allow-differences")
			assert.Equal(t, want, s.points("v2"))
			for range 2 {
				assert.Contains(t, s.line("copy v1 v2 --overwrite"), "keeps 1 points that v1 lacks, because others")
			}
			s.refuses(switchOver+" --overwrite", "has not moved: the copy keeps points.*--delete")
			assert.True(t, s.has("v2", 50))
			s.line("copy v1 v2 --delete")
			s.delete("v1", 2)
			s.line(switchOver)
			assert.Equal(t, s.points("v1"), s.points("docs"))
		})
	}
}

func TestASourceThatLosesItsPointsLeavesTheCopy(t *testing.T) {
	s := startCopyScene(t)
	s.delete("v1", 0, 1, 2, 3, 4, 5)
	assert.Contains(t, s.line("copy v1 v2"), "more than half")
	release := s.cluster.Server(0).FailCalls(qdranttest.CallFault{Method: "Points/Get", After: 5, Code: codes.PermissionDenied})
	s.refuses("copy v1 v2 --delete --page-size 1", "the same command continues")
	release()
	restoring := map[string]*qdrant.Value{restoreMark: qdrant.NewValueString("{}")}
	require.NoError(t, s.db.Raw().UpdateCollection(t.Context(), &qdrant.UpdateCollection{CollectionName: "v1", Metadata: restoring}))
	assert.Contains(t, s.line("copy v1 v2 --delete"), "a restore into the source has not finished")
	s.refuses(switchOver+" --delete", "has not moved: a restore")
	assert.Len(t, s.points("v2"), 10)
}

func TestAPointThatReturnsIsNotDeleted(t *testing.T) {
	s := startCopyScene(t)
	s.delete("v1", 3)
	s.before(afterComparing, func() { s.write("v1", 3) }).line("copy v1 v2")
	assert.True(t, s.has("v2", 3))
}

func TestOtherCopiesDeleteNothing(t *testing.T) {
	s := startCopyScene(t)
	s.line("load rows.fbin --collection foreign --distance dot")
	s.line("copy v1 updated --update")
	s.delete("v1", 3)
	for _, rest := range []string{"foreign", "updated", "v2 --update", "v2 --only-missing", "v2 --filter a=b", "v2 --to " + s.target} {
		s.line("copy v1 " + rest)
		assert.True(t, s.has(strings.Fields(rest)[0], 3), rest)
		s.refuses("copy v1 --delete "+rest, "--delete")
	}
	assert.Contains(t, s.line("copy v1 foreign --alias other"), "this is no last pass")
	s.line("export v2 rows.jsonl")
	assert.NotRegexp(t, "copied_from|copy_verified", textOfFile(t, "rows.jsonl.collection.json"))
}

func TestAnInterruptedCopyContinues(t *testing.T) {
	s := startCopyScene(t)
	release := s.cluster.Server(0).FailCalls(qdranttest.CallFault{Method: "Scroll", After: 6, Code: codes.PermissionDenied})
	s.refuses("copy v1 v3 --page-size 1", "the same command continues")
	release()
	require.True(t, s.has("v3", 0))
	s.delete("v1", 0)
	s.refuses("promote v3 --alias docs --min-points 1 --wait 0", "FAIL +source")
	result := resultOf[copied](s.desk, "copy v1 v3")
	assert.Less(t, result.Copied, 9)
	assert.Equal(t, s.points("v1"), s.points("v3"))
}

// lateWrites are the kinds of changes of point 3 or 20, by what they make of the copy.
var lateWrites = map[string]func(copyScene){
	"point 3 is changed":  func(s copyScene) { s.write("v1", 3) },
	"point 3 is surplus":  func(s copyScene) { s.delete("v1", 3) },
	"point 20 is missing": func(s copyScene) { s.write("v1", 20) },
}

func TestAChangeDuringTheLastPassKeepsTheAlias(t *testing.T) {
	for want, change := range lateWrites {
		t.Run(want, func(t *testing.T) {
			s := startCopyScene(t)
			s.write("v1", 5)
			s.before("Points/Upsert", func() { change(s) }).refuses(switchOver, "has not moved.*a writer is still running.*"+want)
			assert.Equal(t, map[string]string{"docs": "v1"}, s.aliases())
			s.line(switchOver)
			assert.Equal(t, s.points("v1"), s.points("docs"))
		})
	}
}

func TestLateWritesAreListed(t *testing.T) {
	for want, change := range lateWrites {
		for _, line := range []string{switchOver, "promote v2 --alias docs --wait 0"} {
			t.Run(want+" after "+line, func(t *testing.T) {
				s := startCopyScene(t)
				s.before(beforeMoving, func() { change(s) }).refuses(line, "(?s)late write: "+want+" in v2.*alias docs has moved, but late writes to 1 points")
				assert.Equal(t, "v2", s.aliases()["docs"])
			})
		}
	}
}

func TestWritesToTheCopyAreNoLateOnes(t *testing.T) {
	s := startCopyScene(t)
	a := s.before(beforeMoving, func() {
		s.write("v2", 1)
		s.write("v2", 30)
		s.delete("v2", 2)
		s.write("v1", 3)
	}).run(strings.Fields(switchOver + " --output json")...)
	assert.Equal(t, 1, a.code)
	var result copied
	require.NoError(t, json.Unmarshal([]byte(a.out), &result))
	assert.Equal(t, &sourceChange{Points: []difference{{ID: vector.Num(3), Kind: changedPoint}}}, result.Late)
}

func TestAFailedSearchForLateWritesIsNoSuccess(t *testing.T) {
	s := startCopyScene(t)
	s.before(beforeMoving, func() {
		s.cluster.Server(0).FailCalls(qdranttest.CallFault{Method: "Scroll", Code: codes.PermissionDenied})
	}).refuses(switchOver, "has moved, but late writes to collection v1 may be unnoticed")
}

func TestTheLastPassWaitsForQueuedWrites(t *testing.T) {
	s := startCopyScene(t)
	var mu sync.Mutex
	looks := 0
	queued := s.desk
	queued.target = forwardWith(t, s.db.Raw().GetConnection(), func(info *qdrant.CollectionInfo) {
		mu.Lock()
		defer mu.Unlock()
		looks++
		if looks == 30 {
			s.write("v1", 3)
		} else if looks < 30 {
			info.UpdateQueue = &qdrant.UpdateQueueInfo{Length: uint64(looks % 2)} // only some peers have the queue
		}
	})
	assert.Contains(t, queued.line(switchOver), "copied 1 documents")
}

func TestPromoteRefusesACopyThatDiffers(t *testing.T) {
	for want, change := range lateWrites {
		t.Run(want, func(t *testing.T) {
			s := startCopyScene(t)
			change(s)
			assert.Empty(t, s.changesOf("v2", func() {
				s.refuses("promote v2 --alias docs --wait 0", "(?s)FAIL +source.*"+want+".*--allow-differences.*still points to v1")
			}))
			assert.Contains(t, s.line("promote v2 --alias docs --allow-differences --wait 0"), "v2 instead of v1")
			assert.Contains(t, s.line("promote v2 --alias docs --wait 0"), "still points to v2")
		})
	}
}

func TestACopyOutlivesItsSource(t *testing.T) {
	s := startCopyScene(t)
	require.NoError(t, s.db.DropCollection(t.Context(), "v1"))
	assert.Contains(t, s.line("promote v2 --alias v1 --wait 0"), "which no longer exists")
}

func TestTheLastPassNeedsTheSlowChecks(t *testing.T) {
	s := startCopyScene(t)
	require.NoError(t, s.open("v1").Upsert(t.Context(), document{ID: vector.Num(3), Vectors: map[string]any{"": []float32{0, 0}}}))
	s.line("copy v1 v2")
	s.refuses("verify v2 --wait 0", "vectors are zero")
	s.refuses(switchOver, "(?s)has not passed vector verify.*has not moved.*vectors are zero")
	assert.Equal(t, "v1", s.aliases()["docs"])
	s.line("verify v2 --allow-degenerate --wait 0")
	require.NoError(t, s.db.Alias(t.Context(), "writers", "v1"))
	assert.Contains(t, s.line(switchOver), "alias writers still points to v1")
}

func TestTheSlowChecksSeeTheWholeCopy(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIP: slow; run: make test-all")
	}
	s := startCopyScene(t)
	s.interrupt("copy v1 v3")
	assert.Regexp(t, "(?s)v3 instead of v1.*ok +count +10 points.*ok +recall", s.line("copy v1 v3 --alias docs"))
}

func TestACopyOfALiveSourceCanGetAnAliasOnRequest(t *testing.T) {
	s := startCopyScene(t)
	s.before(afterComparing, func() { s.write("v1", 3) }).line(switchOver + " --allow-differences")
	assert.Equal(t, "v2", s.aliases()["docs"])
}

func TestAMigrationNoticesALateUpdate(t *testing.T) {
	from, to := startCopyScene(t), startInProcess(t)
	migrate := "migrate v1 --delete --yes --to " + to.target
	late := from.before(afterComparing, func() { from.write("v1", 3) })
	late.refuses(migrate, "(?s)a writer is still running.*point 3 is changed.*not equal")
	assert.Contains(t, late.line(migrate), "both sides are equal")
}

func TestAMigrationNoticesAStateThatTheSourceHadForAMoment(t *testing.T) {
	from, to := startCopyScene(t), startInProcess(t)
	migrate := "migrate v1 --delete --yes --to " + to.target
	set := func(state string) {
		point := document{ID: vector.Num(3), Vectors: map[string]any{"": []float32{1, 3}}, Payload: map[string]any{"state": state}}
		assert.NoError(t, from.open("v1").Upsert(t.Context(), point))
	}
	// The pass reads the point to write it, and then to check it. The source is read once more after that.
	var armed atomic.Bool
	var gets atomic.Int32
	d := from.desk
	d.target = forward(t, from.db.Raw().GetConnection(), func(called string) {
		switch {
		case !armed.Load():
		case strings.HasSuffix(called, "Points/Get") && gets.Add(1) == 2: // the first is of the comparison
			set("locked")
		case strings.HasSuffix(called, "Points/Scroll") && gets.Load() > 1:
			set("free")
		}
	}, func(*qdrant.CollectionInfo) {})
	d.line(migrate)
	set("free")
	armed.Store(true)
	d.refuses(migrate, "not equal")
}
