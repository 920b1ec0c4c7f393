{{/*
Names follow the official chart, so that this chart can take over its releases and volumes, and familiar names still
work.
*/}}

{{/* The chart's name or nameOverride. It is part of the selector. */}}
{{- define "qdrant.name" -}}
{{- .Values.nameOverride | default .Chart.Name | trunc 63 | trimSuffix "-" }}
{{- end }}

{{/* The name of all objects: the release name, followed by the chart's name unless it contains that name. */}}
{{- define "qdrant.fullname" -}}
{{- if .Values.fullnameOverride }}
{{- .Values.fullnameOverride }}
{{- else if contains (include "qdrant.name" .) .Release.Name }}
{{- .Release.Name }}
{{- else }}
{{- printf "%s-%s" .Release.Name (include "qdrant.name" .) }}
{{- end }}
{{- end }}

{{/*
The name of this release's StatefulSet in the cluster if it differs from qdrant.fullname. Empty for a new release and in
`helm template`, which has no access to a cluster. The label helm.sh/chart excludes StatefulSets of other charts in the
same release.
*/}}
{{- define "qdrant.formerName" -}}
{{- if .Release.IsUpgrade }}
{{- $former := "" }}
{{- $kept := false }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $labels := .metadata.labels | default dict }}
{{- if eq .metadata.name (include "qdrant.fullname" $) }}
{{- $kept = true }}
{{- else if and (eq (dig "app.kubernetes.io/instance" "" $labels) $.Release.Name) (regexMatch (printf "^%s-[0-9]" $.Chart.Name) (dig "helm.sh/chart" "" $labels)) }}
{{- $former = .metadata.name }}
{{- end }}
{{- end }}
{{- if not $kept }}
{{- $former }}
{{- end }}
{{- end }}
{{- end }}

{{/*
The part of the StatefulSet's selector that comes from nameOverride, if it differs from qdrant.name. Kubernetes does not
allow to change a selector, and the Services would select no pod.
*/}}
{{- define "qdrant.formerSelector" -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $selector := .spec.selector | default dict }}
{{- $name := get ($selector.matchLabels | default dict) "app.kubernetes.io/name" }}
{{- if and $name (eq .metadata.name (include "qdrant.fullname" $)) (ne $name (include "qdrant.name" $)) }}
{{- $name }}
{{- end }}
{{- end }}
{{- end }}

{{/* The servers' pods that exist, also those of the official chart, as JSON. Empty without a cluster to ask. */}}
{{- define "qdrant.livePods" -}}
{{- $name := printf "^%s-[0-9]+$" (include "qdrant.fullname" . | regexQuoteMeta) -}}
{{- $pods := list -}}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items -}}
{{- if regexMatch $name .metadata.name }}{{ $pods = append $pods (dict "spec" .spec) }}{{ end -}}
{{- end -}}
{{- toJson $pods -}}
{{- end }}

{{/* The configuration of the servers as it is in the cluster. Empty for a new release, or without a cluster to ask. */}}
{{- define "qdrant.config.live" -}}
{{- if .Release.IsUpgrade -}}
{{- lookup "v1" "ConfigMap" .Release.Namespace (include "qdrant.fullname" .) | dig "data" "production.yaml" "" -}}
{{- end -}}
{{- end }}

{{/* Whether the StatefulSet has a claim for the audit log: "true" or "false"; empty if there is no StatefulSet, or no cluster to ask. */}}
{{- define "qdrant.auditClaim" -}}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- if eq .metadata.name (include "qdrant.fullname" $) }}
{{- $has := false }}
{{- range .spec.volumeClaimTemplates }}
{{- $has = or $has (eq .metadata.name "qdrant-audit") }}
{{- end }}
{{- $has }}
{{- end }}
{{- end }}
{{- end }}

{{/*
The StorageClass `storageClass.name` as it is in the cluster, as JSON. Empty if there is none, or no cluster to ask. Its
fields cannot change, except whether volumes can be expanded.
*/}}
{{- define "qdrant.storageClass.live" -}}
{{- with lookup "storage.k8s.io/v1" "StorageClass" "" .Values.storageClass.name -}}
{{- dict "provisioner" .provisioner "parameters" (.parameters | default dict) "reclaimPolicy" .reclaimPolicy "volumeBindingMode" .volumeBindingMode | toJson -}}
{{- end -}}
{{- end }}

{{/* The class that the chart creates for the scratch volume of verifications, if any. It deletes its volumes. */}}
{{- define "qdrant.storageClass.scratch" -}}
{{- $verifies := and .Values.backup.enabled .Values.backup.verify.enabled -}}
{{- if and $verifies .Values.storageClass.create (not .Values.backup.verify.storageClass) -}}
{{- /* Who uses the class of somebody else may not be allowed to create one. */ -}}
{{- if not (include "qdrant.storageClass.foreign" (dict "root" . "name" .Values.storageClass.name)) -}}
{{ .Values.storageClass.name | trunc 245 | trimAll ".-" }}-scratch
{{- end -}}
{{- end -}}
{{- end }}

