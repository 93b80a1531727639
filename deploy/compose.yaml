# A complete testnet with Prometheus, Alertmanager and Grafana. The file works with both docker-compose 1.29 and
# `docker compose`. See docs/DEPLOYING.md.
#
#   docker build -f deploy/Dockerfile -t ganglion:local .
#   docker run --rm -u "$(id -u)" -v "$PWD:$PWD" -w "$PWD" ganglion:local testnet keys --out net --miners 3
#   docker compose --env-file net/compose.env -f deploy/compose.yaml up -d
#
# GANGLION_NET is the output directory of `ganglion testnet keys`. GANGLION_UID is the user who owns the keys in it.
---
x-hardened: &hardened
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  logging: &logging
    driver: json-file
    options: {max-size: 10m, max-file: "3"}

x-node: &node
  <<: *hardened
  image: ${GANGLION_IMAGE:-ganglion:local}
  user: "${GANGLION_UID:?name the file of testnet keys with --env-file}:65532"
  command: [run, --init]
  mem_limit: 512m
  pids_limit: 256
  tmpfs: ["/tmp:size=16m,mode=1777"]
  stop_grace_period: 10s
  depends_on:
    bootnode: {condition: service_healthy}
  healthcheck: &ready
    test: [CMD, /usr/local/bin/ganglion, status, --ready]
    interval: 5s
    timeout: 5s
    retries: 6
    start_period: 60s

x-env: &env
  GANGLION_API: 0.0.0.0:7880
  GANGLION_METRICS: 0.0.0.0:9780
  GANGLION_BOOTNODES: ${GANGLION_BOOTNODES}
  GANGLION_TESTNET: ${GANGLION_TESTNET:-}
  GANGLION_WAIT_IF_EMPTY: ${GANGLION_WAIT_IF_EMPTY:-}

