package commandline

import (
	"regexp"
	"strconv"
	"time"
)

var leadingDays = regexp.MustCompile(`^(\d{1,5})d(\d.*)?$`)

// ParseDuration is time.ParseDuration, and also takes whole days at the start, as in 7d or 1d12h.
func ParseDuration(text string) (time.Duration, error) {
	parts := leadingDays.FindStringSubmatch(text)
	if parts == nil {
		return time.ParseDuration(text)
	}
	days, _ := strconv.Atoi(parts[1]) // the pattern allows only digits
	return time.ParseDuration(strconv.Itoa(24*days) + "h" + parts[2])
}

// DurationVar defines a flag that takes what ParseDuration does.
func (s *Set) DurationVar(p *time.Duration, name string, value time.Duration, usage string) {
	*p = value
	s.Var((*duration)(p), name, usage)
}

type duration time.Duration

func (d *duration) Set(text string) error {
	parsed, err := ParseDuration(text)
	*d = duration(parsed)
	return err
}

func (d *duration) String() string { return time.Duration(*d).String() }

func (d *duration) Type() string { return "duration" }
