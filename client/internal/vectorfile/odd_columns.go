package vectorfile

import (
	"math"
	"slices"
)

// A table of numbers does not say which of its columns are dimensions. IDs and classes show by their values.

// The rows that are looked at: the first ones, and the last ones if a file may be sorted by its class.
const firstSampleRows, lastSampleRows = 200, 100

// oddColumns returns the positions in the vectors of a source that look like IDs or classes, and what they have. It
// leaves errors to the reading of the rows.
func oddColumns(s source, o Options) (positions []int, sign string) {
	if o.OnlyVectors {
		return nil, ""
	}
	var m matrixStats
	m.read(s, 0, firstSampleRows)
	if rows, _ := s.shape(); rows > firstSampleRows && m.hasConstantEdge() {
		if positions, sign = m.odd(); len(positions) > 0 {
			return positions, sign
		}
		m.read(s, max(firstSampleRows, rows-lastSampleRows), lastSampleRows)
	}
	return m.odd()
}

// matrixStats describes some vectors by their positions.
type matrixStats struct {
	rows    int
	columns []columnStats
	// fractional is the number of the columns that have a fraction.
	fractional int
}

type columnStats struct {
	// wholes leaves out the zeros.
	fractions, wholes, zeros int
	// steps are the rises by 1.
	rises, falls, steps int
	last, largest       float64
}

// read stops as soon as every column has a fraction, which in an embedding is after one row.
func (m *matrixStats) read(s source, from int64, rows int) {
	c, err := s.from(from)
	if err != nil {
		return
	}
	defer c.close()
	for range rows {
		row, err := nextChecked(c, len(m.columns))
		if err == nil {
			m.add(row.Vector)
		}
		if err != nil && !isBadRow(err) || m.rows > 0 && m.fractional == len(m.columns) {
			return
		}
	}
}

func (m *matrixStats) add(v []float32) {
	if len(v) == 0 {
		return
	}
	if m.rows == 0 {
		m.columns = make([]columnStats, len(v))
	}
	for i, x := range v {
		c := &m.columns[i]
		if m.rows == 0 {
			c.last = float64(x)
		}
		had := c.fractions
		c.add(float64(x))
		if had == 0 && c.fractions > 0 {
			m.fractional++
		}
	}
	m.rows++
}

func (c *columnStats) add(x float64) {
	switch {
	case x == 0:
		c.zeros++
	case x == math.Trunc(x):
		c.wholes++
	default:
		c.fractions++
	}
	switch {
	case x == c.last+1:
		c.steps++
		c.rises++
	case x > c.last:
		c.rises++
	case x < c.last:
		c.falls++
	}
	c.last, c.largest = x, max(c.largest, math.Abs(x))
}

func (c columnStats) isSorted() bool { return c.rises == 0 || c.falls == 0 }

func (m *matrixStats) edges() []int {
	if len(m.columns) < 2 {
		return nil
	}
	return []int{0, len(m.columns) - 1}
}

func (m *matrixStats) hasConstantEdge() bool {
	return slices.ContainsFunc(m.edges(), func(i int) bool { c := m.columns[i]; return c.fractions+c.rises+c.falls == 0 })
}

func (m *matrixStats) odd() (positions []int, sign string) {
	if m.fractional > 0 {
		return m.wholeAmongFractions(), "only whole numbers beside fractions"
	}
	return slices.DeleteFunc(m.edges(), func(i int) bool { return !m.standsOut(i) }), "sorted or far larger numbers than the others"
}

// wholeAmongFractions returns the columns that would hardly be whole by chance, if they were like those with fractions.
func (m *matrixStats) wholeAmongFractions() (positions []int) {
	const chance, mostZeros = 0.01, 0.05
	var fractions, wholes, zeros float64
	for _, c := range m.columns {
		if c.fractions > 0 {
			fractions, wholes, zeros = fractions+float64(c.fractions), wholes+float64(c.wholes), zeros+float64(c.zeros)
		}
	}
	// Where zeros are usual, as after a ReLU, they say nothing.
	dense := zeros <= mostZeros*(fractions+wholes+zeros)
	likelihood := (wholes + 0.5) / (fractions + wholes + 1)
	for i, c := range m.columns {
		if c.fractions > 0 {
			continue
		}
		evidence, tries := c.wholes, len(m.columns)
		if slices.Contains(m.edges(), i) {
			tries = 1
		}
		if dense && (c.wholes > 0 || m.isLoneEdge(i)) {
			evidence += c.zeros
		}
		if math.Pow(likelihood, float64(evidence))*float64(tries) <= chance {
			positions = append(positions, i)
		}
	}
	return positions
}

// isLoneEdge tells the first class of a sorted file from unused dimensions, and from zeros that pad a vector.
func (m *matrixStats) isLoneEdge(i int) bool {
	last := len(m.columns) - 1
	return i == 0 && m.columns[1].fractions > 0 || i == last && m.columns[last-1].fractions > 0
}

// standsOut reports whether a column of integer vectors counts the rows, is sorted, or is far larger than the others.
func (m *matrixStats) standsOut(at int) bool {
	const few, many, far = 4, 16, 10
	var largest float64
	unsorted := 0
	for i, other := range m.columns {
		if i != at {
			largest = max(largest, other.largest)
		}
		if !other.isSorted() {
			unsorted++
		}
	}
	c := m.columns[at]
	if m.rows < few || 2*unsorted < len(m.columns) {
		return false
	}
	sorted := m.rows >= many && c.wholes >= few && c.isSorted() && c.rises+c.falls > 0
	return sorted || c.steps == m.rows-1 || len(m.columns) >= manyDimensions && c.largest > far*largest
}
