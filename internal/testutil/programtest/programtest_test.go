package programtest

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAProgramRunsWhileOtherTestsStartTheirs(t *testing.T) {
	t.Parallel()
	for test := range 8 {
		t.Run(strconv.Itoa(test), func(t *testing.T) {
			t.Parallel()
			directory := t.TempDir()
			for round := range 100 {
				path := filepath.Join(directory, strconv.Itoa(round))
				Write(t, path, fmt.Appendf(nil, "#!/bin/sh\necho %d\n", round))
				out, err := exec.CommandContext(t.Context(), path).Output()
				require.NoError(t, err)
				require.Equal(t, fmt.Sprintln(round), string(out))
			}
		})
	}
}
