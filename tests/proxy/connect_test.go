package proxy

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
)

const connectPage = "connect.md"

func requireProgram(t *testing.T, name string) {
	t.Helper()
	if _, err := exec.LookPath(name); err != nil {
		t.Skipf("SKIP: %s is not on the PATH; `make programs` installs it into bin/", name)
	}
}

// TestTheProgramsOfThePage runs them as behind a port-forward. Only the ports are replaced.
func TestTheProgramsOfThePage(t *testing.T) {
	t.Parallel()
	slowtest.Skip(t)
	i := install(t, "")
	for _, heading := range []string{"Python", "Python over gRPC", "JavaScript", "Go", "Qdrant's Go client", "curl"} {
		t.Run(heading, func(t *testing.T) {
			require.NoError(t, send(t.Context(), i.restClient(t), "DELETE", "https://"+i.REST+"/collections/notes", ""))
			if heading == "Qdrant's Go client" {
				i.writeNote(t)
			}
			block := manual.Under(t, connectPage, heading)
			assert.Regexp(t, `^hello\n$|"text":"hello"`, i.runProgram(t, block.Language, block.Text), "and no warning")
		})
	}
}

// TestTheFrameworksOfThePageSurviveRefusals has a queue that refuses each write once.
func TestTheFrameworksOfThePageSurviveRefusals(t *testing.T) {
	t.Parallel()
	slowtest.Skip(t)
	i := install(t, "")
	var questions atomic.Int32
	i.replaceQueue(t, func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader([]int{http.StatusTeapot, http.StatusUnauthorized}[questions.Add(1)%2])
	})
	for _, heading := range []string{"LangChain", "LlamaIndex"} {
		before := questions.Load()
		program := manual.Under(t, connectPage, "Python for frameworks").Text + "\n" + manual.Under(t, connectPage, heading).Text
		output := i.runProgram(t, "python", program)
		assert.Regexp(t, "hello\n$", output, "%s may warn of a refusal first", heading)
		assert.NotContains(t, output, "goodbye", heading)
		assert.Greater(t, questions.Load(), before+1, heading)
	}
}

func (i installation) runProgram(t *testing.T, language, program string) string {
	t.Helper()
	ca := filepath.Join(i.Directory, "ca.crt")
	ports := strings.NewReplacer("6333", strings.Split(i.REST, ":")[1], "6334", strings.Split(i.GRPC, ":")[1])
	command := interpret(t, language, ports.Replace(program))
	command.Env = append(os.Environ(), "QDRANT_HOST=localhost", "QDRANT_API_KEY="+profile.APIKey, "QDRANT_CA="+ca, "NODE_EXTRA_CA_CERTS="+ca)
	output, err := command.CombinedOutput()
	require.NoError(t, err, "%s", output)
	return string(output)
}

// writeNote writes what the programs of the page do.
func (i installation) writeNote(t *testing.T) {
	t.Helper()
	notes := "https://" + i.REST + "/collections/notes"
	require.NoError(t, send(t.Context(), i.restClient(t), "PUT", notes, `{"vectors": {"size": 3, "distance": "Cosine"}}`))
	require.NoError(t, send(t.Context(), i.restClient(t), "PUT", notes+"/points?wait=true", `{"points": [{"id": 1, "vector": [1, 2, 3], "payload": {"text": "hello"}}]}`))
}

func interpret(t *testing.T, language, program string) *exec.Cmd {
	t.Helper()
	file := filepath.Join(t.TempDir(), "main."+language)
	require.NoError(t, os.WriteFile(file, []byte(program), 0o600))
	words := map[string][]string{
		"python": {"qdrant-python", file}, "javascript": {"qdrant-node", "--input-type=module"}, "go": {"go", "run", file}, "bash": {"bash", "-e", file},
	}[language]
	requireProgram(t, words[0])
	command := exec.CommandContext(t.Context(), words[0], words[1:]...)
	command.Stdin = strings.NewReader(program)
	return command
}

func TestThePodOfThePageFitsTheDefaultInstallation(t *testing.T) {
	t.Parallel()
	var pod corev1.Pod
	require.NoError(t, yaml.UnmarshalStrict([]byte(manual.Under(t, connectPage, "A pod").Text), &pod))
	o := chart.Render(t, "", chart.DefaultInstallation())
	env := pod.Spec.Containers[0].Env
	assert.True(t, o.Has("Service", env[0].Value))
	assert.Contains(t, o.Notes, "get secret "+env[len(env)-1].ValueFrom.SecretKeyRef.Name+" ")
	assert.Contains(t, o.Notes, "get configmap "+pod.Spec.Volumes[0].ConfigMap.Name+" ")
	byLabel := networkingv1.NetworkPolicyPeer{PodSelector: &metav1.LabelSelector{MatchLabels: pod.Labels}}
	assert.Contains(t, o.NetworkPolicy(t, "q-qdrant-proxy").Spec.Ingress[0].From, byLabel)
}

// The JavaScript client uses a connection again after up to ten seconds.
func TestTheServerKeepsAnIdleConnection(t *testing.T) {
	t.Parallel()
	slowtest.Skip(t)
	i := install(t, "")
	connection, err := (&tls.Dialer{Config: i.trust}).DialContext(t.Context(), "tcp", i.server.REST)
	require.NoError(t, err)
	defer func() { _ = connection.Close() }()
	for _, idle := range []time.Duration{0, 11 * time.Second} {
		<-time.After(idle)
		_, err := fmt.Fprint(connection, "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n")
		require.NoError(t, err)
		response, err := http.ReadResponse(bufio.NewReader(connection), nil)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
	}
}
