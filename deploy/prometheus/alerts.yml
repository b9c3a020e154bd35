# Alert rules for Prometheus. They take the members to be the targets of a job called kvbus: see MONITORING.md.
groups:
  - name: kvbus
    rules:
      - alert: KvbusNodeDown
        expr: up{job="kvbus"} == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Look at its service or pod, and run 'kvctl doctor'. One more failure may stop the cluster."
      - alert: KvbusNoLeader
        expr: kvbus_raft_has_leader == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no leader"
          description: "More than half of the members must run and hear each other; 'kvctl doctor' tells who does not."
      - alert: KvbusAlarm
        expr: kvbus_alarm{type!="WITNESS"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses work: {{ $labels.type }}"
          description: "'kvctl alarm list' tells the way out."
      - alert: KvbusWitnessStandsIn
        expr: kvbus_witness_stands_in == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports that new writes may be on one disk only"
          description: "A member is down, stalled or catching up; 'kvctl doctor' tells which. Stop no other member until it is back."
      - alert: KvbusWitnessLacksRecord
        expr: kvbus_witness_lacks_record == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The witness has not stored the record of {{ $labels.instance }}, and may be unable to stand in"
          description: "'kvctl doctor' tells whether it runs. Stop no member until this ends."
      - alert: KvbusWitnessDiskNearlyFull
        expr: kvbus_witness_disk_free_bytes < kvbus_witness_disk_free_min_bytes
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports that the disk of the witness is nearly full"
          description: "Make room there, or the witness may fail to start again."
      - alert: KvbusWitnessCertificateExpiresSoon
        expr: kvbus_witness_certificate_expires_soon == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports that a certificate of the witness needs renewal"
          description: "'kvctl doctor' names the file."
      - alert: KvbusUnhealthy
        expr: kvbus_healthy == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not do all that it is asked for"
          description: "Its /health tells why."
      - alert: KvbusNodeRunsTwice
        expr: kvbus_peer_runs_twice == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.peer }} runs twice, and writes can be lost"
          description: "Stop the copy; the log of {{ $labels.instance }} says where it runs."
      - alert: KvbusPeerSilent
        expr: kvbus_peer_silence_seconds > 10
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} hears nothing from {{ $labels.peer }}"
          description: "'kvctl doctor' tells a dead member from a broken link."
      - alert: KvbusSlowDisk
        expr: histogram_quantile(0.9, rate(kvbus_disk_sync_duration_seconds_bucket[1m])) > 0.1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "Syncs of {{ $labels.instance }} take {{ $value | humanizeDuration }}"
          description: "Look for other writers to its disk, or move data-dir to a disk of its own."
      - alert: KvbusDiskNearlyFull
        expr: kvbus_disk_free_bytes + kvbus_disk_used_bytes + kvbus_disk_history_bytes - kvbus_disk_free_min_bytes - 2 * kvbus_state_memory_bytes - clamp_min(kvbus_state_memory_bytes / 2, 112 * 1024 * 1024) < 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full"
          description: "Make room there, or remove keys and compact: growth stops when the next snapshot would not fit."
      - alert: KvbusUndoReachFell
        expr: (kvbus_disk_history_reach_seconds + 600) / (max_over_time(kvbus_disk_history_reach_seconds[1d]) + 600) < 0.5
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "At {{ $labels.instance }}, undo reaches less than half as far back as it did within the last day"
          description: "'kvctl disk-history status' shows each member. Raise disk-history, or enlarge the disk."
      - alert: KvbusMemoryNearlyFull
        expr: (kvbus_state_memory_bytes - kvbus_history_bytes) / (kvbus_state_memory_limit_bytes > 0) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory-limit"
          description: "'kvctl du' shows what fills it."
      - alert: KvbusMemoryPressure
        expr: avg_over_time(kvbus_memory_pressure[5m]) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The RSS of {{ $labels.instance }} is close to its memory-budget"
          description: >-
            {{ range printf `sort_desc({__name__=~"kvbus_(memory_budget|resident_memory|state_memory|history|saved_replies|fragmented|log_cache|watch_cache|snapshot_queue|network_buffer)_bytes",instance=%q})` $labels.instance | query }}
            {{- .Labels.__name__ }}: {{ .Value | humanize1024 }}B. {{ end -}}
            Delete keys, close slow clients, or give the member more memory.
      - alert: KvbusLeaderChangesOften
        expr: increase(kvbus_raft_leader_changes_total[15m]) > 5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has seen {{ $value | humanize }} leaders in 15 minutes"
          description: "Look for a slow disk, a lossy network, or a machine without time for its member."
      - alert: KvbusFollowerBehind
        expr: kvbus_raft_follower_lag_entries > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value | humanize }} entries behind"
          description: "Its disk or its network is too slow for the load."
      - alert: KvbusRequestsFail
        expr: rate(kvbus_requests_failed_total[5m]) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} fails {{ $value | humanize }} requests a second"
          description: "Run 'kvctl doctor'."
      - alert: KvbusSaturated
        expr: rate(kvbus_loop_busy_seconds_total[5m]) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is as busy as it can be"
          description: "'kvctl client list' shows who asks the most."
      - alert: KvbusCertificateExpiresSoon
        expr: kvbus_certificate_expires_soon == 1
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} needs renewal"
          description: "'kvctl doctor' names the file."
      - alert: KvbusArchiveBehind
        expr: kvbus_archive_lag_seconds > 10
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.instance }} is behind"
          description: "The disk of its archive-dir is slow or hangs."
      - alert: KvbusOffsiteCopyBehind
        expr: kvbus_offsite_age_seconds > 300
        labels: {severity: critical}
        annotations:
          summary: "An off-site copy lacks the last five minutes, as {{ $labels.instance }} sees it"
          description: "'kvctl doctor' names the copy. The log of 'kvctl offsite copy' says why."
      - alert: KvbusArchiveGap
        expr: increase(kvbus_archive_entries_lost_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.instance }} has lost entries"
          description: "Its log says why. Take a backup."
