# Alert rules for keel-multiraft with the default election timeout. Scrape every 5 to 60 seconds, in a job named "keel".
# The operator's page has a section with the name of each alert.
# A lost scrape would end the wait of a rule, so each one reads the last three minutes.
# The last sample before a stop would then outlast a short wait. So such a rule also asks for a second bad sample, by their sum.
groups:
  - name: keel
    rules:
      # A process that cannot write its log hears no other one, so its alerts about the others are left out.
      - record: keel:deaf
        expr: >-
          last_over_time(keel_disk_full[3m]) == 1 or last_over_time(keel_files_exhausted[3m]) == 1
          or last_over_time(keel_sync_pending_seconds[3m]) > 2
      - alert: KeelNoTargets
        expr: absent(up{job="keel"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus knows no process"
          runbook: operations.md#keelnotargets
      - alert: KeelProcessDown
        expr: up{job="keel"} == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus cannot scrape the process"
          runbook: operations.md#keelprocessdown
      - alert: KeelRestarts
        expr: >-
          resets(keel_turn_seconds_count[15m]) > 3
          or (avg_over_time(up{job="keel"}[15m]) < 0.5 and changes(up{job="keel"}[15m]) > 3)
        labels: { severity: critical }
        annotations:
          summary: "The process restarts again and again, or is mostly down"
          runbook: operations.md#keelrestarts
      - alert: KeelNotReady
        expr: >-
          last_over_time(keel_ready[3m]) == 0
          and count_over_time(keel_ready[3m]) > sum_over_time(keel_ready[3m]) + 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The process serves none of its groups"
          runbook: operations.md#keelnotready
      - alert: KeelNoMajority
        expr: >-
          last_over_time(keel_groups{condition="NO_MAJORITY"}[3m]) > 0
          and sum_over_time(keel_groups{condition="NO_MAJORITY"}[3m]) > max_over_time(keel_groups{condition="NO_MAJORITY"}[3m])
          unless on (job, instance) keel:deaf
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} groups have no majority"
          runbook: operations.md#keelnomajority
      - alert: KeelNoLeader
        expr: >-
          last_over_time(keel_groups{condition="LEADERLESS"}[3m]) > 0
          and sum_over_time(keel_groups{condition="LEADERLESS"}[3m]) > max_over_time(keel_groups{condition="LEADERLESS"}[3m])
          unless on (job, instance) keel:deaf
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} groups have no leader"
          runbook: operations.md#keelnoleader
      - alert: KeelCatalogUnavailable
        expr: >-
          last_over_time(keel_catalog_unavailable[3m]) == 1
          and sum_over_time(keel_catalog_unavailable[3m]) > 1
          unless on (job, instance) keel:deaf
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "No group can be created or removed"
          runbook: operations.md#keelcatalogunavailable
      - alert: KeelPeerSilent
        expr: >-
          ((last_over_time(keel_peer_silent_seconds[3m]) > 15 unless last_over_time(keel_peer_stopped[3m]) == 1)
          or last_over_time(keel_peer_silent_seconds[3m]) > 300
          or increase(keel_peer_silences_total[5m]) > 4)
          unless on (job, instance) keel:deaf
        labels: { severity: warning }
        annotations:
          summary: "Process {{ $labels.peer }} does not answer, or falls silent again and again"
          runbook: operations.md#keelpeersilent
      - alert: KeelVoterMissing
        expr: last_over_time(keel_groups{condition="LACKING_VOTER"}[3m]) > 0 unless on (job, instance) keel:deaf
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} groups lack a voter"
          runbook: operations.md#keelvotermissing
      - alert: KeelVoterBehind
        expr: >-
          last_over_time(keel_peer_lagging_voters[3m]) > 0
          and sum_over_time(keel_peer_lagging_voters[3m]) > max_over_time(keel_peer_lagging_voters[3m])
        for: 90s
        labels: { severity: warning }
        annotations:
          summary: "Process {{ $labels.peer }} is behind in {{ $value }} groups"
          runbook: operations.md#keelvoterbehind
      - alert: KeelFailovers
        expr: sum without (instance, pod) (increase(keel_elections_total{cause="failover"}[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Leaders fail again and again"
          runbook: operations.md#keelfailovers
      - alert: KeelDiskFull
        expr: last_over_time(keel_disk_full[3m]) == 1
        labels: { severity: critical }
        annotations:
          summary: "The log has no space for its next write"
          runbook: operations.md#keeldiskfull
      - alert: KeelFilesExhausted
        expr: last_over_time(keel_files_exhausted[3m]) == 1
        labels: { severity: critical }
        annotations:
          summary: "The process has no file descriptor left"
          runbook: operations.md#keelfilesexhausted
      - alert: KeelDiskFillsUp
        expr: last_over_time(keel_disk_free_bytes[3m]) < 2 * last_over_time(keel_log_bytes[3m]) + 1e9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk has only {{ $value | humanize1024 }}B free"
          runbook: operations.md#keeldiskfillsup
      - alert: KeelDiskHangs
        expr: max_over_time(keel_sync_pending_seconds[3m]) > 2
        labels: { severity: critical }
        annotations:
          summary: "A write of the log takes over two seconds"
          runbook: operations.md#keeldiskhangs
      - alert: KeelDiskSlow
        expr: >-
          last_over_time(keel_slow{part="disk"}[3m]) == 1 and sum_over_time(keel_slow{part="disk"}[3m]) > 1
          unless on (job, instance) max_over_time(keel_sync_pending_seconds[3m]) > 2
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The syncs of the log are slow"
          runbook: operations.md#keeldiskslow
      - alert: KeelStateSlow
        expr: >-
          max without (part, condition) (
          last_over_time(keel_slow{part="states"}[3m]) or last_over_time(keel_groups{condition="LAGGING"}[3m])) > 0
          and on (job, instance) (sum_over_time(keel_slow{part="states"}[3m]) > 1
          or sum_over_time(keel_groups{condition="LAGGING"}[3m]) > max_over_time(keel_groups{condition="LAGGING"}[3m]))
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The commands or the queries of the states are slow"
          runbook: operations.md#keelstateslow
      - alert: KeelLoopBlocked
        expr: max_over_time(keel_loop_blocked_seconds[3m]) > 2
        labels: { severity: critical }
        annotations:
          summary: "A call blocks the thread of the groups"
          runbook: operations.md#keelloopblocked
      - alert: KeelNetworkSlow
        expr: >-
          last_over_time(keel_slow{part="network"}[3m]) == 1
          and sum_over_time(keel_slow{part="network"}[3m]) > 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The round trips of this process are much longer than those of the others"
          runbook: operations.md#keelnetworkslow
      - alert: KeelLineFull
        expr: >-
          last_over_time(keel_peer_full_seconds[3m]) > 0
          and sum_over_time(keel_peer_full_seconds[3m]) > max_over_time(keel_peer_full_seconds[3m])
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The line to process {{ $labels.peer }} is full"
          runbook: operations.md#keellinefull
      - alert: KeelOverload
        expr: increase(keel_refusals_total{reason=~"OPEN_REQUESTS|FULL_LINE|REPLICATION|BUSY_STATE"}[3m]) > 0
        for: 4m
        labels: { severity: warning }
        annotations:
          summary: "Requests are refused for the reason {{ $labels.reason }}"
          runbook: operations.md#keeloverload
      - alert: KeelWritesUnknown
        expr: increase(keel_requests_total{operation="write",outcome="UNKNOWN"}[3m]) > 0
        for: 4m
        labels: { severity: warning }
        annotations:
          summary: "Writes keep ending as UNKNOWN"
          runbook: operations.md#keelwritesunknown
      - alert: KeelMemberFault
        expr: last_over_time(keel_faults[3m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} members need an operator"
          runbook: operations.md#keelmemberfault
      - alert: KeelFileDamaged
        expr: last_over_time(keel_damaged[3m]) == 1
        labels: { severity: critical }
        annotations:
          summary: "A file of the log is damaged: do not stop the process"
          runbook: operations.md#keelfiledamaged
      - alert: KeelMoveStuck
        expr: last_over_time(keel_groups{condition="MOVING"}[3m]) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} groups have been moving for an hour"
          runbook: operations.md#keelmovestuck
      - alert: KeelCertificateEnds
        expr: last_over_time(keel_certificate_ends_soon[3m]) == 1
        labels: { severity: warning }
        annotations:
          summary: "The certificate of the process ends soon, or has ended"
          runbook: operations.md#keelcertificateends
