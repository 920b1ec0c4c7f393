// Package evidence collects what explains a failed test while it still exists: objects, events, logs, the Helm
// releases and each peer's view of its cluster. It writes them into a directory that the output of the test names,
// with a digest of a few lines. The logs of pods and containers that were replaced are among them.
//
// It writes nothing for a test that passed. Collecting has a separate deadline, never fails a test, and writes no
// secrets: it replaces the values of Secrets wherever they appear.
package evidence

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// Collector gathers the evidence of one test.
type Collector struct {
	cluster    *cluster.Cluster
	namespaces []string
	history    *history
	test       string

	// lastScene is the name of the last scene for which it has collected.
	lastScene atomic.Value
}

// collectors has those of the running tests as its keys.
var collectors sync.Map

// OnFailure has the evidence of the namespaces collected if the test fails. Call it right after the namespace was made:
// cleanups run backwards, so it then looks before anything is deleted.
func OnFailure(t testing.TB, c *cluster.Cluster, namespaces ...string) *Collector {
	t.Helper()
	collector := &Collector{cluster: c, namespaces: namespaces, history: newHistory(c.Interface), test: t.Name()}
	for _, namespace := range namespaces {
		if err := collector.history.watch(t.Context(), namespace); err != nil {
			t.Logf("evidence: watching namespace %s: %v", namespace, err)
		}
	}
	collectors.Store(collector, true)
	directory := directory(t) // ArtifactDir may not be asked for in a cleanup
	t.Cleanup(func() {
		collectors.Delete(collector)
		if t.Failed() {
			collector.collect(t, directory)
		}
	})
	return collector
}

// Run is t.Run for a scene in the namespaces of the tests around it. If the scene fails, their evidence is collected at once:
// before the scene's cleanups heal the cluster, and before the next scene changes it.
func Run(t *testing.T, name string, scene func(t *testing.T)) bool {
	t.Helper()
	return t.Run(name, func(t *testing.T) {
		defer func() {
			for key := range collectors.Range {
				if collector := key.(*Collector); t.Failed() && collector.isDue(t.Name()) {
					collector.collect(t, directory(t))
				}
			}
		}()
		scene(t)
	})
}

// isDue reports whether a failed scene belongs to the collector's test, and has not just failed by a scene of its own.
func (c *Collector) isDue(scene string) bool {
	if !strings.HasPrefix(scene, c.test+"/") {
		return false
	}
	last, _ := c.lastScene.Swap(scene).(string)
	return !strings.HasPrefix(last, scene+"/")
}

var unfit = regexp.MustCompile(`[^A-Za-z0-9._-]+`)

// directory says where the evidence goes: a directory for this test under $ARTIFACTS, go test -artifacts' own, or a
// temporary one. It is made when there is something to write.
func directory(t testing.TB) func() (string, error) {
	name := unfit.ReplaceAllString(t.Name(), "_")
	if base := os.Getenv("ARTIFACTS"); base != "" {
		return func() (string, error) {
			dir, err := filepath.Abs(filepath.Join(base, name))
			if err != nil {
				return "", err
			}
			return dir, os.MkdirAll(dir, 0o755)
		}
	}
	// Without -artifacts, ArtifactDir is deleted with the test.
	if kept := flag.Lookup("test.artifacts"); kept != nil && kept.Value.String() == "true" {
		dir := t.ArtifactDir()
		return func() (string, error) { return dir, nil }
	}
	return func() (string, error) { return os.MkdirTemp("", "qdrant-e2e-"+name+"-") } //nolint:usetesting // it outlives the test
}

// collect runs each part, whatever becomes of the others.
func (c *Collector) collect(t testing.TB, directory func() (string, error)) {
	defer func() {
		if cause := recover(); cause != nil {
			t.Logf("evidence: collecting it panicked: %v\n%s", cause, debug.Stack())
		}
	}()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), timeouts.Evidence)
	defer cancel()
	begin := time.Now()
	dir, err := directory()
	if err != nil {
		t.Logf("evidence: no directory for it: %v", err)
		return
	}
	out := &writer{dir: dir}
	if err := out.learnSecrets(ctx, c.cluster, c.namespaces, c.history.secretValues()...); err != nil {
		// Without the Secrets nothing can be redacted by value, so nothing that may hold them is written.
		t.Logf("evidence: %v; none is collected", err)
		return
	}

	var digest []string
	for _, namespace := range c.namespaces {
		// The peers first: they are what changes while the rest is read.
		out.attempt("peers of "+namespace, func() error { return c.peers(ctx, out, namespace, &digest) })
		out.attempt("pods of "+namespace, func() error { return c.pods(ctx, out, namespace, &digest) })
		out.attempt("events of "+namespace, func() error { return c.events(ctx, out, namespace, &digest) })
		out.attempt("objects of "+namespace, func() error { return c.objects(ctx, out, namespace) })
		out.attempt("releases of "+namespace, func() error { return c.releases(out, namespace, &digest) })
		out.attempt("logs of "+namespace, func() error { return c.logs(ctx, out, namespace) })
	}
	out.attempt("earlier logs", func() error { return c.history.writeLogs(out) })
	out.attempt("objects of the cluster", func() error { return c.clusterObjects(ctx, out) })
	if len(out.errs) > 0 {
		_ = out.write("collecting-errors.txt", errors.Join(out.errs...).Error()+"\n")
		digest = append(digest, fmt.Sprintf("%d parts could not be collected, see collecting-errors.txt", len(out.errs)))
	}
	_ = out.write("digest.txt", strings.Join(digest, "\n")+"\n")
	t.Logf("evidence of this failure: %s (%d files, %.0f s)\n%s", dir, out.files, time.Since(begin).Seconds(), out.redact(shorten(digest, 10)))
}

// shorten keeps the digest to the lines that a person reads in a test's output; the file has them all.
func shorten(lines []string, most int) string {
	if len(lines) > most {
		lines = append(append([]string(nil), lines[:most-1]...), fmt.Sprintf("… %d more in digest.txt", len(lines)-most+1))
	}
	for i, line := range lines {
		if runes := []rune(line); len(runes) > 220 {
			lines[i] = string(runes[:220]) + "…"
		}
	}
	return "  " + strings.Join(lines, "\n  ")
}
