package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// embedding holds the flags of an embeddings endpoint.
type embedding struct {
	field    string // of the texts, for load and copy
	endpoint vector.OpenAIEmbedder
	model    vector.Model
	keyFile  string
	saved    bool // the collection has the model
	requests int
	bm25     bool
	// fields and queryFields are the text of their flags.
	fields, queryFields string
	note                func(format string, args ...any)
}

func (e *embedding) define(f *commandline.Set) {
	f.StringVar(&e.endpoint.URL, "embed-url", "", "OpenAI-compatible embeddings endpoint, such as http://localhost:8080/v1; by default that of the collection, without a key")
	f.StringVar(&e.model.Name, "embed-model", "", "name of the embedding model; by default that of the collection")
	f.StringVar(&e.keyFile, "embed-api-key-file", "", "file of the endpoint's API key; the variable VECTOR_EMBED_API_KEY holds the key itself")
	f.From("VECTOR_EMBED_URL", "embed-url")
}

func (e *embedding) defineWriting(f *commandline.Set, what string) {
	e.define(f)
	f.StringVar(&e.field, "embed", "", what+" with the text to embed")
	f.IntVar(&e.endpoint.BatchSize, "embed-batch", 32, "number of texts in a request, at most 2048")
	f.IntVar(&e.requests, "embed-requests", 6, "number of concurrent requests; fewer run after the endpoint has answered 429")
	f.StringVar(&e.fields, "embed-fields", "", `further members of each request, as JSON such as '{"input_type": "document"}'`)
	f.StringVar(&e.queryFields, "embed-query-fields", "", `members that later queries send instead, such as '{"input_type": "query"}'`)
	f.BoolVar(&e.bm25, "bm25", false, "with --embed: also store a BM25 vector of the text, for hybrid search with vector query --text")
	f.StringVar(&e.model.BM25Language, "bm25-language", "", "language of the stemmer and the stop words of --bm25; by default english")
	f.IntVar(&e.model.Dimensions, "embed-dimensions", 0, "dimensions to ask of a model that can shorten its vectors")
	f.StringVar(&e.model.DocumentPrefix, "embed-document-prefix", "", `text before each document, such as "passage: " for E5`)
	f.StringVar(&e.model.QueryPrefix, "embed-query-prefix", "", `text before each later query, such as "query: " for E5`)
}

func (e *embedding) checkWriting(f *commandline.Set) (err error) {
	if e.requests < 1 {
		return commandline.Usage("--embed-requests must be positive")
	}
	if e.model.BM25Language != "" && !e.bm25 {
		return commandline.Usage("--bm25-language is for --bm25 only")
	}
	if e.model.Fields, err = fieldsOfFlag("embed-fields", e.fields); err != nil {
		return err
	}
	if e.model.QueryFields, err = fieldsOfFlag("embed-query-fields", e.queryFields); err != nil {
		return err
	}
	if given := f.Given("embed-url", "embed-model", "embed-dimensions", "embed-document-prefix", "embed-query-prefix", "embed-fields", "embed-query-fields", "bm25"); e.field == "" && len(given) > 0 {
		return commandline.Usage("--%s: name the text with --embed", given[0])
	}
	if e.endpoint.BatchSize < 1 || e.endpoint.BatchSize > 2048 || e.model.Dimensions < 0 {
		return commandline.Usage("--embed-batch must be between 1 and 2048, and --embed-dimensions must not be negative")
	}
	return nil
}

// connect completes the flags by the model of a collection, which need not exist, and checks that the endpoint serves
// it.
func (e *embedding) connect(ctx context.Context, s *settings, info vector.Info, vectorName string) error {
	saved, err := info.Model(vectorName)
	if err != nil {
		return err
	}
	language := e.model.BM25Language
	if saved != nil {
		if err := checkSameModel(*saved, e.model); err != nil {
			return err
		}
		e.model = *saved
		e.saved = true
	}
	if err := e.configure(s); err != nil {
		return err
	}
	if e.saved {
		err = e.model.Check(ctx, e.endpoint)
	} else {
		e.model.Fingerprint, err = vector.Fingerprint(ctx, e.endpoint)
	}
	if saved == nil && info.Points > 0 {
		s.note("the collection does not say which model its vectors are from; make sure that it is %s", e.model.Name)
	}
	if err != nil {
		return fmt.Errorf("%w; check --embed-url, and VECTOR_EMBED_API_KEY, which is sent only with it", err)
	}
	return e.chooseBM25(info, language)
}

