---
rule_files: [../rules/ganglion-extra.yml]
evaluation_interval: 1m

tests:
  - name: GanglionContestStalled fires
    interval: 1m
    input_series:
      - series: 'ganglion_payout_uncounted_epochs_total{job="ganglion",instance="v1"}'
        values: '0+6x60'
      - series: 'ganglion_epochs_certified_total{job="ganglion",instance="v1"}'
        values: '0+6x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionContestStalled", alertstate="firing"}
        eval_time: 50m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionContestStalled", alertstate="firing", job="ganglion",
              severity="warning"}
            value: 1
  - name: GanglionContestStalled does not fire while most epochs count
    interval: 1m
    input_series:
      - series: 'ganglion_payout_uncounted_epochs_total{job="ganglion",instance="v1"}'
        values: '0+1x60'
      - series: 'ganglion_epochs_certified_total{job="ganglion",instance="v1"}'
        values: '0+6x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionContestStalled", alertstate="firing"}
        eval_time: 50m
        exp_samples: []
  - name: GanglionContestStalled does not fire in a competition without submissions
    interval: 1m
    input_series:
      - series: 'ganglion_payout_uncounted_epochs_total{job="ganglion",instance="v1"}'
        values: '0+6x60'
      - series: 'ganglion_epochs_certified_total{job="ganglion",instance="v1"}'
        values: '0+6x60'
      - series: 'ganglion_payout_queue_length{job="ganglion",instance="v1"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionContestStalled", alertstate="firing"}
        eval_time: 50m
        exp_samples: []
