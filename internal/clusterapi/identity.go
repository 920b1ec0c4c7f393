package clusterapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
)

// IdentityKey in the cluster's metadata has the name by which backups know the cluster. The metadata is part of the consensus,
// so it outlives every single peer.
const IdentityKey = "shepherd-cluster-v1"

const identityPath = "/cluster/metadata/keys/" + IdentityKey

// Identity returns the value of IdentityKey, or "".
func (c *Client) Identity(ctx context.Context) (string, error) {
	const act = "reading the identity of the cluster"
	body, err := c.call(ctx, act, http.MethodGet, identityPath, nil)
	if err != nil {
		return "", err
	}
	var answer struct {
		Result string `json:"result"`
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		return "", fmt.Errorf("%s: decoding the answer of %s: %w", act, c.base, err)
	}
	return answer.Result, nil
}

// SetIdentity sets IdentityKey.
func (c *Client) SetIdentity(ctx context.Context, identity string) error {
	_, err := c.call(ctx, "storing the identity of the cluster", http.MethodPut, identityPath+"?wait=true", identity)
	return err
}
