package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strconv"

	"github.com/qdrant-shepherd/shepherd/tools/suites/suitefile"
)

var suitesTable = regexp.MustCompile(`(?m)^\| suite \|.*\n(\|.*\n)*`)

// writeSuites replaces the table of the end-to-end suites in a page, if there is such a page.
func writeSuites(root, page string, check bool) error {
	text, err := os.ReadFile(page)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	file, err := suitefile.Read(root)
	if err != nil {
		return err
	}
	table := []byte("| suite | subject | minutes |\n| --- | --- | --- |\n")
	for _, suite := range file.Suites {
		minutes := "-"
		if suite.Minutes > 0 {
			minutes = strconv.Itoa(suite.Minutes)
		}
		table = fmt.Appendf(table, "| `%s` | %s | %s |\n", suite.Name, suite.Subject, minutes)
	}
	return update(page, suitesTable.ReplaceAllLiteral(text, table), check)
}
