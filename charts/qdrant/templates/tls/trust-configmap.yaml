{{- include "qdrant.values" . -}}
{{- if and (eq .Values.tls.mode "strict") .Values.shepherd.enabled }}
# tend writes the authorities that clients should trust to the entry ca.crt.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.tls.trustName" .)) | nindent 2 }}
{{- end }}
