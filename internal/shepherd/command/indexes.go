package command

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/searchtuning"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// fieldFlags name a payload field of a collection.
type fieldFlags struct {
	replicaFlags
	field string
}

func (o *fieldFlags) addFlags(f *flags) {
	f.include(&o.replicaFlags)
	f.StringVar(&o.field, "field", "", "path of the payload field, as a filter names it")
	f.Require("field")
}

type createIndexOptions struct {
	fieldFlags
	fileFlags
	indexType    string
	inLists, yes bool
}

func (o *createIndexOptions) addFlags(f *flags) {
	f.include(&o.fieldFlags, &o.fileFlags)
	f.StringVar(&o.indexType, "type", "", "type of the index: "+strings.Join(searchtuning.IndexTypes(), ", ")+"; integer serves matches, and float ranges")
	f.Require("type")
	f.restrict("type", searchtuning.IndexTypes()...)
	f.BoolVar(&o.inLists, "in-lists", false, "allow a path with [], where an index changes what is_empty and is_null match")
	f.BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
}

func (o *createIndexOptions) run(ctx context.Context, s *session, args []string) error {
	t, err := o.find(ctx, s, args[0])
	if err != nil {
		return err
	}
	index := searchtuning.Index{Changer: t.Changer, Collection: t.name, Field: o.field, Type: o.indexType}
	if index.InLists() && !o.inLists {
		return commandline.Usage("%q leads through a list. %s Add --in-lists if none of your filters tests that", o.field, index.Differences()[0])
	}
	declared, err := o.declares(s, t.name)
	if err != nil {
		return err
	}
	failed := func(err error) error {
		return fmt.Errorf("creating the index of %q of collection %s: %w", o.field, t.name, err)
	}
	_, _ = fmt.Fprintf(s.Err, "Reading %q in the %d points of %s.\n", o.field, t.described.Points, t.name)
	checked, err := index.Check(ctx)
	if err != nil {
		return failed(err)
	}
	if err := s.printf("%s", indexConsequences(index, checked)); err != nil {
		return err
	}
	if declared {
		return printDeclaration(s, index)
	}
	if err := s.confirm(o.yes); err != nil {
		return err
	}
	if err := createAndMeasure(ctx, s, index); err != nil {
		return failed(err)
	}
	return nil
}

func (o *createIndexOptions) declares(s *session, collection string) (bool, error) {
	if len(o.paths) == 0 {
		return false, nil
	}
	file, err := o.declarations(s)
	return file.Collections.Has(collection), err
}

func indexConsequences(index searchtuning.Index, checked searchtuning.Checked) string {
	return fmt.Sprintf("%d points have the field, and all values fit an index of the type %s.\n%s"+
		"Writes wait while a replica builds the index, which takes a few seconds for a million points. The largest has %d.\n"+
		"The servers then rebuild all graphs while they serve, which needs CPU, and disk space for a copy of the segments.\n",
		checked.Points, index.Type, describeDifferences(index.Differences()), checked.Largest)
}

func describeDifferences(differences []string) string {
	return "With the index, searches, counts and deletes can match differently:\n  " + strings.Join(differences, "\n  ") + "\n"
}

func printDeclaration(s *session, index searchtuning.Index) error {
	type object = clusterapi.Object
	values, err := yaml.Marshal(object{"collections": object{index.Collection: object{"indexes": object{index.Field: index.Schema()}}}})
	if err != nil {
		return err
	}
	return s.printf("%s is declared, so nothing was changed. Add these lines to your values, and upgrade the release:\n\n%s", index.Collection, values)
}

// createAndMeasure also creates an index whose gain cannot be measured.
func createAndMeasure(ctx context.Context, s *session, index searchtuning.Index) error {
	sample, unsampled := index.Sample(ctx)
	printRecall := func(when string) error {
		recall, err := 0.0, unsampled
		if err == nil {
			recall, err = sample.Recall(ctx)
		}
		if err != nil {
			return s.printf("The recall %s is not measured: %v.\n", when, err)
		}
		return s.printf("The recall of such a filter %s: %.3f\n", when, recall)
	}
	if err := printRecall("before"); err != nil {
		return err
	}
	if err := index.Create(ctx, s.sayWaiting); err != nil {
		return err
	}
	if err := s.printf("%s has the index, and its graphs have the links.\n", index.Collection); err != nil {
		return err
	}
	return printRecall("after")
}

type acceptIndexOptions struct{ fieldFlags }

func (o *acceptIndexOptions) run(ctx context.Context, s *session, args []string) error {
	t, err := o.find(ctx, s, args[0])
	if err != nil {
		return err
	}
	differences, err := t.AcceptIndex(ctx, t.name, o.field, t.described)
	if err != nil {
		return err
	}
	return s.printf("Accepted the index of %q of %s.\n%s", o.field, t.name, describeDifferences(differences))
}

// addedIndexNotes asks a peer, and not tend, so that the warnings stay when the tuning of searches is turned off.
func addedIndexNotes(ctx context.Context, seen observation) (notes []decide.Note) {
	reported := slices.IndexFunc(seen.state.Members, func(m topology.Member) bool { return m.Reported && m.Pod != "" })
	if reported < 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, connect.ObserveTimeout)
	defer cancel()
	// A collection that cannot be described has a shard away, which the status shows.
	warnings, _ := searchtuning.AddedIndexes(ctx, seen.peers.Client(seen.state.Members[reported].Pod))
	for _, text := range warnings {
		notes = append(notes, decide.Note{Reason: decide.AddedIndex, Text: text, Warning: true})
	}
	return notes
}
