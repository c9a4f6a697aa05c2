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
      - { series: 'distkv_peer_connected{job="bad",instance="n1",peer="n3"}', values: 0x30 }
      - { series: 'distkv_peer_match_lag_entries{job="replicas",instance="n1",peer="n3"}', values: 10001x30 }
      - { series: 'distkv_peer_connected{job="replicas",instance="n1",peer="n3"}', values: 1x30 }
      - { series: 'distkv_cluster_expected_voters{job="replicas",instance="n1"}', values: 3x30 }
    alert_rule_test:
      - alertname: DistkvFollowerBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: replicas, instance: n1, peer: n3 }
            exp_annotations:
              summary: "n3 is more than 10,000 entries behind the leader."
              description: "Check its disk and its network."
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
      - { series: 'distkv_tokens_expiring{job="bad",instance="n1"}', values: 1x30 }
      - { series: 'distkv_tokens_expiring{job="good",instance="n1"}', values: 0x30 }
    alert_rule_test:
      - alertname: DistkvTokenExpiring
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: "A token of bad expires soon."
              description: "Find it with distkv token list. Give its clients a new one, and revoke it."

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
              description: "It may be that of a CA. Replace the files, which the node reloads by itself."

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

  - interval: 1m
    input_series:
      - { series: 'distkv_replica_other_clusters{job="bad",instance="n1"}', values: 0x19 1 }
      - { series: 'distkv_replica_other_clusters{job="bad",instance="n2"}', values: 0x30 }
      - { series: 'distkv_replica_other_clusters{job="good",instance="n1"}', values: 0x30 }
    alert_rule_test:
      - alertname: DistkvClustersMet
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, job: bad }
            exp_annotations:
              summary: "Replicas of bad have met another cluster. Both may accept writes and grant locks."
              description: "Run distkv status. Keep one cluster, and empty the other's directories or give it other peers."

  - interval: 1m
    input_series:
      - { series: 'distkv_replica_waiting{job="bad",instance="n1"}', values: 1x30 }
      - { series: 'distkv_ready_check{job="bad",instance="n1",check="member"}', values: 0x30 }
      - { series: 'distkv_snapshot_receiving{job="bad",instance="n1"}', values: 0x30 }
      - { series: 'distkv_replica_waiting{job="good",instance="new"}', values: _x17 1x3 }
      - { series: 'distkv_ready_check{job="good",instance="new",check="member"}', values: _x17 0x3 }
      - { series: 'distkv_replica_waiting{job="good",instance="member"}', values: 1x30 }
      - { series: 'distkv_ready_check{job="good",instance="member",check="member"}', values: 1x30 }
      - { series: 'distkv_replica_waiting{job="good",instance="copying"}', values: 1x30 }
      - { series: 'distkv_ready_check{job="good",instance="copying",check="member"}', values: 0x30 }
      - { series: 'distkv_snapshot_receiving{job="good",instance="copying"}', values: 1x30 }
    alert_rule_test:
      - alertname: DistkvReplicaWithoutCluster
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "n1 has not formed or joined a cluster."
              description: "Its log and distkv status say what it waits for."

  - interval: 1m
    input_series:
      - { series: 'distkv_replica_waiting{job="bad",instance="n1"}', values: 0x30 }
      - { series: 'up{job="bad",instance="n2"}', values: 0x30 }
      - { series: 'distkv_replica_waiting{job="good",instance="n1"}', values: 0x30 }
      - { series: 'up{job="good",instance="new"}', values: _x17 0x3 }
      - { series: 'up{job="good",instance="down"}', values: 1 0x30 }
      - { series: 'distkv_raft_term{job="good",instance="down"}', values: 1 stale }
      - { series: 'up{job="other",instance="n1"}', values: 0x30 }
    alert_rule_test:
      - alertname: DistkvReplicaNeverScraped
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n2 }
            exp_annotations:
              summary: "n2 has not been scraped yet. It may not have joined the cluster."
              description: "Check its process. Its log says what it waits for."

  # The leader of "bad" changes meanwhile.
  - interval: 1m
    input_series:
      - { series: 'distkv_cluster_expected_voters{job="bad",instance="n1"}', values: 5x30 }
      - { series: 'distkv_cluster_healthy_voters{job="bad",instance="n1"}', values: 4x14 stale }
      - { series: 'distkv_cluster_expected_voters{job="bad",instance="n2"}', values: 5x30 }
      - { series: 'distkv_cluster_healthy_voters{job="bad",instance="n2"}', values: _x15 4x15 }
      - { series: 'distkv_cluster_expected_voters{job="good",instance="n1"}', values: 3x30 }
      - { series: 'distkv_cluster_healthy_voters{job="good",instance="n1"}', values: 3x14 2x15 }
      - { series: 'distkv_cluster_expected_voters{job="good",instance="empty"}', values: 5x30 }
    alert_rule_test:
      - alertname: DistkvTooFewVoters
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: "bad has fewer healthy voters than expected."
              description: "Run distkv status, and start another replica."

  # "good" has a rolling update of 20 minutes, and drops the old replicas in 10 more. Then n2 restarts with an old count.
  - interval: 1m
    input_series:
      - { series: 'distkv_cluster_automatic_changes_total{job="bad",instance="n1"}', values: 0+1x70 }
      - { series: 'distkv_cluster_automatic_changes_total{job="good",instance="n1"}', values: 90x15 93+3x19 151+1x9 160x30 }
      - { series: 'distkv_cluster_automatic_changes_total{job="good",instance="n2"}', values: 90x15 93+3x19 151+1x9 160x9 0 160x20 }
    alert_rule_test:
      - alertname: DistkvMembershipKeepsChanging
        eval_time: 60m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: "bad keeps replacing its members."
              description: "distkv status lists the reasons. Look for replicas that crash, or raise --replace-after."
      - alertname: DistkvMembershipKeepsChanging
        eval_time: 65m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: "bad keeps replacing its members."
              description: "distkv status lists the reasons. Look for replicas that crash, or raise --replace-after."

  - interval: 1m
    input_series:
      - { series: 'distkv_schedule_late_seconds{job="bad",instance="n1",schedule="report"}', values: 0+60x30 }
      - { series: 'distkv_schedule_late_seconds{job="good",instance="n1",schedule="report"}', values: 0x18 30 0x11 }
      - { series: 'distkv_workflow_oldest_due_seconds{job="bad",instance="n1"}', values: 0+60x30 }
      - { series: 'distkv_workflow_oldest_due_seconds{job="bad",instance="n2"}', values: 0+60x30 }
      - { series: 'distkv_workflow_oldest_due_seconds{job="good",instance="n1"}', values: 2x18 9000 2x11 }
      - { series: 'distkv_queue_oldest_due_seconds{job="bad",instance="n1",queue="mail"}', values: 0+60x30 }
      - { series: 'distkv_queue_oldest_due_seconds{job="good",instance="n1",queue="mail"}', values: 30x30 }
      - { series: 'distkv_queue_failed_elements{job="bad",instance="n1",queue="mail"}', values: 0 2x30 }
      - { series: 'distkv_queue_failed_elements{job="good",instance="n1",queue="mail"}', values: 0x30 }
    alert_rule_test:
      - alertname: DistkvScheduleLate
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, schedule: report }
            exp_annotations:
              summary: "The schedule report has been late for 10 minutes."
              description: "distkv queues --schedules shows its state. Check that its handler ends."
      - alertname: DistkvWorkflowMessageOverdue
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: "A message to a workflow or entity in bad has had no reply for over 10 minutes."
              description: "distkv workflows names it. Check that a runner has its handler, and that the handler ends."
      - alertname: DistkvQueueElementOverdue
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, queue: mail }
            exp_annotations:
              summary: "A job of the queue mail has waited for a worker for over 10 minutes."
              description: "Resume the queue if it is paused. Otherwise start more workers."
      - alertname: DistkvQueueElementsFailed
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, queue: mail }
            exp_annotations:
              summary: "The queue mail has failed jobs."
              description: "distkv queues NAME shows their causes, and retries or drops them."

  # An ordinary replacement raises no alert: n3 goes, n4 takes over, and n3 stays a silent learner for 10 minutes.
  - interval: 1m
    input_series:
      - { series: 'up{job="good",instance="n1"}', values: 1x30 }
      - { series: 'distkv_raft_term{job="good",instance="n1"}', values: 1x30 }
      - { series: 'up{job="good",instance="n3"}', values: 1x4 0 stale }
      - { series: 'distkv_raft_term{job="good",instance="n3"}', values: 1x4 stale }
      - { series: 'up{job="good",instance="n4"}', values: _x5 0 1x24 }
      - { series: 'distkv_raft_term{job="good",instance="n4"}', values: _x6 1x24 }
      - { series: 'distkv_replica_waiting{job="good",instance="n1"}', values: 0x4 1 0x24 }
      - { series: 'distkv_cluster_expected_voters{job="good",instance="n1"}', values: 3x30 }
      - { series: 'distkv_cluster_voters{job="good",instance="n1"}', values: 3x30 }
      - { series: 'distkv_cluster_healthy_voters{job="good",instance="n1"}', values: 3x4 2 3x24 }
      - { series: 'distkv_cluster_failure_tolerance{job="good",instance="n1"}', values: 1x4 0 1x24 }
      - { series: 'distkv_cluster_automatic_changes_total{job="good",instance="n1"}', values: 0x5 2x9 3x14 }
      - { series: 'distkv_peer_connected{job="good",instance="n1",peer="n3"}', values: 1x4 0x10 stale }
      - { series: 'distkv_peer_match_lag_entries{job="good",instance="n1",peer="n3"}', values: 0x4 60000+60000x10 stale }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: [] }

  - interval: 1m
    input_series:
      - { series: 'distkv_storage_state_used_bytes{job="bad",instance="n1"}', values: 100x30 }
      - { series: 'distkv_storage_state_used_bytes{job="good",instance="n1"}', values: 100x30 }
      - { series: 'distkv_storage_available_bytes{job="bad",instance="n1"}', values: 24x30 }
      - { series: 'distkv_storage_available_bytes{job="good",instance="n1"}', values: 26x30 }
    alert_rule_test:
      - alertname: DistkvDiskNearlyFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "n1 has used four fifths of its room on disk."
              description: "The history may be cut short, and writes will soon be refused. Delete keys, or enlarge the disk."

  - interval: 1m
    input_series:
      - { series: 'distkv_storage_state_used_bytes{job="bad",instance="n1"}', values: 100x30 }
      - { series: 'distkv_storage_state_used_bytes{job="good",instance="n1"}', values: 100x30 }
      - { series: 'distkv_storage_quota_bytes{job="bad",instance="n1"}', values: 120x30 }
      - { series: 'distkv_storage_quota_bytes{job="good",instance="n1"}', values: 130x30 }
    alert_rule_test:
      - alertname: DistkvQuotaNearlyReached
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, instance: n1 }
            exp_annotations:
              summary: "n1 has used four fifths of its disk quota."
              description: "Delete keys, or raise --disk-quota."

  - interval: 1m
    input_series:
      - { series: 'distkv_backup_age_seconds{job="slow",instance="n1"}', values: 0+60x30 }
      - { series: 'distkv_backup_problem{job="refused",instance="n1"}', values: 1x30 }
      - { series: 'distkv_backup_age_seconds{job="good",instance="n1"}', values: 1x17 90 1x11 }
      - { series: 'distkv_backup_problem{job="good",instance="n1"}', values: 0x17 1 1 1 0x9 }
    alert_rule_test:
      - alertname: DistkvBackupBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: slow }
            exp_annotations:
              summary: "The continuous backup of slow is behind or cannot be written."
              description: "New writes may be missing from the bucket. distkv status on the leader says why."
          - exp_labels: { severity: warning, job: refused }
            exp_annotations:
              summary: "The continuous backup of refused is behind or cannot be written."
              description: "New writes may be missing from the bucket. distkv status on the leader says why."

  # A cron run hangs or fails, and no later one succeeds.
  - interval: 1m
    input_series:
      - { series: 'distkv_schedule_success_overdue_seconds{job="bad",instance="n1",schedule="mail"}', values: 3000+60x30 }
      - { series: 'distkv_schedule_success_overdue_seconds{job="good",instance="n1",schedule="mail"}', values: 0+60x30 }
    alert_rule_test:
      - alertname: DistkvScheduleNotSucceeding
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, schedule: mail }
            exp_annotations:
              summary: "The schedule mail should have succeeded over an hour ago."
              description: "distkv queues --schedules shows its state and its last failure."

  # A job is stuck.
  - interval: 1m
    input_series:
      - { series: 'distkv_queue_oldest_running_seconds{job="bad",instance="n1",queue="mail"}', values: 0+60x30 }
      - { series: 'distkv_queue_oldest_running_seconds{job="good",instance="n1",queue="mail"}', values: 0+60x9 0+60x9 0+60x9 }
    alert_rule_test:
      - alertname: DistkvJobStuck
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, queue: mail }
            exp_annotations:
              summary: "A job of the queue mail has been running for over 10 minutes."
              description: "Cancel it in the dashboard or with distkv queues, and give its worker a timeout."

  # A handler ignores its timeout.
  - interval: 1m
    input_series:
      - { series: 'distkv_queue_hung_handlers{job="bad",instance="n1",queue="mail"}', values: 1x30 }
      - { series: 'distkv_queue_hung_handlers{job="good",instance="n1",queue="mail"}', values: 0x17 1 1 1 0x9 }
    alert_rule_test:
      - alertname: DistkvHandlerHung
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, queue: mail }
            exp_annotations:
              summary: "A handler of the queue mail is still running after its timeout."
              description: "distkv queues NAME --hung names its job. Cancel that to free the slot."

  # A job keeps failing, while a busy queue always has some first retry.
  - interval: 1m
    input_series:
      - { series: 'distkv_queue_most_failed_attempts{job="bad",instance="n1",queue="mail"}', values: 0x14 5 6 7 8 8 9 }
      - { series: 'distkv_queue_most_failed_attempts{job="good",instance="n1",queue="mail"}', values: 1x30 }
    alert_rule_test:
      - alertname: DistkvJobKeepsFailing
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, queue: mail }
            exp_annotations:
              summary: "A job of the queue mail has failed three times or more, and has attempts left."
              description: "distkv queues NAME --state delayed shows the cause."

  # A queue has no worker. The others are busy or paused.
  - interval: 1m
    input_series:
      - { series: 'distkv_queue_oldest_due_seconds{job="bad",instance="n1",queue="mail"}', values: 0+60x30 }
      - { series: 'distkv_queue_running_jobs{job="bad",instance="n1",queue="mail"}', values: 0x30 }
      - { series: 'distkv_queue_hung_handlers{job="bad",instance="n1",queue="mail"}', values: 0x30 }
      - { series: 'distkv_queue_paused{job="bad",instance="n1",queue="mail"}', values: 0x30 }
      - { series: 'distkv_queue_oldest_due_seconds{job="busy",instance="n1",queue="mail"}', values: 0+60x30 }
      - { series: 'distkv_queue_running_jobs{job="busy",instance="n1",queue="mail"}', values: 1x30 }
      - { series: 'distkv_queue_hung_handlers{job="busy",instance="n1",queue="mail"}', values: 0x30 }
      - { series: 'distkv_queue_paused{job="busy",instance="n1",queue="mail"}', values: 0x30 }
      - { series: 'distkv_queue_oldest_due_seconds{job="paused",instance="n1",queue="mail"}', values: 0+60x30 }
      - { series: 'distkv_queue_running_jobs{job="paused",instance="n1",queue="mail"}', values: 0x30 }
      - { series: 'distkv_queue_hung_handlers{job="paused",instance="n1",queue="mail"}', values: 0x30 }
      - { series: 'distkv_queue_paused{job="paused",instance="n1",queue="mail"}', values: 1x30 }
    alert_rule_test:
      - alertname: DistkvQueueWithoutWorker
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, queue: mail }
            exp_annotations:
              summary: "The queue mail has jobs, and no worker takes them."
              description: "Check that a process calls work() for this queue, and read its log."

  # A node finds no owner. The problem of another one is its full memory.
  - interval: 1m
    input_series:
      - { series: 'distkv_redis_problem{job="bad",instance="n1"}', values: 0x4 1x15 0x10 }
      - { series: 'distkv_redis_finding{job="bad",instance="n1",kind="memoryFull"}', values: 0x30 }
      - { series: 'distkv_redis_problem{job="full",instance="n1"}', values: 1x30 }
      - { series: 'distkv_redis_finding{job="full",instance="n1",kind="memoryFull"}', values: 1x30 }
    alert_rule_test:
      - alertname: DistkvRedisUnavailable
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: critical, job: bad, instance: n1 }
            exp_annotations:
              summary: "n1 cannot serve Redis clients."
              description: "distkv status says why."
      - { alertname: DistkvRedisUnavailable, eval_time: 25m, exp_alerts: [] }

  # The memory is full for a while. In another cluster, it is full only between the scrapes.
  - interval: 1m
    input_series:
      - { series: 'distkv_redis_finding{job="bad",instance="n1",kind="memoryFull"}', values: 0x4 1x15 0x10 }
      - { series: 'distkv_redis_finding{job="bad",instance="n2",kind="memoryFull"}', values: 0x4 1x15 0x10 }
      - { series: 'distkv_redis_finding{job="brief",instance="n1",kind="memoryFull"}', values: 0x30 }
      - { series: 'distkv_redis_refused_writes_total{job="brief",instance="n1"}', values: 0+5x20 100x10 }
    alert_rule_test:
      - alertname: DistkvRedisRefusesWrites
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: critical, job: bad }
            exp_annotations:
              summary: "Writes to Redis get OOM."
              description: "Delete keys, or add memory or disk space. distkv status says which is full, and names the largest prefix."
          - exp_labels: { severity: critical, job: brief }
            exp_annotations:
              summary: "Writes to Redis get OOM."
              description: "Delete keys, or add memory or disk space. distkv status says which is full, and names the largest prefix."
      - { alertname: DistkvRedisRefusesWrites, eval_time: 25m, exp_alerts: [] }

  # BullMQ's kept jobs fill the memory, until they are cleaned.
  - interval: 1m
    input_series:
      - { series: 'distkv_redis_finding{job="bad",instance="n1",kind="memoryNearlyFull"}', values: 0x4 1x15 0x10 }
      - { series: 'distkv_redis_finding{job="bad",instance="n2",kind="memoryNearlyFull"}', values: 0x4 1x15 0x10 }
    alert_rule_test:
      - alertname: DistkvRedisMemoryNearlyFull
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: "The memory for Redis keys is over 80 % full, and at its limit writes get OOM."
              description: "distkv status names the largest prefix. If BullMQ keeps finished jobs, set removeOnComplete and call queue.clean."
      - { alertname: DistkvRedisMemoryNearlyFull, eval_time: 25m, exp_alerts: [] }

  # A cache evicts sessions. Another one evicts only its own keys.
  - interval: 1m
    input_series:
      - { series: 'distkv_redis_finding{job="bad",instance="n1",kind="dataEvicted"}', values: 0x4 1x15 0x10 }
      - { series: 'distkv_redis_finding{job="bad",instance="n2",kind="dataEvicted"}', values: 0x4 1x15 0x10 }
      - { series: 'distkv_redis_finding{job="good",instance="n1",kind="keysEvicted"}', values: 1x30 }
      - { series: 'distkv_redis_finding{job="good",instance="n1",kind="dataEvicted"}', values: 0x30 }
    alert_rule_test:
      - alertname: DistkvRedisEvictsSessionsOrJobs
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: "Redis has evicted sessions or jobs."
              description: "Give the cache shorter TTLs or a store of its own, or raise redis.maxMemory."
      - { alertname: DistkvRedisEvictsSessionsOrJobs, eval_time: 25m, exp_alerts: [] }

  # A script is slow again and again. Another one was slow once.
  - interval: 1m
    input_series:
      - { series: 'distkv_redis_finding{job="bad",instance="n1",kind="slowCommand"}', values: 0x4 1x15 0x10 }
      - { series: 'distkv_redis_finding{job="bad",instance="n2",kind="slowCommand"}', values: 0x4 1x15 0x10 }
      - { series: 'distkv_redis_finding{job="good",instance="n1",kind="slowCommand"}', values: 0x14 1x5 0x10 }
    alert_rule_test:
      - alertname: DistkvRedisSlowCommand
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: "A slow command or script keeps delaying all clients of Redis."
              description: "distkv status names it and its client. Let it do less in one call."
      - { alertname: DistkvRedisSlowCommand, eval_time: 25m, exp_alerts: [] }

  # A client sends an unknown command for a while.
  - interval: 1m
    input_series:
      - { series: 'distkv_redis_finding{job="bad",instance="n1",kind="unknownCommand"}', values: 0x4 1x15 0x10 }
      - { series: 'distkv_redis_finding{job="bad",instance="n2",kind="unknownCommand"}', values: 0x4 1x15 0x10 }
    alert_rule_test:
      - alertname: DistkvRedisUnknownCommand
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: "A client of Redis sends commands that distkv lacks."
              description: "distkv status names them. Switch off the feature that needs them, or keep a Redis for that client."
      - { alertname: DistkvRedisUnknownCommand, eval_time: 25m, exp_alerts: [] }

  # A client waits for events, until they are switched on.
  - interval: 1m
    input_series:
      - { series: 'distkv_redis_finding{job="bad",instance="n1",kind="eventsOff"}', values: 0x4 1x15 0x10 }
      - { series: 'distkv_redis_finding{job="bad",instance="n2",kind="eventsOff"}', values: 0x4 1x15 0x10 }
    alert_rule_test:
      - alertname: DistkvRedisEventsOff
        eval_time: 19m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: "A client of Redis waits for keyspace notifications, which are switched off."
              description: "Set redis.notifyKeyspaceEvents, such as to Ex."
      - { alertname: DistkvRedisEventsOff, eval_time: 25m, exp_alerts: [] }
