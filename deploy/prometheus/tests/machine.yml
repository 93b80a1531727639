---
rule_files: [../rules/ganglion-extra.yml]
evaluation_interval: 1m

tests:
  - name: GanglionStoreSuspended fires
    interval: 1m
    input_series:
      - series: 'ganglion_store_suspended{job="ganglion",instance="v1"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionStoreSuspended", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionStoreSuspended", alertstate="firing", job="ganglion", instance="v1",
              severity="critical"}
            value: 1
  - name: GanglionStoreSuspended does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_store_suspended{job="ganglion",instance="v1"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionStoreSuspended", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionStoreSlow fires
    interval: 1m
    input_series:
      - series: 'ganglion_store_sync_seconds_bucket{job="ganglion",instance="v1",le="0.25"}'
        values: '0+0x60'
      - series: 'ganglion_store_sync_seconds_bucket{job="ganglion",instance="v1",le="0.5"}'
        values: '0+5x60'
      - series: 'ganglion_store_sync_seconds_bucket{job="ganglion",instance="v1",le="+Inf"}'
        values: '0+5x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionStoreSlow", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionStoreSlow", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionStoreSlow does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_store_sync_seconds_bucket{job="ganglion",instance="v1",le="0.01"}'
        values: '0+5x60'
      - series: 'ganglion_store_sync_seconds_bucket{job="ganglion",instance="v1",le="0.25"}'
        values: '0+5x60'
      - series: 'ganglion_store_sync_seconds_bucket{job="ganglion",instance="v1",le="+Inf"}'
        values: '0+5x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionStoreSlow", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionExecuteSlow fires
    interval: 1m
    input_series:
      - series: 'ganglion_execute_seconds_bucket{job="ganglion",instance="v1",le="1"}'
        values: '0+0x60'
      - series: 'ganglion_execute_seconds_bucket{job="ganglion",instance="v1",le="2.5"}'
        values: '0+1x60'
      - series: 'ganglion_execute_seconds_bucket{job="ganglion",instance="v1",le="+Inf"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionExecuteSlow", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionExecuteSlow", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionExecuteSlow does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_execute_seconds_bucket{job="ganglion",instance="v1",le="0.05"}'
        values: '0+1x60'
      - series: 'ganglion_execute_seconds_bucket{job="ganglion",instance="v1",le="1"}'
        values: '0+1x60'
      - series: 'ganglion_execute_seconds_bucket{job="ganglion",instance="v1",le="+Inf"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionExecuteSlow", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionOverloaded fires
    interval: 1m
    input_series:
      - series: 'ganglion_driver_mail_lost_total{job="ganglion",instance="v1"}'
        values: '0x25 3x35'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionOverloaded", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionOverloaded", alertstate="firing", job="ganglion", instance="v1",
              severity="critical"}
            value: 1
  - name: GanglionOverloaded does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_driver_mail_lost_total{job="ganglion",instance="v1"}'
        values: '3x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionOverloaded", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionMemoryHigh fires
    interval: 1m
    input_series:
      - series: 'ganglion_process_resident_memory_bytes{job="ganglion",instance="v1"}'
        values: '600000000x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionMemoryHigh", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionMemoryHigh", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionMemoryHigh does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_process_resident_memory_bytes{job="ganglion",instance="v1"}'
        values: '70000000x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionMemoryHigh", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionFilesHigh fires
    interval: 1m
    input_series:
      - series: 'ganglion_process_open_fds{job="ganglion",instance="v1"}'
        values: '950x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionFilesHigh", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionFilesHigh", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionFilesHigh does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_process_open_fds{job="ganglion",instance="v1"}'
        values: '60x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionFilesHigh", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionFilesHigh fires near a raised limit
    interval: 1m
    input_series:
      - series: 'ganglion_process_open_fds{job="ganglion",instance="v1"}'
        values: '15000x60'
      - series: 'ganglion_process_max_fds{job="ganglion",instance="v1"}'
        values: '16384x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionFilesHigh", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionFilesHigh", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionFilesHigh does not fire on a busy gateway with a raised limit
    interval: 1m
    input_series:
      - series: 'ganglion_process_open_fds{job="ganglion",instance="v1"}'
        values: '5000x60'
      - series: 'ganglion_process_max_fds{job="ganglion",instance="v1"}'
        values: '16384x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionFilesHigh", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionDiskLow fires
    interval: 1m
    input_series:
      - series: 'ganglion_store_free_bytes{job="ganglion",instance="v1"}'
        values: '500000000x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionDiskLow", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionDiskLow", alertstate="firing", job="ganglion", instance="v1",
              severity="critical"}
            value: 1
  - name: GanglionDiskLow does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_store_free_bytes{job="ganglion",instance="v1"}'
        values: '5000000000x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionDiskLow", alertstate="firing"}
        eval_time: 30m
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
              severity="critical"}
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
  - name: GanglionRuntimeBusy fires
    interval: 1m
    input_series:
      - series: 'ganglion_runtime_busy_seconds_total{job="ganglion",instance="v1"}'
        values: '0+117x60'
      - series: 'ganglion_runtime_workers{job="ganglion",instance="v1"}'
        values: '2x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRuntimeBusy", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionRuntimeBusy", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionRuntimeBusy does not fire
    interval: 1m
    input_series:
      - series: 'ganglion_runtime_busy_seconds_total{job="ganglion",instance="v1"}'
        values: '0+6x60'
      - series: 'ganglion_runtime_workers{job="ganglion",instance="v1"}'
        values: '2x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionRuntimeBusy", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
