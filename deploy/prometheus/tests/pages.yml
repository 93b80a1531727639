# The default alerts that page, with the warnings of the same names.
---
rule_files: [../rules/ganglion.yml]
evaluation_interval: 1m

tests:
  - name: A node that is down, gone or in a crash loop pages with its last subnet and role
    interval: 1m
    input_series:
      - {series: 'up{job="ganglion",instance="down"}', values: 1x5 0x24}
      - {series: 'up{job="ganglion",instance="standby"}', values: 1x5 0x24}
      - {series: 'up{job="ganglion",instance="retired"}', values: 1x5 0x24}
      - {series: 'up{job="ganglion",instance="twin"}', values: 1x5 0x24}
      - {series: 'ganglion_notice{job="ganglion",instance="twin",code="key_in_use"}', values: 1x5 stale}
      - {series: 'up{job="ganglion",instance="gone"}', values: 1x5 stale}
      - {series: 'up{job="ganglion",instance="restart"}', values: 1x5 0 1x23}
      - {series: 'up{job="ganglion",instance="loop"}', values: 1x30}
      - {series: 'ganglion_process_uptime_seconds{job="ganglion",instance="loop"}', values: 45 50 40 30 20 15 14 13 12 11 10 9 8}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="down",subnet="a"}', values: 1x5 stale}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="gone",subnet="a"}', values: 1x5 stale}
      - {series: 'ganglion_role_intended{job="ganglion",instance="down",role="validator"}', values: 1x5 stale}
      - {series: 'ganglion_role_intended{job="ganglion",instance="gone",role="miner"}', values: 1x5 stale}
      - {series: 'ganglion_role_intended{job="ganglion",instance="standby",role="standby"}', values: 1x5 stale}
      - {series: 'ganglion_role_intended{job="ganglion",instance="retired",role="retired"}', values: 1x5 stale}
    promql_expr_test:
      - expr: count by (instance, subnet, role) (ALERTS{alertname="GanglionDown", severity="critical", alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: count by (instance, subnet, role) (ALERTS{alertname="GanglionDown", severity="critical", alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{instance="down",subnet="a",role="validator"}', value: 1}
          - {labels: '{instance="gone",subnet="a",role="miner"}', value: 1}
          - {labels: '{instance="loop",subnet="unknown",role="unknown"}', value: 1}
      - expr: count by (instance, subnet, role) (ALERTS{alertname="GanglionDown", severity="critical", alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{instance="down",subnet="a",role="validator"}', value: 1}
          - {labels: '{instance="gone",subnet="a",role="miner"}', value: 1}
  - name: A crash loop pages without a break, and a node that is deleted from the list does not page
    interval: 1m
    input_series:
      - {series: 'up{job="ganglion",instance="loop"}', values: 1x7 0 1 0 1 0 1}
      - {series: 'ganglion_process_uptime_seconds{job="ganglion",instance="loop"}', values: 50 40 30 20 15 14 13 12 stale 9 stale 8 stale 7}
      - {series: 'up{job="ganglion",instance="deleted",listed="true"}', values: 1x5 stale}
    promql_expr_test:
      - expr: sum by (instance) (count_over_time(ALERTS{alertname="GanglionDown", alertstate="firing"}[1h]))
        eval_time: 13m
        exp_samples: [{labels: '{instance="loop"}', value: 8}]
  - name: A namesake in another subnet, and a new subnet label, change nothing
    interval: 1m
    input_series:
      - {series: 'up{job="ganglion",instance="v",subnet="x"}', values: 1x5 stale}
      - {series: 'up{job="ganglion",instance="v",subnet="y"}', values: 1x20}
      - {series: 'up{job="ganglion",instance="renamed"}', values: 1x5 stale}
      - {series: 'up{job="ganglion",instance="renamed",subnet="x"}', values: _x6 1x14}
    promql_expr_test:
      - expr: count by (instance, subnet) (ALERTS{alertname="GanglionDown", severity="critical", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (instance, subnet) (ALERTS{alertname="GanglionDown", severity="critical", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="v",subnet="x"}', value: 1}]
  - name: A disk is full or hangs
    interval: 1m
    input_series:
      - {series: 'ganglion_store_suspended{job="ganglion",instance="full"}', values: 0x5 1x5}
      - {series: 'ganglion_store_suspended{job="ganglion",instance="standby"}', values: 0x5 1x5}
      - {series: 'ganglion_store_blocked_seconds{job="ganglion",instance="hung"}', values: 0x5 30+60x5}
      - {series: 'ganglion_store_blocked_seconds{job="ganglion",instance="busy"}', values: 2x10}
      - {series: 'ganglion_role_intended{job="ganglion",instance="standby",role="standby"}', values: 1x10}
    promql_expr_test:
      - expr: count by (instance, cause) (ALERTS{alertname="GanglionDiskFailing", severity="critical", alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: count by (instance, cause) (ALERTS{alertname="GanglionDiskFailing", severity="critical", alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{instance="full",cause="full"}', value: 1}
          - {labels: '{instance="hung",cause="hung"}', value: 1}
  - name: A fork pages at once
    interval: 1m
    input_series:
      - {series: 'ganglion_forks{job="ganglion",instance="v"}', values: 0x5 1x5}
      - {series: 'ganglion_forks{job="ganglion",instance="standby"}', values: 0x5 1x5}
      - {series: 'ganglion_role_intended{job="ganglion",instance="standby",role="standby"}', values: 1x10}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GanglionForked", severity="critical", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertname="GanglionForked", severity="critical", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{instance="v"}', value: 1}]
  - name: Only a current validator or miner pages for its uid
    interval: 1m
    input_series:
      - {series: 'ganglion_own_registered{job="ganglion",instance="v"}', values: 1x5 0x9}
      - {series: 'ganglion_own_registered{job="ganglion",instance="m"}', values: 1x5 0x9}
      - {series: 'ganglion_own_registered{job="ganglion",instance="entry"}', values: 1x5 0x9}
      - {series: 'ganglion_own_registered{job="ganglion",instance="standby"}', values: 1x5 0x9}
      - {series: 'ganglion_own_registered{job="ganglion",instance="syncing"}', values: 1x5 0x9}
      - {series: 'ganglion_role_intended{job="ganglion",instance="v",role="validator"}', values: 1x15}
      - {series: 'ganglion_role_intended{job="ganglion",instance="m",role="miner"}', values: 1x15}
      - {series: 'ganglion_role_intended{job="ganglion",instance="syncing",role="miner"}', values: 1x15}
      - {series: 'ganglion_role_intended{job="ganglion",instance="entry",role="contestant"}', values: 1x15}
      - {series: 'ganglion_role_intended{job="ganglion",instance="standby",role="standby"}', values: 1x15}
      - {series: 'ganglion_current{job="ganglion",instance="syncing"}', values: 0x15}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GanglionNotRegistered", severity="critical", alertstate="firing"})
        eval_time: 8m
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertname="GanglionNotRegistered", severity="critical", alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{instance="v"}', value: 1}
          - {labels: '{instance="m"}', value: 1}
  - name: Urgent notices page
    interval: 1m
    input_series:
      - {series: 'ganglion_notice_level{job="ganglion",instance="twin",code="key_in_use",level="problem"}', values: 1x10}
      - {series: 'ganglion_notice_level{job="ganglion",instance="referee",code="prize_mismatch",level="warning"}', values: 1x10}
      - {series: 'ganglion_notice_level{job="ganglion",instance="v",code="halted",level="problem"}', values: 1x10}
      - {series: 'ganglion_notice_level{job="ganglion",instance="v",code="state_large",level="problem"}', values: 1x10}
      - {series: 'ganglion_notice_level{job="ganglion",instance="v",code="package_failed",level="warning"}', values: 1x10}
      - {series: 'ganglion_notice_level{job="ganglion",instance="standby",code="package_failed",level="problem"}', values: 1x10}
      - {series: 'ganglion_role_intended{job="ganglion",instance="standby",role="standby"}', values: 1x10}
    promql_expr_test:
      - expr: count by (instance, code) (ALERTS{alertname="GanglionNodeProblem", severity="critical", alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count by (instance, code) (ALERTS{alertname="GanglionNodeProblem", severity="critical", alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{instance="twin",code="key_in_use"}', value: 1}
          - {labels: '{instance="referee",code="prize_mismatch"}', value: 1}
  - name: A score of 0 pages a miner, unless the validators score nobody
    interval: 1m
    input_series:
      - {series: 'ganglion_notice{job="ganglion",instance="bad",code="scored_zero"}', values: 1x20}
      - {series: 'ganglion_notice{job="ganglion",instance="sole",code="scored_zero"}', values: 1x20}
      - {series: 'ganglion_notice{job="ganglion",instance="innocent",code="scored_zero"}', values: 1x20}
      - {series: 'ganglion_notice_level{job="ganglion",instance="bad",code="scored_zero",level="problem"}', values: 1x20}
      - {series: 'ganglion_notice_level{job="ganglion",instance="sole",code="scored_zero",level="problem"}', values: 1x20}
      - {series: 'ganglion_notice_level{job="ganglion",instance="innocent",code="scored_zero",level="problem"}', values: 1x20}
      - {series: 'ganglion_role_intended{job="ganglion",instance="bad",role="miner"}', values: 1x20}
      - {series: 'ganglion_role_intended{job="ganglion",instance="sole",role="miner"}', values: 1x20}
      - {series: 'ganglion_role_intended{job="ganglion",instance="innocent",role="miner"}', values: 1x20}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="bad"}', values: 60x20}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="innocent"}', values: 60x20}
      - {series: 'ganglion_scoring_limit_epochs{job="ganglion",instance="bad"}', values: 6x20}
      - {series: 'ganglion_scoring_limit_epochs{job="ganglion",instance="innocent"}', values: 6x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="bad"}', values: 0+60x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="innocent"}', values: 0+60x20}
      - {series: 'ganglion_own_scored_timestamp_seconds{job="ganglion",instance="bad"}', values: 0x20}
      - {series: 'ganglion_own_scored_timestamp_seconds{job="ganglion",instance="innocent"}', values: 0x20}
      - {series: 'ganglion_stake_not_scoring_ratio{job="ganglion",instance="innocent"}', values: 0x6 1x13}
      - {series: 'ganglion_participants{job="ganglion",instance="bad",role="miner"}', values: 2x20}
      - {series: 'ganglion_participants{job="ganglion",instance="innocent",role="miner"}', values: 2x20}
      - {series: 'ganglion_participants{job="ganglion",instance="sole",role="miner"}', values: 1x20}
    promql_expr_test:
      - expr: count by (instance, code) (ALERTS{alertname="GanglionNodeProblem", severity="critical", alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count by (instance, code) (ALERTS{alertname="GanglionNodeProblem", severity="critical", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{instance="sole",code="scored_zero"}', value: 1}]
      - expr: count by (instance, code) (ALERTS{alertname="GanglionNodeProblem", severity="critical", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{instance="bad",code="scored_zero"}', value: 1}
          - {labels: '{instance="sole",code="scored_zero"}', value: 1}
  - name: A node that is cut off or stuck pages, unlike a launch, a sync or a wrong clock
    interval: 1m
    input_series:
      - {series: 'ganglion_current{job="ganglion",instance="alone"}', values: 0x20}
      - {series: 'ganglion_current{job="ganglion",instance="founder"}', values: 0x20}
      - {series: 'ganglion_current{job="ganglion",instance="syncing"}', values: 0x20}
      - {series: 'ganglion_current{job="ganglion",instance="blip"}', values: 1x5 0 0 1x12}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="alone"}', values: 0x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="founder"}', values: 0x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="stuck"}', values: 0x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="needed"}', values: 0x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="waiting"}', values: 0x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="syncing"}', values: -9000+300x20}
      - {series: 'ganglion_current{job="ganglion",instance="slow"}', values: 0x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="slow"}', values: -9000+50x20}
      - {series: 'ganglion_current{job="ganglion",instance="steps"}', values: 0x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="steps"}', values: 0x5 300x7 600x6}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="skewed"}', values: -9000+60x20}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="stuck"}', values: 10x20}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="needed"}', values: 10x20}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="waiting"}', values: 10x20}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="skewed"}', values: 10x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="founder"}', values: 0x20}
      - {series: 'ganglion_notice{job="ganglion",instance="needed",code="halted"}', values: 1x20}
      - {series: 'ganglion_notice{job="ganglion",instance="waiting",code="halted"}', values: 1x20}
      - {series: 'ganglion_p2p_peers_connected{job="ganglion",instance="needed"}', values: 0x20}
      - {series: 'ganglion_p2p_peers_connected{job="ganglion",instance="waiting"}', values: 2x20}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GanglionCutOff", severity="critical", alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertname="GanglionCutOff", severity="critical", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{instance="alone"}', value: 1}
          - {labels: '{instance="stuck"}', value: 1}
          - {labels: '{instance="needed"}', value: 1}
          - {labels: '{instance="slow"}', value: 1}
          - {labels: '{instance="steps"}', value: 1}
  - name: A participant that is back at epoch 0 pages, unless it launches another subnet
    interval: 1m
    input_series:
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="empty"}', values: 90x5 0x10}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="spare"}', values: 90x5 0x10}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="moved"}', values: 90x5 0x10}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="new"}', values: 0x15}
      - {series: 'ganglion_role_intended{job="ganglion",instance="empty",role="validator"}', values: 1x5 0x10}
      - {series: 'ganglion_role_intended{job="ganglion",instance="empty",role="standby"}', values: 0x5 1x10}
      - {series: 'ganglion_role_intended{job="ganglion",instance="moved",role="validator"}', values: 1x15}
      - {series: 'ganglion_role_intended{job="ganglion",instance="new",role="validator"}', values: 1x15}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="empty",subnet="a"}', values: 1x15}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="moved",subnet="a"}', values: 1x5 stale}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="moved",subnet="b"}', values: _x6 1x9}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GanglionCutOff", severity="critical", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="empty"}', value: 1}]
  - name: A halt pages once per subnet if a validator is watched, and not if another node gets epochs
    interval: 1m
    input_series:
      - {series: 'ganglion_subnet_info{job="ganglion",instance="v1",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="v2",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="m1",subnet="a"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="m2",subnet="b"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="v3",subnet="c"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="v4",subnet="c"}', values: 1x20}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="founder",subnet="d"}', values: 1x20}
      - {series: 'ganglion_notice{job="ganglion",instance="v1",code="halted"}', values: 1x20}
      - {series: 'ganglion_notice{job="ganglion",instance="v2",code="halted"}', values: 1x20}
      - {series: 'ganglion_notice{job="ganglion",instance="m1",code="halted"}', values: 1x20}
      - {series: 'ganglion_notice{job="ganglion",instance="m2",code="halted"}', values: 1x20}
      - {series: 'ganglion_notice{job="ganglion",instance="v3",code="halted"}', values: 1x20}
      - {series: 'ganglion_notice{job="ganglion",instance="founder",code="halted"}', values: 1x20}
      - {series: 'ganglion_role{job="ganglion",instance="v1",role="validator"}', values: 1x20}
      - {series: 'ganglion_role{job="ganglion",instance="v2",role="validator"}', values: 1x20}
      - {series: 'ganglion_role{job="ganglion",instance="v3",role="validator"}', values: 1x20}
      - {series: 'ganglion_role{job="ganglion",instance="founder",role="validator"}', values: 1x20}
      - {series: 'ganglion_epoch_certified{job="ganglion",instance="founder"}', values: 0x20}
      - {series: 'ganglion_current{job="ganglion",instance="v4"}', values: 1x20}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="v4"}', values: 60x20}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="v4"}', values: 0+60x20}
    promql_expr_test:
      - expr: count by (subnet, instance) (ALERTS{alertname="GanglionSubnetHalted", severity="critical", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (subnet, instance) (ALERTS{alertname="GanglionSubnetHalted", severity="critical", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{subnet="a"}', value: 1}]
      - expr: count by (subnet, instance) (ALERTS{alertname="GanglionSubnetHalted", severity="warning", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (subnet, instance) (ALERTS{alertname="GanglionSubnetHalted", severity="warning", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{subnet="b"}', value: 1}]
      - expr: count by (subnet, instance) (ALERTS{alertname="GanglionCutOff", severity="critical", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{subnet="c",instance="v3"}', value: 1}]
  - name: A halt pages although the watched validator is down, or keeps restarting
    interval: 1m
    input_series:
      - {series: 'up{job="ganglion",instance="stopped"}', values: 1 0x19}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="stopped",subnet="a"}', values: 1 stale}
      - {series: 'ganglion_role_intended{job="ganglion",instance="stopped",role="validator"}', values: 1 stale}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="m",subnet="a"}', values: 1x20}
      - {series: 'ganglion_notice{job="ganglion",instance="m",code="halted"}', values: 0x4 1x15}
      - {series: 'ganglion_notice{job="ganglion",instance="v",subnet="b",code="halted"}', values: 1x20}
      - {series: 'ganglion_role{job="ganglion",instance="v",subnet="b",role="validator"}', values: 1x20}
      - {series: 'ganglion_role_intended{job="ganglion",instance="loop",subnet="b",role="validator"}', values: 1x20}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="loop",subnet="b"}', values: 600x20}
      - {series: 'ganglion_process_uptime_seconds{job="ganglion",instance="loop",subnet="b"}', values: 30-1x20}
    promql_expr_test:
      - expr: count by (subnet, severity) (ALERTS{alertname="GanglionSubnetHalted", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{subnet="a",severity="critical"}', value: 1}
          - {labels: '{subnet="b",severity="critical"}', value: 1}
  - name: A halt does not page while the repaired validator listens
    interval: 1m
    input_series:
      - {series: 'ganglion_notice{job="ganglion",instance="v",subnet="a",code="halted"}', values: 1x40}
      - {series: 'ganglion_role{job="ganglion",instance="v",subnet="a",role="validator"}', values: 1x40}
      - {series: 'ganglion_role_intended{job="ganglion",instance="v",subnet="a",role="validator"}', values: 1x40}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="v",subnet="a"}', values: 600x40}
      - {series: 'ganglion_process_uptime_seconds{job="ganglion",instance="v",subnet="a"}', values: 0+60x40}
    promql_expr_test:
      - expr: count by (subnet) (ALERTS{alertname="GanglionSubnetHalted", severity="critical", alertstate="firing"})
        eval_time: 34m
        exp_samples: []
      - expr: count by (subnet) (ALERTS{alertname="GanglionSubnetHalted", severity="critical", alertstate="firing"})
        eval_time: 35m
        exp_samples: [{labels: '{subnet="a"}', value: 1}]
  - name: A worker is down
    interval: 1m
    input_series:
      - {series: 'ganglion_worker_up{job="ganglion",instance="m"}', values: 1x4 0x15}
      - {series: 'ganglion_worker_up{job="ganglion",instance="standby"}', values: 1x4 0x15}
      - {series: 'ganglion_worker_up{job="ganglion",instance="restart"}', values: 1x4 0x3 1x11}
      - {series: 'ganglion_role_intended{job="ganglion",instance="standby",role="standby"}', values: 1x20}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GanglionWorkerDown", severity="critical", alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertname="GanglionWorkerDown", severity="critical", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{instance="m"}', value: 1}]
  - name: A restart does not hide a halt once the validator signs
    interval: 1m
    input_series:
      - {series: 'ganglion_notice{job="ganglion",instance="v",subnet="a",code="halted"}', values: 1x20}
      - {series: 'ganglion_role{job="ganglion",instance="v",subnet="a",role="validator"}', values: 1x20}
      - {series: 'ganglion_role_intended{job="ganglion",instance="v",subnet="a",role="validator"}', values: 1x20}
      - {series: 'ganglion_signing{job="ganglion",instance="v",subnet="a"}', values: 0 0 1x18}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="v",subnet="a"}', values: 600x20}
      - {series: 'ganglion_process_uptime_seconds{job="ganglion",instance="v",subnet="a"}', values: 0+60x20}
    promql_expr_test:
      - expr: count by (subnet) (ALERTS{alertname="GanglionSubnetHalted", severity="critical", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{subnet="a"}', value: 1}]
  - name: Callers cannot page a miner that answers its rounds
    interval: 1m
    input_series:
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="long"}', values: 600x30}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="long",method="forward",result="ok"}', values: 0 5x9 10x9 15x9}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="long",method="forward",result="refused"}', values: 0+1x30}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="busy",method="forward",result="busy"}', values: 0+9x30}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="broken"}', values: 600x30}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="broken",method="forward",result="refused"}', values: 0 5x9 10x9 15x9}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GanglionWorkerFailing", severity="critical", alertstate="firing"})
        eval_time: 29m
        exp_samples: [{labels: '{instance="broken"}', value: 1}]
  - name: Every call fails; a repair or a dead worker ends that page at once
    interval: 1m
    input_series:
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="v",method="score",result="ok"}', values: 0+5x5 25x14}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="v",method="score",result="refused"}', values: 0x5 5+5x14}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="repaired",method="score",result="refused"}', values: 0x5 5+5x14}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="v",method="make_task",result="ok"}', values: 0+1x20}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="repaired",method="score",result="ok"}', values: 0+5x5 25x2 30+5x11}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="half",method="forward",result="ok"}', values: 0+5x20}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="half",method="forward",result="refused"}', values: 0+5x20}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="dead",method="forward",result="refused"}', values: 0+5x20}
      - {series: 'ganglion_worker_up{job="ganglion",instance="dead"}', values: 0x20}
    promql_expr_test:
      - expr: count by (instance, method) (ALERTS{alertname="GanglionWorkerFailing", severity="critical", alertstate="firing"})
        eval_time: 8m
        exp_samples: []
      - expr: count_over_time(ALERTS{alertname="GanglionWorkerFailing", severity="critical", alertstate="firing", instance="repaired"}[20m])
        eval_time: 20m
        exp_samples: []
      - expr: count by (instance, method) (ALERTS{alertname="GanglionWorkerFailing", severity="critical", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{instance="v",method="score"}', value: 1}]
      - expr: count by (instance, method) (ALERTS{alertname="GanglionWorkerFailing", severity="critical", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="v",method="score"}', value: 1}]
  - name: A pause without calls does not end that page, but a good call does
    interval: 1m
    input_series:
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="v",method="score",result="ok"}', values: 0+5x5 25x14 30+5x5}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="v",method="score",result="refused"}', values: 0x5 5+5x5 30x14}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GanglionWorkerFailing", severity="critical", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="v"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="GanglionWorkerFailing", severity="critical", alertstate="firing"})
        eval_time: 21m
        exp_samples: []
  - name: Some calls fail; the warning does not begin after the repair
    interval: 1m
    input_series:
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="m",namespace="x",method="forward",result="ok"}', values: 0+5x20}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="repaired",method="forward",result="ok"}', values: 0+5x20}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="m",namespace="x",method="forward",result="timeout"}', values: 0+5x20}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="m",namespace="y",method="forward",result="ok"}', values: 0+99x20}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="m",namespace="y",method="forward",result="timeout"}', values: 0+5x20}
      - {series: 'ganglion_worker_calls_total{job="ganglion",instance="repaired",method="forward",result="timeout"}', values: 0+20x3 60x16}
    promql_expr_test:
      - expr: count by (instance, namespace) (ALERTS{alertname="GanglionWorkerFailing", severity="warning", alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (instance, namespace) (ALERTS{alertname="GanglionWorkerFailing", severity="warning", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{instance="m",namespace="x"}', value: 1}]
  - name: The memory of the worker counts
    interval: 1m
    input_series:
      - {series: 'ganglion_memory_budget_bytes{job="ganglion",instance="m"}', values: 1000x10}
      - {series: 'ganglion_memory_budget_bytes{job="ganglion",instance="roomy"}', values: 1000x10}
      - {series: 'ganglion_memory_budget_bytes{job="ganglion",instance="standby"}', values: 1000x10}
      - {series: 'ganglion_memory_available_bytes{job="ganglion",instance="m"}', values: 30x10}
      - {series: 'ganglion_memory_available_bytes{job="ganglion",instance="standby"}', values: 30x10}
      - {series: 'ganglion_memory_available_bytes{job="ganglion",instance="roomy"}', values: 150x10}
      - {series: 'ganglion_role_intended{job="ganglion",instance="standby",role="standby"}', values: 1x10}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GanglionMemoryNearLimit", severity="critical", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertname="GanglionMemoryNearLimit", severity="critical", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{instance="m"}', value: 1}]
  - name: Missing consent warns at once, and pages in the last hour
    interval: 1m
    input_series:
      - {series: 'ganglion_notice{job="ganglion",instance="v",code="upgrade_needs_consent"}', values: 0 1x69}
      - {series: 'ganglion_notice{job="ganglion",instance="observer",code="upgrade_needs_consent"}', values: 0 1x69}
      - {series: 'ganglion_upgrade_applies_timestamp_seconds{job="ganglion",instance="v"}', values: 7200x70}
      - {series: 'ganglion_upgrade_applies_timestamp_seconds{job="ganglion",instance="observer"}', values: 7200x70}
      - {series: 'ganglion_role_intended{job="ganglion",instance="v",role="validator"}', values: 1x70}
      - {series: 'ganglion_role_intended{job="ganglion",instance="observer",role="observer"}', values: 1x70}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GanglionUpgradeNeedsConsent", severity="critical", alertstate="firing"})
        eval_time: 65m
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertname="GanglionUpgradeNeedsConsent", severity="critical", alertstate="firing"})
        eval_time: 66m
        exp_samples: [{labels: '{instance="v"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="GanglionUpgradeNeedsConsent", severity="warning", alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertname="GanglionUpgradeNeedsConsent", severity="warning", alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{instance="v"}', value: 1}
          - {labels: '{instance="observer"}', value: 1}
  - name: A validator or miner pages before an upgrade that it cannot run
    interval: 1m
    input_series:
      - {series: 'ganglion_notice_level{job="ganglion",instance="v",code="package_failed",level="warning"}', values: 1x10}
      - {series: 'ganglion_notice_level{job="ganglion",instance="m",code="package_failed",level="warning"}', values: 1x10}
      - {series: 'ganglion_notice_level{job="ganglion",instance="observer",code="package_failed",level="warning"}', values: 1x10}
      - {series: 'ganglion_notice_level{job="ganglion",instance="repaired",code="package_failed",level="warning"}', values: 1x3 stale}
      - {series: 'ganglion_notice_level{job="ganglion",instance="broken",code="package_failed",level="problem"}', values: 1x10}
      - {series: 'ganglion_role_intended{job="ganglion",instance="v",role="validator"}', values: 1x10}
      - {series: 'ganglion_role_intended{job="ganglion",instance="m",role="miner"}', values: 1x10}
      - {series: 'ganglion_role_intended{job="ganglion",instance="observer",role="observer"}', values: 1x10}
      - {series: 'ganglion_role_intended{job="ganglion",instance="repaired",role="validator"}', values: 1x10}
      - {series: 'ganglion_role_intended{job="ganglion",instance="broken",role="validator"}', values: 1x10}
    promql_expr_test:
      - expr: count by (instance, code) (ALERTS{alertname="GanglionCannotUpgrade", severity="critical", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (instance, code) (ALERTS{alertname="GanglionCannotUpgrade", severity="critical", alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{instance="v",code="package_failed"}', value: 1}
          - {labels: '{instance="m",code="package_failed"}', value: 1}
  - name: Work that does not count pages, unless something else explains it
    interval: 1m
    input_series:
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="mute"}', values: 0+60x40}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="idle"}', values: 0+60x40}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="zeros"}', values: 0+60x40}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="m"}', values: 0+60x40}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="repaired"}', values: 0+60x40}
      - {series: 'ganglion_epoch_certified_timestamp_seconds{job="ganglion",instance="entry"}', values: 0+60x40}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="mute"}', values: 60x40}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="idle"}', values: 60x40}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="zeros"}', values: 60x40}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="m"}', values: 60x40}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="repaired"}', values: 60x40}
      - {series: 'ganglion_epoch_length_seconds{job="ganglion",instance="entry"}', values: 60x40}
      - {series: 'ganglion_scoring_limit_epochs{job="ganglion",instance="mute"}', values: 6x40}
      - {series: 'ganglion_scoring_limit_epochs{job="ganglion",instance="idle"}', values: 6x40}
      - {series: 'ganglion_scoring_limit_epochs{job="ganglion",instance="zeros"}', values: 6x40}
      - {series: 'ganglion_scoring_limit_epochs{job="ganglion",instance="m"}', values: 6x40}
      - {series: 'ganglion_scoring_limit_epochs{job="ganglion",instance="entry"}', values: 6x40}
      - {series: 'ganglion_role_intended{job="ganglion",instance="mute",role="validator"}', values: 1x40}
      - {series: 'ganglion_role_intended{job="ganglion",instance="idle",role="validator"}', values: 1x40}
      - {series: 'ganglion_role_intended{job="ganglion",instance="zeros",role="validator"}', values: 1x40}
      - {series: 'ganglion_role_intended{job="ganglion",instance="repaired",role="validator"}', values: 1x40}
      - {series: 'ganglion_role_intended{job="ganglion",instance="m",role="miner"}', values: 1x40}
      - {series: 'ganglion_role_intended{job="ganglion",instance="entry",role="contestant"}', values: 1x40}
      - {series: 'ganglion_own_list_certified_timestamp_seconds{job="ganglion",instance="mute"}', values: 0x40}
      - {series: 'ganglion_own_list_certified_timestamp_seconds{job="ganglion",instance="repaired"}', values: 0x40}
      - {series: 'ganglion_own_weights_certified_timestamp_seconds{job="ganglion",instance="mute"}', values: 0x40}
      - {series: 'ganglion_own_weights_certified_timestamp_seconds{job="ganglion",instance="idle"}', values: 0x40}
      - {series: 'ganglion_own_weights_certified_timestamp_seconds{job="ganglion",instance="zeros"}', values: 0x40}
      - {series: 'ganglion_own_scored_timestamp_seconds{job="ganglion",instance="m"}', values: 0x40}
      - {series: 'ganglion_own_scored_timestamp_seconds{job="ganglion",instance="entry"}', values: 0x40}
      - {series: 'ganglion_stake_not_scoring_ratio{job="ganglion",instance="mute"}', values: 0.25x40}
      - {series: 'ganglion_stake_not_scoring_ratio{job="ganglion",instance="idle"}', values: 0.25x40}
      - {series: 'ganglion_stake_not_scoring_ratio{job="ganglion",instance="zeros"}', values: 1x40}
      - {series: 'ganglion_subnet_info{job="ganglion",instance="repaired",subnet="a"}', values: 1x40}
      - {series: 'ganglion_store_suspended{job="ganglion",instance="repaired"}', values: 1x15 0x24}
    promql_expr_test:
      - expr: count by (instance, work) (ALERTS{alertname="GanglionWorkNotCounted", severity="critical", alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: count by (instance, work) (ALERTS{alertname="GanglionWorkNotCounted", severity="critical", alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{instance="mute",work="lists"}', value: 1}
          - {labels: '{instance="idle",work="weights"}', value: 1}
          - {labels: '{instance="m",work="answers"}', value: 1}
      - expr: count by (instance, work) (ALERTS{alertname="GanglionWorkNotCounted", severity="critical", alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{instance="mute",work="lists"}', value: 1}
          - {labels: '{instance="idle",work="weights"}', value: 1}
          - {labels: '{instance="m",work="answers"}', value: 1}
          - {labels: '{instance="repaired",work="lists"}', value: 1}
  - name: A validator's dead worker raises the warning GanglionWorkerFailing until its repair
    interval: 1m
    input_series:
      - series: 'ganglion_worker_calls_total{job="ganglion",instance="v1",method="feedback",result="not_ready"}'
        values: '0+5x20 100x20'
      - series: 'ganglion_worker_up{job="ganglion",instance="v1"}'
        values: '0x20 1x20'
    promql_expr_test:
      - expr: count by (severity) (ALERTS{alertname="GanglionWorkerFailing", alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{severity="warning"}'
            value: 1
      - expr: ALERTS{alertname="GanglionWorkerFailing"}
        eval_time: 22m
        exp_samples: []
