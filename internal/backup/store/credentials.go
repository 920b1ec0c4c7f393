package store

import (
	"os"
	"path/filepath"
	"strings"
)

// Credentials say who calls the store. If they have no key, it is the cloud identity of the process. For S3, that is a web
// identity token, the credentials of its container, or the role of its machine. For Azure, it is the workload identity.
// Google takes no key, and always asks the metadata server.
type Credentials struct {
	// Directory has the files AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and perhaps AWS_SESSION_TOKEN; or for Azure,
	// AZURE_STORAGE_KEY. They are read for each request, so that they can be replaced.
	Directory string
	// Env returns the variables of these names, which count without a Directory, and those of the identities of Azure and
	// Google. It may be nil.
	Env func(string) string
}

func (c Credentials) variable(name string) string {
	if c.Env == nil {
		return ""
	}
	return c.Env(name)
}

// useKey is also true if the Directory lacks the key, so that a missing Secret never leads to another identity.
func (c Credentials) useKey(name string) bool { return c.Directory != "" || c.variable(name) != "" }

func (c Credentials) read(name string) string {
	if c.Directory == "" {
		return c.variable(name)
	}
	text, _ := os.ReadFile(filepath.Join(c.Directory, name)) // the caller reports what is missing
	return strings.TrimSpace(string(text))
}
