# The default installation, for a new production release: three peers with three replicas, API keys, TLS and a proxy.
#   make install OCI_REGISTRY=REGISTRY NAMESPACE=NAMESPACE
# With Helm, it needs the Secret qdrant-keys, and an image in shepherd.image.repository (docs/install.md):
#   helm install q charts/qdrant -f values/values-recommended.yaml
# Backups are off until you configure a bucket: see docs/operations/backup.md.
#
# "make generate" writes this file from values-prod.yaml, values-hardened.yaml and values-low-latency.yaml, and it replaces
# exactly those three. Upgrade an existing release with the profiles that you installed it with.
# Never put values-large.yaml on top of this file: that goes on top of values-prod.yaml.
#
# Requirements, which "kubectl shepherd preflight" checks:
# - the Prometheus operator (metrics.serviceMonitor, metrics.prometheusRule)
# - metrics-server (autoscaling)
# - a CNI plugin that enforces network policies
# - the EBS CSI driver (storageClass); elsewhere, add values-gke.yaml, values-aks.yaml or values-eks-auto.yaml
# - permission to create admission policies (guard)
# - a CSI driver with snapshots, and a default VolumeSnapshotClass (volumeSnapshots)
# - a controller for load balancers; on AWS, the AWS Load Balancer Controller (loadBalancer)

replicas: 3

# Writes wait for an election when the leader fails, and half the server's tick period halves that wait.
cluster: {tickPeriodMs: 50}

resources:
  # As much memory as the limit: when a node runs short of it, pods that use more than they request are evicted first.
  requests: {cpu: "1", memory: 16Gi}
  limits: {cpu: "4", memory: 16Gi}

# Rolling updates wait for shards, leaving pods are drained, and new pods receive their share of the shards.
shepherd: {enabled: true}

# Refuse to scale down when the remaining pods cannot hold the data.
guard: {enabled: true}

# A dead node costs seconds, however many collections are written to, and a pod that has lost its power is recovered.
nodeFailure: {enabled: true}

# Graphs get the links of a late index, and added pods add searches.
searchTuning: {enabled: true}

# Each replica keeps 256 MiB of its write-ahead log, which a standby and the backups of the log read. A collection keeps the
# value with which it was created, so it is set before either is turned on.
wal: {retainClosed: 8}

config:
  cluster:
    # A peer that falls further behind gets a snapshot of the consensus, which can block it for a minute while many replicas
    # recover. Those of 300 collections take about 5,000 entries, and the server keeps 128.
    consensus: {compact_wal_entries: 10000}
    # The server never drops a second connection to a node that has died, and a request on it waits for a minute.
    p2p: {connection_pool_size: 1}

collection:
  # Each of three peers has every shard, and asks no other peer.
  replicationFactor: 3
  # The fewest shards that spread evenly over three peers. Each further shard is another graph for every search to walk.
  # The number cannot change later. Give a collection whose data needs more than nine pods a shard_number of its own.
  shardNumber: 3
  # The server drops cold vectors from the page cache after each merge, so the next searches would read from the disk.
  vectorsMemory: cached
  writeConsistencyFactor: 2
  # An application that asks for fewer replicas inherits that write consistency factor.
  spareReplicas: true

hnsw:
  m: 16
  # This is also the hnsw_ef of each search that does not set one.
  efConstruct: 64
  # Segments of 30,000 points or more follow this instead of efConstruct.
  effort: medium
  # For each segment: to compare 2,000 vectors of 768 dimensions costs about as much as to walk this graph.
  fullScanThresholdKb: 6000
  maxIndexingThreads: 8

optimizers:
  # The threshold holds for each segment of each shard, and is the most that a shard leaves without a graph.
  # 20,000 vectors x 768 dimensions x 4 bytes are 60,000 KiB, or 20,000 in each of 3 shards with 1 segment. Less than half of that
  # puts most of them into a graph. A lower one would make steady writes rewrite the segment more often.
  indexingThresholdKb: 9000
  defaultSegmentNumber: 1
  # New points are merged into a segment until it has this size. Full segments then stay as they are.
  maxSegmentSizeKb: 1000000
  # Per shard.
  maxOptimizationThreads: 4

performance:
  maxSearchThreads: 8
  # All cores but two, so that an index build stays below the target of the HorizontalPodAutoscaler.
  optimizerCpuBudget: -2

# Requests beyond these limits are mistakes, and could take all of the memory.
strictMode:
  enabled: true
  maxQueryLimit: 10000
  searchMaxHnswEf: 4096

# Refuse writes while there is still space to delete and compact data.
quotas:
  enabled: true
  maxDiskUsagePercent: 90

persistence:
  data: {size: 200Gi, storageClass: qdrant-fast}
  snapshots: {size: 100Gi, storageClass: qdrant-fast}

storageClass:
  create: true
  name: qdrant-fast
  provisioner: ebs.csi.aws.com
  parameters:
    type: gp3
    iops: "3000"
    encrypted: "true"
    csi.storage.k8s.io/fstype: xfs
  volumeBindingMode: WaitForFirstConsumer
  allowVolumeExpansion: true

service:
  sessionAffinity: {enabled: true}

# For its clients, it keeps an overloaded cluster answering, and refuses incomplete snapshots.
proxy:
  enabled: true
  spreadSearches: true
  spreadRequests: true
  tls: {shareServerCertificate: true}
  only: true

auth:
  existingSecret: qdrant-keys
  enforceInternal: true

audit:
  enabled: true
  rotation: hourly
  maxLogFiles: 168
  maxSize: 5Gi
  ship: {enabled: true}
  # Only the proxy reaches the servers, and it sets the header.
  trustForwardedHeaders: true

podAntiAffinity: hard

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

autoscaling:
  enabled: true
  minReplicas: 3
  maxReplicas: 10
  # 2.8 cores, which is 70 % of the limit. The cluster shrinks below 2.1, even while the optimizers use both of theirs.
  targetCPUUtilizationPercentage: 280
  searchReplicas: {enabled: true}

networkPolicy:
  enabled: true
  # Only pods with this label can connect.
  clients:
    - podSelector:
        matchLabels: {qdrant-client: "true"}

metrics:
  serviceMonitor: {enabled: true}
  prometheusRule: {enabled: true}
  dashboard: {enabled: true}

# Clients find the CA in the ConfigMap q-qdrant-trust. Add the DNS name of the load balancer to tls.extraNames.
tls: {mode: strict, issuer: shepherd}

loadBalancer:
  enabled: true
  # Affinity would tie a client to the proxy on a lost node.
  sessionAffinity: false
  # Narrow these to the networks of your clients. If they include the pod network, every pod reaches the proxy.
  sourceRanges: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
  # Each cloud ignores the annotations of the others. Elsewhere, add the one that makes a load balancer internal.
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-type: external
    service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: instance
    service.beta.kubernetes.io/aws-load-balancer-scheme: internal
    # AWS keeps an attribute that is merely removed.
    service.beta.kubernetes.io/aws-load-balancer-target-group-attributes: stickiness.enabled=false
    service.beta.kubernetes.io/aws-load-balancer-healthcheck-interval: "5"
    service.beta.kubernetes.io/aws-load-balancer-healthcheck-timeout: "4"
    service.beta.kubernetes.io/azure-load-balancer-internal: "true"
    networking.gke.io/load-balancer-type: Internal

volumeSnapshots:
  enabled: true
  schedule: 0 1 * * *
  retention: {within: 30d}
