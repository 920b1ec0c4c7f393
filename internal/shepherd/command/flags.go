package command

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
)

// flags are the flags of a sub-command. Each can also be set by an environment variable: --max-wait by
// SHEPHERD_MAX_WAIT.
type flags struct {
	*commandline.Set

	memory  int64
	choices []func() error
}

func (f *flags) include(groups ...interface{ addFlags(*flags) }) {
	for _, group := range groups {
		group.addFlags(f)
	}
}

// restrict makes validate fail unless the flag has one of the words.
func (f *flags) restrict(name string, words ...string) {
	f.choices = append(f.choices, func() error { return oneOf(name, f.Lookup(name).Value.String(), words...) })
}

func (f *flags) validate() (err error) {
	for _, choice := range f.choices {
		err = cmp.Or(err, choice())
	}
	return err
}

// once refuses a second value for those of the flags that the command has, and that take one. They name what it works on,
// and it would silently leave out all but the last.
func (f *flags) once(names ...string) {
	for _, name := range names {
		if flag := f.Lookup(name); flag != nil && flag.Value.Type() == "string" {
			flag.Value = &singleValue{Value: flag.Value}
		}
	}
}

type singleValue struct {
	pflag.Value
	given bool
}

func (v *singleValue) Set(text string) error {
	if v.given && text != v.String() {
		return errors.New("it takes one value; run the command once for each")
	}
	v.given = true
	return v.Value.Set(text)
}

// must defines a flag that must not be empty.
func (f *flags) must(p *string, name, usage string) {
	f.StringVar(p, name, "", usage)
	f.Require(name)
}

func (f *flags) duration(p *time.Duration, name string, unless time.Duration, usage string) {
	*p = unless
	f.Var((*duration)(p), name, usage)
}

func variable(flag string) string {
	return "SHEPHERD_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// duration parses Go's durations, days, and plain numbers as seconds, as Kubernetes writes them.
type duration time.Duration

func (d *duration) Set(text string) error {
	parsed, err := commandline.ParseDuration(text)
	if err != nil {
		seconds, notSeconds := strconv.Atoi(text)
		if notSeconds != nil {
			return err
		}
		parsed = time.Duration(seconds) * time.Second
	}
	if parsed < 0 {
		return fmt.Errorf("%s is negative", text)
	}
	*d = duration(parsed)
	return nil
}

func (d *duration) String() string { return time.Duration(*d).String() }

func (d *duration) Type() string { return "duration" }

// oneOf returns a usage error unless value is one of words.
func oneOf(flag, value string, words ...string) error {
	if slices.Contains(words, value) {
		return nil
	}
	return commandline.Usage("--%s (%s): %q is not one of %s", flag, variable(flag), value, strings.Join(words, ", "))
}

// size parses amounts of bytes as Kubernetes writes them.
type size int64

func (s *size) Set(text string) error {
	amount, err := resource.ParseQuantity(text)
	if err != nil || amount.Sign() < 0 {
		return fmt.Errorf("%q is no size such as 16Mi", text)
	}
	*s = size(amount.Value())
	return nil
}

func (s *size) String() string { return resource.NewQuantity(int64(*s), resource.BinarySI).String() }

func (s *size) Type() string { return "size" }

// explicit preserves an explicit 0: the zero value of an option means its default.
func explicit(d time.Duration) time.Duration { return max(d, time.Nanosecond) }

func (f *flags) memoryLimit() {
	f.Int64Var(&f.memory, "memory", 0, "memory limit of the container in bytes; Go's soft memory limit is set to 90% of it; 0: unlimited")
}

func (f *flags) ownPod(p *string) { f.must(p, "pod", "name of the pod that this runs in") }