services:
  bootnode:
    <<: *node
    depends_on: []
    healthcheck:
      <<: *ready
      # Liveness only: the bootnode has no peers, and so is not ready, until the other nodes start.
      test: [CMD, /usr/local/bin/ganglion, status, --live]
    environment:
      <<: *env
      GANGLION_BOOTNODES: ""
      GANGLION_HOTKEY: /run/secrets/bootnode
      GANGLION_EXTERNAL: /dns4/bootnode/tcp/7800
    secrets: [bootnode]
    volumes:
      - ${GANGLION_NET}/subnet.toml:/etc/ganglion/subnet.toml:ro
      - bootnode:/var/lib/ganglion

  validator-1:
    <<: *node
    environment:
      <<: *env
      GANGLION_HOTKEY: /run/secrets/validator-1
      GANGLION_EXTERNAL: /dns4/validator-1/tcp/7800
    secrets: [validator-1]
    volumes:
      - ${GANGLION_NET}/subnet.toml:/etc/ganglion/subnet.toml:ro
      - validator-1:/var/lib/ganglion

  validator-2:
    <<: *node
    environment:
      <<: *env
      GANGLION_HOTKEY: /run/secrets/validator-2
      GANGLION_EXTERNAL: /dns4/validator-2/tcp/7800
    secrets: [validator-2]
    volumes:
      - ${GANGLION_NET}/subnet.toml:/etc/ganglion/subnet.toml:ro
      - validator-2:/var/lib/ganglion

  validator-3:
    <<: *node
    environment:
      <<: *env
      GANGLION_HOTKEY: /run/secrets/validator-3
      GANGLION_EXTERNAL: /dns4/validator-3/tcp/7800
    secrets: [validator-3]
    volumes:
      - ${GANGLION_NET}/subnet.toml:/etc/ganglion/subnet.toml:ro
      - validator-3:/var/lib/ganglion

  validator-4:
    <<: *node
    environment:
      <<: *env
      GANGLION_HOTKEY: /run/secrets/validator-4
      GANGLION_EXTERNAL: /dns4/validator-4/tcp/7800
    secrets: [validator-4]
    volumes:
      - ${GANGLION_NET}/subnet.toml:/etc/ganglion/subnet.toml:ro
      - validator-4:/var/lib/ganglion

  miner-1:
    <<: *node
    environment:
      <<: *env
      GANGLION_HOTKEY: /run/secrets/miner-1
      GANGLION_EXTERNAL: /dns4/miner-1/tcp/7800
      GANGLION_WORKER: digits-centroid
    secrets: [miner-1]
    volumes:
      - ${GANGLION_NET}/subnet.toml:/etc/ganglion/subnet.toml:ro
      - miner-1:/var/lib/ganglion

  miner-2:
    <<: *node
    environment:
      <<: *env
      GANGLION_HOTKEY: /run/secrets/miner-2
      GANGLION_EXTERNAL: /dns4/miner-2/tcp/7800
      GANGLION_WORKER: digits-knn
    secrets: [miner-2]
    volumes:
      - ${GANGLION_NET}/subnet.toml:/etc/ganglion/subnet.toml:ro
      - miner-2:/var/lib/ganglion

  miner-3:
    <<: *node
    environment:
      <<: *env
      GANGLION_HOTKEY: /run/secrets/miner-3
      GANGLION_EXTERNAL: /dns4/miner-3/tcp/7800
      GANGLION_WORKER: digits-majority
    secrets: [miner-3]
    volumes:
      - ${GANGLION_NET}/subnet.toml:/etc/ganglion/subnet.toml:ro
      - miner-3:/var/lib/ganglion

  observer:
    <<: *node
    environment:
      <<: *env
      GANGLION_HOTKEY: /run/secrets/observer
      GANGLION_EXTERNAL: /dns4/observer/tcp/7800
    secrets: [observer]
    # The only node whose API is published on the host.
    ports: ["127.0.0.1:${GANGLION_PORT:-7880}:7880"]
    volumes:
      - ${GANGLION_NET}/subnet.toml:/etc/ganglion/subnet.toml:ro
      - observer:/var/lib/ganglion

  prometheus:
    <<: *hardened
    image: ${PROMETHEUS_IMAGE:-docker.io/prom/prometheus:v3.17.0}
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=7d
    mem_limit: 512m
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"]
    volumes:
      - ./prometheus:/etc/prometheus:ro
      - prometheus:/prometheus

  alertmanager:
    <<: *hardened
    image: ${ALERTMANAGER_IMAGE:-docker.io/prom/alertmanager:v0.35.1}
    command:
      - --config.file=/etc/alertmanager/alertmanager.yml
      - --storage.path=/alertmanager
      # An empty address turns clustering off, which a single Alertmanager does not need.
      - --cluster.listen-address=
    mem_limit: 128m
    # By default the engine chooses a free port, because this host may run an Alertmanager of its own on 9093.
    # `docker compose port alertmanager 9093` prints it.
    ports: ["127.0.0.1:${ALERTMANAGER_PORT:-0}:9093"]
    volumes:
      - ./alertmanager:/etc/alertmanager:ro
      - alertmanager:/alertmanager

  grafana:
    <<: *hardened
    image: ${GRAFANA_IMAGE:-docker.io/grafana/grafana:13.4.1}
    environment:
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      # An update of the bundled Prometheus plugin fails on a read-only file system, and leaves Grafana without it.
      GF_PLUGINS_PREINSTALL_AUTO_UPDATE: "false"
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/overview.json
    mem_limit: 512m
    tmpfs: ["/tmp:size=64m,mode=1777"]
    ports: ["127.0.0.1:${GRAFANA_PORT:-3000}:3000"]
    volumes:
      - ./grafana/provisioning:/etc/grafana/provisioning:ro
      - ./grafana/dashboards:/etc/grafana/dashboards:ro
      - grafana:/var/lib/grafana
    depends_on: [prometheus]

secrets:
  bootnode: {file: "${GANGLION_NET}/keys/hotkeys/bootnode.json"}
  validator-1: {file: "${GANGLION_NET}/keys/hotkeys/validator-1.json"}
  validator-2: {file: "${GANGLION_NET}/keys/hotkeys/validator-2.json"}
  validator-3: {file: "${GANGLION_NET}/keys/hotkeys/validator-3.json"}
  validator-4: {file: "${GANGLION_NET}/keys/hotkeys/validator-4.json"}
  miner-1: {file: "${GANGLION_NET}/keys/hotkeys/miner-1.json"}
  miner-2: {file: "${GANGLION_NET}/keys/hotkeys/miner-2.json"}
  miner-3: {file: "${GANGLION_NET}/keys/hotkeys/miner-3.json"}
  observer: {file: "${GANGLION_NET}/keys/hotkeys/observer.json"}

volumes:
  bootnode:
  validator-1:
  validator-2:
  validator-3:
  validator-4:
  miner-1:
  miner-2:
  miner-3:
  observer:
  prometheus:
  alertmanager:
  grafana:
