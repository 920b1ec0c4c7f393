{{- include "qdrant.values" . -}}
{{- if and (include "qdrant.keys.needed" .) .Values.networkPolicy.enabled }}
# The job only calls the API server. In a namespace that denies everything else by default, it needs this policy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.keys.name" .) "annotations" (include "qdrant.keys.hook" -10 | fromYaml)) | nindent 2 }}
spec:
  {{- include "qdrant.helper.policy" (dict "root" . "labels" "qdrant.keys.labels") | nindent 2 }}
{{- end }}
