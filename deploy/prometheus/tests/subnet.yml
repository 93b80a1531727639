---
rule_files: [../rules/ganglion-extra.yml]
evaluation_interval: 1m

tests:
  - name: GanglionEpochStalled fires
    interval: 1m
    input_series:
      - series: 'ganglion_epoch_phase{job="ganglion",instance="v1",phase="agreement"}'
        values: '1x60'
      - series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="v1"}'
        values: '60x60'
      - series: 'ganglion_epoch_length_seconds{job="ganglion",instance="v1"}'
        values: '360x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionEpochStalled", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionEpochStalled", alertstate="firing", job="ganglion", instance="v1",
              phase="agreement", severity="critical"}
            value: 1
  - name: GanglionEpochStalled does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_epoch_phase{job="ganglion",instance="v1",phase="agreement"}'
        values: '1x60'
      - series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="v1"}'
        values: '60x60'
      - series: 'ganglion_epoch_length_seconds{job="ganglion",instance="v1"}'
        values: '3600x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionEpochStalled", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionEpochsMissed fires
    interval: 1m
    input_series:
      - series: 'ganglion_epochs_missed_total{job="ganglion",instance="v1"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionEpochsMissed", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionEpochsMissed", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionEpochsMissed does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_epochs_missed_total{job="ganglion",instance="v1"}'
        values: '4x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionEpochsMissed", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionStakeBelowQuorum fires
    interval: 1m
    input_series:
      - series: 'ganglion_stake_online_ratio{job="ganglion",instance="v1"}'
        values: '0.66x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionStakeBelowQuorum", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionStakeBelowQuorum", alertstate="firing", job="ganglion", instance="v1",
              severity="critical"}
            value: 1
  - name: GanglionStakeBelowQuorum does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_stake_online_ratio{job="ganglion",instance="v1"}'
        values: '0.67x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionStakeBelowQuorum", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionRoundsHigh fires
    interval: 1m
    input_series:
      - series: 'ganglion_agreement_rounds_total{job="ganglion",instance="v1"}'
        values: '0+2x60'
      - series: 'ganglion_epochs_certified_total{job="ganglion",instance="v1"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRoundsHigh", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionRoundsHigh", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionRoundsHigh does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_agreement_rounds_total{job="ganglion",instance="v1"}'
        values: '0+1x60'
      - series: 'ganglion_epochs_certified_total{job="ganglion",instance="v1"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRoundsHigh", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionRoundStuck fires
    interval: 1m
    input_series:
      - series: 'ganglion_agreement_round{job="ganglion",instance="v1"}'
        values: '4x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRoundStuck", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionRoundStuck", alertstate="firing", job="ganglion", instance="v1",
              severity="critical"}
            value: 1
  - name: GanglionRoundStuck does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_agreement_round{job="ganglion",instance="v1"}'
        values: '3x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRoundStuck", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionCertifySlow fires
    interval: 1m
    input_series:
      - series: 'ganglion_epoch_certify_seconds_bucket{job="ganglion",instance="v1",le="1"}'
        values: '0+0x60'
      - series: 'ganglion_epoch_certify_seconds_bucket{job="ganglion",instance="v1",le="5"}'
        values: '0+1x60'
      - series: 'ganglion_epoch_certify_seconds_bucket{job="ganglion",instance="v1",le="+Inf"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionCertifySlow", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionCertifySlow", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionCertifySlow does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_epoch_certify_seconds_bucket{job="ganglion",instance="v1",le="1"}'
        values: '0+1x60'
      - series: 'ganglion_epoch_certify_seconds_bucket{job="ganglion",instance="v1",le="5"}'
        values: '0+1x60'
      - series: 'ganglion_epoch_certify_seconds_bucket{job="ganglion",instance="v1",le="+Inf"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionCertifySlow", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionNothingPaid fires
    interval: 1m
    input_series:
      - series: 'ganglion_emission_rao_total{job="ganglion",instance="v1"}'
        values: '500x60'
      - series: 'ganglion_epochs_certified_total{job="ganglion",instance="v1"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNothingPaid", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionNothingPaid", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionNothingPaid does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_emission_rao_total{job="ganglion",instance="v1"}'
        values: '500+100x60'
      - series: 'ganglion_epochs_certified_total{job="ganglion",instance="v1"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNothingPaid", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionNoMiners fires
    interval: 1m
    input_series:
      - series: 'ganglion_participants{job="ganglion",instance="v1",role="miner"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNoMiners", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionNoMiners", alertstate="firing", job="ganglion", instance="v1",
              role="miner", severity="warning"}
            value: 1
  - name: GanglionNoMiners does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_participants{job="ganglion",instance="v1",role="miner"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNoMiners", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  - name: GanglionRoundsVoid fires
    interval: 1m
    input_series:
      - series: 'ganglion_rounds_void_total{job="ganglion",instance="v1"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRoundsVoid", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionRoundsVoid", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionRoundsVoid does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_rounds_void_total{job="ganglion",instance="v1"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRoundsVoid", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionResultsDiffer fires
    interval: 1m
    input_series:
      - series: 'ganglion_root_disagreements_total{job="ganglion",instance="v1",by="proposed"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionResultsDiffer", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionResultsDiffer", alertstate="firing", job="ganglion", instance="v1",
              by="proposed", severity="critical"}
            value: 1
  - name: GanglionResultsDiffer does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_root_disagreements_total{job="ganglion",instance="v1",by="proposed"}'
        values: '2x60'
      - series: 'ganglion_root_disagreements_total{job="ganglion",instance="v1",by="claimed"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionResultsDiffer", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionAnchorParked fires
    interval: 1m
    input_series:
      - series: 'ganglion_anchor_parked{job="ganglion",instance="v1"}'
        values: '1x60'
      - series: 'ganglion_anchor_held{job="ganglion",instance="v1"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionAnchorParked", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionAnchorParked", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionAnchorParked does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_anchor_parked{job="ganglion",instance="v1"}'
        values: '0x60'
      - series: 'ganglion_anchor_held{job="ganglion",instance="v1"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionAnchorParked", alertstate="firing"}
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
              instance="v1", severity="critical"}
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
              instance="v1", result="failed", severity="warning"}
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
  - name: GanglionValidatorMissing fires
    interval: 1m
    input_series:
      - series: 'ganglion_validator_missing_ratio{job="ganglion",instance="v1",uid="3"}'
        values: '0.1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionValidatorMissing", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionValidatorMissing", alertstate="firing", job="ganglion", instance="v1",
              uid="3", severity="warning"}
            value: 1
  - name: GanglionValidatorMissing does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_validator_missing_ratio{job="ganglion",instance="v1",uid="3"}'
        values: '0x20 0.1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionValidatorMissing", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionNoMiners does not fire on a node that is syncing
    interval: 1m
    input_series:
      - series: 'ganglion_participants{job="ganglion",instance="v1",role="miner"}'
        values: '0x60'
      - series: 'ganglion_current{job="ganglion",instance="v1"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNoMiners", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionEpochStalled does not fire on a node that is stranded
    interval: 1m
    input_series:
      - series: 'ganglion_epoch_phase{job="ganglion",instance="v1",phase="lists"}'
        values: '1x60'
      - series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="v1"}'
        values: '60x60'
      - series: 'ganglion_epoch_length_seconds{job="ganglion",instance="v1"}'
        values: '12x60'
      - series: 'ganglion_sync_epochs_left{job="ganglion",instance="v1"}'
        values: '40x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionEpochStalled", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
