# The default alerts that page. scripts/deploy/alert_rules.py describes this format, and generates the rules from it.
#
# A cause has a shorter `for` than its effects, so that it is there in time to inhibit them.
# The inhibitions are in deploy/alertmanager/alertmanager.yml.
---
- alert: GanglionDown
  rules:
    - severity: critical
      for: 1m
      keeps_labels: true
      expr: |-
        ($is_stopped unless $node $is_duplicate or $is_crashing) unless $node $is_spare
        or (max without (alertname, alertstate, severity, role) ($was_down) $unless_remembered $unless_removed)
      summary: '{{ $labels.instance }} is down, or keeps restarting'
  runbook: |
    The node does not answer Prometheus, has left service discovery, or has restarted five times in 30 minutes. Run `ganglion
    status` on its machine. If that answers, and the node has not just restarted, check the network from Prometheus and the
    setting `metrics`.

    Otherwise read the end of its log, which for a service is `sudo journalctl -eu ganglion-default`, or the node's name in place
    of `default`. The last error has a code in brackets, and `ganglion explain CODE` gives its remedy. `ganglion doctor` also
    checks a stopped node. If the log has no error, look for an out-of-memory kill in `dmesg`. Then start the node's service, or
    run `ganglion run`.

    Do not simply start it again in two cases. If it stopped because another process signs with its hotkey, stop that process
    first. After exit code 4, keep its data directory, compare `ganglion --version` with the other operators, and [find out why
    its result differs](recovery/different-results.md#exit-code-4).

    The alert lasts until the node is back. If you [removed the node on purpose](operating/monitoring.md#remove-a-node), delete
    its target from a list whose targets have the label `listed`, or scale its StatefulSet down. If the alert remains, give
    Prometheus a recording rule `ganglion:removed`, with the expression `vector(1)` and this alert's label `instance`.

- alert: GanglionDiskFailing
  rules:
    - severity: critical
      for: 1m
      expr: |-
        (label_replace(ganglion_store_suspended{job="ganglion"} == 1, "cause", "full", "", "")
        or $node label_replace(ganglion_store_blocked_seconds{job="ganglion"} > 10, "cause", "hung", "", ""))
        unless $node $is_spare
      summary: >-
        The disk of {{ $labels.instance }} {{ if eq $labels.cause "hung" }}hangs{{ else }}is full or read-only{{ end }},
        so the node cannot sign or store epochs
  runbook: |
    The node cannot write to its data directory, so it signs nothing. `ganglion status` says why, and `ganglion doctor` names the
    directory.

    If the disk is full or read-only, check it with `df -h`, `df -i` and `dmesg`. Then free some space, grow the volume, or
    remount it writable. In the data directory, delete only files with `.corrupt-` in their names. The node resumes within
    seconds, without a restart.

    If the disk hangs, a write has not returned. Look for I/O errors in `dmesg`, and check the volume, its network storage, and
    whether a snapshot has frozen its file system. The node continues when the write returns. If [the disk is
    broken](recovery/disk-errors.md#failing-disk), stop the node, copy its data directory and keys to a healthy disk at the same
    path, run `ganglion db verify`, and start it. Never start the old copy again, because it does not know what the key has signed
    since.

- alert: GanglionForked
  rules:
    - severity: critical
      expr: ganglion_forks{job="ganglion"} > 0 unless $node $is_spare
      summary: '{{ $labels.instance }} is frozen because {{ $value }} epochs have two certified cuts'
  runbook: |
    An epoch has two certified cuts (blocks), so over a third of the stake has signed twice, and the node is frozen. Do not
    restart it, and delete nothing, because its data directory has the proof. Send the output of `ganglion status --json` to the
    other validators' operators, and stop any node that shares a hotkey with another or runs from an old copy of its data.

    The operators must then [agree on one history](recovery/different-results.md#a-fork). The one who has most of it runs
    `ganglion subnet relaunch --force`, and everybody moves with `ganglion subnet switch successor.toml --force`.

- alert: GanglionNotRegistered
  rules:
    # A node that waits for its first uid has the role `standby`.
    - severity: critical
      for: 3m
      expr: |-
        ganglion_own_registered{job="ganglion"} == 0
        and $node $is_participant
        unless ganglion_current{job="ganglion"} == 0
      summary: >-
        {{ $labels.instance }} earns nothing, because
        {{ if query (printf "ganglion_notice{code='wrong_hotkey',namespace=%q,subnet=%q,instance=%q} == 1"
        $labels.namespace $labels.subnet $labels.instance) -}}
        it runs with the wrong hotkey, which has no uid{{ else }}its hotkey has lost its uid{{ end }}
  runbook: |
    The node is meant to validate or mine, but its hotkey has no uid, so it only observes. `ganglion status` shows the hotkey in
    the line `node`, and says what happened.

    If it runs with the wrong hotkey, do not register that one. `ganglion status` names the key that has your uid, and `ganglion
    keys list` has its name. Stop the node, run `ganglion keys use NAME`, and start it again. `ganglion config show` tells whether
    the environment overrides the setting `hotkey`, and a `--hotkey` in the node's command line does so too.

    If none of your keys has a uid, you deregistered, a newcomer replaced you in a full subnet, or your validator was slashed for
    signing twice. A miner registers again with `ganglion register --hotkey NAME`, while its node runs. If it was replaced,
    improve the model first, because whoever earns least is replaced next. A validator must first stop any second node with its
    hotkey. It then repeats its `ganglion join` command, and needs admission and stake again. If you left on purpose, stop the
    node, and remove its target from Prometheus.

- alert: GanglionNodeProblem
  rules:
    # The excluded notices have their own alerts, or are not urgent. A prize that pays wrongly is urgent at any level.
    #
    # Miners also score 0 when the validators' scorers fail, so `scored_zero` waits until the node can tell that
    # the others get scores. A subnet's only miner has no others to compare with.
    - severity: critical
      for: 3m
      expr: |-
        (max without (level) (
          ganglion_notice_level{job="ganglion",level="problem",
            code!~"halted|scored_zero|state_large|unseated|upgrade_needs_consent|worker_unhealthy"}
          or ganglion_notice_level{job="ganglion",code="prize_mismatch"})
        or ($scores_zero and $node $is_miner and $node ($lacks_scores
          or $node (ganglion_participants{job="ganglion",role="miner"} == 1
            and $node ganglion_notice_level{job="ganglion",level="problem",code="scored_zero"}))))
        unless $node $is_spare
      summary: >-
        {{ $labels.instance }}
        {{ if eq $labels.code "key_in_use" }}does not sign, because another process signs with the same hotkey
        {{- else if eq $labels.code "scored_zero" }}earns nothing, because validators score its answers 0 or too low
        {{- else if eq $labels.code "successor" }}must move, because its subnet was relaunched
        {{- else if eq $labels.code "package_failed" }}cannot prepare the subnet's package
        {{- else if eq $labels.code "prize_mismatch" }}sees a prize pay what its book does not explain
        {{- else if match "needs_checkpoint|conflicting_history" $labels.code }}needs a fresh invitation to catch up
        {{- else if match "other_subnet|wrong_peer_id" $labels.code }}has no peers, because its bootnode is not the expected one
        {{- else }}reports a problem{{ end }} (notice {{ $labels.code }})
  runbook: |
    The node reports an urgent notice, whose code is in the label `code`. `ganglion status` prints it with its remedy, and
    `ganglion explain CODE` describes it.

    `key_in_use` means that two nodes run with one validator's hotkey, which can get it slashed. This one waits while the other
    signs. If in doubt, stop this one: the other keeps your validator working. Stop it for good, including its service and its target
    in Prometheus. To keep this one instead, stop the other, which is usually the machine that you are moving from. This one
    then signs by itself a few epochs later. If the subnet halts instead and `ganglion status` says `mute`, run `ganglion
    keys history resume --yes`, but never while the other node runs.

    `scored_zero` means that validators reject this miner's answers. `ganglion rounds` quotes their reasons, and `ganglion config
    show` has your `worker_command`. Correct the model until `ganglion dev --once -- COMMAND` scores it above 0, where COMMAND
    starts your model, and then restart the node. `dev` may first ask you to allow the subnet's code with `ganglion package allow`.
    If the row `package` scores 0 there too, the scorer may need data that only validators have, so restart the node and watch
    `ganglion rounds` instead. If every miner scores 0 on the subnet, tell the validators' operators.

- alert: GanglionCutOff
  rules:
    # The node knows that it is cut off; or it is stuck without seeing a halt; or the halt that it sees is only its own.
    # A node is spared while it gains on the subnet. So is a current one whose cuts change, since Prometheus may have a wrong clock.
    - severity: critical
      for: 4m
      expr: |-
        (ganglion_current{job="ganglion"} == 0
        or (time() - $last_cut > 120 + 4 * $epoch_length unless $node $is_halted)
        or (ganglion_p2p_peers_connected{job="ganglion"} == 0 and $node $is_halted))
        unless $is_gaining
        unless (changes($last_cut[2m]) > 0 unless ganglion_current{job="ganglion"} == 0)
        unless ganglion_epoch_certified{job="ganglion"} == 0
        unless $node $is_spare
        or $node ($is_back_at_genesis)
        or on (namespace, instance) (max without (code) ($in_subnet($is_halted unless $node $is_spare)) and on (subnet) $in_subnet($gets_epochs))
      summary: '{{ $labels.instance }} is cut off from the network of its subnet, or cannot catch up with its epochs'
  runbook: |
    The node gets no new epochs, because it reaches no peers or only some. `ganglion status` shows its peers and the validators to
    which it has no route, and `ganglion doctor` tests its bootnodes. Check the machine's network, name servers and firewall,
    which must let the node's TCP port through (7800 by default). The node catches up by itself once the network works.

    If your network is fine, ask another operator for the line `epoch` of `ganglion status`. If theirs advances and their address
    has changed, stop your node, and run `ganglion join` with a fresh invitation from their `ganglion subnet invite`. If their
    nodes are down, they must start them. If your node has peers and still does not advance, save its log and restart it.

    If the node advances but stays behind, `ganglion doctor` shows whether its disk or processor is too slow. If it is back at epoch
    0, its data is gone. Check that its volume is mounted, and otherwise follow [Lost disk](recovery/lost-disk.md).

- alert: GanglionSubnetHalted
  rules:
    # Only validators can end a halt. One that has just been started listens for a while before it signs.
    - severity: critical
      for: 5m
      per_subnet: true
      expr: |-
        group by (job, subnet) ($in_subnet($is_halted))
        and on (subnet) $has_validator
        unless on (subnet) $in_subnet($gets_epochs)
        unless on (subnet) $in_subnet($is_starting_validator)
      summary: &halted >-
        Subnet {{ printf "%.12s" $labels.subnet }} is halted, and certifies no epochs.
        {{- range query (printf "max by (uid) (ganglion_validator_missing_ratio > 0 and on (namespace, instance) ganglion_subnet_info{subnet=%q})"
        $labels.subnet) | sortByLabel "uid" }}
        The validator with uid {{ .Labels.uid }} ({{ .Value | humanizePercentage }} of the stake) is missing.{{ end }}
    - severity: warning
      for: 5m
      per_subnet: true
      expr: |-
        group by (job, subnet) ($in_subnet($is_halted))
        unless on (subnet) $in_subnet($gets_epochs)
        unless on (subnet) $has_validator
      summary: *halted
  runbook: |
    The subnet certifies no epochs and pays nobody, usually because a third of the stake or more does not sign. Nothing is lost,
    and it continues by itself when enough validators return. This pages if you watch a validator, even one that is down. It is a
    warning for miners and observers, who can only wait. If your own validator also pages, repair that first: a node that is cut
    off or cannot write may see a halt that is only its own.

    Run `ganglion status`, whose line `missing` names the validators. Have their operators start them, or follow `ganglion status`
    and `ganglion doctor` on those nodes. Keep your own validator running, because it holds votes that the others may need. If
    another operator's epoch still advances, your node is on the smaller side of a network partition, so check your network and
    firewall. If no stake is missing, compare the validators' notices, clocks and versions.

    Only if that stake is gone for good, the remaining operators [continue without it](recovery/halt.md#5-if-they-cannot-return),
    with `ganglion subnet relaunch`.

- alert: GanglionWorkerDown
  rules:
    - severity: critical
      for: 5m
      expr: ganglion_worker_up{job="ganglion"} == 0 unless $node $is_spare
      summary: 'The worker or model server of {{ $labels.instance }} is down'
  runbook: |
    The worker or its model server has been down or unhealthy for five minutes, so the node neither answers nor scores. `ganglion
    status` quotes the error, or says that the model is still loading, and `ganglion config show` has the `worker_command` or
    `worker_url`.

    With a `worker_url`, start or repair the server at that address, and read its log. The node needs no restart. With a
    `worker_command`, correct the error, which often is a wrong path or a missing module. The node keeps starting that command,
    and needs a restart only if you change the setting.

    While the node runs, `ganglion dev --once -- COMMAND` tests a miner's model on this subnet's tasks, where COMMAND starts the
    model. `ganglion dev --once --node NAME` tests the subnet's own scorer and miner, where NAME is `default` unless you named the
    node.

- alert: GanglionWorkerFailing
  rules:
    # A single good call ends the page, so it cannot start after a repair. Calls come once per epoch, so a page
    # that has fired looks back further until a call succeeds.
    - severity: critical
      for: 3m
      expr: |-
        (($all_calls_fail
        or (sum without (result) (increase($failed_calls[8h])) > 0
          and on (namespace, instance, method) ALERTS{job="ganglion",alertname="GanglionWorkerFailing",severity="critical",alertstate="firing"}
          unless ignoring (result) (increase($good_calls[20m]) > 0 unless ignoring (result) increase($failed_calls[20m]) > 0)))
        unless ignoring (result) increase($good_calls[2m]) > 0)
        and ignoring (result) $failed_calls > 0
        unless $node max_over_time(ganglion_worker_up{job="ganglion"}[3m]) == 0
        unless $node ($worker_pages or group by (job, namespace, instance) ($worker_pages))
        unless $node $is_spare
      summary: >-
        The {{ if eq $labels.method "forward" }}model{{ else }}scorer{{ end }} of {{ $labels.instance }}
        fails on every call (method {{ $labels.method }})
    # It stays quiet while the last 90 seconds had only good calls. In Prometheus 3, a range needs more than one scrape interval.
    # A validator's dead worker is given no work, so the last three lines count every method that finds it down.
    - severity: warning
      for: 5m
      expr: |-
        sum without (result) (increase(ganglion_worker_calls_total{$work,result!="ok"}[15m]))
        > 0.2 * sum without (result) (increase(ganglion_worker_calls_total{$work}[15m]))
        unless ignoring (result) (increase($good_calls[90s]) > 0
          unless ignoring (result) increase(ganglion_worker_calls_total{$work,result!="ok"}[90s]) > 0)
        or sum without (result) (increase(ganglion_worker_calls_total{job="ganglion",result="not_ready"}[15m]))
        > 0.2 * sum without (result) (increase(ganglion_worker_calls_total{job="ganglion"}[15m]))
        and $node ganglion_worker_up{job="ganglion"} == 0
      summary: 'More than 20% of the calls of {{ $labels.method }} to the worker of {{ $labels.instance }} fail'
  runbook: |
    The worker runs, but its calls fail or come too late. This pages if all recent calls fail, and warns above 20%. `ganglion
    rounds` quotes the error, the node's log has the traceback, and `ganglion config show` has the `worker_command`, if you run
    your own.

    On a miner, correct the model, or make it faster if its answers are late. While the node runs, test it on this subnet's tasks
    with `ganglion dev --once -- COMMAND`, where COMMAND starts your model, such as `python3 my_miner.py`. Then restart the node,
    because it does not reload the model.

    On a validator, `ganglion dev --once --node NAME` runs the subnet's own scorer on this machine, where NAME is `default`
    unless you named the node. If that passes, correct your own `worker_command`, or the files and memory that it needs, and
    restart the node. If it fails only on your machine, restore the file or setting that the error names. `ganglion status` shows
    whether the other validators score. If it fails for every validator since an upgrade, vote to [undo the upgrade](guides/repair-an-upgrade.md)
    with `ganglion review --undo REVISION`.

- alert: GanglionMemoryNearLimit
  rules:
    - severity: critical
      for: 5m
      expr: |-
        1 - ganglion_memory_available_bytes{job="ganglion"} / ganglion_memory_budget_bytes{job="ganglion"} > 0.9
        unless $node $is_spare
      summary: '{{ $value | humanizePercentage }} of the memory for {{ $labels.instance }} and its worker is in use'
  runbook: |
    Under 10% of the memory for the node and its worker is left, so the kernel may soon kill one of them. The limit is that of the
    container or service, or else the machine's memory. `ps -eo rss,args --sort=-rss` lists the largest processes first.

    Stop other programs that share the memory, raise the limit, or use a smaller model. The limit is `MemoryMax` or `MemoryHigh` for a service,
    `mem_limit` in Compose, and `resources.limits.memory` in Kubernetes. If `ganglion_worker_memory_bytes` keeps growing, the
    worker leaks, and restarting the node buys time.

- alert: GanglionUpgradeNeedsConsent
  rules:
    - severity: critical
      for: 5m
      expr: |-
        (ganglion_upgrade_applies_timestamp_seconds{job="ganglion"} - time() < 3600
        or max without (code, level) (ganglion_notice_level{job="ganglion",level="problem",code="upgrade_needs_consent"}))
        and $node $is_participant
      summary: '{{ $labels.instance }} lacks consent for a package that is in force, or will be within an hour'
    - severity: warning
      expr: ganglion_notice{job="ganglion",code="upgrade_needs_consent"} == 1
      summary: "{{ $labels.instance }} needs its operator's consent to run the subnet's package"
  runbook: |
    The node has no consent to run a version of the subnet's package. While that version is in force, a validator does not score,
    and a miner keeps its previous program, whose answers may no longer fit. This warns at once, and pages from an hour before the
    upgrade applies.

    Read the upgrade with `ganglion review`, or save its code with `ganglion package download DIGEST`. If you trust it, run
    `ganglion package allow DIGEST`. `ganglion status` prints that command with the digest, and `ganglion package show` lists
    every version. The node needs no restart.

- alert: GanglionCannotUpgrade
  rules:
    # The notice becomes a problem, and so GanglionNodeProblem, once the node has stopped working.
    - severity: critical
      for: 5m
      expr: |-
        max without (level) (ganglion_notice_level{job="ganglion",level="warning",code="package_failed"})
        and $node $is_participant
      summary: '{{ $labels.instance }} cannot run an approved version of the package, or failed its test round'
  runbook: |
    The validators have approved an upgrade that this node cannot prepare, or whose [test round](guides/upgrade.md#test-rounds)
    failed here. It takes effect anyway. From then on, a validator does not score, and a miner keeps its previous program, whose
    answers may no longer fit. `ganglion status` gives the cause, and `ganglion package show` has the details.

    If the fault is this machine's, such as a full disk or missing test data, correct it. The new package may also lack an
    environment variable, such as an API key. If you trust it with that, [name the variable in
    `package_env`](guides/create-a-subnet.md#use-an-api-key), and restart the node. `ganglion review --try NUMBER` repeats the
    test. If it fails for the other validators too, vote to cancel the upgrade with `ganglion review --undo NUMBER`.

- alert: GanglionWorkNotCounted
  rules:
    # Validators have no new weights while every miner scores 0, so weights count only while most of the stake scores.
    # After a repair, work takes some epochs to count again, which must not give a second page.
    - severity: critical
      for: 10m
      expr: |-
        (label_replace($lacks_lists, "work", "lists", "", "")
        or $node label_replace($lacks_weights and ganglion_stake_not_scoring_ratio{job="ganglion"} < 0.5, "work", "weights", "", "")
        or $node label_replace($lacks_scores unless $node $scores_zero, "work", "answers", "", ""))
        and $node $is_participant
        unless $node ganglion_current{job="ganglion"} == 0
        unless $node (time() - $last_explained < $node 8 * $epoch_length)
      summary: >-
        {{ $labels.instance }} is losing pay, because
        {{ if eq $labels.work "lists" }}certified epochs lack its inclusion lists, so it does not sign in time
        {{- else if eq $labels.work "weights" }}it has stopped scoring while the other validators score
        {{- else }}validators have stopped scoring its answers{{ end }}
  runbook: |
    The subnet runs, but its certified epochs no longer have this node's work, and no other alert explains that. The label `work`
    says what is missing.

    For `lists`, the validator does not sign, or signs too late. The line `signing` of `ganglion status` gives [the
    reason](recovery/signing.md), and `ganglion doctor` checks its peers, disk and clock. If it is not in the committee, check its
    hotkey, and whether `ganglion seats` shows that it lacks stake or admission.

    For `weights`, the validator publishes no new scores. `ganglion rounds` says whether its scorer fails, is too slow, or gets no
    answers. `ganglion dev --once --node NAME` tests the subnet's scorer on this machine, and `ganglion peers` shows whether
    miners are connected.

    For `answers`, validators do not score the miner. `ganglion rounds` names [the cause](guides/unpaid.md). If they cannot fetch
    its answers, check its firewall and upload rate. If they reject them, test the model with `ganglion dev --once -- COMMAND`,
    where COMMAND starts it, and restart the node after a change.
