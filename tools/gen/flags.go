package main

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

const flagHeader = "\n| flag | default | meaning |\n| --- | --- | --- |\n"

var (
	flagRow   = regexp.MustCompile("\\| `(?:-\\w, )?(--[\\w-]+).*\n")
	flagTable = regexp.MustCompile(regexp.QuoteMeta(flagHeader) + "(?:" + flagRow.String() + ")+")
)

// shareFlags moves the flags that several commands of a reference have in common into one table at its end.
// If a flag differs between commands, only its most frequent row moves, so each name in that table has one meaning.
func shareFlags(reference string) string {
	count, shared := map[string]int{}, map[string]string{}
	for _, match := range flagRow.FindAllStringSubmatch(reference, -1) {
		row, name := match[0], match[1]
		count[row]++
		if count[row] > max(1, count[shared[name]]) {
			shared[name] = row
		}
	}
	if len(shared) == 0 {
		return reference
	}
	reference = flagTable.ReplaceAllStringFunc(reference, func(table string) (text string) {
		var own, names []string
		for _, match := range flagRow.FindAllStringSubmatch(table, -1) {
			if row, name := match[0], match[1]; shared[name] == row {
				names = append(names, "`"+name+"`")
			} else {
				own = append(own, row)
			}
		}
		if len(own) > 0 {
			text = flagHeader + strings.Join(own, "")
		}
		if len(names) > 0 {
			text += "\n[Shared flags](#shared-flags): " + strings.Join(names, ", ") + ".\n"
		}
		return text
	})
	return reference + "\n## Shared flags\n" + flagHeader + strings.Join(slices.Sorted(maps.Values(shared)), "")
}
