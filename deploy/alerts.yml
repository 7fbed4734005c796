# Prometheus alert rules for the metrics in docs/operating/telemetry.md.
groups:
  - name: postrider
    rules:
      - alert: PostriderBacklog
        expr: max(postrider_events_owed_oldest_seconds) > 300
        for: 2m
        labels: { severity: page }
        annotations:
          summary: Events have been waiting for fan-out for {{ $value | humanizeDuration }}.
          description: "Is a server running? Run: postrider doctor"
      - alert: PostriderPoisoned
        expr: max(postrider_events_poisoned) > 0
        labels: { severity: ticket }
        annotations:
          summary: "{{ $value }} events cannot be fanned out and need attention."
          description: "See: postrider events list --state poisoned"
      - alert: PostriderSubscriptionLags
        expr: max by (subscription) (postrider_jobs_waiting_oldest_seconds) > 900
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.subscription }} is {{ $value | humanizeDuration }} behind."
          description: Check that a worker is running and that the receiver responds.
      - alert: PostriderFailures
        expr: |
          sum(rate(postrider_attempts_total{outcome="failed"}[10m]))
            > 0.2 * sum(rate(postrider_attempts_total[10m]))
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "Over 20% of attempts are failing ({{ $value | humanize }} per second)."
          description: "See: postrider jobs list --state retryable"
      - alert: PostriderTrouble
        expr: postrider_engine_trouble == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "Engine component {{ $labels.part }} is failing on {{ $labels.instance }}."
          description: See the process's log for the cause.
      - alert: PostriderDatabaseUnserved
        expr: max by (database) (postrider_database_served) == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "The database {{ $labels.database }} is not served."
          description: The panel's Fleet page has the cause.
      - alert: PostriderDatabaseAlerts
        expr: max by (database) (postrider_database_alerts) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The database {{ $labels.database }} has {{ $value }} active alerts."
          description: "See: postrider alerts list --in {{ $labels.database }}"
      - alert: PostriderFleetList
        expr: max(postrider_fleet_list_problems) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The fleet's list is unreadable or has invalid entries.
          description: The panel's Fleet page has the cause.
      - alert: PostriderAbsent
        expr: absent(postrider_processes) or max(postrider_processes) == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: No engine is running, or none can be scraped.
          description: "Start one: postrider serve"
