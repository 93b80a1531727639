# Scrapes nodes that run directly on hosts. Run Prometheus on the same host, or use a tunnel or a private network.
# Nothing on a host can report that the host has died, so give the receiver `heartbeat` in alertmanager.yml an outside service.
---
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - rules/ganglion.yml
  - heartbeat.yml

# Prometheus notifies nobody by itself. Start an Alertmanager with deploy/alertmanager/alertmanager.yml at this address.
alerting:
  alertmanagers:
    - static_configs:
        - targets: [127.0.0.1:9093]

scrape_configs:
  - job_name: ganglion
    relabel_configs:
      # Tells the alerts that a target leaves this list only when you delete it, which then ends its page.
      - {target_label: listed, replacement: "true"}
    static_configs:
      # Start each node with `--metrics ADDRESS:9780`. That listener serves only metrics and health checks, under
      # any host name, so the API can stay on loopback.
      # List the nodes of all subnets here. Alerts and dashboards show the `instance` label, so keep it unique.
      - targets: [127.0.0.1:9780]
        labels: {instance: v1}
      # - targets: [10.0.0.2:9780]
      #   labels: {instance: v2}
