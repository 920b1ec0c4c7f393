package command

import (
	"context"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

type clearLoneWritesOptions struct {
	clusterFlags
	until string
}

func (o *clearLoneWritesOptions) addFlags(f *flags) {
	f.include(&o.clusterFlags)
	f.StringVar(&o.until, "until", "", "clear the spans that had ended by this time, as status prints it; without it, only list the spans")
}

func (o *clearLoneWritesOptions) run(ctx context.Context, s *session, _ []string) error {
	until, err := time.Parse(time.RFC3339, o.until)
	if err != nil && o.until != "" {
		return commandline.Usage("--until (%s): %q is no time such as 2027-01-04T12:00:00Z", variable("until"), o.until)
	}
	client, err := o.kube(s)
	if err != nil {
		return err
	}
	claims, err := client.Claims(ctx, o.replicasLimit)
	if err != nil {
		return err
	}
	clearances := decide.ClearLoneWrites(claims, until)
	if len(clearances) == 0 {
		return s.printf("No pod has a record of lone writes.\n")
	}
	for _, c := range clearances {
		if err := carryOutClearance(ctx, s, client, c); err != nil {
			return err
		}
	}
	return nil
}

func carryOutClearance(ctx context.Context, s *session, client *kube.Client, c decide.Clearance) error {
	if !c.Until.IsZero() {
		annotations := map[string]*string{protocol.AnnotationLoneWritesCleared: new(c.Until.Format(time.RFC3339))}
		if err := client.AnnotateClaim(ctx, c.Ordinal, annotations); err != nil {
			return err
		}
	}
	lines := ""
	for _, span := range c.Cleared {
		lines += "cleared: " + span + "\n"
	}
	for _, span := range c.Open {
		lines += "not cleared: " + span + "\n"
	}
	return s.printf("%s", lines)
}
