package command

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/claimtemplates"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

func claimTemplatesCommand(b builder) *cobra.Command {
	var o claimtemplates.Options
	var templates []string
	define := func(f *flags) {
		s := f.settings
		f.must(&s.namespace, "namespace", "namespace of the release")
		f.must(&s.statefulSet, "statefulset", "name of the StatefulSet")
		f.StringSliceVar(&templates, "templates", nil, "claim templates that the StatefulSet is to have, each as NAME:SIZE:CLASS; the class can be empty")
		f.IntVar(&o.Replicas, "replicas", 1, "number of pods with which the upgrade would create a missing StatefulSet")
		f.BoolVar(&o.NewClaimsOnly, "new-claims-only", false, "accept templates that the existing claims cannot follow")
	}
	run := func(ctx context.Context, s *settings, _ []string) error {
		for _, text := range templates {
			parts := strings.Split(text, ":")
			var bytes size
			if len(parts) != 3 || bytes.Set(parts[1]) != nil {
				return commandline.Usage("--templates (%s): %q is not of the form NAME:SIZE:CLASS", variable("templates"), text)
			}
			o.Templates = append(o.Templates, kube.Template{Name: parts[0], Size: int64(bytes), Class: parts[2]})
		}
		api, err := s.process.Connect()
		if err != nil {
			return err
		}
		o.Names = s.names()
		changes, err := claimtemplates.Apply(ctx, api, o)
		if _, refused := errors.AsType[claimtemplates.Refusal](err); refused {
			return commandline.UsageError{Err: err}
		}
		if err != nil {
			return err
		}
		if len(changes) == 0 {
			return s.printf("the claim templates need no change\n")
		}
		return s.printf("replaced StatefulSet %s, whose pods keep running, to change the claim templates %v\n", s.statefulSet, changes)
	}
	return b.command("claim-templates", "Change the sizes and classes of the claim templates before an upgrade (hook)", commandline.Arguments(0, 0), define, run)
}
