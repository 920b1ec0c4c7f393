package vector

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/backoff"
)

// Embedder turns texts into vectors.
type Embedder interface {
	// Embed returns a vector for each text, in their order. With an error it returns those of the texts before the one that
	// failed.
	Embed(ctx context.Context, texts []string) ([][]float32, error)
}

// OpenAIEmbedder uses an OpenAI-compatible embeddings endpoint, as llama.cpp, Ollama, vLLM and TEI serve too. It halves a batch
// that is refused, and retries after rate limits and outages.
type OpenAIEmbedder struct {
	// URL is the endpoint, its base such as https://api.openai.com/v1, or only the host.
	URL, Model, APIKey string
	// Dimensions, unless it is 0, asks the model for shorter vectors.
	Dimensions int
	// BatchSize is the number of texts in a request. 0 means 32, the limit of TEI; that of OpenAI is 2,048.
	BatchSize int
	// Patience bounds a request with its retries. 0 means 5 minutes.
	Patience time.Duration
	// Client sends the requests, and Logger receives the retries. nil means the default.
	Client *http.Client
	Logger *slog.Logger
}

// EmbedError is a refusal of an embeddings endpoint.
type EmbedError struct {
	Status     int
	Message    string
	retryAfter time.Duration
}

func (e *EmbedError) Error() string {
	return fmt.Sprintf("the embeddings endpoint answers %d %s: %s", e.Status, http.StatusText(e.Status), e.Message)
}

// OfInput reports whether the texts may be the cause. For too many tokens, OpenAI answers 400, TEI 413 or 422, and llama.cpp 500.
func (e *EmbedError) OfInput() bool { return slices.Contains([]int{400, 413, 422, 500}, e.Status) }

// Embed implements Embedder.
func (e OpenAIEmbedder) Embed(ctx context.Context, texts []string) (vectors [][]float32, err error) {
	for size := cmp.Or(max(0, e.BatchSize), 32); len(texts) > 0; {
		batch := texts[:min(size, len(texts))]
		if empty := slices.IndexFunc(batch, func(text string) bool { return strings.TrimSpace(text) == "" }); empty == 0 {
			return vectors, invalidf("embedding text %d: it is empty", len(vectors))
		} else if empty > 0 {
			batch = batch[:empty]
		}
		embedded, err := e.retry(ctx, batch)
		if refusal, is := errors.AsType[*EmbedError](err); is && refusal.OfInput() && len(batch) > 1 {
			size = len(batch) / 2
		} else if err != nil {
			return vectors, fmt.Errorf("embedding with the model %s: %w", e.Model, err)
		}
		vectors, texts = append(vectors, embedded...), texts[len(embedded):]
	}
	return vectors, nil
}

// embedAttempts returns how often a request is made that fails in some way.
func embedAttempts(err error, texts int) int {
	refusal, answered := errors.AsType[*EmbedError](err)
	switch {
	case !answered && (errors.As(err, new(net.Error)) || errors.Is(err, io.ErrUnexpectedEOF)):
		return 6
	case !answered || strings.Contains(refusal.Message, "insufficient_quota"): // a 429 that only money ends
		return 1
	case slices.Contains([]int{408, 429, 502, 503, 504}, refusal.Status):
		return math.MaxInt
	case refusal.Status == http.StatusInternalServerError && texts == 1:
		return 3
	}
	return 1
}

func (e OpenAIEmbedder) retry(ctx context.Context, texts []string) ([][]float32, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(e.Patience, 5*time.Minute))
	defer cancel()
	for attempt := 1; ; attempt++ {
		vectors, err := e.post(ctx, texts)
		if err == nil || ctx.Err() != nil || attempt >= embedAttempts(err, len(texts)) {
			return vectors, err
		}
		pause := backoff.Jitter(500*time.Millisecond, 30*time.Second, attempt, rand.Float64())
		if refusal, is := errors.AsType[*EmbedError](err); is {
			pause = max(pause, refusal.retryAfter)
		}
		if deadline, _ := ctx.Deadline(); pause > time.Until(deadline) {
			return nil, err
		}
		cmp.Or(e.Logger, slog.Default()).WarnContext(ctx, "retrying an embeddings request", "after", pause.Round(time.Millisecond), "error", err)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil, errors.Join(ctx.Err(), err)
		}
	}
}

