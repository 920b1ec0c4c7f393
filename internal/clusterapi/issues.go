package clusterapi

import (
	"context"
	"net/http"
	"slices"
)

// UnindexedField is a field by which a search has filtered, without an index that fits the condition.
type UnindexedField struct {
	Collection, Field string
	// Types are those of the indexes that would fit the first such search, in order.
	Types []string
}

// UnindexedFields returns what this peer has noticed since its start or ClearIssues, in searches that took longer than
// slow_query_secs. A new index of a field removes it on all peers.
func (c *Client) UnindexedFields(ctx context.Context) ([]UnindexedField, error) {
	type solution struct {
		Action struct {
			Body struct {
				Field  string `json:"field_name"`
				Schema any    `json:"field_schema"`
			} `json:"body"`
		} `json:"action"`
	}
	report, err := result[struct {
		Issues []struct {
			Collection string `json:"related_collection"`
			Solution   struct {
				One    solution   `json:"immediate"`
				Choice []solution `json:"immediate_choice"`
			} `json:"solution"`
		} `json:"issues"`
	}](ctx, c, "reading the issues", http.MethodGet, "/issues", nil)
	var fields []UnindexedField
	for _, issue := range report.Issues {
		f := UnindexedField{Collection: issue.Collection}
		for _, s := range append(issue.Solution.Choice, issue.Solution.One) {
			if indexType, is := s.Action.Body.Schema.(string); is {
				f.Field, f.Types = s.Action.Body.Field, append(f.Types, indexType)
			}
		}
		if f.Field != "" {
			slices.Sort(f.Types)
			fields = append(fields, f)
		}
	}
	return fields, err
}

// ClearIssues empties this peer's list.
func (c *Client) ClearIssues(ctx context.Context) error {
	_, err := c.call(ctx, "clearing the issues", http.MethodDelete, "/issues", nil)
	return err
}
