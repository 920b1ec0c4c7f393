// Package suitefile reads tests/e2e/suites.yaml, which lists the end-to-end tests of each suite, and the permissions
// of the chart's service accounts that each suite must use.
package suitefile

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Path is the path of the file from the root of the repository.
const Path = "tests/e2e/suites.yaml"

// Suite is a set of tests that run together.
type Suite struct {
	Name    string `yaml:"name"`
	Subject string `yaml:"subject"`
	// Minutes is how long an ordinary run has taken on two cores, or 0 if that is not measured.
	Minutes int `yaml:"minutes"`
	// Tests are names of test functions.
	Tests []string `yaml:"tests"`
	// OnRequest keeps the suite out of the list of names.
	OnRequest bool `yaml:"onRequest"`
	// BreaksNodes is true if the tests stop or cut off nodes or the control plane, so that the next suite needs a new cluster.
	BreaksNodes bool `yaml:"breaksNodes"`
	// DefaultPeriods is true if the tests need pods that stop as slowly as those of users.
	DefaultPeriods bool `yaml:"defaultPeriods"`
	// Needs names what the tests need beyond kind, Qdrant and shepherd; see tests/internal/needs.
	Needs []string `yaml:"needs"`
	// Uses lists permissions, as "account: verb group/resource". The suite fails unless each of them was used.
	Uses []string `yaml:"uses"`
}

// File is the whole list.
type File struct {
	Suites []Suite `yaml:"suites"`
	// Rarely lists permissions that no run can be made to use, with the reason.
	Rarely map[string]string `yaml:"rarely"`
}

// Read reads the file from the root of the repository. Unknown keys are an error.
func Read(root string) (File, error) {
	text, err := os.ReadFile(filepath.Join(root, Path))
	if err != nil {
		return File{}, fmt.Errorf("reading the list of suites: %w", err)
	}
	return parse(text)
}

func parse(text []byte) (File, error) {
	var file File
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(&file); err != nil {
		return File{}, fmt.Errorf("reading the list of suites: %w", err)
	}
	return file, nil
}

// Names returns the names of the suites of SUITE=all, in the order of the file.
func (f File) Names() []string { return f.names(false) }

func (f File) names(onRequest bool) []string {
	var names []string
	for _, suite := range f.Suites {
		if onRequest || !suite.OnRequest {
			names = append(names, suite.Name)
		}
	}
	return names
}

// Select returns the suites to run: the asked ones, with "all" replaced by Names, beginning with from unless that is empty.
func (f File) Select(asked []string, from string) ([]string, error) {
	var names []string
	for _, name := range asked {
		if name == "all" {
			names = append(names, f.Names()...)
			continue
		}
		if _, err := f.Suite(name); err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	if from == "" {
		return names, nil
	}
	at := slices.Index(names, from)
	if at < 0 {
		return nil, fmt.Errorf("cannot continue from suite %q; set FROM to one of SUITE: %s", from, strings.Join(names, ", "))
	}
	return names[at:], nil
}

// Suite returns the suite with the given name.
func (f File) Suite(name string) (Suite, error) {
	for _, suite := range f.Suites {
		if suite.Name == name {
			return suite, nil
		}
	}
	return Suite{}, fmt.Errorf("there is no suite %q; there are: %s", name, strings.Join(f.names(true), ", "))
}

// Pattern returns the pattern of `go test -run` for exactly the tests of the suite.
func (s Suite) Pattern() string {
	return "^(" + strings.Join(s.Tests, "|") + ")$"
}

// Uses returns the permissions of all suites and the rare ones, sorted and without duplicates.
func (f File) Uses() []string {
	var uses []string
	for _, suite := range f.Suites {
		uses = append(uses, suite.Uses...)
	}
	for use := range f.Rarely {
		uses = append(uses, use)
	}
	slices.Sort(uses)
	return slices.Compact(uses)
}

// Expected returns the permissions that a run must use: those of its suite; those of all suites if it names no suite
// and runs every test; and none if it runs only some tests. run and skip are the patterns of `go test`. "all" is not
// a suite, but tests of any suite.
func (f File) Expected(suite, run, skip string) ([]string, error) {
	if suite == "" || suite == "all" {
		var uses []string
		if (run == "" || run == ".") && skip == "" {
			for _, s := range f.Suites {
				uses = append(uses, s.Uses...)
			}
		}
		return uses, nil
	}
	s, err := f.Suite(suite)
	if err != nil || run != s.Pattern() || skip != "" {
		return nil, err
	}
	return s.Uses, nil
}

// Check compares the list with the existing test functions. Each test must be in exactly one suite, each suite must
// have a test, and the list must not name a test that does not exist.
func (f File) Check(tests []string) error {
	var wrong []error
	suiteOf := map[string]string{}
	named := map[string]bool{}
	for _, suite := range f.Suites {
		if suite.Name == "" || suite.Subject == "" || len(suite.Tests) == 0 {
			wrong = append(wrong, fmt.Errorf("suite %q must have a name, a subject and a test", suite.Name))
		}
		if named[suite.Name] {
			wrong = append(wrong, fmt.Errorf("suite %q exists twice", suite.Name))
		}
		named[suite.Name] = true
		for _, test := range suite.Tests {
			if other, twice := suiteOf[test]; twice {
				wrong = append(wrong, fmt.Errorf("%s is in two suites: %s and %s", test, other, suite.Name))
			}
			suiteOf[test] = suite.Name
			if !slices.Contains(tests, test) {
				wrong = append(wrong, fmt.Errorf("suite %s names %s, which does not exist", suite.Name, test))
			}
		}
	}
	for _, test := range tests {
		if suiteOf[test] == "" {
			wrong = append(wrong, fmt.Errorf("%s is in no suite; add it to %s", test, Path))
		}
	}
	if len(tests) == 0 {
		wrong = append(wrong, errors.New("there are no tests to compare the list of suites with"))
	}
	return errors.Join(wrong...)
}

// A test function as gofmt writes it; build tags are no matter here.
var function = regexp.MustCompile(`(?m)^func (Test[A-Z0-9_]\w*)\(\w+ \*testing\.T\)`)

// Tests returns the test functions in the directory of the suites.
func Tests(root string) ([]string, error) {
	folder := filepath.Join(root, filepath.Dir(Path))
	files, err := fs.Glob(os.DirFS(folder), "*_test.go")
	if err != nil {
		return nil, fmt.Errorf("looking for tests: %w", err)
	}
	var tests []string
	for _, file := range files {
		text, err := os.ReadFile(filepath.Join(folder, file))
		if err != nil {
			return nil, fmt.Errorf("looking for tests: %w", err)
		}
		for _, found := range function.FindAllSubmatch(text, -1) {
			tests = append(tests, string(found[1]))
		}
	}
	slices.Sort(tests)
	return tests, nil
}
