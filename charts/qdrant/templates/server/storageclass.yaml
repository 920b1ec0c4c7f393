{{- include "qdrant.values" . -}}
{{- $classes := list .Values.storageClass }}
{{- with include "qdrant.storageClass.scratch" . }}
{{- /* Without the annotations, one of which could make it the default class. */}}
{{- $classes = append $classes (merge (dict "name" . "reclaimPolicy" "Delete" "annotations" dict) (omit $.Values.storageClass "annotations")) }}
{{- end }}
{{- range $classes }}
{{- if and .create (not (include "qdrant.storageClass.foreign" (dict "root" $ "name" .name))) }}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  # Kept when the release is uninstalled, because the volumes still refer to it.
  {{- include "qdrant.metadata" (dict "root" $ "name" .name "namespaced" false "annotations" (merge (dict "helm.sh/resource-policy" "keep") .annotations)) | nindent 2 }}
provisioner: {{ .provisioner | quote }}
{{- with .parameters }}
parameters:
  {{- toYaml . | nindent 2 }}
{{- end }}
reclaimPolicy: {{ .reclaimPolicy }}
volumeBindingMode: {{ .volumeBindingMode }}
allowVolumeExpansion: {{ $.Values.storageClass.allowVolumeExpansion }}
{{- with .mountOptions }}
mountOptions:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}
