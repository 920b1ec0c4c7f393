{{- include "qdrant.values" . -}}
{{- if .Values.volumeSnapshots.enabled }}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.volumeSnapshots.name" .)) | nindent 2 }}
spec:
  schedule: {{ .Values.volumeSnapshots.schedule | quote }}
  suspend: {{ .Values.volumeSnapshots.suspend }}
  # In a zone with daylight saving time, a Job would run twice or not at all on two days of the year.
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  jobTemplate:
    spec:
      # shepherd makes its own attempts. After a failed prune, another pod would only take another set.
      backoffLimit: 0
      # A Job whose pod cannot start would keep all later ones from running.
      activeDeadlineSeconds: {{ include "qdrant.seconds" .Values.volumeSnapshots.rpo }}
      podFailurePolicy:
        rules:
          - action: Ignore
            onPodConditions: [{type: DisruptionTarget, status: "True"}]
      template:
        metadata:
          {{- include "qdrant.helper.metadata" (dict "root" . "labels" "qdrant.volumeSnapshots.labels") | nindent 10 }}
        spec:
          {{- include "qdrant.helper.podOptions" . | nindent 10 }}
          restartPolicy: Never
          serviceAccountName: {{ include "qdrant.volumeSnapshots.name" . | quote }}
          containers:
            - name: volume-snapshots
              image: {{ include "qdrant.shepherd.image" . | quote }}
              imagePullPolicy: {{ .Values.shepherd.image.pullPolicy }}
              args: [volume-snapshots, take]
              env:
                {{- include "qdrant.shepherd.env" . | nindent 16 }}
                {{- with .Values.volumeSnapshots }}
                {{- include "qdrant.backup.variables" (merge (include "qdrant.backup.retention" . | fromYaml) (dict
                  "VOLUME_SNAPSHOT_OBJECT" (include "qdrant.volumeSnapshots.name" $)
                  "STATE_CONFIGMAP" (include "qdrant.shepherd.name" $)
                  "CLASS" (include "qdrant.volumeSnapshotClass.created" $ | default .className)
                  "SCHEDULE" .schedule
                  "READY_WITHIN" (and .readyWithin (include "qdrant.seconds" .readyWithin))
                  "PATIENCE" (include "qdrant.seconds" .patience))) | nindent 16 }}
                {{- end }}
              # It reads as much of the cluster as tend does.
              resources:
                {{- include "qdrant.resources" .Values.shepherd.tend.resources | nindent 16 }}
              securityContext:
                {{- toYaml .Values.securityContext | nindent 16 }}
              volumeMounts:
                {{- include "qdrant.shepherd.tokenMount" . | nindent 16 }}
                {{- with include "qdrant.shepherd.peerMounts" . }}
                {{- . | trim | nindent 16 }}
                {{- end }}
          volumes:
            {{- include "qdrant.shepherd.volumes" . | nindent 12 }}
            {{- with include "qdrant.shepherd.peerVolumes" . }}
            {{- . | trim | nindent 12 }}
            {{- end }}
{{- end }}
