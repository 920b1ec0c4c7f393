package evidence

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
)

// history keeps in memory what Kubernetes forgets while a test runs: when pods stopped and returned, the logs of
// containers that have ended, and earlier values of Secrets, which those logs may hold.
type history struct {
	client kubernetes.Interface

	mu      sync.Mutex
	serving map[types.UID]bool
	deleted map[types.UID]bool
	changes []change
	logs    map[string]*keptLog // by the id of the container
	secrets map[string]bool
}

// change is a pod's deletion, stop or return.
type change struct {
	at   time.Time
	text string
}

func newHistory(client kubernetes.Interface) *history {
	return &history{
		client: client, serving: map[types.UID]bool{}, deleted: map[types.UID]bool{},
		logs: map[string]*keptLog{}, secrets: map[string]bool{},
	}
}

// watch records a namespace until the context ends. It returns once it has seen what exists.
func (h *history) watch(ctx context.Context, namespace string) error {
	note := func(object any, gone bool) {
		switch object := object.(type) {
		case *corev1.Pod:
			h.notePod(ctx, object, gone)
		case *corev1.Secret:
			h.noteSecret(object)
		}
	}
	handler := cache.ResourceEventHandlerFuncs{
		AddFunc:    func(object any) { note(object, false) },
		UpdateFunc: func(_, object any) { note(object, false) },
		DeleteFunc: func(object any) { note(object, true) },
	}
	factory := informers.NewSharedInformerFactoryWithOptions(h.client, 0, informers.WithNamespace(namespace))
	_, podsErr := factory.Core().V1().Pods().Informer().AddEventHandler(handler)
	_, secretsErr := factory.Core().V1().Secrets().Informer().AddEventHandler(handler)
	factory.Start(ctx.Done())
	factory.WaitForCacheSync(ctx.Done())
	return errors.Join(podsErr, secretsErr)
}

func (h *history) noteSecret(secret *corev1.Secret) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, value := range valuesOf(secret) {
		h.secrets[value] = true
	}
}

func (h *history) notePod(ctx context.Context, pod *corev1.Pod, gone bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	tell := func(what string) { h.changes = append(h.changes, change{time.Now(), pod.Name + " " + what}) }
	if pod.DeletionTimestamp != nil && !h.deleted[pod.UID] {
		h.deleted[pod.UID] = true
		tell("is deleted")
	}
	serves := !gone && serves(pod)
	switch served := h.serving[pod.UID]; {
	case serves && !served:
		tell("is ready")
	case !serves && served:
		tell("stops")
	}
	h.serving[pod.UID] = serves
	if gone {
		return
	}
	for _, run := range endingRuns(pod) {
		if h.logs[run.id] == nil {
			log := &keptLog{name: fmt.Sprintf("%s/logs/earlier/%s.%s.%s.log", pod.Namespace, pod.Name, run.options.Container, run.started.UTC().Format("150405"))}
			h.logs[run.id] = log
			go h.read(ctx, pod, run, log)
		}
	}
}

// serves reports whether a pod is ready and runs. A pod that is being deleted serves as long as its stop is held.
func serves(pod *corev1.Pod) bool {
	return k8s.Ready(pod) && !slices.ContainsFunc(pod.Status.ContainerStatuses, func(status corev1.ContainerStatus) bool {
		return status.State.Running == nil
	})
}

// containerRun is one life of a container, and the way to its log.
type containerRun struct {
	id      string
	started time.Time
	options corev1.PodLogOptions
}

// endingRuns returns the runs whose logs the kubelet is about to delete. The others are not followed, because that costs
// the processor time that the servers need, and an instance of inotify for each container, of which kind has few.
func endingRuns(pod *corev1.Pod) (runs []containerRun) {
	ends := pod.DeletionTimestamp != nil || pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
	for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if last := status.LastTerminationState.Terminated; last != nil {
			runs = append(runs, containerRun{last.ContainerID, last.StartedAt.Time, corev1.PodLogOptions{Container: status.Name, Previous: true}})
		}
		switch now := status.State; {
		case ends && now.Running != nil:
			runs = append(runs, containerRun{status.ContainerID, now.Running.StartedAt.Time, corev1.PodLogOptions{Container: status.Name, Follow: true}})
		case ends && now.Terminated != nil:
			runs = append(runs, containerRun{status.ContainerID, now.Terminated.StartedAt.Time, corev1.PodLogOptions{Container: status.Name}})
		}
	}
	return runs
}

func (h *history) read(ctx context.Context, pod *corev1.Pod, run containerRun, log *keptLog) {
	stream, err := h.client.CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, &run.options).Stream(ctx)
	if err == nil {
		_, err = io.Copy(log, stream)
		_ = stream.Close()
	}
	if err != nil {
		_, _ = fmt.Fprintf(log, "\nreading this log: %v\n", err)
	}
}

// keptLog can be read while it grows.
type keptLog struct {
	name string

	mu   sync.Mutex
	text []byte
}

func (l *keptLog) Write(more []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = append(l.text, more...)
	return len(more), nil
}

// wholeLines leaves out a line that is still arriving: the first half of a secret would not be redacted.
func (l *keptLog) wholeLines() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return string(l.text[:bytes.LastIndexByte(l.text, '\n')+1])
}

func (h *history) writeLogs(out *writer) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	var errs []error
	for _, log := range h.logs {
		errs = append(errs, out.write(log.name, log.wholeLines()))
	}
	return errors.Join(errs...)
}

func (h *history) secretValues() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Collect(maps.Keys(h.secrets))
}

func (h *history) podChanges() []change {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.changes)
}
