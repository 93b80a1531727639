# The default alerts that only warn.
---
rule_files: [../rules/ganglion.yml]
evaluation_interval: 1m

tests:
  - name: A standby that is down only warns
    interval: 1m
    input_series:
      - {series: 'up{job="ganglion",instance="standby"}', values: 1x4 0x15}
      - {series: 'up{job="ganglion",instance="promoted"}', values: 1x4 0x15}
      - {series: 'ganglion_role_intended{job="ganglion",instance="standby",role="standby"}', values: 1x4 stale}
      - {series: 'ganglion_role_intended{job="ganglion",instance="promoted",role="standby"}', values: 1 1 0 0 0 stale}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GanglionStandbyDown", severity="warning", alertstate="firing"})
        eval_time: 13m
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertname="GanglionStandbyDown", severity="warning", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{instance="standby"}', value: 1}]
  - name: Notices warn, unless they are information or have their own alert
    interval: 1m
    input_series:
      - {series: 'ganglion_notice_level{job="ganglion",instance="v",code="disk_low",level="warning"}', values: 1x20}
      - {series: 'ganglion_notice_level{job="ganglion",instance="v",code="jumped",level="info"}', values: 1x20}
      - {series: 'ganglion_notice_level{job="ganglion",instance="v",code="revision_pending",level="warning"}', values: 1x20}
      - {series: 'ganglion_notice_level{job="ganglion",instance="v",code="uid_lost",level="warning"}', values: 1x20}
    promql_expr_test:
      - expr: count by (instance, code) (ALERTS{alertname="GanglionNodeWarning", severity="warning", alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (instance, code) (ALERTS{alertname="GanglionNodeWarning", severity="warning", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{instance="v",code="disk_low"}', value: 1}]
  - name: A track that is not scored warns, while a whole subnet or validator that does not score has its own alert
    interval: 1m
    input_series:
      - {series: 'ganglion_notice_level{job="ganglion",instance="track",code="not_scoring",level="warning"}', values: 1x20}
      - {series: 'ganglion_stake_not_scoring_ratio{job="ganglion",instance="track"}', values: 0x20}
      - {series: 'ganglion_notice_level{job="ganglion",instance="bystander",code="not_scoring",level="info"}', values: 1x20}
      - {series: 'ganglion_notice_level{job="ganglion",instance="subnet",code="not_scoring",level="warning"}', values: 1x20}
      - {series: 'ganglion_stake_not_scoring_ratio{job="ganglion",instance="subnet"}', values: 0.5x20}
      - {series: 'ganglion_notice_level{job="ganglion",instance="own",code="not_scoring",level="warning"}', values: 1x20}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="own"}', values: 10x20}
      - {series: 'ganglion_scoring_limit_epochs{job="ganglion",instance="own"}', values: 6x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="own"}', values: 0+60x20}
      - {series: 'ganglion_own_weights_certified_timestamp_seconds{job="ganglion",instance="own"}', values: 0x20}
    promql_expr_test:
      - expr: count by (instance, code) (ALERTS{alertname="GanglionNodeWarning", severity="warning", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="track",code="not_scoring"}', value: 1}]
  - name: A subnet that does not score is reported once
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a1",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a2",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b1",subnet="b"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b2",subnet="b"}', values: 1x20}
      - {series: 'ganglion_stake_not_scoring_ratio{job="ganglion",instance="a1"}', values: 0.5x20}
      - {series: 'ganglion_stake_not_scoring_ratio{job="ganglion",instance="a2"}', values: 0.5x20}
      - {series: 'ganglion_stake_not_scoring_ratio{job="ganglion",instance="b1"}', values: 0.49x20}
      - {series: 'ganglion_stake_not_scoring_ratio{job="ganglion",instance="b2"}', values: 0.49x20}
    promql_expr_test:
      - expr: count by (subnet, instance) (ALERTS{alertname="GanglionSubnetNotScoring", severity="warning", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (subnet, instance) (ALERTS{alertname="GanglionSubnetNotScoring", severity="warning", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{subnet="a"}', value: 1}]
  - name: Missing stake is reported once, by the best view
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a1",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a2",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b1",subnet="b"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b2",subnet="b"}', values: 1x20}
      - {series: 'ganglion_stake_online_ratio{job="ganglion",instance="a1"}', values: 0.75x20}
      - {series: 'ganglion_stake_online_ratio{job="ganglion",instance="a2"}', values: 0.75x20}
      - {series: 'ganglion_stake_online_ratio{job="ganglion",instance="b1"}', values: 0.75x20}
      - {series: 'ganglion_stake_online_ratio{job="ganglion",instance="b2"}', values: 1x20}
    promql_expr_test:
      - expr: count by (subnet, instance) (ALERTS{alertname="GanglionStakeNearHalt", severity="warning", alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (subnet, instance) (ALERTS{alertname="GanglionStakeNearHalt", severity="warning", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{subnet="a"}', value: 1}]
  - name: Double signing is reported once
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a1",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a2",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b1",subnet="b"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b2",subnet="b"}', values: 1x20}
      - {series: 'ganglion_equivocations_total{job="ganglion",instance="a1",kind="vote"}', values: 0x5 1x14}
      - {series: 'ganglion_equivocations_total{job="ganglion",instance="a2",kind="vote"}', values: 0x5 1x14}
      - {series: 'ganglion_equivocations_total{job="ganglion",instance="b1",kind="vote"}', values: 1x20}
      - {series: 'ganglion_equivocations_total{job="ganglion",instance="b2",kind="vote"}', values: 1x20}
    promql_expr_test:
      - expr: count by (subnet, instance) (ALERTS{alertname="GanglionEquivocation", severity="warning", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (subnet, instance) (ALERTS{alertname="GanglionEquivocation", severity="warning", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{subnet="a"}', value: 1}]
  - name: GanglionGatewayFailing fires, however many requests list models or are unauthorized
    interval: 1m
    input_series:
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="ok"}'
        values: '0+8x60'
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="failed"}'
        values: '0+2x60'
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="models",result="ok"}'
        values: '0+100x60'
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="unauthorized"}'
        values: '0+100x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionGatewayFailing", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionGatewayFailing", alertstate="firing", job="ganglion", instance="v1",
              severity="warning", subnet="unknown"}
            value: 1
  - name: GanglionGatewayFailing does not fire for a small share or for client errors
    interval: 1m
    input_series:
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="ok"}'
        values: '0+50x60'
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="failed"}'
        values: '0+2x60'
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="invalid"}'
        values: '0+50x60'
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="cancelled"}'
        values: '0+50x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionGatewayFailing", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionGatewayFailing does not fire for two failures on an idle gateway
    interval: 1m
    input_series:
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="ok"}'
        values: '0x60'
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="failed"}'
        values: '0x22 2x37'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionGatewayFailing", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionClockSkew fires
    interval: 1m
    input_series:
      - series: 'ganglion_clock_offset_seconds{job="ganglion",instance="v1"}'
        values: '-3x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionClockSkew", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionClockSkew", alertstate="firing", job="ganglion", instance="v1",
              severity="warning", subnet="unknown"}
            value: 1
  - name: GanglionClockSkew does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_clock_offset_seconds{job="ganglion",instance="v1"}'
        values: '0.4x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionClockSkew", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionDiskSoonFull fires
    interval: 1m
    input_series:
      - series: 'ganglion_store_free_bytes{job="ganglion",instance="v1"}'
        values: '9000000000-60000000x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionDiskSoonFull"}
        eval_time: 5m
        exp_samples: []
      - expr: ALERTS{alertname="GanglionDiskSoonFull", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionDiskSoonFull", alertstate="firing", job="ganglion", instance="v1",
              severity="warning", subnet="unknown"}
            value: 1
  - name: GanglionDiskSoonFull does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_store_free_bytes{job="ganglion",instance="v1"}'
        values: '9000000000-1000x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionDiskSoonFull", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionMarkingFactorLow fires
    interval: 1m
    input_series:
      - series: 'ganglion_own_marking_factor{job="ganglion",instance="v1"}'
        values: '1x20 0.98x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionMarkingFactorLow", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionMarkingFactorLow", alertstate="firing", job="ganglion",
              instance="v1", severity="warning", subnet="unknown"}
            value: 1
  - name: GanglionMarkingFactorLow does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_own_marking_factor{job="ganglion",instance="v1"}'
        values: '1x32 NaN NaN NaN NaN NaN NaN NaN NaN NaN'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionMarkingFactorLow", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  - name: GanglionNotReady fires
    interval: 1m
    input_series:
      - series: 'ganglion_ready{job="ganglion",instance="v1"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNotReady", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionNotReady", alertstate="firing", job="ganglion", instance="v1",
              severity="warning", subnet="unknown"}
            value: 1
  - name: GanglionNotReady does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_ready{job="ganglion",instance="v1"}'
        values: '0x5 1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNotReady", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionNotEarning fires
    interval: 1m
    input_series:
      - series: 'ganglion_role{job="ganglion",instance="v1",role="validator"}'
        values: '1x90'
      - series: 'ganglion_own_paid_rao_total{job="ganglion",instance="v1"}'
        values: '700x90'
      - series: 'ganglion_epochs_certified_total{job="ganglion",instance="v1"}'
        values: '0+6x90'
      - series: 'ganglion_emission_rao_total{job="ganglion",instance="v1"}'
        values: '0+1000000x90'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNotEarning", alertstate="firing"}
        eval_time: 80m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionNotEarning", alertstate="firing", job="ganglion", instance="v1",
              role="validator", severity="warning", subnet="unknown"}
            value: 1
  - name: GanglionNotEarning does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_role{job="ganglion",instance="v1",role="validator"}'
        values: '1x90'
      - series: 'ganglion_own_paid_rao_total{job="ganglion",instance="v1"}'
        values: '0+10x90'
      - series: 'ganglion_epochs_certified_total{job="ganglion",instance="v1"}'
        values: '0+6x90'
      - series: 'ganglion_emission_rao_total{job="ganglion",instance="v1"}'
        values: '0+1000000x90'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNotEarning", alertstate="firing"}
        eval_time: 80m
        exp_samples: []
  - name: GanglionVoteWanted fires
    interval: 1m
    input_series:
      - series: 'ganglion_vote_newest{job="ganglion",instance="v1",code="vote_wanted"}'
        values: '7x60'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="vote_wanted"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionVoteWanted", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionVoteWanted", alertstate="firing", job="ganglion",
              instance="v1", code="vote_wanted", newest="7", severity="warning", subnet="unknown"}
            value: 1
  - name: GanglionVoteWanted does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_vote_newest{job="ganglion",instance="v1",code="vote_wanted"}'
        values: '7x60'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="vote_wanted"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionVoteWanted", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  - name: GanglionNotEarning does not fire for a miner that is not the leader
    interval: 1m
    input_series:
      - series: 'ganglion_role{job="ganglion",instance="m1",role="miner"}'
        values: '1x120'
      - series: 'ganglion_own_paid_rao_total{job="ganglion",instance="m1"}'
        values: '0x120'
      - series: 'ganglion_epochs_certified_total{job="ganglion",instance="m1"}'
        values: '0+6x120'
      - series: 'ganglion_emission_rao_total{job="ganglion",instance="m1"}'
        values: '0+600x120'
      - series: 'ganglion_payout_own_leading{job="ganglion",instance="m1"}'
        values: '0x120'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNotEarning", alertstate="firing"}
        eval_time: 100m
        exp_samples: []
  - name: GanglionNoData fires
    interval: 1m
    input_series: []
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNoData", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionNoData", alertstate="firing", job="ganglion", severity="warning"}
            value: 1
  - name: GanglionNoData does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_build_info{job="ganglion",instance="v1",version="0.1.0"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNoData", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionAnchorLag fires
    interval: 1m
    input_series:
      - series: 'ganglion_anchor_lag_epochs{job="ganglion",instance="v1"}'
        values: '90+2x90'
      - series: 'ganglion_anchor_epochs_total{job="ganglion",instance="v1"}'
        values: '7x90'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionAnchorLag", alertstate="firing"}
        eval_time: 85m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionAnchorLag", alertstate="firing", job="ganglion", instance="v1",
              severity="warning", subnet="unknown"}
            value: 1
  - name: GanglionAnchorLag does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_anchor_lag_epochs{job="ganglion",instance="v1"}'
        values: '120x90'
      - series: 'ganglion_anchor_epochs_total{job="ganglion",instance="v1"}'
        values: '7+1x90'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionAnchorLag", alertstate="firing"}
        eval_time: 85m
        exp_samples: []
  - name: GanglionStoreDamaged fires
    interval: 1m
    input_series:
      - series: 'ganglion_store_set_aside{job="ganglion",instance="v1"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionStoreDamaged", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionStoreDamaged", alertstate="firing", job="ganglion", instance="v1",
              severity="warning", subnet="unknown"}
            value: 1
  - name: GanglionStoreDamaged does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_store_set_aside{job="ganglion",instance="v1"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionStoreDamaged", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionRegistryDiffers fires
    interval: 1m
    input_series:
      - series: 'ganglion_registry_differs_total{job="ganglion",instance="v1"}'
        values: '0x10 1x50'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRegistryDiffers", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionRegistryDiffers", alertstate="firing", job="ganglion",
              instance="v1", severity="warning", subnet="unknown"}
            value: 1
  - name: GanglionRegistryDiffers does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_registry_differs_total{job="ganglion",instance="v1"}'
        values: '3x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRegistryDiffers", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionRegistryUnread fires
    interval: 1m
    input_series:
      - series: 'ganglion_registry_reads_total{job="ganglion",instance="v1",result="failed"}'
        values: '0+1x120'
      - series: 'ganglion_registry_reads_total{job="ganglion",instance="v1",result="read"}'
        values: '5x120'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRegistryUnread", alertstate="firing"}
        eval_time: 100m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionRegistryUnread", alertstate="firing", job="ganglion",
              instance="v1", result="failed", severity="warning", subnet="unknown"}
            value: 1
  - name: GanglionRegistryUnread does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_registry_reads_total{job="ganglion",instance="v1",result="failed"}'
        values: '0+1x120'
      - series: 'ganglion_registry_reads_total{job="ganglion",instance="v1",result="read"}'
        values: '5+1x120'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRegistryUnread", alertstate="firing"}
        eval_time: 100m
        exp_samples: []
  - name: GanglionGatewayBusy fires
    interval: 1m
    input_series:
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="ok"}'
        values: '0+8x60'
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="busy"}'
        values: '0+2x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionGatewayBusy", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionGatewayBusy", alertstate="firing", job="ganglion", instance="v1",
              severity="warning", subnet="unknown"}
            value: 1
  - name: GanglionGatewayBusy does not fire for a small share or for key limits
    interval: 1m
    input_series:
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="ok"}'
        values: '0+50x60'
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="busy"}'
        values: '0+2x60'
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="rate_limited"}'
        values: '0+50x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionGatewayBusy", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionGatewayBusy does not fire for two refusals on an idle gateway
    interval: 1m
    input_series:
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="ok"}'
        values: '0x60'
      - series: 'ganglion_gateway_requests_total{job="ganglion",instance="v1",route="chat",result="busy"}'
        values: '0x18 0+1x2 2x38'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionGatewayBusy", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionScorerSlow fires only if most rounds run out of time
    interval: 1m
    input_series:
      - {series: 'ganglion_epochs_certified_total{job="ganglion",instance="v1"}', values: 0+5x60}
      - {series: 'ganglion_epochs_certified_total{job="ganglion",instance="v2"}', values: 0+5x60}
      - {series: 'ganglion_round_problems_total{job="ganglion",instance="v1",cause="scorer_slow"}', values: 0+4x60}
      - {series: 'ganglion_round_problems_total{job="ganglion",instance="v2",cause="scorer_slow"}', values: 0+1x60}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GanglionScorerSlow", alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{instance="v1"}', value: 1}]
  - name: GanglionProbesSkipped fires for audit probes while own probes pass
    interval: 1m
    input_series:
      - series: 'ganglion_probes_total{job="ganglion",instance="v1",source="own",result="passed"}'
        values: '0+9x60'
      - series: 'ganglion_probes_total{job="ganglion",instance="v1",source="own",result="skipped"}'
        values: '0x60'
      - series: 'ganglion_probes_total{job="ganglion",instance="v1",source="audit",result="passed"}'
        values: '0x60'
      - series: 'ganglion_probes_total{job="ganglion",instance="v1",source="audit",result="skipped"}'
        values: '0+3x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionProbesSkipped", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionProbesSkipped", alertstate="firing", job="ganglion", instance="v1",
              source="audit", severity="warning", subnet="unknown"}
            value: 1
  - name: GanglionProbesSkipped does not fire while most probes give a result
    interval: 1m
    input_series:
      - series: 'ganglion_probes_total{job="ganglion",instance="v1",source="audit",result="passed"}'
        values: '0+1x60'
      - series: 'ganglion_probes_total{job="ganglion",instance="v1",source="audit",result="rejected"}'
        values: '0+2x60'
      - series: 'ganglion_probes_total{job="ganglion",instance="v1",source="audit",result="skipped"}'
        values: '0+2x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionProbesSkipped", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionProbesSkipped does not fire for one skipped probe
    interval: 1m
    input_series:
      - series: 'ganglion_probes_total{job="ganglion",instance="v1",source="audit",result="passed"}'
        values: '0x60'
      - series: 'ganglion_probes_total{job="ganglion",instance="v1",source="audit",result="skipped"}'
        values: '0x5 1x54'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionProbesSkipped", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: Suspended cross-marking is reported once for its subnet, also across a relaunch
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a1",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b1",subnet="b"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b2",subnet="a"}', values: 1x4}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b2",subnet="b"}', values: _x5 1x15}
      - {series: 'ganglion_marking_suspended{job="ganglion",instance="a1"}', values: 0x9 1x2 0x7}
      - {series: 'ganglion_marking_suspended{job="ganglion",instance="b1"}', values: 0x9 1x10}
      - {series: 'ganglion_marking_suspended{job="ganglion",instance="b2"}', values: 0x9 1x10}
    promql_expr_test:
      - expr: count by (subnet, instance) (ALERTS{alertname="GanglionMarkingSuspended", severity="warning", alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: count by (subnet, instance) (ALERTS{alertname="GanglionMarkingSuspended", severity="warning", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{subnet="b"}', value: 1}]
