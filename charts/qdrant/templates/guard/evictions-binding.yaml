{{- include "qdrant.values" . -}}
{{- if include "qdrant.evictsProxies" . }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.guard.evictions.name" .) "namespaced" false) | nindent 2 }}
spec:
  policyName: {{ include "qdrant.guard.evictions.name" . | quote }}
  validationActions: [Deny]
{{- end }}
