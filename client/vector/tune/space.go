package tune

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// Trial is the measurement of some parameters.
type Trial struct {
	Params vector.SearchParams `json:"params"`
	Measurement
}

const maxEF = 4096

// space is the parameters that a collection allows. A maxOversampling of 0 is no limit.
type space struct {
	limit, maxEF    int
	maxOversampling float64
	quantized       bool
}

// next returns the parameters to measure. For each way of rescoring it raises ef until the recall is reached, or until
// another way reaches it faster. The ways that can reach the most come first, so that the others end early.
func (s space) next(trials []Trial, recall float64) (params vector.SearchParams, more bool) {
	for _, params.Quantization = range s.rescorings() {
		// The server searches with at least as many candidates as it returns.
		first := s.limit
		if params.Quantization != nil {
			first = int(float64(first) * max(1, params.Quantization.Oversampling))
		}
		for params.EF = min(first, s.maxEF); ; params.EF = min(nextEF(params.EF), s.maxEF) {
			at := slices.IndexFunc(trials, func(t Trial) bool { return t.Params.String() == params.String() })
			if at < 0 {
				return params, true
			}
			if leader := best(trials, recall); trials[at].Reaches(recall) || params.EF == s.maxEF || leader.Reaches(recall) && trials[at].P50 > noise*leader.P50 {
				break
			}
		}
	}
	return params, false
}

// noise is the ratio of two latencies from which one is certainly slower.
const noise = 1.25

func (s space) rescorings() (list []*vector.QuantizationParams) {
	if !s.quantized {
		return append(list, nil)
	}
	for _, factor := range []float64{16, 8, 4, 2, 1} {
		if s.maxOversampling == 0 || factor <= s.maxOversampling {
			list = append(list, &vector.QuantizationParams{Rescore: true, Oversampling: factor})
		}
	}
	return append(list, &vector.QuantizationParams{})
}

// nextEF returns the next of 12, 16, 24, 32, 48, …
func nextEF(ef int) int {
	step := max(1, 1<<bits.Len(uint(ef))/4)
	return (ef/step + 1) * step
}

// best returns the fastest trial that reaches the recall, or else that with the highest recall.
func best(trials []Trial, recall float64) Trial {
	reaching := slices.DeleteFunc(slices.Clone(trials), func(t Trial) bool {
		return !t.Reaches(recall) || slices.ContainsFunc(trials, func(other Trial) bool { return other.Reaches(recall) && lessWork(other.Params, t.Params) })
	})
	if len(reaching) == 0 {
		return slices.MaxFunc(trials, func(a, b Trial) int { return cmp.Compare(a.Recall, b.Recall) })
	}
	return slices.MinFunc(reaching, func(a, b Trial) int { return cmp.Compare(a.P50, b.P50) })
}

// lessWork reports whether a is cheaper than b, whatever the clock of a busy machine says.
func lessWork(a, b vector.SearchParams) bool {
	rescored := func(p vector.SearchParams) float64 {
		return cmp.Or(p.Quantization, &vector.QuantizationParams{}).Oversampling
	}
	return a.EF <= b.EF && rescored(a) <= rescored(b) && (a.EF < b.EF || rescored(a) < rescored(b))
}

// Frontier returns the trials for which no other has a higher recall at a lower cost, by rising recall.
func Frontier(trials []Trial) []Trial {
	frontier := slices.DeleteFunc(slices.Clone(trials), func(t Trial) bool {
		return slices.ContainsFunc(trials, func(other Trial) bool {
			return other.Recall >= t.Recall && lessWork(other.Params, t.Params) || other.Recall > t.Recall && other.P50 < t.P50 && !lessWork(t.Params, other.Params)
		})
	})
	slices.SortStableFunc(frontier, func(a, b Trial) int { return cmp.Compare(a.Recall, b.Recall) })
	return frontier
}
