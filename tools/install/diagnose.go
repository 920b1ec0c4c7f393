package main

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// diagnosed prints why pods do not start while Helm runs. Helm reports only that a hook has met its deadline, and the pod
// is gone by then.
func (i installer) diagnosed(ctx context.Context, helm func() error) error {
	began := time.Now()
	watching, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() { i.printCauses(watching) })
	err := helm()
	stop()
	watcher.Wait()
	if err == nil {
		return nil
	}
	events, listErr := i.cluster.api.CoreV1().Events(i.namespace).List(ctx, metav1.ListOptions{})
	if listErr != nil {
		return err
	}
	return fmt.Errorf("%w%s", err, warningsSince(began, events.Items))
}

func (i installer) printCauses(ctx context.Context) {
	said := map[string]bool{}
	for wait.Sleep(ctx, 2*time.Second) == nil {
		for _, pod := range i.pods(ctx, labels.Set{}) {
			cause := kube.Diagnose(&pod)
			// The pod of an earlier Job can have failed long ago.
			if cause != "" && !said[cause] && pod.Status.Phase != corev1.PodFailed {
				said[cause] = true
				fmt.Printf("  pod %s: %s\n", pod.Name, cause)
			}
		}
	}
}

// pods returns those of the release that have the labels. Only advice depends on them, so an error gives none.
func (i installer) pods(ctx context.Context, selector labels.Set) []corev1.Pod {
	selector["app.kubernetes.io/instance"] = i.release
	list, err := i.cluster.api.CoreV1().Pods(i.namespace).List(ctx, metav1.ListOptions{LabelSelector: selector.String()})
	if err != nil {
		return nil
	}
	return list.Items
}

// warningsSince returns a line for each warning Event. It allows a minute for the clock of the cluster.
func warningsSince(began time.Time, events []corev1.Event) string {
	since := began.Add(-time.Minute)
	var lines strings.Builder
	for _, event := range events {
		isRecent := event.LastTimestamp.After(since) || event.EventTime.After(since)
		if event.Type == corev1.EventTypeWarning && isRecent {
			fmt.Fprintf(&lines, "\n  Event of %s %s: %s", event.InvolvedObject.Kind, event.InvolvedObject.Name, event.Message)
		}
	}
	return lines.String()
}

func (i installer) warnOfZones(ctx context.Context, p plan) {
	var zones []string
	for _, pod := range i.pods(ctx, labels.Set{"app": p.settings.Name()}) {
		node, err := i.cluster.api.CoreV1().Nodes().Get(ctx, pod.Spec.NodeName, metav1.GetOptions{})
		if err != nil {
			return
		}
		zones = append(zones, node.Labels[p.settings.ZoneSpread.TopologyKey])
	}
	if zone := decisiveZone(zones); zone != "" {
		fmt.Printf("\nWARNING: without the zone %s, the peers have no majority. See docs/operations/node-maintenance.md#zones\n", zone)
	}
}

// decisiveZone returns a zone with at least half of three or more peers, or "".
func decisiveZone(ofPeers []string) string {
	peers := map[string]int{}
	for _, zone := range ofPeers {
		peers[zone]++
		if len(ofPeers) >= 3 && 2*peers[zone] >= len(ofPeers) {
			return zone
		}
	}
	return ""
}
