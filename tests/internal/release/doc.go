// Package release installs, upgrades, rolls back and uninstalls the chart with terratest's helm, and reaches its pods
// with terratest's k8s. Both import the AWS SDK, which takes minutes to compile, so the package needs the tag e2e.
// HELM selects another command than helm: helm4, or an absolute path.
//
// Helm does not wait for pods (no --wait): the tests decide what "ready" means, see Release.WaitReady. terratest
// would log every command with its output, and values may contain secrets. So it logs nothing, and this package logs
// each command in one line.
package release
