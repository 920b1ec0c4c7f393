package vector

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/qdrant/go-client/qdrant"
)

// checkOrder refuses a formula that rises with a Euclid or Manhattan score: the server sorts the highest value first, and so
// returns the farthest candidates.
func checkOrder(query *qdrant.Query, prefetch []*qdrant.PrefetchQuery, vectors map[string]*qdrant.VectorParams) error {
	for i, p := range prefetch {
		if err := checkOrder(p.GetQuery(), p.GetPrefetch(), vectors); err != nil {
			return err
		}
		distance := vectors[p.GetUsing()].GetDistance()
		if query.GetFormula() == nil || !scoresByDistance(p.GetQuery()) || distance != qdrant.Distance_Euclid && distance != qdrant.Distance_Manhattan {
			continue
		}
		if slopeOf(query.GetFormula().GetExpression(), fmt.Sprintf("$score[%d]", i)) == rising {
			return invalidf("formula: the score of search %d is a %s distance, so the farthest points would come first; use Neg(ScoreOf(%[1]d)), or a decay", i, distance)
		}
	}
	return nil
}

func scoresByDistance(q *qdrant.Query) bool {
	return q.GetNearest() != nil || q.GetNearestWithMmr() != nil || q.GetRecommend() != nil && q.GetRecommend().GetStrategy() == qdrant.RecommendStrategy_AverageVector
}

// slope is how an expression follows a variable: not at all, in one way, or in both as far as is known.
type slope uint8

const (
	rising slope = 1 << iota
	falling
)

// times returns the slope of a product. Payload fields count as positive.
func (s slope) times(factor *qdrant.Expression) slope {
	switch f := factor.GetVariant().(type) {
	case *qdrant.Expression_Constant:
		if f.Constant < 0 {
			return s.negated()
		} else if f.Constant == 0 {
			return 0
		}
	case *qdrant.Expression_Neg:
		return s.negated().times(f.Neg)
	case *qdrant.Expression_Sum:
		var all slope
		for _, term := range f.Sum.GetSum() {
			all |= s.times(term)
		}
		return all
	case *qdrant.Expression_Mult:
		for _, inner := range f.Mult.GetMult() {
			s = s.times(inner)
		}
	case *qdrant.Expression_Div, *qdrant.Expression_Ln, *qdrant.Expression_Log10:
		return s | s.negated()
	}
	return s
}

func (s slope) negated() slope { return s&rising<<1 | s&falling>>1 }

func slopeOf(e *qdrant.Expression, score string) (s slope) {
	of := func(e *qdrant.Expression) slope { return slopeOf(e, score) }
	switch x := e.GetVariant().(type) {
	case *qdrant.Expression_Variable:
		if x.Variable == score || x.Variable+"[0]" == score {
			return rising
		}
	case *qdrant.Expression_Sum:
		for _, term := range x.Sum.GetSum() {
			s |= of(term)
		}
	case *qdrant.Expression_Mult:
		for i, factor := range x.Mult.GetMult() {
			s |= of(factor).times(qdrant.NewExpressionMult(&qdrant.MultExpression{Mult: slices.Delete(slices.Clone(x.Mult.GetMult()), i, i+1)}))
		}
	case *qdrant.Expression_Div:
		return of(x.Div.GetLeft()).times(x.Div.GetRight()) | of(x.Div.GetRight()).negated().times(x.Div.GetLeft())
	case *qdrant.Expression_Neg:
		return of(x.Neg).negated()
	case *qdrant.Expression_Abs:
		return of(x.Abs).times(x.Abs)
	case *qdrant.Expression_Pow:
		s = of(x.Pow.GetExponent())
		return s | s.negated() | of(x.Pow.GetBase()).times(x.Pow.GetExponent()).times(x.Pow.GetBase())
	case *qdrant.Expression_Sqrt, *qdrant.Expression_Exp, *qdrant.Expression_Ln, *qdrant.Expression_Log10:
		return of(cmp.Or(e.GetSqrt(), e.GetExp(), e.GetLn(), e.GetLog10()))
	case *qdrant.Expression_ExpDecay, *qdrant.Expression_GaussDecay, *qdrant.Expression_LinDecay:
		s = of(cmp.Or(e.GetExpDecay(), e.GetGaussDecay(), e.GetLinDecay()).GetX())
		return s | s.negated()
	}
	return s
}
