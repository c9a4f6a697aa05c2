# Prometheus alert rules for distkv. They expect one scrape job for each cluster.
groups:
  - name: distkv
    rules:
      - alert: DistkvNodeDown
        expr: up == 0 and on (job, instance) last_over_time(distkv_raft_term[1d])
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          description: "Check its process, and the scraper's token and CA."

      - alert: DistkvClusterDown
        expr: max by (job) (up) == 0 and on (job) last_over_time(distkv_raft_term[1d])
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.job }} can be scraped."
          description: "Start the nodes, or check the scraper's token and CA."

      - alert: DistkvNoLeader
        expr: max by (job) (distkv_raft_has_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has no leader and accepts no writes."
          description: "Run distkv status, and bring back the voters that it cannot reach."

      - alert: DistkvNoFailureTolerance
        expr: distkv_cluster_failure_tolerance == 0 and distkv_cluster_voters > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} loses its quorum if one more voter fails."
          description: "Run distkv status, and repair, replace or add a voter."

      - alert: DistkvClustersMet
        expr: max by (job) (distkv_replica_other_clusters) > 0
        labels: { severity: critical }
        annotations:
          summary: "Replicas of {{ $labels.job }} have met another cluster. Both may accept writes and grant locks."
          description: "Run distkv status. Keep one cluster, and empty the other's directories or give it other peers."

      - alert: DistkvReplicaWithoutCluster
        expr: |
          distkv_replica_waiting == 1 and on (job, instance) distkv_ready_check{check="member"} == 0
            unless distkv_snapshot_receiving == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has not formed or joined a cluster."
          description: "Its log and distkv status say what it waits for."

      # A replica learns the scraper's token from its cluster. Until it has joined, its metrics may be out of reach.
      - alert: DistkvReplicaNeverScraped
        expr: |
          up == 0 and on (job) distkv_replica_waiting
            unless on (job, instance) last_over_time(distkv_raft_term[1d])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has not been scraped yet. It may not have joined the cluster."
          description: "Check its process. Its log says what it waits for."

      - alert: DistkvTooFewVoters
        expr: max by (job) (distkv_cluster_expected_voters - distkv_cluster_healthy_voters) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} has fewer healthy voters than expected."
          description: "Run distkv status, and start another replica."

      # One replacement makes three changes. A rolling update of up to 20 minutes ends before this fires.
      - alert: DistkvMembershipKeepsChanging
        expr: |
          max by (job) (distkv_cluster_automatic_changes_total)
            - max by (job) (distkv_cluster_automatic_changes_total offset 15m) > 3
        for: 45m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} keeps replacing its members."
          description: "distkv status lists the reasons. Look for replicas that crash, or raise --replace-after."

      - alert: DistkvNotReady
        expr: distkv_raft_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not ready."
          description: "GET /readyz?verbose names the failed check."

      - alert: DistkvFrequentLeaderChanges
        expr: max by (job) (increase(distkv_raft_leader_changes_total[15m])) > 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The leader of {{ $labels.job }} keeps changing."
          description: "Check network, disks and processors, or raise --election-timeout."

      - alert: DistkvLeaderPaused
        expr: increase(distkv_raft_leader_pauses_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} stalled while it was the leader."
          description: "Look for CPU throttling, swapping, or code that blocks the event loop."

      # A replica that was replaced stays a silent learner until --forget-after.
      - alert: DistkvFollowerBehind
        expr: |
          distkv_peer_match_lag_entries > 10000
            unless (distkv_peer_connected == 0 and on (job, instance) distkv_cluster_expected_voters)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.peer }} is more than 10,000 entries behind the leader."
          description: "Check its disk and its network."

      - alert: DistkvStatesDiffer
        expr: increase(distkv_state_disagreements_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: "The states of the members of {{ $labels.job }} differ, and none has a majority."
          description: "Bring back all voters, and check their memory and disks."

      - alert: DistkvSnapshotsFail
        expr: increase(distkv_snapshots_failed_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} could not build, store or install a snapshot."
          description: "Its log says why."

      - alert: DistkvDiskFull
        expr: distkv_storage_available_bytes <= 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has reached its disk reserve."
          description: "Free disk space, or enlarge the disk."

      - alert: DistkvDiskFillingUp
        expr: predict_linear(distkv_storage_available_bytes[1h], 4 * 3600) < 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} will reach its disk reserve within four hours."
          description: "Free disk space, or enlarge the disk."

      - alert: DistkvDiskNearlyFull
        expr: distkv_storage_available_bytes < distkv_storage_state_used_bytes / 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used four fifths of its room on disk."
          description: "The history may be cut short, and writes will soon be refused. Delete keys, or enlarge the disk."

      - alert: DistkvQuotaNearlyReached
        expr: distkv_storage_state_used_bytes / distkv_storage_quota_bytes > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used four fifths of its disk quota."
          description: "Delete keys, or raise --disk-quota."

      - alert: DistkvSlowDisk
        expr: rate(distkv_storage_log_commit_seconds_total[5m]) / rate(distkv_storage_log_commits_total[5m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Log commits of {{ $labels.instance }} take more than 100 ms on average."
          description: "Give the data directory a faster disk, or one of its own."

      - alert: DistkvRequestsFail
        expr: |
          sum by (job, instance) (rate(distkv_kv_requests_total{
            outcome=~"NoLeader|DeadlineExceeded|OutcomeUnknown|Overloaded|StorageFull|StorageFailed|InternalError"
          }[5m])) / sum by (job, instance) (rate(distkv_kv_requests_total[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "More than 5% of the requests to {{ $labels.instance }} fail."
          description: "The outcome label of distkv_kv_requests_total names the error."

      - alert: DistkvSlowRequests
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate(distkv_kv_request_duration_seconds_bucket{op=~"get|set|delete|txn"}[5m])
          )) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "More than 1% of the reads and writes on {{ $labels.instance }} take over 500 ms."
          description: "A trace shows whether the time goes to forwarding, disk or quorum."

      - alert: DistkvCredentialsRefused
        expr: sum by (job, instance) (rate(distkv_kv_requests_total{outcome=~"Unauthorized|Forbidden"}[5m])) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses more than one request a second for its credentials."
          description: "Look for a client with an expired, revoked or too narrow token."

      - alert: DistkvTokenExpiring
        expr: max by (job) (distkv_tokens_expiring) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A token of {{ $labels.job }} expires soon."
          description: "Find it with distkv token list. Give its clients a new one, and revoke it."

      - alert: DistkvCertificateExpiring
        expr: distkv_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} has less than 14 days left."
          description: "It may be that of a CA. Replace the files, which the node reloads by itself."

      - alert: DistkvCertificateNotReloaded
        expr: increase(distkv_tls_reloads_failed_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} could not load a new certificate."
          description: "Its log says what is wrong with the files."

      - alert: DistkvBackupBehind
        expr: max by (job) (distkv_backup_age_seconds) > 60 or max by (job) (distkv_backup_problem) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The continuous backup of {{ $labels.job }} is behind or cannot be written."
          description: "New writes may be missing from the bucket. distkv status on the leader says why."

  # These need a job that scrapes /metrics/workflows, or a service's kv.metrics({ format: "prometheus" }).
  - name: distkv-workflows
    rules:
      - alert: DistkvWorkflowMessageOverdue
        expr: max by (job) (distkv_workflow_oldest_due_seconds) > 600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A message to a workflow or entity in {{ $labels.job }} has had no reply for over 10 minutes."
          description: "distkv workflows names it. Check that a runner has its handler, and that the handler ends."

      - alert: DistkvScheduleLate
        expr: max by (job, schedule) (distkv_schedule_late_seconds) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The schedule {{ $labels.schedule }} has been late for 10 minutes."
          description: "distkv queues --schedules shows its state. Check that its handler ends."

      - alert: DistkvQueueElementOverdue
        expr: max by (job, queue) (distkv_queue_oldest_due_seconds) > 600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A job of the queue {{ $labels.queue }} has waited for a worker for over 10 minutes."
          description: "Resume the queue if it is paused. Otherwise start more workers."

      - alert: DistkvQueueElementsFailed
        expr: max by (job, queue) (distkv_queue_failed_elements) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The queue {{ $labels.queue }} has failed jobs."
          description: "distkv queues NAME shows their causes, and retries or drops them."

      - alert: DistkvScheduleNotSucceeding
        expr: max by (job, schedule) (distkv_schedule_success_overdue_seconds) > 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The schedule {{ $labels.schedule }} should have succeeded over an hour ago."
          description: "distkv queues --schedules shows its state and its last failure."

      - alert: DistkvJobStuck
        expr: max by (job, queue) (distkv_queue_oldest_running_seconds) > 600
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "A job of the queue {{ $labels.queue }} has been running for over 10 minutes."
          description: "Cancel it in the dashboard or with distkv queues, and give its worker a timeout."

      - alert: DistkvHandlerHung
        expr: max by (job, queue) (distkv_queue_hung_handlers) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A handler of the queue {{ $labels.queue }} is still running after its timeout."
          description: "distkv queues NAME --hung names its job. Cancel that to free the slot."

      - alert: DistkvJobKeepsFailing
        expr: max by (job, queue) (distkv_queue_most_failed_attempts) >= 3
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "A job of the queue {{ $labels.queue }} has failed three times or more, and has attempts left."
          description: "distkv queues NAME --state delayed shows the cause."

      - alert: DistkvQueueWithoutWorker
        expr: >-
          max by (job, queue) (distkv_queue_oldest_due_seconds) > 60
          and max by (job, queue) (distkv_queue_running_jobs + distkv_queue_hung_handlers + distkv_queue_paused) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The queue {{ $labels.queue }} has jobs, and no worker takes them."
          description: "Check that a process calls work() for this queue, and read its log."

  - name: distkv-redis
    rules:
      - alert: DistkvRedisUnavailable
        expr: >-
          distkv_redis_problem == 1
          unless on (job, instance) distkv_redis_finding{kind=~"memoryFull|diskFull"} == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot serve Redis clients."
          description: "distkv status says why."

      - alert: DistkvRedisRefusesWrites
        expr: >-
          max by (job) (distkv_redis_finding{kind=~"memoryFull|diskFull"}) == 1
          or sum by (job) (increase(distkv_redis_refused_writes_total[2m])) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Writes to Redis get OOM."
          description: "Delete keys, or add memory or disk space. distkv status says which is full, and names the largest prefix."

      - alert: DistkvRedisMemoryNearlyFull
        expr: max by (job) (distkv_redis_finding{kind="memoryNearlyFull"}) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The memory for Redis keys is over 80 % full, and at its limit writes get OOM."
          description: "distkv status names the largest prefix. If BullMQ keeps finished jobs, set removeOnComplete and call queue.clean."

      - alert: DistkvRedisEvictsSessionsOrJobs
        expr: max by (job) (distkv_redis_finding{kind="dataEvicted"}) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Redis has evicted sessions or jobs."
          description: "Give the cache shorter TTLs or a store of its own, or raise redis.maxMemory."

      - alert: DistkvRedisSlowCommand
        expr: max by (job) (distkv_redis_finding{kind="slowCommand"}) == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A slow command or script keeps delaying all clients of Redis."
          description: "distkv status names it and its client. Let it do less in one call."

      - alert: DistkvRedisUnknownCommand
        expr: max by (job) (distkv_redis_finding{kind="unknownCommand"}) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A client of Redis sends commands that distkv lacks."
          description: "distkv status names them. Switch off the feature that needs them, or keep a Redis for that client."

      - alert: DistkvRedisEventsOff
        expr: max by (job) (distkv_redis_finding{kind="eventsOff"}) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A client of Redis waits for keyspace notifications, which are switched off."
          description: "Set redis.notifyKeyspaceEvents, such as to Ex."
