package command

import (
	"context"
	"errors"
	"fmt"
	"io"

	"al.essio.dev/pkg/shellescape"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/preflight"
)

type removedTokensOptions struct{ files []string }

func (o *removedTokensOptions) addFlags(f *flags) {
	f.StringSliceVarP(&o.files, "values", "f", nil, "values files of the upgrade, in Helm's order")
}

func (o *removedTokensOptions) run(_ context.Context, s *session, _ []string) error {
	if len(o.files) == 0 {
		return commandline.Usage("name the values files of the upgrade with -f FILE")
	}
	files, err := preflight.ReadValues(o.files...)
	if err != nil {
		return err
	}
	release, err := readReleaseValues(s.In)
	if err != nil {
		return fmt.Errorf("reading the values of the release: %w; pipe helm get values RELEASE -o yaml into this command", err)
	}
	if !files.NamesTokens() {
		for _, kept := range release.TokensNotIn(preflight.Values{"auth": map[string]any{"tokens": nil}}) {
			_, _ = fmt.Fprintf(s.Err, "The files have no auth.tokens, so %s stays valid.\n", kept)
		}
	}
	for _, removal := range release.TokensNotIn(files) {
		if err := s.printf("--set %s\n", shellescape.Quote(removal.Set())); err != nil {
			return err
		}
	}
	return nil
}

// readReleaseValues refuses an empty input, which a failed helm leaves. A release without values is "null".
func readReleaseValues(in io.Reader) (values preflight.Values, err error) {
	text, err := io.ReadAll(in)
	if err != nil {
		return nil, err
	}
	if len(text) == 0 {
		return nil, errors.New("the standard input is empty")
	}
	err = yaml.Unmarshal(text, &values)
	return values, err
}
