package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/preflight"
)

func TestThePlanNamesTheServerAndTheNewestPatches(t *testing.T) {
	for want, values := range map[string]preflight.Values{
		serverversion.Newest: nil,
		"v1.18.3":            {"image": map[string]any{"tag": "v1.18.3"}},
	} {
		server, err := describeServer("../../charts/qdrant/Chart.yaml", values)
		require.NoError(t, err)
		text := plan{server: server}.text(options{}, kubeContext{})
		assert.Regexp(t, `Qdrant +`+want+`; the newest patches are [\d.]+ \(image.tag\) and [\d.]+ `, text)
	}
}
