package command

import (
	"context"
	"errors"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

type clearUndoneWritesOptions struct{ clearFlags }

func (o *clearUndoneWritesOptions) run(ctx context.Context, s *session, _ []string) error {
	until, err := o.time()
	if err != nil {
		return err
	}
	client, err := o.kube(s)
	if err != nil {
		return err
	}
	var record protocol.CancelledOptimizations
	var cleared protocol.Spans
	var unread error
	err = client.UpdateState(ctx, func(data map[string]string) {
		record, unread = protocol.ReadCancelledOptimizations(data)
		record, cleared = record.Clear(until)
		if len(cleared) > 0 {
			record.Write(data)
		}
	})
	if err := errors.Join(err, unread); err != nil {
		return err
	}
	if len(cleared)+len(record.Open) == 0 {
		return s.printf("No cancelled optimization is on record.\n")
	}
	return printSpans(s, decide.DescribeCancelled(cleared), decide.DescribeCancelled(record.Open))
}
