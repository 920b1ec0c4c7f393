{{- include "qdrant.values" . -}}
{{- if .Values.guard.enabled }}
{{- $state := include "qdrant.shepherd.name" . }}
# Refuses to scale down below the number of pods that hold all copies. Above it, the pods that leave must be drained, or
# their drain must fit into their grace period. The check runs before any pod is deleted. `shepherd tend` maintains the
# ConfigMap with its parameters; without the ConfigMap, the policy allows everything.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.guard.name" .) "namespaced" false) | nindent 2 }}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConstraints:
    # Match by name and namespace: the Scale object that `kubectl scale` and autoscalers send has no labels.
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ include "qdrant.fullname" . | quote }}]
        operations: [UPDATE]
  variables:
    # A Scale object has no field replicas if the value is 0.
    - name: was
      expression: "has(oldObject.spec.replicas) ? oldObject.spec.replicas : 0"
    - name: wanted
      expression: "has(object.spec.replicas) ? object.spec.replicas : 0"
    - name: guarded
      expression: "!has(params.data) || !('guard' in params.data) || params.data['guard'] != 'off'"
    # Scaling to 0 is allowed: nothing is drained, and the data is still on the volumes when the pods come back.
    - name: shrinks
      expression: "variables.guarded && variables.wanted < variables.was && variables.wanted > 0"
    - name: least
      expression: "has(params.data) && 'minReplicas' in params.data ? int(params.data['minReplicas']) : 0"
    - name: broken
      expression: "has(params.data) && 'whole' in params.data && params.data['whole'] == 'false'"
    # An older tend does not write drainable.
    - name: drainable
      expression: "has(params.data) && 'drainable' in params.data ? int(params.data['drainable']) : (variables.broken ? variables.was : 0)"
  validations:
    - expression: "!variables.shrinks || variables.wanted >= variables.least"
      reason: Invalid
      messageExpression: >-
        "replicas: " + string(variables.wanted) + " peers cannot hold the " + string(variables.least) + " copies of each shard that a collection requires; set replicas=" + string(variables.least) +
        " or more, or lower the replication factor of the collection. To turn the guard off: kubectl -n {{ .Release.Namespace }} patch configmap {{ $state }} --type merge -p '{\"data\":{\"guard\":\"off\"}}'"
    # For an autoscaler, tend reads "cannot scale down to N now" in the status of the HorizontalPodAutoscaler.
    - expression: "!variables.shrinks || variables.wanted >= variables.drainable"
      reason: Invalid
      messageExpression: >-
        "replicas: cannot scale down to " + string(variables.wanted) + " now: " +
        (!variables.broken ? "the shards of the pods that leave cannot be moved within their grace period" :
        'reason' in params.data ? params.data['reason'] : "some shards lack Active replicas") +
        {{- if .Values.autoscaling.enabled }}
        ". If the autoscaler wants this, shepherd drains the pods first, while they run" +
        {{- else }}
        ". To have the pods drained first, while they run: kubectl -n {{ .Release.Namespace }} exec deploy/{{ $state }} -- /shepherd scale " + string(variables.wanted) +
        {{- end }}
        ". To turn the guard off: kubectl -n {{ .Release.Namespace }} patch configmap {{ $state }} --type merge -p '{\"data\":{\"guard\":\"off\"}}'"
{{- end }}
