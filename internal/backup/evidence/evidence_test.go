package evidence

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

const source = `[{"id": 1, "payload": {"a": {"x": 0.25, "y": 7}}, "vector": {"d": [0.6, 0.8], "m": [[1], [2]], "s": {"indices": [3], "values": [9]}}}]`

// stored is the evidence of the source and of the absent point 2, as a backup has it.
const stored = `{"ids":"a4ayc/80/OHUc146Jl4W7g==",
	"sha256":"8c24642e2e89d18093d63ab90ad14a71714aaa0cabe82f1871ad0505821b3b88",
	"vectors":[-5.3887560597895225,3.2852971107470013,-3.968637781748665]}`

func pointsOf(t *testing.T, text string) (points []clusterapi.Point) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &points))
	return points
}

func TestStoredEvidence(t *testing.T) {
	t.Parallel()
	var e Evidence
	require.NoError(t, json.Unmarshal([]byte(stored), &e))
	assert.True(t, e.Covers(clusterapi.NumID(2)))
	assert.False(t, e.Covers(clusterapi.NumID(3)))
	for change, equal := range map[[2]string]bool{
		{"", ""}:                        true,
		{"0.6", "0.6003"}:               true,
		{"0.25", "0.25000000000000006"}: true,
		{`"x": 0.25, "y": 7`, `"y": 7, "x": 0.25`}: true,
		{"0.6, 0.8", "0.8, 0.6"}:                   false,
		{"0.6, 0.8", "6, 8"}:                       false,
		{"[[1], [2]]", "[[2], [1]]"}:               false,
		{"[3]", "[4]"}:                             false,
		{"7", "8"}:                                 false,
		{`"id": 1`, `"id": 2`}:                     false,
		{`"d": [0.6, 0.8], `, ""}:                  false,
	} {
		assert.Equal(t, equal, e.Check(pointsOf(t, strings.Replace(source, change[0], change[1], 1))) == nil, change)
	}
}
