package command

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
)

var flagGroups = map[string][]string{
	"Connection": {
		"url", "api-key-file", "ca-file", "scheme", "domain", "statefulset", "namespace", "context", "kubeconfig",
		"release",
	},
	"Logging": {"log-level", "log-format"},
	"Object Store": {
		"provider", "bucket", "prefix", "endpoint", "region", "account", "credentials", "dual-stack", "path-style",
		"virtual-hosted-style", "kms-key", "store-ca", "store-patience", "incremental", "incremental-log",
	},
	"Encryption": {"encrypt", "recipients", "identity-file", "signing-key-file", "public-keys"},
}

// chartFlags tell a command how the release is set up. Only the chart has a reason to set them.
var chartFlags = []string{
	"alt-api-key-file", "authority-secret", "autoscaled", "backup-object", "control-port", "default-replication", "default-write-consistency",
	"delete-claims", "drop-surplus", "grow", "lease", "lost-node-after", "memory", "min-replication-factor", "partial-exit-code",
	"pod", "quotas", "read-nodes", "replace-lost-volumes", "replicas-limit", "resize-restart-after", "schedule",
	"search-replicas-above", "search-replicas-except", "search-replicas-memory", "snapshots-size", "spare-replicas-except",
	"spare-replicas-up-to",
	"state-configmap", "strategy", "tls-lifetime", "tls-names", "tls-renew-before", "tls-secret",
	"trust-configmap", "untouched", "volume-snapshot-object",
}

// describe completes the help of all commands below one.
func describe(parent *cobra.Command) {
	for _, cmd := range parent.Commands() {
		flags := commandline.Of(cmd.Flags())
		for title, names := range flagGroups {
			flags.Group(title, names...)
		}
		if text, forPeople := helpTexts[pathOf(cmd)]; forPeople {
			cmd.Long = strings.TrimSpace(text.long + "\n\n" + cmd.Long)
			cmd.Example = text.example
			flags.Hide(chartFlags...)
		}
		describe(cmd)
	}
}

func pathOf(cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath(), cmd.Root().CommandPath()+" ")
}
