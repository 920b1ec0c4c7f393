package plugin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"
	utilexec "k8s.io/client-go/util/exec"
	"k8s.io/streaming/pkg/httpstream"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// pod returns the newest ready pod of the Deployment that runs a command.
func (r Release) pod(ctx context.Context, command string) (name, container string, err error) {
	list, err := r.API.AppsV1().Deployments(r.Namespace).List(ctx, r.objects())
	if err != nil {
		return "", "", fmt.Errorf("listing the Deployments: %w", err)
	}
	deployment, err := running(r, command, list.Items, func(d appsv1.Deployment) corev1.PodSpec { return d.Spec.Template.Spec })
	if err != nil {
		return "", "", err
	}
	pods, err := r.pods(ctx, metav1.FormatLabelSelector(deployment.Spec.Selector))
	if err != nil {
		return "", "", err
	}
	why, container := "", deployment.Spec.Template.Spec.Containers[0].Name
	for _, pod := range slices.Backward(pods) {
		if pod.DeletionTimestamp == nil && statusOf(pod, container).Ready {
			return pod.Name, container, nil
		}
		why = cmp.Or(why, kube.Diagnose(&pod))
	}
	return "", "", fmt.Errorf("no pod of Deployment %s is ready: %s", deployment.Name, cmp.Or(why, "see kubectl describe deployment "+deployment.Name))
}

// pods returns pods, the oldest first.
func (r Release) pods(ctx context.Context, selector string) ([]corev1.Pod, error) {
	list, err := r.API.CoreV1().Pods(r.Namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, fmt.Errorf("listing the pods: %w", err)
	}
	slices.SortFunc(list.Items, func(a, b corev1.Pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	return list.Items, nil
}

func statusOf(pod corev1.Pod, container string) corev1.ContainerStatus {
	for _, status := range pod.Status.ContainerStatuses {
		if status.Name == container {
			return status
		}
	}
	return corev1.ContainerStatus{}
}

// Exec runs shepherd beside the daemon tend or follow, and returns its exit code. The input may be nil.
func (r Release) Exec(ctx context.Context, daemon string, args []string, streams commandline.Streams) (int, error) {
	pod, container, err := r.pod(ctx, daemon)
	if err != nil {
		return 0, err
	}
	address := r.API.CoreV1().RESTClient().Post().Namespace(r.Namespace).Resource("pods").Name(pod).SubResource("exec").VersionedParams(&corev1.PodExecOptions{
		Container: container, Command: append([]string{"/shepherd"}, args...), Stdin: streams.In != nil, Stdout: true, Stderr: true,
	}, scheme.ParameterCodec).URL()
	executor, err := NewExecutor(r.Config, address)
	if err == nil {
		err = executor.StreamWithContext(ctx, remotecommand.StreamOptions{Stdin: streams.In, Stdout: streams.Out, Stderr: streams.Err})
	}
	if exit, is := errors.AsType[utilexec.ExitError](err); is {
		return exit.ExitStatus(), nil
	}
	if err != nil {
		return 0, fmt.Errorf("running shepherd in pod %s: %w; if it has started, it continues there", pod, err)
	}
	return 0, nil
}

// NewExecutor tries WebSockets and then SPDY, as kubectl does.
func NewExecutor(config *rest.Config, address *url.URL) (remotecommand.Executor, error) {
	websocket, err := remotecommand.NewWebSocketExecutor(config, http.MethodGet, address.String())
	if err != nil {
		return nil, err
	}
	spdy, err := remotecommand.NewSPDYExecutor(config, http.MethodPost, address)
	if err != nil {
		return nil, err
	}
	return remotecommand.NewFallbackExecutor(websocket, spdy, func(err error) bool { return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err) })
}
