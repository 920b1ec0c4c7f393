{{- include "qdrant.values" . -}}
{{- with .Values.gateway.httpRoute }}
{{- if .enabled }}
{{- include "qdrant.route" (dict "root" $ "kind" "HTTPRoute" "route" . "port" 6333) }}
{{- end }}
{{- end }}
