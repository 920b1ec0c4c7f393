package backup

import (
	"fmt"
	"maps"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
)

// declaredDocs has the plugin's commands run here, and fills a declared collection.
const declaredDocs = `
PATH=$PWD:$PATH
kubectl() { "$@"; }
qcurl() { curl -fsS --noproxy '*' -H "api-key: $QDRANT_API_KEY" -H 'Content-Type: application/json' "$SHEPHERD_URL/collections/$1" "${@:2}"; }
echo 'collections: {docs: {config: {vectors: {size: 2, distance: Cosine}}, indexes: {user: integer}}}' >values.yaml
shepherd apply --file values.yaml
for n in $(seq 1000); do echo "{\"id\": $n, \"vector\": [$n, 1], \"user\": $n}"; done >docs.jsonl
vector load docs.jsonl --collection docs
`

func TestTheManualUndoesTwoAccidents(t *testing.T) {
	t.Parallel()
	f, s := newFolder(t, startStore(t)), startServers(t, 1, qdrantprocess.Options{})
	directory := t.TempDir()
	require.NoError(t, exec.CommandContext(t.Context(), "go", "build", "-o", directory, "../../cmd/shepherd", "../../client/cmd/vector").Run())
	env := []string{"SHEPHERD_URL=" + s.urls()[0], "QDRANT_TARGET=" + s.Servers[0].GRPC(), "QDRANT_API_KEY=" + apiKey}
	variables := objectstore.Keys(objectstore.Root)
	maps.Copy(variables, f.env)
	for name, value := range variables {
		env = append(env, name+"="+value)
	}
	shell := manual.NewShell(t, directory, env...)
	shell.Type(t, declaredDocs)
	plan := func(flags ...string) string {
		return f.works(t, append([]string{"restore", s.flag, "--as=docs-restored", "--dry-run"}, flags...)...)
	}

	for round := range 2 {
		f.works(t, "backup", s.flag)
		assert.NotContains(t, plan(), "warning")
		shell.Type(t, fmt.Sprintf(`erased=%d
			shepherd erase --collection docs --where user=$erased --record - >>erasures.jsonl
			qcurl 'docs/points/delete?wait=true' -d '{"filter": {"must": [{"key": "user", "range": {"lte": 900}}]}}'
			shepherd backup
			qcurl 'docs/points/payload?wait=true' -d '{"points": [950], "payload": {"after": '$erased'}}'`, round+1))
		good, damaged := string(f.list(t)[2*round].ID), string(f.list(t)[2*round+1].ID)
		assert.Regexp(t, `(?s)`+damaged+`.*restore it with --backup `+good, plan())
		assert.NotContains(t, plan("--backup", damaged), "warning")

		shell.Type(t, "GOOD="+good)
		for _, block := range manual.Blocks(t, "operations/restore.md") {
			if block.Heading == "After an accident" {
				shell.Type(t, block.Text)
			}
		}
		assert.Contains(t, shell.Type(t, "qcurl docs/points/count -d {}"), fmt.Sprintf(`{"count":%d}`, 999-round), "all but the erased points")
		assert.Contains(t, shell.Type(t, "qcurl docs/points/950"), fmt.Sprintf(`"after":%d`, round+1))
		shell.Type(t, "qcurl docs-restored -X DELETE; rm docs-live.jsonl; shepherd apply --file values.yaml")
	}
}
