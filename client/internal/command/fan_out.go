package command

import (
	"context"
	"fmt"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// fanOut has the settings that say how many replicas a read asks. A creation cannot set them.
type fanOut struct {
	Factor  *uint32 `json:"read_fan_out_factor,omitempty"`
	DelayMs *uint64 `json:"read_fan_out_delay_ms,omitempty"`
}

func fanOutOf(info *qdrant.CollectionInfo) fanOut {
	params := info.GetConfig().GetParams()
	return fanOut{params.ReadFanOutFactor, params.ReadFanOutDelayMs}
}

// set leaves a collection with points alone, because the change can undo the writes of the process that has created it first.
func (f fanOut) set(ctx context.Context, db *vector.DB, c *vector.Collection[document]) error {
	if f == (fanOut{}) {
		return nil
	}
	info, err := c.Info(ctx)
	if err != nil || info.Points > 0 {
		return err
	}
	params := &qdrant.CollectionParamsDiff{ReadFanOutFactor: f.Factor, ReadFanOutDelayMs: f.DelayMs}
	if err := db.Raw().UpdateCollection(ctx, &qdrant.UpdateCollection{CollectionName: c.Name(), Params: params}); err != nil {
		return fmt.Errorf("setting the read fan-out of collection %s: %w; it is incomplete: delete it before you try again", c.Name(), err)
	}
	return nil
}
