// Package evidence sums up a sample of a replica's points, so that a restored replica can be compared with its source.
package evidence

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Evidence is what a replica had of some ids. It holds only sums and hashes, because it is not encrypted.
type Evidence struct {
	// IDs has a hash of each id, also of those without a point.
	IDs []byte `json:"ids,omitempty"`
	// SHA256 covers the ids, the payloads and the names of the vectors of the points.
	SHA256 string `json:"sha256"`
	// Vectors are sums of their values with random weights. A hash would not do, because another processor can round
	// differently when it normalizes a vector.
	Vectors [3]float64 `json:"vectors"`
}

const (
	hashSize = 8
	// tolerance is well above the rounding of a float16 in each vector. Another vector changes each sum by about 1.
	tolerance = 0.02
)

func hashOf(id clusterapi.PointID) []byte {
	sum := sha256.Sum256([]byte(id.String()))
	return sum[:hashSize]
}

// Of returns the evidence of some ids, and of the points that a replica has of them.
func Of(ids []clusterapi.PointID, points []clusterapi.Point) (*Evidence, error) {
	e := &Evidence{}
	for _, id := range ids {
		e.IDs = append(e.IDs, hashOf(id)...)
	}
	hash := sha256.New()
	byID := func(a, b clusterapi.Point) int { return a.ID.Compare(b.ID) }
	for _, point := range slices.SortedFunc(slices.Values(points), byID) {
		payload, err := payloadOf(point)
		if err != nil {
			return nil, fmt.Errorf("reading the payload of point %s: %w", point.ID, err)
		}
		vectors := point.Vectors()
		for name, vector := range vectors {
			if err := e.addVector(point.ID.String()+" "+name, vector); err != nil {
				return nil, fmt.Errorf("reading vector %q of point %s: %w", name, point.ID, err)
			}
		}
		_, _ = fmt.Fprintf(hash, "%s %s %q\n", point.ID, payload, slices.Sorted(maps.Keys(vectors)))
	}
	e.SHA256 = hex.EncodeToString(hash.Sum(nil))
	return e, nil
}

// Covers reports whether an id is in the sample.
func (e *Evidence) Covers(id clusterapi.PointID) bool {
	want := hashOf(id)
	for hash := range slices.Chunk(e.IDs, hashSize) {
		if bytes.Equal(hash, want) {
			return true
		}
	}
	return false
}

// Check returns how the points that another replica has of the sample differ, or nil.
func (e *Evidence) Check(points []clusterapi.Point) error {
	got, err := Of(nil, points)
	if err != nil {
		return err
	}
	if got.SHA256 != e.SHA256 {
		return errors.New("a sample of its points has other ids or payloads than the source had")
	}
	for i, sum := range e.Vectors {
		if math.Abs(sum-got.Vectors[i]) > tolerance {
			return errors.New("a sample of its points has other vectors than the source had")
		}
	}
	return nil
}

// addVector adds the direction and the length of each list of numbers: a dense vector, a row of a multivector, or the
// indices or the values of a sparse vector.
func (e *Evidence) addVector(label string, vector json.RawMessage) error {
	rows, err := rowsOf(vector)
	if err != nil {
		return err
	}
	seed := sha256.Sum256([]byte(label))
	weights := rand.NewPCG(binary.LittleEndian.Uint64(seed[:]), 0)
	add := func(value float64) {
		for i := range e.Vectors {
			weight := float64(weights.Uint64())/(1<<62) - 2
			e.Vectors[i] += weight * value
		}
	}
	for _, row := range rows {
		length := math.SmallestNonzeroFloat32
		for _, value := range row {
			length = math.Hypot(length, value)
		}
		add(math.Log1p(length))
		for _, value := range row {
			add(value / length)
		}
	}
	return nil
}

func rowsOf(vector json.RawMessage) (rows [][]float64, _ error) {
	var dense []float64
	if json.Unmarshal(vector, &dense) == nil {
		return [][]float64{dense}, nil
	}
	if json.Unmarshal(vector, &rows) == nil {
		return rows, nil
	}
	var sparse struct{ Indices, Values []float64 }
	err := json.Unmarshal(vector, &sparse)
	return [][]float64{sparse.Indices, sparse.Values}, err
}

// payloadOf returns a payload with its fields in order.
func payloadOf(point clusterapi.Point) ([]byte, error) {
	fields := map[string]any{}
	for name, text := range point.Payload {
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.UseNumber()
		var value any
		if err := decoder.Decode(&value); err != nil {
			return nil, err
		}
		fields[name] = rounded(value)
	}
	return json.Marshal(fields)
}

// rounded rounds the fractions of a value in place, because the server can change their last bit whenever it parses them.
// It keeps 24 bits: rounding to decimal places would put short decimal fractions right on a boundary.
func rounded(value any) any {
	switch v := value.(type) {
	case map[string]any:
		for name, member := range v {
			v[name] = rounded(member)
		}
	case []any:
		for i, member := range v {
			v[i] = rounded(member)
		}
	case json.Number:
		if _, notInteger := v.Int64(); notInteger != nil {
			number, _ := v.Float64() // it came from a float64
			return fmt.Sprint(float32(number))
		}
	}
	return value
}
