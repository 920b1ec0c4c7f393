{{- include "qdrant.values" . -}}
{{- if .Values.recovery.deleteClaims }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.guard.claims.name" .) "namespaced" false) | nindent 2 }}
spec:
  policyName: {{ include "qdrant.guard.claims.name" . | quote }}
  validationActions: [Deny]
  paramRef:
    name: {{ include "qdrant.shepherd.name" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
    # Deny would hold for everybody, so that a namespace could not be deleted. Without the ConfigMap, tend has no request.
    parameterNotFoundAction: Allow
{{- end }}
