{{- include "qdrant.values" . -}}
{{- with .Values.storageClass }}
{{- if and .create (not (include "qdrant.storageClass.foreign" $)) }}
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
allowVolumeExpansion: {{ .allowVolumeExpansion }}
{{- with .mountOptions }}
mountOptions:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}
