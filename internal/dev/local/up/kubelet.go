package up

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/controlplane"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// tendContainer is the name of the container in shepherd's own pod.
const tendContainer = "tend"

// kubelet replaces the kubelet for the release's pods: once the scheduler has placed a pod, it runs the programs of
// the pod's containers as processes and goroutines on this machine, and reports the pod's status. A pod of the
// StatefulSet runs shepherd's start, a server and shepherd's watch. The pod of the Deployment runs tend, and kwok
// sets its status.
type kubelet struct {
	admin    *rest.Config
	api      kubernetes.Interface
	settings Settings
	state    State
	ports    ports
	key      string
	log      *slog.Logger

	mu      sync.Mutex
	pods    map[types.UID]*pod
	latest  map[string]*pod // by a key that only one pod at a time can use: its name, or tend's port
	running sync.WaitGroup
}

func newKubelet(admin *rest.Config, api kubernetes.Interface, settings Settings, state State, key string, log *slog.Logger) *kubelet {
	return &kubelet{
		admin: admin, api: api, settings: settings, state: state, ports: ports{state.Port}, key: key, log: log,
		pods: map[types.UID]*pod{}, latest: map[string]*pod{},
	}
}

// run runs pods until the context ends, and returns when all of them have stopped.
func (k *kubelet) run(ctx context.Context) error {
	factory := informers.NewSharedInformerFactoryWithOptions(k.api, 0, informers.WithNamespace(namespace))
	_, err := factory.Core().V1().Pods().Informer().AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc:    func(object any) { k.see(ctx, object.(*corev1.Pod)) },
		UpdateFunc: func(_, object any) { k.see(ctx, object.(*corev1.Pod)) },
		DeleteFunc: func(object any) {
			if unknown, missed := object.(cache.DeletedFinalStateUnknown); missed {
				object = unknown.Obj
			}
			k.forget(object.(*corev1.Pod).UID)
		},
	})
	if err != nil {
		return fmt.Errorf("watching the pods: %w", err)
	}
	factory.StartWithContext(ctx)
	<-ctx.Done()
	factory.Shutdown()
	k.running.Wait()
	return nil
}

// see starts a pod that was placed, and stops one that is being deleted.
func (k *kubelet) see(ctx context.Context, object *corev1.Pod) {
	k.mu.Lock()
	defer k.mu.Unlock()
	p, known := k.pods[object.UID]
	if !known {
		if !isServer(object) {
			k.leave(ctx, object)
		}
		if p = k.adopt(object); p == nil {
			return
		}
		var alive context.Context
		alive, p.kill = context.WithCancel(ctx)
		before := k.latest[p.place()]
		k.pods[object.UID], k.latest[p.place()] = p, p
		k.running.Go(func() {
			defer close(p.gone)
			defer p.kill()
			if before != nil {
				<-before.gone
			}
			p.live(alive)
		})
	}
	if object.DeletionTimestamp != nil {
		p.deletion.Do(func() {
			p.grace = time.Duration(*object.DeletionGracePeriodSeconds) * time.Second
			close(p.deleted)
		})
	}
}

// isServer returns whether this kubelet reports the pod's status. kwok does it for all others.
func isServer(object *corev1.Pod) bool {
	return (kube.Names{StatefulSet: statefulSet}).Ordinal(object.Name) >= 0
}

// leave hands a pod to kwok. The chart gives all its pods the annotations that keep kwok from the servers' pods.
func (k *kubelet) leave(ctx context.Context, object *corev1.Pod) {
	if object.Annotations[controlplane.HoldAnnotation] == "" {
		return
	}
	patch := fmt.Appendf(nil, `{"metadata": {"uid": %q, "annotations": {%q: null, %q: null}}}`, object.UID, controlplane.HoldAnnotation, controlplane.LingerAnnotation)
	k.running.Go(func() {
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		again(ctx, func(ctx context.Context) {
			_, err := k.api.CoreV1().Pods(object.Namespace).Patch(ctx, object.Name, types.MergePatchType, patch, metav1.PatchOptions{})
			if err == nil || apierrors.IsNotFound(err) || apierrors.IsConflict(err) {
				stop()
				return
			}
			k.log.Warn("removing the annotations of a pod", "pod", object.Name, "error", err.Error())
		})
	})
}

// adopt returns a new pod for an object that was placed and belongs to this kubelet, otherwise nil.
func (k *kubelet) adopt(object *corev1.Pod) *pod {
	tends := object.Spec.Containers[0].Name == tendContainer
	if object.Spec.NodeName == "" || !isServer(object) && !tends {
		return nil
	}
	return &pod{kubelet: k, object: object, tends: tends, deleted: make(chan struct{}), gone: make(chan struct{})}
}

// forget kills the programs of a pod that no longer exists.
func (k *kubelet) forget(uid types.UID) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if p, known := k.pods[uid]; known {
		p.kill()
		delete(k.pods, uid)
	}
}

// logFile returns the path of the log of a pod's container, in a directory that exists.
func (k *kubelet) logFile(pod, container string) (string, error) {
	directory := k.settings.path(podsDirectory, pod)
	return filepath.Join(directory, container+".log"), os.MkdirAll(directory, 0o755)
}

func (k *kubelet) openLog(pod, container string) (*os.File, error) {
	path, err := k.logFile(pod, container)
	if err != nil {
		return nil, err
	}
	return os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
}

// again calls run until the context ends, with increasing pauses, as a kubelet restarts a container.
func again(ctx context.Context, run func(ctx context.Context)) {
	for pause := time.Second; ctx.Err() == nil; pause = min(2*pause, time.Minute) {
		run(ctx)
		_ = wait.Sleep(ctx, pause) // the loop ends with the context
	}
}
