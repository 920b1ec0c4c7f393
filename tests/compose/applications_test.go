//go:build compose

package compose

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
)

func TestDeclaredCollections(t *testing.T) {
	t.Parallel()
	if err := images.Present(t.Context(), images.Shepherd); err != nil {
		t.Skipf("SKIP: %v", err)
	}
	stack := newStack(t, []string{"qdrant"}, map[string]string{"QDRANT_API_KEY": "sesame"}, stackFile, root+"/compose/compose.applications.yaml")
	stack.must(t, "up", "--detach")
	server := stack.ready(t)
	assert.Contains(t, stack.must(t, "logs", "--follow", "applications"), "alias products: point to products_v1")
	stack.must(t, "run", "--rm", "-T", "applications", "apply", "--plan")
	server.key = regexp.MustCompile(`eyJ\S+`).FindString(stack.must(t, "run", "--rm", "-T", "applications", "token", "shop"))
	assert.Zero(t, server.count(t, "products"))
}
