package command

import (
	"context"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

type clearLoneWritesOptions struct{ clearFlags }

func (o *clearLoneWritesOptions) run(ctx context.Context, s *session, _ []string) error {
	until, err := o.time()
	if err != nil {
		return err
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
	return printSpans(s, c.Cleared, c.Open)
}
