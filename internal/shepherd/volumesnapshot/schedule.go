package volumesnapshot

import (
	"fmt"
	"time"

	"github.com/robfig/cron/v3"
)

// BeforeNextRun returns how long a Job may take so that it ends before the next run of a schedule: nine tenths of the shortest
// interval. It is not the time until that run, of which a Job that was created by hand might have none.
func BeforeNextRun(schedule string, now time.Time) (time.Duration, error) {
	parsed, err := cron.ParseStandard("CRON_TZ=UTC " + schedule)
	if err != nil {
		return 0, fmt.Errorf("reading the schedule %q: %w", schedule, err)
	}
	shortest, run := 365*24*time.Hour, parsed.Next(now)
	for range 60 {
		next := parsed.Next(run)
		if next.IsZero() { // a day that does not exist
			break
		}
		shortest, run = min(shortest, next.Sub(run)), next
	}
	return shortest / 10 * 9, nil
}
