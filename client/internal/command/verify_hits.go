package command

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// expectation is a query with the points that it must find.
type expectation struct {
	Text   string      `json:"text"`
	Vector []float32   `json:"vector"`
	Like   pointName   `json:"like"`
	Expect []pointName `json:"expect"`
}

func (e expectation) complete() bool {
	hasQuery := e.Text != "" || e.Like != "" || e.Vector != nil
	return hasQuery && len(e.Expect) > 0
}

// pointName is a number or a string, for idOrName.
type pointName string

func (n *pointName) UnmarshalJSON(text []byte) error {
	if _, err := vector.ParseID(string(text)); err == nil {
		*n = pointName(text)
		return nil
	}
	return json.Unmarshal(text, (*string)(n))
}

func readExpectations(path string) (all []expectation, err error) {
	if path == "" {
		return nil, nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(text, []byte("\uFEFF"))))
	decoder.DisallowUnknownFields()
	for {
		var e expectation
		err := decoder.Decode(&e)
		if errors.Is(err, io.EOF) && len(all) > 0 {
			return all, nil
		}
		if err == nil && !e.complete() {
			err = errors.New("it is incomplete")
		}
		if err != nil {
			return nil, fmt.Errorf(`reading query %d of %s: %w; write lines such as {"text": "a question", "expect": [17]}`, len(all)+1, path, err)
		}
		all = append(all, e)
	}
}

func (o *verifyOptions) checkHits(ctx context.Context, s *settings, c *vector.Collection[document], info vector.Info, all []expectation) (finding, error) {
	if slices.ContainsFunc(all, func(e expectation) bool { return e.Text != "" }) {
		if err := o.embedding.connect(ctx, s, info, o.searches.Vector); err != nil {
			return finding{}, err
		}
	}
	var misses []string
	for i, e := range all {
		missing, err := o.missingHits(ctx, c, info, e)
		if err != nil {
			return finding{}, fmt.Errorf("query %d of %s: %w", i+1, o.queries, err)
		}
		if len(missing) > 0 {
			misses = append(misses, fmt.Sprintf("; query %d misses %v", i+1, missing))
		}
	}
	good := len(all) - len(misses)
	rate := float64(good) / float64(len(all))
	return finding{"hits", rate >= o.hitRate, rate, fmt.Sprintf("%d of %d queries find what they expect%s", good, len(all), strings.Join(misses[:min(5, len(misses))], ""))}, nil
}

func (o *verifyOptions) missingHits(ctx context.Context, c *vector.Collection[document], info vector.Info, e expectation) (_ []pointName, err error) {
	options := []vector.Option{vector.Using(o.searches.Vector)}
	query := vector.Nearest(e.Vector)
	if e.Like != "" {
		query = vector.NearestID(idOrName(string(e.Like)))
	} else if e.Text != "" {
		if query, err = o.embedding.query(ctx, e.Text); err != nil {
			return nil, err
		}
		query, options = o.embedding.fuse(query, e.Text, textSearch{options, o.searches.Filter, o.searches.Limit, strictmode.Of(info.Raw).GetMaxQueryLimit()})
	}
	options = append(options, o.searches.Filter, vector.Limit(o.searches.Limit), vector.WithoutPayload(), vector.WithoutVectors())
	hits, err := c.Search(ctx, query, options...)
	if broken := withoutScore(hits); len(broken) > 0 && !o.allowDegenerate {
		return nil, fmt.Errorf("the points %v have scores that are not finite; write their vectors again, or delete them", broken)
	}
	return slices.DeleteFunc(slices.Clone(e.Expect), func(name pointName) bool {
		return slices.ContainsFunc(hits, func(hit vector.Hit[document]) bool { return hit.ID == idOrName(string(name)) })
	}), err
}
