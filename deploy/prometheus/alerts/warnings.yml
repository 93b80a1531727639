# The default alerts that only warn. scripts/deploy/alert_rules.py describes this format, and generates the rules from it.
#
# A rule over a counter that moves once per epoch has a second window of 8 hours, for epochs of 10 minutes or more.
---
- alert: GanglionNoData
  rules:
    - severity: warning
      for: 5m
      per_subnet: true
      expr: absent(ganglion_build_info{job="ganglion"})
      summary: Prometheus scrapes no Ganglion node
  runbook: |
    Prometheus scrapes no node, and the other alerts depend on those metrics. Check its targets page, the firewall, and that the
    job is named `ganglion`. `ganglion config show` has the node's setting `metrics`, which is off by default. `ganglion run
    --metrics 127.0.0.1:9780` turns it on.

- alert: GanglionStandbyDown
  rules:
    - severity: warning
      for: 9m
      expr: |-
        $is_stopped and $node ($is_spare or $is_duplicate)
        or (max without (alertname, alertstate, severity) ($was_down_as_spare) $unless_remembered $unless_removed)
      summary: '{{ $labels.instance }}, which is on standby or has a retired or duplicate key, is down'
  runbook: |
    A node that has no seat in the validator set is down: a [standby](guides/standby.md), which now cannot take over, or one that
    waits for registration, admission or stake. Read the end of its log, run `ganglion doctor` on its machine, and start it again.
    If the node's key is retired, or runs on another node, leave it stopped, and [remove it from
    Prometheus](operating/monitoring.md#remove-a-node) instead. While it has a target, its role is forgotten after a week, and it
    pages as GanglionDown.

- alert: GanglionNotReady
  rules:
    - severity: warning
      for: 10m
      expr: ganglion_ready{job="ganglion"} == 0
      summary: '{{ $labels.instance }} has not been ready for 10 minutes'
  runbook: |
    The node stays unready. `ganglion status --ready` gives each reason with a hint: syncing, no peers, a failing worker, a
    failing disk or a key that may not sign yet. A syncing node becomes ready by itself.

- alert: GanglionNodeWarning
  rules:
    # The excluded notices have their own alerts, or ask nothing of this operator.
    # So does `not_scoring`, unless it is about a single track, which neither the subnet's ratio nor the weights show.
    - severity: warning
      for: 10m
      expr: |-
        max without (level) (ganglion_notice_level{job="ganglion",level=~"warning|problem",
          code!~"clock_wrong|disk_blocked|halted|not_scoring|revision_pending|stake_concentrated",
          code!~"uid_lost|upgrade_needs_consent|vote_wanted|wrong_hotkey"}
        or (ganglion_notice_level{job="ganglion",level="warning",code="not_scoring"}
          unless $node (ganglion_stake_not_scoring_ratio{job="ganglion"} >= 0.5 or $lacks_weights)))
      summary: '{{ $labels.instance }} reports the notice {{ $labels.code }}'
  runbook: |
    The node reports a [notice](operating/notices.md), whose code is in the label `code`. `ganglion status` prints it with its
    remedy, and `ganglion explain CODE` describes it. For example, `disk_low` means that the disk needs more free space, and
    `lagging` that the disk or the processor is too slow.

- alert: GanglionVoteWanted
  rules:
    - severity: warning
      expr: |-
        count_values without () ("newest", ganglion_vote_newest{job="ganglion"}
        and ganglion_notice{job="ganglion",code="vote_wanted"} == 1)
      summary: 'A proposal awaits the vote of {{ $labels.instance }}'
  runbook: |
    A proposal, or a vote to undo a revision, lacks this validator's vote. Run [`ganglion review`](guides/upgrade.md#review),
    which shows it and asks. There is no vote against. If you disagree, silence the alert with its label `newest`, so that the
    next proposal raises it again.

- alert: GanglionSubnetNotScoring
  rules:
    - severity: warning
      for: 5m
      per_subnet: true
      expr: max by (job, subnet) ($in_subnet(ganglion_stake_not_scoring_ratio{job="ganglion"})) >= 0.5
      summary: 'In subnet {{ printf "%.12s" $labels.subnet }}, {{ $value | humanizePercentage }} of the stake has stopped scoring'
  runbook: |
    Half of the stake or more has stopped scoring, so pay does not follow work. `ganglion status` names the validators. On their
    nodes, `ganglion rounds` shows whether the scorer fails or no miner answers. The operators of those scorers or miners get
    their own pages. If all stopped at an upgrade or revision, the validators can [undo it](guides/repair-an-upgrade.md) with
    `ganglion review --undo REVISION`.

- alert: GanglionStakeNearHalt
  rules:
    # A node that is cut off sees less than the others, so the best view counts.
    - severity: warning
      for: 10m
      per_subnet: true
      expr: max by (job, subnet) ($in_subnet(ganglion_stake_online_ratio{job="ganglion"})) < 0.8
      summary: 'In subnet {{ printf "%.12s" $labels.subnet }}, only {{ $value | humanizePercentage }} of the stake is online'
  runbook: |
    Under 80% of the stake is online, so losing another validator may halt the subnet. The line `missing` of `ganglion status`
    names the validators. Contact their operators, and postpone restarts of your own until they return.

- alert: GanglionEquivocation
  rules:
    - severity: warning
      per_subnet: true
      expr: max by (job, subnet, kind) ($in_subnet($new_offences)) > 0
      summary: 'In subnet {{ printf "%.12s" $labels.subnet }}, a hotkey has signed twice ({{ $labels.kind }})'
  runbook: |
    A hotkey signed conflicting messages, and `ganglion epoch show EPOCH` names it. If it is yours, look for a second node with
    that key or a copied data directory, and stop it immediately. Otherwise you need not act, because the ledger has already
    applied the evidence.

- alert: GanglionDiskSoonFull
  rules:
    # A new target has too few samples for a forecast.
    - severity: warning
      for: 15m
      expr: |-
        predict_linear(ganglion_store_free_bytes{job="ganglion"}[6h], 4 * 86400) < 0
        and count_over_time(ganglion_store_free_bytes{job="ganglion"}[6h] offset 10m)
      summary: 'The disk of {{ $labels.instance }} will be full within four days at the current rate'
  runbook: |
    The disk will fill within four days, and a node with a full disk cannot sign. `ganglion db info` shows what the node uses, and
    `df -h` what is left. Remove other programs' files, grow the volume, or set `archive = false` so that [old epochs are
    pruned](operating/disk.md).

- alert: GanglionStoreDamaged
  rules:
    - severity: warning
      expr: ganglion_store_set_aside{job="ganglion"} > 0
      summary: '{{ $labels.instance }} has quarantined {{ $value }} damaged parts of its data'
  runbook: |
    The node quarantined damaged data. It continues with rebuilt tables, but the disk may fail again. Check the disk with
    `smartctl -a`, then stop the node and run `ganglion db verify`. If that fails, [repair the node](recovery/damaged-data.md)
    with `ganglion recover`. Deleting `*.corrupt-*` from the data directory clears the alert.

- alert: GanglionClockSkew
  rules:
    - severity: warning
      for: 5m
      expr: abs(ganglion_clock_offset_seconds{job="ganglion"}) > 2
      summary: "The clock of {{ $labels.instance }} differs from the committee's by {{ $value | humanizeDuration }}"
  runbook: |
    The node's clock is over 2 s off. Epochs continue, but beyond five minutes it may fail to find peers. Check it with
    `timedatectl`, and turn on synchronisation with `sudo timedatectl set-ntp true`. If all nodes but one report this, check that
    one first.

- alert: GanglionAnchorLag
  rules:
    - severity: warning
      for: 15m
      expr: ganglion_anchor_lag_epochs{job="ganglion"} > 100 and $node increase(ganglion_anchor_epochs_total{job="ganglion"}[1h]) == 0
      summary: '{{ $labels.instance }} has {{ $value }} unanchored epochs and finalized no anchor for an hour'
  runbook: |
    Over 100 epochs await anchoring, which does not affect the subnet. `ganglion anchor status` shows whether the chain is
    unreachable, fees exceed `anchor_fee_cap` or the account is empty. If it says that anchoring is parked, which means stopped
    until you act, fix the cause and run `ganglion anchor retry`.

- alert: GanglionRegistryUnread
  rules:
    - severity: warning
      for: 30m
      expr: |-
        increase(ganglion_registry_reads_total{job="ganglion",result="failed"}[1h]) > 0
        unless $node increase(ganglion_registry_reads_total{job="ganglion",result="read"}[1h]) > 0
      summary: '{{ $labels.instance }} cannot read the registry chain'
  runbook: |
    The node cannot read the chain from which the subnet takes its participants. The last imported list stays in force, so stake
    and permits may become stale. `ganglion registry status` shows whether the `registry_rpc` node is down, serves another chain
    or has an outdated runtime.

- alert: GanglionRegistryDiffers
  rules:
    # A day is long enough for the warning to last until working hours.
    - severity: warning
      expr: increase(ganglion_registry_differs_total{job="ganglion"}[1d]) > 0
      summary: "{{ $labels.instance }} read a registry that differs from the subnet's snapshot of the same block"
  runbook: |
    The participants that this node read from subtensor differ from those that the subnet imported at the same block. Either its
    RPC node is wrong or validators with over 1/3 of stake reported false data. Query another RPC node with `ganglion registry
    show --height`, using the block from `ganglion registry status`. If it matches the subnet, change `registry_rpc`. Otherwise
    send both digests to the other operators.

- alert: GanglionNotEarning
  rules:
    - severity: warning
      for: 15m
      expr: |-
        (ganglion_role{job="ganglion",role!="observer"} == 1)
        and $node (
          increase(ganglion_own_paid_rao_total{job="ganglion"}[1h]) == 0
          and increase(ganglion_epochs_certified_total{job="ganglion"}[1h]) > 2
          and increase(ganglion_emission_rao_total{job="ganglion"}[1h]) > 0
          or increase(ganglion_own_paid_rao_total{job="ganglion"}[8h]) == 0
          and increase(ganglion_epochs_certified_total{job="ganglion"}[8h]) > 2
          and increase(ganglion_emission_rao_total{job="ganglion"}[8h]) > 0 and $epoch_length >= 600
        )
        unless $node (ganglion_payout_own_leading{job="ganglion"} == 0 and $node ganglion_role{job="ganglion",role="miner"} == 1)
        unless $node ganglion_current{job="ganglion"} == 0
      summary: '{{ $labels.instance }} ({{ $labels.role }}) earned nothing for an hour while the subnet paid rewards'
  runbook: |
    The participant earned nothing for an hour. On a miner, `ganglion status` and `ganglion rounds` name [the
    cause](guides/unpaid.md), and `ganglion dev --once -- COMMAND` compares its model with the subnet's own. Under the leader
    rule, the only miner that raises this alert is the leader.

    On a validator, run `ganglion epoch show EPOCH --explain` with the last epoch. Check its permit, the age of its weights and
    its validator trust, which is near 0 when its weights are far from the others'.

- alert: GanglionMarkingFactorLow
  rules:
    - severity: warning
      for: 5m
      expr: ganglion_own_marking_factor{job="ganglion"} < 1
      summary: 'Cross-marking multiplies the dividends of {{ $labels.instance }} by {{ $value | printf "%.3f" }}'
  runbook: |
    The validator and its delegators are losing dividends to cross-marking, and `ganglion status` says which measure is low. Low
    agreement means that its scores do not match the others', so compare the scorer's version, model and settings with theirs. Low
    coverage means that too few of its scores could be compared, so run `ganglion rounds`, and look for `not_marked`,
    `scorer_slow` and missing rounds. The measures are moving averages, so the factor recovers only gradually after a fix.

- alert: GanglionMarkingSuspended
  rules:
    - severity: warning
      for: 5m
      per_subnet: true
      expr: max by (job, subnet) ($in_subnet(ganglion_marking_suspended{job="ganglion"})) == 1
      summary: 'In subnet {{ printf "%.12s" $labels.subnet }}, cross-marking is suspended, so no factor is applied'
  runbook: |
    Validators with half of the active stake or more fail cross-marking completely. The ledger takes that to mean that the check
    does not work in this subnet, and penalises nobody, so copying weights pays again. `ganglion epoch show` shows which measure
    fails. Either the validators run different scorers, the task cannot be scored repeatably, or `least_agreement` is too high.
    Align the scorers, or revise the parameters with `ganglion subnet revise`.

- alert: GanglionScorerSlow
  rules:
    - severity: warning
      for: 15m
      expr: |-
        (sum without (cause) (increase(ganglion_round_problems_total{job="ganglion",cause="scorer_slow"}[1h])) >= 3)
        > 0.5 * increase(ganglion_epochs_certified_total{job="ganglion"}[1h])
      summary: 'The scorer of {{ $labels.instance }} runs out of time in most rounds'
  runbook: |
    In most rounds of the last hour, this validator left some tasks or most miners unscored, so its weights follow their work
    slowly. `ganglion rounds` shows the scorer's time for each miner. Give the scorer a faster machine, or have a longer
    `scoring_time` [proposed](guides/upgrade.md).

- alert: GanglionProbesSkipped
  rules:
    - severity: warning
      for: 15m
      expr: |-
        (sum without (result) (increase(ganglion_probes_total{job="ganglion",result="skipped"}[1h])) >= 3)
        > 0.5 * sum without (result) (increase(ganglion_probes_total{job="ganglion"}[1h]))
      summary: '{{ $labels.instance }} skips most of its {{ $labels.source }} probes'
  runbook: |
    Most of the validator's test calls (probes) give no result, so miners can cheat users unnoticed. Check the reference model.
    For source `audit`, also check that `audit_gateways` are reachable and share the validator's `audit_token_file`.

- alert: GanglionGatewayBusy
  rules:
    - severity: warning
      for: 10m
      expr: |-
        (sum without (route, result) (increase(ganglion_gateway_requests_total{job="ganglion",route!="models",result="busy"}[10m])) >= 5)
        > 0.1 * sum without (route, result) (increase(ganglion_gateway_requests_total{job="ganglion",route!="models",result=~"ok|failed|busy"}[10m]))
      summary: 'The gateway {{ $labels.instance }} has no capacity for more than 10% of calls'
  runbook: |
    Over 10% of calls find no free capacity. Limit the heaviest users (`ganglion api-key list`), raise `gateway_queue_time` for
    short bursts, or add miners.

- alert: GanglionGatewayFailing
  rules:
    - severity: warning
      for: 5m
      expr: |-
        (sum without (route, result) (increase(ganglion_gateway_requests_total{job="ganglion",route!="models",result="failed"}[10m])) >= 5)
        > 0.1 * sum without (route, result) (increase(ganglion_gateway_requests_total{job="ganglion",route!="models",result=~"ok|failed"}[10m]))
      summary: 'More than 10% of calls through the gateway {{ $labels.instance }} fail'
  runbook: |
    Over 10% of the gateway's calls fail, and `ganglion_gateway_miner_failures_total` gives the reasons. For `unreachable`, check
    `ganglion peers`. Otherwise check `ganglion metagraph`, and contact the miners' operators.
