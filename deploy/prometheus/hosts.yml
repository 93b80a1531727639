# Scrapes nodes that run directly on hosts. Run Prometheus on the same host, or use a tunnel or a private network.
---
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - rules/ganglion.yml

# Uncomment to send alerts to an Alertmanager:
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: [127.0.0.1:9093]

scrape_configs:
  - job_name: ganglion
    static_configs:
      # Use IP addresses: a node rejects every host name except `localhost`. Alerts and dashboards show the
      # `instance` label.
      - targets: [127.0.0.1:7880]
        labels: {instance: v1}
      # - targets: [10.0.0.2:7880]
      #   labels: {instance: v2}
