# Alert rules for Prometheus. Each expression uses metrics of docs/operating/metrics.md.
groups:
  - name: quorate
    rules:
      - alert: QuorateDown
        expr: up{job="quorate"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer. With two others running, nothing stands still."
      - alert: QuorateDiskAlmostFull
        expr: quorate_disk_free_bytes < 5e9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left. It refuses pushes below limits.free_disk_bytes."
      - alert: QuorateReplicaFenced
        expr: increase(quorate_raft_fences_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} stopped serving a repository. Its log has the reason."
      - alert: QuorateReplicasBehind
        expr: quorate_replicas_behind > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} replicas of groups that {{ $labels.instance }} leads have lacked entries for half an hour."
      - alert: QuoratePushesFail
        expr: sum by (instance) (rate(quorate_pushes_total{outcome="unavailable"}[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses pushes that it should take."
      - alert: QuorateNotArchived
        expr: quorate_archive_failing > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its archive. Its log has the reason."
      - alert: QuorateArchiveBehind
        expr: quorate_archive_behind_seconds > 300
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has changes that are not in the archive."
      - alert: QuorateWebhooksFail
        expr: sum by (instance) (increase(quorate_webhooks_total{outcome="failed"}[30m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "A webhook does not answer. `quorate webhook list '*'` shows which."
      - alert: QuorateUpkeepFails
        expr: increase(quorate_upkeep_failures_total[1h]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot join packs. Clones become slower."
      - alert: QuorateReplicaDamaged
        expr: quorate_replicas_damaged > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has damaged objects that no copy has replaced. `quorate cluster status` shows where."
      - alert: QuorateReplicaKept
        expr: quorate_replicas_kept > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has the only copy of some pushes. `quorate cluster status` shows where."
      - alert: QuorateScrubbingBehind
        expr: quorate_scrub_age_seconds > 21 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not checked all its packs for three weeks."
