{{- include "qdrant.values" . -}}
{{- if .Values.proxy.enabled }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.proxy.name" .) "labels" (include "qdrant.proxy.selectorLabels" . | fromYaml)) | nindent 2 }}
spec:
  replicas: {{ int .Values.proxy.replicas }}
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      {{- include "qdrant.proxy.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      {{- $metadata := include "qdrant.helper.metadata" (dict "root" . "labels" "qdrant.proxy.selectorLabels" "proxy" true "port" (include "qdrant.proxy.measured" . | empty | ternary 0 6338)) | fromYaml }}
      {{- /* nginx reads its configuration only when it starts. */}}
      {{- $_ := set $metadata "annotations" (merge (dict "checksum/config" (include "qdrant.proxy.config" . | sha256sum)) ($metadata.annotations | default dict)) }}
      {{- /* The cluster autoscaler keeps the node of an emptyDir that is not listed. podAnnotations may list others. */}}
      {{- $evictable := "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" }}
      {{- $_ := set $metadata.annotations $evictable (list "tmp" (get $metadata.annotations $evictable) | compact | join ",") }}
      {{- with .Values.standby.role }}{{ $_ := set $metadata.labels "qdrant-shepherd.io/role" . }}{{ end }}
      {{- toYaml $metadata | nindent 6 }}
    spec:
      {{- include "qdrant.podOptions" . | nindent 6 }}
      {{- with include "qdrant.proxy.affinity" . | fromYaml }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if and (eq .Values.podAntiAffinity "hard") (ge (include "qdrant.peers" . | int) 2) }}
      # The proxies are the only way in, so they need two nodes too. GKE Autopilot refuses a required anti-affinity for so
      # small a pod.
      topologySpreadConstraints:
        - maxSkew: 1
          minDomains: 2
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              {{- include "qdrant.proxy.selectorLabels" . | nindent 14 }}
      {{- end }}
      securityContext:
        {{- /* nginx has no setting for the time of the first probe. */}}
        {{- $idle := dict "net.ipv4.tcp_keepalive_time" "3" }}
        {{- include "qdrant.withKeepalive" (dict "root" . "context" (omit .Values.podSecurityContext "fsGroupChangePolicy") "more" $idle) | nindent 8 }}
      # Calls that are under way have this long to end.
      terminationGracePeriodSeconds: 120
      {{- $gated := eq (toString .Values.standby.role) "primary" }}
      {{- if or $gated (include "qdrant.proxy.checked" .) }}
      initContainers:
      {{- end }}
      {{- if $gated }}
        {{- include "qdrant.standby.gate" . | trim | nindent 8 }}
      {{- end }}
      {{- if include "qdrant.proxy.checked" . }}
        {{- include "qdrant.proxy.metricsContainer" . | nindent 8 }}
        {{- include "qdrant.proxy.checksContainer" . | nindent 8 }}
      {{- end }}
      containers:
        - name: nginx
          image: {{ include "qdrant.proxy.image" . | quote }}
          imagePullPolicy: {{ .Values.proxy.image.pullPolicy }}
          {{- if or (eq .Values.tls.mode "strict") .Values.standby.role }}
          command:
            - sh
            - -c
            # nginx reads the authorities of the servers only when it starts, and when it gets this signal.
            - |-
              {{- if .Values.standby.role }}
              # nginx does not read resolv.conf for the names of single pods.
              echo resolver $(sed -n 's/^nameserver[[:space:]]*//p' /etc/resolv.conf | sed 's/.*:.*/[&]/') 'valid=2s;' >/tmp/resolver.conf
              {{- end }}
              {{- if eq .Values.tls.mode "strict" }}
              {{- .Files.Get "files/trust-anchors.sh" | trim | nindent 14 }}
              seen=$(cat /authorities/ca.crt) && trust "$seen"
              (while sleep 10; do
                now=$(cat /authorities/ca.crt) && [ "$now" != "$seen" ] && trust "$now" && kill -HUP 1 && seen=$now
              done) &
              {{- end }}
              exec nginx -c /etc/nginx/qdrant/nginx.conf -g "daemon off;"
          {{- else }}
          command: [nginx, -c, /etc/nginx/qdrant/nginx.conf, -g, "daemon off;"]
          {{- end }}
          ports:
            - {name: http, containerPort: 6333, protocol: TCP}
            - {name: grpc, containerPort: 6334, protocol: TCP}
            - {name: status, containerPort: 8080, protocol: TCP}
          # Not of the servers: without them, the proxy answers with an error that says so.
          readinessProbe:
            httpGet: {path: /healthz, port: status}
            periodSeconds: 2
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /healthz, port: status}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              # Services and load balancers still send requests for a moment. Then nginx accepts no more connections, and
              # ends when all requests are answered.
              exec:
                command:
                  - sh
                  - -c
                  - sleep {{ include "qdrant.proxy.preStopSeconds" . }}; kill -QUIT 1; while kill -0 1; do sleep 1; done
          resources:
            {{- include "qdrant.resources" .Values.proxy.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /etc/nginx/qdrant, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if include "qdrant.proxy.checked" . }}
            - {name: bodies, mountPath: /tmp/client}
            {{- end }}
            {{- if include "qdrant.proxy.tls.secretName" . }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- end }}
            {{- if eq .Values.tls.mode "strict" }}
            - {name: servers, mountPath: /authorities, readOnly: true}
            - {name: tmp, mountPath: /servers}
            {{- end }}
      volumes:
        - name: config
          {{- /* With a key for each role, no pod of a standby ever loads the configuration of a primary. */}}
          configMap: {name: {{ include "qdrant.proxy.name" . | quote }}{{ with .Values.standby.role }}, items: [{key: {{ . }}.conf, path: nginx.conf}]{{ end }}}
        - name: tmp
          emptyDir: {}
        {{- if include "qdrant.proxy.checked" . }}
        - name: bodies
          emptyDir: {medium: Memory, sizeLimit: {{ include "qdrant.proxy.bodiesSize" . }}}
        {{- end }}
        {{- with and $gated (include "qdrant.shepherd.peerVolumes" .) }}
        {{- . | trim | nindent 8 }}
        {{- end }}
        {{- with and (include "qdrant.standby.stepsDown" .) (include "qdrant.standby.sourceFiles" .) }}
        - name: follow
          projected:
            defaultMode: 0444
            sources:
              {{- . | trim | nindent 14 }}
        {{- end }}
        {{- if include "qdrant.proxy.tls.shared" . }}
        - name: tls
          secret:
            secretName: {{ include "qdrant.tls.secretName" . | quote }}
            items:
              - {key: {{ .Values.tls.certKey | quote }}, path: tls.crt}
              - {key: {{ .Values.tls.keyKey | quote }}, path: tls.key}
        {{- end }}
        {{- with .Values.proxy.tls.existingSecret }}
        - name: tls
          secret: {secretName: {{ . | quote }}}
        {{- end }}
        {{- if eq .Values.tls.mode "strict" }}
        - name: servers
          secret:
            secretName: {{ include "qdrant.tls.secretName" . | quote }}
            items:
              - {key: {{ .Values.tls.caKey | quote }}, path: ca.crt}
        {{- end }}
{{- end }}
