package vectorfile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

func TestNumbersInOneCellNeedNoBrackets(t *testing.T) {
	for _, want := range [][][]float32{drawn(3, 2, embedded), drawn(30, 40, embedded), drawn(3, 5, quantized), {{0, 1, 1, 0}, {1, 0, 2, 3}}} {
		for _, delimiter := range delimiters {
			for _, separator := range []string{",", ", ", ";", "|", " | ", " ", "\t"} {
				loadsWithoutBrackets(t, want, string(delimiter), separator)
			}
		}
	}
}

func loadsWithoutBrackets(t *testing.T, want [][]float32, delimiter, separator string) {
	const answer = "Opening hours\nWe open on Monday, Tuesday, Thursday; and on Friday."
	table := func(header, row string) string {
		return strings.ReplaceAll(header, " ", delimiter) + "\n" + lines(want, func(_ int, v []float32) string {
			cell := joined(v, "%v", separator)
			if strings.Contains(separator, delimiter) {
				cell = `"` + cell + `"`
			}
			return strings.NewReplacer(" ", delimiter, "VECTOR", cell, "ANSWER", `"`+answer+`"`).Replace(row)
		})
	}
	for content, answers := range map[string]any{
		table("answer embedding", "ANSWER VECTOR"):                 answer,
		"Answers\n\n" + table("answer embedding", "ANSWER VECTOR"): answer,
		table("embedding answer", "VECTOR yes"):                    "yes",
		table("id answer vector", "1 no VECTOR"):                   "no",
		table("embedding", "VECTOR"):                               nil,
	} {
		rows, err := read(text(content), Options{Number: true})
		require.NoError(t, err, "%.200q", content)
		require.Equal(t, want, vectorsIn(rows), "%.200q", content)
		require.Equal(t, answers, rows[1].Payload["answer"])
	}
}

func TestOtherCellsWithNumbersStayPayload(t *testing.T) {
	rows, err := read(text("name;price;place;repr\na;1,5;8.5 47.25;"+strings.Repeat("0.5|", 16)+"\n"), Options{Number: true})
	require.NoError(t, err)
	assert.Equal(t, object{"name": "a", "price": 1.5, "place": "8.5 47.25"}, rows[0].Payload)
	assert.Len(t, rows[0].Vector, 16)
	for _, title := range []string{"Embeddings\n", "Version,1.5,2.5\n", "min,0.1,0.2\nmax,0.5,0.7\n", "Report,2024\nMean,1.5 2.5\n"} {
		rows, err = read(text(title+"name,kind,size,e0,e1\na,b,c,0.5,0.25\n"), Options{Number: true})
		require.NoError(t, err, title)
		assert.Equal(t, [][]float32{{0.5, 0.25}}, vectorsIn(rows), title)
	}
	rows, err = read(text("1 star,2019 2020,embedding\n10 Downing Street,3,0.5|1\n"), Options{Number: true})
	require.NoError(t, err)
	assert.Equal(t, object{"1 star": "10 Downing Street", "2019 2020": int64(3)}, rows[0].Payload)
	for content, want := range map[string]string{
		"name,repr\na,0.5|0.25|1\n":              "column repr has only 3 numbers",
		"name,embedding\na,\"0,5 0,25\"\n":       "column embedding cannot be read",
		"name,embedding\na,0.5|x|1\nb,0.5|1|2\n": "line 2: embedding: number 1",
		"name,embedding\na,0.5|1|2\nb,0.5|1\n":   "2 dimensions instead of 3",
		"name,embedding\na,0.5,0.25,0.125,1\n":   "quote vectors",
		"name,embedding\na,0.5,0.25\nb,1.5,2\n":  "quote vectors",
	} {
		_, err := read(text(content), Options{Number: true})
		assert.ErrorContains(t, err, want, content)
	}
}

