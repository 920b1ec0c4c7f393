{{- include "qdrant.values" . -}}
{{- if .Values.guard.enabled }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.guard.revision.name" .) "namespaced" false "annotations" (dict "helm.sh/resource-policy" "keep")) | nindent 2 }}
spec:
  policyName: {{ include "qdrant.guard.revision.name" . | quote }}
  validationActions: [Deny]
  paramRef:
    name: {{ include "qdrant.fullname" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
    parameterNotFoundAction: Allow
{{- end }}
