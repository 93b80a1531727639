# Routes Ganglion's alerts so that one cause gives one page. docs/ALERTS.md describes them.
# Nothing is sent until you add an integration to each receiver. Check your copy with `amtool check-config`.
---
route:
  receiver: ticket
  # When several of your nodes have one fault, they share a notification.
  group_by: [alertname, severity, subnet, code]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 24h
  routes:
    - receiver: page
      matchers: ['severity="critical"']
      repeat_interval: 4h
    - receiver: heartbeat
      matchers: ['alertname="GanglionHeartbeat"']
      group_wait: 0s
      group_interval: 30s
      repeat_interval: 1m

receivers:
  # Somebody must act now. For example:
  #   pagerduty_configs:
  #     - routing_key: YOUR_KEY
  - name: page
  # It can wait for working hours. For example:
  #   webhook_configs:
  #     - url: https://tickets.example.org/alerts
  - name: ticket
  # A service on another machine, which pages you when these calls stop. Without one, the heartbeat goes nowhere.
  #   webhook_configs:
  #     - url: https://heartbeat.example.org/YOUR_CHECK
  #       send_resolved: false
  - name: heartbeat

# A cause inhibits its effects, and never the reverse. A silenced or acknowledged alert still inhibits, so a node's alert
# may inhibit only that node's own effects, and nothing about its subnet.
inhibit_rules:
  # A node that is down, frozen or without a disk can do nothing else.
  - source_matchers: ['alertname=~"GanglionDown|GanglionDiskFailing|GanglionForked"']
    target_matchers: ['alertname=~"Ganglion(NotRegistered|NodeProblem|CutOff|WorkerDown|WorkerFailing|CannotUpgrade)"',
                      'code!~"prize_mismatch|successor"']
    equal: [namespace, subnet, instance]

  # These notices say why a node has no peers or no epochs.
  - source_matchers: ['alertname="GanglionNodeProblem"', 'code=~"other_subnet|wrong_peer_id|needs_checkpoint|conflicting_history|successor"']
    target_matchers: ['alertname="GanglionCutOff"']
    equal: [namespace, subnet, instance]

  # A worker cannot run without its package, or without consent for it.
  - source_matchers: ['alertname="GanglionNodeProblem"', 'code="package_failed"']
    target_matchers: ['alertname=~"GanglionWorkerDown|GanglionWorkerFailing"']
    equal: [namespace, subnet, instance]
  - source_matchers: ['alertname="GanglionUpgradeNeedsConsent"', 'severity="critical"']
    target_matchers: ['alertname=~"GanglionWorkerDown|GanglionWorkerFailing"']
    equal: [namespace, subnet, instance]
  - source_matchers: ['alertname="GanglionWorkerDown"']
    target_matchers: ['alertname="GanglionWorkerFailing"']
    equal: [namespace, subnet, instance]

  # A miner scores 0 for each of these causes.
  - source_matchers: ['alertname=~"Ganglion(NotRegistered|CutOff|UpgradeNeedsConsent|WorkerDown|WorkerFailing)"', 'severity="critical"']
    target_matchers: ['alertname="GanglionNodeProblem"', 'code="scored_zero"']
    equal: [namespace, subnet, instance]

  # Any cause explains missing work, and the warnings that say the same in general terms.
  - source_matchers: ['alertname=~"Ganglion(Down|DiskFailing|Forked|NotRegistered|NodeProblem|CutOff|Worker.+|UpgradeNeedsConsent)"',
                      'severity="critical"']
    target_matchers: ['alertname=~"Ganglion(WorkNotCounted|NotReady|NotEarning|NodeWarning|MarkingFactorLow)"']
    equal: [namespace, subnet, instance]
  - source_matchers: ['alertname="GanglionWorkNotCounted"']
    target_matchers: ['alertname=~"Ganglion(NotReady|NotEarning|MarkingFactorLow)"']
    equal: [namespace, subnet, instance]

  # A page replaces the warning of the same name, or about the same notice.
  - source_matchers: ['alertname=~"Ganglion.+"', 'severity="critical"']
    target_matchers: ['severity="warning"']
    equal: [alertname, namespace, subnet, instance]
  - source_matchers: ['alertname="GanglionCannotUpgrade"']
    target_matchers: ['alertname="GanglionNodeWarning"']
    equal: [namespace, subnet, instance, code]

  # A halted subnet scores and pays nobody.
  - source_matchers: ['alertname="GanglionSubnetHalted"']
    target_matchers: ['alertname=~"Ganglion(StakeNearHalt|SubnetNotScoring|NotEarning)"']
    equal: [subnet]
