//go:build linux

package faults

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	k8stesting "k8s.io/client-go/testing"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
)

// serveAPI lets the processes in the pods use the fake API server, and returns its URL.
func (r *release) serveAPI() string {
	mux := http.NewServeMux()
	mux.HandleFunc("/api/{version}/namespaces/{name}", r.answerAPI)
	mux.HandleFunc("/api/{version}/namespaces/{namespace}/{resource}/{name}", r.answerAPI)
	mux.HandleFunc("/apis/{group}/{version}/namespaces/{namespace}/{resource}/{name}", r.answerAPI)
	listener, err := net.Listen("tcp", r.network.address(1)+":0")
	require.NoError(r.t, err)
	server := &http.Server{Handler: mux}
	go func() { _ = server.Serve(listener) }()
	r.t.Cleanup(func() { _ = server.Close() })
	return "http://" + listener.Addr().String()
}

func (r *release) apiPort() string { return r.api[strings.LastIndex(r.api, ":")+1:] }

func (r *release) answerAPI(response http.ResponseWriter, request *http.Request) {
	action := actionOf(request)
	if r.silentAPI.Load() {
		<-request.Context().Done()
		return
	}
	response.Header().Set("Content-Type", "application/json")
	object, err := r.shepherd.API.Invokes(action, nil)
	if failure, is := err.(apierrors.APIStatus); is { //nolint:errorlint // the fake wraps nothing
		status := failure.Status()
		status.Kind, status.APIVersion = "Status", "v1"
		response.WriteHeader(int(status.Code))
		_ = json.NewEncoder(response).Encode(status)
		return
	}
	assert.NoError(r.t, err)
	_ = json.NewEncoder(response).Encode(object)
}

// actionOf knows the requests that the Role of the pods permits.
func actionOf(request *http.Request) k8stesting.Action {
	part := request.PathValue
	resource := schema.GroupVersionResource{Group: part("group"), Version: part("version"), Resource: part("resource")}
	body, _ := io.ReadAll(request.Body)
	switch {
	case resource.Resource == "":
		return k8stesting.NewRootGetAction(corev1.SchemeGroupVersion.WithResource("namespaces"), part("name"))
	case request.Method == http.MethodPatch:
		return k8stesting.NewPatchAction(resource, part("namespace"), part("name"), types.MergePatchType, body)
	case request.Method == http.MethodPut:
		lease := &coordinationv1.Lease{}
		_ = json.Unmarshal(body, lease)
		return k8stesting.NewUpdateAction(resource, part("namespace"), lease)
	default:
		return k8stesting.NewGetAction(resource, part("namespace"), part("name"))
	}
}

func (r *release) kube() *kube.Client {
	return kube.New(r.shepherd.API, kube.Names{Namespace: shepherdtest.Namespace, StatefulSet: shepherdtest.StatefulSet, State: "q-tend"})
}

func (p *pod) claim() kube.Claim {
	claim, _, err := p.release.kube().Claim(p.t.Context(), p.ordinal)
	require.NoError(p.t, err)
	return claim
}

// report changes the pod's object, as its kubelet does.
func (p *pod) report(change func(*corev1.Pod)) {
	p.reporting.Lock()
	defer p.reporting.Unlock()
	pods := p.release.shepherd.API.CoreV1().Pods(shepherdtest.Namespace)
	object, err := pods.Get(context.Background(), p.name, metav1.GetOptions{})
	if err != nil {
		return // it is scaled away
	}
	change(object)
	_, err = pods.Update(context.Background(), object, metav1.UpdateOptions{})
	assert.NoError(p.t, err)
}

func (p *pod) reportServer(state corev1.ContainerState) {
	p.report(func(object *corev1.Pod) {
		object.Status.PodIP = p.ip
		object.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "qdrant", State: state}}
	})
}

func (p *pod) reportReady(ready bool) {
	status := corev1.ConditionFalse
	if ready {
		status = corev1.ConditionTrue
	}
	p.report(func(object *corev1.Pod) {
		object.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: status}}
	})
}

func (p *pod) reportDeleted(deleted bool) {
	p.report(func(object *corev1.Pod) {
		object.DeletionTimestamp = nil
		if deleted {
			object.DeletionTimestamp = &metav1.Time{Time: time.Now().Add(time.Hour)}
		}
	})
}

func (r *release) scale(replicas int32) {
	sets := r.shepherd.API.AppsV1().StatefulSets(shepherdtest.Namespace)
	set, err := sets.Get(r.t.Context(), shepherdtest.StatefulSet, metav1.GetOptions{})
	require.NoError(r.t, err)
	set.Spec.Replicas = &replicas
	_, err = sets.Update(r.t.Context(), set, metav1.UpdateOptions{})
	require.NoError(r.t, err)
}

// event returns the message of one with a reason, or "".
func (r *release) event(reason string) (message string) {
	events, err := r.shepherd.API.CoreV1().Events(shepherdtest.Namespace).List(r.t.Context(), metav1.ListOptions{})
	require.NoError(r.t, err)
	for _, event := range events.Items {
		if event.Reason == reason {
			message = event.Message
		}
	}
	return message
}

func (r *release) awaitEvent(reason string) string {
	poll.EventuallyTrue(r.t, "the Event "+reason, func() bool { return r.event(reason) != "" })
	return r.event(reason)
}
