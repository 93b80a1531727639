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

# A stopped container or pod leaves service discovery, so its `up` disappears instead of becoming 0.
# The last `unless` excludes a target whose only change is a new `subnet` label.
is_stopped: |-
  (up{job="ganglion"} == 0
  or (max_over_time(up{job="ganglion"}[1h]) unless $node up{job="ganglion"}
    unless $node group by (job, namespace, instance) (up{job="ganglion"})))
is_crashing: (resets(ganglion_process_uptime_seconds{job="ganglion"}[30m]) >= 5 and ganglion_process_uptime_seconds{job="ganglion"} < 300)
# Its key signed elsewhere when it was last seen, so stopping it was the repair.
is_duplicate: (last_over_time(ganglion_notice{job="ganglion",code="key_in_use"}[7d]) == 1)

# Before the first epoch, founders wait for each other, which is no halt.
is_halted: (ganglion_notice{job="ganglion",code="halted"} == 1 unless $node ganglion_epoch_certified{job="ganglion"} == 0)
is_halted_validator: ($is_halted and $node ganglion_role{job="ganglion",role="validator"} == 1)
is_starting_validator: |-
  (ganglion_process_uptime_seconds{job="ganglion"} < 3 * $epoch_length and $node $is_validator
  unless $node ganglion_signing{job="ganglion"} == 1)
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
  ALERTS{job="ganglion",alertstate="firing",severity="critical",alertname!~"GanglionWorkNotCounted|GanglionMemoryNearLimit"}
# When something last explained why a node's work does not count: another page, or a halt.
last_explained: |-
  max_over_time(timestamp(
    group by (job, namespace, subnet, instance) ($cause_pages)
    or group by (job, namespace, instance) ($cause_pages)
    or group by (job, namespace, subnet, instance) ($is_halted)
  )[8h:])

new_offences: increase(ganglion_equivocations_total{job="ganglion"}[15m])
