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
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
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
	names := kube.Names{Namespace: j.Release.Namespace, StatefulSet: j.Release.StatefulSet, Leader: j.Object}
	return reporter{Runner: j, client: kube.New(api, names)}.runLocked(ctx, do)
}

// reporter is a Runner in a release. What it cannot report does not stop the work.
type reporter struct {
	Runner
	client *kube.Client
}

func (r reporter) runLocked(ctx context.Context, do Operation) error {
	// The end is reported also after a signal.
	lasting := context.WithoutCancel(ctx)
	locked, done := false, false
	err := r.client.Lead(ctx, r.Pod, lockTiming, func(ctx context.Context) error {
		locked = true
		r.event(ctx, "Started", "in pod "+r.Pod)
		result, err := r.follow(ctx, do, func(report Report) { r.write(lasting, report) })
		if err != nil {
			r.event(lasting, "Failed", err.Error())
			return err
		}
		done = true
		r.event(lasting, "Completed", result)
		return nil
	})
	switch {
	case done:
		return nil
	case !locked:
		r.event(lasting, "Failed", err.Error())
		// After a signal, the report may be that of the Job which holds the lock.
		if ctx.Err() != nil {
			r.Log.Error(err.Error(), logfield.Error(err))
			return err
		}
		r.write(lasting, Report{At: time.Now(), Error: err.Error()})
	case errors.Is(err, kube.ErrLeadershipLost):
		return fmt.Errorf("lease %s could not be renewed, so the %s was interrupted: run it again to continue", r.Object, r.Name)
	}
	return err
}

// event leaves an Event with a reason such as BackupStarted.
func (r reporter) event(ctx context.Context, outcome, message string) {
	reason := strings.ToUpper(r.Name[:1]) + r.Name[1:] + outcome
	if err := r.client.Event(ctx, outcome == "Failed", reason, message); err != nil {
		r.Log.Warn(err.Error(), logfield.Error(err))
	}
}

func (r reporter) write(ctx context.Context, report Report) {
	err := r.client.UpdateConfigMap(ctx, r.Object, func(data map[string]string) { report.Write(data, r.Name) })
	if err != nil {
		r.Log.Warn(err.Error(), logfield.Error(err))
	}
}

// follow runs an operation, reports on it from its start to its end, and prints its result.
func (j Runner) follow(ctx context.Context, do Operation, report func(Report)) (result string, err error) {
	progress := backup.NewProgress(j.MaxRate)
	report(reportOf(progress))
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		result, err = do(ctx, progress)
	}()
	j.showProgress(progress, report, ended)
	report(reportOf(progress).ended(err))
	if err != nil {
		return "", err
	}
	if _, err := fmt.Fprintln(j.Out, result); err != nil {
		return "", fmt.Errorf("writing the answer: %w", err)
	}
	return result, nil
}

// showProgress reports until the operation has ended. A terminal gets one line that is redrawn, and a log many.
func (j Runner) showProgress(progress *backup.Progress, report func(Report), ended <-chan struct{}) {
	var redraw <-chan time.Time
	if file, is := j.Err.(*os.File); is && term.IsTerminal(int(file.Fd())) {
		redraw = time.Tick(time.Second)
	}
	reports := time.Tick(reportEvery)
	for {
		select {
		case <-ended:
			return
		case <-redraw:
			// The cursor returns, so that the next line overwrites this one.
			_, _ = fmt.Fprintf(j.Err, "%s\x1b[K\r", reportOf(progress).Progress(j.Unit))
		case <-reports:
			r := reportOf(progress)
			report(r)
			if redraw == nil && r.Shards > 0 {
				j.Log.Info(r.Progress(j.Unit))
			}
		}
	}
}
