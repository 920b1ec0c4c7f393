// Command suites reads tests/e2e/suites.yaml, the list of the end-to-end suites. Run it from the root of the
// repository.
//
//	suites names           print the names of the suites of SUITE=all, one on a line
//	suites select A,B FROM print these suites, or "all", beginning with FROM unless it is empty
//	suites pattern NAME    print the pattern of `go test -run` for the tests of a suite
//	suites check           fail if a test is in no suite, or if the list names a test that does not exist
package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/qdrant-shepherd/shepherd/tools/suites/suitefile"
)

func main() {
	out, err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "suites:", err)
		os.Exit(2)
	}
	fmt.Print(out)
}

func run(args []string) (string, error) {
	file, err := suitefile.Read(".")
	if err != nil {
		return "", err
	}
	switch {
	case len(args) == 1 && args[0] == "names":
		return strings.Join(file.Names(), "\n") + "\n", nil
	case len(args) == 3 && args[0] == "select":
		names, err := file.Select(strings.Split(args[1], ","), args[2])
		return strings.Join(names, "\n") + "\n", err
	case len(args) == 2 && args[0] == "pattern":
		suite, err := file.Suite(args[1])
		if err != nil {
			return "", err
		}
		return suite.Pattern() + "\n", nil
	case len(args) == 1 && args[0] == "check":
		tests, err := suitefile.Tests(".")
		if err != nil {
			return "", err
		}
		return "", file.Check(tests)
	}
	return "", fmt.Errorf("usage: suites names | suites select A,B FROM | suites pattern NAME | suites check")
}
