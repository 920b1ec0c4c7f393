# Alerts on the follower. The PrometheusRule of the chart includes them on a standby, and replaces the job as in shepherd.yaml.
groups:
  - name: qdrant-standby
    rules:
      - alert: ShepherdStandbyBehind
        expr: |-
          shepherd_standby_age_seconds{job="shepherd", kind="writes"}
            > on (namespace, job, kind) group_left () max by (namespace, job, kind) (shepherd_standby_rpo_seconds{job="shepherd"})
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The standby's copy of {{ $labels.collection }} is too old
          description: >-
            A forced promotion would lose more writes than the recovery point objective allows.
          runbook: >-
            Run `shepherd standby status` in the follower. It names what the collection waits for.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdStandbyBehind.md

      - alert: ShepherdStandbyHalted
        expr: |-
          shepherd_standby_halted{job="shepherd"} == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The standby no longer copies {{ $labels.collection }}
          description: >-
            Copying would discard points that only the standby has.
          runbook: >-
            Back the collection up if you need it, then run `shepherd standby rejoin` with its name.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdStandbyHalted.md

      - alert: ShepherdStandbyDiffers
        expr: |-
          increase(shepherd_standby_audits_total{job="shepherd", result="different"}[1h]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: A shard of the standby differed from the primary
          description: >-
            The audit found points that no entry of the primary's log explains, as after a write to the standby. The follower copies them again.
          runbook: >-
            Read the follower's log, and find out who writes to the standby.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdStandbyDiffers.md

      - alert: ShepherdStandbyNotFollowing
        expr: |-
          shepherd_standby_following{job="shepherd"} == 0 or absent(shepherd_standby_following{job="shepherd"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The standby follows no primary
          description: >-
            The follower is down, does not reach the primary, or waits for an operator.
          runbook: >-
            Check the Deployment whose name ends in -follow, and run `shepherd standby status` in it.
          runbook_url: https://github.com/qdrant-shepherd/shepherd/blob/main/docs/alerts/ShepherdStandbyNotFollowing.md
