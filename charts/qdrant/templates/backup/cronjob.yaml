{{- include "qdrant.values" . -}}
{{- range include "qdrant.backup.jobs" . | fromJsonArray }}
{{- $verify := eq .command "verify" }}
{{- $restore := eq .command "restore" }}
{{- $servers := has .command (list "backup" "restore") }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" .name "namespace" .namespace) | nindent 2 }}
spec:
  {{- if $restore }}
  # Only a template for `kubectl create job --from`: there is no 31 February.
  schedule: 0 0 31 2 *
  {{- else }}
  schedule: {{ .values.schedule | quote }}
  {{- end }}
  suspend: {{ or $restore $.Values.backup.suspend }}
  # In a zone with daylight saving time, a Job would run twice or not at all on two days of the year.
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  jobTemplate:
    spec:
      # Each attempt of a backup continues the one before. A person decides what follows a failed restore.
      backoffLimit: {{ eq .command "backup" | ternary 3 0 }}
      {{- if not $restore }}
      # A Job whose pod cannot start would keep all later ones from running.
      activeDeadlineSeconds: {{ include "qdrant.seconds" ($verify | ternary $.Values.backup.verify.within ($.Values.backup.deadline | default $.Values.backup.rpo)) }}
      {{- end }}
      podFailurePolicy:
        rules:
          - action: Ignore
            onPodConditions: [{type: DisruptionTarget, status: "True"}]
          {{- if eq .command "backup" }}
          # After a partial backup, each attempt would store another full copy of the other collections.
          - action: FailJob
            onExitCodes: {containerName: backup, operator: In, values: [3]}
          {{- end }}
      {{- if $verify }}
      # The scratch volume goes only with the pod. The result is in the store.
      ttlSecondsAfterFinished: 3600
      {{- end }}
      template:
        metadata:
          {{- $labels := merge (include "qdrant.backup.identityLabels" $ | fromYaml) .labels }}
          {{- include "qdrant.helper.metadata" (dict "root" $ "labels" $labels) | nindent 10 }}
        spec:
          {{- include "qdrant.helper.podOptions" $ | nindent 10 }}
          restartPolicy: Never
          serviceAccountName: {{ .name | quote }}
          {{- if $verify }}
          initContainers:
            {{- include "qdrant.backup.scratchServer" $ | nindent 12 }}
          {{- end }}
          containers:
            - name: {{ .command }}
              image: {{ include "qdrant.shepherd.image" $ | quote }}
              imagePullPolicy: {{ $.Values.shepherd.image.pullPolicy }}
              args: [{{ .command }}]
              env:
                {{- if $verify }}
                - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
                {{- else }}
                {{- include "qdrant.shepherd.env" $ | nindent 16 }}
                {{- end }}
                {{- include "qdrant.backup.env" (dict "root" $ "command" .command) | nindent 16 }}
              resources:
                {{- include "qdrant.backup.resources" $ | nindent 16 }}
              securityContext:
                {{- toYaml $.Values.securityContext | nindent 16 }}
              volumeMounts:
                - {name: backup, mountPath: /qdrant/backup, readOnly: true}
                {{- if not $verify }}
                {{- include "qdrant.shepherd.tokenMount" $ | nindent 16 }}
                {{- end }}
                {{- with and $servers (include "qdrant.shepherd.peerMounts" $) }}
                {{- . | trim | nindent 16 }}
                {{- end }}
          volumes:
            # Optional, so that a Job without its Secret fails and says so. It would wait for ever otherwise.
            - name: backup
              secret: {secretName: {{ .values.existingSecret | quote }}, optional: true}
            {{- include ($verify | ternary "qdrant.backup.scratchVolume" "qdrant.shepherd.volumes") $ | nindent 12 }}
            {{- with and $servers (include "qdrant.shepherd.peerVolumes" $) }}
            {{- . | trim | nindent 12 }}
            {{- end }}
{{- end }}