func (e OpenAIEmbedder) endpoint() (string, error) {
	u, err := url.Parse(e.URL)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return "", invalidf("the address of the embeddings endpoint is no URL such as http://localhost:8080/v1")
	}
	u.Path = strings.TrimSuffix(cmp.Or(strings.TrimSuffix(u.Path, "/"), "/v1"), "/embeddings") + "/embeddings"
	return u.String(), nil
}

func (e OpenAIEmbedder) post(ctx context.Context, texts []string) ([][]float32, error) {
	endpoint, err := e.endpoint()
	if err != nil {
		return nil, err
	}
	fields := map[string]any{"model": e.Model, "input": texts}
	if e.Dimensions > 0 {
		fields["dimensions"] = e.Dimensions
	}
	body, _ := json.Marshal(fields) // texts and a number
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if request.Header.Set("Content-Type", "application/json"); e.APIKey != "" {
		request.Header.Set("Authorization", "Bearer "+e.APIKey)
	}
	response, err := cmp.Or(e.Client, http.DefaultClient).Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode == http.StatusOK {
		return e.decode(io.LimitReader(response.Body, int64(len(texts))*4<<20), len(texts))
	}
	text, _ := io.ReadAll(io.LimitReader(response.Body, 1024)) // the status suffices
	message := strings.Join(strings.Fields(string(text)), " ")
	if e.APIKey != "" {
		message = strings.ReplaceAll(message, e.APIKey, "[key]")
	}
	return nil, &EmbedError{response.StatusCode, message, pauseOf(response.Header)}
}

// pauseOf returns how long an answer asks to wait.
func pauseOf(h http.Header) time.Duration {
	if at, err := http.ParseTime(h.Get("Retry-After")); err == nil {
		return time.Until(at)
	}
	asked := []string{h.Get("Retry-After-Ms") + "ms", h.Get("Retry-After") + "s"}
	for _, limit := range []string{"Requests", "Tokens"} {
		if h.Get("X-Ratelimit-Remaining-"+limit) == "0" {
			asked = append(asked, h.Get("X-Ratelimit-Reset-"+limit))
		}
	}
	for _, text := range asked {
		if pause, err := time.ParseDuration(text); err == nil {
			return pause
		}
	}
	return 0
}

// decode orders the vectors by their index.
func (e OpenAIEmbedder) decode(body io.Reader, texts int) ([][]float32, error) {
	var answer struct {
		Data []struct {
			Index     int
			Embedding []*float32 // llama.cpp writes NaN as null
		}
	}
	if err := json.NewDecoder(body).Decode(&answer); err != nil {
		return nil, fmt.Errorf("the answer is not that of /v1/embeddings: %w", err)
	}
	if len(answer.Data) != texts {
		return nil, fmt.Errorf("the answer has %d vectors for %d texts", len(answer.Data), texts)
	}
	vectors, size := make([][]float32, texts), cmp.Or(e.Dimensions, len(answer.Data[0].Embedding))
	for _, one := range answer.Data {
		switch {
		case one.Index < 0 || one.Index >= texts || vectors[one.Index] != nil:
			return nil, fmt.Errorf("the answer has the index %d twice or out of range", one.Index)
		case len(one.Embedding) != size:
			return nil, fmt.Errorf("the answer has %d dimensions instead of %d", len(one.Embedding), size)
		case size == 0 || slices.Contains(one.Embedding, nil):
			return nil, errors.New("the answer has a vector without numbers")
		}
		for _, x := range one.Embedding {
			vectors[one.Index] = append(vectors[one.Index], *x)
		}
	}
	return vectors, nil
}
