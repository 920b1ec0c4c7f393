package vectorfile

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
)

// Format is a file format.
type Format string

// The formats. Each may be compressed with gzip or zstd.
const (
	FBin Format = "fbin"
	NPY  Format = "npy"
	NPZ  Format = "npz"
	// JSONLines also reads a JSON array of objects.
	JSONLines Format = "jsonl"
	// Points is JSON with Qdrant's own point objects.
	Points  Format = "points"
	Parquet Format = "parquet"
	Arrow   Format = "arrow"
	// CSV finds its delimiter, so it also reads TSV.
	CSV Format = "csv"
)

// FormatNames lists the formats for messages.
const FormatNames = "jsonl, json, points, csv, tsv, parquet, arrow, npy, npz, fbin, f16bin, ibin, u8bin, i8bin, fvecs, ivecs, bvecs"

var synonyms = map[string]Format{"json": JSONLines, "ndjson": JSONLines, "tsv": CSV, "pq": Parquet, "feather": Arrow, "ipc": Arrow, "arrows": Arrow}

// ParseFormat returns the format with a name or an extension.
func ParseFormat(name string) (format Format, known bool) {
	format = cmp.Or(synonyms[name], Format(name))
	return format, slices.Contains(strings.Split(FormatNames, ", "), string(format))
}

// FormatOf returns the format for the name of a file.
func FormatOf(path string) (Format, error) {
	name := strings.ToLower(filepath.Base(path))
	if Compressed(name) {
		name = strings.TrimSuffix(name, filepath.Ext(name))
	}
	if format, known := ParseFormat(strings.TrimPrefix(filepath.Ext(name), ".")); known {
		return format, nil
	}
	return "", fmt.Errorf("the name %s does not determine the format; set --format", filepath.Base(path))
}

// Compressed reports whether a name is that of a compressed file.
func Compressed(path string) bool {
	return slices.Contains([]string{".gz", ".zst", ".zstd"}, strings.ToLower(filepath.Ext(path)))
}

func (f Format) isText() bool { return f == JSONLines || f == Points || f == CSV }

var signatures = map[string]Format{"PAR1": Parquet, npyMagic: NPY, arrowMagic: Arrow, "\xff\xff\xff\xff": Arrow, "PK\x03\x04": NPZ}

// checkSignature compares the first bytes of a file with those of its format, if that has any.
func checkSignature(format Format, head []byte) error {
	var err error
	for signature, of := range signatures {
		if of != format {
			continue
		}
		if bytes.HasPrefix(head, []byte(signature)) {
			return nil
		}
		err = fmt.Errorf("it is not in the format %s: the first bytes are wrong; set --format", format)
	}
	return err
}

// conversions are the remedies for formats that cannot be read, by their first bytes.
var conversions = map[string]string{
	"\x89HDF":                 `it is HDF5; convert it with numpy.save("train.npy", h5py.File(FILE)["train"])`,
	"\x80\x04\x95":            "it is a Python pickle; save its content with numpy.save or DataFrame.to_parquet",
	"\x80\x05\x95":            "it is a Python pickle; save its content with numpy.save or DataFrame.to_parquet",
	"\xd0\xcf\x11\xe0":        "it is an Excel workbook; save the sheet as CSV",
	"BZh":                     "it is compressed with bzip2; pipe it through bzcat, and load -",
	"\xfd7zXZ":                "it is compressed with xz; pipe it through xzcat, and load -",
	"version https://git-lfs": "it is a Git LFS pointer; run git lfs pull",
}

// detect returns the format of content that is not compressed.
func detect(r io.ReaderAt, size int64) (Format, error) {
	head := make([]byte, min(size, 4096))
	if err := readAt(r, head, 0); err != nil {
		return "", err
	}
	for signature, format := range signatures {
		if bytes.HasPrefix(head, []byte(signature)) {
			return format, nil
		}
	}
	if format, err := detectMatrix(r, size, head); format != "" || err != nil {
		return format, err
	}
	for signature, remedy := range conversions {
		if bytes.HasPrefix(head, []byte(signature)) {
			return "", errors.New(remedy)
		}
	}
	text, _ := io.ReadAll(decodeUnicode(bufio.NewReader(bytes.NewReader(head)))) // it may end within a character
	text = bytes.TrimSpace(text)
	switch {
	case wordCounts.Match(head) && bytes.ContainsFunc(head, isControl):
		return "", errors.New("it is in the binary format of word2vec; write it as text with save_word2vec_format of gensim")
	case bytes.IndexByte(text, 0) >= 0:
		return "", fmt.Errorf("neither its name nor its content determines the format; set --format to one of %s, or convert it to one", FormatNames)
	case len(text) == 0 || text[0] == '{' || text[0] == '[':
		return JSONLines, nil
	}
	return CSV, nil
}

func isControl(r rune) bool { return r < ' ' && r != '\t' && !isLineBreak(r) }
