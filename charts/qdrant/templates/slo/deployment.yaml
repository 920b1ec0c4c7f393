{{- include "qdrant.values" . -}}
{{- if include "qdrant.slo.enabled" . }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (print (include "qdrant.fullname" .) "-slo") "labels" (include "qdrant.slo.selectorLabels" . | fromYaml)) | nindent 2 }}
spec:
  replicas: 1
  selector:
    matchLabels:
      {{- include "qdrant.slo.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      {{- include "qdrant.helper.metadata" (dict "root" . "labels" "qdrant.slo.selectorLabels" "port" 6338) | nindent 6 }}
    spec:
      {{- include "qdrant.helper.podOptions" . | nindent 6 }}
      serviceAccountName: {{ include "qdrant.serviceAccount.name" . | quote }}
      containers:
        - name: shepherd-slo
          image: {{ include "qdrant.shepherd.image" . | quote }}
          imagePullPolicy: {{ .Values.shepherd.image.pullPolicy }}
          args: [slo]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
            - {name: SHEPHERD_LOG_LEVEL, value: {{ .Values.shepherd.logLevel | quote }}}
            - {name: SHEPHERD_URL, value: {{ include "qdrant.slo.url" . | quote }}}
            - {name: SHEPHERD_FILE, value: /qdrant/slo/values.json}
            - {name: SHEPHERD_RECALL_BUDGET, value: {{ .Values.slo.recallBudget | quote }}}
            {{- if include "qdrant.auth.secretName" . }}
            - {name: SHEPHERD_API_KEY_FILE, value: /qdrant/slo/token}
            {{- end }}
            {{- if eq .Values.tls.mode "strict" }}
            - {name: SHEPHERD_CA_FILE, value: /qdrant/slo/ca.crt}
            {{- end }}
          ports:
            - {name: shepherd, containerPort: 6338, protocol: TCP}
          livenessProbe:
            httpGet: {path: /healthz, port: shepherd}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /healthz, port: shepherd}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            {{- include "qdrant.resources" .Values.shepherd.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - {name: slo, mountPath: /qdrant/slo, readOnly: true}
      volumes:
        - name: slo
          projected:
            defaultMode: 0444
            sources:
              - configMap:
                  name: {{ include "qdrant.fullname" . }}-slo
                  items: [{key: {{ include "qdrant.slo.key" . }}, path: values.json}]
              {{- if include "qdrant.auth.secretName" . }}
              - secret:
                  name: {{ include "qdrant.fullname" . }}-token-slo-probe
                  items: [{key: token, path: token}]
                  # tend writes the entry when the cluster is up.
                  optional: true
              {{- end }}
              {{- if eq .Values.tls.mode "strict" }}
              - secret:
                  name: {{ include "qdrant.tls.secretName" . | quote }}
                  items: [{key: {{ .Values.tls.caKey | quote }}, path: ca.crt}]
              {{- end }}
{{- end }}
