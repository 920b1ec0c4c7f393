{{- include "qdrant.values" . -}}
{{- with include "qdrant.volumeSnapshotClass.created" . }}
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  # Kept when the release is uninstalled, because the snapshots still refer to it.
  {{- include "qdrant.metadata" (dict "root" $ "name" . "namespaced" false "annotations" (dict "helm.sh/resource-policy" "keep")) | nindent 2 }}
driver: {{ $.Values.storageClass.provisioner | quote }}
deletionPolicy: Delete
{{- end }}
