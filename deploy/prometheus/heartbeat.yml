# An alert that always fires, so that an outside service notices when Prometheus, Alertmanager or their machine has died.
# It is not in rules/, because an Alertmanager without the route `heartbeat` would send it to its default receiver.
# After an edit, run scripts/deploy/alert_rules.py, which copies it for Kubernetes.
---
groups:
  - name: ganglion-heartbeat
    rules:
      - alert: GanglionHeartbeat
        expr: vector(1)
        labels:
          severity: none
        annotations:
          summary: Alerting works. If a person gets this, copy the route `heartbeat` from Ganglion's alertmanager.yml.
