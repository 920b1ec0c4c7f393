{{- include "qdrant.values" . -}}
{{- if .Values.shepherd.enabled }}
# State that tend publishes (minReplicas, drainable, deletable, whole, reason, made, unattended, comparisons.v1), and entries that people
# set: `acceptLoss` and `acceptOverwrite` list shards, `scale` and `replace` are requests of these commands, `skips.v1` has
# the decisions of `skip-entry`, and `guard: "off"` allows any scale-down. The manifest has no entries, so that an upgrade
# does not change them.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.shepherd.name" .)) | nindent 2 }}
{{- end }}
