{{/*
spec.replicas of the StatefulSet, or nothing.

Without autoscaling, this is `replicas`. With an autoscaler, or if `replicas` is null, the number belongs to somebody else,
and an upgrade must not change it. It is not enough to leave the field out: if the last manifest had it, Helm removes it,
and the API server sets it to 1. Therefore the live number is rendered.

The lookup reads the list of StatefulSets instead of one object. A cluster returns a list even if it is empty, which
distinguishes a new release (no StatefulSet yet: use qdrant.replicas.first) from `helm template`, which has no access to
a cluster (leave the field out, for GitOps tools). If the StatefulSet was deleted without its pods, to be created again,
the number comes from the status of the autoscaler.
*/}}
{{- define "qdrant.replicas" -}}
{{- $given := not (kindIs "invalid" .Values.replicas) }}
{{- $autoscaled := or .Values.autoscaling.enabled .Values.autoscaling.external }}
{{- if and $given (or (not $autoscaled) (eq (int .Values.replicas) 0)) }}
{{- int .Values.replicas }}
{{- else }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}
{{- if $live }}
{{- $count := include "qdrant.replicas.first" . | int }}
{{- $found := false }}
{{- range $live.items }}
{{- if eq .metadata.name (include "qdrant.fullname" $) }}
{{- $found = true }}
{{- /* At 0 the chart's autoscaler is inactive, so only `replicas` can scale the release up again. */}}
{{- if or (not $given) (gt (int .spec.replicas) 0) }}
{{- $count = int .spec.replicas }}
{{- end }}
{{- end }}
{{- end }}
{{- if not $found }}
{{- range (lookup "autoscaling/v2" "HorizontalPodAutoscaler" .Release.Namespace "").items }}
{{- if eq .metadata.name (include "qdrant.fullname" $) }}
{{- $count = dig "status" "currentReplicas" 0 . | int | default $count }}
{{- end }}
{{- end }}
{{- end }}
{{- $count }}
{{- end }}
{{- end }}
{{- end }}

{{/* The number of pods of a new release: `replicas`, within the bounds of the autoscaler. */}}
{{- define "qdrant.replicas.first" -}}
{{- $replicas := kindIs "invalid" .Values.replicas | ternary 3 .Values.replicas | int }}
{{- with .Values.autoscaling }}
{{- if .enabled }}
{{- $replicas = max (int .minReplicas) (min (int .maxReplicas) $replicas) }}
{{- end }}
{{- end }}
{{- $replicas }}
{{- end }}

{{/* The smallest number of peers that the values allow. 0 if the release is scaled to 0. */}}
{{- define "qdrant.peers" -}}
{{- if and (not (kindIs "invalid" .Values.replicas)) (eq (int .Values.replicas) 0) }}
{{- 0 }}
{{- else if .Values.autoscaling.enabled }}
{{- int .Values.autoscaling.minReplicas }}
{{- else }}
{{- include "qdrant.replicas.first" . }}
{{- end }}
{{- end }}

{{/* Not empty unless the release is a lone server. One at 0 replicas keeps its template, so that it starts as it was. */}}
{{- define "qdrant.mayHavePeers" -}}
{{- $grows := and .Values.autoscaling.enabled (gt (int .Values.autoscaling.maxReplicas) 1) -}}
{{- if and .Values.cluster.enabled (or $grows (ne (include "qdrant.peers" . | int) 1)) }}true{{ end -}}
{{- end }}

{{/*
How many of n peers can be down while consensus still works. A majority of n must remain, so this is (n - 1) / 2,
rounded down: 1 and 2 peers tolerate no loss, 3 and 4 tolerate one, 5 and 6 tolerate two.
Usage: {{ include "qdrant.quorum.tolerated" 3 }}
*/}}
{{- define "qdrant.quorum.tolerated" -}}
{{ div (sub (max 1 (int .)) 1) 2 }}
{{- end }}

{{/* The number of pods that the StatefulSet in the cluster has. Empty if there is none, or no cluster to ask. */}}
{{- define "qdrant.replicas.live" -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
{{- if eq .metadata.name (include "qdrant.fullname" $) -}}{{ int .spec.replicas }}{{- end -}}
{{- end -}}
{{- end }}

{{/* Whether the release has an autoscaler in the cluster: "true", or empty. */}}
{{- define "qdrant.autoscaler.live" -}}
{{- range (lookup "autoscaling/v2" "HorizontalPodAutoscaler" .Release.Namespace "").items -}}
{{- if eq .metadata.name (include "qdrant.fullname" $) -}}true{{- end -}}
{{- end -}}
{{- end }}

{{/*
The CPU target of the HorizontalPodAutoscaler; empty if there is none. That of the production profile is above its request.
Over other resources it can be out of reach, since the autoscaler acts only from a tenth above it.
*/}}
{{- define "qdrant.autoscaling.cpuTarget" -}}
{{- with .Values.autoscaling.targetCPUUtilizationPercentage -}}
{{- $target := int . -}}
{{- $request := include "qdrant.millicores" ($.Values.resources.requests).cpu | int -}}
{{- $limit := include "qdrant.millicores" ($.Values.resources.limits).cpu | int -}}
{{- if and $limit (gt $target 100) -}}
{{- $reach := div (mul 100 $limit) ($request | default $limit) -}}
{{- if ge (mul 11 $target) (mul 10 $reach) }}{{ $target = div (mul 7 $reach) 10 | max 1 }}{{ end -}}
{{- end -}}
{{- $target -}}
{{- end -}}
{{- end }}

{{/* A quantity of CPU in thousandths; 0 if it is not set. */}}
{{- define "qdrant.millicores" -}}
{{- $text := toString . -}}
{{- trimSuffix "m" $text | float64 | mulf (hasSuffix "m" $text | ternary 1 1000) | int -}}
{{- end }}
