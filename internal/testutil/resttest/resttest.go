// Package resttest sends the single REST requests of tests.
package resttest

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Answer is a response whose body is read and closed.
type Answer struct {
	*http.Response
	Text string
}

// Send sends a request, with an API key unless that is empty. header has pairs of names and values.
func Send(ctx context.Context, client *http.Client, key, method, url string, body io.Reader, header ...string) (Answer, error) {
	// After an error the status is 0, so that a caller can return it beside the error.
	none := Answer{Response: &http.Response{}}
	request, err := http.NewRequestWithContext(ctx, method, url, body)
	if err != nil {
		return none, err
	}
	if key != "" {
		request.Header.Set("Api-Key", key)
	}
	for i := 0; i < len(header); i += 2 {
		request.Header.Set(header[i], header[i+1])
	}
	response, err := client.Do(request)
	if err != nil {
		return none, err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	return Answer{response, string(text)}, err
}

// SendJSON is Send with the default client, and a body that is JSON or empty.
func SendJSON(ctx context.Context, key, method, url, body string) (Answer, error) {
	return Send(ctx, http.DefaultClient, key, method, url, strings.NewReader(body), "Content-Type", "application/json")
}

// Call is Send, and requires an answer with any status.
func Call(t testing.TB, client *http.Client, key, method, url string, body io.Reader, header ...string) Answer {
	t.Helper()
	answer, err := Send(t.Context(), client, key, method, url, body, header...)
	require.NoError(t, err)
	return answer
}

// OK is SendJSON, requires the status 200, and returns the body.
func OK(t testing.TB, key, method, url, body string) string {
	t.Helper()
	answer, err := SendJSON(t.Context(), key, method, url, body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, answer.StatusCode, "%s %s: %s", method, url, answer.Text)
	return answer.Text
}
