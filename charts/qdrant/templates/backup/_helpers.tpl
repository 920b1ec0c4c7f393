{{/*
Backups. The four Jobs have the same objects, so each template ranges over qdrant.backup.jobs.
*/}}

{{/* The name of the Lease, the ConfigMap and the Role of the Jobs. */}}
{{- define "qdrant.backup.name" -}}
{{ include "qdrant.fullname" . }}-backup
{{- end }}

{{/*
The start of the names of a Job's objects. The name of a CronJob has at most 52 characters, and a release cannot take a
shorter name without losing its claims.
*/}}
{{- define "qdrant.backup.namePrefix" -}}
{{- $name := include "qdrant.fullname" . -}}
{{- gt (len $name) 44 | ternary (printf "%s-%s" (trunc 37 $name) (sha256sum $name | trunc 6)) $name -}}
{{- end }}

{{/* Not empty if the sidecars serve the WAL to the backup Job. */}}
{{- define "qdrant.backup.log" -}}
{{- if and .Values.backup.enabled .Values.backup.incremental.log }}true{{ end -}}
{{- end }}

{{/* The enabled Jobs as a list. Each has its command, name, namespace, the labels of its pods, and its values. */}}
{{- define "qdrant.backup.jobs" -}}
{{- $jobs := list -}}
{{- $backup := .Values.backup -}}
{{- range $command, $values := dict "backup" $backup "prune" $backup.prune "verify" $backup.verify "restore" $backup.restore -}}
{{- if and $backup.enabled (dig "enabled" true $values) -}}
{{- $app := printf "%s-%s" (include "qdrant.name" $) $command -}}
{{- $jobs = append $jobs (dict
  "command" $command
  "name" (printf "%s-%s" (include "qdrant.backup.namePrefix" $) $command)
  "namespace" (get $values "namespace" | default $.Release.Namespace)
  "labels" (dict "app" $app "app.kubernetes.io/name" $app "app.kubernetes.io/instance" $.Release.Name)
  "values" (set (pick $values "schedule" "serviceAccountAnnotations") "existingSecret" ($backup.sharedSecret | default $values.existingSecret))) -}}
{{- end -}}
{{- end -}}
{{- toJson $jobs -}}
{{- end }}

{{/*
Variables of shepherd, without those that are null or empty.
Usage: {{ include "qdrant.backup.variables" (dict "BUCKET" "b") }}
*/}}
{{- define "qdrant.backup.variables" -}}
{{- $env := list -}}
{{- range $name, $value := . -}}
{{- if and (not (kindIs "invalid" $value)) (toString $value) -}}
{{- $env = append $env (printf "- {name: SHEPHERD_%s, value: %s}" $name (toString $value | quote)) -}}
{{- end -}}
{{- end -}}
{{- join "\n" $env -}}
{{- end }}

{{/* Where the backups are, for all Jobs and tend. */}}
{{- define "qdrant.backup.storeEnv" -}}
{{- $store := .Values.backup.store -}}
{{- include "qdrant.backup.variables" (dict
  "PROVIDER" (eq $store.provider "s3" | ternary "" $store.provider)
  "ACCOUNT" $store.account
  "BUCKET" $store.bucket
  "PREFIX" ($store.prefix | default (printf "%s/%s" .Release.Namespace (include "qdrant.fullname" .)))
  "ENDPOINT" $store.endpoint
  "REGION" $store.region
  "PATH_STYLE" $store.pathStyle
  "VIRTUAL_HOSTED_STYLE" ($store.virtualHostedStyle | ternary true "")
  "DUAL_STACK" ($store.dualStack | ternary "" false)
  "INCREMENTAL" (.Values.backup.incremental.enabled | ternary true "")
  "INCREMENTAL_LOG" (include "qdrant.backup.log" .)
  "TAKE_OVER" (join "," .Values.backup.takeOver)
  "STORE_CA" $store.ca
  "KMS_KEY" $store.kmsKeyId
  "CREDENTIALS" ($store.cloudIdentity | ternary "" "/qdrant/backup")
  "PUBLIC_KEYS" (join "," .Values.backup.publicKeys)
  "BACKUP_OBJECT" (include "qdrant.backup.name" .)) -}}
{{- end }}

