{{- define "qdrant.validate.storage" -}}
{{- $v := .Values -}}
{{- $wrong := list -}}
{{- $fullname := include "qdrant.fullname" . -}}
{{- /* The configuration would name a directory that no pod has. */ -}}
{{- with include "qdrant.auditClaim" . -}}
{{- $has := eq . "true" -}}
{{- if ne $has $v.persistence.audit.enabled -}}
{{- $wrong = append $wrong (printf "persistence.audit.enabled: the StatefulSet was created %s a claim for the audit log, and Kubernetes does not allow to change that; set persistence.audit.enabled=%s, or delete the StatefulSet without its pods first: kubectl -n %s delete statefulset %s --cascade=orphan" (ternary "with" "without" $has) . $.Release.Namespace $fullname) -}}
{{- end -}}
{{- end -}}

{{- range $name := list "data" "snapshots" "audit" -}}
{{- $modes := (get $v.persistence $name).accessModes -}}
{{- if or (not $modes) (and (has "ReadWriteOncePod" $modes) (gt (len $modes) 1)) -}}
{{- $wrong = append $wrong (printf "persistence.%s.accessModes: a claim needs an access mode, and ReadWriteOncePod excludes others; set it to [ReadWriteOnce]" $name) -}}
{{- end -}}
{{- end -}}
{{- if $v.storageClass.create -}}
{{- with include "qdrant.storageClass.live" . -}}
{{- if ne . (dict "provisioner" $v.storageClass.provisioner "parameters" $v.storageClass.parameters "reclaimPolicy" $v.storageClass.reclaimPolicy "volumeBindingMode" $v.storageClass.volumeBindingMode | toJson) -}}
{{- $wrong = append $wrong (printf "storageClass.name: the StorageClass %s exists with another provisioner, parameters or policy (%s), and Kubernetes does not allow to change them; set storageClass.name to another name, or storageClass.create=false to use it as it is" $v.storageClass.name .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if eq $v.persistence.retentionPolicy.whenScaled "Delete" -}}
{{- $wrong = append $wrong "persistence.retentionPolicy.whenScaled: Delete can erase the only copy of data on a peer that leaves; set it to Retain, and delete claims by hand after their peer is gone" -}}
{{- end -}}

{{- if and $v.volumeSnapshots.enabled (not $v.shepherd.enabled) -}}
{{- $wrong = append $wrong "volumeSnapshots.enabled: shepherd takes and restores the volume snapshots; set shepherd.enabled=true" -}}
{{- end -}}

{{- if $v.backup.enabled -}}
{{- $part := include "qdrant.amount" $v.backup.partSize | float64 -}}
{{- $port := include "qdrant.backup.port" . | int -}}
{{- if not $v.shepherd.enabled -}}
{{- $wrong = append $wrong "backup.enabled: shepherd takes and watches the backups; set shepherd.enabled" -}}
{{- end -}}
{{- if not $v.backup.store.bucket -}}
{{- $wrong = append $wrong "backup.store.bucket: backups need a bucket; set it to the name of one that exists" -}}
{{- end -}}
{{- if or (lt $port 1) (gt $port 65535) -}}
{{- $wrong = append $wrong "backup.store.endpoint: it has no valid port; set one from 1 to 65535" -}}
{{- end -}}
{{- if and $v.backup.encryption.enabled (not $v.backup.encryption.recipients) (not $v.backup.suspend) -}}
{{- $wrong = append $wrong "backup.encryption.recipients: nobody could read the backups; add the public key that age-keygen prints, or set backup.encryption.enabled=false" -}}
{{- end -}}
{{- if or (lt $part 5242880.0) (gt $part 5368709120.0) -}}
{{- $wrong = append $wrong "backup.partSize: S3 refuses such parts; set it to a size from 5Mi to 5Gi" -}}
{{- end -}}
{{- if and $v.backup.store.pathStyle $v.backup.store.virtualHostedStyle -}}
{{- $wrong = append $wrong "backup.store.virtualHostedStyle: conflicts with backup.store.pathStyle; set only one of them" -}}
{{- end -}}
{{- $store := $v.backup.store -}}
{{- $azure := eq $store.provider "azure" -}}
{{- if and $azure (not $store.account) -}}
{{- $wrong = append $wrong "backup.store.account: Azure needs the storage account of the container; set it to its name" -}}
{{- end -}}
{{- if and $store.account (not $azure) -}}
{{- $wrong = append $wrong "backup.store.provider: only Azure has storage accounts; set it to azure, or remove backup.store.account" -}}
{{- end -}}
{{- if and $azure (gt (include "qdrant.backup.partMiB" . | int) 4000) -}}
{{- $wrong = append $wrong "backup.partSize: Azure refuses parts above 4000Mi; set it lower, and persistence.data.size to at most 25Ti" -}}
{{- end -}}
{{- if and (eq $store.provider "gcs") (not $store.cloudIdentity) -}}
{{- $wrong = append $wrong "backup.store.cloudIdentity: the provider gcs takes no key; set it to true, or use an HMAC key with the provider s3" -}}
{{- end -}}
{{- if and (ne $store.provider "s3") $store.cloudIdentity (hasPrefix "http:" (toString $store.endpoint)) -}}
{{- $wrong = append $wrong "backup.store.endpoint: the token of a workload identity needs TLS; set a URL with https" -}}
{{- end -}}
{{- if and (ne $store.provider "s3") $store.kmsKeyId -}}
{{- $wrong = append $wrong "backup.store.kmsKeyId: only S3 takes it; set it to null, and make the key the default of the bucket or storage account" -}}
{{- end -}}
{{- if and $v.backup.verify.enabled (not $v.backup.sharedSecret) (eq ($v.backup.verify.namespace | default .Release.Namespace) .Release.Namespace) -}}
{{- $wrong = append $wrong "backup.verify.namespace: with an identity in its namespace, the release could read all old backups; set it to another namespace" -}}
{{- end -}}
{{- end -}}

{{- if include "qdrant.backup.log" . -}}
{{- if not $v.backup.incremental.enabled -}}
{{- $wrong = append $wrong "backup.incremental.enabled: the log continues incremental backups; set it to true, or backup.incremental.log=false" -}}
{{- end -}}
{{- if not (include "qdrant.auth.secretName" .) -}}
{{- $wrong = append $wrong "backup.incremental.log: the sidecars serve the WAL only to holders of the API key; set auth.existingSecret or auth.generate" -}}
{{- end -}}
{{- if $v.backup.window -}}
{{- $wrong = append $wrong "backup.window: with backup.incremental.log, backups run all day; set it to null" -}}
{{- end -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end }}
