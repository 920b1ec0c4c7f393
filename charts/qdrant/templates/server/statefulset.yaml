{{- include "qdrant.values" . -}}
{{- include "qdrant.validate" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- $guarded := .Values.guard.enabled | ternary (dict "qdrant-shepherd.io/keep-revision" "true") dict }}
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.fullname" .) "annotations" $guarded) | nindent 2 }}
spec:
  {{- with include "qdrant.replicas" . }}
  replicas: {{ . }}
  {{- end }}
  serviceName: {{ include "qdrant.headless.name" . | quote }}
  # Start all pods at once: when all pods were lost, they need each other to become ready, in any order.
  podManagementPolicy: Parallel
  {{- if .Values.minReadySeconds }}
  minReadySeconds: {{ int .Values.minReadySeconds }}
  {{- end }}
  updateStrategy:
    type: {{ .Values.updateStrategy.type }}
    {{- if eq .Values.updateStrategy.type "RollingUpdate" }}
    {{- /* Without a partition, Kubernetes recreates a deleted pod of a low ordinal from the old revision. */}}
    rollingUpdate:
      partition: {{ .Values.updateStrategy.partition | default 0 | int }}
    {{- end }}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: {{ .Values.persistence.retentionPolicy.whenDeleted }}
    whenScaled: {{ .Values.persistence.retentionPolicy.whenScaled }}
  selector:
    matchLabels:
      {{- include "qdrant.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        # No chart version: an upgrade of the chart that does not change the pods must not restart them.
        {{- include "qdrant.selectorLabels" . | nindent 8 }}
        {{- with include "qdrant.podLabels" . | fromJson }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ print (include "qdrant.config" .) (include "qdrant.start" (dict "root" . "shepherd" .Values.shepherd.enabled)) | sha256sum }}
        {{- with .Values.auth.revision | toString }}
        checksum/auth-revision: {{ . | sha256sum }}
        {{- end }}
        {{- mergeOverwrite (include "qdrant.pod.annotations" . | fromYaml) (include "qdrant.podAnnotations" (dict "root" . "server" true) | fromJson) | toYaml | nindent 8 }}
    spec:
      {{- include "qdrant.pod" . | nindent 6 }}
  # The same names as in the official chart, so that its claims can be used.
  volumeClaimTemplates:
    {{- range include "qdrant.volumes" . | fromJsonArray }}
    {{- include "qdrant.claimTemplate" (dict "root" $ "name" .name "volume" .volume) | nindent 4 }}
    {{- end }}
