package silence

import (
	"context"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// dial does what an address names.
func dial(ctx context.Context, _, address string) (net.Conn, error) {
	switch address {
	case "accepts":
		connection, _ := net.Pipe()
		return connection, nil
	case "refuses":
		return nil, syscall.ECONNREFUSED
	case "has no route":
		return nil, syscall.EHOSTUNREACH
	case "starves":
		<-time.After(2 * patience)
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestProbe(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		addresses []string
		want      Outcome
		took      time.Duration
	}{
		{[]string{"drops", "accepts"}, Accepted, 0},
		{[]string{"drops", "refuses"}, Refused, 0},
		{[]string{"drops"}, Dropped, patience},
		{[]string{"has no route"}, Dropped, patience},
		{[]string{"starves"}, Unknown, 2 * patience},
		{nil, Unknown, patience},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			assert.Equal(t, c.want, Probe(t.Context(), dial, c.addresses), c.addresses)
			assert.Equal(t, c.took, time.Since(began), c.addresses)
		})
	}
}

func TestCount(t *testing.T) {
	t.Parallel()
	var c Count
	add := func(outcome Outcome, probes ...int) {
		for _, n := range probes {
			c.Add(time.Unix(1, 0).Add(time.Duration(n)*Every), outcome)
		}
	}
	add(Accepted, 0, 1)
	assert.Equal(t, 2*Every, c.Accepting())
	add(Dropped, 2, 3, 4, 5, 6, 7, 8)
	add(Unknown, 9, 10)
	assert.Equal(t, 2500*time.Millisecond, c.Silent())
	assert.Zero(t, c.Accepting())
	add(Refused, 14)
	add(Dropped, 11, 12, 13)
	assert.Zero(t, c.Silent(), "these probes began before the answer")
	add(Dropped, 1000)
	assert.Equal(t, patience, c.Silent(), "time without probes does not count")
}
