# Outages of days. Prometheus forgets a lost target's `up` after a day, and a node's subnet and role after a week.
---
rule_files: [../rules/ganglion.yml]
evaluation_interval: 1h

tests:
  - name: A node that stays down keeps one page with the same labels, with or without a target
    interval: 1h
    input_series:
      - {series: 'up{job="ganglion",instance="static",listed="true"}', values: 1x2 0x240}
      - {series: 'up{job="ganglion",instance="lost"}', values: 1x2 stale}
      - {series: 'up{job="ganglion",instance="standby"}', values: 1x2 stale}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="static",listed="true",subnet="a"}', values: 1x2 stale}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="lost",subnet="b"}', values: 1x2 stale}
      - {series: 'ganglion_role_intended{job="ganglion",instance="static",listed="true",role="validator"}', values: 1x2 stale}
      - {series: 'ganglion_role_intended{job="ganglion",instance="lost",role="miner"}', values: 1x2 stale}
      - {series: 'ganglion_role_intended{job="ganglion",instance="standby",role="standby"}', values: 1x2 stale}
    promql_expr_test:
      # Each of the 236 evaluations since the fourth hour.
      - expr: sum by (instance, subnet, role) (count_over_time(ALERTS{alertname="GanglionDown", alertstate="firing"}[10d]))
        eval_time: 239h
        exp_samples:
          - {labels: '{instance="static",subnet="a",role="validator"}', value: 236}
          - {labels: '{instance="lost",subnet="b",role="miner"}', value: 236}
      - expr: sum by (instance) (count_over_time(ALERTS{alertname="GanglionStandbyDown", alertstate="firing"}[10d]))
        eval_time: 239h
        exp_samples: [{labels: '{instance="standby"}', value: 236}]
  - name: The page ends for good when the node returns or is removed on purpose
    interval: 1h
    input_series:
      - {series: 'up{job="ganglion",instance="deleted",listed="true"}', values: 1x2 0x46 stale}
      - {series: 'up{job="ganglion",instance="returned"}', values: 1x2 stale _x46 1x60}
      - {series: 'up{job="ganglion",instance="recorded",namespace="n"}', values: 1x2 stale}
      - {series: 'up{job="ganglion",instance="twin",namespace="x"}', values: 1x2 stale}
      - {series: 'up{job="ganglion",instance="twin",namespace="y"}', values: 1x2 stale}
      - {series: 'up{job="ganglion",instance="named",subnet="x"}', values: 1x2 stale}
      - {series: 'up{job="ganglion",instance="named",subnet="y"}', values: 1x110}
      - {series: 'ganglion:removed{instance="recorded"}', values: _x50 1x24}
      - {series: 'ganglion:removed{instance="twin",namespace="x"}', values: _x50 1x24}
    promql_expr_test:
      - expr: count(ALERTS{alertname="GanglionDown", alertstate="firing"})
        eval_time: 49h
        exp_samples: [{labels: '{}', value: 6}]
      - expr: group by (instance, namespace) (count_over_time(ALERTS{alertname="GanglionDown"}[3570m]))
        eval_time: 109h
        exp_samples:
          - {labels: '{instance="twin",namespace="y"}', value: 1}
          - {labels: '{instance="named"}', value: 1}
  - name: A pod pages while its StatefulSet wants it, or while kube-state-metrics cannot tell
    interval: 1h
    input_series:
      - {series: 'up{job="ganglion",namespace="n",instance="pending-0",pod="pending-0"}', values: 1x2 stale}
      - {series: 'up{job="ganglion",namespace="n",instance="refused-0",pod="refused-0"}', values: 1x2 stale}
      - {series: 'up{job="ganglion",namespace="n",instance="scaled-1",pod="scaled-1"}', values: 1x2 stale}
      - {series: 'up{job="ganglion",namespace="n",instance="late-0",pod="late-0"}', values: 1x2 stale}
      - {series: 'up{job="ganglion",namespace="deleted",instance="ganglion-0",pod="ganglion-0"}', values: 1x2 stale}
      - {series: 'up{job="ganglion",namespace="unwatched",instance="ganglion-0",pod="ganglion-0"}', values: 1x2 stale}
      - {series: 'kube_pod_info{namespace="n",pod="pending-0",created_by_kind="StatefulSet"}', values: 1x100}
      - {series: 'kube_pod_info{namespace="n",pod="late-0",created_by_kind="StatefulSet"}', values: 1x49 stale}
      - {series: 'kube_statefulset_replicas{namespace="n",statefulset="pending"}', values: 1x100}
      - {series: 'kube_statefulset_status_replicas{namespace="n",statefulset="pending"}', values: 1x100}
      - {series: 'kube_statefulset_replicas{namespace="n",statefulset="refused"}', values: 1x100}
      - {series: 'kube_statefulset_status_replicas{namespace="n",statefulset="refused"}', values: 1x2 0x97}
      - {series: 'kube_statefulset_replicas{namespace="n",statefulset="scaled"}', values: 2x2 1x97}
      - {series: 'kube_statefulset_status_replicas{namespace="n",statefulset="scaled"}', values: 2x2 1x97}
      - {series: 'kube_statefulset_replicas{namespace="deleted",statefulset="ganglion"}', values: 1x1 stale}
    promql_expr_test:
      - expr: sum by (namespace, instance) (count_over_time(ALERTS{alertname="GanglionDown", alertstate="firing"}[5d]))
        eval_time: 100h
        exp_samples:
          - {labels: '{namespace="n",instance="pending-0"}', value: 97}
          - {labels: '{namespace="n",instance="refused-0"}', value: 97}
          - {labels: '{namespace="unwatched",instance="ganglion-0"}', value: 97}
          - {labels: '{namespace="n",instance="late-0"}', value: 46}
