---
rule_files: [../rules/ganglion-extra.yml]
evaluation_interval: 1m

tests:
  - name: GanglionOtherSubnet fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="other_subnet"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionOtherSubnet", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionOtherSubnet", alertstate="firing", job="ganglion", instance="v1",
              code="other_subnet", severity="critical"}
            value: 1
  - name: GanglionOtherSubnet does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="other_subnet"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionOtherSubnet", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionUnseated fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="unseated"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionUnseated", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionUnseated", alertstate="firing", job="ganglion", instance="v1",
              code="unseated", severity="critical"}
            value: 1
  - name: GanglionUnseated does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="unseated"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionUnseated", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionNeedsCheckpoint fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="needs_checkpoint"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNeedsCheckpoint", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionNeedsCheckpoint", alertstate="firing", job="ganglion", instance="v1",
              code="needs_checkpoint", severity="critical"}
            value: 1
  - name: GanglionNeedsCheckpoint does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="needs_checkpoint"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionNeedsCheckpoint", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionPackageFailed fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="package_failed"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPackageFailed", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionPackageFailed", alertstate="firing", job="ganglion", instance="v1",
              code="package_failed", severity="critical"}
            value: 1
  - name: GanglionPackageFailed does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="package_failed"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPackageFailed", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionScoredZero fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="scored_zero"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionScoredZero", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionScoredZero", alertstate="firing", job="ganglion", instance="v1",
              code="scored_zero", severity="warning"}
            value: 1
  - name: GanglionScoredZero does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="scored_zero"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionScoredZero", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionRevisionPending fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="revision_pending"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRevisionPending", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionRevisionPending", alertstate="firing", job="ganglion", instance="v1",
              code="revision_pending", severity="warning"}
            value: 1
  - name: GanglionRevisionPending does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="revision_pending"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRevisionPending", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionUpgradePending fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="upgrade_pending"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionUpgradePending", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionUpgradePending", alertstate="firing", job="ganglion", instance="v1",
              code="upgrade_pending", severity="warning"}
            value: 1
  - name: GanglionUpgradePending does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="upgrade_pending"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionUpgradePending", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionPeersNone does not fire for a wrong manifest
    interval: 1m
    input_series:
      - series: 'ganglion_p2p_peers_connected{job="ganglion",instance="v1"}'
        values: '0x60'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="other_subnet"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPeersNone", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionSuccessor fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="successor"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionSuccessor", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionSuccessor", alertstate="firing", job="ganglion",
              instance="v1", code="successor", severity="critical"}
            value: 1
  - name: GanglionSuccessor does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="successor"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionSuccessor", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  - name: GanglionAdmissionWanted fires
    interval: 1m
    input_series:
      - series: 'ganglion_vote_newest{job="ganglion",instance="v1",code="admission_wanted"}'
        values: '7x60'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="admission_wanted"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionAdmissionWanted", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionAdmissionWanted", alertstate="firing", job="ganglion",
              instance="v1", code="admission_wanted", newest="7", severity="warning"}
            value: 1
  - name: GanglionAdmissionWanted does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_vote_newest{job="ganglion",instance="v1",code="admission_wanted"}'
        values: '7x60'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="admission_wanted"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionAdmissionWanted", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  - name: GanglionBootnodeUnreachable fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="bootnode_unreachable"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionBootnodeUnreachable", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionBootnodeUnreachable", alertstate="firing", job="ganglion",
              instance="v1", code="bootnode_unreachable", severity="warning"}
            value: 1
  - name: GanglionBootnodeUnreachable does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="bootnode_unreachable"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionBootnodeUnreachable", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  - name: GanglionValidatorsNotScoring fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="not_scoring"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionValidatorsNotScoring", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionValidatorsNotScoring", alertstate="firing", job="ganglion",
              instance="v1", code="not_scoring", severity="warning"}
            value: 1
  - name: GanglionValidatorsNotScoring does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="not_scoring"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionValidatorsNotScoring", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  - name: GanglionSubmissionsReloading fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="reloading"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionSubmissionsReloading", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionSubmissionsReloading", alertstate="firing", job="ganglion",
              instance="v1", code="reloading", severity="warning"}
            value: 1
  - name: GanglionSubmissionsReloading does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="reloading"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionSubmissionsReloading", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  - name: GanglionStakeConcentrated fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="stake_concentrated"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionStakeConcentrated", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionStakeConcentrated", alertstate="firing", job="ganglion",
              instance="v1", code="stake_concentrated", severity="warning"}
            value: 1
  - name: GanglionStakeConcentrated does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="stake_concentrated"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionStakeConcentrated", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  - name: GanglionDataDamaged fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="damaged"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionDataDamaged", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionDataDamaged", alertstate="firing", job="ganglion",
              instance="v1", code="damaged", severity="warning"}
            value: 1
  - name: GanglionDataDamaged does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="damaged"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionDataDamaged", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  - name: GanglionStateLarge fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="state_large"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionStateLarge", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionStateLarge", alertstate="firing", job="ganglion",
              instance="v1", code="state_large", severity="warning"}
            value: 1
  - name: GanglionStateLarge does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="state_large"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionStateLarge", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  - name: GanglionEpochStalled fires although the last cut has a future time
    interval: 1m
    input_series:
      - series: 'ganglion_epoch_phase{job="ganglion",instance="v1",phase="lists"}'
        values: '1x60'
      - series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="v1"}'
        values: '28800x60'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: count(ALERTS{alertname="GanglionEpochStalled", alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - labels: '{}'
            value: 1
  - name: GanglionPrizeMismatch fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="prize_mismatch"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPrizeMismatch", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionPrizeMismatch", alertstate="firing", job="ganglion", instance="v1",
              code="prize_mismatch", severity="critical"}
            value: 1
  - name: GanglionPrizeMismatch does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="prize_mismatch"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPrizeMismatch", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionPrizeLate fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="prize_late"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPrizeLate", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionPrizeLate", alertstate="firing", job="ganglion", instance="v1",
              code="prize_late", severity="warning"}
            value: 1
  - name: GanglionPrizeLate does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="prize_late"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPrizeLate", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionPrizeGasLow fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="prize_gas_low"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPrizeGasLow", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionPrizeGasLow", alertstate="firing", job="ganglion", instance="v1",
              code="prize_gas_low", severity="warning"}
            value: 1
  - name: GanglionPrizeGasLow does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="prize_gas_low"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPrizeGasLow", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionPrizeFrozen fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="prize_frozen"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPrizeFrozen", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionPrizeFrozen", alertstate="firing", job="ganglion", instance="v1",
              code="prize_frozen", severity="warning"}
            value: 1
  - name: GanglionPrizeFrozen does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="prize_frozen"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPrizeFrozen", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionPrizeStalled fires
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="prize_stalled"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPrizeStalled", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionPrizeStalled", alertstate="firing", job="ganglion", instance="v1",
              code="prize_stalled", severity="warning"}
            value: 1
  - name: GanglionPrizeStalled does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="prize_stalled"}'
        values: '1x20 0x40'
      - series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionPrizeStalled", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
