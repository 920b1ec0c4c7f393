package command

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/apikeys"
)

type generateKeyOptions struct {
	namespace, secret string
	secretKeys        []string
}

func (o *generateKeyOptions) addFlags(f *flags) {
	f.must(&o.namespace, "namespace", "namespace of the Secret")
	f.must(&o.secret, "secret", "name of the Secret")
	f.StringSliceVar(&o.secretKeys, "secret-keys", []string{"api-key"}, "entries of the Secret; each gets its own random key")
}

func (o *generateKeyOptions) run(ctx context.Context, s *session, _ []string) error {
	api, err := s.Connect()
	if err != nil {
		return err
	}
	made, err := apikeys.Ensure(ctx, api, o.namespace, o.secret, o.secretKeys, randomKey)
	if err != nil {
		return err
	}
	said := "secret %s already exists and was not changed\n"
	if made {
		said = "secret %s created\n"
	}
	_, err = fmt.Fprintf(s.Out, said, o.secret)
	return err
}

// randomKey returns 256 random bits, in characters that never need quoting.
func randomKey() string {
	bits := make([]byte, 32)
	_, _ = rand.Read(bits) // never fails: crypto/rand ends the process instead
	return base64.RawURLEncoding.EncodeToString(bits)
}
