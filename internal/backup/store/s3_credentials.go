package store

import (
	"fmt"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

func (c Credentials) provider() *credentials.Credentials {
	if !c.useKey("AWS_ACCESS_KEY_ID") {
		return credentials.NewIAM("")
	}
	return credentials.New(keys{c})
}

// keys is a provider of minio-go.
type keys struct{ Credentials }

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
