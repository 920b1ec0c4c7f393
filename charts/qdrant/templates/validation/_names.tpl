{{- define "qdrant.validate.names" -}}
{{- $v := .Values -}}
{{- $wrong := list -}}
{{- $fullname := include "qdrant.fullname" . -}}

{{- /* The pod label controller-revision-hash is this name plus 11 characters, and a label value has at most 63. */ -}}
{{- if gt (len $fullname) 52 -}}
{{- $wrong = append $wrong (printf "fullnameOverride: the name %q has %d characters, but the maximum is 52; set fullnameOverride to a shorter name" $fullname (len $fullname)) -}}
{{- end -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]*[a-z0-9])?$" $fullname) -}}
{{- $wrong = append $wrong (printf "fullnameOverride: %q is not a valid Service name; set fullnameOverride to a name that starts with a letter and has no dots" $fullname) -}}
{{- end -}}
{{- /* With a different name, Helm would delete the StatefulSet and create another one with empty claims. */ -}}
{{- with include "qdrant.formerName" . -}}
{{- $wrong = append $wrong (printf "fullnameOverride: the StatefulSet of this release is %q, but with these values (including nameOverride) it would be %q; Helm would delete the old cluster and create a new one without the data; set fullnameOverride=%s" . $fullname .) -}}
{{- end -}}
{{- with include "qdrant.formerSelector" . -}}
{{- $wrong = append $wrong (printf "nameOverride: the StatefulSet selects its pods by the name %q, and Kubernetes does not allow to change that; set nameOverride=%s" . .) -}}
{{- end -}}
{{- range $path, $labels := dict "commonLabels" $v.commonLabels "podLabels" $v.podLabels "persistence.data.labels" $v.persistence.data.labels "persistence.snapshots.labels" $v.persistence.snapshots.labels "persistence.audit.labels" $v.persistence.audit.labels -}}
{{- range $key := include "qdrant.selectorLabels" $ | fromYaml | keys | sortAlpha -}}
{{- if hasKey $labels $key -}}
{{- $wrong = append $wrong (printf "%s: the label %s is part of the pod selector; remove it" $path $key) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $index, $object := .Values.extraObjects -}}
{{- range include "qdrant.extraObject.unknownFields" (dict "root" $ "object" $object) | fromJsonArray -}}
{{- $wrong = append $wrong (printf "extraObjects.%d: Helm would replace {{ .%s }} with nothing; write {{ `{{ .%s }}` }} if the template is for another program" $index . .) -}}
{{- end -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end }}
