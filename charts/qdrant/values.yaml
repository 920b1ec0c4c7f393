# Default values of the Qdrant chart. `make generate` builds values.schema.json and the values table in README.md from
# these comments. null means that a value is not set: the chart or the server chooses. false, 0 and "" are values.
# In labels, annotations and parameters, null removes an entry that an earlier values file has set.
#
# Begin with a profile such as values-prod.yaml, and then decide these ten values:
#   resources                      CPU and memory of each peer; `vector size` calculates them
#   persistence.data.size          size of each data volume; it can grow, but not shrink
#   persistence.data.storageClass  its storage class
#   replicas                       number of peers; with autoscaling.enabled, the autoscaler decides
#   collection.replicationFactor   replicas of each shard
#   auth.existingSecret            Secret with the API keys
#   tls.mode                       TLS; between peers, only a new release can turn it on
#   networkPolicy.clients          pods that can connect
#   shepherd.enabled               safe rollouts, scaling and recovery
#   backup.enabled                 backups to an object store

##@ Identity

# -- Name that replaces the chart's name in object names and labels. It is part of the pod selector, so it cannot change
# after installation.
# @type: string|null
# @pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
nameOverride: null

# -- Name of all objects, instead of `<release>-qdrant`.
# Pods find their claims by this name. A release that takes over existing claims must use the same name.
# @type: string|null
# @pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
fullnameOverride: null

# -- DNS domain of the Kubernetes cluster. Peers address each other by names that end in it.
# Qdrant stores these names in its consensus state. Change the domain only in a rolling restart of a running cluster.
# @type: name
clusterDomain: cluster.local

# -- Labels to add to every object and pod. Selectors are not changed.
# @type: labels
commonLabels: {}

# -- Annotations to add to every object. For pods, use podAnnotations.
# @type: annotations
commonAnnotations: {}

# -- For the `condition` of a parent chart. This chart ignores it.
# @type: boolean|null
enabled: null

# -- Values that a parent chart shares with its dependencies. This chart uses `imageRegistry`, which replaces the registry
# of all images, and `imagePullSecrets`, which it adds to its own.
# @type: object
global: {}

##@ Image

# -- Image of the Qdrant server.
image:
  # -- Registry, instead of the one in `repository`.
  # @type: string|null
  # @pattern: ^[^\s/]+(/[^\s/]+)*$
  registry: null
  # -- Repository, including the registry.
  # @pattern: ^[^\s]+$
  repository: docker.io/qdrant/qdrant
  # -- Tag, or `tag@digest`. The pods never run as root, so the default is the unprivileged variant.
  # @type: string|null
  # @pattern: ^[a-zA-Z0-9_][-a-zA-Z0-9_.]{0,127}(@sha256:[0-9a-f]{64})?$
  # @default: v<appVersion>-unprivileged
  tag: null
  # -- Any later minor version than the supported ones, such as "1.22", to let `tag` have that one.
  # No suite has run it. Shepherd checks its features with the server, and stops those that fail
  # (docs/operations/qdrant-version.md).
  # @type: string|null
  # @pattern: ^[0-9]+\.[0-9]+$
  allowUntestedMinor: null
  # -- Digest (`sha256:…`). It takes precedence over the tag and pins the exact image.
  # @type: string|null
  # @pattern: ^sha256:[0-9a-f]{64}$
  digest: null
  # -- Image pull policy.
  # @enum: Always, IfNotPresent, Never
  pullPolicy: IfNotPresent

# -- Secrets with registry credentials, as `- name: …`.
# @type: []object
imagePullSecrets: []

##@ Cluster and replication

# -- Number of pods. Each pod is a peer of one Qdrant cluster. 0 stops the server and keeps the volumes.
# Use at least 3: consensus needs a majority of the peers, so 3 is the smallest cluster that survives the loss of one.
# With shepherd, a peer is drained before it leaves, and a new peer receives its share of the shards. Without shepherd,
# move the replicas off the leaving peers before you lower the number (docs/operations/scale.md).
# With `autoscaling.enabled`, this is only the size of a new release, within the bounds of the autoscaler; 0 still stops
# the server. null is like `autoscaling.external` with 3, but Helm drops a null when it reuses values, so prefer that.
# @type: integer|null
# @min: 0
# @max: 100
replicas: 3

# -- Communication between peers.
cluster:
  # -- Enable distributed mode. Without it, the server is a single node that cannot be scaled out. Do not turn it
  # on for a release that has data: move the data to a new release (docs/operations/cluster-mode.md).
  enabled: true
  # -- Start in cluster mode on collections that were created without it. Qdrant can erase such a collection later.
  allowUnclusteredData: false
  # -- Without shepherd: the indexes of entries of the consensus that no server can apply, in ascending order. A server that
  # starts with one of them as its next entry skips it. Take only the entries that docs/operations/stuck-consensus.md names.
  # @type: []int64
  # @min: 1
  skipEntries: []
  # -- Milliseconds between two ticks of the consensus. Peers replace the leader after 20 to 40 ticks without a message
  # from it. Use the same value on every peer.
  # @min: 10
  tickPeriodMs: 100
  # -- Seconds that a new peer waits for the peer through which it joins.
  # @min: 1
  bootstrapTimeoutSec: 15
  # -- Timeout of a call between peers, in milliseconds.
  # @type: integer|null
  # @default: the server's 60000
  # @min: 100
  grpcTimeoutMs: null
  # -- Timeout of a connection attempt between peers, in milliseconds.
  # @type: integer|null
  # @default: the server's 2000
  # @min: 10
  connectionTimeoutMs: null
  # -- With several peers and no `runtimeClassName`, give the pods of the servers and the proxy safe sysctls that end a
  # connection to a dead node within seconds. Without them, a server that hangs before its node dies can stop all writes
  # for minutes.
  # Turn it off if an admission policy or a node refuses sysctls.
  keepaliveSysctls: true

# -- Defaults of new collections. A request that creates a collection can override them. Existing collections are not
# changed.
# @former: vectorsOnDisk, payloadOnDisk
collection:
  # -- Replicas of each shard. null: 3 with three pods or more, otherwise 1. With 1, the shards of a pod are unavailable
  # while it is down, unless a planned restart has made temporary replicas.
  # @type: integer|null
  # @default: 3 when replicas >= 3, else 1
  # @min: 1
  replicationFactor: null
  # -- The fewest replicas of each shard, for applications that ask for fewer. Shepherd creates the missing ones, also
  # in existing collections. null: as each collection specifies.
  # @type: integer|null
  # @min: 1
  minReplicationFactor: null
  # -- Shepherd adds replicas to a collection, also an existing one, whose writes would need all its replicas and so fail
  # in every restart. It adds them where they fit, up to `replicationFactor`. See docs/operations/scale.md.
  # @type: boolean|null
  # @default: true when writeConsistencyFactor is null and replicationFactor >= 3
  spareReplicas: null
  # -- Collections that get no spare replicas. Those that they have stay until you set `rebalance.dropSurplus`.
  # @type: []string
  # @pattern: ^[^,]+$
  spareReplicasExcept: []
  # -- Replicas that must acknowledge a write before the client gets a success response. A higher number is safer, but
  # writes fail sooner when peers are down. null: 2 with a `replicationFactor` of 3 or more, otherwise 1.
  # With 1, a peer that is cut off and not yet fenced can acknowledge writes, and these writes are lost when it
  # reconnects. With 2 of 3 replicas that is rare, but still possible (docs/limits.md).
  # @type: integer|null
  # @default: 2 when replicationFactor >= 3, else 1
  # @min: 1
  writeConsistencyFactor: null
  # -- Shards of a new collection. The number cannot change later. More shards spread over more peers, and each costs
  # every search some time.
  # @type: integer|null
  # @default: the number of peers
  # @min: 1
  shardNumber: null
  # -- Shards of a new collection for each peer, instead of shardNumber.
  # @type: integer|null
  # @default: 1
  # @min: 1
  shardNumberPerNode: null
  # -- Where the vectors are while the server runs. `cold` reads them from disk when they are needed, and keeps in
  # memory what fits. `cached` also reads all of them into memory at the start, which is the server's default, as is null.
  # A collection's own setting wins.
  # @type: string|null
  # @enum: cold, cached
  vectorsMemory: null
  # -- Where the payload is while the server runs: `cold` or `cached`, as for `vectorsMemory`.
  # @enum: cold, cached
  # @type: string|null
  # @default: cold
  payloadMemory: null
  # -- Quantization of new collections, in Qdrant's configuration syntax: `{scalar: {type: int8, quantile: 0.99,
  # always_ram: true}}`. The newer `memory: pinned` means the same as `always_ram: true`. Another method replaces the
  # `scalar` of a profile, and `{scalar: null}` removes it.
  # @type: quantization
  quantization: {}

# -- Limits that each new collection enforces on requests. They apply only if `enabled` is true.
# @former: maxResidentMemoryPercent, maxDiskUsagePercent
strictMode:
  # -- Enable the limits.
  # @type: boolean|null
  enabled: null
  # -- Maximum `limit` of a query.
  # @type: integer|null
  # @min: 1
  maxQueryLimit: null
  # -- Maximum `timeout` of a request, in seconds. In cluster mode it is raised to `cluster.grpcTimeoutMs`, because
  # peers would refuse each other's writes.
  # @type: integer|null
  # @min: 1
  maxTimeout: null
  # -- Allow reads to filter on payload keys that have no index.
  # @type: boolean|null
  unindexedFilteringRetrieve: null
  # -- Allow updates and deletes to filter on payload keys that have no index.
  # @type: boolean|null
  unindexedFilteringUpdate: null
  # -- Maximum `hnsw_ef` of a search.
  # @type: integer|null
  # @min: 1
  searchMaxHnswEf: null
  # -- Allow exact (brute-force) search.
  # @type: boolean|null
  searchAllowExact: null
  # -- Maximum oversampling factor.
  # @type: number|null
  # @min: 1
  searchMaxOversampling: null
  # -- Maximum number of points in one upsert.
  # @type: integer|null
  # @min: 1
  upsertMaxBatchsize: null
  # -- Maximum number of reads per minute and replica.
  # @type: integer|null
  # @min: 1
  readRateLimit: null
  # -- Maximum number of writes per minute and replica. Let clients write with `wait=true` under this limit: otherwise a
  # replica that refuses a write stays Active without it.
  # @type: integer|null
  # @min: 1
  writeRateLimit: null
  # -- Maximum size of the vectors of a collection, in bytes.
  # @type: int64|null
  # @min: 1
  maxCollectionVectorSizeBytes: null
  # -- Maximum size of the payload of a collection, in bytes.
  # @type: int64|null
  # @min: 1
  maxCollectionPayloadSizeBytes: null
  # -- Maximum number of points in a collection.
  # @type: int64|null
  # @min: 1
  maxPointsCount: null
  # -- Maximum number of conditions in one filter.
  # @type: integer|null
  # @min: 1
  filterMaxConditions: null
  # -- Maximum number of values in one condition.
  # @type: integer|null
  # @min: 1
  conditionMaxSize: null
  # -- Maximum number of payload indexes in a collection.
  # @type: integer|null
  # @min: 0
  maxPayloadIndexCount: null

