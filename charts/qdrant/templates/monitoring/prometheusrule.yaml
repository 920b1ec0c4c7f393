{{- include "qdrant.values" . -}}
{{- with .Values.metrics.prometheusRule }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" (include "qdrant.fullname" $) "labels" .labels) | nindent 2 }}
spec:
  groups:
    {{- $measured := dict "shepherd.yaml" $.Values.shepherd.enabled "proxy.yaml" (include "qdrant.proxy.measured" $) "slo.yaml" (include "qdrant.slo.enabled" $) "standby.yaml" (include "qdrant.standby" $) }}
    {{- range $path, $_ := $.Files.Glob "alerts/*.yaml" }}
    {{- if dig (base $path) true $measured }}
    {{- with include "qdrant.alerts" (dict "root" $ "file" $path) | fromYamlArray }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- end }}
    {{- end }}
{{- end }}
{{- end }}
