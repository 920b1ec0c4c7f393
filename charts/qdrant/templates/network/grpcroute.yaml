{{- include "qdrant.values" . -}}
{{- with .Values.gateway.grpcRoute }}
{{- if .enabled }}
{{- include "qdrant.route" (dict "root" $ "kind" "GRPCRoute" "route" . "port" 6334) }}
{{- end }}
{{- end }}
