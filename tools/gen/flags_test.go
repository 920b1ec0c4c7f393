package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestShareFlags(t *testing.T) {
	t.Parallel()
	const (
		format = "| `-o, --output string` | `text` | text or json |\n"
		file   = "| `--output string` |  | a file |\n"
		yes    = "| `--yes` | `false` | do not ask |\n"
		link   = "\n[Shared flags](#shared-flags): `--output`.\n"
	)
	alone := "## a\n" + flagHeader + file
	assert.Equal(t, alone, shareFlags(alone))
	assert.Equal(t,
		alone+"## b\n"+link+"## c\n"+flagHeader+yes+link+"\n## Shared flags\n"+flagHeader+format,
		shareFlags(alone+"## b\n"+flagHeader+format+"## c\n"+flagHeader+format+yes),
		"a flag of the same name with another meaning stays with its command")
}
