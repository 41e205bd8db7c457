# Alert rules for keel-multiraft with the default election timeout. Scrape at least every 15 seconds, in a job named "keel".
# The operator's page has a section with the name of each alert.
# A process whose disk is full or hangs hears no other one, so its alerts about the others are left out.
groups:
  - name: keel
    rules:
      - alert: KeelProcessDown
        expr: up{job="keel"} == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus cannot scrape the process"
          runbook: operations.md#keelprocessdown
      - alert: KeelNotReady
        expr: keel_ready == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "The process serves none of its groups"
          runbook: operations.md#keelnotready
      - alert: KeelNoMajority
        expr: >-
          keel_groups{condition="NO_MAJORITY"} > 0
          unless on (instance) (keel_disk_full == 1 or keel_sync_pending_seconds > 2)
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} groups have no majority"
          runbook: operations.md#keelnomajority
      - alert: KeelNoLeader
        expr: >-
          keel_groups{condition="LEADERLESS"} > 0
          unless on (instance) (keel_disk_full == 1 or keel_sync_pending_seconds > 2)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} groups have no leader"
          runbook: operations.md#keelnoleader
      - alert: KeelCatalogUnavailable
        expr: >-
          keel_catalog_unavailable == 1
          unless on (instance) (keel_disk_full == 1 or keel_sync_pending_seconds > 2)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "No group can be created or removed"
          runbook: operations.md#keelcatalogunavailable
      - alert: KeelPeerSilent
        expr: >-
          ((keel_peer_silent_seconds > 15 unless keel_peer_stopped == 1) or keel_peer_silent_seconds > 300)
          unless on (instance) (keel_disk_full == 1 or keel_sync_pending_seconds > 2)
        labels: { severity: warning }
        annotations:
          summary: "Process {{ $labels.peer }} does not answer"
          runbook: operations.md#keelpeersilent
      - alert: KeelVoterMissing
        expr: >-
          keel_groups{condition="LACKING_VOTER"} > 0
          unless on (instance) (keel_disk_full == 1 or keel_sync_pending_seconds > 2)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} groups lack a voter"
          runbook: operations.md#keelvotermissing
      - alert: KeelFailovers
        expr: increase(keel_elections_total{cause="failover"}[5m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Leaders fail again and again"
          runbook: operations.md#keelfailovers
      - alert: KeelDiskFull
        expr: keel_disk_full == 1
        labels: { severity: critical }
        annotations:
          summary: "The log has no space for its next write"
          runbook: operations.md#keeldiskfull
      - alert: KeelDiskFillsUp
        expr: keel_disk_free_bytes < 2 * keel_log_bytes + 1e9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk has only {{ $value | humanize1024 }}B free"
          runbook: operations.md#keeldiskfillsup
      - alert: KeelDiskHangs
        expr: max_over_time(keel_sync_pending_seconds[1m]) > 2
        labels: { severity: critical }
        annotations:
          summary: "A write of the log takes over two seconds"
          runbook: operations.md#keeldiskhangs
      - alert: KeelDiskSlow
        expr: keel_slow{part="disk"} == 1 unless on (instance) max_over_time(keel_sync_pending_seconds[1m]) > 2
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "The syncs of the log are slow"
          runbook: operations.md#keeldiskslow
      - alert: KeelStateSlow
        expr: keel_slow{part="states"} == 1 or on (instance) keel_groups{condition="LAGGING"} > 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "The commands or the queries of the states are slow"
          runbook: operations.md#keelstateslow
      - alert: KeelLoopBlocked
        expr: max_over_time(keel_loop_blocked_seconds[1m]) > 2
        labels: { severity: critical }
        annotations:
          summary: "A call blocks the thread of the groups"
          runbook: operations.md#keelloopblocked
      - alert: KeelNetworkSlow
        expr: keel_slow{part="network"} == 1
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "The round trips of this process are much longer than those of the others"
          runbook: operations.md#keelnetworkslow
      - alert: KeelLineFull
        expr: keel_peer_waiting_bytes > 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "The line to process {{ $labels.peer }} is full"
          runbook: operations.md#keellinefull
      - alert: KeelOverload
        expr: rate(keel_refusals_total{reason=~"OPEN_REQUESTS|FULL_LINE|REPLICATION|BUSY_STATE"}[30s]) > 0
        for: 40s
        labels: { severity: warning }
        annotations:
          summary: "Requests are refused for the reason {{ $labels.reason }}"
          runbook: operations.md#keeloverload
      - alert: KeelWritesUnknown
        expr: rate(keel_requests_total{operation="write",outcome="UNKNOWN"}[1m]) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Writes keep ending as UNKNOWN"
          runbook: operations.md#keelwritesunknown
      - alert: KeelMemberFault
        expr: keel_faults > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} members need an operator"
          runbook: operations.md#keelmemberfault
      - alert: KeelFileDamaged
        expr: keel_damaged == 1
        labels: { severity: critical }
        annotations:
          summary: "A file of the log is damaged: do not stop the process"
          runbook: operations.md#keelfiledamaged
      - alert: KeelMoveStuck
        expr: keel_groups{condition="MOVING"} > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} groups have been moving for an hour"
          runbook: operations.md#keelmovestuck
      - alert: KeelCertificateEnds
        expr: keel_certificate_ends_soon == 1
        labels: { severity: warning }
        annotations:
          summary: "The certificate of the process ends soon, or has ended"
          runbook: operations.md#keelcertificateends
