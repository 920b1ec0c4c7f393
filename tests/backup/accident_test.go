package backup

import (
	"fmt"
	"maps"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
)

// declaredDocs has the plugin's commands run here, and fills a declared collection. gRPC would round the hash of point 940.
const declaredDocs = `
PATH=$PWD:$PATH
kubectl() { "$@"; }
qcurl() { curl -fsS --noproxy '*' -H "api-key: $QDRANT_API_KEY" -H 'Content-Type: application/json' "$SHEPHERD_URL$1" "${@:2}"; }
write() { qcurl "/collections/docs/points$1?wait=true" -d "${@:2}"; }
echo 'collections: {docs: {config: {vectors: {size: 2, distance: Dot}}, indexes: {user: integer}}}' >values.yaml
shepherd apply --file values.yaml
for n in $(seq 1000); do echo "{\"id\": $n, \"vector\": [$n, 1], \"user\": $n}"; done >docs.jsonl
vector load docs.jsonl --collection docs
write /payload '{"points": [940], "payload": {"hash": 18446744073709551613}}'
`

// laterWrites follow the good backup. One subject is erased, and writes again under another id.
const laterWrites = `
shepherd erase --collection docs --where user=%[1]d --record - >>erasures.jsonl
write '' '{"points": [{"id": 200%[1]d, "vector": [1, 1], "payload": {"user": %[1]d}}]}' -X PUT
write /payload '{"points": [950], "payload": {"edit": %[1]d}}'
`

const deleteMost = `write /delete '{"filter": {"must": [{"key": "user", "range": {"gte": 10, "lte": 900}}]}}'`

// operator types docs/operations/restore.md at one server.
type operator struct {
	*manual.Shell
	f folder
	s servers
}

func newOperator(t *testing.T) operator {
	t.Helper()
	f, s := newFolder(t, startStore(t)), startServers(t, 1, qdrantprocess.Options{})
	directory := t.TempDir()
	require.NoError(t, exec.CommandContext(t.Context(), "go", "build", "-o", directory, "../../cmd/shepherd", "../../client/cmd/vector").Run())
	env := []string{"SHEPHERD_URL=" + s.urls()[0], "QDRANT_TARGET=" + s.Servers[0].GRPC(), "QDRANT_API_KEY=" + apiKey}
	variables := objectstore.Keys(objectstore.Root)
	maps.Copy(variables, f.env)
	for name, value := range variables {
		env = append(env, name+"="+value)
	}
	o := operator{manual.NewShell(t, directory, env...), f, s}
	o.Type(t, declaredDocs)
	return o
}

// blocksUnder returns the commands of a section of the page.
func blocksUnder(t *testing.T, heading string) (blocks []string) {
	t.Helper()
	for _, block := range manual.Blocks(t, "operations/restore.md") {
		if block.Heading == heading {
			blocks = append(blocks, block.Text)
		}
	}
	require.NotEmpty(t, blocks, heading)
	return blocks
}

func (o operator) follow(t *testing.T, headings ...string) (said string) {
	t.Helper()
	for _, heading := range headings {
		for _, block := range blocksUnder(t, heading) {
			said += o.Type(t, block)
		}
	}
	return said
}

func (o operator) points(t *testing.T, collection string) []clusterapi.Point {
	t.Helper()
	page, err := o.s.api.Scroll(t.Context(), collection, clusterapi.ScrollRequest{Limit: 2000, WithPayload: true, WithVector: true})
	require.NoError(t, err)
	return page.Points
}

// suffer takes a good backup, lets a subject be erased, and has an accident. It returns the points right before that.
func (o operator) suffer(t *testing.T, subject int, accident string) []clusterapi.Point {
	t.Helper()
	o.f.works(t, "backup", o.s.flag)
	backups := o.f.list(t)
	o.Type(t, "GOOD="+string(backups[len(backups)-1].ID))
	o.Type(t, fmt.Sprintf(laterWrites, subject))
	before := o.points(t, "docs")
	o.Type(t, accident)
	return before
}

// TestTheManualUndoesAccidents: Given writes and an erasure since the backup; When the page's steps are typed after one accident
// after another; Then each point is as it was right before the accident.
func TestTheManualUndoesAccidents(t *testing.T) {
	t.Parallel()
	o := newOperator(t)

	t.Run("deleted points", func(t *testing.T) {
		want := o.suffer(t, 1, deleteMost)
		o.f.works(t, "backup", o.s.flag)
		good, damaged := string(o.f.list(t)[0].ID), string(o.f.list(t)[1].ID)
		plan := []string{"restore", o.s.flag, "--as=docs-restored", "--dry-run"}
		assert.Regexp(t, `(?s)`+damaged+`.*restore it with --backup `+good, o.f.works(t, plan...))
		assert.NotContains(t, o.f.works(t, append(plan, "--backup", damaged)...), "warning")

		assert.Contains(t, o.follow(t, "After an accident", "Points were deleted"), "added 891 missing points")
		assert.Equal(t, want, o.points(t, "docs"))
	})
	// The restored collection of the first accident is still there.
	t.Run("an interrupted copy after a second accident", func(t *testing.T) {
		want := o.suffer(t, 2, deleteMost)
		o.follow(t, "After an accident")
		steps := blocksUnder(t, "After an accident")
		// An interruption leaves some of the points copied, and the application then edits one of them.
		o.Type(t, `vector copy "docs-$GOOD" docs --only-missing --filter 'user < 400'`)
		o.Type(t, `write /payload '{"points": [10], "payload": {"edit": true}}'`)
		edited := o.Type(t, "qcurl /collections/docs/points/10 | grep -o '\"payload.*\"vector\"'")

		assert.Contains(t, o.Type(t, "{ "+steps[1]+"\n} || true"), "exists")
		o.Type(t, steps[2])
		assert.Contains(t, o.follow(t, "Points were deleted", "Finish"), "added 501 missing points")
		assert.Equal(t, edited, o.Type(t, "qcurl /collections/docs/points/10 | grep -o '\"payload.*\"vector\"'"))
		o.Type(t, `write /payload/delete '{"points": [10], "keys": ["edit"]}'`)
		assert.Equal(t, want, o.points(t, "docs"))
	})
	t.Run("overwritten and added points", func(t *testing.T) {
		want := o.suffer(t, 3, `write /payload/clear '{"points": [7, 8, 995]}'
			write '' '{"batch": {"ids": [996, 5000], "vectors": [[0, 0], [0, 0]], "payloads": [{}, {"import": "faulty"}]}}' -X PUT`)
		o.follow(t, "After an accident", "Points were overwritten", "Points were added", "Finish")
		assert.Equal(t, want, o.points(t, "docs"))
	})
	t.Run("a switch that keeps the later writes", func(t *testing.T) {
		o.Type(t, `write /payload/delete '{"points": [940], "keys": ["hash"]}'`)
		want := o.suffer(t, 4, deleteMost)
		o.follow(t, "After an accident", "Switch to the backup instead")
		o.Type(t, `vector promote "docs-$GOOD" --alias live --min-points 1`)
		assert.Equal(t, want, o.points(t, "live"))
	})
}
