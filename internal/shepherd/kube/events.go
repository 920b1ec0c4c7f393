package kube

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/record"
)

// Recorder writes Events about the StatefulSet in the background, so that an Event that cannot be written delays
// nothing. It counts repeated Events instead of writing them again, and drops Events if one reason has too many.
type Recorder struct {
	client      *Client
	recorder    record.EventRecorder
	broadcaster record.EventBroadcaster
}

// Recorder returns a recorder for Events of a component. The caller must close it.
func (c *Client) Recorder(component string) *Recorder {
	// All Events are about one object, so by default all reasons would share a burst of 25 and one Event in five minutes.
	broadcaster := record.NewBroadcaster(record.WithCorrelatorOptions(record.CorrelatorOptions{
		SpamKeyFunc: func(event *corev1.Event) string { return event.Type + event.Reason },
	}))
	broadcaster.StartRecordingToSink(&corev1client.EventSinkImpl{Interface: c.api.CoreV1().Events(c.names.Namespace)})
	return &Recorder{
		client:      c,
		recorder:    broadcaster.NewRecorder(scheme.Scheme, corev1.EventSource{Component: component}),
		broadcaster: broadcaster,
	}
}

// Event records an Event about the StatefulSet. The reason is one word in upper camel case, the message a sentence.
// It returns an error if it cannot read the StatefulSet's UID, without which `kubectl describe` would not show the
// Event. It does not report whether the Event was written.
func (r *Recorder) Event(ctx context.Context, warning bool, reason, message string) error {
	event, err := r.client.event(ctx, warning)
	if err == nil {
		r.recorder.Event(&event.InvolvedObject, event.Type, reason, message)
	}
	return err
}

// Event writes an Event about the StatefulSet and waits for that, for a process that is about to end.
func (c *Client) Event(ctx context.Context, warning bool, reason, message string) error {
	event, err := c.event(ctx, warning)
	if err != nil {
		return err
	}
	now := metav1.Now()
	event.Name = fmt.Sprintf("%s.%x", c.names.StatefulSet, now.UnixNano())
	event.Reason, event.Message, event.Source.Component = reason, message, "shepherd"
	event.FirstTimestamp, event.LastTimestamp, event.Count = now, now, 1
	ctx, cancel := bounded(ctx)
	defer cancel()
	if _, err := c.api.CoreV1().Events(c.names.Namespace).Create(ctx, event, metav1.CreateOptions{}); err != nil {
		return fmt.Errorf("writing the Event %s: %w", reason, err)
	}
	return nil
}

func (c *Client) event(ctx context.Context, warning bool) (*corev1.Event, error) {
	set, err := c.StatefulSet(ctx)
	event := &corev1.Event{Type: corev1.EventTypeNormal, InvolvedObject: corev1.ObjectReference{
		APIVersion: "apps/v1", Kind: "StatefulSet", Namespace: c.names.Namespace, Name: c.names.StatefulSet, UID: types.UID(set.UID),
	}}
	if warning {
		event.Type = corev1.EventTypeWarning
	}
	return event, err
}

// Close stops the recorder and drops Events that are not written yet.
func (r *Recorder) Close() { r.broadcaster.Shutdown() }