# -- Limits on the memory and the disk of each server. A server that reaches a limit refuses writes that need more, and
# the other peers continue without it. Deleting points always works. Shepherd keeps the quotas of the cluster equal to
# these values. Without shepherd, the server reads them only at its first start; after that, change them with
# `PUT /quotas` too.
quotas:
  # -- Enforce the limits. null: the quotas of the cluster are not managed.
  # @type: boolean|null
  enabled: null
  # -- Refuse writes when the server uses this percentage of its memory limit.
  # @type: integer|null
  # @min: 1
  # @max: 100
  maxResidentMemoryPercent: null
  # -- Refuse writes when this percentage of the data volume is in use.
  # @type: integer|null
  # @min: 1
  # @max: 100
  maxDiskUsagePercent: null
  # -- Percentage points that usage must fall below a limit before the server accepts writes again.
  # @type: integer|null
  # @default: the server's 5
  # @min: 0
  # @max: 100
  releaseMarginPercent: null

##@ Shepherd

# -- The chart's helper. It decides how a pod starts, and delays a stop until each shard of the pod has an Active
# replica on another peer. It drains leaving peers, spreads shards over new peers, and re-creates lost replicas.
# Without it this is a plain chart, and the notes that Helm prints list the protections that are off.
shepherd:
  # -- Add shepherd to each pod (an init container and a sidecar) and run it as a Deployment with one pod.
  enabled: false
  # -- Image of shepherd. A published chart sets the repository and the digest. Without a repository, the chart renders a
  # name under `.invalid`, and Helm refuses to install it.
  image:
    # -- Registry, instead of the one in `repository`.
    # @type: string|null
    # @pattern: ^[^\s/]+(/[^\s/]+)*$
    registry: null
    # -- Repository, including the registry.
    # @type: string|null
    # @pattern: ^[^\s]+$
    repository: null
    # -- Tag.
    # @type: string|null
    # @pattern: ^[a-zA-Z0-9_][-a-zA-Z0-9_.]{0,127}$
    # @default: the chart's version
    tag: null
    # -- Digest (`sha256:…`). It takes precedence over the tag.
    # @type: string|null
    # @pattern: ^sha256:[0-9a-f]{64}$
    digest: null
    # -- Image pull policy.
    # @enum: Always, IfNotPresent, Never
    pullPolicy: IfNotPresent
  # -- Log level. Log lines are JSON on standard output. A change restarts the servers; tend has its own level.
  # @enum: debug, info, warn, error
  logLevel: info
  # -- Resources of the sidecars and of the init container. The sidecar with the proxy's queue gets more if it needs that.
  resources:
    # -- Requests of each container.
    # @type: amounts
    requests: {cpu: 10m, memory: 32Mi}
    # -- Limits of each container.
    # @type: amounts
    limits: {memory: 128Mi}
  # -- The Deployment that manages the whole cluster.
  tend:
    # -- Log level of tend. A change restarts no server.
    # @type: string|null
    # @default: shepherd.logLevel
    # @enum: debug, info, warn, error
    logLevel: null
    # -- Time between two observations while nothing is in progress.
    # @type: anyDuration
    interval: 3s
    # -- Number of consecutive observations that must agree before shepherd changes anything.
    # @min: 1
    # @max: 100
    confirmations: 3
    # -- Log the changes that shepherd would make, but do not make them. To pause shepherd for a while, annotate the
    # StatefulSet with `qdrant-shepherd.io/paused=true` instead.
    dryRun: false
    # -- Resources of the tend container.
    resources:
      # -- Requests.
      # @type: amounts
      requests: {cpu: 20m, memory: 64Mi}
      # -- Limits.
      # @type: amounts
      limits: {memory: 256Mi}

# -- How shepherd delays the stop of a pod. Needs shepherd.
rollout:
  # -- Maximum time that a restarting pod waits until each of its shards has an Active replica on another peer. After
  # that the pod only waits for the stop permit, so that pods still stop one at a time, and logs the unmet condition.
  # In a scale-down, a pod can wait longer for its drain, until one minute before terminationGracePeriodSeconds
  # ends.
  # @type: anyDuration
  maxWait: 30m
  # -- Time after which another pod can take the stop permit from a pod that stopped and has not come back. Until
  # maxWait, the shards of the next pod must still have Active replicas elsewhere.
  # @type: anyDuration
  permitFor: 5m
  # -- Time without a response from the API server after which a stopping pod relies on what its peers report. Pods then
  # stop one after another.
  # If the API server refuses the requests, for example because the release was deleted with its roles, the pod stops
  # after twice this time.
  # @type: anyDuration
  apiWait: 15s
  # -- The leader of the consensus hands over to another peer before it stops, so that writes need not wait for an
  # election. That uses an undocumented route, and only with the tested minor versions of Qdrant.
  transferLeadership: true
  # -- Before a pod restarts, its shards with one replica get a second one, until it is back. That needs three peers.
  temporaryReplicas:
    # -- Without them, such shards are unavailable during the restart. A standby makes none.
    enabled: true
    # -- Size of such shards in the whole cluster. A pod that has more than its even share stops without copies.
    # @type: size
    maxBytes: 256Mi
    # -- Time after which no more copies begin for a pod. One that has begun may take until `rollout.maxWait`.
    # @type: duration
    maxWait: 40s

# -- How shepherd spreads shards over peers. Needs shepherd.
rebalance:
  # -- What shepherd balances after a peer has joined: the number of replicas of each peer (count), their size in bytes
  # (size), or nothing (none).
  # @enum: none, count, size
  strategy: count
  # -- Maximum number of shard transfers that shepherd runs at the same time. Each transfer uses disk and network of
  # both peers, which slows searches.
  # @min: 1
  # @max: 32
  maxConcurrentTransfers: 2
  # -- Method of shepherd's shard transfers. null: snapshot for a replica of 64 MiB or more, else stream_records.
  # A snapshot spares the receiver the index build.
  # @type: string|null
  # @enum: stream_records, snapshot, wal_delta
  method: null
  # -- Collections that shepherd does not balance. It still moves them in drains and repairs.
  # @type: []string
  # @pattern: ^[^,]+$
  untouched: []
  # -- Drop all replicas of a shard beyond the replication factor of its collection. If false, shepherd drops only those
  # that it made itself, so replicas that you add for reads stay. After you lower a replication factor, set this to
  # true, or drop the replicas yourself. Shards of a shard key keep all their replicas either way.
  dropSurplus: false
  # -- Read the zones from the nodes when pods have no zone label (before Kubernetes 1.35). Creates a ClusterRole that
  # can read nodes.
  readNodeZones: false

# -- Shepherd compares replicas after each transfer and recovery, and in a background scan of all shards
# (docs/operations/compare.md). Needs shepherd.
compare:
  # -- Request rate of the scan, which never ends. A request reads about 2 MiB of one replica, often from another zone.
  # 0 disables the scan.
  # @min: 0
  # @max: 60000
  requestsPerMinute: 6
  # -- Repair a replica that has missed deletes or updates during its transfer. If false, shepherd only reports it, as
  # it does all other differences. A temporary replica is always repaired.
  repairTransfers: true

# -- tend keeps filtered searches right, and lets added pods add searches (docs/operations/search-tuning.md). Needs shepherd.
searchTuning:
  # -- Name the payload indexes that filters need, rebuild the graphs that are older than an index, and limit the fan-out
  # of reads. An unset `server.slowQuerySecs` is then 0, so a change restarts the pods.
  enabled: false
  # -- Collections that are not tuned.
  # @type: []string
  # @pattern: ^[^,]+$
  except: []

# -- A peer that is cut off from the others acknowledges writes that are lost later. The fence stops its server until
# the pod reaches its peers again (docs/operations/fence.md). Needs shepherd.
fence:
  # -- Fence a server that is cut off, or that acknowledges writes alone.
  enabled: true
  # -- Seconds without a majority before the server is fenced. Keep it below the time after which an isolated server
  # acknowledges writes alone (docs/performance.md).
  # @min: 3
  # @max: 60
  afterSeconds: 5

# -- What shepherd does in the first seconds after a node has died (docs/operations/node-failure.md). Needs shepherd.
nodeFailure:
  # -- The sidecars make new connections to a lost peer fail at once, and a pod that has lost its power gets its
  # replicas recovered. That needs the fence, three peers, and no mesh. With `guard.enabled`, tend also evicts a
  # proxy on a dead node. The price is a recovery after each silence of four seconds. A change restarts the pods.
  enabled: false

