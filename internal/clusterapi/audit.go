package clusterapi

import (
	"context"
	"net/http"
	"time"
)

// Record is an entry of the audit log (lib/storage/src/audit.rs): an access that the server allowed or denied.
type Record struct {
	Time time.Time `json:"timestamp"`
	// Method is the operation, such as upsert_points. API is the path or the gRPC method, if the server logs it.
	Method string `json:"method,omitempty"`
	API    string `json:"api,omitempty"`
	// AuthType says how the client proved who it is, and Subject names the client of a token.
	AuthType   string `json:"auth_type"`
	Subject    string `json:"subject,omitempty"`
	Remote     string `json:"remote,omitempty"`
	Collection string `json:"collection,omitempty"`
	// RequestID is the id that the client or a proxy gave the request.
	RequestID string `json:"tracing_id,omitempty"`
	Result    string `json:"result"`
	Error     string `json:"error,omitempty"`
}

// AuditQuery selects entries of the audit log.
type AuditQuery struct {
	From time.Time `json:"time_from,omitzero"`
	To   time.Time `json:"time_to,omitzero"`
	// Limit is from 1 to 10,000.
	Limit int `json:"limit"`
	// Filters are exact values by the JSON names of Record.
	Filters map[string]string `json:"filters"`
}

// AuditLog reads the audit logs of all peers, the latest entries first.
func (c *Client) AuditLog(ctx context.Context, query AuditQuery) ([]Record, error) {
	type log struct {
		Entries []Record `json:"entries"`
	}
	found, err := result[log](ctx, c, "reading the audit log", http.MethodPost, "/audit/logs", query)
	return found.Entries, err
}
