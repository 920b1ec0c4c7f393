package download

import (
	"context"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// internal/dev/local/up tests whole downloads, with what `make up` prints.

func TestANetworkThatDropsPackets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		silent := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
			<-t.Context().Done()
			return nil, t.Context().Err()
		}}
		began := time.Now()
		release := Release{API: "http://localhost", Version: "1.2.3", Platform: "linux/arm64", Client: &http.Client{Transport: silent}}
		_, err := release.Server(t.Context(), t.TempDir(), nil)
		assert.ErrorIs(t, err, ErrUnavailable)
		assert.ErrorContains(t, err, "no answer for 20s")
		assert.Equal(t, idleTimeout, time.Since(began))
	})
}

func TestAPlatformWithoutABuild(t *testing.T) {
	_, err := Release{Platform: "linux/riscv64"}.Server(t.Context(), t.TempDir(), nil)
	assert.ErrorIs(t, err, ErrUnavailable)
	assert.ErrorContains(t, err, "no build for linux/riscv64")
}
