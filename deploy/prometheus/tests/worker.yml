---
rule_files: [../rules/ganglion-extra.yml]
evaluation_interval: 1m

tests:
  - name: GanglionWorkerRestarts fires
    interval: 1m
    input_series:
      - series: 'ganglion_worker_restarts_total{job="ganglion",instance="v1"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionWorkerRestarts", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionWorkerRestarts", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionWorkerRestarts does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_worker_restarts_total{job="ganglion",instance="v1"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionWorkerRestarts", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
