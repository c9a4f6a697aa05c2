# Run with: promtool test rules alerts.test.yml
# Each alert must fire for the job "bad", and not for the job "good". Samples are one minute apart.
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - { series: 'up{job="bad",instance="n1"}', values: 1 0x30 }
      - { series: 'distkv_raft_term{job="bad",instance="n1"}', values: 1 stale }
      - { series: 'up{job="good",instance="n1"}', values: 1x30 }
      - { series: 'distkv_raft_term{job="good",instance="n1"}', values: 1x30 }
    alert_rule_test:
      - alertname: DistkvNodeDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "n1 cannot be scraped."
              description: "Check its process, and the scraper's token and CA."

  - interval: 1m
    input_series:
      - { series: 'up{job="bad",instance="n1"}', values: 1 0x30 }
      - { series: 'distkv_raft_term{job="bad",instance="n1"}', values: 1 stale }
      - { series: 'up{job="good",instance="n1"}', values: 1x30 }
      - { series: 'distkv_raft_term{job="good",instance="n1"}', values: 1x30 }
    alert_rule_test:
      - alertname: DistkvClusterDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, job: bad }
            exp_annotations:
              summary: "No node of bad can be scraped."
              description: "Start the nodes, or check the scraper's token and CA."

  - interval: 1m
    input_series:
      - { series: 'distkv_raft_has_leader{job="bad",instance="n1"}', values: 0x30 }
      - { series: 'distkv_raft_has_leader{job="good",instance="n1"}', values: 1x19 0 1 }
    alert_rule_test:
      - alertname: DistkvNoLeader
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, job: bad }
            exp_annotations:
              summary: "bad has no leader and accepts no writes."
              description: "Run distkv status, and bring back the voters that it cannot reach."

  - interval: 1m
    input_series:
      - { series: 'distkv_cluster_failure_tolerance{job="bad",instance="n1"}', values: 0x30 }
      - { series: 'distkv_cluster_voters{job="bad",instance="n1"}', values: 3x30 }
      - { series: 'distkv_cluster_failure_tolerance{job="good",instance="n1"}', values: 0x30 }
      - { series: 'distkv_cluster_voters{job="good",instance="n1"}', values: 1x30 }
    alert_rule_test:
      - alertname: DistkvNoFailureTolerance
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "bad loses its quorum if one more voter fails."
              description: "Run distkv status, and repair, replace or add a voter."

  - interval: 1m
    input_series:
      - { series: 'distkv_raft_ready{job="bad",instance="n1"}', values: 0x30 }
      - { series: 'distkv_raft_ready{job="good",instance="n1"}', values: 1x17 0x3 }
    alert_rule_test:
      - alertname: DistkvNotReady
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "n1 is not ready."
              description: "GET /readyz?verbose names the failed check."

  - interval: 1m
    input_series:
      - { series: 'distkv_raft_leader_changes_total{job="bad",instance="n1"}', values: 0+1x30 }
      - { series: 'distkv_raft_leader_changes_total{job="good",instance="n1"}', values: 1x10 2 3 4x20 }
    alert_rule_test:
      - alertname: DistkvFrequentLeaderChanges
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: "The leader of bad keeps changing."
              description: "Check network, disks and processors, or raise --election-timeout."

  - interval: 1m
    input_series:
      - { series: 'distkv_raft_leader_pauses_total{job="bad",instance="n1"}', values: 0x15 1x15 }
      - { series: 'distkv_raft_leader_pauses_total{job="good",instance="n1"}', values: 1x30 }
    alert_rule_test:
      - alertname: DistkvLeaderPaused
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "n1 stalled while it was the leader."
              description: "Look for CPU throttling, swapping, or code that blocks the event loop."

  - interval: 1m
    input_series:
      - { series: 'distkv_peer_match_lag_entries{job="bad",instance="n1",peer="n3"}', values: 10001x30 }
      - { series: 'distkv_peer_match_lag_entries{job="good",instance="n1",peer="n3"}', values: 10000x30 }
    alert_rule_test:
      - alertname: DistkvFollowerBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1, peer: n3 }
            exp_annotations:
              summary: "n3 is more than 10,000 entries behind the leader."
              description: "Check its disk and its network."

  - interval: 1m
    input_series:
      - { series: 'distkv_state_disagreements_total{job="bad",instance="n1"}', values: 0x15 1x15 }
      - { series: 'distkv_state_disagreements_total{job="good",instance="n1"}', values: 0x30 }
    alert_rule_test:
      - alertname: DistkvStatesDiffer
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, job: bad, instance: n1 }
            exp_annotations:
              summary: "The states of the members of bad differ, and none has a majority."
              description: "Bring back all voters, and check their memory and disks."

  - interval: 1m
    input_series:
      - { series: 'distkv_snapshots_failed_total{job="bad",instance="n1"}', values: 0x15 1x15 }
      - { series: 'distkv_snapshots_failed_total{job="good",instance="n1"}', values: 1x30 }
    alert_rule_test:
      - alertname: DistkvSnapshotsFail
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "n1 could not build, store or install a snapshot."
              description: "Its log says why."

  - interval: 1m
    input_series:
      - { series: 'distkv_storage_available_bytes{job="bad",instance="n1"}', values: 0x30 }
      - { series: 'distkv_storage_available_bytes{job="good",instance="n1"}', values: 1x30 }
    alert_rule_test:
      - alertname: DistkvDiskFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, job: bad, instance: n1 }
            exp_annotations:
              summary: "n1 has reached its disk reserve."
              description: "Free disk space, or enlarge the disk."

  - interval: 1m
    input_series:
      - { series: 'distkv_storage_available_bytes{job="bad",instance="n1"}', values: 10000-100x30 }
      - { series: 'distkv_storage_available_bytes{job="good",instance="n1"}', values: 10000-10x30 }
    alert_rule_test:
      - alertname: DistkvDiskFillingUp
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "n1 will reach its disk reserve within four hours."
              description: "Free disk space, or enlarge the disk."

  - interval: 1m
    input_series:
      - { series: 'distkv_storage_log_commit_seconds_total{job="bad",instance="n1"}', values: 0+11x30 }
      - { series: 'distkv_storage_log_commits_total{job="bad",instance="n1"}', values: 0+100x30 }
      - { series: 'distkv_storage_log_commit_seconds_total{job="good",instance="n1"}', values: 0+9x30 }
      - { series: 'distkv_storage_log_commits_total{job="good",instance="n1"}', values: 0+100x30 }
    alert_rule_test:
      - alertname: DistkvSlowDisk
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "Log commits of n1 take more than 100 ms on average."
              description: "Give the data directory a faster disk, or one of its own."

  - interval: 1m
    input_series:
      - { series: 'distkv_kv_requests_total{job="bad",instance="n1",outcome="Overloaded"}', values: 0+6x30 }
      - { series: 'distkv_kv_requests_total{job="bad",instance="n1",outcome="KeyNotFound"}', values: 0+95x30 }
      - { series: 'distkv_kv_requests_total{job="good",instance="n1",outcome="Overloaded"}', values: 0+4x30 }
      - { series: 'distkv_kv_requests_total{job="good",instance="n1",outcome="KeyNotFound"}', values: 0+95x30 }
    alert_rule_test:
      - alertname: DistkvRequestsFail
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "More than 5% of the requests to n1 fail."
              description: "The outcome label of distkv_kv_requests_total names the error."

  - interval: 1m
    input_series:
      - series: 'distkv_kv_request_duration_seconds_bucket{job="bad",instance="n1",op="set",le="0.5"}'
        values: 0+98x30
      - series: 'distkv_kv_request_duration_seconds_bucket{job="bad",instance="n1",op="set",le="1"}'
        values: 0+100x30
      - series: 'distkv_kv_request_duration_seconds_bucket{job="bad",instance="n1",op="set",le="+Inf"}'
        values: 0+100x30
      - series: 'distkv_kv_request_duration_seconds_bucket{job="good",instance="n1",op="set",le="0.5"}'
        values: 0+100x30
      - series: 'distkv_kv_request_duration_seconds_bucket{job="good",instance="n1",op="set",le="1"}'
        values: 0+100x30
      - series: 'distkv_kv_request_duration_seconds_bucket{job="good",instance="n1",op="set",le="+Inf"}'
        values: 0+100x30
    alert_rule_test:
      - alertname: DistkvSlowRequests
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "More than 1% of the reads and writes on n1 take over 500 ms."
              description: "A trace shows whether the time goes to forwarding, disk or quorum."

  - interval: 1m
    input_series:
      - { series: 'distkv_kv_requests_total{job="bad",instance="n1",outcome="Unauthorized"}', values: 0+61x30 }
      - { series: 'distkv_kv_requests_total{job="good",instance="n1",outcome="Unauthorized"}', values: 0+59x30 }
    alert_rule_test:
      - alertname: DistkvCredentialsRefused
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "n1 refuses more than one request a second for its credentials."
              description: "Look for a client with an expired, revoked or too narrow token."

  - interval: 1m
    input_series:
      - { series: 'distkv_tls_certificate_expiry_timestamp_seconds{job="bad",instance="n1"}', values: 1200000x30 }
      - { series: 'distkv_tls_certificate_expiry_timestamp_seconds{job="good",instance="n1"}', values: 1300000x30 }
    alert_rule_test:
      - alertname: DistkvCertificateExpiring
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "The certificate of n1 has less than 14 days left."
              description: "Replace the files. The node reloads them by itself."

  - interval: 1m
    input_series:
      - { series: 'distkv_tls_reloads_failed_total{job="bad",instance="n1"}', values: 0x15 1x15 }
      - { series: 'distkv_tls_reloads_failed_total{job="good",instance="n1"}', values: 0x30 }
    alert_rule_test:
      - alertname: DistkvCertificateNotReloaded
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "n1 could not load a new certificate."
              description: "Its log says what is wrong with the files."