func TestRowsWithALabelAndNoHeader(t *testing.T) {
	want, words := drawn(4, 6, embedded), []string{"the", `"`, ",", "id"}
	spaced := lines(want, func(i int, v []float32) string { return words[i] + " " + joined(v, "%v", " ") })
	table := func(delimiter string) string {
		return lines(want, func(i int, v []float32) string {
			return fmt.Sprint("a word ", i, delimiter, joined(v, "%v", delimiter))
		})
	}
	for content, c := range map[string]struct{ form, second string }{
		"4 6\n" + spaced: {"text format of word2vec", `"`},
		"4 6\r\n" + strings.ReplaceAll(spaced, "\n", " \r\n"): {"text format of word2vec", `"`},
		spaced:                                   {"no header", `"`},
		table(","):                               {"no header", "a word 1"},
		"Words\n" + table(","):                   {"no header", "a word 1"},
		table("\t"):                              {"no header", "a word 1"},
		strings.ReplaceAll(table(";"), ".", ","): {"no header", "a word 1"},
	} {
		for _, o := range []Options{{}, {Number: true}} {
			_, err := read(text(content), o)
			require.ErrorContains(t, err, c.form+", with a label and 6 numbers", content)
			require.ErrorContains(t, err, "--id-column 0 --name-ids, or as payload with --payload 0")
		}
		for id, o := range map[vector.ID]Options{vector.NameID(c.second): {IDColumn: "0", NameIDs: true}, vector.Num(1): {Payload: []string{"0"}}} {
			rows, err := read(text(content), o)
			require.NoError(t, err, content)
			assert.Equal(t, want, vectorsIn(rows))
			assert.Equal(t, Row{ID: id, Vector: want[1], Payload: object{"0": c.second}, identified: true}, rows[1])
		}
	}
	last := lines(want, func(_ int, v []float32) string { return joined(v, "%v", ",") + ",setosa" })
	rows, err := read(text(strings.ReplaceAll(last, ",", ", ")), Options{Payload: []string{"6"}})
	require.NoError(t, err)
	assert.Equal(t, object{"6": "setosa"}, rows[0].Payload)
	assert.Equal(t, want, vectorsIn(rows))
	for content, want := range map[string]string{
		last:                               "--payload 6",
		"2 2\n7 0.5 0.25\n3 1.5 0.75\n":    "word2vec",
		"cat,0.5|0.25|1\ndog,1.5|0.75|2\n": "no header; add a first line",
		"cat\t0.5 0.25\ndog\t1.5 0.75\n":   "no header; add a first line",
		"0,5;0,25\n1,5;0,75\n":             "no header; add a first line",
		"1 2\ncat \x00\x00\x80?\x01abc\n":  "binary format of word2vec",
	} {
		_, err := read(text(content), Options{})
		assert.ErrorContains(t, err, want, content)
	}
}

func TestMapsOfIDsNameTheirConversion(t *testing.T) {
	const ofVectors = "map from IDs to vectors; pipe it through jq -c 'to_entries[]|{id:.key,vector:.value}' into vector load -"
	vocabulary := func(words int) string {
		return `{"id":[1],` + lines(make([][]float32, words), func(i int, _ []float32) string { return fmt.Sprintf(`"word %d":[1],`, i) }) + `"last":[1]}`
	}
	for content, want := range map[string]string{
		`{"a":[0.5,1],"b":[2,3]}`:                  ofVectors,
		"{\n \"1\": [\n  0.5\n ],\n \"2\": [2]\n}": ofVectors,
		vocabulary(20):                             ofVectors,
		vocabulary(maxMembers):                     ofVectors,
		`{"a":{"vector":[1]},"b":{"vector":[2]}}`:  "to_entries[]|{id:.key}+.value",
		`{"embedding_dict":{"a":[1]},"other":{}}`:  `."embedding_dict"|to_entries[]`,
		`{"id":1,"a":[1],"b":[2]}`:                 "each of the columns a, b",
	} {
		for _, o := range []Options{{}, {Number: true}} {
			_, err := read(text(content), o)
			assert.ErrorContains(t, err, want, "%.40s", content)
		}
	}
}
