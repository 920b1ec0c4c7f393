{{- include "qdrant.values" . -}}
{{- /*
An object that the hook Jobs need, and that the cluster lacks, is created before them as a hook. Helm deletes it after them, and then
creates it as part of the release. A hook would delete an object that exists, so there is none without a cluster to ask. The lookup
needs no further permission, because Helm reads each object of a release.
*/ -}}
{{- $hasJob := or (include "qdrant.keys.needed" .) (and .Release.IsUpgrade (include "qdrant.growth.needed" .)) }}
{{- if and $hasJob .Values.extraObjects (lookup "apps/v1" "StatefulSet" .Release.Namespace "") }}
{{- range include "qdrant.hook.needs" . | fromJsonArray }}
{{- $annotations := .metadata.annotations | default dict }}
{{- if not (or (hasKey $annotations "helm.sh/hook") (lookup .apiVersion .kind (.metadata.namespace | default $.Release.Namespace) .metadata.name)) }}
{{- /* With these marks, the next attempt adopts what a failed one has left. */}}
{{- $owner := dict "meta.helm.sh/release-name" $.Release.Name "meta.helm.sh/release-namespace" $.Release.Namespace }}
{{- $_ := set .metadata "annotations" (merge (include "qdrant.keys.hook" -20 | fromYaml) $owner $annotations) }}
{{- $_ := set .metadata "labels" (merge (dict "app.kubernetes.io/managed-by" "Helm") (.metadata.labels | default dict)) }}
---
{{ toYaml . }}
{{- end }}
{{- end }}
{{- end }}
