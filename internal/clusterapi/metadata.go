package clusterapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// IdentityKey in the cluster's metadata has the name by which backups know the cluster. The metadata is part of the consensus,
// so it outlives every single peer.
const IdentityKey = "shepherd-cluster-v1"

const metadataPath = "/cluster/metadata/keys/"

// MetadataKeys lists the keys of the cluster's metadata.
func (c *Client) MetadataKeys(ctx context.Context) ([]string, error) {
	return result[[]string](ctx, c, "listing the cluster's metadata", http.MethodGet, strings.TrimSuffix(metadataPath, "/"), nil)
}

// Metadata returns the text of a key in the cluster's metadata, or "".
func (c *Client) Metadata(ctx context.Context, key string) (string, error) {
	act := "reading " + key + " of the cluster's metadata"
	body, err := c.call(ctx, act, http.MethodGet, metadataPath+url.PathEscape(key), nil)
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

// SetMetadata sets a key in the cluster's metadata.
func (c *Client) SetMetadata(ctx context.Context, key, text string) error {
	_, err := c.call(ctx, "storing "+key+" in the cluster's metadata", http.MethodPut, metadataPath+url.PathEscape(key)+"?wait=true", text)
	return err
}

// DeleteMetadata deletes a key of the cluster's metadata.
func (c *Client) DeleteMetadata(ctx context.Context, key string) error {
	act := "deleting " + key + " from the cluster's metadata"
	_, err := c.call(ctx, act, http.MethodDelete, metadataPath+url.PathEscape(key)+"?wait=true", nil)
	return err
}

// Identity returns the value of IdentityKey, or "".
func (c *Client) Identity(ctx context.Context) (string, error) { return c.Metadata(ctx, IdentityKey) }

// SetIdentity sets IdentityKey.
func (c *Client) SetIdentity(ctx context.Context, identity string) error {
	return c.SetMetadata(ctx, IdentityKey, identity)
}
