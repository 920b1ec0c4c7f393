package tend

import (
	"context"
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// eventsWaiting is the number of Events that may wait to be written. It is several times what one observation writes.
const eventsWaiting = 100

// outbox writes Events outside the loop. Writing one takes as long as the API server needs to answer, and the loop
// must go on meanwhile. Events that do not fit are lost; the log has their text.
type outbox struct {
	events  Recorder
	waiting chan event
	lost    prometheus.Counter
	log     *slog.Logger
}

type event struct {
	warning         bool
	reason, message string
}

func (o *outbox) put(e event) {
	select {
	case o.waiting <- e:
	default:
		o.lost.Inc()
	}
}

// write writes Events until the context ends. It logs only the first of several failures in a row.
func (o *outbox) write(ctx context.Context) {
	failing := false
	for {
		select {
		case <-ctx.Done():
			return
		case e := <-o.waiting:
			err := o.events.Event(ctx, e.warning, e.reason, e.message)
			if ctx.Err() != nil {
				return
			}
			if err != nil {
				o.lost.Inc()
			}
			if err != nil && !failing {
				o.log.WarnContext(ctx, "writing an Event: "+err.Error(), logfield.Error(err))
			}
			failing = err != nil
		}
	}
}
