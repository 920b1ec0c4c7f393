package proxy

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
)

// TestAnApplicationWithOnlyAURLAndAKey runs the init container of the page, and then a Python program with the variables of the page.
func TestAnApplicationWithOnlyAURLAndAKey(t *testing.T) {
	t.Parallel()
	slowtest.Skip(t)
	requireProgram(t, "qdrant-python")
	i := install(t, "")
	var pod corev1.Pod
	require.NoError(t, yaml.UnmarshalStrict([]byte(manual.Under(t, connectPage, "An application that takes only a URL and a key").Text), &pod))
	local := strings.NewReplacer("/qdrant/", i.Directory+"/", "/trust/", t.TempDir()+"/", "python ", "qdrant-python ")

	words := pod.Spec.InitContainers[0].Command
	output, err := exec.CommandContext(t.Context(), words[0], words[1], local.Replace(words[2])).CombinedOutput()
	require.NoError(t, err, "%s", output)
	var variables []string
	for _, variable := range pod.Spec.Containers[0].Env {
		variables = append(variables, variable.Name+"="+local.Replace(variable.Value))
	}

	for _, protocol := range []string{"rest", "grpc"} {
		output, err := i.runReadyMade(t, protocol, nil)
		require.Error(t, err, "%s connects without the variables", protocol)
		assert.Contains(t, output, "CERTIFICATE_VERIFY_FAILED", protocol)

		output, err = i.runReadyMade(t, protocol, variables)
		require.NoError(t, err, output)
		assert.Equal(t, "hello\nthe public CAs are trusted\n", output, protocol)
	}
}

func (i installation) runReadyMade(t *testing.T, protocol string, variables []string) (string, error) {
	t.Helper()
	url, grpcPort := "https://localhost:"+strings.Split(i.REST, ":")[1], strings.Split(i.GRPC, ":")[1]
	command := exec.CommandContext(t.Context(), "qdrant-python", filepath.Join("testdata", "ready_made.py"), url, grpcPort, profile.APIKey, protocol)
	command.Env = append([]string{"PATH=" + os.Getenv("PATH")}, variables...)
	output, err := command.CombinedOutput()
	return string(output), err
}

func TestTheTokenOfThePageDoesNotExpire(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, manual.Under(t, connectPage, "A token in a variable").Text, chart.DefaultInstallation())
	assert.True(t, o.Has("Secret", "q-qdrant-token-chat"))
	declarations := o.ConfigMap(t, "q-qdrant-declarations").Data
	require.Len(t, declarations, 1)
	for _, declared := range declarations {
		assert.Contains(t, declared, `"lifetime": "never"`)
	}
}
