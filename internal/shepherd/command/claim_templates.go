package command

import (
	"context"
	"errors"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/claimtemplates"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

type claimTemplatesOptions struct {
	releaseFlags
	config    claimtemplates.Options
	templates []string
}

func (o *claimTemplatesOptions) addFlags(f *flags) {
	f.must(&o.namespace, "namespace", "namespace of the release")
	f.must(&o.statefulSet, "statefulset", "name of the StatefulSet")
	f.StringSliceVar(&o.templates, "templates", nil, "claim templates that the StatefulSet should have, each as NAME:SIZE:CLASS; the class can be empty")
	f.IntVar(&o.config.Replicas, "replicas", 1, "number of pods with which the upgrade would create a missing StatefulSet")
	f.BoolVar(&o.config.NewClaimsOnly, "new-claims-only", false, "accept templates that cannot be applied to existing claims")
}

func (o *claimTemplatesOptions) run(ctx context.Context, s *session, _ []string) error {
	for _, text := range o.templates {
		parts := strings.Split(text, ":")
		var bytes size
		if len(parts) != 3 || bytes.Set(parts[1]) != nil {
			return commandline.Usage("--templates (%s): %q is not of the form NAME:SIZE:CLASS", variable("templates"), text)
		}
		o.config.Templates = append(o.config.Templates, kube.Template{Name: parts[0], Size: int64(bytes), Class: parts[2]})
	}
	api, err := s.Connect()
	if err != nil {
		return err
	}
	o.config.Names = o.names()
	changes, err := claimtemplates.Apply(ctx, api, o.config)
	if _, refused := errors.AsType[claimtemplates.Refusal](err); refused {
		return commandline.UsageError{Err: err}
	}
	if err != nil {
		return err
	}
	if len(changes) == 0 {
		return s.printf("the claim templates need no change\n")
	}
	return s.printf("replaced StatefulSet %s, whose pods keep running, to change the claim templates %v\n", o.statefulSet, changes)
}
