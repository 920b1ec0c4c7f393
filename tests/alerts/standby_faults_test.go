//go:build compose

package alerts

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
)

func faultyStandby(t *testing.T, r *release) {
	primary, copied := r.words(t, 1)[0].URL(), qdrantprocess.Start(t, 1, qdrantprocess.Options{Binary: r.server}).Servers[0].URL()
	target, err := url.Parse(primary)
	require.NoError(t, err)
	// While it forges, the link shows the audit a point that no snapshot has.
	var forges atomic.Bool
	link := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if forges.Load() && strings.HasSuffix(request.URL.Path, "/scroll") {
			_, _ = io.WriteString(w, `{"result": {"points": [{"id": 0}]}}`)
			return
		}
		http.StripPrefix("/peers/0", httputil.NewSingleHostReverseProxy(target)).ServeHTTP(w, request)
	}))
	t.Cleanup(link.Close)
	_, port, _ := strings.Cut(qdrantprocess.FreeAddress(t), ":")
	r.daemon(t, "", `shepherd_standby_age_seconds < 10`, "follow", "--source", link.URL, "--url", copied, "--interval=1s", "--rpo=45s", "--control-port", port)
	r.fires(t, func() { forges.Store(true) }, "ShepherdStandbyDiffers")
	forges.Store(false)
	r.fires(t, func() { send(t, http.StatusOK, http.MethodDelete, primary+"/collections/words", "") }, "ShepherdStandbyHalted", "ShepherdStandbyBehind")
	r.fires(t, link.Close, "ShepherdStandbyNotFollowing")
}
