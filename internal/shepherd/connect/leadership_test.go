package connect

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheRequestForAHandoverHasThreeFields(t *testing.T) {
	t.Parallel()
	frame, wrapper := []byte{0, 0, 0, 0, 9}, []byte{0x0a, 7}
	kind, to, from := []byte{0x08, 13}, []byte{0x10, 0xac, 0x02}, []byte{0x18, 5}
	assert.Equal(t, slices.Concat(frame, wrapper, kind, to, from), transferLeader(300, 5))
}
