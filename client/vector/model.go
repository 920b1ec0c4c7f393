package vector

import (
	"context"
	"encoding/json"
	"fmt"
	"math"

	"github.com/qdrant-shepherd/shepherd/client/internal/metadata"
)

// Model describes the embedding model of a vector. Vectors of different models can have the same size, and searches across
// them succeed with meaningless hits.
type Model struct {
	Name string `json:"name"`
	// URL is where it was served. Send no API key there: whoever manages the collection can change it.
	URL        string `json:"url,omitempty"`
	Dimensions int    `json:"dimensions,omitempty"`
	// Some models, such as E5, expect a prefix before each text.
	DocumentPrefix string `json:"document_prefix,omitempty"`
	QueryPrefix    string `json:"query_prefix,omitempty"`
	// Fields are further members of each request, and QueryFields replace some of them for queries. Both are JSON objects.
	Fields      json.RawMessage `json:"fields,omitempty"`
	QueryFields json.RawMessage `json:"query_fields,omitempty"`
	// BM25Vector names the sparse vector that the server makes of the same texts, if any, and BM25Language its language.
	BM25Vector   string `json:"bm25_vector,omitempty"`
	BM25Language string `json:"bm25_language,omitempty"`
	// TextField is the payload field whose text is embedded, if that is known.
	TextField string `json:"text_field,omitempty"`
	// Fingerprint identifies the model, because some servers accept any name.
	Fingerprint []float32 `json:"fingerprint"`
}

const (
	// fingerprintText is part of the stored format.
	fingerprintText = "A shepherd counts 42 sheep on the hill before the evening rain."
	// sameModel is the least cosine of two fingerprints. It allows for other hardware and for quantized weights.
	sameModel = 0.99
)

// Fingerprint returns the vector of a fixed sentence.
func Fingerprint(ctx context.Context, embedder Embedder) ([]float32, error) {
	vectors, err := embedder.Embed(ctx, []string{fingerprintText})
	if err != nil {
		return nil, err
	}
	if len(vectors) != 1 {
		return nil, fmt.Errorf("the embedder returns %d vectors for one text", len(vectors))
	}
	return vectors[0], nil
}

// Check returns ErrInvalid if an embedder has another model.
func (m Model) Check(ctx context.Context, embedder Embedder) error {
	other, err := Fingerprint(ctx, embedder)
	if err != nil {
		return err
	}
	if len(other) != len(m.Fingerprint) {
		return invalidf("the endpoint serves another model than %s: its vectors have %d dimensions instead of %d", m.Name, len(other), len(m.Fingerprint))
	}
	var product, a, b float64
	for i, x := range m.Fingerprint {
		product, a, b = product+float64(x*other[i]), a+float64(x*x), b+float64(other[i]*other[i])
	}
	if cosine := product / math.Sqrt(a*b); !(cosine >= sameModel) {
		return invalidf("the endpoint serves another model than %s: their vectors of one sentence have a cosine of %.3f", m.Name, cosine)
	}
	return nil
}

// SaveModel stores the model of a vector ("" is the unnamed one) in the metadata of a collection.
func (db *DB) SaveModel(ctx context.Context, collection, vector string, model Model) error {
	return wrap("saving the model of collection "+collection, metadata.Write(ctx, db.Raw(), collection, metadata.Key(metadata.Model, vector), model))
}

// Model returns the saved model of a vector, or nil. Read it again after an alias was switched.
func (i Info) Model(vector string) (*Model, error) {
	return metadata.Read[Model](i.Raw, metadata.Key(metadata.Model, vector))
}
