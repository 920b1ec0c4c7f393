# The end-to-end suites: `make test-e2e` runs core, SUITE=scaling,losses others, and SUITE=all all. `core` runs on every change.
#
# The suites of one run share a kind cluster. It is replaced after a suite that fails, or that has `breaksNodes`. Pods stop after
# 3 seconds instead of the profile's preStopSeconds, except with `defaultPeriods` or FULL=1.
#
# `needs` is what a suite needs beyond kind, Qdrant and shepherd, by the names in tests/internal/needs. `make images` pulls the images
# among them. A test fails if it asks for something that is not listed, and tests/project fails if a workflow does not provide it.
#
# `uses` are permissions of the chart's accounts (account: verb group/resource) that the suite fails without having seen in the API
# server's audit log. A suite that is `onRequest` runs only where it is named. A render test holds all of them together against the roles that the chart renders.
suites:
  - name: core
    subject: high availability, the PodDisruptionBudget, the HorizontalPodAutoscaler and the vector workload
    minutes: 11
    tests: [TestCore]
    needs: [metrics-server, nginx]
    uses:
      - "q-qdrant: get apps/statefulsets"
      - "q-qdrant: get coordination.k8s.io/leases"
      - "q-qdrant: get namespaces"
      - "q-qdrant: get persistentvolumeclaims"
      - "q-qdrant: get pods"
      - "q-qdrant: patch persistentvolumeclaims"
      - "q-qdrant: update coordination.k8s.io/leases"
      - "q-shepherd: create events"
      - "q-shepherd: get apps/statefulsets"
      - "q-shepherd: get configmaps"
      - "q-shepherd: get coordination.k8s.io/leases"
      - "q-shepherd: get namespaces"
      - "q-shepherd: get nodes"
      - "q-shepherd: patch persistentvolumeclaims"
      - "q-shepherd: update configmaps"
      - "q-shepherd: update coordination.k8s.io/leases"
      - "q-shepherd: watch persistentvolumeclaims"
      - "q-shepherd: watch pods"
  - name: basics
    subject: settings, keys, policies, the tuning of searches, Helm 4, the quick start
    minutes: 15
    tests: [TestInstall, TestSearchTuning, TestHelm4, TestQuickStart]
    uses: []
  - name: install
    subject: the commands of the first day, from `make install` to a restore
    minutes: 12
    tests: [TestMakeInstall]
    needs: [minio, nginx]
    uses: []
  - name: disruptions
    subject: the chart without shepherd while pods and nodes go
    minutes: 4
    breaksNodes: true
    defaultPeriods: true
    tests: [TestDisruptions]
    uses: []
  - name: nodes
    subject: a node of the default installation dies with a server and a proxy
    minutes: 5
    breaksNodes: true
    tests: [TestDeadNode]
    needs: [nginx]
    uses:
      - "q-shepherd: create pods/eviction"
  - name: rollouts
    subject: pods that are replaced, drained and cut off under shepherd
    minutes: 27
    breaksNodes: true
    defaultPeriods: true
    tests: [TestShepherdRollouts, TestTemporaryReplicas]
    needs: [qdrant-root]
    uses: []
  - name: scaling
    subject: peers that come and go under shepherd
    minutes: 18
    tests: [TestShepherdScaling]
    uses:
      - "q-shepherd: get apps/statefulsets/scale"
      - "q-shepherd: update apps/statefulsets/scale"
  - name: interruptions
    subject: the leader, the API server and the network fail in the middle of a change
    minutes: 7
    breaksNodes: true
    tests: [TestInterruptions]
    uses: []
  - name: partitions
    subject: a pod that is cut off from its peers, with the fence and without
    minutes: 8
    tests: [TestPartitions]
    uses: []
  - name: losses
    subject: volumes that are lost or put back, and what the ledger sees of it
    minutes: 11
    tests: [TestShepherdLosses, TestLostVolume, TestLedgerSeesLoss]
    uses:
      - "q-shepherd: delete pods"
      - "q-shepherd: get persistentvolumeclaims"
  - name: consensus
    subject: a request past the proxy that stops the consensus, and the way back
    minutes: 5
    tests: [TestStuckConsensus, TestStuckConsensusWithoutShepherd]
    uses:
      - "q-qdrant: get configmaps"
  - name: healing
    subject: damaged files, too little memory and too few replicas, on the default installation
    minutes: 14
    tests: [TestSelfHealing, TestSpareReplicas]
    needs: [nginx]
    uses: []
  - name: autoscaling
    subject: the autoscaler, with shepherd and without
    tests: [TestAutoscaling, TestShepherdAutoscaling, TestPageCache]
    needs: [metrics-server, nginx]
    uses:
      - "q-shepherd: get autoscaling/horizontalpodautoscalers"
  - name: security
    subject: keys that rotate, permissions that are missing, values with mistakes
    minutes: 12
    tests: [TestKeyRotation, TestShepherdBadDays, TestBadInput]
    uses: []
  - name: applications
    subject: declared collections, tokens through a key rotation, retention, and the shipped audit log
    minutes: 8
    tests: [TestApplications]
    uses:
      - "q-shepherd: get secrets"
      - "q-shepherd: update secrets"
  - name: adoption
    subject: taking over another chart's release, and what is left after an uninstall
    minutes: 13
    tests: [TestAdoption, TestOnePodIsAdopted, TestSmallNode, TestUninstall, TestShepherdEndings]
    uses:
      - "q-qdrant-keys: create secrets"
      - "q-qdrant-keys: get secrets"
  - name: upgrades
    subject: the chart and the server from one version to the next, and back
    tests: [TestPreviousRelease, TestPreviousProductionProfile, TestPreviousDefaultInstallation, TestUpgrades]
    needs: [nginx, qdrant-previous, qdrant-released]
    uses: []
  - name: traffic
    subject: the proxy, TLS, and requests that are followed by their ids
    minutes: 11
    defaultPeriods: true
    tests: [TestProxy, TestTLS, TestManualRestart]
    needs: [nginx]
    uses:
      - "q-shepherd: get secrets"
      - "q-shepherd: update secrets"
  - name: authorities
    subject: a new CA, of shepherd and of cert-manager
    minutes: 9
    tests: [TestOwnAuthority, TestCertManager]
    needs: [nginx]
    uses: []
  - name: backups
    subject: backups under writes and disruptions, their verification, and restores after everything is lost
    minutes: 10
    tests: [TestBackups, TestLaterTasks]
    needs: [minio]
    uses:
      - "q-qdrant-backup: create events"
      - "q-qdrant-backup: get apps/statefulsets"
      - "q-qdrant-backup: get configmaps"
      - "q-qdrant-backup: get coordination.k8s.io/leases"
      - "q-qdrant-backup: get namespaces"
      - "q-qdrant-backup: update configmaps"
      - "q-qdrant-backup: update coordination.k8s.io/leases"
      - "q-qdrant-prune: create events"
      - "q-qdrant-prune: get apps/statefulsets"
      - "q-qdrant-prune: get configmaps"
      - "q-qdrant-prune: get coordination.k8s.io/leases"
      - "q-qdrant-prune: get namespaces"
      - "q-qdrant-prune: update configmaps"
      - "q-qdrant-prune: update coordination.k8s.io/leases"
      - "q-qdrant-restore: create events"
      - "q-qdrant-restore: get apps/statefulsets"
      - "q-qdrant-restore: get configmaps"
      - "q-qdrant-restore: get coordination.k8s.io/leases"
      - "q-qdrant-restore: get namespaces"
      - "q-qdrant-restore: update configmaps"
      - "q-qdrant-restore: update coordination.k8s.io/leases"
      - "q-qdrant-restore: get persistentvolumeclaims"
  - name: point-in-time
    subject: incremental backups and logs through a rollout and moves, and a restore to the time before an accident
    minutes: 13
    tests: [TestRecoveryToATime]
    needs: [minio]
    uses: []
  - name: standby
    subject: two regions through a planned switch, a cut link, a failover, a returning primary and a failback
    minutes: 16
    tests: [TestStandby]
    needs: [nginx]
    uses:
      - "q-shepherd: list pods"
  - name: volumes
    subject: the hardened profile; volume snapshots and their restores, growth, and volumes whose claims are lost
    minutes: 14
    tests: [TestHardened, TestVolumes]
    needs: [csi, nginx]
    uses:
      - "q-qdrant-growth: create apps/statefulsets"
      - "q-qdrant-growth: delete apps/statefulsets"
      - "q-qdrant-growth: get apps/statefulsets"
      - "q-qdrant-growth: get namespaces"
      - "q-qdrant-growth: list persistentvolumeclaims"
      - "q-qdrant-growth: list pods"
      - "q-qdrant-growth: list resourcequotas"
      - "q-qdrant-growth: patch apps/statefulsets"
      - "q-qdrant-growth: patch persistentvolumeclaims"
      - "q-qdrant-volumes: create events"
      - "q-qdrant-volumes: create snapshot.storage.k8s.io/volumesnapshots"
      - "q-qdrant-volumes: delete snapshot.storage.k8s.io/volumesnapshots"
      - "q-qdrant-volumes: get apps/statefulsets"
      - "q-qdrant-volumes: get configmaps"
      - "q-qdrant-volumes: get coordination.k8s.io/leases"
      - "q-qdrant-volumes: get namespaces"
      - "q-qdrant-volumes: get persistentvolumeclaims"
      - "q-qdrant-volumes: list snapshot.storage.k8s.io/volumesnapshots"
      - "q-qdrant-volumes: patch snapshot.storage.k8s.io/volumesnapshots"
      - "q-qdrant-volumes: update configmaps"
      - "q-qdrant-volumes: update coordination.k8s.io/leases"
      - "q-shepherd: list persistentvolumeclaims"
      - "q-shepherd: list snapshot.storage.k8s.io/volumesnapshots"
  - name: replacements
    subject: peers that move to new volumes, and nodes that are lost with theirs
    minutes: 14
    breaksNodes: true
    tests: [TestReplace, TestLostNodes]
    needs: [csi]
    uses:
      - "q-shepherd: delete persistentvolumeclaims"
      - "q-shepherd: get persistentvolumes"
  - name: lifecycle
    subject: the short form of scaling and losses, for the nightly matrix of versions
    onRequest: true
    tests: [TestLifecycle]
    uses: []
  - name: comparison
    subject: the outages of dead nodes and restarts, beside the official chart
    minutes: 90
    breaksNodes: true
    defaultPeriods: true
    onRequest: true
    tests: [TestOutages]
    needs: [nginx, qdrant-root]
    uses: []
  - name: soak
    subject: random disruptions, one after the other, for as long as you like
    breaksNodes: true
    defaultPeriods: true
    onRequest: true
    tests: [TestSoak]
    uses: []
rarely:
  "q-shepherd: list nodes": the node of a local volume is looked for by its label only if no node has its name
  "q-shepherd: patch events": an Event that was recorded before is counted up
  "q-shepherd: create coordination.k8s.io/leases": Helm creates the Leases, and Argo CD does not
