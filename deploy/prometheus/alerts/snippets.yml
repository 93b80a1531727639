# Pieces of PromQL that several rules share. `$name` in an expression stands for the piece of that name.
# `$in_subnet(X)` is X with the label `subnet`: the target's own, or else the id that its node reports.
---
# Nodes may share an `instance` if their targets differ in the optional labels `namespace` or `subnet`.
node: on (job, namespace, subnet, instance)

# The last known role still counts while a node is down.
is_spare: (last_over_time(ganglion_role_intended{job="ganglion",role=~"standby|retired"}[7d]) == 1)
is_validator: (ganglion_role_intended{job="ganglion",role="validator"} == 1)
is_miner: (ganglion_role_intended{job="ganglion",role="miner"} == 1)
is_participant: (ganglion_role_intended{job="ganglion",role=~"validator|miner"} == 1)

epoch_length: ganglion_epoch_length_seconds{job="ganglion"}
last_cut: ganglion_epoch_certified_timestamp_seconds{job="ganglion"}

# Both times come from certified cuts, so a halt or a wrong clock adds nothing to these ages.
scoring_limit: (ganglion_scoring_limit_epochs{job="ganglion"} + 2) * $epoch_length
lacks_lists: ($last_cut - ganglion_own_list_certified_timestamp_seconds{job="ganglion"} > 4 * $epoch_length)
lacks_weights: ($last_cut - ganglion_own_weights_certified_timestamp_seconds{job="ganglion"} > $scoring_limit)
# While most of the stake does not score, validators also report 0 to miners that are not at fault.
lacks_scores: |-
  ($last_cut - ganglion_own_scored_timestamp_seconds{job="ganglion"} > $scoring_limit
  unless max_over_time(ganglion_stake_not_scoring_ratio{job="ganglion"}[5m]) >= 0.5)
scores_zero: (ganglion_notice{job="ganglion",code="scored_zero"} == 1)

# A target with the label `listed` stays until somebody deletes it. Any other target comes from service discovery, which
# drops a stopped container or a pod without an address. Such a node is down until something says that it was removed.
#
# `up` remembers a lost target for a day. After that, its alert is the only memory of it, and keeps itself firing.
# The alerts' windows must be shorter than that of `up`, so that an alert that has ended cannot return.
was_target: last_over_time(up{job="ganglion"}[1d])
was_down: last_over_time(ALERTS{job="ganglion",alertname="GanglionDown",alertstate="firing",listed=""}[12h])
was_down_as_spare: last_over_time(ALERTS{job="ganglion",alertname="GanglionStandbyDown",alertstate="firing",listed=""}[12h])
# Needs kube-state-metrics. A pod was removed if it does not exist, and its StatefulSet lacks no pod.
removed_pods: |-
  (label_replace(($was_target or $was_down or $was_down_as_spare), "statefulset", "${1}", "pod", "(.+)-[0-9]+")
  and on () kube_statefulset_replicas
  and on (namespace) last_over_time(kube_statefulset_replicas[2d])
  unless on (namespace, pod) kube_pod_info{created_by_kind="StatefulSet"}
  unless on (namespace, statefulset) (kube_statefulset_status_replicas < kube_statefulset_replicas))
# The next two continue an expression. An operator records `ganglion:removed` by hand, with or without a namespace.
unless_removed: |-
  unless on (namespace, pod) $removed_pods
  unless on (namespace, instance) ganglion:removed
  unless on (instance) ganglion:removed{namespace=""}
unless_remembered: |-
  unless $node $was_target
  unless on (job, namespace, instance) last_over_time(up{job="ganglion",subnet=""}[1d])
# The second `unless` excludes a target whose only change is a new `subnet` label.
is_lost: |-
  ($was_target unless $node up{job="ganglion"}
  unless $node group by (job, namespace, instance) (up{job="ganglion"})
  unless $node last_over_time(up{job="ganglion",listed="true"}[1d])
  $unless_removed)
# The first minute of the wait is here, and not in `for`, which starts again when Prometheus restarts. The alert must
# then fire before Alertmanager expires it, after about three minutes.
is_stopped: |-
  ((up{job="ganglion"} == 0 and last_over_time(up{job="ganglion"}[1d] offset 1m) or $is_lost)
  unless max_over_time(up{job="ganglion"}[1m]) == 1)
