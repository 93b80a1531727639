---
rule_files: [../rules/ganglion-extra.yml]
evaluation_interval: 1m

tests:
  - name: GanglionGone fires
    interval: 1m
    input_series:
      - series: 'up{job="ganglion",instance="v1"}'
        values: '1x10 stale'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionGone", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionGone", alertstate="firing", job="ganglion", instance="v1",
              severity="critical"}
            value: 1
  - name: GanglionGone does not fire
    interval: 1m
    input_series:
      - series: 'up{job="ganglion",instance="v1"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionGone", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionRestarting fires
    interval: 1m
    input_series:
      - series: 'ganglion_process_uptime_seconds{job="ganglion",instance="v1"}'
        values: '5 60 120 5 60 120 5 60 120 5 60 120 5 60 120 5 60 120 5 60 120 5 60 120 5 60 120 5 60 120 5'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRestarting", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionRestarting", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionRestarting does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_process_uptime_seconds{job="ganglion",instance="v1"}'
        values: '5+60x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRestarting", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionBehind fires
    interval: 1m
    input_series:
      - series: 'ganglion_epoch_certified{job="ganglion",instance="v1"}'
        values: '10x60'
      - series: 'ganglion_epoch_certified{job="ganglion",instance="v2"}'
        values: '20+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionBehind", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionBehind", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionBehind does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_epoch_certified{job="ganglion",instance="v1"}'
        values: '18+1x60'
      - series: 'ganglion_epoch_certified{job="ganglion",instance="v2"}'
        values: '20+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionBehind", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionSyncStuck fires
    interval: 1m
    input_series:
      - series: 'ganglion_sync_epochs_left{job="ganglion",instance="v1"}'
        values: '40x60'
      - series: 'ganglion_sync_epochs_total{job="ganglion",instance="v1"}'
        values: '12x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionSyncStuck", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionSyncStuck", alertstate="firing", job="ganglion", instance="v1",
              severity="critical"}
            value: 1
  - name: GanglionSyncStuck does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_sync_epochs_left{job="ganglion",instance="v1"}'
        values: '400-5x60'
      - series: 'ganglion_sync_epochs_total{job="ganglion",instance="v1"}'
        values: '12+5x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionSyncStuck", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionPeersNone fires
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_peers_connected{job="ganglion",instance="v1"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPeersNone", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionPeersNone", alertstate="firing", job="ganglion", instance="v1",
              severity="critical"}
            value: 1
  - name: GanglionPeersNone does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_peers_connected{job="ganglion",instance="v1"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPeersNone", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionPeersLow fires
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_peers_connected{job="ganglion",instance="v1"}'
        values: '2x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPeersLow", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionPeersLow", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionPeersLow does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_peers_connected{job="ganglion",instance="v1"}'
        values: '3x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPeersLow", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionUnreachable fires
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_reach{job="ganglion",instance="v1",state="behind_nat"}'
        values: '1x60'
      - series: 'ganglion_p2p_relay_slots{job="ganglion",instance="v1"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionUnreachable", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionUnreachable", alertstate="firing", job="ganglion", instance="v1",
              severity="warning", state="behind_nat"}
            value: 1
  - name: GanglionUnreachable does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_reach{job="ganglion",instance="v1",state="behind_nat"}'
        values: '1x60'
      - series: 'ganglion_p2p_relay_slots{job="ganglion",instance="v1"}'
        values: '1x60'
      - series: 'ganglion_p2p_reach{job="ganglion",instance="v2",state="behind_nat"}'
        values: '0x60'
      - series: 'ganglion_p2p_relay_slots{job="ganglion",instance="v2"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionUnreachable", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionVersionsDiffer fires
    interval: 1m
    input_series:
      - series: 'ganglion_build_info{job="ganglion",instance="v1",version="0.1.0"}'
        values: '1x90'
      - series: 'ganglion_build_info{job="ganglion",instance="v2",version="0.2.0"}'
        values: '1x90'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionVersionsDiffer", alertstate="firing"}
        eval_time: 80m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionVersionsDiffer", alertstate="firing", severity="info"}
            value: 1
  - name: GanglionVersionsDiffer does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_build_info{job="ganglion",instance="v1",version="0.1.0"}'
        values: '1x90'
      - series: 'ganglion_build_info{job="ganglion",instance="v2",version="0.1.0"}'
        values: '1x90'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionVersionsDiffer", alertstate="firing"}
        eval_time: 80m
        exp_samples: []
  - name: GanglionHttpErrors fires
    interval: 1m
    input_series:
      - series: 'ganglion_http_requests_total{job="ganglion",instance="v1",route="/v1/status",status="503"}'
        values: '0+30x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionHttpErrors", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionHttpErrors", alertstate="firing", job="ganglion", instance="v1",
              route="/v1/status", severity="warning"}
            value: 1
  - name: GanglionHttpErrors does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_http_requests_total{job="ganglion",instance="v1",route="/v1/status",status="200"}'
        values: '0+30x60'
      - series: 'ganglion_http_requests_total{job="ganglion",instance="v1",route="/readyz",status="503"}'
        values: '0+30x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionHttpErrors", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionSigningStopped fires
    interval: 1m
    input_series:
      - series: 'ganglion_signing{job="ganglion",instance="v1"}'
        values: '0x60'
      - series: 'ganglion_role{job="ganglion",instance="v1",role="validator"}'
        values: '1x60'
      - series: 'ganglion_own_stake_rao{job="ganglion",instance="v1"}'
        values: '5000000000x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionSigningStopped", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionSigningStopped", alertstate="firing", job="ganglion", instance="v1",
              severity="critical"}
            value: 1
  - name: GanglionSigningStopped does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_signing{job="ganglion",instance="v1"}'
        values: '0x60'
      - series: 'ganglion_role{job="ganglion",instance="v1",role="validator"}'
        values: '0x60'
      - series: 'ganglion_own_stake_rao{job="ganglion",instance="v1"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionSigningStopped", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionWeightsOld fires
    interval: 1m
    input_series:
      - series: 'ganglion_own_weight_age_epochs{job="ganglion",instance="v1"}'
        values: '0+1x60'
      - series: 'ganglion_activity_cutoff_epochs{job="ganglion",instance="v1"}'
        values: '40x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionWeightsOld", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionWeightsOld", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionWeightsOld does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_own_weight_age_epochs{job="ganglion",instance="v1"}'
        values: '2x60'
      - series: 'ganglion_activity_cutoff_epochs{job="ganglion",instance="v1"}'
        values: '40x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionWeightsOld", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionWeightsOld does not fire on a node that is syncing
    interval: 1m
    input_series:
      - series: 'ganglion_own_weight_age_epochs{job="ganglion",instance="v1"}'
        values: '90x60'
      - series: 'ganglion_activity_cutoff_epochs{job="ganglion",instance="v1"}'
        values: '100x60'
      - series: 'ganglion_current{job="ganglion",instance="v1"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionWeightsOld", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
