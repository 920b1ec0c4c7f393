package start_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
)

// TestVersions has the versions of three servers, of which that of pod 2 starts again, and what the claims say.
func TestVersions(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		server string // of pod 2 now
		others string // of the pods 0 and 1
		allow  string
		marks  map[int]string
		why    string // it waits
	}{
		{name: "a restart", server: "1.19.0", others: "1.19.0", marks: map[int]string{0: "1.19", 1: "1.19", 2: "1.19"}},
		{name: "an upgrade", server: "1.19.0", others: "1.18.3", marks: map[int]string{0: "1.18", 1: "1.18", 2: "1.18"}},
		{name: "an upgrade of a release without marks", server: "1.19.0", others: "1.18.3"},
		{name: "turned back in the middle", server: "1.18.3", others: "1.18.3", marks: map[int]string{2: "1.18"}},
		{name: "turned back when the first pod is left", server: "1.18.3", others: "1.19.0", marks: map[int]string{2: "1.18"}},
		{name: "turned back when all were upgraded", server: "1.18.3", others: "1.19.0", marks: map[int]string{0: "1.19", 1: "1.19", 2: "1.19"}, why: "claim qdrant-storage-q-2 says that the whole cluster has run with Qdrant 1.19"},
		{name: "the mark of this claim is gone, and others have it", server: "1.18.3", others: "1.19.0", marks: map[int]string{1: "1.19"}, why: "set image.tag to 1.19 again, or restore a backup into a new release of 1.18"},
		{name: "a version that nobody knows", server: "mine", others: "1.17.0", marks: map[int]string{2: "1.19"}},
		{name: "a peer is two minor versions older", server: "1.19.0", others: "1.17.1", why: "peer 1001 (q-0) runs Qdrant 1.17, and servers that are more than one minor version apart do not work together: set image.tag to the latest patch of 1.18 first"},
		{name: "the data is two minor versions older", server: "1.19.0", others: "1.18.3", marks: map[int]string{2: "1.17"}, why: "set image.tag to the latest patch of 1.18 first"},
		{name: "older than what is supported", server: "1.17.1", others: "1.17.1", why: "does not support Qdrant 1.17: set image.tag to a version from 1.18 to 1.19"},
		{name: "newer than what is supported", server: "1.20.0", others: "1.19.0", why: "does not support Qdrant 1.20"},
		{name: "another patch", server: "1.19.2", others: "1.19.0"},
		{name: "the next minor version is allowed", server: "1.20.0", others: "1.19.2", allow: "1.20"},
		{name: "and must not skip one", server: "1.20.0", others: "1.18.3", allow: "1.20", why: "latest patch of 1.19 first"},
		{name: "any later one can be allowed", server: "1.21.0", others: "1.20.0", allow: "1.21"},
		{name: "but only that one", server: "1.21.0", others: "1.20.0", allow: "1.22", why: "does not support Qdrant 1.21"},
	} {
		if serverversion.Oldest != "1.18" || serverversion.Parse(serverversion.Newest).String() != "1.19" {
			t.Fatal("the table is about 1.18 and 1.19: write it for the versions that are supported now")
		}
		inBubble(t, c.name, func(t *testing.T) {
			cluster := qdranttest.Start(t, 3, qdranttest.Options{Version: c.others})
			api := newAPIServer(3)
			for _, s := range cluster.Servers() {
				api.annotate(s.Ordinal(), protocol.AnnotationPeer, fmt.Sprint(s.ID()))
			}
			for ordinal, version := range c.marks {
				api.annotate(ordinal, protocol.AnnotationVersion, version)
			}
			p := newPod(t, 2, api, clients(cluster, ""))
			p.options.Server = c.server
			p.options.AllowUntestedMinor = c.allow
			p.state(t, clusterapi.PeerID(cluster.Server(2).ID()), 4, "1001,1002,1003", uri("q-2"))
			cluster.Server(2).Stop()
			if c.why == "" {
				assert.Contains(t, p.starts(t), uri("q-2"))
				return
			}
			p.waits(t, api, 2, protocol.WaitVersion)
			assert.Contains(t, api.claim(2).Verdict, c.why)
		})
	}
}

// TestAnOlderServerOnPurpose: a person who removes the marks takes the risk, and the pod that waits goes on.
func TestAnOlderServerOnPurpose(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		api := newAPIServer(3)
		for ordinal := range 3 {
			api.annotate(ordinal, protocol.AnnotationPeer, fmt.Sprint(1001+ordinal))
			api.annotate(ordinal, protocol.AnnotationVersion, "1.19")
		}
		// A peer that was drained has left its claim, and nobody uses its data.
		api.annotate(4, protocol.AnnotationPeer, "1005")
		api.annotate(4, protocol.AnnotationDrained, "1005")
		api.annotate(4, protocol.AnnotationVersion, "1.19")
		p := newPod(t, 1, api, nobody(t))
		p.options.Server = "1.18.3"
		p.state(t, 1002, 4, "1001,1002,1003", uri("q-1"))
		p.waits(t, api, 1, protocol.WaitVersion)
		for ordinal := range 3 {
			api.annotate(ordinal, protocol.AnnotationVersion, "")
		}
		assert.Contains(t, p.starts(t), uri("q-1"))
	})
}

func TestWithoutAKey(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		api := newAPIServer(1)
		p := newPod(t, 0, api, nobody(t))
		var written atomic.Bool
		p.options.Keyless = func() error {
			if written.Load() {
				return nil
			}
			return errors.New("/qdrant/keys/api-key is empty")
		}
		ctx, cancel := context.WithTimeout(t.Context(), soon)
		defer cancel()
		ended := make(chan error, 1)
		go func() { ended <- start.Run(ctx, p.options) }()
		eventually(t, "it waits", func() bool { return api.verdict(0) == protocol.WaitKey })
		assert.Contains(t, api.claim(0).Verdict, "there is no API key (/qdrant/keys/api-key is empty)")
		written.Store(true)
		require.NoError(t, <-ended, "it founds the cluster when there is a key")
	})
}