# It has no samples between its starts.
is_crashing: |-
  (resets(ganglion_process_uptime_seconds{job="ganglion"}[30m]) >= 5
  and last_over_time(ganglion_process_uptime_seconds{job="ganglion"}[5m]) < 300)
# Its key signed elsewhere when it was last seen, so stopping it was the repair.
is_duplicate: (last_over_time(ganglion_notice{job="ganglion",code="key_in_use"}[7d]) == 1)

# Before the first epoch, founders wait for each other, which is no halt.
is_halted: (ganglion_notice{job="ganglion",code="halted"} == 1 unless $node ganglion_epoch_certified{job="ganglion"} == 0)
# The subnets in which you run a validator. One that is down or has the wrong key reports no role, but its page has it.
has_validator: |-
  ($in_subnet(ganglion_role{job="ganglion",role="validator"} == 1)
  or ALERTS{job="ganglion",alertstate="firing",severity="critical",role="validator"})
# A validator that restarts again and again would always be starting.
is_starting_validator: |-
  (ganglion_process_uptime_seconds{job="ganglion"} < 3 * $epoch_length and $node $is_validator
  unless $node ganglion_signing{job="ganglion"} == 1
  unless resets(ganglion_process_uptime_seconds{job="ganglion"}[1h]) > 1)
# A node that lost its data has also forgotten its role. One that has moved to another subnet is launching that.
is_back_at_genesis: |-
  (ganglion_epoch_certified{job="ganglion"} == 0 and max_over_time(ganglion_epoch_certified{job="ganglion"}[1d]) > 0
  and $node max_over_time(ganglion_role_intended{job="ganglion",role=~"validator|miner"}[1d]) == 1
  unless on (namespace, instance) count by (namespace, instance) (max_over_time(ganglion_subnet_info{job="ganglion"}[1d])) > 1)
# With long epochs, a single cut looks like a gain in the short window, so the last hour must confirm it.
is_gaining: |-
  (deriv($last_cut[2m]) > 1.1
  unless (max_over_time(ganglion_current{job="ganglion"}[1h]) == 0 and deriv($last_cut[1h]) < 1.1))
gets_epochs: |-
  (ganglion_current{job="ganglion"} == 1 and time() - $last_cut < 3 * $epoch_length
  unless $node ganglion_notice{job="ganglion",code="halted"} == 1)

# The calls that earn pay. A worker that is down fails with `not_ready` or `stopped`, and has its own alert.
# Any caller can make it `busy`.
work: job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh"
failed_calls: ganglion_worker_calls_total{$work,result!~"ok|not_ready|stopped|busy"}
good_calls: ganglion_worker_calls_total{$work,result="ok"}
# Any caller can also make a call fail, so failures count only once a whole epoch has passed without a good call.
last_good_call: max_over_time(timestamp(sum without (result) (increase($good_calls[2m])) > 0)[8h:])
all_calls_fail: |-
  ((sum without (result) (increase($failed_calls[2m])) > 0
  or (sum without (result) (increase($failed_calls[20m])) > 0 unless ignoring (result) increase($good_calls[20m]) > 0)
  or (sum without (result) (increase($failed_calls[20m])) > 0 and $node $epoch_length > 600))
  unless (time() - $last_good_call < $node group_left () $epoch_length))

# Alerts always have the label `subnet`, and a node's series may lack it, so each is matched in both forms.
worker_pages: max_over_time(ALERTS{job="ganglion",alertname="GanglionWorkerDown",alertstate="firing"}[20m])
cause_pages: |-
  ALERTS{job="ganglion",alertstate="firing",severity="critical",alertname!~"Ganglion(WorkNotCounted|MemoryNearLimit|CannotUpgrade)"}
# When something last explained why a node's work does not count: another page, or a halt.
last_explained: |-
  max_over_time(timestamp(
    group by (job, namespace, subnet, instance) ($cause_pages)
    or group by (job, namespace, instance) ($cause_pages)
    or group by (job, namespace, subnet, instance) ($is_halted)
  )[8h:])

new_offences: increase(ganglion_equivocations_total{job="ganglion"}[15m])