# -- What shepherd does about a peer that missed writes or lost its data. Needs shepherd.
# @former: bySidecar
recovery:
  # -- Replace a peer whose volume is gone, if each of its shards is Active on another peer. Shepherd drops its replicas
  # and removes the peer. The pod then joins as a new peer and receives replicas again.
  # If false, the pod waits and reports what to do. A shard whose only replica was on the lost volume always waits for
  # you to run `shepherd accept-loss`.
  replaceLostVolumes: false
  # -- Allow `shepherd replace POD`, which drains a peer, deletes the claims of its pod, and lets the pod join again on new
  # volumes (docs/operations/replace-node.md). Shepherd gets the permission to delete the claims of this StatefulSet.
  # Needs `guard.enabled`: an admission policy refuses each deletion that is not safe.
  deleteClaims: false
  # -- Replace a peer automatically if its volume is local to a node that is lost. This happens only while all other
  # peers work, only if each of its shards is Active on another peer, and at most twice a day. Needs `deleteClaims`.
  # Shepherd gets the permissions to read all nodes and PersistentVolumes.
  replaceLostNodes: false
  # -- How long a node must have been unreachable or deleted before it counts as lost. Choose more than a reboot takes.
  # @type: duration
  lostNodeAfter: 30m
  # -- Days to keep the state of a removed peer on its volume after the pod has joined again, if there is enough space.
  # @min: 0
  setAsideDays: 7

# -- A ValidatingAdmissionPolicy that refuses to scale the StatefulSet down below the highest replication factor, or
# while replicas are missing, not Active or being transferred. A second policy keeps unready pods on their revision
# during a stuck upgrade. With `recovery.deleteClaims`, a third checks each claim that shepherd deletes, and with
# `nodeFailure.enabled`, a fourth each pod that it evicts. Needs shepherd.
guard:
  # -- Create the policy. It is cluster-scoped, so you need permission to create admission policies to install the
  # release.
  enabled: false

##@ Indexing and search

# -- Defaults of the HNSW index of new collections. A request that creates a collection can override them.
# @former: onDisk
hnsw:
  # -- Edges of each node in the graph. A higher number improves recall, but uses more memory (about 8 x m bytes for
  # each vector) and slows indexing.
  # @min: 0
  m: 16
  # -- Candidates to consider while a graph is built point by point, as those of small segments are. This is also the
  # default `hnsw_ef` of a search: with a large value, set `hnsw_ef` in each request. null: it follows `effort`.
  # @type: integer|null
  # @min: 4
  efConstruct: 100
  # -- Builder of the graphs. With `auto`, a segment of 30,000 points or more gets the faster PiPNN, which follows
  # `effort`, ignores `efConstruct`, and needs more memory. `hnsw` builds every graph point by point.
  # @type: string|null
  # @enum: auto, hnsw
  # @default: the server's auto
  algorithm: null
  # -- Work that PiPNN spends on a graph. A higher effort improves recall, but takes more time and memory.
  # @type: string|null
  # @enum: low, medium, high, xhigh
  # @default: xhigh with an `efConstruct` above 200, high above 100, and else the server's medium
  effort: null
  # -- Size of the vectors in a segment, in KiB, below which a search (or the part that a filter selects) scans all of
  # them. The size is vectors x dimensions x 4 / 1024.
  # @min: 0
  fullScanThresholdKb: 10000
  # -- Threads that build one graph. 0: min(8, CPUs).
  # @min: 0
  maxIndexingThreads: 0
  # -- Where the graph is while the server runs. `cold` and `cached` are as for `collection.vectorsMemory`. `pinned`
  # always keeps it in memory, even if memory is short. A request that creates a collection can override `pinned` only
  # with `memory`, not with the older `on_disk`.
  # @enum: cold, cached, pinned
  # @type: string|null
  # @default: cached
  memory: null

# -- Background optimization of segments.
optimizers:
  # -- Size of the vectors in a segment, in KiB, above which the segment gets an index. 0: never build an index.
  # It applies to each segment of each shard, so a collection has no graph below threshold x shards x segments.
  # The default is the server's. The profiles lower it, so that 20,000 vectors of 768 dimensions get a graph.
  # @min: 0
  indexingThresholdKb: 10000
  # -- Maximum number of concurrent optimizations in each shard. null: no limit; 0: no optimizations.
  # @type: integer|null
  # @min: 0
  maxOptimizationThreads: null
  # -- Segments that a shard begins with, and into which the optimizer merges it as far as `maxSegmentSizeKb` allows.
  # 0: from 2 to 8, by the number of CPUs. Fewer segments improve throughput, more segments improve the latency of a
  # single query.
  # @min: 0
  # @max: 65530
  defaultSegmentNumber: 0
  # -- Maximum size of an optimized segment, in KiB. It bounds what is rewritten when new points get their graph.
  # null: what a build of 384 dimensions fits into a third of the memory limit, or without one the server's default.
  # @type: integer|null
  # @min: 1
  maxSegmentSizeKb: null
  # -- Share of deleted points above which a segment is vacuumed.
  # @min: 0
  # @max: 1
  deletedThreshold: 0.2
  # -- Minimum number of points in a segment that is vacuumed.
  # @min: 100
  vacuumMinVectorNumber: 1000
  # -- Seconds between two flushes.
  # @min: 1
  flushIntervalSec: 5
  # -- Hide new points from searches until they are indexed, so that searches stay fast during a large import.
  # @type: boolean|null
  preventUnoptimized: null

# -- Threads, rates and timeouts of the server.
performance:
  # -- Search threads. 0: chosen from the number of CPUs, which is best in most cases.
  # @min: 0
  # @max: 4096
  maxSearchThreads: 0
  # -- CPUs for optimizers. 0: leave one CPU or more to searches. Negative: all CPUs but this many. Positive: this many.
  optimizerCpuBudget: 0
  # -- Replicas of a shard to which an update is sent at the same time. null: all.
  # @type: integer|null
  # @min: 1
  updateConcurrency: null
  # -- Maximum number of updates from clients that a peer works on at the same time, in all collections together. Further
  # updates wait. null: the number of CPUs and at least 2, or no limit if `cluster.enabled` is false.
  # @type: integer|null
  # @min: 1
  updateRateLimit: null
  # -- Timeout of a search, in seconds.
  # @type: integer|null
  # @default: the server's 60
  # @min: 1
  searchTimeoutSec: null
  # -- Maximum number of concurrent automatic shard transfers to a peer, in each collection.
  # With more than one, Qdrant 1.21.0 can leave a small replica empty and Active until tend has repaired it.
  # @type: integer|null
  # @default: the server's, 1
  # @min: 1
  incomingShardTransfersLimit: null
  # -- Maximum number of concurrent automatic shard transfers from a peer, in each collection.
  # @type: integer|null
  # @default: the same
  # @min: 1
  outgoingShardTransfersLimit: null
  # -- Updates that each shard queues. When its queue is full, the next update waits, and so does the client that sent
  # it.
  # @type: integer|null
  # @default: the server's 200
  # @min: 1
  updateQueueSize: null
  # -- Read on-disk vectors with io_uring. The kernel and the seccomp profile must allow it.
  asyncScorer: false
  # -- Read everything that is `cold` with io_uring (`auto`), or nothing (`disabled`). null: only vectors, if
  # asyncScorer is true. If the kernel or the seccomp profile does not allow io_uring, the server maps the files into
  # memory instead.
  # @type: string|null
  # @enum: auto, disabled
  ioUring: null

# -- The write-ahead log. Each shard stores its log on the data volume; the log cannot have its own volume.
wal:
  # -- Size of each log file, in MiB. The server refuses writes when the volume has less than twice this space free.
  # @min: 1
  # @max: 262144
  capacityMb: 32
  # -- Log files to create in advance.
  # @min: 0
  # @max: 65530
  segmentsAhead: 0
  # -- Full log files that each shard of a new collection keeps. With `backup.incremental.log`, they must hold the writes
  # between two backups, and with a standby those of its longest outage.
  # @type: integer|null
  # @min: 1
  # @default: 8 with `backup.incremental.log`, otherwise the server's 1
  retainClosed: null

##@ Server

# -- Limits and features of the REST and gRPC servers, and the annotations of their pods.
server:
  # -- Maximum size of a request, in MiB.
  # @min: 1
  maxRequestSizeMb: 32
  # -- Threads that serve requests. 0: the number of CPUs minus one.
  # @min: 0
  # @max: 512
  maxWorkers: 0
  # -- Allow requests from browsers on other origins (CORS).
  cors: false
  # -- Serve the dashboard at `/dashboard`. The dashboard asks for the API key.
  dashboard: true
  # -- Seconds from which a search is slow, so that `/issues` names the fields that it filters without an index.
  # @type: number|null
  # @min: 0
  # @default: 0 with `searchTuning.enabled`, and else the server's 1.2
  slowQuerySecs: null
  # -- Additional annotations of the servers' pods alone, such as those that name the container `qdrant` or its volumes.
  # They take precedence over `podAnnotations`. A change restarts the servers.
  # @type: annotations
  podAnnotations: {}

# -- Log output of the server.
logging:
  # -- Log level, or a filter such as `INFO,storage=DEBUG`.
  level: INFO
  # -- Format of log lines: one JSON object per line, or plain text.
  # @enum: json, text
  format: json

# -- Anonymous usage statistics for the developers of Qdrant.
telemetry:
  # -- Send anonymous usage statistics.
  enabled: false

# -- Audit log of API requests, as JSON lines on the data volume, or on a dedicated volume with `persistence.audit`.
# Query it with `POST /audit/logs`.
audit:
  # -- Write the audit log.
  enabled: false
  # -- How often a new log file starts.
  # @enum: daily, hourly
  rotation: daily
  # -- Number of log files to keep. The oldest file is deleted first.
  # @min: 1
  maxLogFiles: 7
  # -- Log the client address from `X-Forwarded-For`. Enable this only behind a proxy that sets the header.
  trustForwardedHeaders: false
  # -- Print the log to the standard output of the container `shepherd-audit`, where log collectors find it.
  ship:
    # -- Ship the log. It requires shepherd.
    enabled: false
    # -- Ship allowed reads too. They are most of the log.
    reads: true
  # -- Size of a pod's log above which its oldest files are deleted, with `ship` only after they are shipped. The
  # current file always stays, so use hourly rotation. It requires shepherd.
  # @type: string|null
  # @pattern: ^[1-9][0-9]*[MGT]i?$
  maxSize: null

