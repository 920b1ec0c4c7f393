# The values of the official chart that this chart does not have, and what to do instead. After a change, run
# `make generate`, and update docs/operations/adopt-official-chart.md.
replicaCount: set `replicas`
apiKey: set `auth.existingSecret` to a Secret with the entry api-key, or `auth.generate`
readOnlyApiKey: add the entry read-only-api-key to the Secret of `auth.existingSecret`
image.useUnprivilegedImage: remove it, because that image is the default
args: set `extraArgs` to the arguments of the server alone
env: set `extraEnv`
additionalLabels: set `commonLabels`
additionalAnnotations: set `commonAnnotations`
additionalVolumes: set `extraVolumes`
additionalVolumeMounts: set `extraVolumeMounts`
sidecarContainers: set `extraContainers`
containerSecurityContext: set `securityContext`
livenessProbe: set `probes.liveness`
readinessProbe: set `probes.readiness`
startupProbe: set `probes.startup`
lifecycle: set `preStopSeconds`
updateVolumeFsOwnership: remove it, because `podSecurityContext` has an fsGroup
shareProcessNamespace: remove it
podManagementPolicy: remove it, because it is always Parallel
chartTests: set `helmTest`
persistence.size: set `persistence.data.size`
persistence.storageClassName: set `persistence.data.storageClass`
persistence.volumeAttributesClassName: set `persistence.data.volumeAttributesClass`
persistence.accessModes: set `persistence.data.accessModes`
persistence.annotations: set `persistence.data.annotations`
persistence.additionalLabels: set `persistence.data.labels`
persistence.storageVolumeName: use `vector migrate` into a new release, unless it is qdrant-storage
persistence.storageSubPath: use `vector migrate` into a new release, unless it is empty
snapshotPersistence: set `persistence.snapshots`
snapshotRestoration: remove it, and use `vector migrate` or a backup
service.ports: remove it, or set `service.nodePorts`
service.additionalLabels: set `commonLabels`
service.loadBalancerIP: set `loadBalancer.enabled`, and the address in `loadBalancer.annotations`
ingress.ingressClassName: set `ingress.className`
ingress.additionalLabels: set `commonLabels`
podDisruptionBudget.minAvailable: set `podDisruptionBudget.maxUnavailable`
metrics.serviceMonitor.additionalLabels: set `metrics.serviceMonitor.labels`
metrics.serviceMonitor.scrapeInterval: set `metrics.serviceMonitor.interval`
metrics.serviceMonitor.targetPort: remove it
metrics.serviceMonitor.targetPath: remove it
metrics.serviceMonitor.authorization: remove it