{{/*
What one command needs besides. Durations are in seconds.
Usage: {{ include "qdrant.backup.env" (dict "root" $ "command" "tend") }}
*/}}
{{- define "qdrant.backup.env" -}}
{{- $b := .root.Values.backup -}}
{{- $snapshots := .root.Values.persistence.snapshots -}}
{{- $identity := $b.encryption.enabled | ternary "/qdrant/backup/identity" "" -}}
{{- /* Under a limit that is too low, only shards that need larger parts get them. */ -}}
{{- $fits := include "qdrant.backup.lowLimit" .root | empty -}}
{{- $rpo := include "qdrant.seconds" $b.rpo -}}
{{- $all := dict
  "tend" (dict
    "RPO" $rpo
    "RTO" (include "qdrant.seconds" $b.rto)
    "VERIFY_WITHIN" ($b.verify.enabled | ternary (include "qdrant.seconds" $b.verify.within) ""))
  "backup" (dict
    "ENCRYPT" $b.encryption.enabled
    "RECIPIENTS" ($b.encryption.enabled | ternary (join "," $b.encryption.recipients) "")
    "SIGNING_KEY_FILE" (empty $b.publicKeys | ternary "" "/qdrant/backup/signing-key")
    "FULL_EVERY" ($b.incremental.enabled | ternary (include "qdrant.seconds" $b.incremental.fullEvery) "")
    "KEEP_WITHIN" ($b.incremental.enabled | ternary (include "qdrant.seconds" $b.retention.within) "")
    "COMPRESS" $b.compress
    "PARALLEL" (int $b.parallel)
    "PART_SIZE" ($fits | ternary (printf "%sMi" (include "qdrant.backup.partMiB" .root)) $b.partSize)
    "EXCLUDE" (join "," $b.exclude)
    "PARTIAL_EXIT_CODE" 3
    "MAX_RATE" $b.maxRate
    "WINDOW" $b.window
    "RESUME_WITHIN" (include "qdrant.seconds" $b.resumeWithin))
  "prune" (include "qdrant.backup.retention" $b | fromYaml)
  "restore" (dict
    "IDENTITY_FILE" $identity
    "PARALLEL" (int $b.parallel)
    "PATIENCE" "30m"
    "SNAPSHOTS_SIZE" ($snapshots.enabled | ternary $snapshots.size ""))
  "verify" (dict
    "IDENTITY_FILE" $identity
    "URL" "http://127.0.0.1:6333") -}}
{{ include "qdrant.backup.storeEnv" .root }}
{{ include "qdrant.backup.variables" (get $all .command) }}
{{- end }}

{{/* The size of the parts of an upload in MiB: 10,000 hold a data volume, with the margin that shepherd gives a shard. */}}
{{- define "qdrant.backup.partMiB" -}}
{{- $fitting := include "qdrant.amount" .Values.persistence.data.size | float64 | mulf 0.00015 -}}
{{- divf (include "qdrant.amount" .Values.backup.partSize | float64 | maxf $fitting) 1048576 | ceil | minf 5120 | int -}}
{{- end }}

{{/* The memory that the backup Job needs in MiB: five parts for each upload, and the process itself. */}}
{{- define "qdrant.backup.memoryMiB" -}}
{{- $uploads := .Values.backup.incremental.enabled | ternary 2 1 | mul (int .Values.backup.parallel) -}}
{{- include "qdrant.backup.partMiB" . | int | mul 5 $uploads | add 96 -}}
{{- end }}

