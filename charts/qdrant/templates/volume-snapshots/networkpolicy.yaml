{{- include "qdrant.values" . -}}
{{- if and .Values.volumeSnapshots.enabled .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.volumeSnapshots.name" .)) | nindent 2 }}
spec:
  {{- include "qdrant.helper.policy" (dict "root" . "labels" "qdrant.volumeSnapshots.labels") | nindent 2 }}
    - to:
        - podSelector:
            matchLabels:
              {{- include "qdrant.selectorLabels" . | nindent 14 }}
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6337, protocol: TCP}
{{- end }}
