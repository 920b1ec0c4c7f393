// Command listimages prints the images that scripts/images.sh pulls for the suites in its arguments. Run it from the
// root of the repository.
package main

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/needs"
	"github.com/qdrant-shepherd/shepherd/tools/suites/suitefile"
)

func main() {
	list, err := imagesOf(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "listing the images of the tests:", err)
		os.Exit(2)
	}
	slices.Sort(list)
	fmt.Println(strings.Join(slices.Compact(list), "\n"))
}

func imagesOf(names []string) ([]string, error) {
	file, err := suitefile.Read(".")
	if err != nil {
		return nil, err
	}
	if at := slices.Index(names, "all"); at >= 0 {
		names = slices.Replace(names, at, at+1, file.Names()...)
	}
	list := []string{images.Node(), images.Qdrant()}
	for _, name := range names {
		suite, err := file.Suite(name)
		if err != nil {
			return nil, err
		}
		for _, need := range suite.Needs {
			if image, found := needs.Images[need]; found {
				list = append(list, image)
			}
		}
	}
	return list, nil
}
