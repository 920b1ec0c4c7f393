{{- include "qdrant.values" . -}}
{{- if .Values.recovery.deleteClaims }}
{{- $tend := include "qdrant.shepherd.name" . }}
# Lets shepherd delete a claim only while the ConfigMap lists its UID. tend lists the claims of one pod, and only while its
# peer has left the cluster, all other peers work, and every shard has an Active copy on them. It removes the entry as soon
# as one of these ends. Deletions by people and by other controllers are not checked.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.guard.claims.name" .) "namespaced" false) | nindent 2 }}
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [persistentvolumeclaims]
        operations: [DELETE]
  matchConditions:
    - name: shepherd
      expression: "request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ $tend }}'"
  validations:
    - expression: "has(params.data) && 'deletable' in params.data && oldObject.metadata.uid in params.data['deletable'].split(' ')"
      reason: Forbidden
      message: >-
        shepherd may delete only the claims of a peer that is being replaced and has left the cluster, while all other
        peers work and have every shard
{{- end }}
