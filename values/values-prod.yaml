# Production: three peers on three hosts. The cluster survives the loss of any one of them.
# For a new installation, take values-recommended.yaml instead: it adds TLS and faster searches.
# With the Secret qdrant-keys, and an image in shepherd.image.repository:
#   helm install q charts/qdrant -f values/values-prod.yaml
# Backups are off until you configure a bucket: see docs/operations/backup.md.
# Requirements, which `kubectl shepherd preflight` checks:
# - the Prometheus operator (metrics.serviceMonitor, metrics.prometheusRule)
# - metrics-server (autoscaling)
# - a CNI plugin that enforces network policies
# - the EBS CSI driver (storageClass); elsewhere, add values-gke.yaml, values-aks.yaml or values-eks-auto.yaml
# - permission to create admission policies (guard)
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
  # Each shard is on all three peers, and a write needs two of them. writeConsistencyFactor stays unset, so that it falls
  # to 1 if your values lower this: two of two replicas would refuse writes in every restart.
  replicationFactor: 3
  # The fewest shards that spread evenly over three peers. Each further shard is another graph for every search to walk.
  # The number cannot change later. Give a collection whose data needs more than nine pods a shard_number of its own.
  shardNumber: 3
  # Memory-map the vectors of new collections. Qdrant 1.15 deprecated the threshold that did this by segment size.
  vectorsMemory: cold

hnsw:
  m: 64
  # This is also the default hnsw_ef of a search, and far more than most need. Send the one that `vector tune` finds, or
  # add values-low-latency.yaml.
  efConstruct: 1024
  # Segments of 30,000 points or more follow this instead of efConstruct.
  effort: xhigh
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
  tls: {requiredIfStrict: true}

auth:
  existingSecret: qdrant-keys
  enforceInternal: true

audit:
  enabled: true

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
