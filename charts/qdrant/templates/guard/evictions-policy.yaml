{{- include "qdrant.values" . -}}
{{- if include "qdrant.evictsProxies" . }}
{{- /* A Deployment's pod is NAME-HASH-RANDOM, of which all before RANDOM is cut to 58 characters. Both parts have no vowels. */}}
{{- $prefix := printf "%s-" (include "qdrant.proxy.name" .) | trunc 58 }}
{{- $random := "[bcdfghjklmnpqrstvwxz2456789]" }}
# Lets shepherd evict only the proxies of this release. Evictions by people and by other controllers are not checked.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.guard.evictions.name" .) "namespaced" false) | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [pods/eviction]
        operations: [CREATE]
  matchConditions:
    - name: shepherd
      expression: "request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ include "qdrant.shepherd.name" . }}'"
  validations:
    - expression: "request.name.matches('^{{ $prefix }}{{ $random }}{0,10}-?{{ $random }}{5}$')"
      reason: Forbidden
      message: shepherd may evict only the proxies of its release
    - expression: "!has(object.deleteOptions) || !has(object.deleteOptions.gracePeriodSeconds)"
      reason: Forbidden
      message: shepherd may not shorten the grace period of a proxy
{{- end }}
