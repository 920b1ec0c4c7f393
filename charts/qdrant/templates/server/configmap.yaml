{{- include "qdrant.values" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.fullname" .)) | nindent 2 }}
data:
  production.yaml: |
    {{- include "qdrant.config" . | nindent 4 }}
  # Both, because a container that restarts mounts the present content, also in a pod from before shepherd was turned on or
  # off.
  start.sh: |
    {{- include "qdrant.start" (dict "root" . "shepherd" false) | nindent 4 }}
  start-with-shepherd.sh: |
    {{- include "qdrant.start" (dict "root" . "shepherd" true) | nindent 4 }}