# -- Any other Qdrant setting, in Qdrant's configuration syntax. It is merged over the settings above.
# The server silently ignores keys that it does not know. To check what is in effect, use `kubectl port-forward` and
# `GET /telemetry?details_level=10`.
# @type: serverConfig
config: {}

##@ Applications

# -- Collections that shepherd creates and updates, by name (docs/applications.md). Each has `config` (the body of
# Qdrant's request to create it), `indexes`, `allowRebuild` and `retention`. Removing one deletes nothing.
# @type: collections
collections: {}

# -- Aliases, by name. Each has a `collection`; with `movable: true`, shepherd only creates it.
# Its `retention` applies to the collection that it points to.
# @type: aliases
aliases: {}

##@ Storage

# -- Volumes of the pods.
# @former: scratch
persistence:
  # -- Collections and consensus state, in the claim `qdrant-storage-<pod>`. A claim of that name that exists is used as
  # it is. Use block or local storage only: Qdrant warns of data corruption on NFS.
  data:
    # -- Size. With shepherd, an upgrade that raises it grows the claims (docs/operations/grow.md).
    # @type: size
    size: 10Gi
    # -- StorageClass. null: the default of the cluster. "": no class, for volumes that were created manually.
    # @type: nameOrEmpty|null
    storageClass: null
    # -- VolumeAttributesClass, for storage drivers that can change the performance of a volume (Kubernetes 1.34 or later).
    # @type: name|null
    volumeAttributesClass: null
    # -- Access modes.
    # @type: []string
    # @enum: ReadWriteOnce, ReadWriteOncePod, ReadWriteMany
    accessModes: [ReadWriteOnce]
    # -- Annotations of the claims.
    # @type: annotations
    annotations: {}
    # -- Labels of the claims.
    # @type: labels
    labels: {}
  # -- Snapshots of collections, in the claim `qdrant-snapshots-<pod>`.
  snapshots:
    # -- Create a claim for snapshots. Without it, snapshots are stored in an emptyDir and deleted with the pod.
    enabled: true
    # -- Size.
    # @type: size
    size: 10Gi
    # -- StorageClass. null: the default of the cluster.
    # @type: nameOrEmpty|null
    storageClass: null
    # -- VolumeAttributesClass, for storage drivers that can change the performance of a volume (Kubernetes 1.34 or later).
    # @type: name|null
    volumeAttributesClass: null
    # -- Access modes.
    # @type: []string
    # @enum: ReadWriteOnce, ReadWriteOncePod, ReadWriteMany
    accessModes: [ReadWriteOnce]
    # -- Annotations of the claims.
    # @type: annotations
    annotations: {}
    # -- Labels of the claims.
    # @type: labels
    labels: {}
  # -- The audit log, in the claim `qdrant-audit-<pod>`. Enable it when you install: an upgrade cannot add a claim.
  audit:
    # -- Create a claim for the audit log, so that it cannot fill the data volume. Without it, the audit log is stored
    # on the data volume. See `audit.enabled`.
    enabled: false
    # -- Size. It must hold `audit.maxLogFiles` files.
    # @type: size
    size: 10Gi
    # -- StorageClass. null: the default of the cluster.
    # @type: nameOrEmpty|null
    storageClass: null
    # -- VolumeAttributesClass, for storage drivers that can change the performance of a volume (Kubernetes 1.34 or later).
    # @type: name|null
    volumeAttributesClass: null
    # -- Access modes.
    # @type: []string
    # @enum: ReadWriteOnce, ReadWriteOncePod, ReadWriteMany
    accessModes: [ReadWriteOnce]
    # -- Annotations of the claims.
    # @type: annotations
    annotations: {}
    # -- Labels of the claims.
    # @type: labels
    labels: {}
  # -- How an upgrade changes `size` and `storageClass` of the volumes above. Needs shepherd; without it, Kubernetes refuses
  # such an upgrade.
  growth:
    # -- Before each upgrade and rollback, a hook Job compares the claim templates of the StatefulSet with the values.
    # If they differ, it checks that the claims can grow, and replaces the StatefulSet while its pods keep running.
    # Shepherd then grows the claims.
    enabled: true
    # -- Allow changes that existing claims cannot follow: a smaller size, another class, or a larger size in a class
    # that cannot expand. They apply only to new claims, such as those of `shepherd replace`.
    newClaimsOnly: false
    # -- How long a file system may take to grow after its device. After that, shepherd restarts the pod, one at a time.
    # @type: duration
    restartAfter: 5m
  # -- What happens to the claims. The chart refuses `whenScaled: Delete`, because it erases the data
  # of a peer that was not drained.
  retentionPolicy:
    # -- When the StatefulSet is deleted, for example by `helm uninstall`.
    # @enum: Retain, Delete
    whenDeleted: Retain
    # -- When the StatefulSet is scaled down.
    # @enum: Retain, Delete
    whenScaled: Retain

# -- A StorageClass for the volumes. It is kept when the release is uninstalled, because the volumes still refer to it.
storageClass:
  # -- Create the StorageClass. It is cluster-scoped. If a class of this name already exists, the
  # chart leaves it as it is.
  create: false
  # -- Name of the StorageClass. A volume uses it only if its `storageClass` is set to this name.
  # @type: name
  name: qdrant-fast
  # -- CSI driver.
  # @type: qualifiedName
  provisioner: ebs.csi.aws.com
  # -- Parameters of the driver. Every value is a string, and null removes one that a profile has set.
  # @type: strings
  parameters: {}
  # -- What happens to a volume when its claim is deleted.
  # @enum: Retain, Delete
  reclaimPolicy: Retain
  # -- When volumes are created. WaitForFirstConsumer creates a volume in the zone of its pod.
  # @enum: WaitForFirstConsumer, Immediate
  volumeBindingMode: WaitForFirstConsumer
  # -- Allow claims to be expanded.
  allowVolumeExpansion: true
  # -- Mount options.
  # @type: []string
  mountOptions: []
  # -- Annotations.
  # @type: annotations
  annotations: {}

##@ Backup

