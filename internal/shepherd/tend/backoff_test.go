package tend

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestBackoff(t *testing.T) {
	t.Parallel()
	b := newBackoff[string](time.Second, 5*time.Second)
	assert.False(t, b.waits("a", now))
	var waits []time.Duration
	for range 5 {
		waits = append(waits, b.failed("a", now))
	}
	assert.Equal(t, []time.Duration{time.Second, 2 * time.Second, 4 * time.Second, 5 * time.Second, 5 * time.Second}, waits)
	assert.True(t, b.waits("a", now.Add(5*time.Second-1)))
	assert.False(t, b.waits("a", now.Add(5*time.Second)))
	assert.False(t, b.waits("b", now))
	b.worked("a")
	assert.Equal(t, time.Second, b.failed("a", now))
	b.forget(func(what string) bool { return what == "a" })
	assert.False(t, b.waits("a", now))
}