// inherit takes what the flags leave open from the model of the collection that is copied. If they name a model, it
// takes only the BM25 vector, and returns false.
func (e *embedding) inherit(from vector.Model) bool {
	m := &e.model
	m.BM25Vector = from.BM25Vector
	m.BM25Language = cmp.Or(m.BM25Language, from.BM25Language)
	if m.Name != "" {
		return false
	}
	m.Name = from.Name
	m.URL = from.URL
	m.Dimensions = cmp.Or(m.Dimensions, from.Dimensions)
	m.DocumentPrefix = cmp.Or(m.DocumentPrefix, from.DocumentPrefix)
	m.QueryPrefix = cmp.Or(m.QueryPrefix, from.QueryPrefix)
	if m.Fields == nil {
		m.Fields = from.Fields
	}
	if m.QueryFields == nil {
		m.QueryFields = from.QueryFields
	}
	return true
}

// checkInherited checks that the endpoint serves the model whose name the copy inherits. It asks as that collection
// did, because the flags may set other dimensions or fields.
func (e *embedding) checkInherited(ctx context.Context, from vector.Model) error {
	if len(from.Fingerprint) == 0 {
		return nil
	}
	endpoint := e.endpoint
	endpoint.Dimensions = from.Dimensions
	endpoint.Fields = string(from.Fields)
	if err := from.Check(ctx, endpoint); err != nil {
		return fmt.Errorf("%w; check --embed-url, or name the other model with --embed-model", err)
	}
	return nil
}

// configure sets up the endpoint for the model. Only a URL that the user names gets the key, because whoever manages
// the collection can change the remembered one.
func (e *embedding) configure(s *settings) (err error) {
	given := e.endpoint.URL != ""
	if given {
		e.endpoint.APIKey = strings.TrimSpace(s.process.Env("VECTOR_EMBED_API_KEY"))
	}
	if given && e.keyFile != "" {
		if e.endpoint.APIKey, err = vector.KeyFile(e.keyFile)(); err != nil {
			return err
		}
	}
	e.endpoint.URL = withRememberedVersion(cmp.Or(e.endpoint.URL, e.model.URL), e.model.URL)
	e.endpoint.Fields = string(e.model.Fields)
	e.endpoint.Throttle = &vector.EmbedThrottle{}
	e.note = s.note
	e.endpoint.Model = e.model.Name
	e.endpoint.Dimensions = e.model.Dimensions
	e.endpoint.Logger = slog.New(slog.NewTextHandler(s.process.Err, nil))
	if e.endpoint.URL == "" || e.model.Name == "" {
		return commandline.Usage("the collection names no embedding model: set --embed-url and --embed-model")
	}
	return nil
}

func checkSameModel(saved, given vector.Model) error {
	if given.BM25Language != "" && saved.BM25Vector != "" && given.BM25Language != cmp.Or(saved.BM25Language, "english") {
		return errors.New("the BM25 vectors of the collection have another language: remove --bm25-language")
	}
	for flag, pair := range map[string][2]any{
		"model": {saved.Name, given.Name}, "dimensions": {len(saved.Fingerprint), given.Dimensions},
		"fields": {string(saved.Fields), string(given.Fields)}, "query-fields": {string(saved.QueryFields), string(given.QueryFields)},
		"document-prefix": {saved.DocumentPrefix, given.DocumentPrefix}, "query-prefix": {saved.QueryPrefix, given.QueryPrefix},
	} {
		if pair[1] != "" && pair[1] != 0 && pair[0] != pair[1] {
			return fmt.Errorf("the collection was embedded with the %s %#v, not %#v: remove --embed-%[1]s, or embed a new collection with vector copy --embed", flag, pair[0], pair[1])
		}
	}
	return nil
}

// save has the collection remember the model, before the first write.
func (e *embedding) save(ctx context.Context, to *destination, vectorName string) error {
	isRecorded := e.saved && strings.EqualFold(e.model.TextField, e.field)
	if e.field == "" || isRecorded {
		return nil
	}
	unrecorded := "its embedded field"
	if !e.saved {
		unrecorded = "its model"
		e.model.URL = rememberedURL(e.endpoint.URL)
	}
	e.model.TextField = e.field
	err := to.db.SaveModel(ctx, to.name, vectorName, e.model)
	if errors.Is(err, vector.ErrUnauthorized) {
		to.s.note("collection %s will not remember %s, because that needs the API key", to.name, unrecorded)
		return nil
	}
	return err
}

func (e *embedding) query(ctx context.Context, text string) (vector.Query, error) {
	endpoint := e.endpoint
	endpoint.Fields = mergeFields(e.model.Fields, e.model.QueryFields)
	vectors, err := endpoint.Embed(ctx, []string{e.model.QueryPrefix + text})
	if err != nil {
		return nil, err
	}
	return vector.Nearest(vectors[0]), nil
}
