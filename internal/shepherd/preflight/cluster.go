package preflight

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/version"
	"k8s.io/client-go/kubernetes"
)

// concurrentReviews keeps more than a hundred access reviews short on a distant cluster.
const concurrentReviews = 8

// List has the objects of one resource, or the reason why the user cannot see them.
type List[T any] struct {
	Items []T
	Err   error
}

// Prometheus has the selectors of an object of the Prometheus operator.
type Prometheus struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		ServiceMonitorSelector, ServiceMonitorNamespaceSelector *metav1.LabelSelector
		PodMonitorSelector, PodMonitorNamespaceSelector         *metav1.LabelSelector
		RuleSelector, RuleNamespaceSelector                     *metav1.LabelSelector
	}
}

// SnapshotClass is a VolumeSnapshotClass.
type SnapshotClass struct {
	metav1.ObjectMeta `json:"metadata"`
	Driver            string
}

// Cluster is what a user sees of a cluster.
type Cluster struct {
	// Namespace and Release are those of the installation. Neither has to exist.
	Namespace, Release string
	Version            string
	// Groups are the names of the API groups.
	Groups []string
	// MetricsErr says why the API of metrics-server does not answer.
	MetricsErr error
	// ClusterAutoscaler is true if the cluster autoscaler has published its status.
	ClusterAutoscaler bool
	// Denied are those of Rights that the user lacks.
	Denied []Right

	Namespaces      List[corev1.Namespace]
	Nodes           List[corev1.Node]
	Pods            List[corev1.Pod]
	Services        List[corev1.Service]
	Drivers         List[storagev1.CSIDriver]
	Classes         List[storagev1.StorageClass]
	SnapshotClasses List[SnapshotClass]
	Prometheuses    List[Prometheus]
	Webhooks        List[metav1.PartialObjectMetadata]
}

// Observe reads the cluster. Its only other requests are access reviews, which the API server does not store.
// The values say in which other namespaces the release has objects.
func Observe(ctx context.Context, api kubernetes.Interface, namespace, release string, values Values) (Cluster, error) {
	settings, err := values.Settings()
	if err != nil {
		return Cluster{}, err
	}
	var server version.Info
	if err := get(ctx, api, "/version", &server); err != nil {
		return Cluster{}, fmt.Errorf("asking the API server for its version: %w", err)
	}
	var groups metav1.APIGroupList
	if err := get(ctx, api, "/apis", &groups); err != nil {
		return Cluster{}, fmt.Errorf("listing the API groups: %w", err)
	}
	denied, err := deniedRights(ctx, api, Rights(settings, namespace))
	if err != nil {
		return Cluster{}, err
	}
	const autoscalerStatus = "/api/v1/namespaces/kube-system/configmaps/cluster-autoscaler-status"
	cluster := Cluster{
		Namespace: namespace, Release: release, Version: server.GitVersion, Denied: denied,
		MetricsErr:        get(ctx, api, "/apis/metrics.k8s.io/v1beta1", &metav1.APIResourceList{}),
		ClusterAutoscaler: get(ctx, api, autoscalerStatus, &corev1.ConfigMap{}) == nil,
		Namespaces:        list[corev1.Namespace](ctx, api, "/api/v1/namespaces"),
		Nodes:             list[corev1.Node](ctx, api, "/api/v1/nodes"),
		Pods:              list[corev1.Pod](ctx, api, "/api/v1/pods"),
		Services:          list[corev1.Service](ctx, api, "/api/v1/services"),
		Drivers:           list[storagev1.CSIDriver](ctx, api, "/apis/storage.k8s.io/v1/csidrivers"),
		Classes:           list[storagev1.StorageClass](ctx, api, "/apis/storage.k8s.io/v1/storageclasses"),
		SnapshotClasses:   list[SnapshotClass](ctx, api, "/apis/snapshot.storage.k8s.io/v1/volumesnapshotclasses"),
		Prometheuses:      list[Prometheus](ctx, api, "/apis/monitoring.coreos.com/v1/prometheuses"),
		Webhooks:          list[metav1.PartialObjectMetadata](ctx, api, "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations"),
	}
	for _, group := range groups.Groups {
		cluster.Groups = append(cluster.Groups, group.Name)
	}
	return cluster, ctx.Err()
}

func get(ctx context.Context, api kubernetes.Interface, path string, into any, query ...[2]string) error {
	request := api.Discovery().RESTClient().Get().AbsPath(path).SetHeader("Accept", "application/json")
	for _, parameter := range query {
		request.Param(parameter[0], parameter[1])
	}
	result := request.Do(ctx)
	if err := result.Error(); err != nil {
		return err
	}
	body, _ := result.Raw() // Its error is the one above.
	return json.Unmarshal(body, into)
}

// list reads page by page. A resource that the cluster does not have is an empty list.
func list[T any](ctx context.Context, api kubernetes.Interface, path string) List[T] {
	var all List[T]
	next := ""
	for {
		var page struct {
			Metadata metav1.ListMeta
			Items    []T
		}
		err := get(ctx, api, path, &page, [2]string{"limit", "500"}, [2]string{"continue", next})
		if apierrors.IsNotFound(err) {
			return List[T]{}
		}
		if err != nil {
			return List[T]{Err: err}
		}
		all.Items = append(all.Items, page.Items...)
		next = page.Metadata.Continue
		if next == "" {
			return all
		}
	}
}

func deniedRights(ctx context.Context, api kubernetes.Interface, rights []Right) ([]Right, error) {
	allowed := make([]bool, len(rights))
	reviews, ctx := errgroup.WithContext(ctx)
	reviews.SetLimit(concurrentReviews)
	for i, right := range rights {
		reviews.Go(func() (err error) {
			allowed[i], err = isAllowed(ctx, api, right)
			return err
		})
	}
	if err := reviews.Wait(); err != nil {
		return nil, err
	}
	var denied []Right
	for i, right := range rights {
		if !allowed[i] {
			denied = append(denied, right)
		}
	}
	return denied, nil
}

func isAllowed(ctx context.Context, api kubernetes.Interface, right Right) (bool, error) {
	resource, subresource, _ := strings.Cut(right.Resource, "/")
	attributes := &authorizationv1.ResourceAttributes{
		Verb: right.Verb, Group: right.Group, Resource: resource, Subresource: subresource, Namespace: right.Namespace,
	}
	review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: attributes}}
	answer, err := api.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{})
	if err != nil {
		return false, fmt.Errorf("asking whether you may %s %s: %w", right.Verb, right.Resource, err)
	}
	return answer.Status.Allowed, nil
}

func (c Cluster) serves(groups ...string) bool {
	return slices.ContainsFunc(groups, func(group string) bool { return slices.Contains(c.Groups, group) })
}

// namespace returns a namespace. One that does not exist yet gets the label that Kubernetes would give it.
func (c Cluster) namespace(name string) (namespace corev1.Namespace, exists bool) {
	for _, namespace := range c.Namespaces.Items {
		if namespace.Name == name {
			return namespace, true
		}
	}
	namespace.Name = name
	namespace.Labels = map[string]string{corev1.LabelMetadataName: name}
	return namespace, false
}
