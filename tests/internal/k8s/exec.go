package k8s

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/remotecommand"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plugin"
)

// Container is the default container of Exec and Logs.
const Container = "qdrant"

// Exec runs a command in the qdrant container of a pod and returns what it printed. If the exit code is not 0, it
// returns an error that ExitCode understands.
func (c *Client) Exec(ctx context.Context, namespace, pod string, command ...string) (stdout, stderr string, err error) {
	return c.ExecIn(ctx, namespace, pod, Container, command...)
}

// ExecIn is Exec in another container.
func (c *Client) ExecIn(ctx context.Context, namespace, pod, container string, command ...string) (stdout, stderr string, err error) {
	url := c.CoreV1().RESTClient().Post().Resource("pods").Namespace(namespace).Name(pod).SubResource("exec").
		VersionedParams(&corev1.PodExecOptions{Container: container, Command: command, Stdout: true, Stderr: true}, scheme.ParameterCodec).URL()
	executor, err := plugin.NewExecutor(c.Config, url)
	if err != nil {
		return "", "", fmt.Errorf("exec in pod %s/%s: %w", namespace, pod, err)
	}
	var out, errOut bytes.Buffer
	if err := executor.StreamWithContext(ctx, remotecommand.StreamOptions{Stdout: &out, Stderr: &errOut}); err != nil {
		return out.String(), errOut.String(), fmt.Errorf("exec in pod %s/%s: %w: %s", namespace, pod, err, tail(errOut.String(), 300))
	}
	return out.String(), errOut.String(), nil
}

// Bash runs a script in the qdrant container of a pod and returns what it printed.
func (c *Client) Bash(ctx context.Context, namespace, pod, script string) (string, error) {
	stdout, _, err := c.Exec(ctx, namespace, pod, "bash", "-c", script)
	return stdout, err
}

// Logs returns the log of a container, or with previous that of its previous instance.
func (c *Client) Logs(ctx context.Context, namespace, pod, container string, previous bool) (string, error) {
	stream, err := c.CoreV1().Pods(namespace).GetLogs(pod, &corev1.PodLogOptions{Container: container, Previous: previous}).Stream(ctx)
	if err != nil {
		return "", fmt.Errorf("logs of %s/%s, container %s: %w", namespace, pod, container, err)
	}
	defer func() { _ = stream.Close() }()
	text, err := io.ReadAll(stream)
	if err != nil {
		return string(text), fmt.Errorf("logs of %s/%s, container %s: %w", namespace, pod, container, err)
	}
	return string(text), nil
}

func tail(text string, most int) string {
	text = strings.TrimSpace(text)
	if len(text) > most {
		return "…" + text[len(text)-most:]
	}
	return text
}