# -- Backups to an object store. They need shepherd. The Jobs (backup, prune, verify, restore) read AWS_ACCESS_KEY_ID
# and AWS_SECRET_ACCESS_KEY, or AZURE_STORAGE_KEY, from a Secret: each from its own, or all from `sharedSecret`.
backup:
  # -- Create the CronJobs.
  enabled: false
  # -- Suspend the CronJobs, for example until a restore has ended.
  suspend: false
  # -- When a backup begins, in UTC. Fields are numbers, lists of them, `*` or `*/N`.
  # @type: schedule
  schedule: 0 2 * * *
  # -- Hours in UTC in which the copy of a shard may begin, such as `22:00-06:00`. Outside them, the backup fails.
  # @type: string|null
  # @pattern: ^([01][0-9]|2[0-3]):[0-5][0-9]-([01][0-9]|2[0-3]):[0-5][0-9]$
  window: null
  # -- Age up to which a failed backup is resumed instead of restarted. More than 3d counts as 3d.
  # @type: duration
  resumeWithin: 6h
  # -- Recovery point objective: how old the newest backup may be. After that an alert fires, and nothing is pruned. It
  # must cover the interval of the schedule and the time that a backup takes.
  # @type: duration
  rpo: 30h
  # -- A backup or a prune that takes longer is terminated. null: `rpo`.
  # @type: duration|null
  deadline: null
  # -- Recovery time objective: an alert fires if a verification takes longer.
  # @type: duration
  rto: 1h
  # -- Collections that are not backed up. `*` matches any text.
  # @type: []string
  # @pattern: ^[^,"]+$
  exclude: []
  # -- Other clusters whose backups under the same prefix this one may continue and prune, for example the one that it was
  # restored from. `shepherd backups` lists them.
  # @type: []string
  # @pattern: ^[0-9a-f]{16}$
  takeOver: []
  # -- One Secret for all Jobs, instead of each `existingSecret`. The verify Job can then run in the release's namespace.
  # @type: name|null
  sharedSecret: null
  # -- Secret of the backup Job. Shepherd's Deployment uses its access key too, to list the backups.
  # @type: name
  existingSecret: qdrant-backup
  # -- Annotations of the ServiceAccounts of the backup Job and of tend, for a cloud identity.
  # @type: annotations
  serviceAccountAnnotations: {}
  # -- Backups that store only what has changed (docs/operations/incremental.md).
  incremental:
    # -- Share sealed segments between backups. The store's policies must cover `v2/`, and an object lock must last
    # `retention.within` plus `fullEvery`.
    enabled: false
    # -- Age from which a segment is stored again. It bounds how many backups one damaged object can break. A log is
    # renewed after half of it.
    # @type: duration
    fullEvery: 7d
    # -- Store only the new entries of each shard's WAL between rare copies of its segments, for a `schedule` of every 5
    # to 15 minutes. It needs an API key, opens port 6340 of the sidecars to the backup Job, and restarts the servers.
    log: false
  # -- The object store.
  store:
    # -- Kind of store: S3 or a compatible one, Azure Blob Storage, or Google Cloud Storage with `cloudIdentity`
    # (docs/operations/backup-stores.md). Only s3 uses `region`, `pathStyle`, `virtualHostedStyle` and `dualStack`.
    # @enum: s3, azure, gcs
    provider: s3
    # -- Azure storage account.
    # @type: string|null
    # @pattern: ^[a-z0-9]{3,24}$
    account: null
    # -- Name of the bucket or Azure container, which must exist.
    # @type: name|null
    bucket: null
    # -- Folder in the bucket. Give each cluster its own.
    # @type: string|null
    # @pattern: ^[A-Za-z0-9_][A-Za-z0-9_./-]*$
    # @default: `<namespace>/<fullname>`
    prefix: null
    # -- URL of the store. null: that of Amazon, Azure or Google.
    # @type: string|null
    # @pattern: ^https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?$
    endpoint: null
    # -- Region of the bucket. null: detected from the store; for Amazon S3, the lookup starts in AWS_REGION.
    # @type: name|null
    region: null
    # -- Put the bucket into the path of requests, not into the host name. false: the endpoint decides.
    pathStyle: false
    # -- Put the bucket into the host name. false: only for Amazon, Google and Alibaba.
    virtualHostedStyle: false
    # -- Without `endpoint`, use Amazon's hosts for IPv4 and IPv6. The private DNS of an interface endpoint may lack them.
    dualStack: true
    # -- Private CAs of the store, as PEM.
    # @type: string|null
    ca: null
    # -- Key with which the store encrypts new objects (SSE-KMS). Only for s3.
    # @type: string|null
    kmsKeyId: null
    # -- Use the identities of the ServiceAccounts instead of keys, such as IRSA or the workload identity of AKS or GKE.
    cloudIdentity: false
    # -- Egress rules of the network policies that lead to the store.
    # @type: []object
    # @default: any address, at the port of `endpoint`
    egress: []
  # -- Encryption with age, before the data leaves the cluster.
  encryption:
    # -- Encrypt the backups.
    enabled: true
    # -- Public keys from `age-keygen`. The identity of any one of them can read a backup.
    # @type: []string
    # @pattern: ^age1[a-z0-9]{58,}$
    recipients: []
  # -- Public Ed25519 keys, of which one must have signed a backup. The backup Job then signs with the entry
  # `signing-key` of its Secret.
  # @type: []string
  # @pattern: ^MCowBQYDK2VwAyEA[A-Za-z0-9+/]{43}=$
  publicKeys: []
  # -- Compress the backups with zstd.
  compress: true
  # -- Number of shards that are copied at the same time. Each takes the memory of five parts, or ten with `incremental`.
  # @min: 1
  # @max: 64
  parallel: 2
  # -- Minimum size of the parts of an upload, 5Mi to 5Gi. It is raised until 10,000 parts hold a shard that fills its
  # volume.
  # @type: size
  partSize: 16Mi
  # -- Bytes per second that a backup reads, such as 50Mi. Optimizers of a shard wait while it is read. null: unlimited.
  # @type: size|null
  maxRate: null
  # -- Resources of shepherd's container in each Job.
  resources:
    # -- Requests.
    # @type: amounts
    requests: {cpu: 100m, memory: 256Mi}
    # -- Limits. `memory: auto` follows from `parallel` and the size of the parts, and is at least 512Mi.
    # @type: autoAmounts
    limits: {memory: auto}
  # -- A backup stays if any rule keeps it. The newest backup and the newest verified one always stay.
  retention:
    # -- Keep all backups of this age or less.
    # @type: duration
    within: 30d
    # -- Keep this many of the newest backups.
    # @min: 0
    last: 0
    # -- Keep the last backup of each of this many days.
    # @min: 0
    daily: 0
    # -- Keep the last backup of each of this many weeks.
    # @min: 0
    weekly: 0
    # -- Prune nothing while the newest backup has lost more than this percentage of the points of an earlier one.
    # @min: 0
    # @max: 100
    maxShrinkPercent: 50
  # -- The Job that deletes expired backups.
  prune:
    # -- Create the CronJob. Without it, no backup is ever deleted.
    enabled: true
    # -- Cron schedule, in UTC.
    # @type: schedule
    schedule: 0 12 * * *
    # -- Secret of the Job.
    # @type: name
    existingSecret: qdrant-prune
    # -- Annotations of the Job's ServiceAccount.
    # @type: annotations
    serviceAccountAnnotations: {}
  # -- The Job that restores the newest backup into a scratch server, and checks it.
  verify:
    # -- Create the CronJob.
    enabled: false
    # -- Existing namespace for the Job. Without `sharedSecret`, it must differ from the release's, so that the release
    # cannot read old backups.
    # @type: string|null
    # @pattern: ^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$
    namespace: null
    # -- Cron schedule, in UTC.
    # @type: schedule
    schedule: 0 8 * * *
    # -- An alert fires if the newest verified backup is older.
    # @type: duration
    within: 3d
    # -- Secret of the Job, in the Job's namespace. The entry `identity` has an age private key.
    # @type: name
    existingSecret: qdrant-verify
    # -- Annotations of the Job's ServiceAccount.
    # @type: annotations
    serviceAccountAnnotations: {}
    # -- Size of the scratch volume: at least three times the largest shard.
    # @type: size
    size: 50Gi
    # -- StorageClass of the scratch volume, which should delete volumes. null: a second class, if this release
    # creates `storageClass`, and otherwise the default class.
    # @type: name|null
    storageClass: null
    # -- Resources of the scratch server, which loads 1 GiB or one shard at a time.
    resources:
      # -- Requests.
      # @type: amounts
      requests: {cpu: 250m, memory: 1Gi}
      # -- Limits.
      # @type: amounts
      limits: {memory: 4Gi}
  # -- The template for restores: a suspended CronJob.
  restore:
    # -- Secret of the Job, with the entry `identity` too. Create it for a restore, and delete it afterwards.
    # @type: name
    existingSecret: qdrant-restore
    # -- Annotations of the Job's ServiceAccount.
    # @type: annotations
    serviceAccountAnnotations: {}

# -- Sets of VolumeSnapshots of the data volumes of all peers (docs/operations/snapshots.md). They need shepherd, and a CSI
# driver with snapshots. They are deleted with the namespace, so they do not replace `backup`.
volumeSnapshots:
  # -- Create the CronJob. Its Job takes a set, and then deletes the sets that have expired.
  enabled: false
  # -- Suspend the CronJob.
  suspend: false
  # -- When a set is taken, in UTC. Fields are numbers, lists of them, `*` or `*/N`.
  # @type: schedule
  schedule: 0 1 * * *
  # -- VolumeSnapshotClass. null: the default of the driver. Its `deletionPolicy` must be `Delete`, or expired snapshots
  # remain in the storage system.
  # @type: name|null
  className: null
  # -- Without `className`, create and use a VolumeSnapshotClass for the driver `storageClass.provisioner`.
  createClass: false
  # -- How long a Job waits for a cluster at rest, in which all peers answer and no shard is transferred. It waits as long for
  # the driver to take the snapshots.
  # @type: duration
  patience: 30m
  # -- Time after which a set that is not ready to use is deleted, and its Job fails.
  # @type: duration|null
  # @default: nine tenths of the interval of `schedule`
  readyWithin: null
  # -- Recovery point objective: how old the newest set may be. After that an alert fires, and nothing is pruned. It
  # must cover the interval of the schedule and the time until a set is ready to use. A Job that takes longer is
  # terminated.
  # @type: duration
  rpo: 30h
  # -- Which sets stay. A set stays if any rule keeps it, and the newest complete one always stays.
  retention:
    # -- Keep all sets of this age or less.
    # @type: duration
    within: 30d
    # -- Also keep this many of the newest sets.
    # @min: 0
    last: 0
    # -- Also keep the last set of each of this many days.
    # @min: 0
    daily: 0
    # -- Also keep the last set of each of this many weeks.
    # @min: 0
    weekly: 0
    # -- Prune nothing if the newest set has lost more than this percentage of the points of an earlier one.
    # @min: 0
    # @max: 100
    maxShrinkPercent: 50

# -- A second release, in another region, that follows this one or that this one follows (docs/operations/standby.md).
standby:
  # -- `primary` lets a standby read through the proxy. `standby` refuses writes, and copies `source`. Both require shepherd and
  # `proxy.only`. A change restarts the proxy and tend, and no server. null: the release is not one of a pair.
  # @type: string|null
  # @enum: primary, standby
  role: null
  # -- REST address of the other region's proxy, such as https://qdrant.eu.example.com:6333. A primary with it refuses writes
  # once that region is promoted.
  # @type: string|null
  # @pattern: ^https?://([A-Za-z0-9.-]+|\[[0-9A-Fa-f:]+\])(:[1-9][0-9]{0,4})?/?$
  source: null
  # -- ConfigMap whose entry `ca.crt` verifies `source`. null: the system's CAs.
  # @type: name|null
  caConfigMap: null
  # -- Secret whose entry `api-key` is the other region's key. null: both regions have the same key, which tokens require.
  # @type: name|null
  existingSecret: null
  # -- Where `source` is, as `to` entries of a network policy. Empty allows its port and 6333 on every address.
  # @type: []object
  egress: []
  # -- Time from the start of one cycle to the next. Each cycle copies the points that have changed.
  # @type: duration
  interval: 1s
  # -- How long to wait for a replica that is away: one of the primary if another costs a whole copy of over 256 MiB, and one of
  # the standby before a whole copy drops it.
  # @type: duration
  patience: 5m
  # -- Average bytes per second from the primary, such as 50Mi, kept by pauses between reads. null: unlimited.
  # @type: size|null
  maxBytesPerSecond: null
  # -- Recovery point objective: an alert fires if the copy is older.
  # @type: duration|null
  # @default: five times `interval`, and at least 1m
  rpo: null
  # -- Deprecated, and without effect: deletes are as current as writes.
  # @type: duration|null
  deletesRpo: null
  # -- The only versions of Qdrant that both regions may run, such as 1.21.0. For an upgrade, add those of
  # its steps, and keep the one that runs.
  # If it is empty, the follower copies with every version that has not failed `shepherd check --features`.
  # @type: []string
  serverVersions: []

##@ Network

