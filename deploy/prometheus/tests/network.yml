---
rule_files: [../rules/ganglion-extra.yml]
evaluation_interval: 1m

tests:
  - name: GanglionGossipUndelivered fires
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_gossip_published_total{job="ganglion",instance="v1",topic="weights",result="no_peers"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionGossipUndelivered", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionGossipUndelivered", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionGossipUndelivered does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_gossip_published_total{job="ganglion",instance="v1",topic="weights",result="sent"}'
        values: '0+1x60'
      - series: 'ganglion_p2p_gossip_published_total{job="ganglion",instance="v1",topic="weights",result="no_peers"}'
        values: '2x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionGossipUndelivered", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionGossipRejected fires
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_gossip_messages_total{job="ganglion",instance="v1",topic="ops",verdict="reject"}'
        values: '0+5x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionGossipRejected", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionGossipRejected", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionGossipRejected does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_gossip_messages_total{job="ganglion",instance="v1",topic="ops",verdict="accept"}'
        values: '0+500x60'
      - series: 'ganglion_p2p_gossip_messages_total{job="ganglion",instance="v1",topic="ops",verdict="reject"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionGossipRejected", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionPeersBanned fires
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_bans_total{job="ganglion",instance="v1"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPeersBanned", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionPeersBanned", alertstate="firing", job="ganglion", instance="v1",
              severity="info"}
            value: 1
  - name: GanglionPeersBanned does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_bans_total{job="ganglion",instance="v1"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPeersBanned", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionEventsDropped fires
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_events_dropped_total{job="ganglion",instance="v1"}'
        values: '0x25 9x35'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionEventsDropped", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionEventsDropped", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionEventsDropped does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_events_dropped_total{job="ganglion",instance="v1"}'
        values: '9x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionEventsDropped", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionRequestsFailing fires
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_requests_total{job="ganglion",instance="v1",kind="status",result="answered"}'
        values: '0+1x60'
      - series: 'ganglion_p2p_requests_total{job="ganglion",instance="v1",kind="status",result="timed_out"}'
        values: '0+3x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRequestsFailing", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionRequestsFailing", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionRequestsFailing does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_requests_total{job="ganglion",instance="v1",kind="status",result="answered"}'
        values: '0+3x60'
      - series: 'ganglion_p2p_requests_total{job="ganglion",instance="v1",kind="status",result="timed_out"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRequestsFailing", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionMeshThin fires
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_mesh_peers{job="ganglion",instance="v1",topic="weights"}'
        values: '1x60'
      - series: 'ganglion_p2p_peers_connected{job="ganglion",instance="v1"}'
        values: '8x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionMeshThin", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionMeshThin", alertstate="firing", job="ganglion", instance="v1",
              topic="weights", severity="warning"}
            value: 1
  - name: GanglionMeshThin does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_mesh_peers{job="ganglion",instance="m1",topic="weights"}'
        values: '0x60'
      - series: 'ganglion_p2p_peers_connected{job="ganglion",instance="m1"}'
        values: '8x60'
      - series: 'ganglion_role{job="ganglion",instance="m1",role="miner"}'
        values: '1x60'
      - series: 'ganglion_p2p_mesh_peers{job="ganglion",instance="v1",topic="weights"}'
        values: '6x60'
      - series: 'ganglion_p2p_peers_connected{job="ganglion",instance="v1"}'
        values: '8x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionMeshThin", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionPeerScores fires
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_peers_below_zero{job="ganglion",instance="v1"}'
        values: '3x60'
      - series: 'ganglion_p2p_peers_connected{job="ganglion",instance="v1"}'
        values: '8x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPeerScores", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionPeerScores", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionPeerScores does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_peers_below_zero{job="ganglion",instance="v1"}'
        values: '1x60'
      - series: 'ganglion_p2p_peers_connected{job="ganglion",instance="v1"}'
        values: '8x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPeerScores", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
