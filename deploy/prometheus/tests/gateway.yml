---
rule_files: [../rules/ganglion-extra.yml]
evaluation_interval: 1m

tests:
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
              severity="warning"}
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
  - name: GanglionMinerCallsFailing fires, however many calls are refused as busy
    interval: 1m
    input_series:
      - series: 'ganglion_miner_calls_total{job="ganglion",instance="v1",result="ok"}'
        values: '0+5x60'
      - series: 'ganglion_miner_calls_total{job="ganglion",instance="v1",result="failed"}'
        values: '0+5x60'
      - series: 'ganglion_miner_calls_total{job="ganglion",instance="v1",result="busy"}'
        values: '0+100x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionMinerCallsFailing", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: >-
              ALERTS{alertname="GanglionMinerCallsFailing", alertstate="firing", job="ganglion", instance="v1",
              severity="warning"}
            value: 1
  - name: GanglionMinerCallsFailing does not fire for a small share or for callers' errors
    interval: 1m
    input_series:
      - series: 'ganglion_miner_calls_total{job="ganglion",instance="v1",result="ok"}'
        values: '0+50x60'
      - series: 'ganglion_miner_calls_total{job="ganglion",instance="v1",result="failed"}'
        values: '0+5x60'
      - series: 'ganglion_miner_calls_total{job="ganglion",instance="v1",result="invalid"}'
        values: '0+50x60'
      - series: 'ganglion_miner_calls_total{job="ganglion",instance="v1",result="cancelled"}'
        values: '0+50x60'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionMinerCallsFailing", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
  - name: GanglionMinerCallsFailing does not fire for two failures on an idle miner
    interval: 1m
    input_series:
      - series: 'ganglion_miner_calls_total{job="ganglion",instance="v1",result="ok"}'
        values: '0x60'
      - series: 'ganglion_miner_calls_total{job="ganglion",instance="v1",result="failed"}'
        values: '0x22 2x37'
    promql_expr_test:
      - expr: ALERTS{alertname="GanglionMinerCallsFailing", alertstate="firing"}
        eval_time: 30m
        exp_samples: []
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
              source="audit", severity="warning"}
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
