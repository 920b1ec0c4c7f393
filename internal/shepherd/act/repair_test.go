package act

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/clustertest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// lease is a stop permit.
type lease struct {
	holder string
	err    error
}

func (l *lease) Take(_ context.Context, who string, _ time.Duration) (bool, string, error) {
	if l.err == nil && l.holder == "" {
		l.holder = who
	}
	return l.holder == who, l.holder, l.err
}

func (l *lease) Release(context.Context, string) error {
	l.holder = ""
	return nil
}

// replicator answers requests for transfers.
type replicator struct {
	Cluster
	answer func() error
}

func (r replicator) ReplicateShard(context.Context, string, clusterapi.ShardID, clusterapi.PeerID, clusterapi.PeerID, string) error {
	return r.answer()
}

func TestARepairAndAStopExcludeEachOther(t *testing.T) {
	t.Parallel()
	const tend = "a repair of shepherd tend"
	for name, test := range map[string]struct {
		permit lease
		answer error
		sent   bool
		holder string
	}{
		"a free permit is taken and given back": {sent: true},
		"a pod may stop":                        {permit: lease{holder: "q-0"}, holder: "q-0"},
		"the API server does not answer":        {permit: lease{err: context.DeadlineExceeded}},
		"a refusal gives the permit back":       {answer: &clusterapi.Error{Status: http.StatusBadRequest}, sent: true},
		"a request without an answer keeps it":  {answer: context.DeadlineExceeded, sent: true, holder: tend},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sent := false
			server := replicator{answer: func() error {
				sent = true
				assert.Equal(t, tend, test.permit.holder, "no pod can stop during the request")
				return test.answer
			}}
			actor := Actor{Permit: &test.permit, Cluster: func(topology.Member) Cluster { return server }}
			p := clustertest.New(3).State()

			err := actor.Begin(t.Context(), p, plan.Move{Kind: plan.ReplicateShard, From: p.Members[0].ID, To: p.Members[1].ID, Overwrites: true})

			assert.Equal(t, test.sent, sent)
			assert.Equal(t, !test.sent, errors.Is(err, ErrNotYet), "%v", err)
			assert.Equal(t, test.holder, test.permit.holder)
		})
	}
}
