{{- include "qdrant.values" . -}}
{{- if .Values.guard.enabled }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.guard.name" .) "namespaced" false) | nindent 2 }}
spec:
  policyName: {{ include "qdrant.guard.name" . | quote }}
  validationActions: [Deny]
  paramRef:
    name: {{ include "qdrant.shepherd.name" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
    parameterNotFoundAction: Allow
{{- end }}
