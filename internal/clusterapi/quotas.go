package clusterapi

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
)

// Quotas are limits on the memory and the disk of each server of a cluster, in percent of what the server has
// (lib/shard/src/quota/config.rs). Servers have them from 1.19 on.
type Quotas struct {
	Enabled bool `json:"enabled"`
	// Memory and Disk are from 1 to 100; 0 is no limit.
	Memory int `json:"max_resident_memory_percent,omitempty"`
	Disk   int `json:"max_disk_usage_percent,omitempty"`
	// Margin is how far usage must fall below a limit that was reached until the server takes data again, in percentage
	// points. nil is the server's own choice, which is 5 in 1.19.
	Margin *int `json:"release_margin_percent,omitempty"`
}

// String returns the quotas as the server takes them. Equal quotas have equal texts.
func (q Quotas) String() string {
	text, _ := json.Marshal(q) // it has only numbers
	return string(text)
}

// Quota is what a server reports of its quotas.
type Quota struct {
	// Limits are those that this server applies. It keeps them itself, so those of two servers may differ.
	Limits   Quotas `json:"config"`
	Exceeded struct {
		Memory bool `json:"resident_memory"`
		Disk   bool `json:"disk_usage"`
	} `json:"exceeded"`
}

// Full returns the resources of which the server uses so much that it refuses data, such as "memory and disk"; "" if it
// takes data. Its peers treat it like one that is away, and make each of its replicas Dead that misses a write. They
// are recovered when the server takes data again.
func (q *Quota) Full() string {
	if q == nil {
		return ""
	}
	var full []string
	if q.Exceeded.Memory {
		full = append(full, "memory")
	}
	if q.Exceeded.Disk {
		full = append(full, "disk")
	}
	return strings.Join(full, " and ")
}

// SetQuotas sets the quotas of all servers of the cluster, and returns when this one has them. No server may be older
// than 1.19: its consensus would stop for good, because it cannot read the entry.
func (c *Client) SetQuotas(ctx context.Context, quotas Quotas) error {
	_, err := c.call(ctx, "setting the quotas", http.MethodPut, "/quotas?wait=true", quotas)
	return err
}

// QuotaUsage is how much of its memory and of its disk a server uses, in percent.
type QuotaUsage struct {
	Memory int `json:"resident_memory_percent"`
	Disk   int `json:"disk_usage_percent"`
}

// QuotaUsage returns that of this peer. It needs Qdrant 1.19.
func (c *Client) QuotaUsage(ctx context.Context) (QuotaUsage, error) {
	status, err := result[struct {
		Usage QuotaUsage `json:"usage"`
	}](ctx, c, "reading the quotas", http.MethodGet, "/quotas", nil)
	return status.Usage, err
}
