package command

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
)

// asPlugin adapts the help. It does not list the chart's commands, which the plugin refuses to run.
func asPlugin(root *cobra.Command, ofChart []*cobra.Command) {
	for _, cmd := range ofChart {
		cmd.Hidden = true
		root.AddCommand(cmd)
	}
	root.CompletionOptions.DisableDefaultCmd = true // the shell asks kubectl, and not its plugins
	root.Annotations = map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl shepherd"}
	writeUsage := root.UsageFunc()
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		err := writeUsage(cmd)
		cmd.Print(pluginUsage)
		return err
	})
}

const pluginUsage = `
Each command takes kubectl's flags, such as --context and --namespace, and --release if the namespace has several.
Put kubectl's --as and --cluster before the command, because some commands have their own.
A command that runs in the cluster gets the chart's settings, and none of your variables.
`

// flagsOfRunbooks are those of the groups that a user of the plugin sets, by the path of their command.
var flagsOfRunbooks = map[string][]string{
	"backups":                  {"prefix"},
	"restore":                  {"prefix", "public-keys"},
	"volume-snapshots":         {"statefulset"},
	"volume-snapshots restore": {"statefulset"},
	"volume-snapshots reclaim": {"statefulset"},
}

// hideWhatTheReleaseSets leaves the flags that the chart or kubectl provide out of the help, and the variables, which
// do not reach a pod. The flags still work.
func hideWhatTheReleaseSets(parent *cobra.Command) {
	for _, cmd := range parent.Commands() {
		flags := commandline.Of(cmd.Flags())
		needed := func(name string) bool { return slices.Contains(flagsOfRunbooks[pathOf(cmd)], name) }
		for _, names := range flagGroups {
			flags.Group("", names...)
			flags.Hide(slices.DeleteFunc(slices.Clone(names), needed)...)
		}
		flags.VisitAll(func(flag *pflag.Flag) {
			flag.Usage = strings.TrimSuffix(flag.Usage, " ("+variable(flag.Name)+")")
		})
		if pathOf(cmd) == "volume-snapshots" { // without the flag, tend lists the sets of its release
			flags.Lookup("statefulset").Usage = "list the sets of this StatefulSet, also if its release is gone"
		}
		hideWhatTheReleaseSets(cmd)
	}
}

// complete answers kubectl_complete-shepherd. It reads no kubeconfig, so kubectl's own flags are only skipped.
func complete(ctx context.Context, version string, args []string, p Process) int {
	p.kubectl = &kubectlFlags{}
	ofKubectl := p.kubectl.flagSet()
	var own []string
	for len(args) > 1 {
		words := flagWords(ofKubectl, args)
		if words == 0 {
			own = append(own, args[0])
		}
		args = args[max(1, words):]
	}
	if len(args) == 0 { // the word to complete is the value of such a flag
		return 0
	}
	return Run(ctx, version, append(own, args[0]), p)
}
