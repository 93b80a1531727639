# The optional alerts. scripts/deploy/alert_rules.py describes this format, and generates the rules from it.
#
# A rule over a counter that moves once per epoch has a second window of 8 hours, for epochs of 10 minutes or more.
# Rules that compare nodes group them by the target's `subnet` label, or else by that of ganglion_subnet_info.
---
- alert: GanglionEpochStalled
  rules:
    - severity: critical
      expr: >-
        (ganglion_epoch_phase{job="ganglion",phase=~"lists|agreement"} == 1)
        and on (job, namespace, subnet, instance)
        (time() - ganglion_epoch_certified_timestamp_seconds{job="ganglion"}
        > 300 + 2 * ganglion_epoch_length_seconds{job="ganglion"}
        or min_over_time(ganglion_notice{job="ganglion",code="halted"}[5m]) == 1)
        unless on (job, namespace, subnet, instance) (ganglion_sync_epochs_left{job="ganglion"} > 0)
      for: 2m
      summary: >-
        {{ $labels.instance }} has certified no epoch for two epoch lengths plus five minutes
  runbook: |
    Epochs are not being certified. Compare `ganglion status` on two validators. If stake is missing, see
    [GanglionSubnetHalted](#ganglionsubnethalted). Otherwise check their connections and clocks with `ganglion doctor`.

- alert: GanglionEpochsMissed
  rules:
    - severity: warning
      expr: increase(ganglion_epochs_missed_total{job="ganglion"}[15m]) > 0
      summary: >-
        {{ $labels.instance }} missed epochs in the last 15 minutes
  runbook: |
    An epoch was certified more than two epoch lengths after its deadline. If one node reports this, check its peers, disk and
    CPU. If all do, see [GanglionStakeNearHalt](#ganglionstakenearhalt) and [GanglionRoundsHigh](#ganglionroundshigh).

- alert: GanglionStakeBelowQuorum
  rules:
    - severity: critical
      expr: ganglion_stake_online_ratio{job="ganglion"} <= 2 / 3
      for: 1m
      summary: >-
        {{ $labels.instance }} sees only {{ $value | humanizePercentage }} of stake online, too
        little to certify epochs. Missing:
        {{ range query (printf "ganglion_validator_missing_ratio{job=%q,namespace=%q,subnet=%q,instance=%q} > 0"
        $labels.job $labels.namespace $labels.subnet $labels.instance)
        | sortByLabel "uid" }}uid {{ .Labels.uid }} ({{ .Value | humanizePercentage }}) {{ end }}
  runbook: |
    At most 2/3 of stake is online, so nothing is certified. The alert names the missing uids, and `ganglion status` their
    hotkeys: contact their operators. If only one node reports this, check its connections. Only if the stake is gone for good,
    [continue without it](recovery/halt.md#5-if-they-cannot-return) with `ganglion subnet relaunch`.

- alert: GanglionValidatorMissing
  rules:
    - severity: warning
      expr: ganglion_validator_missing_ratio{job="ganglion"} > 0
      for: 15m
      summary: >-
        {{ $labels.instance }} does not hear from uid {{ $labels.uid }}, which has {{ $value |
        humanizePercentage }} of the stake
  runbook: |
    A validator has signed nothing for 15 minutes, which brings the subnet closer to a halt. `ganglion status` shows its hotkey:
    contact its operator. If only one node reports this, check that node's connections.

- alert: GanglionRoundsHigh
  rules:
    - severity: warning
      expr: >-
        (increase(ganglion_agreement_rounds_total{job="ganglion"}[8h]) and ganglion_epoch_length_seconds{job="ganglion"} >= 600
        or increase(ganglion_agreement_rounds_total{job="ganglion"}[15m]))
        > 1.5 * (increase(ganglion_epochs_certified_total{job="ganglion"}[8h]) and ganglion_epoch_length_seconds{job="ganglion"} >= 600
        or increase(ganglion_epochs_certified_total{job="ganglion"}[15m])) > 0
      for: 5m
      summary: >-
        {{ $labels.instance }} averages more than 1.5 agreement rounds per epoch
  runbook: |
    The validators need more than 1.5 voting rounds on average to agree on a block, where one is normal. Look at `ganglion epoch
    list`. If extra rounds come at regular intervals, one validator is down or slow when its turn to propose comes. If every epoch
    has them, the manifest's phases `propose` and `vote` are too short.

- alert: GanglionRoundStuck
  rules:
    - severity: critical
      expr: ganglion_agreement_round{job="ganglion"} >= 4
      for: 1m
      summary: >-
        {{ $labels.instance }} has reached agreement round {{ $value }} without a decision
  runbook: |
    Four voting rounds in a row failed. Over 1/3 of stake is offline, partitioned or disagreeing. Compare `ganglion status` across
    validators, as for [a halt](recovery/halt.md). If one exited with code 4, see [GanglionResultsDiffer](#ganglionresultsdiffer).

- alert: GanglionCertifySlow
  rules:
    - severity: warning
      expr: >-
        histogram_quantile(0.95, sum by (job, namespace, subnet, instance, le)
        (rate(ganglion_epoch_certify_seconds_bucket{job="ganglion"}[8h]) and ignoring (le) ganglion_epoch_length_seconds{job="ganglion"} >= 600
        or rate(ganglion_epoch_certify_seconds_bucket{job="ganglion"}[15m]))) > 2
      for: 10m
      summary: >-
        {{ $labels.instance }} certifies epochs {{ $value | humanizeDuration }} (p95) after the
        deadline
  runbook: |
    At least one epoch in twenty takes over 2 s from its deadline to its certificate. Check
    [GanglionStoreSlow](#ganglionstoreslow), [GanglionExecuteSlow](#ganglionexecuteslow) and
    [GanglionRoundsHigh](#ganglionroundshigh). If none is firing, compare round-trip times between validators.

- alert: GanglionNothingPaid
  rules:
    - severity: warning
      expr: >-
        (increase(ganglion_emission_rao_total{job="ganglion"}[30m]) == 0
        and increase(ganglion_epochs_certified_total{job="ganglion"}[30m]) > 2
        or increase(ganglion_emission_rao_total{job="ganglion"}[8h]) == 0
        and increase(ganglion_epochs_certified_total{job="ganglion"}[8h]) > 2 and ganglion_epoch_length_seconds{job="ganglion"} >= 600)
        unless on (job, namespace, subnet, instance) (ganglion_current{job="ganglion"} == 0)
      for: 5m
      summary: >-
        {{ $labels.instance }} certifies epochs that pay no rewards
  runbook: |
    Epochs pay no rewards. Usually no active validator has set weights: check `ganglion epoch show` and `ganglion weights`. Remove
    this rule if `emission = 0`.

- alert: GanglionNoMiners
  rules:
    - severity: warning
      expr: >-
        ganglion_participants{job="ganglion",role="miner"} == 0
        unless on (job, namespace, subnet, instance) (ganglion_current{job="ganglion"} == 0)
      for: 15m
      summary: >-
        The subnet of {{ $labels.instance }} has no miners
  runbook: |
    The subnet has no miners. Check the registration cost with `ganglion register --dry-run`, and whether miners deregistered or
    were replaced.

- alert: GanglionRoundsVoid
  rules:
    - severity: warning
      expr: >-
        increase(ganglion_rounds_void_total{job="ganglion"}[30m]) >= 3
        or increase(ganglion_rounds_void_total{job="ganglion"}[8h]) >= 3 and ganglion_epoch_length_seconds{job="ganglion"} >= 600
      summary: >-
        {{ $labels.instance }} had void scoring rounds, in which no score changed
  runbook: |
    The validator's recent scoring rounds were discarded (void), so they changed no scores. `ganglion rounds` shows whether the
    miners or the scorer failed, or the node lagged. If one validator reports this, check its connectivity, disk and load. If all
    do, miners are down or missing `commit_deadline`.

- alert: GanglionResultsDiffer
  rules:
    - severity: critical
      expr: >-
        increase(ganglion_root_disagreements_total{job="ganglion",by=~"proposed|certified"}[15m]) > 0
      summary: >-
        {{ $labels.instance }} computed a result that differs from a {{ $labels.by }} cut
  runbook: |
    The node executed a cut (block), and got another result than the cut states. Compare the nodes' versions first. If all nodes
    reject one proposer, that validator is faulty. A node that disagrees with a certified cut exits with code 4, and a restart
    does not help. Keep its data directory, and run `ganglion epoch replay EPOCH --dir DIR`. If all roots are equal, `ganglion
    recover` rebuilds its damaged tables. Otherwise [report the bug](recovery/different-results.md#exit-code-4), with the output
    of `ganglion epoch diff`.

- alert: GanglionAnchorParked
  rules:
    - severity: warning
      expr: >-
        ganglion_anchor_parked{job="ganglion"} == 1 or ganglion_anchor_held{job="ganglion"} == 1
      for: 5m
      summary: >-
        Anchoring on {{ $labels.instance }} needs operator action
  runbook: |
    Anchoring needs attention. Run `ganglion anchor status`. If anchoring is parked, it has stopped until you act: fix the
    reported cause, and run `ganglion anchor retry`. If it is held, it waits for funds or lower fees: fund the account or raise
    `anchor_fee_cap`.

- alert: GanglionRegistryDiffers
  rules:
    - severity: critical
      expr: >-
        increase(ganglion_registry_differs_total{job="ganglion"}[2h]) > 0
      summary: >-
        {{ $labels.instance }} read a registry that differs from the subnet's snapshot of the
        same block
  runbook: |
    The participants that this node read from subtensor differ from those that the subnet imported at the same block. Either its
    RPC node is wrong or validators with over 1/3 of stake reported false data. Query another RPC node with `ganglion registry
    show --height`, using the block from `ganglion registry status`. If it matches the subnet, change `registry_rpc`. Otherwise
    send both digests to the other operators.

- alert: GanglionRegistryUnread
  rules:
    - severity: warning
      expr: >-
        increase(ganglion_registry_reads_total{job="ganglion",result="failed"}[1h]) > 0
        unless on (job, namespace, subnet, instance)
        increase(ganglion_registry_reads_total{job="ganglion",result="read"}[1h]) > 0
      for: 30m
      summary: >-
        {{ $labels.instance }} cannot read the registry chain
  runbook: |
    The node cannot read the chain from which the subnet takes its participants. The last imported list stays in force, so stake
    and permits may become stale. `ganglion registry status` shows whether the `registry_rpc` node is down, serves another chain
    or has an outdated runtime.

- alert: GanglionGone
  rules:
    - severity: critical
      # The last line excludes a target whose only change is a new `subnet` label.
      expr: >-
        group by (job, namespace, subnet, instance) (max_over_time(up{job="ganglion"}[1h]))
        unless on (job, namespace, subnet, instance) up{job="ganglion"}
        unless group by (job, namespace, instance) (up{job="ganglion"})
      for: 2m
      summary: >-
        {{ $labels.instance }} has disappeared from service discovery
  runbook: |
    A node left service discovery. If you removed it deliberately, the alert clears after an hour. Otherwise see
    [GanglionDown](#gangliondown).

- alert: GanglionRestarting
  rules:
    - severity: warning
      expr: resets(ganglion_process_uptime_seconds{job="ganglion"}[30m]) >= 3
      summary: >-
        {{ $labels.instance }} restarted {{ $value }} times in 30 minutes
  runbook: |
    A node keeps restarting. Read the last log lines before each restart, and check the kernel log for out-of-memory kills and
    disk errors. Worker crashes do not restart the node.

- alert: GanglionBehind
  rules:
    - severity: warning
      # Second half: while some node's subnet is unknown, a node without a recent epoch is compared with all nodes.
      expr: >-
        max by (subnet) (
          ganglion_epoch_certified{job="ganglion",subnet!=""} or ganglion_epoch_certified{job="ganglion",subnet=""}
          * on (namespace, instance) group_left (subnet) topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion"})
        ) - on (subnet) group_right () (
          ganglion_epoch_certified{job="ganglion",subnet!=""} or ganglion_epoch_certified{job="ganglion",subnet=""}
          * on (namespace, instance) group_left (subnet) topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion"})
        ) > 3
        or on (namespace, instance) (
          scalar(max(ganglion_epoch_certified{job="ganglion"})) - ganglion_epoch_certified{job="ganglion"} > 3
          and on () (ganglion_epoch_certified{job="ganglion",subnet=""} unless on (namespace, instance) ganglion_subnet_info{job="ganglion"})
          unless timestamp(ganglion_epoch_certified{job="ganglion"}) - ganglion_epoch_certified_timestamp_seconds{job="ganglion"}
          < 3 * ganglion_epoch_length_seconds{job="ganglion"}
        )
      for: 5m
      summary: >-
        {{ $labels.instance }} is {{ $value }} epochs behind the other nodes
  runbook: |
    A node lags by over three epochs. It normally catches up; `ganglion status` shows the rate. Otherwise see
    [GanglionSyncStuck](#ganglionsyncstuck).

- alert: GanglionSyncStuck
  rules:
    - severity: critical
      expr: >-
        ganglion_sync_epochs_left{job="ganglion"} > 0
        and on (job, namespace, subnet, instance) increase(ganglion_sync_epochs_total{job="ganglion"}[10m]) == 0
      for: 5m
      summary: >-
        {{ $labels.instance }} has {{ $value }} epochs to sync and is making no progress
  runbook: |
    Syncing has stopped. `ganglion status` shows whether peers have pruned the next epoch or are not responding. If they have
    pruned it, the node [continues from a snapshot](recovery/absence.md), or a notice says why it cannot.

- alert: GanglionPeersNone
  rules:
    - severity: critical
      expr: >-
        ganglion_p2p_peers_connected{job="ganglion"} == 0
        unless on (job, namespace, subnet, instance) (ganglion_notice{job="ganglion",code="other_subnet"} == 1)
      for: 2m
      summary: >-
        {{ $labels.instance }} has no peers
  runbook: |
    A node has no peers. Check that its bootnodes are reachable and that `listen` is not on loopback. `ganglion status` also
    reports a bootnode address with a wrong peer id, and [GanglionOtherSubnet](#ganglionothersubnet) a wrong manifest.

- alert: GanglionPeersLow
  rules:
    - severity: warning
      expr: ganglion_p2p_peers_connected{job="ganglion"} < 3
      for: 10m
      summary: >-
        {{ $labels.instance }} has only {{ $value }} peers
  runbook: |
    A node has under three peers. Others may be unable to dial it. [Open TCP port 7800](operating/network.md#behind-nat), set
    `external`, and check `ganglion_p2p_connections_total` for failures. Lower the threshold for very small subnets.

- alert: GanglionUnreachable
  rules:
    - severity: warning
      expr: >-
        ganglion_p2p_reach{job="ganglion",state="behind_nat"} == 1
        and on (job, namespace, subnet, instance) ganglion_p2p_relay_slots{job="ganglion"} == 0
      for: 15m
      summary: >-
        {{ $labels.instance }} accepts no inbound connections, directly or through a relay
  runbook: |
    A node behind NAT has no relay. Forward TCP port 7800 and set `external`, or make sure that a public node has `relay` enabled
    and free slots.

- alert: GanglionVersionsDiffer
  rules:
    - severity: info
      # Second half: a node whose subnet is unknown may be the one that an upgrade missed.
      expr: >-
        count by (subnet) (count by (subnet, version) (
          ganglion_build_info{job="ganglion",subnet!=""} or ganglion_build_info{job="ganglion",subnet=""}
          * on (namespace, instance) group_left (subnet) topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion"})
        )) > 1
        or count(count by (version) (ganglion_build_info{job="ganglion"})) > 1
        and on () (ganglion_build_info{job="ganglion",subnet=""} unless on (namespace, instance) ganglion_subnet_info{job="ganglion"})
      for: 1h
      summary: >-
        Nodes{{ with $labels.subnet }} in subnet {{ . }}{{ end }} run {{ $value }} different versions
  runbook: |
    Nodes run different versions. This is expected during an upgrade. Afterwards, find the outdated node with `ganglion status`.

- alert: GanglionHttpErrors
  rules:
    - severity: warning
      expr: >-
        sum by (job, namespace, subnet, instance, route)
        (rate(ganglion_http_requests_total{job="ganglion",status=~"5..",route!="/readyz"}[10m])) > 0.1
      for: 5m
      summary: >-
        {{ $labels.instance }} returns server errors on {{ $labels.route }}
  runbook: |
    The API returns server errors. Status 500 means unreadable data: stop the node, run `ganglion db verify`, and
    [repair](recovery/damaged-data.md) what it finds with `ganglion recover`. Statuses 503 and 504 mean overload: add a cache or
    another observer.

- alert: GanglionSigningStopped
  rules:
    - severity: critical
      expr: >-
        (ganglion_signing{job="ganglion"} == 0)
        and on (job, namespace, subnet, instance) (ganglion_role{job="ganglion",role="validator"} == 1)
        and on (job, namespace, subnet, instance) (ganglion_own_stake_rao{job="ganglion"} > 0)
      for: 10m
      summary: >-
        {{ $labels.instance }} is a staked validator but is not signing
  runbook: |
    A staked validator is not signing. The line `signing` of `ganglion status` gives [the reason](recovery/signing.md). Most
    reasons clear by themselves within a few epochs. If the disk rejects writes, free some space. If the node is not in the
    committee, it awaits admission, or its stake is too low for a permit or has only just arrived: check `ganglion seats`.

- alert: GanglionWeightsOld
  rules:
    - severity: warning
      expr: >-
        ganglion_own_weight_age_epochs{job="ganglion"} > 0.5 * ganglion_activity_cutoff_epochs{job="ganglion"}
        unless on (job, namespace, subnet, instance) (ganglion_current{job="ganglion"} == 0)
      for: 5m
      summary: >-
        The weights of {{ $labels.instance }} are {{ $value }} epochs old, more than half the
        activity cutoff
  runbook: |
    A validator has set no weights for some time, and stops earning once that time reaches `activity_cutoff` epochs. Check whether
    scoring fails ([GanglionWorkerFailing](#ganglionworkerfailing), [GanglionRoundsVoid](#ganglionroundsvoid)) or its weights are
    not being applied (`ganglion_reveals_total`, `ganglion weights`).

- alert: GanglionOtherSubnet
  rules:
    - severity: critical
      expr: ganglion_notice{job="ganglion",code="other_subnet"} == 1
      for: 1m
      summary: >-
        {{ $labels.instance }} runs another subnet than its bootnode or peers
  runbook: |
    A bootnode or peer runs another subnet or protocol version. `ganglion status` names both ids. If this node's manifest is the
    wrong one, set up a new node with `ganglion join`. Otherwise correct `bootnodes`.

- alert: GanglionUnseated
  rules:
    - severity: critical
      expr: ganglion_notice{job="ganglion",code="unseated"} == 1
      for: 1m
      summary: >-
        {{ $labels.instance }} has lost its seat in the committee
  runbook: |
    A validator lost its seat because its heartbeats did not arrive. A running, synced node regains the seat by itself. If the
    alert lasts, check its peers and whether it signs with `ganglion status`.

- alert: GanglionNeedsCheckpoint
  rules:
    - severity: critical
      expr: ganglion_notice{job="ganglion",code=~"needs_checkpoint|conflicting_history"} == 1
      for: 5m
      summary: >-
        {{ $labels.instance }} needs a fresh invitation to catch up
  runbook: |
    The node cannot skip the epochs that its peers have pruned, or cannot tell which history to follow. `ganglion status` gives
    the cause. Stop the node, and [give it a checkpoint](recovery/absence.md#give-the-node-a-checkpoint) by running `ganglion
    join` with a fresh invitation from an operator whom you trust.

- alert: GanglionSuccessor
  rules:
    - severity: critical
      expr: ganglion_notice{job="ganglion",code="successor"} == 1
      summary: >-
        The subnet of {{ $labels.instance }} has a successor
  runbook: |
    A bootnode or validator has moved to a relaunched subnet, and this node earns nothing until it follows. Confirm the id in
    `ganglion status` with operators whom you trust, then [move your node](recovery/relaunch.md#move-every-other-node) with the
    command that it shows.

- alert: GanglionPackageFailed
  rules:
    - severity: critical
      expr: ganglion_notice{job="ganglion",code="package_failed"} == 1
      for: 2m
      summary: >-
        {{ $labels.instance }} cannot prepare the subnet's package
  runbook: |
    The subnet's package cannot be fetched, unpacked or installed, so the node cannot run that version of the task. `ganglion
    status` gives the cause. Check disk space and access to the package index.

    On a validator, it can also mean that a decided revision failed its [test round](guides/upgrade.md#test-rounds). That revision
    still takes effect. Repeat the test with `ganglion review --try NUMBER`, and if the fault is the upgrade's, vote to cancel it
    with `ganglion review --undo NUMBER`.

- alert: GanglionScoredZero
  rules:
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="scored_zero"} == 1
      for: 5m
      summary: >-
        Validators give {{ $labels.instance }} a score of 0
  runbook: |
    Validators score a miner 0, and `ganglion rounds` shows [their reasons](guides/unpaid.md). After an upgrade, check that the
    miner uses the current answer format. `ganglion dev --once -- COMMAND` scores its model on this subnet's tasks.

- alert: GanglionAdmissionWanted
  rules:
    - severity: warning
      expr: >-
        count_values without () ("newest", ganglion_vote_newest{job="ganglion"}
        and ganglion_notice{job="ganglion",code="admission_wanted"} == 1)
      summary: >-
        A new validator awaits admission by {{ $labels.instance }}
  runbook: |
    A new validator asks to be admitted. `ganglion review` lists the candidates, and `ganglion review --admit UID`
    [admits](guides/admit.md) one whose operator you know. Anybody can apply, so otherwise silence the alert with its label
    `newest`.

- alert: GanglionBootnodeUnreachable
  rules:
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="bootnode_unreachable"} == 1
      for: 10m
      summary: >-
        {{ $labels.instance }} cannot reach a bootnode
  runbook: |
    The node cannot dial one of its bootnodes. `ganglion status` names the address and the cause. Check the network and the name
    servers. If the bootnode is gone for good, replace it in `bootnodes`.

- alert: GanglionValidatorsNotScoring
  rules:
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="not_scoring"} == 1
      for: 10m
      summary: >-
        {{ $labels.instance }} sees validators that do not score
  runbook: |
    Some validators vote but do not score. `ganglion status` names them. On their nodes, `ganglion rounds` shows the cause, such
    as missing consent or too few cores.

- alert: GanglionSubmissionsReloading
  rules:
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="reloading"} == 1
      for: 10m
      summary: >-
        {{ $labels.instance }} lacks the memory to keep submissions loaded
  runbook: |
    This validator lacks the memory to keep all submissions loaded. `ganglion status` shows how much is needed. Until the machine,
    service or container has it, all submissions load in every round and may slow the trials.

- alert: GanglionStakeConcentrated
  rules:
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="stake_concentrated"} == 1
      for: 10m
      summary: >-
        {{ $labels.instance }} sees a validator with over 30 % of the stake
  runbook: |
    One of four or more validators has over 30% of the committee's stake. With a third, its absence halts the subnet. `ganglion
    status` names it and its delegated part. Add stake to the others, or ask delegators to move.

- alert: GanglionDataDamaged
  rules:
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="damaged"} == 1
      for: 10m
      summary: >-
        {{ $labels.instance }} has found damage in its history
  runbook: |
    The background check found damage in the node's history, and `ganglion status` names the file. Stop the node, [run `ganglion
    recover`](recovery/damaged-data.md#repair-the-node), and start it again soon, while its peers still have what was lost. Keep
    your earlier backups, and [check the disk](recovery/disk-errors.md#failing-disk).

- alert: GanglionStateLarge
  rules:
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="state_large"} == 1
      for: 10m
      summary: >-
        {{ $labels.instance }} holds a ledger that is outgrowing its snapshot
  runbook: |
    The ledger has grown to 64 MiB or more, and `ganglion status` shows its size. At 256 MiB, snapshots and pruning stop. Only an
    older subnet's ledger grows like this: [raise its rules](OLDER-SUBNETS.md#raise-the-rules) with `ganglion subnet revise
    rules=5`.

- alert: GanglionRevisionPending
  rules:
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="revision_pending"} == 1
      summary: >-
        An approved revision will change the rules of the subnet of {{ $labels.instance }}
  runbook: |
    A revision of the parameters or task params is approved, or a rollback of an upgrade is decided. `ganglion status` shows what
    changes and when. Check that your node and worker suit the new values. The alert ends when the revision takes effect.

- alert: GanglionUpgradePending
  rules:
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="upgrade_pending"} == 1
      summary: >-
        An approved upgrade will change the package of the subnet of {{ $labels.instance }}
  runbook: |
    An upgrade of the subnet's package, or a rollback to the former one, is decided. `ganglion package show` gives its digest and
    first epoch. Miners with their own code must adapt it by then. The alert ends when the upgrade takes effect.

- alert: GanglionPrizeMismatch
  rules:
    - severity: critical
      expr: ganglion_notice{job="ganglion",code="prize_mismatch"} == 1
      for: 1m
      summary: >-
        {{ $labels.instance }} sees a prize pay what its book does not explain
  runbook: |
    A prize has paid more, or to other accounts, than this referee's own record of the miners' earnings (its book) allows, so a
    quorum of referees may be lying. `ganglion status` names the prize and the amount. Compare with the other referees, and tell
    the sponsor. `ganglion prize show ADDRESS` gives the terms. Only if they allow an early stop can the sponsor [limit the
    loss](guides/sponsor.md#stop-a-prize) with `ganglion prize stop ADDRESS`.

- alert: GanglionPrizeLate
  rules:
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="prize_late"} == 1
      for: 5m
      summary: >-
        {{ $labels.instance }} sees a prize that is late in paying
  runbook: |
    A prize's payment is overdue by more than half of the time between payments. With hourly payments, it is over 30 minutes late.
    Check that enough referees for a quorum are running and have coins for gas, and that the token's issuer has not frozen it.
    `ganglion prize show` lists the referees.

- alert: GanglionPrizeGasLow
  rules:
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="prize_gas_low"} == 1
      for: 5m
      summary: >-
        The referee of {{ $labels.instance }} is short of gas
  runbook: |
    A referee's balance or budget does not cover its next reports. Send coins to the account that `ganglion status` names, or
    raise the budget with `ganglion prize accept ADDRESS --budget COINS`.

- alert: GanglionPrizeFrozen
  rules:
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="prize_frozen"} == 1
      for: 5m
      summary: >-
        {{ $labels.instance }} sees a prize that waits for frozen trials
  runbook: |
    Part of a prize cannot be paid until some trials end, and those trials have stopped advancing. If that lasts until the prize
    closes, the sponsor gets that part back. A trial advances only while validators with over half of the stake score it, so run
    `ganglion rounds` on the validators to see why they do not.

- alert: GanglionPrizeStalled
  rules:
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="prize_stalled"} == 1
      for: 5m
      summary: >-
        The referee of {{ $labels.instance }} cannot go on
  runbook: |
    A referee cannot read its files, the chain or the earnings of a payment period, or cannot send transactions. It may then fail
    to report, and to notice false payments. `ganglion status` gives the cause. `ganglion prize referee --rpc URL` changes the
    chain's node.

- alert: GanglionStoreSuspended
  rules:
    - severity: critical
      expr: ganglion_store_suspended{job="ganglion"} == 1
      for: 1m
      summary: >-
        {{ $labels.instance }} cannot write to its disk and has stopped signing
  runbook: |
    The disk rejects writes, so signing has stopped. [Free some space](recovery/disk-errors.md#full-or-read-only-disk) or remount
    the disk writable; `/readyz` gives the reason. The node resumes within seconds.

- alert: GanglionStoreSlow
  rules:
    - severity: warning
      expr: >-
        histogram_quantile(0.95, sum by (job, namespace, subnet, instance, le)
        (rate(ganglion_store_sync_seconds_bucket{job="ganglion"}[8h]) and ignoring (le) ganglion_epoch_length_seconds{job="ganglion"} >= 600
        or rate(ganglion_store_sync_seconds_bucket{job="ganglion"}[15m]))) > 0.25
      for: 10m
      summary: >-
        Disk syncs on {{ $labels.instance }} take {{ $value | humanizeDuration }} (p95)
  runbook: |
    At least one disk sync in twenty takes over 0.25 s, and every vote has to wait for one. Use a local SSD, and check for
    competing writers or a failing disk.

- alert: GanglionExecuteSlow
  rules:
    - severity: warning
      expr: >-
        histogram_quantile(0.95, sum by (job, namespace, subnet, instance, le)
        (rate(ganglion_execute_seconds_bucket{job="ganglion"}[8h]) and ignoring (le) ganglion_epoch_length_seconds{job="ganglion"} >= 600
        or rate(ganglion_execute_seconds_bucket{job="ganglion"}[15m]))) > 1
      for: 10m
      summary: >-
        Executing a cut on {{ $labels.instance }} takes {{ $value | humanizeDuration }} (p95)
  runbook: |
    At least one cut (block) in twenty takes over 1 s to execute. The CPU is busy, throttled by a container limit, or too slow for
    a subnet of this size.

- alert: GanglionOverloaded
  rules:
    - severity: critical
      expr: increase(ganglion_driver_mail_lost_total{job="ganglion"}[10m]) > 0
      summary: >-
        {{ $labels.instance }} is overloaded and drops internal events
  runbook: |
    The node drops internal events. Give it more CPU or move other work away. It fetches lost data again, but misses votes
    meanwhile.

- alert: GanglionMemoryHigh
  rules:
    - severity: warning
      expr: ganglion_process_resident_memory_bytes{job="ganglion"} > 512 * 1024 * 1024
      for: 10m
      summary: >-
        {{ $labels.instance }} uses {{ $value | humanize1024 }}B of memory
  runbook: |
    The node itself uses over 512 MiB, which is far more than [usual](MEASUREMENTS.md#sizing) for a small subnet. If it keeps
    growing, save the graph and restart the node.

- alert: GanglionFilesHigh
  rules:
    - severity: warning
      # Older releases do not report their limit; for them the threshold is 900.
      expr: >-
        ganglion_process_open_fds{job="ganglion"}
        > 0.9 * (ganglion_process_max_fds{job="ganglion"} or 0 * ganglion_process_open_fds{job="ganglion"} + 1000)
      for: 5m
      summary: >-
        {{ $labels.instance }} has {{ $value }} open file descriptors
  runbook: |
    Over 90% of the open-file limit is in use. The usual limit is 1024; the supplied unit allows 16384. Raise the limit or lower
    `max_connections`.

- alert: GanglionDiskLow
  rules:
    - severity: critical
      expr: ganglion_store_free_bytes{job="ganglion"} < 1024 * 1024 * 1024
      for: 5m
      summary: >-
        {{ $labels.instance }} has {{ $value | humanize1024 }}B of disk space left
  runbook: |
    Under 1 GiB is free. A node with a full disk cannot sign. Check usage with `ganglion db info`, then free space or grow the
    volume. No restart is needed.

- alert: GanglionStoreDamaged
  rules:
    - severity: critical
      expr: ganglion_store_set_aside{job="ganglion"} > 0
      summary: >-
        {{ $labels.instance }} has quarantined {{ $value }} damaged parts of its data
  runbook: |
    The node quarantined damaged data. It continues with rebuilt tables, but the disk may fail again. Check the disk with
    `smartctl -a`, then stop the node and run `ganglion db verify`. If that fails, [repair the node](recovery/damaged-data.md)
    with `ganglion recover`. Deleting `*.corrupt-*` from the data directory clears the alert.

- alert: GanglionRuntimeBusy
  rules:
    - severity: warning
      expr: >-
        rate(ganglion_runtime_busy_seconds_total{job="ganglion"}[5m]) > 0.9 * ganglion_runtime_workers{job="ganglion"}
      for: 10m
      summary: >-
        The network and HTTP threads of {{ $labels.instance }} are saturated
  runbook: |
    Network and HTTP threads are saturated. Check `ganglion_http_requests_total` and `ganglion_libp2p_bandwidth_bytes_total` for
    the source of the load, or add CPUs.

- alert: GanglionMarkingHeadroomLow
  rules:
    - severity: warning
      expr: ganglion_own_marking_headroom{job="ganglion"} < 0.5
      for: 5m
      summary: >-
        The cross-marking headroom of {{ $labels.instance }} is {{ $value | printf "%.2f" }}; at
        0 its factor starts to fall
  runbook: |
    A validator is over halfway from the median validator's results in cross-marking to the point where it would lose dividends.
    It loses them only once its warm-up is over, and if `enforce` is true. `ganglion status` says which measure is low: agreement,
    which is how well its scores match the others', or coverage, which is how many of them could be compared. For agreement,
    compare the scorer's version, model and settings with the other validators'. For coverage, run `ganglion rounds` and look for
    `not_marked`, `scorer_slow` and missing rounds.

- alert: GanglionMarkingSuspended
  rules:
    - severity: warning
      expr: >-
        max by (job, subnet) (
          ganglion_marking_suspended{job="ganglion",subnet=""}
          * on (namespace, instance) group_left (subnet) topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion"})
          or on (namespace, instance) ganglion_marking_suspended{job="ganglion"}
        ) == 1
      for: 5m
      summary: >-
        Cross-marking is suspended{{ with $labels.subnet }} in subnet {{ . }}{{ end }}, so no factor is applied
  runbook: |
    Validators with half of the active stake or more fail cross-marking completely. The ledger takes that to mean that the check
    does not work in this subnet, and penalises nobody, so copying weights pays again. `ganglion epoch show` shows which measure
    fails. Either the validators run different scorers, the task cannot be scored repeatably, or `least_agreement` is too high.
    Align the scorers, or revise the parameters with `ganglion subnet revise`.

- alert: GanglionContestStalled
  rules:
    - severity: warning
      expr: >-
        min by (job, subnet) (
          (
            increase(ganglion_payout_uncounted_epochs_total{job="ganglion",subnet=""}[30m])
            / (increase(ganglion_epochs_certified_total{job="ganglion"}[30m]) > 2)
            or increase(ganglion_payout_uncounted_epochs_total{job="ganglion",subnet=""}[8h])
            / (increase(ganglion_epochs_certified_total{job="ganglion"}[8h]) > 2) and ganglion_epoch_length_seconds{job="ganglion"} >= 600
          ) * on (namespace, instance) group_left (subnet) topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion"})
          or on (namespace, instance) (
            increase(ganglion_payout_uncounted_epochs_total{job="ganglion"}[30m])
            / (increase(ganglion_epochs_certified_total{job="ganglion"}[30m]) > 2)
            or increase(ganglion_payout_uncounted_epochs_total{job="ganglion"}[8h])
            / (increase(ganglion_epochs_certified_total{job="ganglion"}[8h]) > 2) and ganglion_epoch_length_seconds{job="ganglion"} >= 600
          )
        ) > 0.5
        unless on (subnet) (
          ganglion_payout_queue_length{job="ganglion",subnet=""}
          * on (namespace, instance) group_left (subnet) topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion"})
          or on (namespace, instance) ganglion_payout_queue_length{job="ganglion"}
        ) == 0
      for: 10m
      summary: >-
        Most epochs{{ with $labels.subnet }} in subnet {{ . }}{{ end }} do not count, so challengers hardly advance
  runbook: |
    In most epochs, validators with half of the stake or more publish no new scores, so no challenger makes progress against the
    leader. Run `ganglion rounds` on the validators to see why their rounds are void.

- alert: GanglionWorkerRestarts
  rules:
    - severity: warning
      expr: increase(ganglion_worker_restarts_total{job="ganglion"}[30m]) >= 3
      summary: >-
        The worker of {{ $labels.instance }} restarted {{ $value }} times in 30 minutes
  runbook: |
    The worker keeps restarting, and the node cannot answer or score tasks meanwhile. `ganglion status` and the node's log quote
    its last error. Test a miner's model with `ganglion dev --once -- COMMAND`, and the subnet's scorer with `ganglion dev --once
    --node NAME`.

- alert: GanglionGatewayBusy
  rules:
    - severity: warning
      expr: >-
        (sum by (job, namespace, subnet, instance)
        (increase(ganglion_gateway_requests_total{job="ganglion",route!="models",result="busy"}[10m])) >= 5)
        > 0.1 * sum by (job, namespace, subnet, instance)
        (increase(ganglion_gateway_requests_total{job="ganglion",route!="models",result=~"ok|failed|busy"}[10m]))
      for: 10m
      summary: >-
        The gateway {{ $labels.instance }} has no capacity for more than 10% of calls
  runbook: |
    Over 10% of calls find no free capacity. Limit the heaviest users (`ganglion api-key list`), raise `gateway_queue_time` for
    short bursts, or add miners.

- alert: GanglionMinerCallsFailing
  rules:
    - severity: warning
      expr: >-
        (sum by (job, namespace, subnet, instance) (increase(ganglion_miner_calls_total{job="ganglion",result="failed"}[10m])) >= 5)
        > 0.2 * sum by (job, namespace, subnet, instance) (increase(ganglion_miner_calls_total{job="ganglion",result=~"ok|failed"}[10m]))
      for: 5m
      summary: >-
        More than 20% of calls to the miner {{ $labels.instance }} fail
  runbook: |
    Over 20% of this miner's calls fail, which risks its score. Check the model server's log and memory, and lower
    `worker_concurrency` if it is overloaded.

- alert: GanglionProbesSkipped
  rules:
    - severity: warning
      expr: >-
        (sum by (job, namespace, subnet, instance, source) (increase(ganglion_probes_total{job="ganglion",result="skipped"}[1h])) >= 3)
        > 0.5 * sum by (job, namespace, subnet, instance, source) (increase(ganglion_probes_total{job="ganglion"}[1h]))
      for: 15m
      summary: >-
        {{ $labels.instance }} skips most of its {{ $labels.source }} probes
  runbook: |
    Most of the validator's test calls (probes) give no result, so miners can cheat users unnoticed. Check the reference model.
    For source `audit`, also check that `audit_gateways` are reachable and share the validator's `audit_token_file`.

- alert: GanglionGossipUndelivered
  rules:
    - severity: warning
      expr: >-
        sum by (job, namespace, subnet, instance)
        (increase(ganglion_p2p_gossip_published_total{job="ganglion",result=~"no_peers|queues_full|failed"}[10m])) > 3
      for: 5m
      summary: >-
        {{ $labels.instance }} failed to publish {{ $value }} gossip messages
  runbook: |
    Publishing gossip fails. In `ganglion_p2p_gossip_published_total`, `no_peers` means no subscribers and `queues_full` means
    insufficient bandwidth. Occasional failures are harmless, because peers request what they lack.

- alert: GanglionGossipRejected
  rules:
    - severity: warning
      expr: >-
        sum by (job, namespace, subnet, instance) (increase(ganglion_p2p_gossip_messages_total{job="ganglion",verdict=~"reject|flood"}[10m])) > 20
      for: 5m
      summary: >-
        {{ $labels.instance }} received {{ $value }} invalid or flooding gossip messages
  runbook: |
    Peers send invalid or excessive gossip. The node bans the senders, so no action is needed while epochs are being certified.

- alert: GanglionPeersBanned
  rules:
    - severity: info
      expr: increase(ganglion_p2p_bans_total{job="ganglion"}[15m]) >= 3
      summary: >-
        {{ $labels.instance }} banned {{ $value }} peers in 15 minutes
  runbook: |
    Several peers were banned. Suspect an attack or an incompatible release. Find the addresses in the log, and block them at the
    firewall if they return.

- alert: GanglionEventsDropped
  rules:
    - severity: warning
      expr: increase(ganglion_p2p_events_dropped_total{job="ganglion"}[10m]) > 0
      summary: >-
        {{ $labels.instance }} drops network events because it cannot keep up with its peers
  runbook: |
    The node drops network events. It cannot keep up with its peers' traffic. Give it more CPU or lower `max_connections`.

- alert: GanglionRequestsFailing
  rules:
    - severity: warning
      expr: >-
        sum by (job, namespace, subnet, instance) (rate(ganglion_p2p_requests_total{job="ganglion",result!="answered"}[15m]))
        > 0.5 * sum by (job, namespace, subnet, instance) (rate(ganglion_p2p_requests_total{job="ganglion"}[15m]))
      for: 10m
      summary: >-
        More than half of the requests from {{ $labels.instance }} to its peers fail
  runbook: |
    Most requests to peers fail. In `ganglion_p2p_requests_total`, `unreachable` and `timed_out` suggest a local network problem;
    `refused` and `busy` suggest overloaded peers.

- alert: GanglionMeshThin
  rules:
    - severity: warning
      expr: >-
        (ganglion_p2p_mesh_peers{job="ganglion"} < 2)
        unless (ganglion_p2p_mesh_peers{job="ganglion",topic=~"outputs|weights|agreement"}
        and on (job, namespace, subnet, instance) (ganglion_role{job="ganglion",role="miner"} == 1))
        and on (job, namespace, subnet, instance) (ganglion_p2p_peers_connected{job="ganglion"} >= 4)
      for: 10m
      summary: >-
        {{ $labels.instance }} has only {{ $value }} peers in the gossip mesh of
        {{ $labels.topic }}
  runbook: |
    The node exchanges one kind of gossip message with fewer than two peers, so those messages arrive late. Peers may score this
    node poorly or run another version: see [GanglionPeerScores](#ganglionpeerscores) and
    [GanglionVersionsDiffer](#ganglionversionsdiffer).

- alert: GanglionPeerScores
  rules:
    - severity: warning
      expr: >-
        ganglion_p2p_peers_below_zero{job="ganglion"} > 0.25 * ganglion_p2p_peers_connected{job="ganglion"}
      for: 10m
      summary: >-
        {{ $value }} peers of {{ $labels.instance }} have a negative gossip score
  runbook: |
    Many peers have negative gossip scores. Suspect an attack, many peers on one address, or this node rejecting valid messages.
    Compare versions and check `ganglion_p2p_gossip_messages_total` by verdict. Peers that score below -80 are ignored.
