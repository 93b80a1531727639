# Generated from deploy/prometheus/alerts/ by scripts/deploy/alert_rules.py. Do not edit.
# yamllint disable rule:line-length
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: ganglion
spec:
  groups:
    - name: ganglion
      rules:
        - alert: GanglionDown
          expr: |-
            (((up{job="ganglion"} == 0 and last_over_time(up{job="ganglion"}[1d] offset 1m) or (last_over_time(up{job="ganglion"}[1d]) unless on (job, namespace, subnet, instance) up{job="ganglion"}
            unless on (job, namespace, subnet, instance) group by (job, namespace, instance) (up{job="ganglion"})
            unless on (job, namespace, subnet, instance) last_over_time(up{job="ganglion",listed="true"}[1d])
            unless on (namespace, pod) (label_replace((last_over_time(up{job="ganglion"}[1d]) or last_over_time(ALERTS{job="ganglion",alertname="GanglionDown",alertstate="firing",listed=""}[12h]) or last_over_time(ALERTS{job="ganglion",alertname="GanglionStandbyDown",alertstate="firing",listed=""}[12h])), "statefulset", "${1}", "pod", "(.+)-[0-9]+")
            and on () kube_statefulset_replicas
            and on (namespace) last_over_time(kube_statefulset_replicas[2d])
            unless on (namespace, pod) kube_pod_info{created_by_kind="StatefulSet"}
            unless on (namespace, statefulset) (kube_statefulset_status_replicas < kube_statefulset_replicas))
            unless on (namespace, instance) ganglion:removed
            unless on (instance) ganglion:removed{namespace=""}))
            unless max_over_time(up{job="ganglion"}[1m]) == 1) unless on (job, namespace, subnet, instance) (last_over_time(ganglion_notice{job="ganglion",code="key_in_use"}[7d]) == 1) or (resets(ganglion_process_uptime_seconds{job="ganglion"}[30m]) >= 5
            and last_over_time(ganglion_process_uptime_seconds{job="ganglion"}[5m]) < 300)) unless on (job, namespace, subnet, instance) (last_over_time(ganglion_role_intended{job="ganglion",role=~"standby|retired"}[7d]) == 1)
            or (max without (alertname, alertstate, severity, role) (last_over_time(ALERTS{job="ganglion",alertname="GanglionDown",alertstate="firing",listed=""}[12h])) unless on (job, namespace, subnet, instance) last_over_time(up{job="ganglion"}[1d])
            unless on (job, namespace, instance) last_over_time(up{job="ganglion",subnet=""}[1d]) unless on (namespace, pod) (label_replace((last_over_time(up{job="ganglion"}[1d]) or last_over_time(ALERTS{job="ganglion",alertname="GanglionDown",alertstate="firing",listed=""}[12h]) or last_over_time(ALERTS{job="ganglion",alertname="GanglionStandbyDown",alertstate="firing",listed=""}[12h])), "statefulset", "${1}", "pod", "(.+)-[0-9]+")
            and on () kube_statefulset_replicas
            and on (namespace) last_over_time(kube_statefulset_replicas[2d])
            unless on (namespace, pod) kube_pod_info{created_by_kind="StatefulSet"}
            unless on (namespace, statefulset) (kube_statefulset_status_replicas < kube_statefulset_replicas))
            unless on (namespace, instance) ganglion:removed
            unless on (instance) ganglion:removed{namespace=""})
          for: 1m
          labels:
            severity: critical
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}{{ with query (printf "last_over_time(ALERTS{job='ganglion',alertname='GanglionDown',namespace=%q,subnet=~%q,instance=%q}[12h])" $labels.namespace (or $labels.subnet ".*") $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}{{ end }}
            role: |-
              {{ with query (printf "last_over_time(ganglion_role_intended{job='ganglion',namespace=%q,subnet=~%q,instance=%q}[7d]) == 1" $labels.namespace (print "|" $labels.subnet) $labels.instance) }}{{ sortByLabel "role" . | first | label "role" }}{{ else }}{{ with query (printf "last_over_time(ALERTS{job='ganglion',alertname='GanglionDown',namespace=%q,subnet=~%q,instance=%q}[12h])" $labels.namespace (or $labels.subnet ".*") $labels.instance) }}{{ sortByLabel "role" . | first | label "role" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "{{ $labels.instance }} is down, or keeps restarting"
            runbook: |-
              The node does not answer Prometheus, has left service discovery, or has restarted five times in 30 minutes. Run `ganglion status` on its machine. If that answers, and the node has not just restarted, check the network from Prometheus and the setting `metrics`.

              Otherwise read the end of its log, which for a service is `sudo journalctl -eu ganglion-default`, or the node's name in place of `default`. The last error has a code in brackets, and `ganglion explain CODE` gives its remedy. `ganglion doctor` also checks a stopped node. If the log has no error, look for an out-of-memory kill in `dmesg`. Then start the node's service, or run `ganglion run`.

              Do not simply start it again in two cases. If it stopped because another process signs with its hotkey, stop that process first. After exit code 4, keep its data directory, compare `ganglion --version` with the other operators, and find out why its result differs.

              The alert lasts until the node is back. If you removed the node on purpose, delete its target from a list whose targets have the label `listed`, or scale its StatefulSet down. If the alert remains, give Prometheus a recording rule `ganglion:removed`, with the expression `vector(1)` and this alert's label `instance`.
            explain: "ganglion explain GanglionDown"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#gangliondown{{ end }}
        - alert: GanglionDiskFailing
          expr: |-
            (label_replace(ganglion_store_suspended{job="ganglion"} == 1, "cause", "full", "", "")
            or on (job, namespace, subnet, instance) label_replace(ganglion_store_blocked_seconds{job="ganglion"} > 10, "cause", "hung", "", ""))
            unless on (job, namespace, subnet, instance) (last_over_time(ganglion_role_intended{job="ganglion",role=~"standby|retired"}[7d]) == 1)
          for: 1m
          labels:
            severity: critical
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
            role: |-
              {{ with query (printf "last_over_time(ganglion_role_intended{job='ganglion',namespace=%q,subnet=~%q,instance=%q}[7d]) == 1" $labels.namespace (print "|" $labels.subnet) $labels.instance) }}{{ sortByLabel "role" . | first | label "role" }}{{ else }}unknown{{ end }}
          annotations:
            summary: |-
              The disk of {{ $labels.instance }} {{ if eq $labels.cause "hung" }}hangs{{ else }}is full or read-only{{ end }}, so the node cannot sign or store epochs
            runbook: |-
              The node cannot write to its data directory, so it signs nothing. `ganglion status` says why, and `ganglion doctor` names the directory.

              If the disk is full or read-only, check it with `df -h`, `df -i` and `dmesg`. Then free some space, grow the volume, or remount it writable. In the data directory, delete only files with `.corrupt-` in their names. The node resumes within seconds, without a restart.

              If the disk hangs, a write has not returned. Look for I/O errors in `dmesg`, and check the volume, its network storage, and whether a snapshot has frozen its file system. The node continues when the write returns. If the disk is broken, stop the node, copy its data directory and keys to a healthy disk at the same path, run `ganglion db verify`, and start it. Never start the old copy again, because it does not know what the key has signed since.
            explain: "ganglion explain GanglionDiskFailing"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#gangliondiskfailing{{ end }}
        - alert: GanglionForked
          expr: |-
            ganglion_forks{job="ganglion"} > 0 unless on (job, namespace, subnet, instance) (last_over_time(ganglion_role_intended{job="ganglion",role=~"standby|retired"}[7d]) == 1)
          labels:
            severity: critical
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
            role: |-
              {{ with query (printf "last_over_time(ganglion_role_intended{job='ganglion',namespace=%q,subnet=~%q,instance=%q}[7d]) == 1" $labels.namespace (print "|" $labels.subnet) $labels.instance) }}{{ sortByLabel "role" . | first | label "role" }}{{ else }}unknown{{ end }}
          annotations:
            summary: "{{ $labels.instance }} is frozen because {{ $value }} epochs have two certified cuts"
            runbook: |-
              An epoch has two certified cuts (blocks), so over a third of the stake has signed twice, and the node is frozen. Do not restart it, and delete nothing, because its data directory has the proof. Send the output of `ganglion status --json` to the other validators' operators, and stop any node that shares a hotkey with another or runs from an old copy of its data.

              The operators must then agree on one history. The one who has most of it runs `ganglion subnet relaunch --force`, and everybody moves with `ganglion subnet switch successor.toml --force`.
            explain: "ganglion explain GanglionForked"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionforked{{ end }}
        - alert: GanglionNotRegistered
          expr: |-
            ganglion_own_registered{job="ganglion"} == 0
            and on (job, namespace, subnet, instance) (ganglion_role_intended{job="ganglion",role=~"validator|miner"} == 1)
            unless ganglion_current{job="ganglion"} == 0
          for: 3m
          labels:
            severity: critical
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
            role: |-
              {{ with query (printf "last_over_time(ganglion_role_intended{job='ganglion',namespace=%q,subnet=~%q,instance=%q}[7d]) == 1" $labels.namespace (print "|" $labels.subnet) $labels.instance) }}{{ sortByLabel "role" . | first | label "role" }}{{ else }}unknown{{ end }}
          annotations:
            summary: |-
              {{ $labels.instance }} earns nothing, because {{ if query (printf "ganglion_notice{code='wrong_hotkey',namespace=%q,subnet=%q,instance=%q} == 1" $labels.namespace $labels.subnet $labels.instance) -}} it runs with the wrong hotkey, which has no uid{{ else }}its hotkey has lost its uid{{ end }}
            runbook: |-
              The node is meant to validate or mine, but its hotkey has no uid, so it only observes. `ganglion status` shows the hotkey in the line `node`, and says what happened.

              If it runs with the wrong hotkey, do not register that one. `ganglion status` names the key that has your uid, and `ganglion keys list` has its name. Stop the node, run `ganglion keys use NAME`, and start it again. `ganglion config show` tells whether the environment overrides the setting `hotkey`, and a `--hotkey` in the node's command line does so too.

              If none of your keys has a uid, you deregistered, a newcomer replaced you in a full subnet, or your validator was slashed for signing twice. A miner registers again with `ganglion register --hotkey NAME`, while its node runs. If it was replaced, improve the model first, because whoever earns least is replaced next. A validator must first stop any second node with its hotkey. It then repeats its `ganglion join` command, and needs admission and stake again. If you left on purpose, stop the node, and remove its target from Prometheus.
            explain: "ganglion explain GanglionNotRegistered"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionnotregistered{{ end }}
        - alert: GanglionNodeProblem
          expr: |-
            (max without (level) (
              ganglion_notice_level{job="ganglion",level="problem",
                code!~"halted|scored_zero|state_large|unseated|upgrade_needs_consent|worker_unhealthy"}
              or ganglion_notice_level{job="ganglion",code="prize_mismatch"})
            or ((ganglion_notice{job="ganglion",code="scored_zero"} == 1) and on (job, namespace, subnet, instance) (ganglion_role_intended{job="ganglion",role="miner"} == 1) and on (job, namespace, subnet, instance) ((ganglion_epoch_certified_timestamp_seconds{job="ganglion"} - ganglion_own_scored_timestamp_seconds{job="ganglion"} > (ganglion_scoring_limit_epochs{job="ganglion"} + 2) * ganglion_epoch_length_seconds{job="ganglion"}
            unless max_over_time(ganglion_stake_not_scoring_ratio{job="ganglion"}[5m]) >= 0.5)
              or on (job, namespace, subnet, instance) (ganglion_participants{job="ganglion",role="miner"} == 1
                and on (job, namespace, subnet, instance) ganglion_notice_level{job="ganglion",level="problem",code="scored_zero"}))))
            unless on (job, namespace, subnet, instance) (last_over_time(ganglion_role_intended{job="ganglion",role=~"standby|retired"}[7d]) == 1)
          for: 3m
          labels:
            severity: critical
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
            role: |-
              {{ with query (printf "last_over_time(ganglion_role_intended{job='ganglion',namespace=%q,subnet=~%q,instance=%q}[7d]) == 1" $labels.namespace (print "|" $labels.subnet) $labels.instance) }}{{ sortByLabel "role" . | first | label "role" }}{{ else }}unknown{{ end }}
          annotations:
            summary: |-
              {{ $labels.instance }} {{ if eq $labels.code "key_in_use" }}does not sign, because another process signs with the same hotkey {{- else if eq $labels.code "scored_zero" }}earns nothing, because validators score its answers 0 or too low {{- else if eq $labels.code "successor" }}must move, because its subnet was relaunched {{- else if eq $labels.code "package_failed" }}cannot prepare the subnet's package {{- else if eq $labels.code "prize_mismatch" }}sees a prize pay what its book does not explain {{- else if match "needs_checkpoint|conflicting_history" $labels.code }}needs a fresh invitation to catch up {{- else if match "other_subnet|wrong_peer_id" $labels.code }}has no peers, because its bootnode is not the expected one {{- else }}reports a problem{{ end }} (notice {{ $labels.code }})
            runbook: |-
              The node reports an urgent notice, whose code is in the label `code`. `ganglion status` prints it with its remedy, and `ganglion explain CODE` describes it.

              `key_in_use` means that two nodes run with one validator's hotkey, which can get it slashed. This one waits while the other signs. If in doubt, stop this one: the other keeps your validator working. Stop it for good, including its service and its target in Prometheus. To keep this one instead, stop the other, which is usually the machine that you are moving from. This one then signs by itself a few epochs later. If the subnet halts instead and `ganglion status` says `mute`, run `ganglion keys history resume --yes`, but never while the other node runs.

              `scored_zero` means that validators reject this miner's answers. `ganglion rounds` quotes their reasons, and `ganglion config show` has your `worker_command`. Correct the model until `ganglion dev --once -- COMMAND` scores it above 0, where COMMAND starts your model, and then restart the node. `dev` may first ask you to allow the subnet's code with `ganglion package allow`. If the row `package` scores 0 there too, the scorer may need data that only validators have, so restart the node and watch `ganglion rounds` instead. If every miner scores 0 on the subnet, tell the validators' operators.
            explain: "ganglion explain GanglionNodeProblem"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionnodeproblem{{ end }}
        - alert: GanglionCutOff
          expr: |-
            (ganglion_current{job="ganglion"} == 0
            or (time() - ganglion_epoch_certified_timestamp_seconds{job="ganglion"} > 120 + 4 * ganglion_epoch_length_seconds{job="ganglion"} unless on (job, namespace, subnet, instance) (ganglion_notice{job="ganglion",code="halted"} == 1 unless on (job, namespace, subnet, instance) ganglion_epoch_certified{job="ganglion"} == 0))
            or (ganglion_p2p_peers_connected{job="ganglion"} == 0 and on (job, namespace, subnet, instance) (ganglion_notice{job="ganglion",code="halted"} == 1 unless on (job, namespace, subnet, instance) ganglion_epoch_certified{job="ganglion"} == 0)))
            unless (deriv(ganglion_epoch_certified_timestamp_seconds{job="ganglion"}[2m]) > 1.1
            unless (max_over_time(ganglion_current{job="ganglion"}[1h]) == 0 and deriv(ganglion_epoch_certified_timestamp_seconds{job="ganglion"}[1h]) < 1.1))
            unless (changes(ganglion_epoch_certified_timestamp_seconds{job="ganglion"}[2m]) > 0 unless ganglion_current{job="ganglion"} == 0)
            unless ganglion_epoch_certified{job="ganglion"} == 0
            unless on (job, namespace, subnet, instance) (last_over_time(ganglion_role_intended{job="ganglion",role=~"standby|retired"}[7d]) == 1)
            or on (job, namespace, subnet, instance) ((ganglion_epoch_certified{job="ganglion"} == 0 and max_over_time(ganglion_epoch_certified{job="ganglion"}[1d]) > 0
            and on (job, namespace, subnet, instance) max_over_time(ganglion_role_intended{job="ganglion",role=~"validator|miner"}[1d]) == 1
            unless on (namespace, instance) count by (namespace, instance) (max_over_time(ganglion_subnet_info{job="ganglion"}[1d])) > 1))
            or on (namespace, instance) (max without (code) ((
              ((ganglion_notice{job="ganglion",code="halted"} == 1 unless on (job, namespace, subnet, instance) ganglion_epoch_certified{job="ganglion"} == 0) unless on (job, namespace, subnet, instance) (last_over_time(ganglion_role_intended{job="ganglion",role=~"standby|retired"}[7d]) == 1)) * on (namespace, instance) group_left (subnet)
              topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
              or on (namespace, instance) ((ganglion_notice{job="ganglion",code="halted"} == 1 unless on (job, namespace, subnet, instance) ganglion_epoch_certified{job="ganglion"} == 0) unless on (job, namespace, subnet, instance) (last_over_time(ganglion_role_intended{job="ganglion",role=~"standby|retired"}[7d]) == 1))
            )) and on (subnet) (
              ((ganglion_current{job="ganglion"} == 1 and time() - ganglion_epoch_certified_timestamp_seconds{job="ganglion"} < 3 * ganglion_epoch_length_seconds{job="ganglion"}
            unless on (job, namespace, subnet, instance) ganglion_notice{job="ganglion",code="halted"} == 1)) * on (namespace, instance) group_left (subnet)
              topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
              or on (namespace, instance) ((ganglion_current{job="ganglion"} == 1 and time() - ganglion_epoch_certified_timestamp_seconds{job="ganglion"} < 3 * ganglion_epoch_length_seconds{job="ganglion"}
            unless on (job, namespace, subnet, instance) ganglion_notice{job="ganglion",code="halted"} == 1))
            ))
          for: 4m
          labels:
            severity: critical
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
            role: |-
              {{ with query (printf "last_over_time(ganglion_role_intended{job='ganglion',namespace=%q,subnet=~%q,instance=%q}[7d]) == 1" $labels.namespace (print "|" $labels.subnet) $labels.instance) }}{{ sortByLabel "role" . | first | label "role" }}{{ else }}unknown{{ end }}
          annotations:
            summary: "{{ $labels.instance }} is cut off from the network of its subnet, or cannot catch up with its epochs"
            runbook: |-
              The node gets no new epochs, because it reaches no peers or only some. `ganglion status` shows its peers and the validators to which it has no route, and `ganglion doctor` tests its bootnodes. Check the machine's network, name servers and firewall, which must let the node's TCP port through (7800 by default). The node catches up by itself once the network works.

              If your network is fine, ask another operator for the line `epoch` of `ganglion status`. If theirs advances and their address has changed, stop your node, and run `ganglion join` with a fresh invitation from their `ganglion subnet invite`. If their nodes are down, they must start them. If your node has peers and still does not advance, save its log and restart it.

              If the node advances but stays behind, `ganglion doctor` shows whether its disk or processor is too slow. If it is back at epoch 0, its data is gone. Check that its volume is mounted, and otherwise follow Lost disk.
            explain: "ganglion explain GanglionCutOff"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglioncutoff{{ end }}
        - alert: GanglionSubnetHalted
          expr: |-
            group by (job, subnet) ((
              ((ganglion_notice{job="ganglion",code="halted"} == 1 unless on (job, namespace, subnet, instance) ganglion_epoch_certified{job="ganglion"} == 0)) * on (namespace, instance) group_left (subnet)
              topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
              or on (namespace, instance) ((ganglion_notice{job="ganglion",code="halted"} == 1 unless on (job, namespace, subnet, instance) ganglion_epoch_certified{job="ganglion"} == 0))
            ))
            and on (subnet) ((
              (ganglion_role{job="ganglion",role="validator"} == 1) * on (namespace, instance) group_left (subnet)
              topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
              or on (namespace, instance) (ganglion_role{job="ganglion",role="validator"} == 1)
            )
            or ALERTS{job="ganglion",alertstate="firing",severity="critical",role="validator"})
            unless on (subnet) (
              ((ganglion_current{job="ganglion"} == 1 and time() - ganglion_epoch_certified_timestamp_seconds{job="ganglion"} < 3 * ganglion_epoch_length_seconds{job="ganglion"}
            unless on (job, namespace, subnet, instance) ganglion_notice{job="ganglion",code="halted"} == 1)) * on (namespace, instance) group_left (subnet)
              topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
              or on (namespace, instance) ((ganglion_current{job="ganglion"} == 1 and time() - ganglion_epoch_certified_timestamp_seconds{job="ganglion"} < 3 * ganglion_epoch_length_seconds{job="ganglion"}
            unless on (job, namespace, subnet, instance) ganglion_notice{job="ganglion",code="halted"} == 1))
            )
            unless on (subnet) (
              ((ganglion_process_uptime_seconds{job="ganglion"} < 3 * ganglion_epoch_length_seconds{job="ganglion"} and on (job, namespace, subnet, instance) (ganglion_role_intended{job="ganglion",role="validator"} == 1)
            unless on (job, namespace, subnet, instance) ganglion_signing{job="ganglion"} == 1
            unless resets(ganglion_process_uptime_seconds{job="ganglion"}[1h]) > 1)) * on (namespace, instance) group_left (subnet)
              topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
              or on (namespace, instance) ((ganglion_process_uptime_seconds{job="ganglion"} < 3 * ganglion_epoch_length_seconds{job="ganglion"} and on (job, namespace, subnet, instance) (ganglion_role_intended{job="ganglion",role="validator"} == 1)
            unless on (job, namespace, subnet, instance) ganglion_signing{job="ganglion"} == 1
            unless resets(ganglion_process_uptime_seconds{job="ganglion"}[1h]) > 1))
            )
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: |-
              Subnet {{ printf "%.12s" $labels.subnet }} is halted, and certifies no epochs. {{- range query (printf "max by (uid) (ganglion_validator_missing_ratio > 0 and on (namespace, instance) ganglion_subnet_info{subnet=%q})" $labels.subnet) | sortByLabel "uid" }} The validator with uid {{ .Labels.uid }} ({{ .Value | humanizePercentage }} of the stake) is missing.{{ end }}
            runbook: |-
              The subnet certifies no epochs and pays nobody, usually because a third of the stake or more does not sign. Nothing is lost, and it continues by itself when enough validators return. This pages if you watch a validator, even one that is down. It is a warning for miners and observers, who can only wait. If your own validator also pages, repair that first: a node that is cut off or cannot write may see a halt that is only its own.

              Run `ganglion status`, whose line `missing` names the validators. Have their operators start them, or follow `ganglion status` and `ganglion doctor` on those nodes. Keep your own validator running, because it holds votes that the others may need. If another operator's epoch still advances, your node is on the smaller side of a network partition, so check your network and firewall. If no stake is missing, compare the validators' notices, clocks and versions.

              Only if that stake is gone for good, the remaining operators continue without it, with `ganglion subnet relaunch`.
            explain: "ganglion explain GanglionSubnetHalted"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionsubnethalted{{ end }}
        - alert: GanglionSubnetHalted
          expr: |-
            group by (job, subnet) ((
              ((ganglion_notice{job="ganglion",code="halted"} == 1 unless on (job, namespace, subnet, instance) ganglion_epoch_certified{job="ganglion"} == 0)) * on (namespace, instance) group_left (subnet)
              topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
              or on (namespace, instance) ((ganglion_notice{job="ganglion",code="halted"} == 1 unless on (job, namespace, subnet, instance) ganglion_epoch_certified{job="ganglion"} == 0))
            ))
            unless on (subnet) (
              ((ganglion_current{job="ganglion"} == 1 and time() - ganglion_epoch_certified_timestamp_seconds{job="ganglion"} < 3 * ganglion_epoch_length_seconds{job="ganglion"}
            unless on (job, namespace, subnet, instance) ganglion_notice{job="ganglion",code="halted"} == 1)) * on (namespace, instance) group_left (subnet)
              topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
              or on (namespace, instance) ((ganglion_current{job="ganglion"} == 1 and time() - ganglion_epoch_certified_timestamp_seconds{job="ganglion"} < 3 * ganglion_epoch_length_seconds{job="ganglion"}
            unless on (job, namespace, subnet, instance) ganglion_notice{job="ganglion",code="halted"} == 1))
            )
            unless on (subnet) ((
              (ganglion_role{job="ganglion",role="validator"} == 1) * on (namespace, instance) group_left (subnet)
              topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
              or on (namespace, instance) (ganglion_role{job="ganglion",role="validator"} == 1)
            )
            or ALERTS{job="ganglion",alertstate="firing",severity="critical",role="validator"})
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: |-
              Subnet {{ printf "%.12s" $labels.subnet }} is halted, and certifies no epochs. {{- range query (printf "max by (uid) (ganglion_validator_missing_ratio > 0 and on (namespace, instance) ganglion_subnet_info{subnet=%q})" $labels.subnet) | sortByLabel "uid" }} The validator with uid {{ .Labels.uid }} ({{ .Value | humanizePercentage }} of the stake) is missing.{{ end }}
            runbook: |-
              The subnet certifies no epochs and pays nobody, usually because a third of the stake or more does not sign. Nothing is lost, and it continues by itself when enough validators return. This pages if you watch a validator, even one that is down. It is a warning for miners and observers, who can only wait. If your own validator also pages, repair that first: a node that is cut off or cannot write may see a halt that is only its own.

              Run `ganglion status`, whose line `missing` names the validators. Have their operators start them, or follow `ganglion status` and `ganglion doctor` on those nodes. Keep your own validator running, because it holds votes that the others may need. If another operator's epoch still advances, your node is on the smaller side of a network partition, so check your network and firewall. If no stake is missing, compare the validators' notices, clocks and versions.

              Only if that stake is gone for good, the remaining operators continue without it, with `ganglion subnet relaunch`.
            explain: "ganglion explain GanglionSubnetHalted"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionsubnethalted{{ end }}
        - alert: GanglionWorkerDown
          expr: |-
            ganglion_worker_up{job="ganglion"} == 0 unless on (job, namespace, subnet, instance) (last_over_time(ganglion_role_intended{job="ganglion",role=~"standby|retired"}[7d]) == 1)
          for: 5m
          labels:
            severity: critical
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
            role: |-
              {{ with query (printf "last_over_time(ganglion_role_intended{job='ganglion',namespace=%q,subnet=~%q,instance=%q}[7d]) == 1" $labels.namespace (print "|" $labels.subnet) $labels.instance) }}{{ sortByLabel "role" . | first | label "role" }}{{ else }}unknown{{ end }}
          annotations:
            summary: "The worker or model server of {{ $labels.instance }} is down"
            runbook: |-
              The worker or its model server has been down or unhealthy for five minutes, so the node neither answers nor scores. `ganglion status` quotes the error, or says that the model is still loading, and `ganglion config show` has the `worker_command` or `worker_url`.

              With a `worker_url`, start or repair the server at that address, and read its log. The node needs no restart. With a `worker_command`, correct the error, which often is a wrong path or a missing module. The node keeps starting that command, and needs a restart only if you change the setting.

              While the node runs, `ganglion dev --once -- COMMAND` tests a miner's model on this subnet's tasks, where COMMAND starts the model. `ganglion dev --once --node NAME` tests the subnet's own scorer and miner, where NAME is `default` unless you named the node.
            explain: "ganglion explain GanglionWorkerDown"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionworkerdown{{ end }}
        - alert: GanglionWorkerFailing
          expr: |-
            ((((sum without (result) (increase(ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh",result!~"ok|not_ready|stopped|busy"}[2m])) > 0
            or (sum without (result) (increase(ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh",result!~"ok|not_ready|stopped|busy"}[20m])) > 0 unless ignoring (result) increase(ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh",result="ok"}[20m]) > 0)
            or (sum without (result) (increase(ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh",result!~"ok|not_ready|stopped|busy"}[20m])) > 0 and on (job, namespace, subnet, instance) ganglion_epoch_length_seconds{job="ganglion"} > 600))
            unless (time() - max_over_time(timestamp(sum without (result) (increase(ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh",result="ok"}[2m])) > 0)[8h:]) < on (job, namespace, subnet, instance) group_left () ganglion_epoch_length_seconds{job="ganglion"}))
            or (sum without (result) (increase(ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh",result!~"ok|not_ready|stopped|busy"}[8h])) > 0
              and on (namespace, instance, method) ALERTS{job="ganglion",alertname="GanglionWorkerFailing",severity="critical",alertstate="firing"}
              unless ignoring (result) (increase(ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh",result="ok"}[20m]) > 0 unless ignoring (result) increase(ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh",result!~"ok|not_ready|stopped|busy"}[20m]) > 0)))
            unless ignoring (result) increase(ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh",result="ok"}[2m]) > 0)
            and ignoring (result) ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh",result!~"ok|not_ready|stopped|busy"} > 0
            unless on (job, namespace, subnet, instance) max_over_time(ganglion_worker_up{job="ganglion"}[3m]) == 0
            unless on (job, namespace, subnet, instance) (max_over_time(ALERTS{job="ganglion",alertname="GanglionWorkerDown",alertstate="firing"}[20m]) or group by (job, namespace, instance) (max_over_time(ALERTS{job="ganglion",alertname="GanglionWorkerDown",alertstate="firing"}[20m])))
            unless on (job, namespace, subnet, instance) (last_over_time(ganglion_role_intended{job="ganglion",role=~"standby|retired"}[7d]) == 1)
          for: 3m
          labels:
            severity: critical
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
            role: |-
              {{ with query (printf "last_over_time(ganglion_role_intended{job='ganglion',namespace=%q,subnet=~%q,instance=%q}[7d]) == 1" $labels.namespace (print "|" $labels.subnet) $labels.instance) }}{{ sortByLabel "role" . | first | label "role" }}{{ else }}unknown{{ end }}
          annotations:
            summary: |-
              The {{ if eq $labels.method "forward" }}model{{ else }}scorer{{ end }} of {{ $labels.instance }} fails on every call (method {{ $labels.method }})
            runbook: |-
              The worker runs, but its calls fail or come too late. This pages if all recent calls fail, and warns above 20%. `ganglion rounds` quotes the error, the node's log has the traceback, and `ganglion config show` has the `worker_command`, if you run your own.

              On a miner, correct the model, or make it faster if its answers are late. While the node runs, test it on this subnet's tasks with `ganglion dev --once -- COMMAND`, where COMMAND starts your model, such as `python3 my_miner.py`. Then restart the node, because it does not reload the model.

              On a validator, `ganglion dev --once --node NAME` runs the subnet's own scorer on this machine, where NAME is `default` unless you named the node. If that passes, correct your own `worker_command`, or the files and memory that it needs, and restart the node. If it fails only on your machine, restore the file or setting that the error names. `ganglion status` shows whether the other validators score. If it fails for every validator since an upgrade, vote to undo the upgrade with `ganglion review --undo REVISION`.
            explain: "ganglion explain GanglionWorkerFailing"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionworkerfailing{{ end }}
        - alert: GanglionWorkerFailing
          expr: |-
            sum without (result) (increase(ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh",result!="ok"}[15m]))
            > 0.2 * sum without (result) (increase(ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh"}[15m]))
            unless ignoring (result) (increase(ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh",result="ok"}[90s]) > 0
              unless ignoring (result) increase(ganglion_worker_calls_total{job="ganglion",method=~"forward|make_task|score|start_episode|step|weigh",result!="ok"}[90s]) > 0)
            or sum without (result) (increase(ganglion_worker_calls_total{job="ganglion",result="not_ready"}[15m]))
            > 0.2 * sum without (result) (increase(ganglion_worker_calls_total{job="ganglion"}[15m]))
            and on (job, namespace, subnet, instance) ganglion_worker_up{job="ganglion"} == 0
          for: 5m
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "More than 20% of the calls of {{ $labels.method }} to the worker of {{ $labels.instance }} fail"
            runbook: |-
              The worker runs, but its calls fail or come too late. This pages if all recent calls fail, and warns above 20%. `ganglion rounds` quotes the error, the node's log has the traceback, and `ganglion config show` has the `worker_command`, if you run your own.

              On a miner, correct the model, or make it faster if its answers are late. While the node runs, test it on this subnet's tasks with `ganglion dev --once -- COMMAND`, where COMMAND starts your model, such as `python3 my_miner.py`. Then restart the node, because it does not reload the model.

              On a validator, `ganglion dev --once --node NAME` runs the subnet's own scorer on this machine, where NAME is `default` unless you named the node. If that passes, correct your own `worker_command`, or the files and memory that it needs, and restart the node. If it fails only on your machine, restore the file or setting that the error names. `ganglion status` shows whether the other validators score. If it fails for every validator since an upgrade, vote to undo the upgrade with `ganglion review --undo REVISION`.
            explain: "ganglion explain GanglionWorkerFailing"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionworkerfailing{{ end }}
        - alert: GanglionMemoryNearLimit
          expr: |-
            1 - ganglion_memory_available_bytes{job="ganglion"} / ganglion_memory_budget_bytes{job="ganglion"} > 0.9
            unless on (job, namespace, subnet, instance) (last_over_time(ganglion_role_intended{job="ganglion",role=~"standby|retired"}[7d]) == 1)
          for: 5m
          labels:
            severity: critical
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
            role: |-
              {{ with query (printf "last_over_time(ganglion_role_intended{job='ganglion',namespace=%q,subnet=~%q,instance=%q}[7d]) == 1" $labels.namespace (print "|" $labels.subnet) $labels.instance) }}{{ sortByLabel "role" . | first | label "role" }}{{ else }}unknown{{ end }}
          annotations:
            summary: "{{ $value | humanizePercentage }} of the memory for {{ $labels.instance }} and its worker is in use"
            runbook: |-
              Under 10% of the memory for the node and its worker is left, so the kernel may soon kill one of them. The limit is that of the container or service, or else the machine's memory. `ps -eo rss,args --sort=-rss` lists the largest processes first.

              Stop other programs that share the memory, raise the limit, or use a smaller model. The limit is `MemoryMax` or `MemoryHigh` for a service, `mem_limit` in Compose, and `resources.limits.memory` in Kubernetes. If `ganglion_worker_memory_bytes` keeps growing, the worker leaks, and restarting the node buys time.
            explain: "ganglion explain GanglionMemoryNearLimit"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionmemorynearlimit{{ end }}
        - alert: GanglionUpgradeNeedsConsent
          expr: |-
            (ganglion_upgrade_applies_timestamp_seconds{job="ganglion"} - time() < 3600
            or max without (code, level) (ganglion_notice_level{job="ganglion",level="problem",code="upgrade_needs_consent"}))
            and on (job, namespace, subnet, instance) (ganglion_role_intended{job="ganglion",role=~"validator|miner"} == 1)
          for: 5m
          labels:
            severity: critical
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
            role: |-
              {{ with query (printf "last_over_time(ganglion_role_intended{job='ganglion',namespace=%q,subnet=~%q,instance=%q}[7d]) == 1" $labels.namespace (print "|" $labels.subnet) $labels.instance) }}{{ sortByLabel "role" . | first | label "role" }}{{ else }}unknown{{ end }}
          annotations:
            summary: "{{ $labels.instance }} lacks consent for a package that is in force, or will be within an hour"
            runbook: |-
              The node has no consent to run a version of the subnet's package. While that version is in force, a validator does not score, and a miner keeps its previous program, whose answers may no longer fit. This warns at once, and pages from an hour before the upgrade applies.

              Read the upgrade with `ganglion review`, or save its code with `ganglion package download DIGEST`. If you trust it, run `ganglion package allow DIGEST`. `ganglion status` prints that command with the digest, and `ganglion package show` lists every version. The node needs no restart.
            explain: "ganglion explain GanglionUpgradeNeedsConsent"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionupgradeneedsconsent{{ end }}
        - alert: GanglionUpgradeNeedsConsent
          expr: |-
            ganglion_notice{job="ganglion",code="upgrade_needs_consent"} == 1
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "{{ $labels.instance }} needs its operator's consent to run the subnet's package"
            runbook: |-
              The node has no consent to run a version of the subnet's package. While that version is in force, a validator does not score, and a miner keeps its previous program, whose answers may no longer fit. This warns at once, and pages from an hour before the upgrade applies.

              Read the upgrade with `ganglion review`, or save its code with `ganglion package download DIGEST`. If you trust it, run `ganglion package allow DIGEST`. `ganglion status` prints that command with the digest, and `ganglion package show` lists every version. The node needs no restart.
            explain: "ganglion explain GanglionUpgradeNeedsConsent"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionupgradeneedsconsent{{ end }}
        - alert: GanglionCannotUpgrade
          expr: |-
            max without (level) (ganglion_notice_level{job="ganglion",level="warning",code="package_failed"})
            and on (job, namespace, subnet, instance) (ganglion_role_intended{job="ganglion",role=~"validator|miner"} == 1)
          for: 5m
          labels:
            severity: critical
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
            role: |-
              {{ with query (printf "last_over_time(ganglion_role_intended{job='ganglion',namespace=%q,subnet=~%q,instance=%q}[7d]) == 1" $labels.namespace (print "|" $labels.subnet) $labels.instance) }}{{ sortByLabel "role" . | first | label "role" }}{{ else }}unknown{{ end }}
          annotations:
            summary: "{{ $labels.instance }} cannot run an approved version of the package, or failed its test round"
            runbook: |-
              The validators have approved an upgrade that this node cannot prepare, or whose test round failed here. It takes effect anyway. From then on, a validator does not score, and a miner keeps its previous program, whose answers may no longer fit. `ganglion status` gives the cause, and `ganglion package show` has the details.

              If the fault is this machine's, such as a full disk or missing test data, correct it. The new package may also lack an environment variable, such as an API key. If you trust it with that, name the variable in `package_env`, and restart the node. `ganglion review --try NUMBER` repeats the test. If it fails for the other validators too, vote to cancel the upgrade with `ganglion review --undo NUMBER`.
            explain: "ganglion explain GanglionCannotUpgrade"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglioncannotupgrade{{ end }}
        - alert: GanglionWorkNotCounted
          expr: |-
            (label_replace((ganglion_epoch_certified_timestamp_seconds{job="ganglion"} - ganglion_own_list_certified_timestamp_seconds{job="ganglion"} > 4 * ganglion_epoch_length_seconds{job="ganglion"}), "work", "lists", "", "")
            or on (job, namespace, subnet, instance) label_replace((ganglion_epoch_certified_timestamp_seconds{job="ganglion"} - ganglion_own_weights_certified_timestamp_seconds{job="ganglion"} > (ganglion_scoring_limit_epochs{job="ganglion"} + 2) * ganglion_epoch_length_seconds{job="ganglion"}) and ganglion_stake_not_scoring_ratio{job="ganglion"} < 0.5, "work", "weights", "", "")
            or on (job, namespace, subnet, instance) label_replace((ganglion_epoch_certified_timestamp_seconds{job="ganglion"} - ganglion_own_scored_timestamp_seconds{job="ganglion"} > (ganglion_scoring_limit_epochs{job="ganglion"} + 2) * ganglion_epoch_length_seconds{job="ganglion"}
            unless max_over_time(ganglion_stake_not_scoring_ratio{job="ganglion"}[5m]) >= 0.5) unless on (job, namespace, subnet, instance) (ganglion_notice{job="ganglion",code="scored_zero"} == 1), "work", "answers", "", ""))
            and on (job, namespace, subnet, instance) (ganglion_role_intended{job="ganglion",role=~"validator|miner"} == 1)
            unless on (job, namespace, subnet, instance) ganglion_current{job="ganglion"} == 0
            unless on (job, namespace, subnet, instance) (time() - max_over_time(timestamp(
              group by (job, namespace, subnet, instance) (ALERTS{job="ganglion",alertstate="firing",severity="critical",alertname!~"Ganglion(WorkNotCounted|MemoryNearLimit|CannotUpgrade)"})
              or group by (job, namespace, instance) (ALERTS{job="ganglion",alertstate="firing",severity="critical",alertname!~"Ganglion(WorkNotCounted|MemoryNearLimit|CannotUpgrade)"})
              or group by (job, namespace, subnet, instance) ((ganglion_notice{job="ganglion",code="halted"} == 1 unless on (job, namespace, subnet, instance) ganglion_epoch_certified{job="ganglion"} == 0))
            )[8h:]) < on (job, namespace, subnet, instance) 8 * ganglion_epoch_length_seconds{job="ganglion"})
          for: 10m
          labels:
            severity: critical
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
            role: |-
              {{ with query (printf "last_over_time(ganglion_role_intended{job='ganglion',namespace=%q,subnet=~%q,instance=%q}[7d]) == 1" $labels.namespace (print "|" $labels.subnet) $labels.instance) }}{{ sortByLabel "role" . | first | label "role" }}{{ else }}unknown{{ end }}
          annotations:
            summary: |-
              {{ $labels.instance }} is losing pay, because {{ if eq $labels.work "lists" }}certified epochs lack its inclusion lists, so it does not sign in time {{- else if eq $labels.work "weights" }}it has stopped scoring while the other validators score {{- else }}validators have stopped scoring its answers{{ end }}
            runbook: |-
              The subnet runs, but its certified epochs no longer have this node's work, and no other alert explains that. The label `work` says what is missing.

              For `lists`, the validator does not sign, or signs too late. The line `signing` of `ganglion status` gives the reason, and `ganglion doctor` checks its peers, disk and clock. If it is not in the committee, check its hotkey, and whether `ganglion seats` shows that it lacks stake or admission.

              For `weights`, the validator publishes no new scores. `ganglion rounds` says whether its scorer fails, is too slow, or gets no answers. `ganglion dev --once --node NAME` tests the subnet's scorer on this machine, and `ganglion peers` shows whether miners are connected.

              For `answers`, validators do not score the miner. `ganglion rounds` names the cause. If they cannot fetch its answers, check its firewall and upload rate. If they reject them, test the model with `ganglion dev --once -- COMMAND`, where COMMAND starts it, and restart the node after a change.
            explain: "ganglion explain GanglionWorkNotCounted"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionworknotcounted{{ end }}
        - alert: GanglionNoData
          expr: |-
            absent(ganglion_build_info{job="ganglion"})
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "Prometheus scrapes no Ganglion node"
            runbook: |-
              Prometheus scrapes no node, and the other alerts depend on those metrics. Check its targets page, the firewall, and that the job is named `ganglion`. `ganglion config show` has the node's setting `metrics`, which is off by default. `ganglion run --metrics 127.0.0.1:9780` turns it on.
            explain: "ganglion explain GanglionNoData"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionnodata{{ end }}
        - alert: GanglionStandbyDown
          expr: |-
            ((up{job="ganglion"} == 0 and last_over_time(up{job="ganglion"}[1d] offset 1m) or (last_over_time(up{job="ganglion"}[1d]) unless on (job, namespace, subnet, instance) up{job="ganglion"}
            unless on (job, namespace, subnet, instance) group by (job, namespace, instance) (up{job="ganglion"})
            unless on (job, namespace, subnet, instance) last_over_time(up{job="ganglion",listed="true"}[1d])
            unless on (namespace, pod) (label_replace((last_over_time(up{job="ganglion"}[1d]) or last_over_time(ALERTS{job="ganglion",alertname="GanglionDown",alertstate="firing",listed=""}[12h]) or last_over_time(ALERTS{job="ganglion",alertname="GanglionStandbyDown",alertstate="firing",listed=""}[12h])), "statefulset", "${1}", "pod", "(.+)-[0-9]+")
            and on () kube_statefulset_replicas
            and on (namespace) last_over_time(kube_statefulset_replicas[2d])
            unless on (namespace, pod) kube_pod_info{created_by_kind="StatefulSet"}
            unless on (namespace, statefulset) (kube_statefulset_status_replicas < kube_statefulset_replicas))
            unless on (namespace, instance) ganglion:removed
            unless on (instance) ganglion:removed{namespace=""}))
            unless max_over_time(up{job="ganglion"}[1m]) == 1) and on (job, namespace, subnet, instance) ((last_over_time(ganglion_role_intended{job="ganglion",role=~"standby|retired"}[7d]) == 1) or (last_over_time(ganglion_notice{job="ganglion",code="key_in_use"}[7d]) == 1))
            or (max without (alertname, alertstate, severity) (last_over_time(ALERTS{job="ganglion",alertname="GanglionStandbyDown",alertstate="firing",listed=""}[12h])) unless on (job, namespace, subnet, instance) last_over_time(up{job="ganglion"}[1d])
            unless on (job, namespace, instance) last_over_time(up{job="ganglion",subnet=""}[1d]) unless on (namespace, pod) (label_replace((last_over_time(up{job="ganglion"}[1d]) or last_over_time(ALERTS{job="ganglion",alertname="GanglionDown",alertstate="firing",listed=""}[12h]) or last_over_time(ALERTS{job="ganglion",alertname="GanglionStandbyDown",alertstate="firing",listed=""}[12h])), "statefulset", "${1}", "pod", "(.+)-[0-9]+")
            and on () kube_statefulset_replicas
            and on (namespace) last_over_time(kube_statefulset_replicas[2d])
            unless on (namespace, pod) kube_pod_info{created_by_kind="StatefulSet"}
            unless on (namespace, statefulset) (kube_statefulset_status_replicas < kube_statefulset_replicas))
            unless on (namespace, instance) ganglion:removed
            unless on (instance) ganglion:removed{namespace=""})
          for: 9m
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "{{ $labels.instance }}, which is on standby or has a retired or duplicate key, is down"
            runbook: |-
              A node that has no seat in the validator set is down: a standby, which now cannot take over, or one that waits for registration, admission or stake. Read the end of its log, run `ganglion doctor` on its machine, and start it again. If the node's key is retired, or runs on another node, leave it stopped, and remove it from Prometheus instead. While it has a target, its role is forgotten after a week, and it pages as GanglionDown.
            explain: "ganglion explain GanglionStandbyDown"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionstandbydown{{ end }}
        - alert: GanglionNotReady
          expr: |-
            ganglion_ready{job="ganglion"} == 0
          for: 10m
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "{{ $labels.instance }} has not been ready for 10 minutes"
            runbook: |-
              The node stays unready. `ganglion status --ready` gives each reason with a hint: syncing, no peers, a failing worker, a failing disk or a key that may not sign yet. A syncing node becomes ready by itself.
            explain: "ganglion explain GanglionNotReady"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionnotready{{ end }}
        - alert: GanglionNodeWarning
          expr: |-
            max without (level) (ganglion_notice_level{job="ganglion",level=~"warning|problem",
              code!~"clock_wrong|disk_blocked|halted|not_scoring|revision_pending|stake_concentrated",
              code!~"uid_lost|upgrade_needs_consent|vote_wanted|wrong_hotkey"}
            or (ganglion_notice_level{job="ganglion",level="warning",code="not_scoring"}
              unless on (job, namespace, subnet, instance) (ganglion_stake_not_scoring_ratio{job="ganglion"} >= 0.5 or (ganglion_epoch_certified_timestamp_seconds{job="ganglion"} - ganglion_own_weights_certified_timestamp_seconds{job="ganglion"} > (ganglion_scoring_limit_epochs{job="ganglion"} + 2) * ganglion_epoch_length_seconds{job="ganglion"}))))
          for: 10m
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "{{ $labels.instance }} reports the notice {{ $labels.code }}"
            runbook: |-
              The node reports a notice, whose code is in the label `code`. `ganglion status` prints it with its remedy, and `ganglion explain CODE` describes it. For example, `disk_low` means that the disk needs more free space, and `lagging` that the disk or the processor is too slow.
            explain: "ganglion explain GanglionNodeWarning"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionnodewarning{{ end }}
        - alert: GanglionVoteWanted
          expr: |-
            count_values without () ("newest", ganglion_vote_newest{job="ganglion"}
            and ganglion_notice{job="ganglion",code="vote_wanted"} == 1)
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "A proposal awaits the vote of {{ $labels.instance }}"
            runbook: |-
              A proposal, or a vote to undo a revision, lacks this validator's vote. Run `ganglion review`, which shows it and asks. There is no vote against. If you disagree, silence the alert with its label `newest`, so that the next proposal raises it again.
            explain: "ganglion explain GanglionVoteWanted"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionvotewanted{{ end }}
        - alert: GanglionSubnetNotScoring
          expr: |-
            max by (job, subnet) ((
              (ganglion_stake_not_scoring_ratio{job="ganglion"}) * on (namespace, instance) group_left (subnet)
              topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
              or on (namespace, instance) (ganglion_stake_not_scoring_ratio{job="ganglion"})
            )) >= 0.5
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: |-
              In subnet {{ printf "%.12s" $labels.subnet }}, {{ $value | humanizePercentage }} of the stake has stopped scoring
            runbook: |-
              Half of the stake or more has stopped scoring, so pay does not follow work. `ganglion status` names the validators. On their nodes, `ganglion rounds` shows whether the scorer fails or no miner answers. The operators of those scorers or miners get their own pages. If all stopped at an upgrade or revision, the validators can undo it with `ganglion review --undo REVISION`.
            explain: "ganglion explain GanglionSubnetNotScoring"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionsubnetnotscoring{{ end }}
        - alert: GanglionStakeNearHalt
          expr: |-
            max by (job, subnet) ((
              (ganglion_stake_online_ratio{job="ganglion"}) * on (namespace, instance) group_left (subnet)
              topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
              or on (namespace, instance) (ganglion_stake_online_ratio{job="ganglion"})
            )) < 0.8
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: |-
              In subnet {{ printf "%.12s" $labels.subnet }}, only {{ $value | humanizePercentage }} of the stake is online
            runbook: |-
              Under 80% of the stake is online, so losing another validator may halt the subnet. The line `missing` of `ganglion status` names the validators. Contact their operators, and postpone restarts of your own until they return.
            explain: "ganglion explain GanglionStakeNearHalt"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionstakenearhalt{{ end }}
        - alert: GanglionEquivocation
          expr: |-
            max by (job, subnet, kind) ((
              (increase(ganglion_equivocations_total{job="ganglion"}[15m])) * on (namespace, instance) group_left (subnet)
              topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
              or on (namespace, instance) (increase(ganglion_equivocations_total{job="ganglion"}[15m]))
            )) > 0
          labels:
            severity: warning
          annotations:
            summary: |-
              In subnet {{ printf "%.12s" $labels.subnet }}, a hotkey has signed twice ({{ $labels.kind }})
            runbook: |-
              A hotkey signed conflicting messages, and `ganglion epoch show EPOCH` names it. If it is yours, look for a second node with that key or a copied data directory, and stop it immediately. Otherwise you need not act, because the ledger has already applied the evidence.
            explain: "ganglion explain GanglionEquivocation"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionequivocation{{ end }}
        - alert: GanglionDiskSoonFull
          expr: |-
            predict_linear(ganglion_store_free_bytes{job="ganglion"}[6h], 4 * 86400) < 0
            and count_over_time(ganglion_store_free_bytes{job="ganglion"}[6h] offset 10m)
          for: 15m
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "The disk of {{ $labels.instance }} will be full within four days at the current rate"
            runbook: |-
              The disk will fill within four days, and a node with a full disk cannot sign. `ganglion db info` shows what the node uses, and `df -h` what is left. Remove other programs' files, grow the volume, or set `archive = false` so that old epochs are pruned.
            explain: "ganglion explain GanglionDiskSoonFull"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#gangliondisksoonfull{{ end }}
        - alert: GanglionStoreDamaged
          expr: |-
            ganglion_store_set_aside{job="ganglion"} > 0
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "{{ $labels.instance }} has quarantined {{ $value }} damaged parts of its data"
            runbook: |-
              The node quarantined damaged data. It continues with rebuilt tables, but the disk may fail again. Check the disk with `smartctl -a`, then stop the node and run `ganglion db verify`. If that fails, repair the node with `ganglion recover`. Deleting `*.corrupt-*` from the data directory clears the alert.
            explain: "ganglion explain GanglionStoreDamaged"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionstoredamaged{{ end }}
        - alert: GanglionClockSkew
          expr: |-
            abs(ganglion_clock_offset_seconds{job="ganglion"}) > 2
          for: 5m
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "The clock of {{ $labels.instance }} differs from the committee's by {{ $value | humanizeDuration }}"
            runbook: |-
              The node's clock is over 2 s off. Epochs continue, but beyond five minutes it may fail to find peers. Check it with `timedatectl`, and turn on synchronisation with `sudo timedatectl set-ntp true`. If all nodes but one report this, check that one first.
            explain: "ganglion explain GanglionClockSkew"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionclockskew{{ end }}
        - alert: GanglionAnchorLag
          expr: |-
            ganglion_anchor_lag_epochs{job="ganglion"} > 100 and on (job, namespace, subnet, instance) increase(ganglion_anchor_epochs_total{job="ganglion"}[1h]) == 0
          for: 15m
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "{{ $labels.instance }} has {{ $value }} unanchored epochs and finalized no anchor for an hour"
            runbook: |-
              Over 100 epochs await anchoring, which does not affect the subnet. `ganglion anchor status` shows whether the chain is unreachable, fees exceed `anchor_fee_cap` or the account is empty. If it says that anchoring is parked, which means stopped until you act, fix the cause and run `ganglion anchor retry`.
            explain: "ganglion explain GanglionAnchorLag"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionanchorlag{{ end }}
        - alert: GanglionRegistryUnread
          expr: |-
            increase(ganglion_registry_reads_total{job="ganglion",result="failed"}[1h]) > 0
            unless on (job, namespace, subnet, instance) increase(ganglion_registry_reads_total{job="ganglion",result="read"}[1h]) > 0
          for: 30m
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "{{ $labels.instance }} cannot read the registry chain"
            runbook: |-
              The node cannot read the chain from which the subnet takes its participants. The last imported list stays in force, so stake and permits may become stale. `ganglion registry status` shows whether the `registry_rpc` node is down, serves another chain or has an outdated runtime.
            explain: "ganglion explain GanglionRegistryUnread"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionregistryunread{{ end }}
        - alert: GanglionRegistryDiffers
          expr: |-
            increase(ganglion_registry_differs_total{job="ganglion"}[1d]) > 0
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "{{ $labels.instance }} read a registry that differs from the subnet's snapshot of the same block"
            runbook: |-
              The participants that this node read from subtensor differ from those that the subnet imported at the same block. Either its RPC node is wrong or validators with over 1/3 of stake reported false data. Query another RPC node with `ganglion registry show --height`, using the block from `ganglion registry status`. If it matches the subnet, change `registry_rpc`. Otherwise send both digests to the other operators.
            explain: "ganglion explain GanglionRegistryDiffers"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionregistrydiffers{{ end }}
        - alert: GanglionNotEarning
          expr: |-
            (ganglion_role{job="ganglion",role!="observer"} == 1)
            and on (job, namespace, subnet, instance) (
              increase(ganglion_own_paid_rao_total{job="ganglion"}[1h]) == 0
              and increase(ganglion_epochs_certified_total{job="ganglion"}[1h]) > 2
              and increase(ganglion_emission_rao_total{job="ganglion"}[1h]) > 0
              or increase(ganglion_own_paid_rao_total{job="ganglion"}[8h]) == 0
              and increase(ganglion_epochs_certified_total{job="ganglion"}[8h]) > 2
              and increase(ganglion_emission_rao_total{job="ganglion"}[8h]) > 0 and ganglion_epoch_length_seconds{job="ganglion"} >= 600
            )
            unless on (job, namespace, subnet, instance) (ganglion_payout_own_leading{job="ganglion"} == 0 and on (job, namespace, subnet, instance) ganglion_role{job="ganglion",role="miner"} == 1)
            unless on (job, namespace, subnet, instance) ganglion_current{job="ganglion"} == 0
          for: 15m
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "{{ $labels.instance }} ({{ $labels.role }}) earned nothing for an hour while the subnet paid rewards"
            runbook: |-
              The participant earned nothing for an hour. On a miner, `ganglion status` and `ganglion rounds` name the cause, and `ganglion dev --once -- COMMAND` compares its model with the subnet's own. Under the leader rule, the only miner that raises this alert is the leader.

              On a validator, run `ganglion epoch show EPOCH --explain` with the last epoch. Check its permit, the age of its weights and its validator trust, which is near 0 when its weights are far from the others'.
            explain: "ganglion explain GanglionNotEarning"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionnotearning{{ end }}
        - alert: GanglionMarkingFactorLow
          expr: |-
            ganglion_own_marking_factor{job="ganglion"} < 1
          for: 5m
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: |-
              Cross-marking multiplies the dividends of {{ $labels.instance }} by {{ $value | printf "%.3f" }}
            runbook: |-
              The validator and its delegators are losing dividends to cross-marking, and `ganglion status` says which measure is low. Low agreement means that its scores do not match the others', so compare the scorer's version, model and settings with theirs. Low coverage means that too few of its scores could be compared, so run `ganglion rounds`, and look for `not_marked`, `scorer_slow` and missing rounds. The measures are moving averages, so the factor recovers only gradually after a fix.
            explain: "ganglion explain GanglionMarkingFactorLow"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionmarkingfactorlow{{ end }}
        - alert: GanglionMarkingSuspended
          expr: |-
            max by (job, subnet) ((
              (ganglion_marking_suspended{job="ganglion"}) * on (namespace, instance) group_left (subnet)
              topk by (namespace, instance) (1, ganglion_subnet_info{job="ganglion",exported_subnet=""})
              or on (namespace, instance) (ganglion_marking_suspended{job="ganglion"})
            )) == 1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: |-
              In subnet {{ printf "%.12s" $labels.subnet }}, cross-marking is suspended, so no factor is applied
            runbook: |-
              Validators with half of the active stake or more fail cross-marking completely. The ledger takes that to mean that the check does not work in this subnet, and penalises nobody, so copying weights pays again. `ganglion epoch show` shows which measure fails. Either the validators run different scorers, the task cannot be scored repeatably, or `least_agreement` is too high. Align the scorers, or revise the parameters with `ganglion subnet revise`.
            explain: "ganglion explain GanglionMarkingSuspended"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionmarkingsuspended{{ end }}
        - alert: GanglionProbesSkipped
          expr: |-
            (sum without (result) (increase(ganglion_probes_total{job="ganglion",result="skipped"}[1h])) >= 3)
            > 0.5 * sum without (result) (increase(ganglion_probes_total{job="ganglion"}[1h]))
          for: 15m
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "{{ $labels.instance }} skips most of its {{ $labels.source }} probes"
            runbook: |-
              Most of the validator's test calls (probes) give no result, so miners can cheat users unnoticed. Check the reference model. For source `audit`, also check that `audit_gateways` are reachable and share the validator's `audit_token_file`.
            explain: "ganglion explain GanglionProbesSkipped"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#ganglionprobesskipped{{ end }}
        - alert: GanglionGatewayBusy
          expr: |-
            (sum without (route, result) (increase(ganglion_gateway_requests_total{job="ganglion",route!="models",result="busy"}[10m])) >= 5)
            > 0.1 * sum without (route, result) (increase(ganglion_gateway_requests_total{job="ganglion",route!="models",result=~"ok|failed|busy"}[10m]))
          for: 10m
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "The gateway {{ $labels.instance }} has no capacity for more than 10% of calls"
            runbook: |-
              Over 10% of calls find no free capacity. Limit the heaviest users (`ganglion api-key list`), raise `gateway_queue_time` for short bursts, or add miners.
            explain: "ganglion explain GanglionGatewayBusy"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#gangliongatewaybusy{{ end }}
        - alert: GanglionGatewayFailing
          expr: |-
            (sum without (route, result) (increase(ganglion_gateway_requests_total{job="ganglion",route!="models",result="failed"}[10m])) >= 5)
            > 0.1 * sum without (route, result) (increase(ganglion_gateway_requests_total{job="ganglion",route!="models",result=~"ok|failed"}[10m]))
          for: 5m
          labels:
            severity: warning
            subnet: |-
              {{ if $labels.subnet }}{{ $labels.subnet }}{{ else }}{{ with query (printf "ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q} or on () last_over_time(ganglion_subnet_info{job='ganglion',namespace=%[1]q,instance=%[2]q}[7d])" $labels.namespace $labels.instance) }}{{ sortByLabel "subnet" . | first | label "subnet" }}{{ else }}unknown{{ end }}{{ end }}
          annotations:
            summary: "More than 10% of calls through the gateway {{ $labels.instance }} fail"
            runbook: |-
              Over 10% of the gateway's calls fail, and `ganglion_gateway_miner_failures_total` gives the reasons. For `unreachable`, check `ganglion peers`. Otherwise check `ganglion metagraph`, and contact the miners' operators.
            explain: "ganglion explain GanglionGatewayFailing"
            runbook_url: |-
              {{ if match "^https?://" $externalLabels.runbook_base_url }}{{ $externalLabels.runbook_base_url }}#gangliongatewayfailing{{ end }}
