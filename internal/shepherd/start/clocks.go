package start

import "encoding/json"

// ClocksFile is in the directory of a replica, and in its snapshots. A delta begins at its clocks.
const ClocksFile = "newest_clocks.json"

// HasClocks reports whether the text of a ClocksFile has any.
func HasClocks(text []byte) bool {
	var stored struct {
		Clocks []json.RawMessage `json:"clocks"`
	}
	return json.Unmarshal(text, &stored) == nil && len(stored.Clocks) > 0
}
