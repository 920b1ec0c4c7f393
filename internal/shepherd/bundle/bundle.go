// Package bundle writes an archive for a bug report. It has no Secret, no audit log and no point.
package bundle

import (
	"archive/zip"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plugin"
)

// Source is a release.
type Source struct {
	plugin.Release
	// Ask returns the output of a command that runs beside tend or follow.
	Ask func(ctx context.Context, daemon string, args ...string) (string, error)
}

const (
	logLines    = 5000
	partTimeout = time.Minute
)

// kinds are listed by the label of the release.
var kinds = map[string][]string{
	"/api/v1":                      {"pods", "persistentvolumeclaims", "services", "configmaps"},
	"/apis/apps/v1":                {"statefulsets", "deployments"},
	"/apis/autoscaling/v2":         {"horizontalpodautoscalers"},
	"/apis/batch/v1":               {"cronjobs", "jobs"},
	"/apis/coordination.k8s.io/v1": {"leases"},
	"/apis/networking.k8s.io/v1":   {"networkpolicies"},
	"/apis/policy/v1":              {"poddisruptionbudgets"},
}

type writer struct {
	Source
	redactor
	archive *zip.Writer
	// failed is an error of the archive. missing has the parts that could not be read.
	failed  error
	missing []string
	// names are those of the release's objects.
	names map[string]bool
}

// Write writes a zip archive, and returns what it lacks: a broken cluster is when it is needed.
func (s Source) Write(ctx context.Context, to io.Writer) (missing []string, err error) {
	own := metav1.ListOptions{LabelSelector: plugin.InstanceLabel + "=" + s.Name}
	pods, err := s.API.CoreV1().Pods(s.Namespace).List(ctx, own)
	if err != nil {
		return nil, fmt.Errorf("listing the pods: %w", err)
	}
	w := writer{Source: s, archive: zip.NewWriter(to), names: map[string]bool{}}
	w.learnSecrets(ctx)
	for _, group := range slices.Sorted(maps.Keys(kinds)) {
		for _, kind := range kinds[group] {
			w.add(ctx, "objects/"+kind+".yaml", func(ctx context.Context) (string, error) { return w.objects(ctx, group, kind, own.LabelSelector) })
		}
	}
	if len(w.names) == 0 {
		return nil, fmt.Errorf("namespace %s has no object of release %s: check --namespace and --release", s.Namespace, s.Name)
	}
	w.add(ctx, "events.txt", w.events)
	w.add(ctx, "status.txt", w.answer("tend", "status"))
	w.add(ctx, "status.yaml", w.decoded("status", "--output=json"))
	w.add(ctx, "telemetry.yaml", w.decoded("telemetry"))
	for _, pod := range pods.Items {
		for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
			w.addLogs(ctx, pod.Name, c)
			if c.Name == "shepherd-follow" && c.Ready {
				w.add(ctx, "standby.txt", w.answer("follow", "standby", "status"))
			}
		}
	}
	w.add(ctx, "missing.txt", func(context.Context) (string, error) { return strings.Join(w.missing, "\n"), nil })
	return w.missing, cmp.Or(context.Cause(ctx), w.failed, w.archive.Close())
}

// add writes a part, which has redacted itself.
func (w *writer) add(ctx context.Context, name string, read func(context.Context) (string, error)) {
	ctx, cancel := context.WithTimeout(ctx, partTimeout)
	defer cancel()
	text, err := read(ctx)
	if err != nil {
		w.missing = append(w.missing, w.text(name+": "+err.Error()))
		return
	}
	file, err := w.archive.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: time.Now()})
	if err == nil {
		_, err = io.WriteString(file, text)
	}
	w.failed = cmp.Or(w.failed, err)
}

func (w *writer) learnSecrets(ctx context.Context) {
	secrets, err := w.API.CoreV1().Secrets(w.Namespace).List(ctx, metav1.ListOptions{FieldSelector: "type=Opaque"})
	if err != nil {
		w.missing = append(w.missing, "keys are redacted only by their names and forms: "+err.Error())
		return
	}
	for _, secret := range secrets.Items {
		for _, value := range secret.Data {
			w.learn(value)
		}
	}
}

func (w *writer) objects(ctx context.Context, group, kind, selector string) (string, error) {
	body, err := w.API.Discovery().RESTClient().Get().AbsPath(group, "namespaces", w.Namespace, kind).Param("labelSelector", selector).
		SetHeader("Accept", "application/json").DoRaw(ctx)
	var list metav1.PartialObjectMetadataList
	if err = cmp.Or(err, json.Unmarshal(body, &list)); err != nil {
		return "", err
	}
	for _, item := range list.Items {
		w.names[item.Name] = true
	}
	return w.asYAML(body, "managedFields", corev1.LastAppliedConfigAnnotation)
}

func (w *writer) asYAML(body []byte, without ...string) (string, error) {
	var decoded clusterapi.Object
	if err := json.Unmarshal(body, &decoded); err != nil {
		return "", err
	}
	text, err := yaml.Marshal(w.tree(map[string]any(decoded), without...))
	return string(text), err
}

func (w *writer) answer(daemon string, args ...string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		text, err := w.Ask(ctx, daemon, args...)
		return w.text(text), err
	}
}

// decoded leaves out the metadata of collections and the shard keys, which applications fill.
func (w *writer) decoded(args ...string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		text, err := w.Ask(ctx, "tend", args...)
		if err != nil {
			return "", err
		}
		return w.asYAML([]byte(text), "metadata", "key")
	}
}

func (w *writer) events(ctx context.Context) (string, error) {
	list, err := w.API.CoreV1().Events(w.Namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return "", err
	}
	var lines []string
	for _, e := range list.Items {
		if of := e.InvolvedObject; w.names[of.Name] || strings.HasPrefix(of.Name, w.Name+"-") {
			at := cmp.Or(e.LastTimestamp.Time, e.EventTime.Time).UTC().Format(time.RFC3339)
			lines = append(lines, fmt.Sprintf("%s %s %s/%s %s (%d times): %s\n", at, e.Type, of.Kind, of.Name, e.Reason, max(1, e.Count), e.Message))
		}
	}
	slices.Sort(lines)
	return w.text(strings.Join(lines, "")), nil
}

// logged are the containers whose logs are known. The audit log names clients, and a container of the user may log anything.
var logged = regexp.MustCompile(`^(qdrant|nginx|tend|backup|restore|verify|prune|volume-snapshots|shepherd-(start|watch|slo|follow|await-promotion|watch-term|proxy-metrics|proxy-checks))$`)

func (w *writer) addLogs(ctx context.Context, pod string, c corev1.ContainerStatus) {
	for suffix, exists := range map[string]bool{".log": c.State.Waiting == nil, ".previous.log": c.LastTerminationState.Terminated != nil} {
		if !exists || !logged.MatchString(c.Name) {
			continue
		}
		w.add(ctx, "logs/"+pod+"/"+c.Name+suffix, func(ctx context.Context) (string, error) {
			options := &corev1.PodLogOptions{Container: c.Name, Previous: suffix != ".log", TailLines: new(int64(logLines))}
			log, err := w.API.CoreV1().Pods(w.Namespace).GetLogs(pod, options).DoRaw(ctx)
			if c.Name == "qdrant" {
				return w.text(serverLog(string(log))), err
			}
			return w.text(string(log)), err
		})
	}
}
