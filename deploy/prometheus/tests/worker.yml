---
rule_files: [../rules/ganglion.yml]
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
  - name: GanglionWorkerFailing fires
    interval: 1m
    input_series:
      - series: 'ganglion_worker_calls_total{job="ganglion",instance="v1",method="score",result="ok"}'
        values: '0+5x60'
      - series: 'ganglion_worker_calls_total{job="ganglion",instance="v1",method="score",result="timeout"}'
        values: '0+5x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionWorkerFailing", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionWorkerFailing", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionWorkerFailing does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_worker_calls_total{job="ganglion",instance="v1",method="score",result="ok"}'
        values: '0+50x60'
      - series: 'ganglion_worker_calls_total{job="ganglion",instance="v1",method="score",result="timeout"}'
        values: '0+5x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionWorkerFailing", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionWorkerDown fires
    interval: 1m
    input_series:
      - series: 'ganglion_worker_up{job="ganglion",instance="v1"}'
        values: '1x20 0x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionWorkerDown", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionWorkerDown", alertstate="firing", job="ganglion", instance="v1",
              severity="critical"}
            value: 1
  - name: GanglionWorkerDown does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_worker_up{job="ganglion",instance="v1"}'
        values: '1x27 0x32'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionWorkerDown", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