# -- The Service for clients, `<fullname>`, with ports 6333 (REST) and 6334 (gRPC). It never exposes port 6335.
service:
  # -- Type. The chart refuses `LoadBalancer`: for access from outside the cluster, see loadBalancer, ingress and gateway.
  # @enum: ClusterIP, NodePort, LoadBalancer
  type: ClusterIP
  # -- Ports on the nodes, for type NodePort. null: Kubernetes chooses.
  nodePorts:
    # -- REST.
    # @type: port|null
    http: null
    # -- gRPC.
    # @type: port|null
    grpc: null
  # -- Annotations.
  # @type: annotations
  annotations: {}
  # -- Send all requests from one client address to the same pod. Clients then read their own writes, but load is spread
  # less evenly.
  sessionAffinity:
    # -- Enable session affinity.
    enabled: false
    # -- Seconds without a connection after which a client can be sent to another pod.
    # @min: 1
    # @max: 86400
    timeoutSeconds: 10800
  # -- Address families of all Services: SingleStack, PreferDualStack, RequireDualStack. null: the default of the
  # cluster.
  # With a dual-stack policy, or with IPv6 in ipFamilies, the server listens on IPv4 and IPv6. Set one of them in an
  # IPv6-only cluster too.
  # @type: string|null
  # @enum: SingleStack, PreferDualStack, RequireDualStack
  ipFamilyPolicy: null
  # -- Address families in order of preference.
  # @type: []string
  # @enum: IPv4, IPv6
  ipFamilies: []
  # -- appProtocol of the gRPC port, a hint for proxies and service meshes, such as `kubernetes.io/h2c` or `grpc`.
  # @type: qualifiedName|null
  grpcAppProtocol: null
  # -- Prefer pods that are near the client, by zone or node. Load is then spread less evenly. PreferSameZone and
  # PreferSameNode need Kubernetes 1.35, and PreferClose, which is the older word for the same zone, 1.31.
  # @type: string|null
  # @enum: PreferClose, PreferSameZone, PreferSameNode
  trafficDistribution: null

# -- A Service of type LoadBalancer, `<fullname>-lb`, with ports 6333 and 6334 only.
loadBalancer:
  # -- Create the Service. Set an API key and sourceRanges first.
  enabled: false
  # -- Annotations, such as those that request an internal load balancer from a cloud provider.
  # @type: annotations
  annotations: {}
  # -- Load balancer class.
  # @type: qualifiedName|null
  class: null
  # -- Networks that can connect, such as 10.0.0.0/8. The network policy admits them too. To admit everybody, use 0.0.0.0/0.
  # @type: []cidr
  sourceRanges: []
  # -- Use the session affinity of service.sessionAffinity here too. Some cloud load balancers do not support it, and
  # some of those never get an address.
  sessionAffinity: false
  # -- External traffic policy. Local keeps the client address and avoids a hop. Cluster spreads load evenly, but the
  # network policy sees the address of a node instead of the client's.
  # @enum: Local, Cluster
  externalTrafficPolicy: Local

# -- A proxy (nginx) between clients and the servers. It adds security headers, rate-limits each client, refuses
# administrative requests, and logs each request with its id. `loadBalancer`, `ingress` and
# `gateway` then lead to it. Clients in the cluster can use it too, as `<fullname>-proxy` with ports 6333 and 6334.
proxy:
  # -- Create the proxy.
  enabled: false
  # -- Number of pods.
  # @min: 1
  # @max: 100
  replicas: 2
  # -- Spread searches over all ready servers, also those of one connection.
  spreadSearches: false
  # -- Tie no client to a pod, so that a lost node costs it seconds instead of a minute. The Services before and behind
  # the proxy then ignore `service.sessionAffinity`, and snapshots go to the first pod. It has no effect with
  # `mesh.provider`.
  spreadRequests: false
  # -- Image of nginx that runs without root.
  # Take 1.30.9, 1.31.11 or later: earlier versions have flaws that need no key. The default image of an
  # earlier chart is replaced by this one, unless it has a digest.
  image:
    # -- Registry, instead of the one in `repository`.
    # @type: string|null
    # @pattern: ^[^\s/]+(/[^\s/]+)*$
    registry: null
    # -- Repository, including the registry.
    # @pattern: ^[^\s]+$
    repository: docker.io/nginx/nginx-unprivileged
    # -- Tag.
    # @pattern: ^[a-zA-Z0-9_][-a-zA-Z0-9_.]{0,127}$
    tag: 1.30.9
    # -- Digest (`sha256:…`). It takes precedence over the tag and pins the exact image.
    # @type: string|null
    # @pattern: ^sha256:[0-9a-f]{64}$
    digest: null
    # -- Image pull policy.
    # @enum: Always, IfNotPresent, Never
    pullPolicy: IfNotPresent
  # -- Worker processes of nginx in each pod.
  # @min: 1
  # @max: 64
  workers: 2
  # -- Refuse `networkPolicy.clients` at the servers, so that clients can only use the proxy.
  only: false
  # -- Allow administrative requests, such as `/metrics`, full snapshots and changes of the
  # cluster. What the dashboard reads is allowed in any case, if `server.dashboard` is true.
  administration: false
  # -- Limits for each client, and outer bounds of the queue against overload, which needs shepherd. Each pod of the proxy
  # counts separately.
  limits:
    # -- Concurrent writes of points with one key. All keys together get a quarter more. null: 500 for each core of a
    # server's CPU limit, or else of its request, which counts as at least half a core. More than two pods of the proxy
    # share the places of two.
    # @type: integer|null
    # @min: 1
    # @max: 50000
    writes: null
    # -- The same for searches and the other reads of points. null: 250 for each core.
    # @type: integer|null
    # @min: 1
    # @max: 50000
    searches: null
    # -- Requests per second from one address.
    # @min: 1
    requestsPerSecond: 2000
    # -- Requests above the limit that are still served at once.
    # @min: 0
    burst: 4000
    # -- Concurrent requests from one address. Each gRPC call counts, also on a shared connection.
    # @min: 1
    # @max: 65535
    connections: 4000
    # -- Requests per second with the same API key. null: no limit.
    # @type: integer|null
    # @min: 1
    requestsPerSecondOfKey: null
  # -- Changes to the security headers of REST responses, by name. An empty value removes a header.
  # @type: strings
  headers: {}
  # -- Networks of load balancers and proxies in front of this one. nginx takes the client's address from what they send.
  # @type: []cidr
  trustedNetworks: []
  # -- Expect the PROXY protocol from the load balancer. The ports then accept nothing else, also from clients in
  # the cluster.
  proxyProtocol: false
  # -- TLS for clients. It is independent of `tls`, so the certificate can come from a public CA.
  tls:
    # -- Name of a Secret of type `kubernetes.io/tls`. nginx notices a renewed certificate automatically.
    # @type: name|null
    existingSecret: null
    # -- Without `existingSecret`, serve the certificate of `tls`, which then has the names of the proxy's Services too. The
    # proxy gets the private key of the peers.
    shareServerCertificate: false
    # -- Refuse a proxy without TLS beside servers with `tls.mode: strict`, unless `proxy.only` is set.
    # @type: boolean|null
    requiredIfStrict: null
  # -- Resources of the container.
  resources:
    # -- Requests.
    # @type: amounts
    requests: {cpu: 100m, memory: 64Mi}
    # -- Limits.
    # @type: amounts
    limits: {memory: 1Gi}

# -- An Ingress for the REST API.
ingress:
  # -- Create the Ingress.
  enabled: false
  # -- Ingress class.
  # @type: name|null
  className: null
  # -- Annotations. Raise the controller's limit on bodies for uploads: `nginx.ingress.kubernetes.io/proxy-body-size: 32m`.
  # @type: annotations
  annotations: {}
  # -- With these annotations, the Ingress gets a Service of its own, `<fullname>-rest`. Traefik reads the protocol of the
  # backend there (docs/connect.md).
  # @type: annotations
  serviceAnnotations: {}
  # -- Hosts: `- host: q.example.org`, `paths: [{path: /, pathType: Prefix, port: http}]`. `port` is http or grpc,
  # or 6333 or 6334. `serviceName` selects a Service other than that of this release.
  # @type: []object
  hosts: []
  # -- TLS: `- secretName: …`, `hosts: […]`.
  # @type: []object
  tls: []
  # -- A second Ingress, `<fullname>-grpc`. Controllers choose the protocol of a whole Ingress by its annotations.
  grpc:
    # -- Create the Ingress. It does not need `ingress.enabled`.
    enabled: false
    # -- Ingress class.
    # @type: name|null
    # @default: ingress.className
    className: null
    # -- Annotations, such as `nginx.ingress.kubernetes.io/backend-protocol: GRPC` (with TLS behind it, `GRPCS`).
    # @type: annotations
    annotations: {}
    # -- As `ingress.serviceAnnotations`, for the Service `<fullname>-grpc`.
    # @type: annotations
    serviceAnnotations: {}
    # -- Hosts, as in `ingress.hosts`. The default `port` is grpc.
    # @type: []object
    hosts: []
    # -- TLS, as in `ingress.tls`. Most controllers serve gRPC only with it.
    # @type: []object
    tls: []

# -- Routes of the Gateway API.
gateway:
  # -- REST API.
  httpRoute:
    # -- Create the HTTPRoute.
    enabled: false
    # -- Gateways: `- name: …`, `namespace: …`, `sectionName: …`.
    # @type: []object
    parentRefs: []
    # -- Host names.
    # @type: []hostname
    hostnames: []
    # -- Annotations.
    # @type: annotations
    annotations: {}
    # -- Timeouts of the rule, such as `{request: 1h}`. Some gateways end a request after 15 seconds by default.
    # @type: strings
    timeouts: {}
  # -- gRPC API.
  grpcRoute:
    # -- Create the GRPCRoute.
    enabled: false
    # -- Gateways: `- name: …`, `namespace: …`, `sectionName: …`.
    # @type: []object
    parentRefs: []
    # -- Host names.
    # @type: []hostname
    hostnames: []
    # -- Annotations.
    # @type: annotations
    annotations: {}
  # -- A BackendTLSPolicy (Gateway API 1.4). A route needs it if its backend accepts only TLS: with `tls.mode: strict`, or
  # behind the proxy with `proxy.tls`.
  backendTLSPolicy:
    # -- Create the BackendTLSPolicy.
    enabled: false
    # -- ConfigMap with the CA in its entry `ca.crt`.
    # @type: name|null
    # @default: shepherd's `<fullname>-trust`; with `proxy.tls.existingSecret`, the system's CAs
    caConfigMap: null
    # -- Name that the backend's certificate must have. It is required with `proxy.tls.existingSecret`.
    # @type: name|null
    # @default: that of the Service
    hostname: null

# -- Service mesh (docs/operations/service-mesh.md).
mesh:
  # -- Add all pods to this mesh with native sidecars, declare the protocols of the ports, and exclude those that need direct
  # connections. With istio, also create DestinationRules with consistent-hash affinity.
  # @type: string|null
  # @enum: istio, linkerd
  provider: null

