package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	snapshotclient "github.com/kubernetes-csi/external-snapshotter/client/v8/clientset/versioned/typed/volumesnapshot/v1"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plugin"
)

// kubectlFlags select a release as kubectl selects a namespace.
type kubectlFlags struct {
	kubeconfig, release string
	overrides           clientcmd.ConfigOverrides
}

func (o *kubectlFlags) flagSet() *pflag.FlagSet {
	set := pflag.NewFlagSet("kubectl", pflag.ContinueOnError)
	set.StringVar(&o.kubeconfig, "kubeconfig", "", "kubeconfig file (default: that of kubectl)")
	set.StringVar(&o.release, "release", "", "name of the Helm release, if the namespace has several")
	clientcmd.BindOverrideFlags(&o.overrides, set, clientcmd.RecommendedConfigOverrideFlags(""))
	return set
}

func (o *kubectlFlags) loader() clientcmd.ClientConfig {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = o.kubeconfig
	return clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &o.overrides)
}

func (o *kubectlFlags) connect(ctx context.Context) (r plugin.Release, err error) {
	loader := o.loader()
	if r.Config, err = loader.ClientConfig(); err == nil {
		r.Namespace, _, err = loader.Namespace()
	}
	if err != nil {
		return r, fmt.Errorf("reading the kubeconfig: %w", err)
	}
	if r.API, err = kube.ConnectTo(r.Config); err != nil {
		return r, err
	}
	r.Name = o.release
	return r.Find(ctx)
}

// Invocation is a command line of the kubectl plugin.
type Invocation struct {
	kubectl kubectlFlags
	// parsed is the flag set that has filled kubectl.
	parsed *commandline.Set
	// Args are those for shepherd.
	Args []string
	// At most one of Daemon and CronJob names the command of the workload in which they run. Without both, they run here.
	Daemon, CronJob string
	// Input is true if the command reads its standard input.
	Input bool
	// namespaced is true if a local command needs the namespace.
	namespaced bool
	// unset are the flags of the command that the line does not give.
	unset []string
}

// ParsePlugin takes kubectl's flags out of the arguments. Some commands have an --as or a --cluster of their own, so kubectl's must
// come before the command.
func ParsePlugin(args []string) (*Invocation, error) {
	in := &Invocation{}
	in.parsed = commandline.Of(in.kubectl.flagSet())
	kubectl, cmd := in.parsed.FlagSet, Root("any", Process{})
	var own []string
	for len(args) > 0 {
		if args[0] == "help" && !cmd.HasParent() {
			args = slices.Concat(args[1:], []string{"--help"})
			continue
		}
		ofKubectl, ofCommand := flagWords(kubectl, args), flagWords(cmd.Flags(), args)
		always := cmd.Name() == "bundle" || cmd.Name() == "preflight" || strings.Split(args[0], "=")[0] == "--namespace"
		if ofKubectl > 0 && (ofCommand == 0 || always) {
			own, args = append(own, args[:ofKubectl]...), args[ofKubectl:]
			continue
		}
		if i := slices.IndexFunc(cmd.Commands(), func(c *cobra.Command) bool { return c.Name() == args[0] }); i >= 0 {
			cmd = cmd.Commands()[i]
		}
		in.Args, args = append(in.Args, args[:max(1, ofCommand)]...), args[max(1, ofCommand):]
	}
	cmd.InitDefaultHelpFlag()
	cmd.InitDefaultVersionFlag()
	if err := cmp.Or(kubectl.Parse(own), cmd.ParseFlags(in.Args)); err != nil {
		return nil, commandline.Usage("%w", err)
	}
	cmd.Flags().VisitAll(func(flag *pflag.Flag) {
		if !flag.Changed {
			in.unset = append(in.unset, flag.Name)
		}
	})
	return in, in.route(cmd)
}

// flagWords returns how many of the first arguments are a flag of a set and its value.
func flagWords(set *pflag.FlagSet, args []string) int {
	name, _, attached := strings.Cut(args[0], "=")
	var flag *pflag.Flag
	if long, is := strings.CutPrefix(name, "--"); is {
		flag = set.Lookup(long)
	} else if len(name) > 1 && name[0] == '-' {
		flag, attached = set.ShorthandLookup(name[1:2]), len(args[0]) > 2
	}
	switch {
	case flag == nil:
		return 0
	case attached || flag.NoOptDefVal != "":
		return 1
	}
	return min(2, len(args))
}

