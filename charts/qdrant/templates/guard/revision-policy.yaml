{{- include "qdrant.values" . -}}
{{- if .Values.guard.enabled }}
# From Kubernetes 1.37 on, the StatefulSet controller deletes every unready pod of an old revision at once. During a
# stuck upgrade, one restart of a server would then move a second peer to the broken revision. tend deletes such a pod
# when the new revision works.
#
# Like the keeper, this policy stays after an uninstall, so that the API server goes on watching StatefulSets. It
# applies only while the StatefulSet has the annotation.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.guard.revision.name" .) "namespaced" false "annotations" (dict "helm.sh/resource-policy" "keep")) | nindent 2 }}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [pods]
        operations: [DELETE]
  matchConditions:
    - name: controller
      expression: request.userInfo.username == 'system:serviceaccount:kube-system:statefulset-controller'
  variables:
    # The API server sets maxUnavailable only where its controller has that behaviour.
    - name: applies
      expression: >-
        params.metadata.?annotations[?'qdrant-shepherd.io/keep-revision'].orValue('') == 'true' &&
        params.spec.updateStrategy.?rollingUpdate.?maxUnavailable.hasValue() &&
        oldObject.metadata.ownerReferences.exists(owner, owner.uid == params.metadata.uid)
    - name: rolling
      expression: >-
        params.status.updateRevision != params.status.currentRevision && params.status.?updatedReplicas.orValue(0) > 0
    - name: old
      expression: oldObject.metadata.labels['controller-revision-hash'] == params.status.currentRevision
    - name: stays
      expression: int(oldObject.metadata.labels['apps.kubernetes.io/pod-index']) < params.spec.replicas
    - name: unready
      expression: >-
        oldObject.status.phase == 'Running' &&
        !oldObject.status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
    # Its revision is of no use to a server that keeps crashing, and the remedy must reach it also while tend is down.
    - name: crashLoops
      expression: >-
        oldObject.status.containerStatuses.exists(c,
        c.restartCount >= 5 && c.state.?waiting.?reason.orValue('') == 'CrashLoopBackOff')
  validations:
    - expression: >-
        !(variables.applies && variables.rolling && variables.old && variables.stays && variables.unready) ||
        variables.crashLoops
      reason: Forbidden
      message: >-
        an unready pod keeps its revision until the new one works. To lift this:
        kubectl -n {{ .Release.Namespace }} annotate statefulset {{ include "qdrant.fullname" . }} qdrant-shepherd.io/keep-revision-
{{- end }}
