package store

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"
)

// renewBefore is how long before its end a token is replaced.
const renewBefore = 3 * time.Minute

// googleIdentity is a transport that adds the access token of the metadata server. On GKE, that is the token of the pod's
// ServiceAccount. The source in golang.org/x/oauth2 takes no context, and would bring Google's SDK.
type googleIdentity struct {
	address        string
	metadata, next http.RoundTripper
	token          atomic.Pointer[googleToken]
}

type googleToken struct {
	text  string
	renew time.Time
}

func newGoogleIdentity(c Credentials, next http.RoundTripper) *googleIdentity {
	host := cmp.Or(c.variable("GCE_METADATA_HOST"), "169.254.169.254")
	return &googleIdentity{
		address:  "http://" + host + "/computeMetadata/v1/instance/service-accounts/default/token",
		metadata: &http.Transport{DisableKeepAlives: true}, // without a proxy, which would get the token of its own machine
		next:     next,
	}
}

func (g *googleIdentity) RoundTrip(request *http.Request) (*http.Response, error) {
	token, err := g.current(request.Context())
	if err != nil {
		if request.Body != nil {
			_ = request.Body.Close()
		}
		return nil, fmt.Errorf("asking the metadata server for the token of the workload identity: %w", err)
	}
	request = request.Clone(request.Context())
	request.Header.Set("Authorization", "Bearer "+token)
	return g.next.RoundTrip(request)
}

// current holds no lock while it asks, so that one request that hangs does not stop the others.
func (g *googleIdentity) current(ctx context.Context) (string, error) {
	if token := g.token.Load(); token != nil && time.Now().Before(token.renew) {
		return token.text, nil
	}
	token, err := g.fetch(ctx)
	if err != nil {
		return "", err
	}
	g.token.Store(token)
	return token.text, nil
}

func (g *googleIdentity) fetch(ctx context.Context) (*googleToken, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, g.address, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Metadata-Flavor", "Google")
	response, err := g.metadata.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		reason, _ := io.ReadAll(io.LimitReader(response.Body, 300))
		if lastingStatus(response.StatusCode) {
			return nil, fmt.Errorf("%s %q (%w)", response.Status, reason, ErrDenied)
		}
		return nil, fmt.Errorf("%s %q", response.Status, reason)
	}
	var answer struct {
		Token   string `json:"access_token"`
		Seconds int    `json:"expires_in"`
	}
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		return nil, err
	}
	lifetime := time.Duration(answer.Seconds) * time.Second
	return &googleToken{text: answer.Token, renew: time.Now().Add(lifetime - renewBefore)}, nil
}
