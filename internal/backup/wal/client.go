package wal

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
)

// Client asks the sidecars. HTTP adds the API key.
type Client struct{ HTTP *http.Client }

// Fetch returns an archived tail from the sidecar beside a server. The status of the error is 410 for ErrCut.
func (c Client) Fetch(ctx context.Context, server string, r Request) (Span, io.ReadCloser, error) {
	address, err := url.Parse(server)
	if err != nil {
		return Span{}, nil, err
	}
	address.Host = net.JoinHostPort(address.Hostname(), ports.WAL)
	address.Path = route
	act := "reading the WAL at " + address.Host
	body, _ := json.Marshal(r) // it has only texts and numbers
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address.String(), bytes.NewReader(body))
	if err != nil {
		return Span{}, nil, fmt.Errorf("%s: %w", act, err)
	}
	response, err := c.HTTP.Do(request)
	if err != nil {
		return Span{}, nil, fmt.Errorf("%s: %w (check the sidecar of that pod, and the network policies for this port)", act, err)
	}
	var span Span
	if response.StatusCode == http.StatusOK && json.Unmarshal([]byte(response.Header.Get(spanHeader)), &span) == nil {
		return span, response.Body, nil
	}
	defer func() { _ = response.Body.Close() }()
	message, _ := io.ReadAll(io.LimitReader(response.Body, 1024)) // the status says enough
	return Span{}, nil, &clusterapi.Error{Act: act, Status: response.StatusCode, Message: string(bytes.TrimSpace(message))}
}
