{{- include "qdrant.values" . -}}
{{- if .Values.guard.enabled }}
# This policy refuses nothing. When the last bound policy with a ConfigMap as parameter is deleted, the API server stops
# watching ConfigMaps for good and evaluates later policies with stale parameters (observed with Kubernetes 1.36).
# Therefore this policy and its binding are kept when the release is uninstalled.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.guard.keeper.name" .) "namespaced" false "annotations" (dict "helm.sh/resource-policy" "keep")) | nindent 2 }}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [statefulsets/scale]
        resourceNames: [{{ include "qdrant.fullname" . | quote }}]
        operations: [UPDATE]
  validations:
    - expression: "true"
{{- end }}
