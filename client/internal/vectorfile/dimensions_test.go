package vectorfile

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAColumnForEachDimension(t *testing.T) {
	usual := [][]float32{{0, 0.5, 0.25}, {0.75, 0, -1.5}}
	for name, c := range map[string]struct {
		text    string
		options Options
		want    [][]float32
		refusal string
	}{
		"pandas":                    {text: ",0,1,2\n7,0,0.5,0.25\n8,0.75,0,-1.5\n", want: usual},
		"pandas with fractions":     {text: ",0,1,2\n0,0.0,0.5,0.25\n1,0.75,0.0,-1.5\n", want: usual},
		"pandas without its index":  {text: "0,1,2\n0,0.5,0.25\n0.75,0,-1.5\n", want: usual},
		"pandas with a label":       {text: ",label,emb_0,emb_1,emb_2\n7,a,0,0.5,0.25\n8,b,0.75,0,-1.5\n", options: Options{Number: true}, want: usual},
		"a first number of 0":       {text: "0\t0.5\t0.25\n0.75\t0\t-1.5\n", want: usual},
		"pandas, ending in commas":  {text: ",0,1,2,\n0,0,0.5,0.25,\n1,0.75,0,-1.5,\n", want: usual},
		"pandas from a spreadsheet": {text: ",0.00E+00,1.00E+00,2.00E+00\n0,0,0.5,0.25\n1,0.75,0,-1.5\n", want: usual},
		"numbers, ending in commas": {text: "0,0.5,0.25,\n0.75,0,-1.5,\n", want: usual},
		"carriage returns":          {text: "# made by numpy\r0,0.5,0.25\r0.75,0,-1.5\r", want: usual},
		"quoted numbers":            {text: `"0","0.5","0.25"` + "\n" + `"0.75","0","-1.5"`, want: usual},
		"after a comment":           {text: "# made by numpy\n0 0.5 0.25\n0.75 0 -1.5\n", want: usual},
		"an error is no comment":    {text: "#DIV/0!,0.5,0.25\n0.75,0,-1.5\n", refusal: "#DIV/0!"},
		"a first row of integers":   {text: "0,0,1\n0.5,1,2\n", want: [][]float32{{0, 0, 1}, {0.5, 1, 2}}},
		"labels without a header":   {text: "0,0.5\n0,1.5\n", refusal: "its first column has only integers"},
		"a header in another order": {text: "2,0,1\n0.25,0,0.5\n-1.5,0.75,0\n", want: usual},
		"ids under a number sign":   {text: "#,e0,e1\n1,0.5,0.25\n", options: Options{IDColumn: "#"}, want: [][]float32{{0.5, 0.25}}},
		"an index without a header": {text: "0,0.5,0.25\n1,0.75,0\n", refusal: "its first column has only integers, which can be IDs or a dimension"},
		"a list beside dimensions":  {text: "id,pages,emb_0,emb_1\n1,[3],0,0.5\n", refusal: "each of the columns 'emb_*', pages can be the vector"},
		"two groups of dimensions":  {text: "id,e0,e1,v0,v1\n1,0,0.5,1,2\n", refusal: "each of the columns 'e*', 'v*' can be the vector"},
		"the chosen group":          {text: "id,pages,e0,e1\n1,[3],0,0.5\n", options: Options{VectorColumn: "e*"}, want: [][]float32{{0, 0.5}}},
		"a list beside texts":       {text: "id,values,v1,v2\n1,[3 4],old,new\n", want: [][]float32{{3, 4}}},
	} {
		t.Run(name, func(t *testing.T) {
			rows, err := read(sample{name: "table.csv", format: CSV, content: []byte(c.text)}, c.options)
			if c.refusal != "" {
				require.ErrorContains(t, err, c.refusal)
				return
			}
			require.NoError(t, err)
			var got [][]float32
			for _, row := range rows {
				got = append(got, row.Vector)
			}
			assert.Equal(t, c.want, got)
		})
	}
}
