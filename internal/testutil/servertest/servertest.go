// Package servertest is for the tests that need a real server before, or without, a call of qdrantprocess.Start.
package servertest

import (
	"os"
	"testing"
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
