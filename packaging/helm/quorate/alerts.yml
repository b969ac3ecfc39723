# Alert rules for Prometheus. They expect the job name `quorate`, and use the metrics of docs/reference/metrics.md.
# test/e2e/alerts.sh tests each of them.
groups:
  - name: quorate
    rules:
      - alert: QuorateDown
        expr: up{job="quorate"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}. If most nodes are down, the cluster refuses all pushes and fetches."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratedown
      - alert: QuorateNotScraped
        expr: absent(up{job="quorate"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus has no target in the job quorate, so it cannot report a node that is down."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratenotscraped
      - alert: QuorateMajorityLost
        expr: quorate_partitions_unavailable > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reaches no majority for {{ $value }} partitions, and refuses their pushes and fetches."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratemajoritylost
      - alert: QuorateNoLeader
        expr: quorate_partitions_without_leader > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader for {{ $value }} partitions."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratenoleader
      - alert: QuorateNotReady
        expr: quorate_ready == 0 unless quorate_leaving == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} runs, but /readyz answers 503."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratenotready
      # This rule also covers the errors that have no rule of their own.
      - alert: QuorateUnhealthy
        expr: quorate_conditions{severity="error"} > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has had the condition {{ $labels.code }} for half an hour. `quorate cluster health` shows the remedy."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quorateunhealthy
      - alert: QuorateNodeUnreachable
        expr: quorate_nodes_unreachable > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not reach {{ $value }} other nodes."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratenodeunreachable
      - alert: QuoratePortUnreachable
        expr: quorate_peer_ports_unreachable > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot forward requests to node {{ $labels.peer }}."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quorateportunreachable
      - alert: QuorateLinkFlaps
        expr: quorate_peer_recent_losses >= 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps losing contact with node {{ $labels.peer }}."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratelinkflaps
      - alert: QuorateNodeSlow
        expr: quorate_node_handicap{kind="slow"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The disks of {{ $labels.instance }} are many times slower than those of the other nodes."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratenodeslow
      # A spare node takes over after ten minutes.
      - alert: QuorateShortOfReplicas
        expr: quorate_partitions_short_of_replicas > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions on {{ $labels.instance }} lack a replica. Another failure may stop them."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quorateshortofreplicas
      - alert: QuorateReplicasBehind
        expr: quorate_replicas_behind > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} replicas of groups that {{ $labels.instance }} leads have lacked entries for half an hour."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratereplicasbehind
      # increase() misses the first value of a series. The whole value counts if the process or the series is new.
      - alert: QuoratePushesFail
        expr: |
          (
            quorate_pushes_total{outcome="unavailable"} and on (job, instance) time() - process_start_time_seconds < 15 * 60
            or
            quorate_pushes_total{outcome="unavailable"} unless quorate_pushes_total offset 15m and on (job, instance) up offset 15m == 1
            or
            increase(quorate_pushes_total{outcome="unavailable"}[15m])
          ) >= 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} was unavailable for {{ $value | printf \"%.0f\" }} pushes within 15 minutes."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratepushesfail
      # A replica may be fenced at the start, before the first scrape.
      - alert: QuorateReplicaFenced
        expr: |
          quorate_fences_total > 0 and on (job, instance) time() - process_start_time_seconds < 15 * 60
          or
          quorate_fences_total unless quorate_fences_total offset 15m and on (job, instance) up offset 15m == 1
          or
          increase(quorate_fences_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} stopped serving a replica. Its log has the reason."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratereplicafenced
      - alert: QuorateReplicaDamaged
        expr: quorate_replicas_damaged > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has damaged objects that no copy has replaced. `quorate cluster status` shows where."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratereplicadamaged
      - alert: QuorateRemovalDisputed
        expr: quorate_removals_disputed > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} planned to prune data that is in use. Nothing was removed."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quorateremovaldisputed
      - alert: QuorateReplicaKept
        expr: quorate_replicas_kept > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has the only copy of some pushes. `quorate cluster status` shows where."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratereplicakept
      - alert: QuorateScrubbingBehind
        expr: quorate_scrub_age_seconds > 21 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not checked all its packs for three weeks."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratescrubbingbehind
      - alert: QuorateJobOverdue
        expr: quorate_job_overdue_seconds > 3 * 86400
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a job of the kind {{ $labels.kind }} that is more than three days overdue."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratejoboverdue
      - alert: QuorateClockDoubted
        expr: quorate_clock_doubted > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} may have the wrong time."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quorateclockdoubted
      # Retries are up to 64 minutes apart, and the alert must last from one to the next.
      - alert: QuorateUpkeepFails
        expr: increase(quorate_upkeep_failures_total[6h]) > 2 and increase(quorate_upkeep_failures_total[75m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot repack. Clones become slower."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quorateupkeepfails
      - alert: QuorateDiskAlmostFull
        expr: quorate_disk_free_bytes < 5e9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left in {{ $labels.path }}. It refuses pushes below limits.free_disk_bytes."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratediskalmostfull
      - alert: QuorateInodesLow
        expr: quorate_disk_free_files < 50000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} inodes left in {{ $labels.path }}. It refuses pushes below limits.free_disk_files."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quorateinodeslow
      - alert: QuorateOpenFilesNearLimit
        expr: process_open_fds{job="quorate"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its limit of open files."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quorateopenfilesnearlimit
      - alert: QuorateNotArchived
        expr: quorate_archive_failing > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its archive. Its log has the reason."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratenotarchived
      - alert: QuorateArchiveBehind
        expr: quorate_archive_behind_seconds > 300
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The archive may lack the changes of the last {{ $value | humanizeDuration }} on {{ $labels.instance }}."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratearchivebehind
      - alert: QuorateRehearsalFails
        expr: max without (instance) (quorate_archive_rehearsals_failing) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} repositories cannot be restored from the archive."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoraterehearsalfails
      - alert: QuorateRehearsalLacksRoom
        expr: max without (instance) (quorate_archive_rehearsals_without_room) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} repositories lack scratch space for a rehearsal of their restore."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoraterehearsallacksroom
      - alert: QuorateRehearsalsBehind
        expr: max without (instance) (quorate_archive_oldest_rehearsal_seconds > 1.5 * quorate_archive_rehearsal_interval_seconds)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "A repository has not passed a rehearsal of its restore for {{ $value | humanizeDuration }}."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoraterehearsalsbehind
      - alert: QuorateExpiryRefused
        expr: max without (instance) (quorate_archive_expiry_refused) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Old files of the archive stay, because what replaces them is unproven."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quorateexpiryrefused
      # Retries are up to 36 minutes apart, and the alert must last from one to the next. They also make up for the first
      # failure, which increase() misses.
      - alert: QuorateWebhooksFail
        expr: increase(quorate_webhooks_total{outcome="failed"}[6h]) > 3 and increase(quorate_webhooks_total{outcome="failed"}[40m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Requests of {{ $labels.instance }} to a webhook fail or are refused. `quorate webhook list '*'` shows which."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratewebhooksfail
      - alert: QuorateMirrorBehind
        expr: min by (job, partition, mirror) (quorate_mirror_success_age_seconds - 2 * quorate_mirror_interval_seconds) > 900 or min by (job, partition, mirror) (quorate_mirror_behind) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The mirror {{ $labels.mirror }} of partition {{ $labels.partition }} has not succeeded for a long time. `quorate mirror list` shows its repository and the reason."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratemirrorbehind
      - alert: QuorateCertificateRefused
        expr: quorate_certificate_refused == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use the files of its {{ $labels.use }} certificate, and keeps the former one. `quorate cluster health` shows why."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratecertificaterefused
      # A short-lived certificate is due later than 14 days before its end.
      - alert: QuorateCertificateExpiresSoon
        expr: (quorate_certificate_expiry_timestamp_seconds - time() > 0 < 14 * 86400) unless quorate_certificate_renewal_timestamp_seconds > time()
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.use }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratecertificateexpiressoon
      # Scrapes fail once the certificate for HTTPS has expired, so the last known value counts.
      - alert: QuorateCertificateExpired
        expr: last_over_time(quorate_certificate_expiry_timestamp_seconds[1d]) <= time() and on (job, instance) up
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.use }} certificate of {{ $labels.instance }} has expired."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratecertificateexpired
      - alert: QuorateReleasesDiffer
        expr: count by (job, cluster) (count by (job, cluster, version) (quorate_build_info)) > 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "The nodes have run {{ $value }} different releases for a day."
          runbook: /usr/share/doc/quorate/reference/alerts.md#quoratereleasesdiffer
