# Scrapes the testnet of deploy/compose.yaml, finding each node by its service name.
---
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - rules/ganglion.yml

alerting:
  alertmanagers:
    - static_configs:
        - targets: ["alertmanager:9093"]

scrape_configs:
  - job_name: ganglion
    # A node rejects every host name except `localhost`, so Prometheus resolves the names and scrapes the IP
    # addresses. A name that does not resolve means that the node is down.
    dns_sd_configs:
      - names:
          - bootnode
          - validator-1
          - validator-2
          - validator-3
          - validator-4
          - miner-1
          - miner-2
          - miner-3
          - observer
        type: A
        port: 7880
        refresh_interval: 5s
    relabel_configs:
      - source_labels: [__meta_dns_name]
        target_label: instance

  - job_name: prometheus
    static_configs:
      - targets: [127.0.0.1:9090]