{{/* backup.resources, with an amount for `auto`. A quarter more than the need is for Go's garbage collector. */}}
{{- define "qdrant.backup.resources" -}}
{{- $resources := include "qdrant.resources" .Values.backup.resources | fromYaml -}}
{{- $requested := divf (dig "requests" "memory" 0 $resources | include "qdrant.amount" | float64) 1048576 | ceil -}}
{{- range $name, $limit := $resources.limits -}}
{{- if eq (toString $limit) "auto" -}}
{{- $_ := unset $resources.limits $name -}}
{{- if eq $name "memory" -}}
{{- $_ := set $resources.limits $name (printf "%dMi" (div (include "qdrant.backup.memoryMiB" $ | mul 5) 4 | max 512 $requested)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toYaml $resources -}}
{{- end }}

{{/* The memory limit of the backup Job if it is below its need; otherwise empty. */}}
{{- define "qdrant.backup.lowLimit" -}}
{{- with include "qdrant.backup.resources" . | fromYaml | dig "limits" "memory" "" -}}
{{- if lt (include "qdrant.amount" . | float64) (include "qdrant.backup.memoryMiB" $ | mulf 1048576) }}{{ . }}{{ end -}}
{{- end -}}
{{- end }}

{{/* The variables of a prune. Usage: {{ include "qdrant.backup.retention" .Values.volumeSnapshots | fromYaml }} */}}
{{- define "qdrant.backup.retention" -}}
RPO: {{ include "qdrant.seconds" .rpo | quote }}
{{- with .retention }}
KEEP_WITHIN: {{ include "qdrant.seconds" .within | quote }}
KEEP_LAST: {{ int .last | quote }}
KEEP_DAILY: {{ int .daily | quote }}
KEEP_WEEKLY: {{ int .weekly | quote }}
MAX_SHRINK: {{ int .maxShrinkPercent | quote }}
{{- end }}
{{- end }}

{{/*
The permissions of a Job that reports: its Lease and its ConfigMap, and Events about the StatefulSet.
Usage: {{ include "qdrant.backup.rules" (dict "root" $ "name" "q-qdrant-backup") }}
*/}}
{{- define "qdrant.backup.rules" -}}
{{- if or (not .root) (not .name) }}{{ fail "qdrant.backup.rules: needs root and name" }}{{ end -}}
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [{{ .name | quote }}]
  verbs: [get, update]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [{{ .name | quote }}]
  verbs: [get, update]
- apiGroups: [apps]
  resources: [statefulsets]
  resourceNames: [{{ include "qdrant.fullname" .root | quote }}]
  verbs: [get]
# Of a Role, this is its own namespace alone.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]
- apiGroups: [""]
  resources: [events]
  verbs: [create]
{{- end }}

{{/* The labels of the pods that call the store. Azure's webhook gives a token only to pods that ask for it. */}}
{{- define "qdrant.backup.identityLabels" -}}
{{- if and .Values.backup.enabled .Values.backup.store.cloudIdentity (eq .Values.backup.store.provider "azure") -}}
azure.workload.identity/use: "true"
{{- end -}}
{{- end }}

{{/* Egress to the store. */}}
{{- define "qdrant.backup.egress" -}}
{{- with .Values.backup.store -}}
{{- if .egress -}}
{{ toYaml .egress }}
{{- else -}}
- ports:
    - {port: {{ include "qdrant.backup.port" $ }}, protocol: TCP}
{{- if and .cloudIdentity (eq .provider "azure") }}
{{- if ne (include "qdrant.backup.port" $) "443" }}
    # Microsoft Entra ID.
    - {port: 443, protocol: TCP}
{{- end }}
{{- else if eq .provider "gcs" }}
# GKE's metadata server, with Dataplane V2 and without.
- to: [{ipBlock: {cidr: 169.254.169.254/32}}]
  ports:
    - {port: 80, protocol: TCP}
- to: [{ipBlock: {cidr: 169.254.169.252/32}}]
  ports:
    - {port: 988, protocol: TCP}
{{- else if .cloudIdentity }}
# The agent of EKS Pod Identity, and the metadata service.
- to: [{ipBlock: {cidr: 169.254.170.23/32}}, {ipBlock: {cidr: 169.254.169.254/32}}]
  ports:
    - {port: 80, protocol: TCP}
{{- end }}
{{- end -}}
{{- end -}}
{{- end }}

{{- define "qdrant.backup.port" -}}
{{- $endpoint := .Values.backup.store.endpoint | default "" -}}
{{- regexFind ":[0-9]+$" $endpoint | trimPrefix ":" | default (hasPrefix "http:" $endpoint | ternary "80" "443") | atoi -}}
{{- end }}

{{/* The server into which the verify Job restores: a cluster of one, because shard keys need cluster mode. */}}
{{- define "qdrant.backup.scratchServer" -}}
- name: scratch
  image: {{ include "qdrant.image" . }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  # A native sidecar ends with the Job.
  restartPolicy: Always
  command: [/bin/bash, -c, 'ulimit -Sn "$(ulimit -Hn)" && exec /qdrant/qdrant --uri http://127.0.0.1:6335']
  workingDir: /scratch
  env:
    # It has no key, so it listens only inside the pod.
    - {name: QDRANT__SERVICE__HOST, value: 127.0.0.1}
    - {name: QDRANT__CLUSTER__ENABLED, value: "true"}
    - {name: QDRANT__TELEMETRY_DISABLED, value: "true"}
    - {name: QDRANT__LOGGER__FORMAT, value: json}
    - {name: QDRANT__LOG_LEVEL, value: WARN}
  resources:
    {{- include "qdrant.resources" .Values.backup.verify.resources | nindent 4 }}
  securityContext:
    {{- toYaml .Values.securityContext | nindent 4 }}
  volumeMounts:
    - {name: scratch, mountPath: /scratch}
{{- end }}

{{- define "qdrant.backup.scratchVolume" -}}
- name: scratch
  ephemeral:
    volumeClaimTemplate:
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.backup.verify.storageClass | default (include "qdrant.storageClass.scratch" .) }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.backup.verify.size | quote }}
{{- end }}
