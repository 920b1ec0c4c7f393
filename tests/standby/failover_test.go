package standby_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/standby"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

func (r *region) startLedger(t *testing.T, config ledger.Config) *ledger.Ledger {
	t.Helper()
	config.Targets, config.Collection, config.Writers, config.Readers = r.GRPC(), "ledger", 2, 1
	config.RetryFor, config.Settle = time.Second, time.Second
	l := must(ledger.Start(t.Context(), config))(t)
	t.Cleanup(func() { l.Stop() })
	require.NoError(t, l.AwaitWrites(t.Context(), 50))
	return l
}

// TestFailoverAndFailback: Given writes and deletes; When the primary is killed at a random moment; Then the promoted standby has all that was
// acknowledged before the reported times. When both have taken writes, and the old primary rejoins; Then a planned switch loses nothing.
func TestFailoverAndFailback(t *testing.T) {
	slowtest.Skip(t)
	ctx, p := t.Context(), follow(t, startRegion(t, 2), startRegion(t, 3))
	db := must(qdrant.NewClient(&qdrant.Config{Host: "127.0.0.1", Port: p.from.Servers[0].GRPCPort(), SkipCompatibilityCheck: true}))(t)
	request := ledger.Collection("ledger", 2, 2, 1)
	request.Timeout = new(uint64(120))
	require.NoError(t, errors.Join(db.CreateCollection(ctx, request), db.Close(), p.from.AwaitActive(ctx, "ledger", 2)))
	mixed, upserts := p.from.startLedger(t, ledger.Config{}), p.from.startLedger(t, ledger.Config{Range: 1, UpsertsOnly: true, IDs: 2000})
	require.NoError(t, upserts.AwaitWrites(ctx, 300))
	p.AuditEvery = time.Second
	p.run(t)
	p.awaitCopy(t, "ledger")
	p.awaitCopy(t, "ledger")
	require.NoError(t, upserts.AwaitWrites(ctx, rand.N(200)))
	// The link fails first, so that the control below has writes to miss.
	p.from.intercept("", func(int, *http.Request) (*http.Response, error) { return nil, errors.New("cut") })
	require.NoError(t, upserts.AwaitWrites(ctx, 20))
	p.from.Close()
	killed, shown := time.Now(), p.collection("ledger")
	reported := p.promote(t, true)["ledger"]
	assert.False(t, reported.Before(shown.Writes), "the status promised more")
	assert.Contains(t, p.metrics(t), `audits_total{result="different"} 0`)
	upserts.JudgeRestored(ctx, p.to.peers(), reported, killed).RequireNoLostWrites(t)
	mixed.JudgeRestored(ctx, p.to.peers(), reported, killed).RequireNoLostWrites(t)
	require.NotEmpty(t, upserts.JudgeRestored(ctx, p.to.peers(), killed, killed).Lost, "the control: a later time is refuted")
	require.NoError(t, standby.Open(ctx, p.Standby))

	// The first follower still runs, and must leave the promoted cluster alone.
	later := p.to.startLedger(t, ledger.Config{Range: 2})
	p.from.hook.Store(nil)
	p.from.restart(t)
	require.NoError(t, p.from.AwaitActive(ctx, "ledger", 2))
	back := follow(t, p.to, p.from)
	back.run(t)
	back.to.publishGate(t, true)
	require.NoError(t, back.Rejoin(ctx, nil, true, logTo(t)))
	back.awaitCopy(t, "ledger")

	early, cancel := context.WithCancel(ctx)
	defer cancel()
	_, err := back.Promote(early, standby.Promotion{}, func(text string) {
		if strings.Contains(text, "the primary takes writes") {
			cancel()
		}
	})
	require.ErrorContains(t, err, "nothing is promoted")
	later.Stop()
	back.from.publishGate(t, true)
	back.promote(t, false)
	later.Judge(ctx, back.to.peers()).RequireNoLostWrites(t)
	back.requireEqual(t, "ledger")
	back.to.startLedger(t, ledger.Config{Range: 3}).Judge(ctx, back.to.peers()).RequireNoLostWrites(t)
}
