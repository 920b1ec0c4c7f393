package store

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// Credentials say who calls the store. If they have no key, it is the cloud identity of the process: a web identity
// token, the credentials of its container, or the role of its machine.
type Credentials struct {
	// Directory has the files AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and perhaps AWS_SESSION_TOKEN. They are read
	// for each request, so that they can be replaced.
	Directory string
	// Env returns the variables of these names, which count without a Directory. It may be nil.
	Env func(string) string
}

func (c Credentials) provider() *credentials.Credentials {
	if c.Directory == "" && (c.Env == nil || c.Env("AWS_ACCESS_KEY_ID") == "") {
		return credentials.NewIAM("")
	}
	return credentials.New(keys(c))
}

// keys is a provider of minio-go.
type keys Credentials

func (k keys) read(name string) string {
	if k.Directory == "" {
		return k.Env(name)
	}
	text, _ := os.ReadFile(filepath.Join(k.Directory, name)) // Retrieve reports what is missing
	return strings.TrimSpace(string(text))
}

func (k keys) Retrieve() (credentials.Value, error) {
	v := credentials.Value{
		AccessKeyID: k.read("AWS_ACCESS_KEY_ID"), SecretAccessKey: k.read("AWS_SECRET_ACCESS_KEY"), SessionToken: k.read("AWS_SESSION_TOKEN"),
		SignerType: credentials.SignatureV4,
	}
	if v.AccessKeyID == "" || v.SecretAccessKey == "" {
		return v, fmt.Errorf("AWS_ACCESS_KEY_ID or AWS_SECRET_ACCESS_KEY is missing (%w)", ErrDenied)
	}
	return v, nil
}

func (k keys) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	return k.Retrieve()
}

func (keys) IsExpired() bool { return true }
