package command

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/tokens"
)

type tokenOptions struct {
	fileFlags
	accessFlags
	release kube.Names
	wait    bool
	settle  time.Duration
}

func (o *tokenOptions) addFlags(f *flags) {
	f.include(&o.fileFlags, &o.accessFlags)
	f.StringVar(&o.release.Namespace, "namespace", "", "namespace of the release")
	f.StringVar(&o.release.StatefulSet, "statefulset", "", "name of the StatefulSet")
	f.BoolVar(&o.wait, "wait", false, "wait until the Secrets have had tokens of the current API key for --settle")
	f.duration(&o.settle, "settle", 2*time.Minute, "how long the kubelet may take to update a mounted Secret")
}

func (o *tokenOptions) run(ctx context.Context, s *session, args []string) error {
	if o.wait == (len(args) == 1) {
		return commandline.Usage("name a token of auth.tokens, or use --wait")
	}
	file, err := o.declarations(s)
	if err != nil {
		return err
	}
	peers, err := o.connect(s)
	if err != nil {
		return err
	}
	if o.wait {
		return o.await(ctx, s, tokens.Secrets{Declared: file.Tokens, Release: o.release, Keys: peers.Keys.Keys})
	}
	if err := file.Tokens.Invalid[args[0]]; err != nil {
		return err
	}
	want, declared := file.Tokens.Valid[args[0]]
	if !declared {
		return fmt.Errorf("%s declares no auth.tokens.%s; it has %v", o.files(), args[0], file.Tokens.Names())
	}
	if o.release.StatefulSet != "" {
		return fmt.Errorf("a printed token could not be revoked; read the Secret %s-token-%s instead", o.release.StatefulSet, args[0])
	}
	token, err := tokens.Sign(args[0], want, "", peers.Keys.Keys()[0], time.Now())
	if err != nil {
		return err
	}
	return s.printf("%s\n", token)
}

// await starts over whenever a token changes, because this pod's own copy of the API key may be outdated at first.
func (o *tokenOptions) await(ctx context.Context, s *session, secrets tokens.Secrets) (err error) {
	if secrets.API, err = s.Connect(); err != nil {
		return err
	}
	var tokensSeen, reasonSaid string
	unchangedSince := time.Now()
	errUnsettled := errors.New("the tokens have changed recently")
	err = wait.Until(ctx, "the tokens", wait.Options{Every: time.Second}, func(ctx context.Context) error {
		current, err := secrets.Current(ctx)
		if err != nil {
			unchangedSince = time.Now()
			if err.Error() != reasonSaid {
				reasonSaid = err.Error()
				_, _ = fmt.Fprintln(s.Err, "waiting: "+reasonSaid)
			}
			return err
		}
		if current != tokensSeen {
			tokensSeen = current
			unchangedSince = time.Now()
			return errUnsettled
		}
		if time.Since(unchangedSince) < o.settle {
			return errUnsettled
		}
		return nil
	})
	if err != nil {
		return ctx.Err()
	}
	return s.printf("All tokens are signed with the current API key.\n")
}
