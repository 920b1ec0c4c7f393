package kube

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/informers"
	corelisters "k8s.io/client-go/listers/core/v1"
)

// Cache is a Client that keeps pods and claims in memory. It still reads the StatefulSet each time: the number of
// replicas decides which peers leave, and a watch that has silently stopped would keep returning the old number.
type Cache struct {
	*Client
	pods   corelisters.PodLister
	claims corelisters.PersistentVolumeClaimLister
}

// Watch watches pods and claims until the context ends, and returns when it has read all of them.
func (c *Client) Watch(ctx context.Context) (*Cache, error) {
	inNamespace := informers.WithNamespace(c.names.Namespace)
	pods := informers.NewSharedInformerFactoryWithOptions(c.api, 0, inNamespace,
		informers.WithTweakListOptions(func(options *metav1.ListOptions) { options.LabelSelector = podsOfStatefulSets }))
	claims := informers.NewSharedInformerFactoryWithOptions(c.api, 0, inNamespace)
	cache := &Cache{
		Client: c,
		pods:   pods.Core().V1().Pods().Lister(),
		claims: claims.Core().V1().PersistentVolumeClaims().Lister(),
	}
	for _, factory := range []informers.SharedInformerFactory{pods, claims} {
		factory.StartWithContext(ctx)
	}
	for _, factory := range []informers.SharedInformerFactory{pods, claims} {
		for kind, synced := range factory.WaitForCacheSync(ctx.Done()) {
			if !synced {
				return nil, fmt.Errorf("listing %s: %w", kind, context.Cause(ctx))
			}
		}
	}
	return cache, nil
}

// Pods returns the same as Client.Pods, from memory.
func (c *Cache) Pods(ctx context.Context) ([]Pod, error) {
	objects, err := c.pods.Pods(c.names.Namespace).List(labels.Everything())
	if err != nil {
		return nil, fmt.Errorf("listing pods: %w", err)
	}
	return c.ownPods(ctx, objects), nil
}

// Claims returns the same as Client.Claims, from memory.
func (c *Cache) Claims(_ context.Context, upTo int) ([]Claim, error) {
	objects, err := c.claims.PersistentVolumeClaims(c.names.Namespace).List(labels.Everything())
	if err != nil {
		return nil, fmt.Errorf("listing claims: %w", err)
	}
	return c.ownClaims(objects, upTo), nil
}

// Volumes returns the same as Client.Volumes, from memory.
func (c *Cache) Volumes(context.Context) ([]Volume, error) {
	objects, err := c.claims.PersistentVolumeClaims(c.names.Namespace).List(labels.Everything())
	if err != nil {
		return nil, fmt.Errorf("listing claims: %w", err)
	}
	return c.ownVolumes(objects), nil
}
