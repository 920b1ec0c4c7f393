package command

import (
	"context"
	"errors"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
)

// request defines the flags of a command that stores a request for tend.
func (f *flags) request() {
	s := f.settings
	f.looking()
	f.BoolVar(&s.cancel, "cancel", false, "cancel the request; the pods that were being drained receive shards again")
	f.BoolVar(&s.noWait, "no-wait", false, "store the request and do not show its progress")
	f.duration(&s.interval, "interval", 2*time.Second, "interval between two lines of progress")
}

// followRequest prints the line that judge returns for each look, if it has changed, until judge says that the request is done.
// An error of judge ends it only if the next look has one too: a look is not from one moment, so it may have seen the end of
// the request and not yet its result.
func (s *settings) followRequest(ctx context.Context, judge func(look) (line string, done bool, err error)) error {
	last, doubted := "", false
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(s.interval):
		}
		seen, err := s.look(ctx)
		if ctx.Err() != nil {
			continue
		}
		if err == nil && seen.facts.NoState != "" {
			err = errors.New(seen.facts.NoState)
		}
		if err != nil {
			// The request is stored, and goes on without this command.
			if err := s.printf("%s\n", err); err != nil {
				return err
			}
			continue
		}
		line, done, err := judge(seen)
		switch {
		case err != nil && doubted:
			return err
		case err != nil:
			doubted = true
		case line != last:
			if err := s.printf("%s\n", line); err != nil || done {
				return err
			}
			last = line
		}
	}
}

// obstacles returns a line for each reason for which a request may not go on. Each begins with a line break.
func obstacles(o decide.Decision) string {
	text := ""
	if o.Held != "" {
		text += "\n! " + o.Held
	}
	for _, note := range o.Notes {
		if note.Warning {
			text += "\n! " + note.Reason + ": " + note.Text
		}
	}
	return text
}
