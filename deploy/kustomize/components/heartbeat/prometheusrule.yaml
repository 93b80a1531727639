# Generated from deploy/prometheus/alerts/ by scripts/deploy/alert_rules.py. Do not edit.
# yamllint disable rule:line-length
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: ganglion-heartbeat
spec:
  groups:
    - name: ganglion-heartbeat
      rules:
        - alert: GanglionHeartbeat
          expr: vector(1)
          labels:
            severity: none
          annotations:
            summary: Alerting works. If a person gets this, copy the route `heartbeat` from Ganglion's alertmanager.yml.
