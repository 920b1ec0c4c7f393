{{- include "qdrant.values" . -}}
{{- if .Values.shepherd.enabled }}
# Permissions of `shepherd tend`: read and scale the StatefulSet, read its autoscaler, watch pods and claims, annotate
# claims, delete a pod that cannot recover, and create Events. RBAC cannot limit watches to a useful list of names, so
# tend sees all pods and claims in the namespace. It changes only those of this release.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.shepherd.name" .)) | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ include "qdrant.fullname" . | quote }}]
    verbs: [get]
  # To lower the number of pods for `shepherd scale`, once those that leave are drained.
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [{{ include "qdrant.fullname" . | quote }}]
    verbs: [get, update]
  {{- if .Values.autoscaling.enabled }}
  # To drain the pods that the autoscaler wants to remove.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    resourceNames: [{{ include "qdrant.fullname" . | quote }}]
    verbs: [get]
  {{- end }}
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- include "qdrant.shepherd.ordinalNames" (dict "root" . "prefix" "") | nindent 6 }}
    verbs: [delete]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "qdrant.shepherd.ordinalNames" (dict "root" . "prefix" "qdrant-storage-") | nindent 6 }}
    verbs: [get, patch]
  {{- if include "qdrant.evictsProxies" . }}
  # To evict a proxy on a dead node. The names of the proxies are random, so an admission policy confines this to them.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  {{- end }}
  {{- if .Values.persistence.growth.enabled }}
  # To grow the claims.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "qdrant.shepherd.claimNames" . | nindent 6 }}
    verbs: [patch]
  {{- end }}
  {{- if .Values.recovery.deleteClaims }}
  # To replace a peer. The guard checks each deletion.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "qdrant.shepherd.claimNames" . | nindent 6 }}
    verbs: [delete]
  {{- end }}
  # Of a Role, this is its own namespace alone.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # The leader Lease.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ include "qdrant.shepherd.name" . | quote }}]
    verbs: [get, update]
  # Argo CD does not apply Leases, so tend creates those that are missing. RBAC cannot limit this verb by name.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  # The stop permit, which a repair holds while it begins.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ include "qdrant.shepherd.permit.name" . | quote }}]
    verbs: [get, update]
  # The state for the admission policy, and the entries that people set.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "qdrant.shepherd.name" . | quote }}]
    verbs: [get, update]
  {{- if .Values.backup.enabled }}
  # The Lease and the reports of the Jobs for backups.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ include "qdrant.backup.name" . | quote }}]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "qdrant.backup.name" . | quote }}]
    verbs: [get]
  {{- end }}
  {{- if .Values.volumeSnapshots.enabled }}
  # The sets of volume snapshots, and the Lease and the reports of their Job.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ include "qdrant.volumeSnapshots.name" . | quote }}]
    verbs: [get]
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots]
    verbs: [list]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "qdrant.volumeSnapshots.name" . | quote }}]
    verbs: [get]
  {{- end }}
  {{- if eq .Values.tls.mode "strict" }}
  # The authorities for clients.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "qdrant.tls.trustName" . | quote }}]
    verbs: [get, update]
  {{- end }}
  {{- if include "qdrant.tls.live" . }}
  # The certificate of the issuer, and the copy that the pods mount.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ include "qdrant.tls.sourceName" . | quote }}]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ include "qdrant.tls.secretName" . | quote }}]
    verbs: [get, update]
  {{- end }}
  {{- if include "qdrant.tls.own" . }}
  # The authority and the certificate of the servers, to renew them.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ include "qdrant.tls.authorityName" . | quote }}, {{ include "qdrant.tls.secretName" . | quote }}]
    verbs: [get, update]
  {{- end }}
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
{{- end }}