##@ Security

# -- API keys.
auth:
  # -- Name of an existing Secret with the keys. Without a key, the server accepts every request that reaches it.
  # Create the Secret first: `kubectl create secret generic qdrant-keys --from-literal=api-key="$(openssl rand -hex
  # 32)"`
  # @type: name|null
  existingSecret: null
  # -- Create the Secret `<fullname>-keys` with an API key and a read-only key in a hook Job. The job never changes or
  # deletes an existing Secret. Needs shepherd.image. To use your own keys, set existingSecret instead.
  generate: false
  # -- Entries of the Secret. Only the first one is required.
  keys:
    # -- Entry with the key for all operations.
    # @type: entry
    apiKey: api-key
    # -- Entry with the read-only key.
    # @type: entry
    readOnlyApiKey: read-only-api-key
    # -- Entry with a second key for all operations, to rotate keys without downtime (docs/operations/rotate-keys.md).
    # @type: entry
    altApiKey: alt-api-key
  # -- Any text or number. A change restarts the pods one by one, so that the servers read the Secret again. Shepherd
  # notices a change of the Secret automatically.
  # @type: string|integer
  revision: ""
  # -- Require the API key between peers too (port 6335). Without a cluster to ask, as under Argo CD, set it to false for
  # the rollout that turns the key on.
  # @type: boolean|null
  # @default: true with an API key, once all running servers have it
  enforceInternal: null
  # -- A token for each application, in the Secret `FULLNAME-token-NAME` (docs/applications.md). Each has `collections`
  # (read, write or manage, by name), `lifetime`, `revision` and `namespace`. Adding the first token or removing the last
  # restarts the pods. Set a token to null to revoke it.
  # @type: tokens
  tokens: {}

# -- TLS for REST, gRPC, metrics and peers.
# @former: enabled
tls:
  # -- strict: every port accepts only TLS. none: no port does. permissive is reserved for a later version. The mode
  # cannot change while a cluster runs.
  # @enum: none, strict, permissive
  # @type: string|null
  # @default: none
  mode: null
  # -- Where the certificate comes from. shepherd: from a CA of its own, which shepherd creates and renews.
  # certManager: from a Certificate that the chart creates for cert-manager. secret: from `existingSecret`. A change from
  # or to shepherd needs a stop of all pods.
  # @enum: shepherd, certManager, secret
  issuer: secret
  # -- Name of the Secret with the certificate. The certificate must be valid for
  # `*.<fullname>-headless.<namespace>.svc.<clusterDomain>` and for the names that clients use.
  # @type: name|null
  existingSecret: null
  # -- The Certificate for cert-manager.
  certManager:
    # -- Name of the issuer. Its CA must be private: a public CA does not issue client certificates,
    # which peers need.
    # @type: name|null
    issuerName: null
    # -- Kind of the issuer: Issuer, ClusterIssuer, or that of an external issuer.
    # @pattern: ^[A-Z][A-Za-z0-9]*$
    issuerKind: Issuer
    # -- API group of the issuer.
    # @type: name
    issuerGroup: cert-manager.io
    # -- Common name of the certificate, for an issuer that requires one, as Vault does by default. null: none.
    # @type: string|null
    # @pattern: ^.{1,64}$
    commonName: null
    # -- Renew when this share of the lifetime is left, instead of at `tls.renewBefore`. Set it for an issuer that can
    # shorten the lifetime, as Vault does. Needs cert-manager 1.16.
    # @type: integer|null
    # @min: 1
    # @max: 99
    renewBeforePercentage: null
  # -- How long a certificate of shepherd or cert-manager is valid: 1h to 365d.
  # @type: duration
  lifetime: 90d
  # -- How long before its expiry the certificate is renewed. At least 5m.
  # @type: duration
  renewBefore: 30d
  # -- DNS names and IP addresses of the certificate, in addition to the names of the Services in the cluster. Shepherd's
  # CA also adds `localhost` and its addresses.
  # @type: []string
  extraNames: []
  # -- Entry with the certificate chain.
  # @type: entry
  certKey: tls.crt
  # -- Entry with the private key.
  # @type: entry
  keyKey: tls.key
  # -- Entry with the CAs that peers trust.
  # @type: entry
  caKey: ca.crt
  # -- Use TLS with client certificates between peers too. This cannot change in an existing cluster, because the
  # addresses of the peers contain http or https.
  p2p: true
  # -- Seconds after which the REST and metrics servers read the files again. gRPC and peer connections read them only
  # at startup.
  # @min: 1
  reloadSec: 60
  # -- What shepherd does when a certificate was renewed. auto: it replaces the pods one by one. manual: it only reports
  # it.
  # @enum: auto, manual
  restart: auto
  # -- Time that clients have to read a new CA of cert-manager or of your Secret before a server uses it. At least
  # 2m, which the kubelet may need to update the files of a pod.
  # @type: duration
  clientDelay: 10m

# -- Network policies for the pods. They need a CNI plugin that enforces them.
networkPolicy:
  # -- Create the network policies.
  enabled: true
  # -- Who can connect to ports 6333 and 6334, as `from` entries of a NetworkPolicy. The default is every pod in the
  # namespace. For clients outside the cluster, add `- ipBlock: {cidr: …}`.
  # @type: []object
  # @required: null reads as nobody, and would mean the default
  clients:
    - podSelector: {}
  # -- Who can connect to the metrics port, as `from` entries of a NetworkPolicy.
  # @type: []object
  # @required: as clients
  metrics:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
  # -- Additional ingress rules, as in a NetworkPolicy.
  # @type: []object
  extraIngress: []
  # -- Addresses of the API server, which shepherd calls: the `to` of the egress rule for apiServerPorts. Empty: any
  # address.
  # A wrong list cuts shepherd off; docs/security.md says which addresses it needs.
  # @type: []object
  apiServer: []
  # -- Ports of the API server: that of the server itself, and 443 of the Service `kubernetes`.
  # @type: []port
  apiServerPorts: [443, 6443, 8443, 16443]
  # -- Addresses of the DNS servers: the `to` of the egress rule for dnsPorts. Empty: any address, which node-local DNS
  # caches need.
  # @type: []object
  dns: []
  # -- Ports of the DNS servers. A policy sees the port of the pod, not that of the Service: on OpenShift it is 5353.
  # @type: []port
  dnsPorts: [53]
  # -- Additional egress rules of the servers, as in a NetworkPolicy, for example for an object store or an inference
  # service.
  # @type: []object
  extraEgress: []

# -- ServiceAccount of the pods. Its token is mounted in the shepherd containers only: Qdrant does not use the
# Kubernetes API.
serviceAccount:
  # -- Create a ServiceAccount.
  create: true
  # -- Name of the ServiceAccount to create, or of an existing one if create is false.
  # @type: name|null
  # @default: <fullname>, or default when not created
  name: null
  # -- Annotations.
  # @type: annotations
  annotations: {}

# -- Security context of the pods. The default complies with the Pod Security Standard `restricted`.
# @type: object
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 2000
  fsGroup: 3000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# -- Security context of the server container and of the `helm test` container.
# @type: object
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

##@ Resources and scheduling

# -- Resources of the server container.
resources:
  # -- Requests. Autoscaling measures utilization against them. A null amount is left out.
  # @type: amounts
  requests:
    cpu: 500m
    memory: 1Gi
  # -- Limits. The memory limit must hold the vectors and graphs that are not on disk. A CPU limit slows searches in
  # bursts.
  # @type: amounts
  limits:
    memory: 4Gi
  # -- Devices that the container uses (dynamic resource allocation), as in a pod.
  # @type: []object
  claims: []

# -- A HorizontalPodAutoscaler. With shepherd, it scales the cluster up and down. Without shepherd, it only scales up,
# because a leaving peer takes its shards with it.
# @former: scaleUp, scaleDown
autoscaling:
  # -- Create the HorizontalPodAutoscaler. Upgrades then keep the current number of pods.
  enabled: false
  # -- Somebody else sets the number of pods, such as KEDA or `kubectl scale`, so upgrades keep the current one.
  # `replicas` is then the size of a new release, or of one that has no pod, and 0 still stops the servers.
  external: false
  # -- Minimum number of pods.
  # @min: 1
  minReplicas: 3
  # -- Maximum number of pods.
  # @min: 1
  # @max: 100
  maxReplicas: 10
  # -- Target CPU of the server container, in percent of `resources.requests.cpu`; the autoscaler gets it in cores.
  # null: ignore CPU. A target above 100 that the CPU limit puts out of reach becomes 70 % of that limit.
  # @type: integer|null
  # @min: 1
  targetCPUUtilizationPercentage: 70
  # -- Target memory utilization of the server container, in percent of its request. null: ignore memory, or 80 if CPU is
  # ignored. Active page cache counts as memory: any busy server uses all of its limit, and more pods do not change
  # that. So a target makes the cluster grow to its maximum, unless the data fits into memory with room to spare.
  # @type: integer|null
  # @min: 1
  targetMemoryUtilizationPercentage: null
  # -- While there are more pods than `minReplicas`, shepherd gives every pod a replica of the large collections, so that
  # each answers searches by itself. See docs/operations/scale.md.
  searchReplicas:
    # -- Create search replicas. It has no effect without shepherd, or on a standby.
    enabled: false
    # -- Collections that get none.
    # @type: []string
    # @pattern: ^[^,]+$
    except: []
  # -- How fast the cluster scales, as `behavior` of a HorizontalPodAutoscaler. The default adds one pod every 5 minutes
  # and removes one every 15 minutes. `scaleDown` has no effect without shepherd.
  # @type: object
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 120
      policies: [{type: Pods, value: 1, periodSeconds: 300}]
    scaleDown:
      stabilizationWindowSeconds: 1800
      policies: [{type: Pods, value: 1, periodSeconds: 900}]

# -- Spread pods over hosts. `soft` prefers different hosts. `hard` requires them: a pod without a free host stays
# Pending.
# After a change from `hard` to `soft` with too few hosts, the rule of the running pods still keeps the new pod away:
# delete one of them.
# @enum: soft, hard, none
podAntiAffinity: soft

