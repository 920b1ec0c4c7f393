package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/backupstatus"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// operation is the work of a Job, such as a backup. It returns a sentence about its result.
type operation func(context.Context, *backup.Progress) (string, error)

// reporting says where and how an operation reports.
type reporting struct {
	// object names the Lease and the ConfigMap; it is empty outside a release. name is the entry of the ConfigMap.
	object, name string
	// unit is what the progress counts.
	unit string
}

// backupJob returns how an operation on backups reports.
func (s *settings) backupJob(name string) reporting {
	return reporting{object: s.backup.object, name: name, unit: "shards"}
}

// lockTiming outlasts a restart of the API server. The lock of a Job that was killed is free after a minute.
var lockTiming = kube.LeaderTiming{Lease: time.Minute, Renew: 45 * time.Second, Retry: 3 * time.Second, GiveUp: 5 * time.Minute}

// operate runs an operation and shows its progress. In a release, it holds the lock meanwhile, and leaves Events and a
// report. A dry run does neither.
func (s *settings) operate(ctx context.Context, job reporting, do operation) error {
	if job.object == "" || s.dryRun {
		_, err := s.follow(ctx, do, job.unit, func(backupstatus.Report) {})
		return err
	}
	s.leaderLease = job.object
	client, err := s.kube()
	if err != nil {
		return err
	}
	// The end is reported also after a signal. What cannot be reported does not stop the work.
	lasting := context.WithoutCancel(ctx)
	complain := func(err error) {
		if err != nil {
			s.log.Warn(err.Error())
		}
	}
	report := func(r backupstatus.Report) {
		complain(client.UpdateConfigMap(lasting, job.object, func(data map[string]string) { r.Write(data, job.name) }))
	}
	title := strings.ToUpper(job.name[:1]) + job.name[1:]
	locked, done := false, false
	err = client.Lead(ctx, s.pod, lockTiming, func(ctx context.Context) error {
		locked = true
		complain(client.Event(ctx, false, title+"Started", "in pod "+s.pod))
		result, err := s.follow(ctx, do, job.unit, report)
		if done = err == nil; done {
			complain(client.Event(lasting, false, title+"Completed", result))
		} else {
			complain(client.Event(lasting, true, title+"Failed", err.Error()))
		}
		return err
	})
	switch {
	case done:
		return nil
	case !locked:
		complain(client.Event(lasting, true, title+"Failed", err.Error()))
		// After a signal, the report may be that of the Job which holds the lock.
		if ctx.Err() != nil {
			s.log.Error(err.Error())
		} else {
			report(backupstatus.Report{At: time.Now(), Error: err.Error()})
		}
	case errors.Is(err, kube.ErrLeadershipLost):
		return fmt.Errorf("lease %s could not be renewed, so the %s was interrupted: run it again to continue", job.object, job.name)
	}
	return err
}

// follow runs an operation, reports on it from its start to its end, and prints its result.
func (s *settings) follow(ctx context.Context, do operation, unit string, report func(backupstatus.Report)) (result string, err error) {
	progress, ended := backup.NewProgress(s.backup.maxRate), make(chan struct{})
	report(backupstatus.Of(progress))
	go func() {
		defer close(ended)
		result, err = do(ctx, progress)
	}()
	var redraw <-chan time.Time
	if file, is := s.process.Err.(*os.File); is && term.IsTerminal(int(file.Fd())) {
		redraw = time.Tick(time.Second)
	}
	for reports := time.Tick(backupstatus.ReportEvery); ; {
		select {
		case <-redraw:
			// The cursor returns, so that the next line overwrites this one.
			_, _ = fmt.Fprintf(s.process.Err, "%s\x1b[K\r", backupstatus.Of(progress).Progress(unit))
		case <-reports:
			r := backupstatus.Of(progress)
			if report(r); redraw == nil && r.Shards > 0 {
				s.log.Info(r.Progress(unit))
			}
		case <-ended:
			r := backupstatus.Of(progress)
			if r.Running = false; err != nil {
				r.Error = err.Error()
			}
			if report(r); err != nil {
				return "", err
			}
			return result, s.printf("%s\n", result)
		}
	}
}
