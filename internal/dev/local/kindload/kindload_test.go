package kindload

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNamesSameImage(t *testing.T) {
	listing := []string{"shepherd:dev manifest sha256:b", "sha256:old manifest sha256:a", "sha256:new manifest sha256:b", ""}
	assert.True(t, namesSameImage(listing, "shepherd:dev", "sha256:new"))
	assert.False(t, namesSameImage(listing, "shepherd:dev", "sha256:old"), "the tag has moved")
	assert.False(t, namesSameImage(listing, "qdrant:v1", "sha256:other"))
}
