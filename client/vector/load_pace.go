package vector

import (
	"context"
	"sync"
	"time"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/wait"
)

// paceCredit lets a small load go at once, with a quarter of what the limit allows in a minute.
const paceCredit = 30 * time.Second

// pace keeps a load within half of a write_rate_limit, and leaves the rest to other writers.
type pace struct {
	perDocument time.Duration // 0 without a limit

	mu   sync.Mutex
	next time.Time
}

func paceOf(info *qdrant.CollectionInfo, merge bool) *pace {
	limit := time.Duration(strictmode.Of(info).GetWriteRateLimit())
	if limit == 0 {
		return &pace{}
	}
	// The limit holds for each shard.
	if params := info.GetConfig().GetParams(); params.GetShardingMethod() == qdrant.ShardingMethod_Auto {
		limit *= time.Duration(max(1, params.GetShardNumber()))
	}
	perDocument := 2 * time.Minute / limit
	if merge {
		perDocument *= 3 // the point, its payload and its vectors
	}
	return &pace{perDocument: perDocument}
}

func (p *pace) await(ctx context.Context, documents int) error {
	if p.perDocument == 0 {
		return nil
	}
	p.mu.Lock()
	delay := max(time.Until(p.next), -paceCredit)
	p.next = time.Now().Add(delay + time.Duration(documents)*p.perDocument)
	p.mu.Unlock()
	return wait.Sleep(ctx, delay)
}

// replicasMayRefuse reports whether one replica may refuse a write that others accept. The server marks that replica Dead
// only if the write waits. Otherwise it stays Active without the write.
func replicasMayRefuse(info *qdrant.CollectionInfo) bool {
	return strictmode.Of(info).GetWriteRateLimit() > 0 || strictmode.RefusesPeers(info)
}
