{{/*
Helm runs the hook Jobs before it creates extraObjects, so their pods would wait in vain for a PriorityClass or a pull Secret.
*/}}

{{/* The rendered extraObjects as a JSON list. An entry can have several documents, and a document can be a List. */}}
{{- define "qdrant.extraObjects" -}}
{{- $objects := list -}}
{{- range .Values.extraObjects -}}
{{- range regexSplit "(?m)^---" (tpl (kindIs "string" . | ternary . (toYaml .)) $) -1 -}}
{{- $document := fromYaml . -}}
{{- range hasSuffix "List" (toString $document.kind) | ternary $document.items (list $document) -}}
{{- if and .apiVersion .kind (.metadata).name -}}{{- $objects = append $objects . -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $objects -}}
{{- end }}

{{/*
Those that a pod needs to start, as a JSON list. A pull Secret may come from an object that names it, such as an ExternalSecret,
which may name a store, and that its credentials. Only such kinds are followed, so that no workload runs twice, and no
PushSecret takes a remote secret with it.
*/}}
{{- define "qdrant.hook.needs" -}}
{{- $needed := list -}}
{{- if .Values.extraObjects -}}
{{- $pod := include "qdrant.podOptions" . | fromYaml -}}
{{- $networks := get .Values.podAnnotations "k8s.v1.cni.cncf.io/networks" | toString -}}
{{- $named := dict "PriorityClass" (list $pod.priorityClassName) "RuntimeClass" (list $pod.runtimeClassName) "NetworkAttachmentDefinition" (regexFindAll "[-.a-z0-9]+" $networks -1) -}}
{{- $kinds := "Secret|Token$|^(ServiceAccount|ConfigMap|OnePasswordItem|VaultAuth|VaultConnection)$" -}}
{{- $sources := list -}}
{{- range include "qdrant.extraObjects" . | fromJsonArray -}}
{{- if has .metadata.name (get $named .kind | default list) -}}
{{- $needed = append $needed . -}}
{{- else if and (regexMatch $kinds .kind) (not (contains "Push" .kind)) (eq (.metadata.namespace | default $.Release.Namespace | toString) $.Release.Namespace) -}}
{{- $sources = append $sources . -}}
{{- end -}}
{{- end -}}
{{- $secrets := list -}}
{{- range $source := $sources -}}
{{- $canMakeSecret := not (has .kind (list "ServiceAccount" "ConfigMap")) -}}
{{- range $pod.imagePullSecrets -}}
{{- if and $canMakeSecret (list $source.metadata.name $source.spec | toJson | contains (quote .name)) -}}{{- $secrets = append $secrets $source -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- range until 3 -}}
{{- range $user := uniq $secrets -}}
{{- range $sources -}}
{{- if contains (quote .metadata.name) (toJson $user.spec) -}}{{- $secrets = append $secrets . -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $needed = concat $needed $secrets | uniq -}}
{{- end -}}
{{- toJson $needed -}}
{{- end }}

{{/* The weight of the keys Job, which follows the user's own hooks among those objects. */}}
{{- define "qdrant.hook.keysWeight" -}}
{{- $weight := -5 -}}
{{- range include "qdrant.hook.needs" . | fromJsonArray -}}
{{- $annotations := .metadata.annotations | default dict -}}
{{- if regexMatch "pre-(install|upgrade)" (get $annotations "helm.sh/hook" | toString) -}}
{{- $weight = get $annotations "helm.sh/hook-weight" | toString | atoi | add1 | max $weight -}}
{{- end -}}
{{- end -}}
{{- $weight -}}
{{- end }}