{{/* The VolumeSnapshotClass that the chart creates, if any. It is cluster-scoped. */}}
{{- define "qdrant.volumeSnapshotClass.created" -}}
{{- with .Values.volumeSnapshots -}}
{{- if and .enabled .createClass (not .className) }}{{ $.Release.Namespace }}.{{ include "qdrant.fullname" $ }}{{ end -}}
{{- end -}}
{{- end }}

{{/*
Whether a StorageClass belongs to somebody else: "true", or empty. Helm refuses to install over such an object.
Usage: {{ include "qdrant.storageClass.foreign" (dict "root" . "name" "qdrant-fast") }}
*/}}
{{- define "qdrant.storageClass.foreign" -}}
{{- with lookup "storage.k8s.io/v1" "StorageClass" "" .name -}}
{{- $annotations := .metadata.annotations | default dict -}}
{{- if or (ne (get $annotations "meta.helm.sh/release-name" | toString) $.root.Release.Name) (ne (get $annotations "meta.helm.sh/release-namespace" | toString) $.root.Release.Namespace) -}}
true
{{- end -}}
{{- end -}}
{{- end }}

{{/* The headless Service that gives each peer a DNS name, whether the pod is ready or not. */}}
{{- define "qdrant.headless.name" -}}
{{ include "qdrant.fullname" . }}-headless
{{- end }}

{{/*
The full DNS name of a Service. Pods learn their namespace when they start, because tools such as Kustomize can move the
rendered objects to another one.
Usage: {{ include "qdrant.service.domain" (dict "root" . "service" "q-qdrant" "namespace" "$(SHEPHERD_NAMESPACE)") }}
*/}}
{{- define "qdrant.service.domain" -}}
{{- if or (not .root) (not .service) }}{{ fail "qdrant.service.domain: needs root and service" }}{{ end -}}
{{ .service }}.{{ .namespace | default .root.Release.Namespace }}.svc.{{ .root.Values.clusterDomain }}
{{- end }}

{{/*
The domain of the pods' DNS names. A fully qualified name works in every namespace and with every resolver, so the URI
of a peer never changes. Usage: {{ include "qdrant.headless.domain" (dict "root" . "namespace" "$POD_NAMESPACE") }}
*/}}
{{- define "qdrant.headless.domain" -}}
{{ include "qdrant.service.domain" (merge (dict "service" (include "qdrant.headless.name" .root)) .) }}
{{- end }}

{{- define "qdrant.serviceAccount.name" -}}
{{- if .Values.serviceAccount.create }}
{{- .Values.serviceAccount.name | default (include "qdrant.fullname" .) }}
{{- else }}
{{- .Values.serviceAccount.name | default "default" }}
{{- end }}
{{- end }}

{{/* The image of the server. It keeps its tag beside a digest, because the next upgrade reads the version from it. */}}
{{- define "qdrant.image" -}}
{{- $image := deepCopy .Values.image }}
{{- if and $image.tag $image.digest }}
{{- $_ := set $image "tag" (printf "%s@%s" (splitList "@" $image.tag | first) $image.digest) }}
{{- $_ := unset $image "digest" }}
{{- end }}
{{- include "qdrant.imageReference" (dict "root" . "image" $image "tag" (printf "v%s-unprivileged" .Chart.AppVersion)) }}
{{- end }}

{{/*
An image: a digest takes precedence over a tag, and global.imageRegistry and image.registry over the registry in
image.repository, which is its first part if that has a dot or a port.
Usage: {{ include "qdrant.imageReference" (dict "root" . "image" .Values.image "tag" "the default") }}
*/}}
{{- define "qdrant.imageReference" -}}
{{- if or (not .root) (not .image) (not .tag) }}{{ fail "qdrant.imageReference: needs root, image and tag" }}{{ end -}}
{{- $repository := .image.repository | default "" -}}
{{- with .root.Values.global.imageRegistry | default .image.registry -}}
{{- $repository = printf "%s/%s" (trimSuffix "/" .) (regexReplaceAll "^([^/]*[.:][^/]*|localhost)/" $repository "") -}}
{{- end -}}
{{- if .image.digest }}
{{- printf "%s@%s" $repository .image.digest }}
{{- else }}
{{- printf "%s:%s" $repository (.image.tag | default .tag) }}
{{- end }}
{{- end }}

