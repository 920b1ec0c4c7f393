package commandline

import (
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const (
	helpWidth       = 120
	groupAnnotation = "group"
)

// Group lists those of the flags that the command has under a title of their own in its help.
func (s *Set) Group(title string, names ...string) {
	for _, name := range names {
		_ = s.SetAnnotation(name, groupAnnotation, []string{title}) // it fails only for a flag that is not defined
	}
}

// Hide leaves those of the flags that the command has out of its help. They still work, and its reference lists them.
func (s *Set) Hide(names ...string) {
	s.Group("", names...)
	for _, name := range names {
		_ = s.MarkHidden(name) // likewise
	}
}

// groupFlagsInHelp edits cobra's usage text instead of setting a template. Templates call methods by their names, so the
// linker would keep every exported method, and client-go has tens of megabytes of them.
func groupFlagsInHelp(root *cobra.Command) {
	writeUsage := root.UsageFunc()
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		var usage strings.Builder
		buffered := *cmd // the command itself keeps its streams
		buffered.SetOut(&usage)
		if err := writeUsage(&buffered); err != nil {
			return err
		}
		ungrouped := strings.TrimRight(cmd.LocalFlags().FlagUsages(), " \n")
		grouped := strings.TrimRight(groupedFlags(cmd.LocalFlags()), " \n")
		_, err := io.WriteString(cmd.OutOrStderr(), strings.Replace(usage.String(), ungrouped, grouped, 1))
		return err
	})
}

// groupedFlags begins with the flags that are in no group.
func groupedFlags(set *pflag.FlagSet) string {
	groups := map[string]*pflag.FlagSet{}
	set.VisitAll(func(flag *pflag.Flag) {
		title := strings.Join(flag.Annotations[groupAnnotation], "")
		if groups[title] == nil {
			groups[title] = pflag.NewFlagSet(title, pflag.ContinueOnError)
		}
		groups[title].AddFlag(flag)
	})
	var text strings.Builder
	for _, title := range slices.Sorted(maps.Keys(groups)) {
		if title != "" {
			text.WriteString("\n" + title + " Flags:\n")
		}
		text.WriteString(groups[title].FlagUsagesWrapped(helpWidth))
	}
	return text.String()
}
