package commandline_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
)

func TestAFlagWithoutADescriptionIsGrouped(t *testing.T) {
	t.Parallel()
	root := commandline.Root("test", "Tests things", "v1")
	root.Flags().Bool("quiet", false, "")
	commandline.Of(root.Flags()).Group("Output", "quiet")

	assert.Regexp(t, `Output Flags:\n +--quiet`, root.UsageString())
}

func TestTheUsageDoesNotRedirectTheOutput(t *testing.T) {
	t.Parallel()
	root := commandline.Root("test", "Tests things", "v1")

	require.NoError(t, root.Usage())

	assert.Same(t, os.Stdout, root.OutOrStdout())
}
