package chart

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"
)

// Live renders against a cluster with only these StatefulSets, HorizontalPodAutoscalers, StorageClasses, ConfigMaps and pods, so
// a template that looks up anything else fails. Without this option there is no cluster, as with `helm template`.
func Live(t testing.TB, objects ...metav1.Object) Option {
	t.Helper()
	mux := http.NewServeMux()
	serve(t, mux, "apps/v1", "StatefulSet", "statefulsets", objects, func(o metav1.Object) bool { _, ok := o.(*appsv1.StatefulSet); return ok })
	serve(t, mux, "autoscaling/v2", "HorizontalPodAutoscaler", "horizontalpodautoscalers", objects,
		func(o metav1.Object) bool { _, ok := o.(*autoscalingv2.HorizontalPodAutoscaler); return ok })
	get := metav1.Verbs{"get"}
	serveSingle(t, mux, "/apis/storage.k8s.io/v1", metav1.APIResource{Name: "storageclasses", Kind: "StorageClass", Verbs: get}, objects,
		func(o metav1.Object) bool { _, ok := o.(*storagev1.StorageClass); return ok })
	serveSingle(t, mux, "/api/v1", metav1.APIResource{Name: "configmaps", Kind: "ConfigMap", Namespaced: true, Verbs: get}, objects,
		func(o metav1.Object) bool { _, ok := o.(*corev1.ConfigMap); return ok },
		metav1.APIResource{Name: "pods", Kind: "Pod", Namespaced: true, Verbs: metav1.Verbs{"list"}})
	mux.HandleFunc("GET /api/v1/namespaces/"+Namespace+"/pods", func(w http.ResponseWriter, _ *http.Request) {
		pods := slices.DeleteFunc(slices.Clone(objects), func(o metav1.Object) bool { _, ok := o.(*corev1.Pod); return !ok })
		answer(t, w, map[string]any{"kind": "PodList", "apiVersion": "v1", "items": pods})
	})
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		t.Errorf("a template asks the cluster for %s %s", r.Method, r.URL.Path)
		http.NotFound(w, r)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return func(r *render) { r.cluster = &rest.Config{Host: server.URL} }
}

// LiveExtras renders against a cluster without a release that has, of some kinds for extraObjects, the objects with these names.
func LiveExtras(t testing.TB, names ...string) Option {
	t.Helper()
	var objects []metav1.Object
	for _, name := range names {
		objects = append(objects, &metav1.PartialObjectMetadata{Kind: "Any", APIVersion: "v1", Name: name})
	}
	all := func(metav1.Object) bool { return true }
	mux := http.NewServeMux()
	serve(t, mux, "apps/v1", "StatefulSet", "statefulsets", nil, all)
	serve(t, mux, "autoscaling/v2", "HorizontalPodAutoscaler", "horizontalpodautoscalers", nil, all)
	serveSingle(t, mux, "/apis/storage.k8s.io/v1", metav1.APIResource{Name: "storageclasses", Kind: "StorageClass"}, nil, all)
	serveSingle(t, mux, "/apis/scheduling.k8s.io/v1", metav1.APIResource{Name: "priorityclasses", Kind: "PriorityClass"}, objects, all)
	serveSingle(t, mux, "/apis/node.k8s.io/v1", metav1.APIResource{Name: "runtimeclasses", Kind: "RuntimeClass"}, objects, all)
	namespaced := func(kind string) metav1.APIResource {
		return metav1.APIResource{Name: strings.ToLower(kind) + "s", Kind: kind, Namespaced: true}
	}
	serveSingle(t, mux, "/apis/k8s.cni.cncf.io/v1", namespaced("NetworkAttachmentDefinition"), objects, all)
	serveSingle(t, mux, "/apis/external-secrets.io/v1", namespaced("ExternalSecret"), objects, all, namespaced("SecretStore"))
	serveSingle(t, mux, "/api/v1", namespaced("Secret"), objects, all, namespaced("ConfigMap"), namespaced("Pod"))
	server := httptest.NewServer(mux) // which finds nothing else
	t.Cleanup(server.Close)
	return func(r *render) { r.cluster = &rest.Config{Host: server.URL} }
}

