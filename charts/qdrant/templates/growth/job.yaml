{{- include "qdrant.values" . -}}
{{- if include "qdrant.growth.needed" . }}
{{- $templates := list }}
{{- range include "qdrant.volumes" . | fromJsonArray }}
{{- $templates = append $templates (printf "%s:%s:%s" .name (toString .volume.size) (.volume.storageClass | default "")) }}
{{- end }}
{{- range $event := list "upgrade" "rollback" }}
---
# Gives the StatefulSet the sizes and classes of this revision's claim templates, which Kubernetes does not let Helm change.
# It fails if the claims cannot follow. It is the last hook, because claims that have grown cannot go back.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" (printf "%s-%s" (include "qdrant.fullname" $) $event) "annotations" (dict
    "helm.sh/hook" (printf "pre-%s" $event)
    "helm.sh/hook-weight" "100"
    "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded"
    "helm.sh/hook-output-log-policy" "hook-failed")) | nindent 2 }}
spec:
  # shepherd repeats what can fail for a moment.
  backoffLimit: 0
  activeDeadlineSeconds: 600
  template:
    metadata:
      {{- include "qdrant.helper.metadata" (dict "root" $ "labels" "qdrant.growth.labels") | nindent 6 }}
    spec:
      {{- include "qdrant.helper.podOptions" $ | nindent 6 }}
      restartPolicy: Never
      serviceAccountName: {{ include "qdrant.growth.name" $ | quote }}
      # Once it has deleted the StatefulSet, it creates the next one also after a signal.
      terminationGracePeriodSeconds: 130
      containers:
        - name: claim-templates
          image: {{ include "qdrant.shepherd.image" $ | quote }}
          imagePullPolicy: {{ $.Values.shepherd.image.pullPolicy }}
          args: [claim-templates]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_STATEFULSET, value: {{ include "qdrant.fullname" $ | quote }}}
            - {name: SHEPHERD_TEMPLATES, value: {{ join "," $templates | quote }}}
            - {name: SHEPHERD_REPLICAS, value: {{ include "qdrant.replicas" $ | default "1" | quote }}}
            {{- /* A rollback must work although the claims have grown since. */}}
            - {name: SHEPHERD_NEW_CLAIMS_ONLY, value: {{ or (eq $event "rollback") $.Values.persistence.growth.newClaimsOnly | quote }}}
          {{- include "qdrant.hook.container" $ | nindent 10 }}
      volumes:
        {{- include "qdrant.shepherd.volumes" $ | nindent 8 }}
{{- end }}
{{- end }}
