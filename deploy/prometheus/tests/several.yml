# Several subnets in one Prometheus.
---
rule_files: [../rules/ganglion-extra.yml]
evaluation_interval: 1m

tests:
  - name: A node is behind only its own subnet
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a1",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b1",subnet="b"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b2",subnet="b"}', values: 1x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="a1"}', values: 900+1x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="b1"}', values: 0+1x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="b2"}', values: 0x20}
    promql_expr_test:
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionBehind", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="b2",subnet="b"}', value: 1}]
  - name: In a rolling upgrade, old and new nodes are behind unless their last epoch is recent
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a1",subnet="a"}', values: 1x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="a1"}', values: 900x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="a1"}', values: 0x20}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="a1"}', values: 60x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="old"}', values: 900+1x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="stuck"}', values: 900x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="stuck"}', values: 0x20}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="stuck"}', values: 60x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="young"}', values: 0+1x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="young"}', values: 0+60x20}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="young"}', values: 60x20}
    promql_expr_test:
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionBehind", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="a1"}', value: 1}, {labels: '{instance="stuck"}', value: 1}]
  - name: The last old node is compared with upgraded ones
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a1",subnet="a"}', values: 1x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="a1"}', values: 0+1x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="old"}', values: 0x20}
    promql_expr_test:
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionBehind", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="old"}', value: 1}]
  - name: A relaunch without a staleness marker breaks no join
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a2",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a1",subnet="a"}', values: 1x9}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a1",subnet="b"}', values: _x10 1x10}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="a1"}', values: 900x9 0+1x10}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="a2"}', values: 900x20}
      - {series: 'ganglion_build_info{job="ganglion",instance="a1",version="1"}', values: 1x20}
      - {series: 'ganglion_marking_suspended{job="ganglion",instance="a1"}', values: 1x20}
      - {series: 'ganglion_payout_queue_length{job="ganglion",instance="a1"}', values: 0x20}
    promql_expr_test:
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionBehind", alertstate="firing"})
        eval_time: 20m
        exp_samples: []
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionMarkingSuspended", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{subnet="b"}', value: 1}]
  - name: A target's own subnet label groups old and new nodes, whose names may repeat
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="v1",subnet="x",exported_subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="v1",subnet="y",exported_subnet="b"}', values: 1x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="v1",subnet="x"}', values: 900+1x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="v1",subnet="y"}', values: 0+1x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="old",subnet="y"}', values: 0x20}
      - {series: 'ganglion_marking_suspended{job="ganglion",instance="v1",subnet="x"}', values: 0x20}
      - {series: 'ganglion_marking_suspended{job="ganglion",instance="v1",subnet="y"}', values: 1x20}
      - {series: 'up{job="ganglion",instance="v1",subnet="x"}', values: 1x5 stale}
      - {series: 'up{job="ganglion",instance="v1",subnet="y"}', values: 1x20}
    promql_expr_test:
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionBehind", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="old",subnet="y"}', value: 1}]
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionMarkingSuspended", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{subnet="y"}', value: 1}]
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionGone", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="v1",subnet="x"}', value: 1}]
  - name: A target that gains a subnet label is not gone
    interval: 1m
    input_series:
      - {series: 'up{job="ganglion",instance="v1"}', values: 1x5 stale}
      - {series: 'up{job="ganglion",instance="v1",subnet="x"}', values: _x6 1x14}
    promql_expr_test:
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionGone", alertstate="firing"})
        eval_time: 20m
        exp_samples: []
  - name: A pod does not mask its namesake in another namespace
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="v1",namespace="x",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="v1",namespace="y",subnet="b"}', values: 1x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="v1",namespace="x"}', values: 900+1x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="v1",namespace="y"}', values: 0+1x20}
      - {series: 'ganglion_participants{job="ganglion",instance="v1",namespace="x",role="miner"}', values: 0x20}
      - {series: 'ganglion_current{job="ganglion",instance="v1",namespace="y"}', values: 0x20}
    promql_expr_test:
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionBehind", alertstate="firing"})
        eval_time: 20m
        exp_samples: []
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionNoMiners", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="v1",namespace="x"}', value: 1}]
  - name: Versions differ only within a subnet
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a1",subnet="a"}', values: 1x70}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b1",subnet="b"}', values: 1x70}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b2",subnet="b"}', values: 1x70}
      - {series: 'ganglion_build_info{job="ganglion",instance="a1",version="1"}', values: 1x70}
      - {series: 'ganglion_build_info{job="ganglion",instance="b1",version="2"}', values: 1x70}
      - {series: 'ganglion_build_info{job="ganglion",instance="b2",version="3"}', values: 1x70}
    promql_expr_test:
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionVersionsDiffer", alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{subnet="b"}', value: 1}]
  - name: Versions differ while an old node remains
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a1",subnet="a"}', values: 1x70}
      - {series: 'ganglion_build_info{job="ganglion",instance="a1",version="1"}', values: 1x70}
      - {series: 'ganglion_build_info{job="ganglion",instance="old",version="0.2.0"}', values: 1x70}
    promql_expr_test:
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionVersionsDiffer", alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]
  - name: Neither a healthy nor an idle contest masks a stalled one
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="a1",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="b1",subnet="b"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="c1",subnet="c"}', values: 1x20}
      - {series: 'ganglion_payout_uncounted_epochs_total{job="ganglion",instance="a1"}', values: 0+6x20}
      - {series: 'ganglion_epochs_certified_total{job="ganglion",instance="a1"}', values: 0+6x20}
      - {series: 'ganglion_payout_queue_length{job="ganglion",instance="a1"}', values: 1x20}
      - {series: 'ganglion_payout_uncounted_epochs_total{job="ganglion",instance="b1"}', values: 0x20}
      - {series: 'ganglion_epochs_certified_total{job="ganglion",instance="b1"}', values: 0+6x20}
      - {series: 'ganglion_payout_queue_length{job="ganglion",instance="b1"}', values: 1x20}
      - {series: 'ganglion_payout_uncounted_epochs_total{job="ganglion",instance="c1"}', values: 0+6x20}
      - {series: 'ganglion_epochs_certified_total{job="ganglion",instance="c1"}', values: 0+6x20}
      - {series: 'ganglion_payout_queue_length{job="ganglion",instance="c1"}', values: 0x20}
      - {series: 'ganglion_payout_uncounted_epochs_total{job="ganglion",instance="old"}', values: 0+6x20}
      - {series: 'ganglion_epochs_certified_total{job="ganglion",instance="old"}', values: 0+6x20}
      - {series: 'ganglion_payout_queue_length{job="ganglion",instance="old"}', values: 1x20}
    promql_expr_test:
      - expr: count by (namespace, subnet, instance) (ALERTS{alertname="GanglionContestStalled", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{subnet="a"}', value: 1}, {labels: '{}', value: 1}]
