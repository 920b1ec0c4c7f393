# Alerts on metrics of shepherd: for each pod (from the sidecar), and for the whole cluster (from the container tend).
# The PrometheusRule of the chart includes them if shepherd is enabled.
#
# The PrometheusRule replaces one literal: job="shepherd" becomes namespace="<namespace>", job="<release>-shepherd". It
# occurs only in selectors, and here.
#
# For a moment there can be two tend pods. Only one of them acts, and the gauges of the other one are 0, so use max
# instead of sum.
groups:
  - name: shepherd
    rules:
      - alert: ShepherdTendDown
        expr: |-
          max by (namespace, job) (up{job="shepherd", container="tend"}) == 0
            or absent(up{job="shepherd", container="tend"})
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Shepherd tend is down
          description: >-
            Shepherd tend has not responded for 10 minutes. Searches and writes are not affected, but leaving peers are
            not drained, replicas are not re-created or balanced, and a pod that leaves waits for its whole grace
            period.
          runbook: >-
            Use kubectl get and describe on the Deployment whose name ends in -shepherd. Its pod needs an image, a node
            and the API server. Do not scale down until it is back.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdTendDown.md

      - alert: ShepherdNotLeading
        expr: |-
          max by (namespace, job) (up{job="shepherd", container="tend"} == 1)
            unless on (namespace, job) shepherd_leader{job="shepherd"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: No shepherd tend holds the leader Lease
          description: >-
            Shepherd tend runs, but does not lead. Nothing is drained, repaired or renewed, and most other alerts of
            shepherd cannot fire.
          runbook: >-
            The log of tend says why it cannot read, create or update its Lease.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdNotLeading.md

      - alert: ShepherdMetricsAbsent
        expr: |-
          label_replace(max by (namespace, job) (shepherd_leader{job="shepherd"} == 1)
            unless on (namespace, job) shepherd_last_observation_timestamp_seconds{job="shepherd"}, "missing", "tend", "", "")
          or label_replace(max by (namespace, job) (shepherd_leader{job="shepherd"} == 1)
            unless on (namespace, job) up{job="shepherd", container="shepherd-watch"} == 1, "missing", "sidecars", "", "")
          or label_replace(max by (namespace, job) (shepherd_backup_objective_seconds{job="shepherd"})
            unless on (namespace, job) shepherd_backup_newest_timestamp_seconds{job="shepherd"}, "missing", "backups", "", "")
          or label_replace(max by (namespace, job) (shepherd_volume_snapshot_objective_seconds{job="shepherd"})
            unless on (namespace, job) shepherd_volume_snapshot_newest_timestamp_seconds{job="shepherd"}, "missing", "volume snapshots", "", "")
          or label_replace(max by (namespace, job) (shepherd_certificate_pending{job="shepherd"})
            unless on (namespace, job) shepherd_certificate_expiry_timestamp_seconds{job="shepherd"}, "missing", "certificates", "", "")
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Metrics of shepherd are absent
          description: >-
            Prometheus has no metrics of {{ $labels.missing }}, so the alerts on them cannot fire. This is expected if
            Qdrant was scaled to 0 on purpose.
          runbook: >-
            Check the targets in Prometheus, metricRelabelings, and the log of tend.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdMetricsAbsent.md

      # The time of the last observation of tend in which any peer responded. It is 0 before the first one.
      - alert: ShepherdNotObserving
        expr: |-
          time() - max by (namespace, job) (shepherd_last_observation_timestamp_seconds{job="shepherd", container="tend"}) > 300
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Shepherd cannot reach any Qdrant peer
          description: >-
            Shepherd runs, but no peer has responded to it for {{ $value | humanizeDuration }}, so it changes nothing.
            This is expected only if Qdrant was scaled to 0 on purpose.
          runbook: >-
            The log shows each kind of error once: a wrong API key, a certificate, a network policy, or peers that are
            down. Run /shepherd check with kubectl exec in the Deployment whose name ends in -shepherd.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdNotObserving.md

      # Shepherd tries the key, the alternative key and the previous ones. The kubelet can take two minutes to update the
      # files of the Secret.
      - alert: ShepherdKeyRefused
        expr: max by (namespace, job) (shepherd_servers_without_answer{job="shepherd", container="tend", reason="refused-key"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Qdrant servers refuse the API key of shepherd
          description: >-
            For 5 minutes, every API key that shepherd has was refused by {{ $value }} of the servers. Shepherd neither
            drains nor repairs their shards, and the guard refuses to scale down.
          runbook: >-
            A server keeps the keys that it started with, and shepherd reads those of the Secret. Compare the Secret with
            the start of the pods, and change auth.revision to restart the pods. /shepherd status names the servers.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdKeyRefused.md

      - alert: ShepherdKubernetesErrors
        expr: |-
          sum by (namespace, job, pod) (increase(shepherd_observation_errors_total{job="shepherd", target="kubernetes"}[15m])) > 10
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Shepherd in {{ $labels.pod }} cannot use the Kubernetes API
          description: >-
            {{ $value | humanize }} of its requests failed within 15 minutes. Without responses, a pod that has never
            run does not start, a stop relies on what the pod itself observes, and nothing is drained.
          runbook: >-
            The log shows the request and the response. Forbidden: the Roles of the release were changed. Timeout: the
            network policy (networkPolicy.apiServer) or the API server.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdKubernetesErrors.md

      - alert: ShepherdUnsupportedServer
        expr: max by (namespace, job) (shepherd_unsupported_server{job="shepherd"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A Qdrant peer is too old for shepherd
          description: >-
            At least one peer runs a version whose cluster API shepherd does not support, so shepherd changes nothing in
            the whole cluster.
          runbook: >-
            Run /shepherd status with kubectl exec in the Deployment whose name ends in -shepherd. It shows the peer and
            the oldest supported version. Upgrade the image.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdUnsupportedServer.md

      - alert: ShepherdFeatureFailed
        expr: max by (namespace, job, feature) (shepherd_feature_check{job="shepherd", result="failed"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Shepherd's feature {{ $labels.feature }} does not work with this version of Qdrant
          description: >-
            The servers lack an undocumented route or behaviour that the feature relies on, so it has stopped.
          runbook: >-
            Run /shepherd check --features with kubectl exec in the Deployment whose name ends in -shepherd. If the
            feature fails again, change the version of Qdrant or upgrade the chart.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdFeatureFailed.md

      - alert: ShepherdPaused
        expr: max by (namespace, job) (shepherd_paused{job="shepherd"}) == 1
        for: 4h
        labels:
          severity: warning
        annotations:
          summary: Shepherd is paused
          description: Shepherd has been paused for 4 hours. It observes the cluster but changes nothing.
          runbook: Remove the annotation qdrant-shepherd.io/paused from the StatefulSet when it is no longer needed.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPaused.md

      - alert: ShepherdMovesFail
        expr: sum by (namespace, job, kind) (increase(shepherd_moves_total{job="shepherd", result="failed"}[30m])) > 3
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Shepherd's changes to the cluster fail ({{ $labels.kind }})
          description: >-
            {{ $value | humanize }} changes of this kind failed within 30 minutes. Shepherd retries each change, and
            each attempt uses disk and network.
          runbook: >-
            The log of the Deployment whose name ends in -shepherd shows the errors. The log of the peer that receives
            the shard shows the cause, such as a full disk.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdMovesFail.md

  - name: shepherd-cluster
    rules:
      # During an election, peers can differ for a moment.
      - alert: ShepherdLeadersDisagree
        expr: |-
          count by (namespace, job) (
            count by (namespace, job, leader) (shepherd_peer_info{job="shepherd", leader!="0"})
          ) > 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Qdrant peers follow different leaders
          description: >-
            For 2 minutes, peers have reported {{ $value }} different leaders. There may be two clusters behind one
            Service, or a peer that is cut off from the others.
          runbook: >-
            Run /shepherd status with kubectl exec in the Deployment whose name ends in -shepherd. It shows the leader
            and the term of each peer. Stop sending clients to the peers in the minority.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdLeadersDisagree.md

      - alert: ShepherdNoLeader
        expr: count by (namespace, job) (shepherd_peer_info{job="shepherd", leader="0"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Qdrant peers have no leader
          description: >-
            For 5 minutes, {{ $value }} peers have had no leader. Everything that needs consensus is blocked:
            collections, replica states, transfers.
          runbook: >-
            Check that more than half of all peers run and reach each other on port 6335. /shepherd status also counts
            peers that were scaled away without being removed.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdNoLeader.md

      # Replicas that do not exist at all. QdrantReplicasNotActive counts those that exist but are not Active.
      - alert: ShepherdReplicasMissing
        expr: max by (namespace, job, collection) (shepherd_replicas_missing{job="shepherd"}) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Collection {{ $labels.collection }} lacks replicas
          description: >-
            For 30 minutes, {{ $labels.collection }} has had {{ $value }} replicas fewer than its replication factor
            requires, and they have not been re-created. The next loss can be a loss of data.
          runbook: >-
            /shepherd status shows what shepherd will do next, or why it cannot: too few peers, no Active replica to
            copy from, a pause, or transfers that fail.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdReplicasMissing.md

      # Qdrant's own metrics count such a replica as active.
      - alert: ShepherdReplicasNotLoaded
        expr: max by (namespace, job, collection) (shepherd_replicas{job="shepherd", state="Dummy"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Qdrant peers could not load replicas of collection {{ $labels.collection }}
          description: >-
            For 5 minutes, {{ $value }} replicas of {{ $labels.collection }} have had no data: their peers could not load
            them, or run in recovery mode. Qdrant still lists them as Active, and requests to them fail.
          runbook: >-
            /shepherd status shows the shards and the peers. The log of the peer has the reason, such as a damaged file.
            If the shard has no Active replica, keep the volume, and get the collection back with shepherd restore.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdReplicasNotLoaded.md

      - alert: ShepherdReplicasNotRecovered
        expr: max by (namespace, job, collection) (shepherd_replicas_unrecovered{job="shepherd"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: Nobody recovers the Dead replicas of collection {{ $labels.collection }}
          description: >-
            For 2 minutes, {{ $value }} replicas of {{ $labels.collection }} have been Dead without a transfer, although
            their peers run and their shards have an Active replica.
          runbook: >-
            /shepherd status names the pods. The log of their container qdrant has the reason. A restart of the pod
            begins the recovery again.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdReplicasNotRecovered.md

      - alert: ShepherdReplicasUnknown
        expr: max by (namespace, job, collection) (shepherd_replicas{job="shepherd", state="Unknown"}) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The state of replicas of collection {{ $labels.collection }} is unknown
          description: >-
            For 30 minutes, {{ $value }} replicas of {{ $labels.collection }} have been on peers that respond but do not
            report their shards, or not all peers know them. Shepherd counts them as bad, so drains and restarts can wait
            for them.
          runbook: >-
            /shepherd status shows the peers and the reason. A peer that recovers a large snapshot reports again when it
            is done.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdReplicasUnknown.md

      - alert: ShepherdDrainBlocked
        expr: max by (namespace, job) (shepherd_blocked{job="shepherd", reason="DrainBlocked"}) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: A leaving Qdrant peer cannot be drained
          description: >-
            A pod was scaled away, but {{ $value }} of its shards have no peer to move to. The pod waits until one
            minute before its grace period ends, and then stops with these shards. Its claims are kept.
          runbook: >-
            Scale up again, which cancels the drain at once. /shepherd status shows the shards and the reason: a
            replication factor that needs every peer, or an only copy on a peer that does not respond.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdDrainBlocked.md

      # The sidecars have waited already.
      - alert: ShepherdConsensusStuck
        expr: max by (namespace, job) (shepherd_blocked{job="shepherd", reason="ConsensusStuck"}) > 0
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: The Qdrant servers do not get past an entry of the consensus
          description: >-
            No collection and no replica can change, and writes fail as soon as one server is away. A server that
            restarts may not start again.
          runbook: >-
            Look at the disks, and run /shepherd skip-entry before any restart. It shows the entry, and asks.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdConsensusStuck.md

      - alert: ShepherdNeedsAttention
        expr: max by (namespace, job, reason) (shepherd_blocked{job="shepherd", reason!="ConsensusStuck", reason!="DrainBlocked", reason!="KeyRefused", reason!="LoneWrites", reason!="PeerFull", reason!="PeerFenced", reason!="ReplicasDiffer"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Shepherd needs a decision ({{ $labels.reason }})
          description: >-
            For 15 minutes, {{ $value }} problems of this kind have been open that shepherd does not decide by itself,
            such as a lost volume or an old copy of a volume.
          runbook: >-
            /shepherd status and the Events of the StatefulSet describe the problem and the options, with the command.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdNeedsAttention.md

      - alert: ShepherdRestoreUnfinished
        expr: max by (namespace, job, collection) (shepherd_unfinished_restore{job="shepherd"}) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: An empty replica of {{ $labels.collection }} serves beside one with points
          description: >-
            For 10 minutes, a shard of collection {{ $labels.collection }} has had an Active replica without points, so
            searches miss them. An election during the restore of a snapshot leaves that.
          runbook: >-
            If the collection was just restored, delete it, and restore it again. Otherwise compare its replicas.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdRestoreUnfinished.md

      - alert: ShepherdReplicasDiffer
        expr: sum by (namespace, job, collection) (shepherd_differing_points{job="shepherd"}) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: Replicas of collection {{ $labels.collection }} differ
          description: >-
            Active replicas differ in at least {{ $value }} points, so the result of a read depends on the peer that answers.
          runbook: >-
            /shepherd compare shows how they differ, and /shepherd repair overwrites them with the replica that you name.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdReplicasDiffer.md

      - alert: ShepherdDeclarationUnmet
        expr: max by (namespace, job, feature) (shepherd_declarations_unmet{job="shepherd"}) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Declarations in the values are not carried out ({{ $labels.feature }})
          description: >-
            A collection or alias differs from its declaration, a token cannot be renewed, or expired points are not deleted.
          runbook: >-
            /shepherd status names the key and the fix.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdDeclarationUnmet.md

      - alert: ShepherdPointsUndated
        expr: max by (namespace, job, collection) (shepherd_retention_undated_points{job="shepherd"}) > 0
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: Points of {{ $labels.collection }} have no date, and never expire
          description: >-
            The retention cannot read the date of {{ $value | humanize }} points, so it keeps them for good.
          runbook: >-
            /shepherd expire --plan counts them. Give them a date, or declare the index that fits their dates.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPointsUndated.md

      - alert: ShepherdCollectionNotIndexed
        expr: max by (namespace, job, collection) (shepherd_unindexed_vectors{job="shepherd"}) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Collection {{ $labels.collection }} is large and mostly without a graph
          description: >-
            Each search compares the query with {{ $value | humanize }} vectors, and no optimizer is building their graph.
          runbook: >-
            /shepherd status names the setting that prevents the graph, and the request that changes it.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdCollectionNotIndexed.md

      - alert: ShepherdPayloadIndexMissing
        expr: max by (namespace, job, collection, field, command) (shepherd_missing_payload_index{job="shepherd"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Searches in collection {{ $labels.collection }} keep filtering by {{ $labels.field }}, which has no index
          description: >-
            Without a payload index that fits the filter, they can miss most of the right hits, and get no error.
          runbook: >-
            This says what can match differently with the index, and asks: /shepherd {{ $labels.command }}
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPayloadIndexMissing.md

      - alert: ShepherdGraphsLackLinks
        expr: time() - min by (namespace, job, collection) (shepherd_late_index_timestamp_seconds{job="shepherd"}) > 3600
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Filtered searches in collection {{ $labels.collection }} can miss most hits
          description: >-
            For {{ $value | humanizeDuration }}, its graphs have lacked the links of a payload index. tend has not been
            able to start their rebuild.
          runbook: >-
            /shepherd status says what the rebuild waits for, such as indexing that is off, or an earlier rebuild.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdGraphsLackLinks.md

      - alert: ShepherdPrimarySteppedDown
        expr: max by (namespace, job) (shepherd_standby_stepped_down{job="shepherd"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: This primary refuses writes, because the other region was promoted
          description: >-
            It serves reads, but gets none of the other region's writes.
          runbook: >-
            Move the clients to the other region, and let this one rejoin. If the promotion was a mistake, run /shepherd standby reclaim --yes.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPrimarySteppedDown.md

      - alert: ShepherdCollectionRed
        expr: max by (namespace, job, collection) (shepherd_red_replicas{job="shepherd"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Collection {{ $labels.collection }} is red
          description: >-
            An optimizer or an update has failed on {{ $value }} replicas. The usual cause is a lack of disk space.
          runbook: >-
            /shepherd status names the pods, whose logs have the error, and the request that clears the status.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdCollectionRed.md

      - alert: ShepherdAuditNotShipped
        expr: |-
          max by (namespace, job, pod) (shepherd_audit_lag_bytes{job="shepherd"}) > 1e7
          or max by (namespace, job, pod) (increase(shepherd_audit_dropped_bytes_total{job="shepherd"}[1h])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The audit log of {{ $labels.pod }} is not shipped
          description: >-
            More than 10 MB wait to be shipped, or a file was deleted before it was shipped.
          runbook: >-
            Read the log of the container shepherd-audit, and check the free space of the volume.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdAuditNotShipped.md

      - alert: ShepherdPeerFenced
        expr: |-
          time() - max by (namespace, job, pod, reason) (shepherd_last_fenced_timestamp_seconds{job="shepherd"}) < 900
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.pod }} was cut off from its peers ({{ $labels.reason }})'
          description: >-
            Its server is fenced, or was within the last 15 minutes. It starts again when the pod reaches its peers.
          runbook: >-
            /shepherd status shows whether the fence lasts. Check the network between the nodes, and the network policies.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPeerFenced.md

      - alert: ShepherdLoneWrites
        expr: max by (namespace, job, pod) (shepherd_lone_write_spans{job="shepherd"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.pod }} may have lost acknowledged writes'
          description: >-
            Its server was cut off from its peers, and could acknowledge writes that only one replica took.
          runbook: >-
            /shepherd status names the collections and the time. Make the points of that time equal to their source, and
            replay nothing.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdLoneWrites.md

      - alert: ShepherdPeersWithoutPod
        expr: max by (namespace, job) (shepherd_peers_without_pod{job="shepherd"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The Qdrant cluster has peers without a pod
          description: >-
            For 15 minutes, {{ $value }} members of the cluster have had no pod. Each keeps its vote, so a majority is
            harder to reach, and its replicas are unavailable.
          runbook: >-
            /shepherd status shows the peer and its shards. Scale up again if its claim still exists. To give up a shard
            whose only copy is on the peer, run /shepherd accept-loss COLLECTION/SHARD. Shepherd removes the peer after
            that.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdPeersWithoutPod.md

      - alert: ShepherdTransferStuck
        expr: max by (namespace, job, collection, shard, from, to) (shepherd_transfer_age_seconds{job="shepherd"}) > 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A transfer of shard {{ $labels.collection }}/{{ $labels.shard }} does not finish
          description: >-
            The transfer from peer {{ $labels.from }} to peer {{ $labels.to }} has run for {{ $value | humanizeDuration
            }}. Until it ends, shepherd does nothing else with this shard.
          runbook: >-
            The transfer of a large shard can take hours. Check whether the number of points of the replica on the
            receiving peer still grows. If not, abort the transfer (abort_transfer at POST /collections/<name>/cluster).
            Shepherd starts it again if it is needed.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdTransferStuck.md

      - alert: ShepherdStopHeld
        expr: max by (namespace, job, pod) (shepherd_stop_wait_seconds{job="shepherd"}) > 900
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The stop of {{ $labels.pod }} is delayed
          description: >-
            The pod has waited for {{ $value | humanizeDuration }} for Active replicas of its shards on other peers, for
            a majority, for the stop permit, or for its drain. After rollout.maxWait, a pod that restarts waits for the
            stop permit alone. One minute before its grace period ends, the pod stops without the permit or the end of
            its drain, and higher ordinals stop a little earlier.
          runbook: >-
            The log of its container shepherd-watch and the metric shepherd_stop_waiting show what it waits for. Start
            the other peer again, or scale up again if a drain cannot finish in time.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdStopHeld.md

      # The time is on the claim of the pod, so it outlives the pod. Tend exports it.
      - alert: ShepherdStopForced
        expr: |-
          time() - max by (namespace, job, pod, reason) (shepherd_last_forced_stop_timestamp_seconds{job="shepherd"}) < 3600
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.pod }} stopped before its shards were safe ({{ $labels.reason }})'
          description: >-
            Within the last hour, the pod reached the longest time for which its stop may be held (max_wait), or the end of
            its grace period (grace_period). Shards without another Active replica were unavailable from then on, until
            the pod came back.
          runbook: >-
            /shepherd status shows whether all shards have Active replicas now. The log of the container shepherd-watch
            names what was given up.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdStopForced.md

      - alert: ShepherdCertificateExpires
        expr: |-
          min by (namespace, job, pod) (shepherd_certificate_expiry_timestamp_seconds{job="shepherd"}) - time() < 259200
        for: 1h
        labels:
          severity: critical
        annotations:
          summary: The certificate of {{ $labels.pod }} expires soon
          description: >-
            A port of the server uses a certificate that expires in {{ $value | humanizeDuration }}. After that, clients and
            peers refuse to connect to it.
          runbook: >-
            /shepherd certificates shows the certificates of all servers, and why a renewed one is not in use.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdCertificateExpires.md

      - alert: ShepherdCertificateOutdated
        expr: max by (namespace, job, pod) (shepherd_certificate_outdated{job="shepherd"}) > 0
        for: 3h
        labels:
          severity: warning
        annotations:
          summary: The server in {{ $labels.pod }} does not use its renewed certificate
          description: >-
            For 3 hours, the files of the pod have had another certificate than the server uses. The server goes on with the
            old one until it expires.
          runbook: >-
            /shepherd certificates says why. With tls.restart=manual, restart the pods with kubectl rollout restart.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdCertificateOutdated.md

      - alert: ShepherdCertificatePending
        expr: max by (namespace, job) (shepherd_certificate_pending{job="shepherd"}) > 0
        for: 3h
        labels:
          severity: warning
        annotations:
          summary: The certificate of the issuer does not reach the servers
          description: >-
            For 3 hours, shepherd has refused the certificate of the issuer, or a change of the authority has not ended.
            The servers go on with the old certificate until it expires.
          runbook: >-
            /shepherd certificates gives the reason in the line Pending.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdCertificatePending.md

      - alert: ShepherdBackupTooOld
        expr: |-
          time() - max by (namespace, job) (shepherd_backup_newest_timestamp_seconds{job="shepherd"})
            > max by (namespace, job) (shepherd_backup_objective_seconds{job="shepherd", objective="rpo"})
        for: 30m
        labels:
          severity: critical
        annotations:
          summary: There is no recent backup
          description: >-
            The newest good backup in the store is older than backup.rpo, or there is none.
          runbook: >-
            /shepherd backups lists the store. Look at the CronJob and at the log of its last Job, then take a backup by hand.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdBackupTooOld.md

      - alert: ShepherdBackupFailed
        expr: |-
          max by (namespace, job, operation) (shepherd_backup_failed{job="shepherd", operation!="restore"}) > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: The last {{ $labels.operation }} of the backups has failed
          description: >-
            A backup, a verification or a prune has failed, or shepherd cannot list the store.
          runbook: >-
            The Events of the StatefulSet and /shepherd backups have the error, which names the cure.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdBackupFailed.md

      - alert: ShepherdBackupUnverified
        expr: |-
          time() - max by (namespace, job) (shepherd_backup_verified_timestamp_seconds{job="shepherd"})
            > max by (namespace, job) (shepherd_backup_objective_seconds{job="shepherd", objective="verify"})
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: No recent backup was verified
          description: >-
            The newest backup that was restored on trial is older than backup.verify.within, or there is none.
          runbook: >-
            Look at the Jobs in the namespace of backup.verify.namespace.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdBackupUnverified.md

      - alert: ShepherdBackupLogBroken
        expr: max by (namespace, job) (shepherd_backup_broken_logs{job="shepherd"}) > 0
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: The logs of backups keep failing to continue
          description: >-
            For 2 hours, each backup has had shards whose log did not continue. Their recovery point can be an hour old.
          runbook: >-
            The log of the last backup Job gives the reason for each shard.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdBackupLogBroken.md

      - alert: ShepherdRestoreTooSlow
        expr: |-
          max by (namespace, job) (shepherd_backup_restore_seconds{job="shepherd"})
            > max by (namespace, job) (shepherd_backup_objective_seconds{job="shepherd", objective="rto"})
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: A restore takes longer than its objective
          description: >-
            The last verification took {{ $value | humanizeDuration }}, which is more than backup.rto.
          runbook: >-
            Time a restore into a real cluster. Make it faster, or raise backup.rto.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdRestoreTooSlow.md

      - alert: ShepherdVolumeSnapshotsTooOld
        expr: |-
          time() - max by (namespace, job) (shepherd_volume_snapshot_newest_timestamp_seconds{job="shepherd"})
            > max by (namespace, job) (shepherd_volume_snapshot_objective_seconds{job="shepherd"})
        for: 30m
        labels:
          severity: critical
        annotations:
          summary: There is no recent set of volume snapshots
          description: >-
            The newest set that can be restored is older than volumeSnapshots.rpo, or there is none.
          runbook: >-
            /shepherd volume-snapshots lists the sets. Look at the CronJob and at the log of its last Job, then take a set by hand.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdVolumeSnapshotsTooOld.md

      - alert: ShepherdVolumeSnapshotsFailed
        expr: |-
          max by (namespace, job, operation) (shepherd_volume_snapshot_failed{job="shepherd"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The last {{ $labels.operation }} of the volume snapshots has failed
          description: >-
            A set could not be taken, expired sets were not deleted, or shepherd cannot list the VolumeSnapshots.
          runbook: >-
            /shepherd status and the Events of the StatefulSet have the error, which names the cure.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdVolumeSnapshotsFailed.md
