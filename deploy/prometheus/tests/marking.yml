---
rule_files: [../rules/ganglion-extra.yml]
evaluation_interval: 1m

tests:
  - name: GanglionMarkingHeadroomLow fires while the factor is still 1
    interval: 1m
    input_series:
      - series: 'ganglion_own_marking_headroom{job="ganglion",instance="v1"}'
        values: '1-0.02x60'
      - series: 'ganglion_own_marking_factor{job="ganglion",instance="v1"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionMarkingHeadroomLow", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionMarkingHeadroomLow", alertstate="firing", job="ganglion",
              instance="v1", severity="warning"}
            value: 1
  - name: GanglionMarkingHeadroomLow does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_own_marking_headroom{job="ganglion",instance="v1"}'
        values: '0.6x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionMarkingHeadroomLow", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
  - name: GanglionMarkingSuspended fires
    interval: 1m
    input_series:
      - series: 'ganglion_marking_suspended{job="ganglion",instance="v1"}'
        values: '0x20 1x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionMarkingSuspended", alertstate="firing"}
        eval_time: 40m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionMarkingSuspended", alertstate="firing", job="ganglion",
              severity="warning"}
            value: 1
  - name: GanglionMarkingSuspended does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_marking_suspended{job="ganglion",instance="v1"}'
        values: '0x20 1x2 0x40'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionMarkingSuspended", alertstate="firing"}
        eval_time: 40m
        exp_samples: []