{{/*
The version of the server that this release runs, such as 1.21.0. Empty if its image does not say it: a digest without a
tag, or a tag that does not begin with a version.
*/}}
{{- define "qdrant.serverVersion" -}}
{{- if .Values.image.tag }}
{{- include "qdrant.tagVersion" .Values.image.tag }}
{{- else if not .Values.image.digest }}
{{- .Chart.AppVersion }}
{{- end }}
{{- end }}

{{/* The minor version of this release's server, such as 1.22, if it is later than the newest supported one. */}}
{{- define "qdrant.untestedMinor" -}}
{{- $newest := semver .Chart.AppVersion }}
{{- with include "qdrant.serverVersion" . }}
{{- $own := semver . }}
{{- if and (eq $own.Major $newest.Major) (gt $own.Minor $newest.Minor) }}{{ $own.Major }}.{{ $own.Minor }}{{ end }}
{{- end }}
{{- end }}

{{/* The version in the tag of an image reference, or empty. Usage: {{ include "qdrant.imageVersion" .image }} */}}
{{- define "qdrant.imageVersion" -}}
{{- include "qdrant.tagVersion" (regexFind ":[^:/@]+(@.*)?$" . | trimPrefix ":") }}
{{- end }}

{{/*
The version at the beginning of a tag, in full: 1.19.0 for v1.19.0-unprivileged and for v1.19. Empty if there is none.
Usage: {{ include "qdrant.tagVersion" .Values.image.tag }}
*/}}
{{- define "qdrant.tagVersion" -}}
{{- with regexFind "^v?[0-9]+\\.[0-9]+(\\.[0-9]+)?" . }}
{{- with semver . }}{{ .Major }}.{{ .Minor }}.{{ .Patch }}{{ end }}
{{- end }}
{{- end }}

{{/*
The name of the Deployment that runs `shepherd tend`, and of its ServiceAccount, ConfigMap and leader Lease. It contains
only the release name, because people type it. A parent chart can include this chart several times under aliases; then
the full name makes it unique.
*/}}
{{- define "qdrant.shepherd.name" -}}
{{- if or .Values.fullnameOverride (ne (include "qdrant.name" .) "qdrant") }}
{{- include "qdrant.fullname" . }}-shepherd
{{- else }}
{{- .Release.Name }}-shepherd
{{- end }}
{{- end }}

{{/* The Role and RoleBinding of the pods. */}}
{{- define "qdrant.shepherd.pod.name" -}}
{{ include "qdrant.fullname" . }}-pod
{{- end }}

{{/* The stop permit: the Lease that a pod holds while it stops and restarts. */}}
{{- define "qdrant.shepherd.permit.name" -}}
{{ include "qdrant.fullname" . }}-stop
{{- end }}

{{/* The hook job that generates the API keys and the first certificates, and the Secret with the keys. */}}
{{- define "qdrant.keys.name" -}}
{{ include "qdrant.fullname" . }}-keys
{{- end }}

{{/* The name of the admission policy, which is cluster-scoped. */}}
{{- define "qdrant.guard.name" -}}
{{ .Release.Namespace }}.{{ include "qdrant.fullname" . }}
{{- end }}

{{- define "qdrant.guard.keeper.name" -}}
{{ include "qdrant.guard.name" . }}.keeper
{{- end }}

{{- define "qdrant.guard.revision.name" -}}
{{ include "qdrant.guard.name" . }}.revision
{{- end }}

{{- define "qdrant.guard.claims.name" -}}
{{ include "qdrant.guard.name" . }}.claims
{{- end }}

{{- define "qdrant.guard.evictions.name" -}}
{{ include "qdrant.guard.name" . }}.evictions
{{- end }}

{{/*
The image of shepherd. Without a repository, as in a clone, it has a name under .invalid, which nobody can register, so that
the chart still renders. qdrant.validate.shepherd and no-image-job.yaml keep that name from a running release.
*/}}
{{- define "qdrant.shepherd.image" -}}
{{- if .Values.shepherd.image.repository }}
{{- include "qdrant.imageReference" (dict "root" . "image" .Values.shepherd.image "tag" (replace "+" "_" .Chart.Version)) }}
{{- else -}}
set.shepherd.image.repository.invalid/qdrant-shepherd:unset
{{- end }}
{{- end }}

{{/* Not empty if the release needs the image of shepherd, and the values name none. */}}
{{- define "qdrant.shepherd.imageMissing" -}}
{{- if and (or .Values.shepherd.enabled .Values.auth.generate) (not .Values.shepherd.image.repository) }}true{{ end }}
{{- end }}

{{/* The Secret with the API keys: an existing Secret, the one that the hook job creates, or none. */}}
{{- define "qdrant.auth.secretName" -}}
{{- if .Values.auth.existingSecret }}
{{- .Values.auth.existingSecret }}
{{- else if .Values.auth.generate }}
{{- include "qdrant.keys.name" . }}
{{- end }}
{{- end }}
