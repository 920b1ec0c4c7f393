// Package servertest is for the tests that need a real server before, or without, a call of qdrantprocess.Start.
package servertest

import (
	"os"
	"testing"

	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
)

// RequireBinary returns the path of the Qdrant server, and skips the test if there is none.
func RequireBinary(t testing.TB) string {
	t.Helper()
	binary := os.Getenv("QDRANT_BIN")
	if binary == "" {
		t.Skip("SKIP: QDRANT_BIN is not set; set it to the path of a Qdrant server binary; `make qdrant-binary` copies one out of the image")
	}
	return binary
}

// RequirePrevious returns the path of a server of the minor version before that of QDRANT_BIN, and skips the test if
// there is none.
func RequirePrevious(t testing.TB) string {
	t.Helper()
	binary := os.Getenv("QDRANT_PREVIOUS_BIN")
	if binary == "" {
		t.Skip("SKIP: QDRANT_PREVIOUS_BIN is not set; set it to the path of a server of Qdrant " + serverversion.Previous +
			"; `make qdrant-binary` copies one out of the image that E2E_QDRANT_IMAGE names")
	}
	return binary
}
