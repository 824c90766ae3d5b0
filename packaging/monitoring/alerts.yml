# Alerts for Prometheus. Load them by rule_files in prometheus.yml. They work for Apache's servers, too,
# unless they need a metric that begins with zoon_. From 3.10 on Apache's counters end in _total.
groups:
  - name: zookeeper
    rules:
      # The targets that are ZooKeeper servers: those that have exported its metrics in the last week. One that
      # never answered is found by its job, or by the label of our Kubernetes pods.
      - record: zookeeper:up
        expr: (up and last_over_time(znode_count[1w])) or up{job=~".*zookeeper.*"} or up{app="zookeeper"}

      - alert: ZooKeeperServerDown
        expr: zookeeper:up == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Look at its log. The others serve as long as more than half of the voters run."

      # Servers with the same labels in "by" are one ensemble. Only a leader has synced_followers. A
      # standalone server of Apache has znodes and no quorum_size. So has a read-only one, but that has looked
      # for a leader.
      - alert: ZooKeeperNoLeader
        expr: >-
          count by (job, ensemble, cluster, namespace, service) (zookeeper:up)
          unless
          count by (job, ensemble, cluster, namespace, service) (
            synced_followers
            or zoon_role{role="standalone"} == 1
            or (znode_count unless quorum_size unless looking_count > 0 unless looking_count_total > 0
              unless ignoring (role) zoon_role)
          )
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No server of {{ or $labels.ensemble $labels.job }} leads: clients cannot read or write"
          description: "Run `zoon status -s HOSTS` to see which servers are missing, and start them."

      - alert: ZooKeeperServerDoesNotServe
        expr: max without (role) (zoon_role{role!="read-only"}) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} runs, but has no leader"
          description: "Run `zoon status -s HOSTS`, and look at its log."

      - alert: ZooKeeperFollowerMissing
        expr: synced_followers - synced_non_voting_followers + 1 < quorum_size
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} of the voters are up to date: the ensemble survives fewer failures"
          description: "Run `zoon status -s HOSTS`. Do not restart another server until all are up to date."

      - alert: ZooKeeperDiskError
        expr: zoon_disk_error == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot write to its disk"
          description: "Free some space on the disk of dataDir and dataLogDir. The server goes on by itself."

      # A sickness may last only from one scrape to the next, so each of these three stays on for five
      # minutes.
      - alert: ZooKeeperDiskHangs
        expr: max_over_time(zoon_sick{cause="disk"}[5m]) == 1
        labels: { severity: critical }
        annotations:
          summary: "An fsync of {{ $labels.instance }} has taken more than 1 s"
          description: "Look for a failing or overloaded device (dmesg, iostat -x 1), or give dataLogDir a disk of its own."

      - alert: ZooKeeperQuorumPortBlocked
        expr: max_over_time(zoon_sick{cause="port"}[5m]) == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} was elected, and too few followers reached its quorum port"
          description: "Open the first port of its server.N line for the other servers. `zoon doctor -s HOSTS` tries it."

      - alert: ZooKeeperServerStoodStill
        expr: max_over_time(zoon_sick{cause="standstill"}[5m]) == 1
        labels: { severity: warning }
        annotations:
          summary: "The process of {{ $labels.instance }} was paused"
          description: "Look for an exhausted CPU quota, swapping, or a paused machine. Its log says for how long."

      - alert: ZooKeeperFollowerCouldNotLead
        expr: zoon_blocked_quorum_ports > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The leader {{ $labels.instance }} cannot reach the quorum port of a follower"
          description: "`zoon status -s HOSTS` names it. Open that port for the other servers, or they cannot follow it after an election."

      - alert: ZooKeeperTreeNearlyFull
        expr: zoon_tree_bytes / (zoon_max_tree_bytes > 0) >= 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The tree of {{ $labels.instance }} takes {{ $value | humanizePercentage }} of maxTreeBytes"
          description: "`zoon status -s HOSTS` names the largest subtree. Delete znodes, or add memory and raise maxTreeBytes."

      - alert: ZooKeeperTreeFull
        expr: increase(zoon_tree_full_refused_writes[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses writes: the tree has reached maxTreeBytes"
          description: "`zoon status -s HOSTS` names the largest subtree. Writes go on as soon as znodes are deleted."

      - alert: ZooKeeperLimitNearlyReached
        expr: zoon_limit_used >= zoon_limit_warning
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is near its limit of {{ $labels.limit }}"
          description: "`zoon status -s HOSTS` says what happens at that limit, and what to do."

      - alert: ZooKeeperLimitReached
        expr: increase(zoon_limit_refusals[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses or disconnects clients at its limit of {{ $labels.limit }}"
          description: "Its log names these clients, and what to do."

      - alert: ZooKeeperSlowDisk
        expr: rate(fsynctime_sum[5m]) / rate(fsynctime_count[5m]) > 100
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} waits {{ printf \"%.0f\" $value }} ms for each fsync"
          description: "Give dataLogDir a disk of its own."

      # Apache's servers have only the count, which grows only while clients write.
      - alert: ZooKeeperDataDiffers
        expr: zoon_digest_differs == 1 or increase(digest_mismatches_count[15m]) > 0 or increase(digest_mismatches_count_total[15m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "The data of {{ $labels.instance }} differs from the digests of its txns"
          description: "Run `zoon doctor -s HOSTS`. The leader or the majority may be the wrong side, so save a backup of each side, and compare them with `zoon diff --stats`: see `zoon help guide damage`."

      # The metric exists once a znode has used half of its 2^31 numbers.
      - alert: ZooKeeperSequenceNumbersRunOut
        expr: min without (instance, pod) (zoon_sequence_numbers_left)
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.path }} has {{ $value | humanize }} sequence numbers left; once they run out, sequential creates below it will fail"
          description: "Delete the znode while it has no children and create it again, or let its clients use another path."

      # looking_count would miss a hand-over, and would count each failed attempt to rejoin a leader.
      - alert: ZooKeeperManyElections
        expr: increase(unavailable_time_count[1h]) > 5
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has lost its leader {{ printf \"%.0f\" $value }} times in an hour"
          description: "Run `zoon doctor -s HOSTS`. Look for slow disks, pauses of the machine, blocked ports and an unstable network."

      - alert: ZooKeeperRequestsWait
        expr: outstanding_requests > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} requests wait on {{ $labels.instance }}"
          description: "`zoon top` shows which clients send them."

      - alert: ZooKeeperConnectionsRefused
        expr: increase(connection_rejected[5m]) > 0 or increase(connection_rejected_total[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses clients, as one address has too many connections"
          description: "Find the client with `zoon top`, or raise maxClientCnxns."

      - alert: ZooKeeperFilesRunOut
        expr: open_file_descriptor_count / (max_file_descriptor_count > 0) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"
          description: "Raise LimitNOFILE of the service."

      - alert: ZooKeeperCertificateExpires
        expr: zoon_tls_certificate_days_left < 14
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value }} days"
          description: "Renew it. The server reads a changed key store without a restart."
