package apikeys

import (
	"bytes"
	"errors"
	"io"
	"net/http"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/grpcwire"
)

// header is the name of the server's header for a key.
const header = "Api-Key"

// refusalSize is how much of the body of a refusal is kept. The server's are one line.
const refusalSize = 16 << 10

// Transport returns a transport that adds a key to each request. If the server refuses it, over REST or gRPC, the
// request is sent again with the next key. Any request can be repeated, because a refused one has changed nothing.
func (r *Ring) Transport(over http.RoundTripper) http.RoundTripper {
	return &transport{ring: r, over: over}
}

type transport struct {
	ring *Ring
	over http.RoundTripper
}

// RoundTrip returns the first answer that is not a refusal. If there is none, it returns the first refusal, which is
// the answer to the current key.
func (t *transport) RoundTrip(request *http.Request) (*http.Response, error) {
	host := request.URL.Host
	var first *http.Response
	var refused []string
	for {
		key, found := t.ring.next(host, refused)
		if !found && first == nil {
			return nil, errors.New("there is no API key yet")
		}
		if !found {
			return first, nil
		}
		attempt, err := withKey(request, key, len(refused) > 0)
		if err != nil {
			return nil, err
		}
		response, err := t.over.RoundTrip(attempt)
		if err != nil {
			return nil, err
		}
		if !clusterapi.RefusesKey(response.StatusCode) && !grpcwire.RefusesKey(response) {
			if len(refused) > 0 {
				t.ring.accept(host, key)
			}
			return response, nil
		}
		refused = append(refused, key)
		if first == nil {
			first = response
		}
		if err := buffer(response); err != nil {
			return nil, err
		}
		if request.Body != nil && request.GetBody == nil {
			return first, nil // the body is gone
		}
	}
}

// withKey returns the request with the key. A repeated request needs its body again.
func withKey(request *http.Request, key string, again bool) (*http.Request, error) {
	attempt := request.Clone(request.Context())
	if key != "" {
		attempt.Header.Set(header, key)
	}
	if again && request.GetBody != nil {
		body, err := request.GetBody()
		if err != nil {
			return nil, err
		}
		attempt.Body = body
	}
	return attempt, nil
}

// buffer reads the body of a refusal and closes its connection, so that the next try does not wait for it.
func buffer(response *http.Response) error {
	body, err := io.ReadAll(io.LimitReader(response.Body, refusalSize))
	_ = response.Body.Close()
	response.Body = io.NopCloser(bytes.NewReader(body))
	return err
}
