package helmvalues

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestIgnored(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"":                                "^$",
		"---\na: 1\n---\n# the end\n":     "^$",
		"a: |\n  b: 1\n  ---\n  b: 2\n":   "^$",
		"a: &a {x: 1}\nb: {<<: *a, x: 2}": "^$",
		"backup: {enabled: true}\r\nbackup: {}\r\n": "^backup is in lines 1 and 2",
		"a: [{b: 1, 'b': 2}]":                       `^a\.b is in`,
		"a: 1\n---\nb: 2\n":                         "^line 3 begins another document",
	} {
		assert.Regexp(t, want, strings.Join(Ignored([]byte(text)), "\n"), text)
	}
}