func (in *Invocation) route(cmd *cobra.Command) error {
	path, given := strings.Fields(cmd.CommandPath())[1:], cmd.Flags().Changed
	is := func(names ...string) bool { return slices.Contains(names, strings.Join(path, " ")) }
	in.Input = is("accept-loss", "create-index", "recover-majority", "replace", "skip-entry")
	for _, name := range []string{"file", "replay", "identity-file"} {
		in.Input = in.Input || given(name) && namesInput(cmd.Flag(name).Value)
	}
	switch {
	case given("help") || cmd.Hidden || is("", "version", "bundle", "preflight", "removed-tokens"):
		return nil
	case cmd.GroupID == chartGroup:
		return commandline.Usage("the chart runs %s; see kubectl shepherd --help", cmd.Name())
	case is("volume-snapshots restore", "volume-snapshots reclaim"), is("volume-snapshots") && given("statefulset"):
		in.namespaced = true
	case is("backup", "restore", "verify", "prune", "volume-snapshots take", "volume-snapshots prune"):
		in.CronJob = path[0]
	case is("backups") && given("prefix"): // tend may have no key for the backups of another release
		in.CronJob = "restore"
	case is("standby", "standby status", "standby promote", "standby rejoin"):
		in.Daemon = "follow"
	default:
		in.Daemon = "tend"
	}
	if in.CronJob != "" && in.Input {
		return commandline.Usage("a Job has no standard input: put the identity into its Secret")
	}
	return cmd.ValidateArgs(cmd.Flags().Args()[min(len(path), cmd.Flags().NArg()):])
}

// namesInput reports whether the value of a flag names the standard input.
func namesInput(value pflag.Value) bool {
	if files, several := value.(*fileFlags); several {
		return slices.Contains(files.paths, "-")
	}
	return value.String() == "-"
}

// RunPlugin is Run for the binary kubectl-shepherd.
func RunPlugin(ctx context.Context, version string, args []string, p Process) int {
	// A completion names a command, and must not run it.
	if len(args) > 0 && args[0] == cobra.ShellCompRequestCmd {
		return complete(ctx, version, args, p)
	}
	code := 0
	root := &cobra.Command{Use: "kubectl-shepherd", DisableFlagParsing: true, RunE: func(*cobra.Command, []string) error {
		in, err := ParsePlugin(args)
		if err == nil {
			code, err = in.run(ctx, version, p)
		}
		return err
	}}
	failed := commandline.Run(ctx, root, []string{}, commandline.Streams{Out: p.Out, Err: p.Err})
	return cmp.Or(failed, code)
}

func (in *Invocation) run(ctx context.Context, version string, p Process) (int, error) {
	if in.Daemon == "" && in.CronJob == "" {
		// kubectl's flags have replaced those of the command, whose help names a variable for each.
		for _, flag := range in.unset {
			if in.parsed.Lookup(flag) != nil {
				in.parsed.From(variable(flag), flag)
			}
		}
		if err := in.parsed.Read(p.Env); err != nil {
			return 0, err
		}
		if in.namespaced {
			namespace, _, err := in.kubectl.loader().Namespace()
			if err != nil {
				return 0, fmt.Errorf("reading the kubeconfig: %w", err)
			}
			in.Args = append(in.Args, "--namespace", namespace)
		}
		p.kubectl = &in.kubectl
		p.ConnectSnapshots = func() (kubernetes.Interface, snapshotclient.SnapshotV1Interface, error) {
			return kube.ConnectSnapshotsBy(in.kubectl.loader())
		}
		return Run(ctx, version, append([]string{}, in.Args...), p), nil // cobra takes nil for the arguments of the process
	}
	// Ignoring SHEPHERD_DRY_RUN would delete data, and forwarding variables would send this machine's paths and addresses.
	for _, flag := range in.unset {
		if p.Env(variable(flag)) != "" {
			return 0, commandline.Usage("the command runs in the cluster, which does not get your environment: unset %s, and use --%s", variable(flag), flag)
		}
	}
	release, err := in.kubectl.connect(ctx)
	if err != nil {
		return 0, err
	}
	streams := commandline.Streams{Out: p.Out, Err: p.Err}
	if in.CronJob != "" {
		return release.RunJob(ctx, in.CronJob, in.Args, streams)
	}
	if in.Input {
		streams.In = p.In
	}
	return release.Exec(ctx, in.Daemon, in.Args, streams)
}
