package job

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"time"

	"golang.org/x/term"
	"k8s.io/client-go/kubernetes"

	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// Operation is the work of a Job, such as a backup. It returns a sentence about its result.
type Operation func(context.Context, *backup.Progress) (string, error)

// Runner runs one operation, in a release or without Kubernetes.
type Runner struct {
	// Name is the entry of the report in the ConfigMap. Unit is what the progress counts.
	Name, Unit string
	// Object names the Lease and the ConfigMap; it is empty outside a release. Pod holds the Lease.
	Object, Pod string
	Release     kube.Names
	Connect     func() (kubernetes.Interface, error)
	DryRun      bool
	// MaxRate is in bytes per second; 0 means no limit.
	MaxRate  int64
	Out, Err io.Writer
	Log      *slog.Logger
}

// lockTiming outlasts a restart of the API server. The lock of a Job that was killed is free after a minute.
var lockTiming = kube.LeaderTiming{Lease: time.Minute, Renew: 45 * time.Second, Retry: 3 * time.Second, GiveUp: 5 * time.Minute}

// Run runs an operation and shows its progress. In a release, it holds the lock meanwhile, and leaves Events and a
// report. A dry run does neither.
func (j Runner) Run(ctx context.Context, do Operation) error {
	if j.Object == "" || j.DryRun {
		_, err := j.follow(ctx, do, func(Report) {})
		return err
	}
	api, err := j.Connect()
	if err != nil {
		return err
	}
	client := kube.New(api, kube.Names{Namespace: j.Release.Namespace, StatefulSet: j.Release.StatefulSet, Leader: j.Object})
	// The end is reported also after a signal. What cannot be reported does not stop the work.
	lasting := context.WithoutCancel(ctx)
	warn := func(err error) {
		if err != nil {
			j.Log.Warn(err.Error())
		}
	}
	report := func(r Report) {
		warn(client.UpdateConfigMap(lasting, j.Object, func(data map[string]string) { r.Write(data, j.Name) }))
	}
	title := strings.ToUpper(j.Name[:1]) + j.Name[1:]
	locked, done := false, false
	err = client.Lead(ctx, j.Pod, lockTiming, func(ctx context.Context) error {
		locked = true
		warn(client.Event(ctx, false, title+"Started", "in pod "+j.Pod))
		result, err := j.follow(ctx, do, report)
		if done = err == nil; done {
			warn(client.Event(lasting, false, title+"Completed", result))
		} else {
			warn(client.Event(lasting, true, title+"Failed", err.Error()))
		}
		return err
	})
	switch {
	case done:
		return nil
	case !locked:
		warn(client.Event(lasting, true, title+"Failed", err.Error()))
		// After a signal, the report may be that of the Job which holds the lock.
		if ctx.Err() != nil {
			j.Log.Error(err.Error())
		} else {
			report(Report{At: time.Now(), Error: err.Error()})
		}
	case errors.Is(err, kube.ErrLeadershipLost):
		return fmt.Errorf("lease %s could not be renewed, so the %s was interrupted: run it again to continue", j.Object, j.Name)
	}
	return err
}

// follow runs an operation, reports on it from its start to its end, and prints its result.
func (j Runner) follow(ctx context.Context, do Operation, report func(Report)) (result string, err error) {
	progress, ended := backup.NewProgress(j.MaxRate), make(chan struct{})
	report(reportOf(progress))
	go func() {
		defer close(ended)
		result, err = do(ctx, progress)
	}()
	var redraw <-chan time.Time
	if file, is := j.Err.(*os.File); is && term.IsTerminal(int(file.Fd())) {
		redraw = time.Tick(time.Second)
	}
	for reports := time.Tick(reportEvery); ; {
		select {
		case <-redraw:
			// The cursor returns, so that the next line overwrites this one.
			_, _ = fmt.Fprintf(j.Err, "%s\x1b[K\r", reportOf(progress).Progress(j.Unit))
		case <-reports:
			r := reportOf(progress)
			if report(r); redraw == nil && r.Shards > 0 {
				j.Log.Info(r.Progress(j.Unit))
			}
		case <-ended:
			r := reportOf(progress)
			if r.Running = false; err != nil {
				r.Error = err.Error()
			}
			if report(r); err != nil {
				return "", err
			}
			if _, err := fmt.Fprintln(j.Out, result); err != nil {
				return "", fmt.Errorf("writing the answer: %w", err)
			}
			return result, nil
		}
	}
}
