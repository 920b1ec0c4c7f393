// Package audit ships, bounds and searches the audit log that a server writes to its volume.
package audit

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

// positionFile is in the directory of the log. The server deletes only files whose names begin with "audit".
const positionFile = "shepherd-position.v1.json"

// position is how far the log has been shipped.
type position struct {
	Files map[string]offset `json:"files"`
	// Dropped counts the bytes that were deleted before they were shipped.
	Dropped int64 `json:"dropped"`
}

type offset struct {
	Shipped int64 `json:"shipped"`
	Size    int64 `json:"size"`
}

// readPosition returns the beginning of the log if the file is missing or damaged: lines may repeat, but none is skipped.
func readPosition(directory string) (p position) {
	text, _ := os.ReadFile(filepath.Join(directory, positionFile))
	if json.Unmarshal(text, &p) != nil || p.Files == nil {
		return position{Files: map[string]offset{}}
	}
	return p
}

func (p position) write(directory string) error {
	text, _ := json.Marshal(p) // it has only texts and numbers
	path := filepath.Join(directory, positionFile)
	if old, _ := os.ReadFile(path); bytes.Equal(old, text) {
		return nil
	}
	if err := os.WriteFile(path+".new", text, 0o644); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// logFiles returns the files of the log, the one that the server writes last. Their names do not sort across a change of
// the rotation.
func logFiles(directory string) (files []fs.FileInfo, err error) {
	entries, err := os.ReadDir(directory)
	if errors.Is(err, fs.ErrNotExist) { // the server creates it
		return nil, nil
	}
	for _, entry := range entries {
		if info, gone := entry.Info(); gone == nil && strings.HasPrefix(entry.Name(), "audit.") && strings.HasSuffix(entry.Name(), ".log") {
			files = append(files, info)
		}
	}
	slices.SortStableFunc(files, func(a, b fs.FileInfo) int { return a.ModTime().Compare(b.ModTime()) })
	return files, err
}

// eachLine calls a function with the complete lines of a file after an offset, and returns the unfinished rest.
func eachLine(path string, from, to int64, each func(line []byte) error) (rest []byte, err error) {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) { // the server has rotated it away
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	for lines := bufio.NewReaderSize(io.NewSectionReader(file, from, to-from), 64<<10); ; {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return line, nil
		}
		if err == nil {
			err = each(line)
		}
		if err != nil {
			return nil, err
		}
	}
}

// Collectors measure the shipping from its files, so that they also show a shipper that does not run.
func Collectors(directory string) []prometheus.Collector {
	lag := func() (sum float64) {
		files, _ := logFiles(directory) // the shipper logs the error
		p := readPosition(directory)
		for _, file := range files {
			sum += float64(max(0, file.Size()-p.Files[file.Name()].Shipped))
		}
		return sum
	}
	return []prometheus.Collector{
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "shepherd_audit_lag_bytes", Help: "Bytes of the audit log that have yet to be shipped."}, lag),
		prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "shepherd_audit_dropped_bytes_total", Help: "Bytes of the audit log that were deleted before they were shipped."},
			func() float64 { return float64(readPosition(directory).Dropped) }),
	}
}
