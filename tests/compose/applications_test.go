//go:build compose

package compose

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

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
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		assert.Contains(c, stack.must(t, "logs", "applications"), "alias products: point to products_v1")
	}, 5*time.Minute, time.Second)
	stack.must(t, "run", "--rm", "-T", "applications", "apply", "--plan")
	server.key = regexp.MustCompile(`eyJ\S+`).FindString(stack.must(t, "run", "--rm", "-T", "applications", "token", "shop"))
	assert.Zero(t, server.count(t, "products"))
}