// serve answers discovery and lists of one resource.
func serve(t testing.TB, mux *http.ServeMux, version, kind, resource string, objects []metav1.Object, is func(metav1.Object) bool) {
	mux.HandleFunc("GET /apis/"+version, func(w http.ResponseWriter, _ *http.Request) {
		answer(t, w, metav1.APIResourceList{
			Kind: "APIResourceList", APIVersion: "v1",
			GroupVersion: version,
			APIResources: []metav1.APIResource{
				{Name: resource, Kind: kind, Namespaced: true, Verbs: metav1.Verbs{"get", "list"}},
				{Name: resource + "/scale", Kind: "Scale", Group: "autoscaling", Version: "v1", Namespaced: true, Verbs: metav1.Verbs{"get"}},
			},
		})
	})
	mux.HandleFunc("GET /apis/"+version+"/namespaces/{namespace}/"+resource, func(w http.ResponseWriter, r *http.Request) {
		items := []metav1.Object{}
		for _, object := range objects {
			if is(object) && object.GetNamespace() == r.PathValue("namespace") {
				items = append(items, object)
			}
		}
		answer(t, w, map[string]any{"kind": kind + "List", "apiVersion": version, "metadata": map[string]any{}, "items": items})
	})
}

// serveSingle answers discovery and questions for single objects of one resource, below path. Discovery also names the others.
func serveSingle(t testing.TB, mux *http.ServeMux, path string, resource metav1.APIResource, objects []metav1.Object, is func(metav1.Object) bool, others ...metav1.APIResource) {
	mux.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) {
		answer(t, w, metav1.APIResourceList{
			Kind: "APIResourceList", APIVersion: "v1",
			GroupVersion: strings.TrimPrefix(strings.TrimPrefix(path, "/apis/"), "/api/"),
			APIResources: append(others, resource),
		})
	})
	of := path
	if resource.Namespaced {
		of += "/namespaces/" + Namespace
	}
	mux.HandleFunc("GET "+of+"/"+resource.Name+"/{name}", func(w http.ResponseWriter, r *http.Request) {
		for _, object := range objects {
			if is(object) && object.GetName() == r.PathValue("name") {
				answer(t, w, object)
				return
			}
		}
		missing := apierrors.NewNotFound(schema.GroupResource{Resource: resource.Name}, r.PathValue("name")).Status()
		missing.TypeMeta = metav1.TypeMeta{Kind: "Status", APIVersion: "v1"}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusNotFound)
		assert.NoError(t, json.NewEncoder(w).Encode(missing), "answering as the API server")
	})
}

// LiveConfigMap returns the ConfigMap of this chart with the given configuration of the server.
func LiveConfigMap(config string) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		Kind: "ConfigMap", APIVersion: "v1",
		Name: Fullname, Namespace: Namespace,
		Data: map[string]string{"production.yaml": config},
	}
}

// LiveStorageClass returns the class that the chart creates by default, of this release in Namespace.
func LiveStorageClass(release string) *storagev1.StorageClass {
	return &storagev1.StorageClass{
		Kind: "StorageClass", APIVersion: "storage.k8s.io/v1",
		Name: "qdrant-fast", Annotations: map[string]string{
			"meta.helm.sh/release-name": release, "meta.helm.sh/release-namespace": Namespace,
		},
		Provisioner:       "ebs.csi.aws.com",
		ReclaimPolicy:     ptr.To(corev1.PersistentVolumeReclaimRetain),
		VolumeBindingMode: ptr.To(storagev1.VolumeBindingWaitForFirstConsumer),
	}
}

// LiveStatefulSet returns a StatefulSet of this chart for Release in Namespace, with the given name and number of
// replicas.
func LiveStatefulSet(name string, replicas int32) *appsv1.StatefulSet {
	return &appsv1.StatefulSet{
		Kind: "StatefulSet", APIVersion: "apps/v1",
		Name: name, Namespace: Namespace,
		Labels: map[string]string{"app.kubernetes.io/instance": Release, "helm.sh/chart": "qdrant-0.0.1"},
		Spec:   appsv1.StatefulSetSpec{Replicas: &replicas},
	}
}

// LiveAutoscaler returns an autoscaler in Namespace with the given name and current number of replicas.
func LiveAutoscaler(name string, current int32) *autoscalingv2.HorizontalPodAutoscaler {
	return &autoscalingv2.HorizontalPodAutoscaler{
		Kind: "HorizontalPodAutoscaler", APIVersion: "autoscaling/v2",
		Name: name, Namespace: Namespace,
		Status: autoscalingv2.HorizontalPodAutoscalerStatus{CurrentReplicas: current},
	}
}

func answer(t testing.TB, w http.ResponseWriter, body any) {
	w.Header().Set("Content-Type", "application/json")
	assert.NoError(t, json.NewEncoder(w).Encode(body), "answering as the API server")
}