# -- Spread pods over zones, by a node label. A constraint in `topologySpreadConstraints` for the same label replaces it.
zoneSpread:
  # -- `soft` prefers an even spread, `hard` requires it.
  # @enum: soft, hard, none
  mode: soft
  # -- Node label that names the zone.
  # @type: qualifiedName
  topologyKey: topology.kubernetes.io/zone

# -- Affinity of the pods. It is merged over the affinity that podAntiAffinity creates. `nodeAffinity` also applies to the
# pods of shepherd, of the keys job and of `helm test`.
# @type: object
affinity: {}

# -- Additional topology spread constraints, as in a pod.
# @type: []object
topologySpreadConstraints: []

# -- Node labels that all pods of the chart require.
# @type: labels
nodeSelector: {}

# -- Tolerations of all pods of the chart.
# @type: []object
tolerations: []

# -- PriorityClass of all pods of the chart.
# @type: name|null
priorityClassName: null

# -- RuntimeClass of all pods of the chart.
# @type: name|null
runtimeClassName: null

# -- Scheduler of all pods of the chart.
# @type: name|null
schedulerName: null

# -- DNS settings of all pods of the chart, as in a pod.
# @type: object
dnsConfig: {}

# -- The pod of `helm test`.
helmTest:
  # -- Create the pod.
  enabled: true
  # -- Resources of its container.
  resources:
    # -- Requests.
    # @type: amounts
    requests: {cpu: 10m, memory: 32Mi}
    # -- Limits.
    # @type: amounts
    limits: {memory: 128Mi}

##@ Disruptions, probes and life cycle

# -- A PodDisruptionBudget. It limits how many pods a node drain can evict at the same time.
# @former: /pdb
podDisruptionBudget:
  # -- Create the PodDisruptionBudget.
  # @type: boolean|null
  # @default: true
  enabled: null
  # -- Maximum number of unavailable pods. The chart refuses a value above 1 that exceeds a minority of the peers,
  # (replicas - 1) / 2, or that could remove all replicas of a shard. 0 blocks node drains.
  # @min: 0
  # @type: integer|null
  # @default: 1
  maxUnavailable: null
  # -- When a pod that is not ready can be evicted. IfHealthyBudget: only while enough other pods are ready, so a peer
  # is not evicted during an outage, but a single broken pod can block the drain of its node. AlwaysAllow: at any time,
  # so drains never hang, but a peer can be evicted in the middle of its recovery.
  # @enum: IfHealthyBudget, AlwaysAllow
  # @type: string|null
  # @default: IfHealthyBudget
  unhealthyPodEvictionPolicy: null

# -- Probes of the server container.
probes:
  # -- The other probes start after this one has succeeded. Ports open only after all collections are loaded, so allow
  # enough time.
  startup:
    # -- Seconds between two probes. A restart takes up to this much longer.
    # @min: 1
    periodSeconds: 1
    # -- Timeout of a probe, in seconds.
    # @min: 1
    timeoutSeconds: 3
    # -- Failures before the container is restarted. 3600 x 1 s is one hour.
    # @min: 1
    failureThreshold: 3600
  # -- Whether the pod receives client traffic (`/readyz`). Probe it often: the server makes progress towards readiness
  # only when it is probed.
  readiness:
    # -- Seconds between two probes.
    # @min: 1
    periodSeconds: 2
    # -- Timeout of a probe, in seconds.
    # @min: 1
    timeoutSeconds: 3
    # -- Failures before the pod is marked as not ready.
    # @min: 1
    failureThreshold: 7
  # -- Whether the process responds at all (`/livez`). This probe does not depend on other peers.
  liveness:
    # -- Restart a container that does not respond.
    enabled: true
    # -- Seconds between two probes.
    # @min: 1
    periodSeconds: 10
    # -- Timeout of a probe, in seconds.
    # @min: 1
    timeoutSeconds: 5
    # -- Failures before the container is restarted.
    # @min: 1
    failureThreshold: 6

# -- Seconds that a pod has to stop, including preStopSeconds. With shepherd, it must allow for a drain, and for the sum
# of rollout.maxWait, rollout.permitFor for each pod (replicas, or autoscaling.maxReplicas), preStopSeconds and 60.
# Nodes that are reclaimed or under memory pressure, and some node autoscalers, allow less.
# @type: integer|null
# @default: 5400 with shepherd (doubled until it holds that sum), 120 without
# @min: 1
terminationGracePeriodSeconds: null

# -- Seconds that a stopping pod continues to serve requests, so that clients and proxies stop using its address first.
# Behind `loadBalancer`, the proxy waits at least 30 seconds, until the health check of the load balancer has failed.
# @min: 0
preStopSeconds: 10

# -- Seconds that a pod must be ready before the next pod is replaced.
# @min: 0
minReadySeconds: 0

# -- How an upgrade replaces pods. Ready pods go one at a time, from the highest ordinal down. From Kubernetes 1.37 on,
# unready pods go at once, unless the guard keeps them.
updateStrategy:
  # -- RollingUpdate replaces the pods. OnDelete waits until you delete them.
  # @enum: RollingUpdate, OnDelete
  type: RollingUpdate
  # -- Replace only pods with this ordinal or a higher one. null: all pods.
  # @type: integer|null
  # @min: 0
  partition: null

##@ Monitoring

# -- Metrics, alerts and dashboards.
metrics:
  # -- Serve `/metrics` without an API key on port 6336. The network policy limits who can connect.
  enabled: true
  # -- Prefix of every metric name, such as `qdrant_`. The alerts and the dashboard use the names without a prefix.
  # @pattern: ^([a-zA-Z_:][a-zA-Z0-9_:]*)?$
  prefix: ""
  # -- Annotate the pods for a Prometheus without the operator that finds its targets by `prometheus.io/scrape`,
  # `prometheus.io/port`, `prometheus.io/path` and `prometheus.io/scheme`.
  scrapeAnnotations: false
  # -- A ServiceMonitor for the Prometheus operator.
  serviceMonitor:
    # -- Create the ServiceMonitors.
    enabled: false
    # -- Labels by which your Prometheus selects ServiceMonitors.
    # @type: labels
    labels: {}
    # -- Scrape interval.
    # @type: anyDuration
    interval: 30s
    # -- Scrape timeout.
    # @type: anyDuration
    scrapeTimeout: 10s
    # -- Export request metrics for each collection instead of for all collections together.
    perCollection: false
    # -- `tlsConfig` of the ServiceMonitor, with the CA that signed the certificate of the metrics port. Empty
    # with TLS enabled: use tls.existingSecret.
    # @type: object
    tlsConfig: {}
    # -- Relabelings.
    # @type: []object
    relabelings: []
    # -- Metric relabelings.
    # @type: []object
    metricRelabelings: []
  # -- A PodMonitor instead of the ServiceMonitors, with the settings of `metrics.serviceMonitor`.
  podMonitor:
    # -- Create the PodMonitor.
    enabled: false
  # -- The alerts in `alerts/` as a PrometheusRule.
  prometheusRule:
    # -- Create the PrometheusRule.
    enabled: false
    # -- Labels by which your Prometheus selects rules.
    # @type: labels
    labels: {}
    # -- Where the annotation `runbook_url` of each alert links to: this URL, and the alert's name with `.md`.
    # Change it to link to pages of your own.
    # @pattern: ^https?://[^ ]+$
    runbookURL: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/
    # -- Changes to single alerts, by name: `enabled: false` removes the alert; `threshold` (the number at the end of its
    # expression), `for` (a duration) and `severity` replace those of the alert. Example: `QdrantSearchLatencyHigh:
    # {threshold: 0.1, for: 30m}`.
    # @type: map[string]object
    alerts: {}
  # -- The dashboards in `dashboards/` as a ConfigMap for the Grafana sidecar.
  dashboard:
    # -- Create the ConfigMap.
    enabled: false
    # -- Labels by which the sidecar finds the ConfigMap.
    # @type: labels
    labels:
      grafana_dashboard: "1"
    # -- Annotations, such as the Grafana folder.
    # @type: annotations
    annotations: {}

# -- Service level objectives (docs/objectives.md). A probe measures them, and `metrics.prometheusRule` alerts on them.
slo:
  # -- Objectives by collection or alias: `availability` (percent), `latency` (`under` and `percent`) and `recall`, and the `ef`,
  # `vector` and `filter` of your searches. They require shepherd. With an API key, the probe gets the token
  # `slo-probe`; the first token restarts the pods.
  # @type: objectives
  collections: {}
  # -- Size of the vectors that exact searches may compare in an hour, shared by the collections with a `recall`. The recall
  # is unknown if a collection's vectors exceed 4.8 % of its share.
  # @pattern: ^[1-9][0-9]{0,5}[MGT]i?$
  recallBudget: 100Gi

##@ Escape hatches

# -- Additional labels of all pods of the chart.
# @type: labels
podLabels: {}

# -- Additional annotations of all pods of the chart. For the servers alone, use `server.podAnnotations`.
# @type: annotations
podAnnotations: {}

# -- Additional environment variables of the server container, as in a pod. Qdrant settings have the form
# `QDRANT__SECTION__KEY` and take precedence over `config`.
# @type: []object
extraEnv: []

# -- Environment variables of the server container from ConfigMaps and Secrets.
# @type: []object
extraEnvFrom: []

# -- Additional arguments of the server.
# @type: []string
extraArgs: []

# -- Additional volumes of the pods.
# @type: []object
extraVolumes: []

# -- Additional volume mounts of the server container.
# @type: []object
extraVolumeMounts: []

# -- Additional init containers. They run before those of shepherd and before the server. A native sidecar has
# `restartPolicy: Always`.
# @type: []object
extraInitContainers: []

# -- Additional containers of the pods.
# @type: []object
extraContainers: []

# -- Additional objects, as maps or as text. The chart renders both with `tpl`. Escape a template that is meant for
# another program, such as that of an ExternalSecret: `{{ "{{ .password }}" }}`.
# @type: []object|[]string
extraObjects: []
