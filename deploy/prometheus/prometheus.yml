# Scrapes the testnet of deploy/compose.yaml, finding each node by its service name.
---
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - rules/ganglion.yml
  - heartbeat.yml

alerting:
  alertmanagers:
    - static_configs:
        - targets: ["alertmanager:9093"]

scrape_configs:
  - job_name: ganglion
    relabel_configs:
      # Tells the alerts that a target leaves this list only when you delete it, which then ends its page.
      - {target_label: listed, replacement: "true"}
      - {source_labels: [__address__], regex: "(.+):9780", target_label: instance}
    static_configs:
      - targets:
          - bootnode:9780
          - validator-1:9780
          - validator-2:9780
          - validator-3:9780
          - validator-4:9780
          - miner-1:9780
          - miner-2:9780
          - miner-3:9780
          - observer:9780

  - job_name: prometheus
    static_configs:
      - targets: [127.0.0.1:9090]
