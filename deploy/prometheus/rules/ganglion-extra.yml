# Generated from deploy/prometheus/alerts/ by scripts/deploy/alert_rules.py. Do not edit.
# yamllint disable rule:line-length
---
groups:
  - name: ganglion-extra
    rules:
      - alert: GanglionEpochStalled
        expr: |-
          (ganglion_epoch_phase{job="ganglion",phase=~"lists|agreement"} == 1) and on (job, namespace, subnet, instance) (time() - ganglion_epoch_certified_timestamp_seconds{job="ganglion"} > 300 + 2 * ganglion_epoch_length_seconds{job="ganglion"} or min_over_time(ganglion_notice{job="ganglion",code="halted"}[5m]) == 1) unless on (job, namespace, subnet, instance) (ganglion_sync_epochs_left{job="ganglion"} > 0)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has certified no epoch for two epoch lengths plus five minutes"
          runbook: |-
            Epochs are not being certified. Compare `ganglion status` on two validators. If stake is missing, see GanglionSubnetHalted. Otherwise check their connections and clocks with `ganglion doctor`.
          explain: "ganglion explain GanglionEpochStalled"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionepochstalled{{ end }}
      - alert: GanglionEpochsMissed
        expr: |-
          increase(ganglion_epochs_missed_total{job="ganglion"}[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} missed epochs in the last 15 minutes"
          runbook: |-
            An epoch was certified more than two epoch lengths after its deadline. If one node reports this, check its peers, disk and CPU. If all do, see GanglionStakeNearHalt and GanglionRoundsHigh.
          explain: "ganglion explain GanglionEpochsMissed"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionepochsmissed{{ end }}
      - alert: GanglionStakeBelowQuorum
        expr: |-
          ganglion_stake_online_ratio{job="ganglion"} <= 2 / 3
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: |-
            {{ $labels.instance }} sees only {{ $value | humanizePercentage }} of stake online, too little to certify epochs. Missing: {{ range query (printf "ganglion_validator_missing_ratio{job=%q,namespace=%q,subnet=%q,instance=%q} > 0" $labels.job $labels.namespace $labels.subnet $labels.instance) | sortByLabel "uid" }}uid {{ .Labels.uid }} ({{ .Value | humanizePercentage }}) {{ end }}
          runbook: |-
            At most 2/3 of stake is online, so nothing is certified. The alert names the missing uids, and `ganglion status` their hotkeys: contact their operators. If only one node reports this, check its connections. Only if the stake is gone for good, continue without it with `ganglion subnet relaunch`.
          explain: "ganglion explain GanglionStakeBelowQuorum"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionstakebelowquorum{{ end }}
      - alert: GanglionValidatorMissing
        expr: |-
          ganglion_validator_missing_ratio{job="ganglion"} > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not hear from uid {{ $labels.uid }}, which has {{ $value | humanizePercentage }} of the stake"
          runbook: |-
            A validator has signed nothing for 15 minutes, which brings the subnet closer to a halt. `ganglion status` shows its hotkey: contact its operator. If only one node reports this, check that node's connections.
          explain: "ganglion explain GanglionValidatorMissing"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionvalidatormissing{{ end }}
      - alert: GanglionRoundsHigh
        expr: |-
          (increase(ganglion_agreement_rounds_total{job="ganglion"}[8h]) and ganglion_epoch_length_seconds{job="ganglion"} >= 600 or increase(ganglion_agreement_rounds_total{job="ganglion"}[15m])) > 1.5 * (increase(ganglion_epochs_certified_total{job="ganglion"}[8h]) and ganglion_epoch_length_seconds{job="ganglion"} >= 600 or increase(ganglion_epochs_certified_total{job="ganglion"}[15m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} averages more than 1.5 agreement rounds per epoch"
          runbook: |-
            The validators need more than 1.5 voting rounds on average to agree on a block, where one is normal. Look at `ganglion epoch list`. If extra rounds come at regular intervals, one validator is down or slow when its turn to propose comes. If every epoch has them, the manifest's phases `propose` and `vote` are too short.
          explain: "ganglion explain GanglionRoundsHigh"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionroundshigh{{ end }}
      - alert: GanglionRoundStuck
        expr: |-
          ganglion_agreement_round{job="ganglion"} >= 4
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has reached agreement round {{ $value }} without a decision"
          runbook: |-
            Four voting rounds in a row failed. Over 1/3 of stake is offline, partitioned or disagreeing. Compare `ganglion status` across validators, as for a halt. If one exited with code 4, see GanglionResultsDiffer.
          explain: "ganglion explain GanglionRoundStuck"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionroundstuck{{ end }}
      - alert: GanglionCertifySlow
        expr: |-
          histogram_quantile(0.95, sum by (job, namespace, subnet, instance, le) (rate(ganglion_epoch_certify_seconds_bucket{job="ganglion"}[8h]) and ignoring (le) ganglion_epoch_length_seconds{job="ganglion"} >= 600 or rate(ganglion_epoch_certify_seconds_bucket{job="ganglion"}[15m]))) > 2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} certifies epochs {{ $value | humanizeDuration }} (p95) after the deadline"
          runbook: |-
            At least one epoch in twenty takes over 2 s from its deadline to its certificate. Check GanglionStoreSlow, GanglionExecuteSlow and GanglionRoundsHigh. If none is firing, compare round-trip times between validators.
          explain: "ganglion explain GanglionCertifySlow"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglioncertifyslow{{ end }}
      - alert: GanglionNothingPaid
        expr: |-
          (increase(ganglion_emission_rao_total{job="ganglion"}[30m]) == 0 and increase(ganglion_epochs_certified_total{job="ganglion"}[30m]) > 2 or increase(ganglion_emission_rao_total{job="ganglion"}[8h]) == 0 and increase(ganglion_epochs_certified_total{job="ganglion"}[8h]) > 2 and ganglion_epoch_length_seconds{job="ganglion"} >= 600) unless on (job, namespace, subnet, instance) (ganglion_current{job="ganglion"} == 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} certifies epochs that pay no rewards"
          runbook: |-
            Epochs pay no rewards. Usually no active validator has set weights: check `ganglion epoch show` and `ganglion weights`. Remove this rule if `emission = 0`.
          explain: "ganglion explain GanglionNothingPaid"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionnothingpaid{{ end }}
      - alert: GanglionNoMiners
        expr: |-
          ganglion_participants{job="ganglion",role="miner"} == 0 unless on (job, namespace, subnet, instance) (ganglion_current{job="ganglion"} == 0)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The subnet of {{ $labels.instance }} has no miners"
          runbook: |-
            The subnet has no miners. Check the registration cost with `ganglion register --dry-run`, and whether miners deregistered or were replaced.
          explain: "ganglion explain GanglionNoMiners"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionnominers{{ end }}
      - alert: GanglionRoundsVoid
        expr: |-
          increase(ganglion_rounds_void_total{job="ganglion"}[30m]) >= 3 or increase(ganglion_rounds_void_total{job="ganglion"}[8h]) >= 3 and ganglion_epoch_length_seconds{job="ganglion"} >= 600
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} had void scoring rounds, in which no score changed"
          runbook: |-
            The validator's recent scoring rounds were discarded (void), so they changed no scores. `ganglion rounds` shows whether the miners or the scorer failed, or the node lagged. If one validator reports this, check its connectivity, disk and load. If all do, miners are down or missing `commit_deadline`.
          explain: "ganglion explain GanglionRoundsVoid"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionroundsvoid{{ end }}
      - alert: GanglionResultsDiffer
        expr: |-
          increase(ganglion_root_disagreements_total{job="ganglion",by=~"proposed|certified"}[15m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} computed a result that differs from a {{ $labels.by }} cut"
          runbook: |-
            The node executed a cut (block), and got another result than the cut states. Compare the nodes' versions first. If all nodes reject one proposer, that validator is faulty. A node that disagrees with a certified cut exits with code 4, and a restart does not help. Keep its data directory, and run `ganglion epoch replay EPOCH --dir DIR`. If all roots are equal, `ganglion recover` rebuilds its damaged tables. Otherwise report the bug, with the output of `ganglion epoch diff`.
          explain: "ganglion explain GanglionResultsDiffer"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionresultsdiffer{{ end }}
      - alert: GanglionAnchorParked
        expr: |-
          ganglion_anchor_parked{job="ganglion"} == 1 or ganglion_anchor_held{job="ganglion"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Anchoring on {{ $labels.instance }} needs operator action"
          runbook: |-
            Anchoring needs attention. Run `ganglion anchor status`. If anchoring is parked, it has stopped until you act: fix the reported cause, and run `ganglion anchor retry`. If it is held, it waits for funds or lower fees: fund the account or raise `anchor_fee_cap`.
          explain: "ganglion explain GanglionAnchorParked"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionanchorparked{{ end }}
      - alert: GanglionRegistryDiffers
        expr: |-
          increase(ganglion_registry_differs_total{job="ganglion"}[2h]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} read a registry that differs from the subnet's snapshot of the same block"
          runbook: |-
            The participants that this node read from subtensor differ from those that the subnet imported at the same block. Either its RPC node is wrong or validators with over 1/3 of stake reported false data. Query another RPC node with `ganglion registry show --height`, using the block from `ganglion registry status`. If it matches the subnet, change `registry_rpc`. Otherwise send both digests to the other operators.
          explain: "ganglion explain GanglionRegistryDiffers"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionregistrydiffers{{ end }}
      - alert: GanglionRegistryUnread
        expr: |-
          increase(ganglion_registry_reads_total{job="ganglion",result="failed"}[1h]) > 0 unless on (job, namespace, subnet, instance) increase(ganglion_registry_reads_total{job="ganglion",result="read"}[1h]) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot read the registry chain"
          runbook: |-
            The node cannot read the chain from which the subnet takes its participants. The last imported list stays in force, so stake and permits may become stale. `ganglion registry status` shows whether the `registry_rpc` node is down, serves another chain or has an outdated runtime.
          explain: "ganglion explain GanglionRegistryUnread"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionregistryunread{{ end }}
      - alert: GanglionGone
        expr: |-
          group by (job, namespace, subnet, instance) (max_over_time(up{job="ganglion"}[1h])) unless on (job, namespace, subnet, instance) up{job="ganglion"} unless group by (job, namespace, instance) (up{job="ganglion"})
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has disappeared from service discovery"
          runbook: |-
            A node left service discovery. If you removed it deliberately, the alert clears after an hour. Otherwise see GanglionDown.
          explain: "ganglion explain GanglionGone"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#gangliongone{{ end }}
      - alert: GanglionRestarting
        expr: |-
          resets(ganglion_process_uptime_seconds{job="ganglion"}[30m]) >= 3
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} restarted {{ $value }} times in 30 minutes"
          runbook: |-
            A node keeps restarting. Read the last log lines before each restart, and check the kernel log for out-of-memory kills and disk errors. Worker crashes do not restart the node.
          explain: "ganglion explain GanglionRestarting"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionrestarting{{ end }}
      - alert: GanglionBehind
        expr: |-
          max by (subnet) (
            ganglion_epoch_certified{job="ganglion",subnet!=""} or ganglion_epoch_certified{job="ganglion",subnet=""}
            * on (namespace, instance) group_left (subnet) topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion"})
          ) - on (subnet) group_right () (
            ganglion_epoch_certified{job="ganglion",subnet!=""} or ganglion_epoch_certified{job="ganglion",subnet=""}
            * on (namespace, instance) group_left (subnet) topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion"})
          ) > 3 or on (namespace, instance) (
            scalar(max(ganglion_epoch_certified{job="ganglion"})) - ganglion_epoch_certified{job="ganglion"} > 3
            and on () (ganglion_epoch_certified{job="ganglion",subnet=""} unless on (namespace, instance) ganglion_subnet_info{job="ganglion"})
            unless timestamp(ganglion_epoch_certified{job="ganglion"}) - ganglion_epoch_certified_timestamp_seconds{job="ganglion"}
            < 3 * ganglion_epoch_length_seconds{job="ganglion"}
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} epochs behind the other nodes"
          runbook: |-
            A node lags by over three epochs. It normally catches up; `ganglion status` shows the rate. Otherwise see GanglionSyncStuck.
          explain: "ganglion explain GanglionBehind"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionbehind{{ end }}
      - alert: GanglionSyncStuck
        expr: |-
          ganglion_sync_epochs_left{job="ganglion"} > 0 and on (job, namespace, subnet, instance) increase(ganglion_sync_epochs_total{job="ganglion"}[10m]) == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} epochs to sync and is making no progress"
          runbook: |-
            Syncing has stopped. `ganglion status` shows whether peers have pruned the next epoch or are not responding. If they have pruned it, the node continues from a snapshot, or a notice says why it cannot.
          explain: "ganglion explain GanglionSyncStuck"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionsyncstuck{{ end }}
      - alert: GanglionPeersNone
        expr: |-
          ganglion_p2p_peers_connected{job="ganglion"} == 0 unless on (job, namespace, subnet, instance) (ganglion_notice{job="ganglion",code="other_subnet"} == 1)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no peers"
          runbook: |-
            A node has no peers. Check that its bootnodes are reachable and that `listen` is not on loopback. `ganglion status` also reports a bootnode address with a wrong peer id, and GanglionOtherSubnet a wrong manifest.
          explain: "ganglion explain GanglionPeersNone"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionpeersnone{{ end }}
      - alert: GanglionPeersLow
        expr: |-
          ganglion_p2p_peers_connected{job="ganglion"} < 3
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has only {{ $value }} peers"
          runbook: |-
            A node has under three peers. Others may be unable to dial it. Open TCP port 7800, set `external`, and check `ganglion_p2p_connections_total` for failures. Lower the threshold for very small subnets.
          explain: "ganglion explain GanglionPeersLow"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionpeerslow{{ end }}
      - alert: GanglionUnreachable
        expr: |-
          ganglion_p2p_reach{job="ganglion",state="behind_nat"} == 1 and on (job, namespace, subnet, instance) ganglion_p2p_relay_slots{job="ganglion"} == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} accepts no inbound connections, directly or through a relay"
          runbook: |-
            A node behind NAT has no relay. Forward TCP port 7800 and set `external`, or make sure that a public node has `relay` enabled and free slots.
          explain: "ganglion explain GanglionUnreachable"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionunreachable{{ end }}
      - alert: GanglionVersionsDiffer
        expr: |-
          count by (subnet) (count by (subnet, version) (
            ganglion_build_info{job="ganglion",subnet!=""} or ganglion_build_info{job="ganglion",subnet=""}
            * on (namespace, instance) group_left (subnet) topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion"})
          )) > 1 or count(count by (version) (ganglion_build_info{job="ganglion"})) > 1 and on () (ganglion_build_info{job="ganglion",subnet=""} unless on (namespace, instance) ganglion_subnet_info{job="ganglion"})
        for: 1h
        labels:
          severity: info
        annotations:
          summary: "Nodes{{ with $labels.subnet }} in subnet {{ . }}{{ end }} run {{ $value }} different versions"
          runbook: |-
            Nodes run different versions. This is expected during an upgrade. Afterwards, find the outdated node with `ganglion status`.
          explain: "ganglion explain GanglionVersionsDiffer"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionversionsdiffer{{ end }}
      - alert: GanglionHttpErrors
        expr: |-
          sum by (job, namespace, subnet, instance, route) (rate(ganglion_http_requests_total{job="ganglion",status=~"5..",route!="/readyz"}[10m])) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} returns server errors on {{ $labels.route }}"
          runbook: |-
            The API returns server errors. Status 500 means unreadable data: stop the node, run `ganglion db verify`, and repair what it finds with `ganglion recover`. Statuses 503 and 504 mean overload: add a cache or another observer.
          explain: "ganglion explain GanglionHttpErrors"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionhttperrors{{ end }}
      - alert: GanglionSigningStopped
        expr: |-
          (ganglion_signing{job="ganglion"} == 0) and on (job, namespace, subnet, instance) (ganglion_role{job="ganglion",role="validator"} == 1) and on (job, namespace, subnet, instance) (ganglion_own_stake_rao{job="ganglion"} > 0)
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is a staked validator but is not signing"
          runbook: |-
            A staked validator is not signing. The line `signing` of `ganglion status` gives the reason. Most reasons clear by themselves within a few epochs. If the disk rejects writes, free some space. If the node is not in the committee, it awaits admission, or its stake is too low for a permit or has only just arrived: check `ganglion seats`.
          explain: "ganglion explain GanglionSigningStopped"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionsigningstopped{{ end }}
      - alert: GanglionWeightsOld
        expr: |-
          ganglion_own_weight_age_epochs{job="ganglion"} > 0.5 * ganglion_activity_cutoff_epochs{job="ganglion"} unless on (job, namespace, subnet, instance) (ganglion_current{job="ganglion"} == 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The weights of {{ $labels.instance }} are {{ $value }} epochs old, more than half the activity cutoff"
          runbook: |-
            A validator has set no weights for some time, and stops earning once that time reaches `activity_cutoff` epochs. Check whether scoring fails (GanglionWorkerFailing, GanglionRoundsVoid) or its weights are not being applied (`ganglion_reveals_total`, `ganglion weights`).
          explain: "ganglion explain GanglionWeightsOld"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionweightsold{{ end }}
      - alert: GanglionOtherSubnet
        expr: |-
          ganglion_notice{job="ganglion",code="other_subnet"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} runs another subnet than its bootnode or peers"
          runbook: |-
            A bootnode or peer runs another subnet or protocol version. `ganglion status` names both ids. If this node's manifest is the wrong one, set up a new node with `ganglion join`. Otherwise correct `bootnodes`.
          explain: "ganglion explain GanglionOtherSubnet"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionothersubnet{{ end }}
      - alert: GanglionUnseated
        expr: |-
          ganglion_notice{job="ganglion",code="unseated"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has lost its seat in the committee"
          runbook: |-
            A validator lost its seat because its heartbeats did not arrive. A running, synced node regains the seat by itself. If the alert lasts, check its peers and whether it signs with `ganglion status`.
          explain: "ganglion explain GanglionUnseated"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionunseated{{ end }}
      - alert: GanglionNeedsCheckpoint
        expr: |-
          ganglion_notice{job="ganglion",code=~"needs_checkpoint|conflicting_history"} == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} needs a fresh invitation to catch up"
          runbook: |-
            The node cannot skip the epochs that its peers have pruned, or cannot tell which history to follow. `ganglion status` gives the cause. Stop the node, and give it a checkpoint by running `ganglion join` with a fresh invitation from an operator whom you trust.
          explain: "ganglion explain GanglionNeedsCheckpoint"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionneedscheckpoint{{ end }}
      - alert: GanglionSuccessor
        expr: |-
          ganglion_notice{job="ganglion",code="successor"} == 1
        labels:
          severity: critical
        annotations:
          summary: "The subnet of {{ $labels.instance }} has a successor"
          runbook: |-
            A bootnode or validator has moved to a relaunched subnet, and this node earns nothing until it follows. Confirm the id in `ganglion status` with operators whom you trust, then move your node with the command that it shows.
          explain: "ganglion explain GanglionSuccessor"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionsuccessor{{ end }}
      - alert: GanglionPackageFailed
        expr: |-
          ganglion_notice{job="ganglion",code="package_failed"} == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot prepare the subnet's package"
          runbook: |-
            The subnet's package cannot be fetched, unpacked or installed, so the node cannot run that version of the task. `ganglion status` gives the cause. Check disk space and access to the package index.

            On a validator, it can also mean that a decided revision failed its test round. That revision still takes effect. Repeat the test with `ganglion review --try NUMBER`, and if the fault is the upgrade's, vote to cancel it with `ganglion review --undo NUMBER`.
          explain: "ganglion explain GanglionPackageFailed"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionpackagefailed{{ end }}
      - alert: GanglionScoredZero
        expr: |-
          ganglion_notice{job="ganglion",code="scored_zero"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Validators give {{ $labels.instance }} a score of 0"
          runbook: |-
            Validators score a miner 0, and `ganglion rounds` shows their reasons. After an upgrade, check that the miner uses the current answer format. `ganglion dev --once -- COMMAND` scores its model on this subnet's tasks.
          explain: "ganglion explain GanglionScoredZero"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionscoredzero{{ end }}
      - alert: GanglionAdmissionWanted
        expr: |-
          count_values without () ("newest", ganglion_vote_newest{job="ganglion"} and ganglion_notice{job="ganglion",code="admission_wanted"} == 1)
        labels:
          severity: warning
        annotations:
          summary: "A new validator awaits admission by {{ $labels.instance }}"
          runbook: |-
            A new validator asks to be admitted. `ganglion review` lists the candidates, and `ganglion review --admit UID` admits one whose operator you know. Anybody can apply, so otherwise silence the alert with its label `newest`.
          explain: "ganglion explain GanglionAdmissionWanted"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionadmissionwanted{{ end }}
      - alert: GanglionBootnodeUnreachable
        expr: |-
          ganglion_notice{job="ganglion",code="bootnode_unreachable"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot reach a bootnode"
          runbook: |-
            The node cannot dial one of its bootnodes. `ganglion status` names the address and the cause. Check the network and the name servers. If the bootnode is gone for good, replace it in `bootnodes`.
          explain: "ganglion explain GanglionBootnodeUnreachable"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionbootnodeunreachable{{ end }}
      - alert: GanglionValidatorsNotScoring
        expr: |-
          ganglion_notice{job="ganglion",code="not_scoring"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} sees validators that do not score"
          runbook: |-
            Some validators vote but do not score. `ganglion status` names them. On their nodes, `ganglion rounds` shows the cause, such as missing consent or too few cores.
          explain: "ganglion explain GanglionValidatorsNotScoring"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionvalidatorsnotscoring{{ end }}
      - alert: GanglionSubmissionsReloading
        expr: |-
          ganglion_notice{job="ganglion",code="reloading"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} lacks the memory to keep submissions loaded"
          runbook: |-
            This validator lacks the memory to keep all submissions loaded. `ganglion status` shows how much is needed. Until the machine, service or container has it, all submissions load in every round and may slow the trials.
          explain: "ganglion explain GanglionSubmissionsReloading"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionsubmissionsreloading{{ end }}
      - alert: GanglionStakeConcentrated
        expr: |-
          ganglion_notice{job="ganglion",code="stake_concentrated"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} sees a validator with over 30 % of the stake"
          runbook: |-
            One of four or more validators has over 30% of the committee's stake. With a third, its absence halts the subnet. `ganglion status` names it and its delegated part. Add stake to the others, or ask delegators to move.
          explain: "ganglion explain GanglionStakeConcentrated"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionstakeconcentrated{{ end }}
      - alert: GanglionDataDamaged
        expr: |-
          ganglion_notice{job="ganglion",code="damaged"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has found damage in its history"
          runbook: |-
            The background check found damage in the node's history, and `ganglion status` names the file. Stop the node, run `ganglion recover`, and start it again soon, while its peers still have what was lost. Keep your earlier backups, and check the disk.
          explain: "ganglion explain GanglionDataDamaged"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#gangliondatadamaged{{ end }}
      - alert: GanglionStateLarge
        expr: |-
          ganglion_notice{job="ganglion",code="state_large"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} holds a ledger that is outgrowing its snapshot"
          runbook: |-
            The ledger has grown to 64 MiB or more, and `ganglion status` shows its size. At 256 MiB, snapshots and pruning stop. Only an older subnet's ledger grows like this: raise its rules with `ganglion subnet revise rules=5`.
          explain: "ganglion explain GanglionStateLarge"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionstatelarge{{ end }}
      - alert: GanglionRevisionPending
        expr: |-
          ganglion_notice{job="ganglion",code="revision_pending"} == 1
        labels:
          severity: warning
        annotations:
          summary: "An approved revision will change the rules of the subnet of {{ $labels.instance }}"
          runbook: |-
            A revision of the parameters or task params is approved, or a rollback of an upgrade is decided. `ganglion status` shows what changes and when. Check that your node and worker suit the new values. The alert ends when the revision takes effect.
          explain: "ganglion explain GanglionRevisionPending"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionrevisionpending{{ end }}
      - alert: GanglionUpgradePending
        expr: |-
          ganglion_notice{job="ganglion",code="upgrade_pending"} == 1
        labels:
          severity: warning
        annotations:
          summary: "An approved upgrade will change the package of the subnet of {{ $labels.instance }}"
          runbook: |-
            An upgrade of the subnet's package, or a rollback to the former one, is decided. `ganglion package show` gives its digest and first epoch. Miners with their own code must adapt it by then. The alert ends when the upgrade takes effect.
          explain: "ganglion explain GanglionUpgradePending"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionupgradepending{{ end }}
      - alert: GanglionPrizeMismatch
        expr: |-
          ganglion_notice{job="ganglion",code="prize_mismatch"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} sees a prize pay what its book does not explain"
          runbook: |-
            A prize has paid more, or to other accounts, than this referee's own record of the miners' earnings (its book) allows, so a quorum of referees may be lying. `ganglion status` names the prize and the amount. Compare with the other referees, and tell the sponsor. `ganglion prize show ADDRESS` gives the terms. Only if they allow an early stop can the sponsor limit the loss with `ganglion prize stop ADDRESS`.
          explain: "ganglion explain GanglionPrizeMismatch"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionprizemismatch{{ end }}
      - alert: GanglionPrizeLate
        expr: |-
          ganglion_notice{job="ganglion",code="prize_late"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} sees a prize that is late in paying"
          runbook: |-
            A prize's payment is overdue by more than half of the time between payments. With hourly payments, it is over 30 minutes late. Check that enough referees for a quorum are running and have coins for gas, and that the token's issuer has not frozen it. `ganglion prize show` lists the referees.
          explain: "ganglion explain GanglionPrizeLate"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionprizelate{{ end }}
      - alert: GanglionPrizeGasLow
        expr: |-
          ganglion_notice{job="ganglion",code="prize_gas_low"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The referee of {{ $labels.instance }} is short of gas"
          runbook: |-
            A referee's balance or budget does not cover its next reports. Send coins to the account that `ganglion status` names, or raise the budget with `ganglion prize accept ADDRESS --budget COINS`.
          explain: "ganglion explain GanglionPrizeGasLow"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionprizegaslow{{ end }}
      - alert: GanglionPrizeFrozen
        expr: |-
          ganglion_notice{job="ganglion",code="prize_frozen"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} sees a prize that waits for frozen trials"
          runbook: |-
            Part of a prize cannot be paid until some trials end, and those trials have stopped advancing. If that lasts until the prize closes, the sponsor gets that part back. A trial advances only while validators with over half of the stake score it, so run `ganglion rounds` on the validators to see why they do not.
          explain: "ganglion explain GanglionPrizeFrozen"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionprizefrozen{{ end }}
      - alert: GanglionPrizeStalled
        expr: |-
          ganglion_notice{job="ganglion",code="prize_stalled"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The referee of {{ $labels.instance }} cannot go on"
          runbook: |-
            A referee cannot read its files, the chain or the earnings of a payment period, or cannot send transactions. It may then fail to report, and to notice false payments. `ganglion status` gives the cause. `ganglion prize referee --rpc URL` changes the chain's node.
          explain: "ganglion explain GanglionPrizeStalled"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionprizestalled{{ end }}
      - alert: GanglionStoreSuspended
        expr: |-
          ganglion_store_suspended{job="ganglion"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot write to its disk and has stopped signing"
          runbook: |-
            The disk rejects writes, so signing has stopped. Free some space or remount the disk writable; `/readyz` gives the reason. The node resumes within seconds.
          explain: "ganglion explain GanglionStoreSuspended"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionstoresuspended{{ end }}
      - alert: GanglionStoreSlow
        expr: |-
          histogram_quantile(0.95, sum by (job, namespace, subnet, instance, le) (rate(ganglion_store_sync_seconds_bucket{job="ganglion"}[8h]) and ignoring (le) ganglion_epoch_length_seconds{job="ganglion"} >= 600 or rate(ganglion_store_sync_seconds_bucket{job="ganglion"}[15m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Disk syncs on {{ $labels.instance }} take {{ $value | humanizeDuration }} (p95)"
          runbook: |-
            At least one disk sync in twenty takes over 0.25 s, and every vote has to wait for one. Use a local SSD, and check for competing writers or a failing disk.
          explain: "ganglion explain GanglionStoreSlow"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionstoreslow{{ end }}
      - alert: GanglionExecuteSlow
        expr: |-
          histogram_quantile(0.95, sum by (job, namespace, subnet, instance, le) (rate(ganglion_execute_seconds_bucket{job="ganglion"}[8h]) and ignoring (le) ganglion_epoch_length_seconds{job="ganglion"} >= 600 or rate(ganglion_execute_seconds_bucket{job="ganglion"}[15m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Executing a cut on {{ $labels.instance }} takes {{ $value | humanizeDuration }} (p95)"
          runbook: |-
            At least one cut (block) in twenty takes over 1 s to execute. The CPU is busy, throttled by a container limit, or too slow for a subnet of this size.
          explain: "ganglion explain GanglionExecuteSlow"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionexecuteslow{{ end }}
      - alert: GanglionOverloaded
        expr: |-
          increase(ganglion_driver_mail_lost_total{job="ganglion"}[10m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is overloaded and drops internal events"
          runbook: |-
            The node drops internal events. Give it more CPU or move other work away. It fetches lost data again, but misses votes meanwhile.
          explain: "ganglion explain GanglionOverloaded"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionoverloaded{{ end }}
      - alert: GanglionMemoryHigh
        expr: |-
          ganglion_process_resident_memory_bytes{job="ganglion"} > 512 * 1024 * 1024
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanize1024 }}B of memory"
          runbook: |-
            The node itself uses over 512 MiB, which is far more than usual for a small subnet. If it keeps growing, save the graph and restart the node.
          explain: "ganglion explain GanglionMemoryHigh"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionmemoryhigh{{ end }}
      - alert: GanglionFilesHigh
        expr: |-
          ganglion_process_open_fds{job="ganglion"} > 0.9 * (ganglion_process_max_fds{job="ganglion"} or 0 * ganglion_process_open_fds{job="ganglion"} + 1000)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} open file descriptors"
          runbook: |-
            Over 90% of the open-file limit is in use. The usual limit is 1024; the supplied unit allows 16384. Raise the limit or lower `max_connections`.
          explain: "ganglion explain GanglionFilesHigh"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionfileshigh{{ end }}
      - alert: GanglionDiskLow
        expr: |-
          ganglion_store_free_bytes{job="ganglion"} < 1024 * 1024 * 1024
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk space left"
          runbook: |-
            Under 1 GiB is free. A node with a full disk cannot sign. Check usage with `ganglion db info`, then free space or grow the volume. No restart is needed.
          explain: "ganglion explain GanglionDiskLow"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#gangliondisklow{{ end }}
      - alert: GanglionStoreDamaged
        expr: |-
          ganglion_store_set_aside{job="ganglion"} > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has quarantined {{ $value }} damaged parts of its data"
          runbook: |-
            The node quarantined damaged data. It continues with rebuilt tables, but the disk may fail again. Check the disk with `smartctl -a`, then stop the node and run `ganglion db verify`. If that fails, repair the node with `ganglion recover`. Deleting `*.corrupt-*` from the data directory clears the alert.
          explain: "ganglion explain GanglionStoreDamaged"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionstoredamaged{{ end }}
      - alert: GanglionRuntimeBusy
        expr: |-
          rate(ganglion_runtime_busy_seconds_total{job="ganglion"}[5m]) > 0.9 * ganglion_runtime_workers{job="ganglion"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The network and HTTP threads of {{ $labels.instance }} are saturated"
          runbook: |-
            Network and HTTP threads are saturated. Check `ganglion_http_requests_total` and `ganglion_libp2p_bandwidth_bytes_total` for the source of the load, or add CPUs.
          explain: "ganglion explain GanglionRuntimeBusy"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionruntimebusy{{ end }}
      - alert: GanglionMarkingHeadroomLow
        expr: |-
          ganglion_own_marking_headroom{job="ganglion"} < 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: |-
            The cross-marking headroom of {{ $labels.instance }} is {{ $value | printf "%.2f" }}; at 0 its factor starts to fall
          runbook: |-
            A validator is over halfway from the median validator's results in cross-marking to the point where it would lose dividends. It loses them only once its warm-up is over, and if `enforce` is true. `ganglion status` says which measure is low: agreement, which is how well its scores match the others', or coverage, which is how many of them could be compared. For agreement, compare the scorer's version, model and settings with the other validators'. For coverage, run `ganglion rounds` and look for `not_marked`, `scorer_slow` and missing rounds.
          explain: "ganglion explain GanglionMarkingHeadroomLow"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionmarkingheadroomlow{{ end }}
      - alert: GanglionMarkingSuspended
        expr: |-
          max by (job, subnet) (
            ganglion_marking_suspended{job="ganglion",subnet=""}
            * on (namespace, instance) group_left (subnet) topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion"})
            or on (namespace, instance) ganglion_marking_suspended{job="ganglion"}
          ) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Cross-marking is suspended{{ with $labels.subnet }} in subnet {{ . }}{{ end }}, so no factor is applied"
          runbook: |-
            Validators with half of the active stake or more fail cross-marking completely. The ledger takes that to mean that the check does not work in this subnet, and penalises nobody, so copying weights pays again. `ganglion epoch show` shows which measure fails. Either the validators run different scorers, the task cannot be scored repeatably, or `least_agreement` is too high. Align the scorers, or revise the parameters with `ganglion subnet revise`.
          explain: "ganglion explain GanglionMarkingSuspended"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionmarkingsuspended{{ end }}
      - alert: GanglionContestStalled
        expr: |-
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
          ) > 0.5 unless on (subnet) (
            ganglion_payout_queue_length{job="ganglion",subnet=""}
            * on (namespace, instance) group_left (subnet) topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion"})
            or on (namespace, instance) ganglion_payout_queue_length{job="ganglion"}
          ) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Most epochs{{ with $labels.subnet }} in subnet {{ . }}{{ end }} do not count, so challengers hardly advance"
          runbook: |-
            In most epochs, validators with half of the stake or more publish no new scores, so no challenger makes progress against the leader. Run `ganglion rounds` on the validators to see why their rounds are void.
          explain: "ganglion explain GanglionContestStalled"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionconteststalled{{ end }}
      - alert: GanglionWorkerRestarts
        expr: |-
          increase(ganglion_worker_restarts_total{job="ganglion"}[30m]) >= 3
        labels:
          severity: warning
        annotations:
          summary: "The worker of {{ $labels.instance }} restarted {{ $value }} times in 30 minutes"
          runbook: |-
            The worker keeps restarting, and the node cannot answer or score tasks meanwhile. `ganglion status` and the node's log quote its last error. Test a miner's model with `ganglion dev --once -- COMMAND`, and the subnet's scorer with `ganglion dev --once --node NAME`.
          explain: "ganglion explain GanglionWorkerRestarts"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionworkerrestarts{{ end }}
      - alert: GanglionGatewayBusy
        expr: |-
          (sum by (job, namespace, subnet, instance) (increase(ganglion_gateway_requests_total{job="ganglion",route!="models",result="busy"}[10m])) >= 5) > 0.1 * sum by (job, namespace, subnet, instance) (increase(ganglion_gateway_requests_total{job="ganglion",route!="models",result=~"ok|failed|busy"}[10m]))
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The gateway {{ $labels.instance }} has no capacity for more than 10% of calls"
          runbook: |-
            Over 10% of calls find no free capacity. Limit the heaviest users (`ganglion api-key list`), raise `gateway_queue_time` for short bursts, or add miners.
          explain: "ganglion explain GanglionGatewayBusy"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#gangliongatewaybusy{{ end }}
      - alert: GanglionMinerCallsFailing
        expr: |-
          (sum by (job, namespace, subnet, instance) (increase(ganglion_miner_calls_total{job="ganglion",result="failed"}[10m])) >= 5) > 0.2 * sum by (job, namespace, subnet, instance) (increase(ganglion_miner_calls_total{job="ganglion",result=~"ok|failed"}[10m]))
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "More than 20% of calls to the miner {{ $labels.instance }} fail"
          runbook: |-
            Over 20% of this miner's calls fail, which risks its score. Check the model server's log and memory, and lower `worker_concurrency` if it is overloaded.
          explain: "ganglion explain GanglionMinerCallsFailing"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionminercallsfailing{{ end }}
      - alert: GanglionProbesSkipped
        expr: |-
          (sum by (job, namespace, subnet, instance, source) (increase(ganglion_probes_total{job="ganglion",result="skipped"}[1h])) >= 3) > 0.5 * sum by (job, namespace, subnet, instance, source) (increase(ganglion_probes_total{job="ganglion"}[1h]))
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} skips most of its {{ $labels.source }} probes"
          runbook: |-
            Most of the validator's test calls (probes) give no result, so miners can cheat users unnoticed. Check the reference model. For source `audit`, also check that `audit_gateways` are reachable and share the validator's `audit_token_file`.
          explain: "ganglion explain GanglionProbesSkipped"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionprobesskipped{{ end }}
      - alert: GanglionGossipUndelivered
        expr: |-
          sum by (job, namespace, subnet, instance) (increase(ganglion_p2p_gossip_published_total{job="ganglion",result=~"no_peers|queues_full|failed"}[10m])) > 3
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} failed to publish {{ $value }} gossip messages"
          runbook: |-
            Publishing gossip fails. In `ganglion_p2p_gossip_published_total`, `no_peers` means no subscribers and `queues_full` means insufficient bandwidth. Occasional failures are harmless, because peers request what they lack.
          explain: "ganglion explain GanglionGossipUndelivered"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#gangliongossipundelivered{{ end }}
      - alert: GanglionGossipRejected
        expr: |-
          sum by (job, namespace, subnet, instance) (increase(ganglion_p2p_gossip_messages_total{job="ganglion",verdict=~"reject|flood"}[10m])) > 20
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} received {{ $value }} invalid or flooding gossip messages"
          runbook: |-
            Peers send invalid or excessive gossip. The node bans the senders, so no action is needed while epochs are being certified.
          explain: "ganglion explain GanglionGossipRejected"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#gangliongossiprejected{{ end }}
      - alert: GanglionPeersBanned
        expr: |-
          increase(ganglion_p2p_bans_total{job="ganglion"}[15m]) >= 3
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.instance }} banned {{ $value }} peers in 15 minutes"
          runbook: |-
            Several peers were banned. Suspect an attack or an incompatible release. Find the addresses in the log, and block them at the firewall if they return.
          explain: "ganglion explain GanglionPeersBanned"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionpeersbanned{{ end }}
      - alert: GanglionEventsDropped
        expr: |-
          increase(ganglion_p2p_events_dropped_total{job="ganglion"}[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} drops network events because it cannot keep up with its peers"
          runbook: |-
            The node drops network events. It cannot keep up with its peers' traffic. Give it more CPU or lower `max_connections`.
          explain: "ganglion explain GanglionEventsDropped"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglioneventsdropped{{ end }}
      - alert: GanglionRequestsFailing
        expr: |-
          sum by (job, namespace, subnet, instance) (rate(ganglion_p2p_requests_total{job="ganglion",result!="answered"}[15m])) > 0.5 * sum by (job, namespace, subnet, instance) (rate(ganglion_p2p_requests_total{job="ganglion"}[15m]))
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "More than half of the requests from {{ $labels.instance }} to its peers fail"
          runbook: |-
            Most requests to peers fail. In `ganglion_p2p_requests_total`, `unreachable` and `timed_out` suggest a local network problem; `refused` and `busy` suggest overloaded peers.
          explain: "ganglion explain GanglionRequestsFailing"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionrequestsfailing{{ end }}
      - alert: GanglionMeshThin
        expr: |-
          (ganglion_p2p_mesh_peers{job="ganglion"} < 2) unless (ganglion_p2p_mesh_peers{job="ganglion",topic=~"outputs|weights|agreement"} and on (job, namespace, subnet, instance) (ganglion_role{job="ganglion",role="miner"} == 1)) and on (job, namespace, subnet, instance) (ganglion_p2p_peers_connected{job="ganglion"} >= 4)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has only {{ $value }} peers in the gossip mesh of {{ $labels.topic }}"
          runbook: |-
            The node exchanges one kind of gossip message with fewer than two peers, so those messages arrive late. Peers may score this node poorly or run another version: see GanglionPeerScores and GanglionVersionsDiffer.
          explain: "ganglion explain GanglionMeshThin"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionmeshthin{{ end }}
      - alert: GanglionPeerScores
        expr: |-
          ganglion_p2p_peers_below_zero{job="ganglion"} > 0.25 * ganglion_p2p_peers_connected{job="ganglion"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} peers of {{ $labels.instance }} have a negative gossip score"
          runbook: |-
            Many peers have negative gossip scores. Suspect an attack, many peers on one address, or this node rejecting valid messages. Compare versions and check `ganglion_p2p_gossip_messages_total` by verdict. Peers that score below -80 are ignored.
          explain: "ganglion explain GanglionPeerScores"
          runbook_url: |-
            {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionpeerscores{{ end }}
