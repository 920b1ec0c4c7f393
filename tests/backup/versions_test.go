package backup

import (
	"bytes"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/servertest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

const checks = "checking whether incremental backups work"

// asUntested makes a server call itself a later patch.
func asUntested(w http.ResponseWriter, r *http.Request, next http.Handler) {
	if r.URL.Path != "/" && r.URL.Path != "/telemetry" {
		next.ServeHTTP(w, r)
		return
	}
	r.Header.Set("Accept-Encoding", "identity")
	rewrite(w, r, next, func(answer []byte) []byte {
		w.Header().Del("Content-Length")
		return bytes.ReplaceAll(answer, []byte(`"version":"`+serverversion.Newest), []byte(`"version":"`+serverversion.Newest+"99"))
	})
}

func (f folder) reused(t *testing.T) int64 {
	t.Helper()
	return f.identity.Newest(t, f.Catalog).Summary.Reused
}

// Given compose's server, which has no cluster mode, in an untested version; When it is backed up; Then the first
// backup checks it, and the next shares the segments. If the check fails, backups are whole, and say why.
func TestIncrementalBackupsOfAnUntestedSingleServer(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	store, s := startStore(t), startServers(t, 1, qdrantprocess.Options{Single: true})
	s.Call(t, "PUT", "/collections/words", `{"vectors": {"size": 16, "distance": "Dot"}, "optimizers_config": {"indexing_threshold": 1}}`)
	s.busy().Upsert(t, "words", 0, 200, 16)
	s.awaitGraph(t, "words", 200)
	s.flag = "--url=" + before(t, s.URL, asUntested)
	f := newIncremental(t, store)
	assert.Contains(t, f.works(t, "backup", s.flag), checks)
	assert.NotContains(t, f.works(t, "backup", s.flag), checks)
	assert.Positive(t, f.reused(t))
	assert.Equal(t, []string{"words"}, s.collections(t))
	f.requireRestores(t, s, "words")

	s.flag = "--url=" + before(t, s.URL, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/partial/create") {
			http.NotFound(w, r)
			return
		}
		asUntested(w, r, next)
	})
	f = newIncremental(t, store)
	f.works(t, "backup", s.flag)
	assert.Contains(t, f.works(t, "backup", s.flag), "has the result failed")
	assert.Zero(t, f.reused(t))
	f.requireRestores(t, s, "words")
}

var advice = regexp.MustCompile(`run shepherd (check --features[ a-z-]*)`)

// followAdvice runs the command that a backup names, without the variables of the backup.
func (f folder) followAdvice(t *testing.T, s servers) {
	t.Helper()
	said := f.works(t, "backup", s.flag)
	command := advice.FindStringSubmatch(said)
	require.NotNil(t, command, said)
	f.env = map[string]string{"SHEPHERD_API_KEY": apiKey}
	_, checked := f.run(t.Context(), append(strings.Fields(command[1]), s.flag)...) // the features of a pod need not work here
	require.Regexp(t, `incremental +works`, checked)
}

func TestTheAdviceForAnUntestedClusterWorks(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	f, s := newIncremental(t, startStore(t)), startServers(t, 1, qdrantprocess.Options{})
	s.createSealed(t, 1, 1)
	s.flag = "--url=" + before(t, s.URL, asUntested)
	f.followAdvice(t, s)
	f.works(t, "backup", s.flag)
	f.works(t, "backup", s.flag)
	assert.Positive(t, f.reused(t))
}

// Given servers of the previous minor version; When they are backed up in segments and with the log;
// Then the backups share their objects, and the present version restores them.
func TestIncrementalBackupsOfThePreviousVersion(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	previous := servertest.RequirePrevious(t)
	for name, single := range map[string]bool{"a cluster": false, "a single server": true} {
		t.Run(name, func(t *testing.T) {
			store, source := startStore(t), startServers(t, 1, qdrantprocess.Options{Binary: previous, Single: single})
			target := startServers(t, 1, qdrantprocess.Options{})
			source.Call(t, "PUT", "/collections/words", `{"vectors": {"size": 16, "distance": "Dot"}, "optimizers_config": {"indexing_threshold": 1}}`)
			source.busy().Upsert(t, "words", 0, 200, 16)
			source.awaitGraph(t, "words", 200)
			requireRestored := func(f folder) {
				t.Helper()
				assert.Positive(t, f.reused(t))
				f.dial = newFolder(t, store).dial
				f.works(t, "restore", target.flag)
				const all = `{"limit": 1000, "with_vector": true}`
				assert.Equal(t, source.Call(t, "POST", "/collections/words/points/scroll", all), target.Call(t, "POST", "/collections/words/points/scroll", all))
				target.empty(t)
			}
			segments := newIncremental(t, store)
			logged, withSidecars := withLog(t, store, source)
			if !single {
				segments.followAdvice(t, source)
				logged.followAdvice(t, withSidecars)
			}
			segments.works(t, "backup", source.flag)
			logged.works(t, "backup", withSidecars.flag)
			source.Call(t, "POST", "/collections/words/points/delete?wait=true", `{"points": [1, 2]}`)
			segments.works(t, "backup", source.flag)
			requireRestored(segments)
			source.busy().Upsert(t, "words", 190, 210, 16)
			logged.continues(t, withSidecars)
			requireRestored(logged)
		})
	}
}
