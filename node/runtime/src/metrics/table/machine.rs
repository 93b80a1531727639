//! Metrics for the node's status, disk, worker, HTTP API and process.

use super::{Label, Section, Since, Unit, at_most, counter, gauge, histogram, words};
use crate::rounds::report::{Cause, Outcome};

const METHOD: Label = words(
    "method",
    &[
        "hello",
        "forward",
        "make_task",
        "score",
        "start_episode",
        "step",
        "check_environment",
        "weigh",
        "feedback",
        "health",
        "make_probe",
        "score_probe",
    ],
);
const ROUTE: Label =
    at_most("route", 80, "the paths of [API.md](API.md), and `none` for unknown ones");
/// Availability of the metrics that are read from `/proc`.
const LINUX: Since = Since::Where("Linux");

pub(super) const NODE: Section = Section {
    title: "Node",
    text: "",
    metrics: &[
        gauge("ganglion_build_info", Unit::Flag, "Always 1; the labels identify the build").by(&[
            at_most("version", 1, "the program's version"),
            at_most("commit", 1, "the commit of a release build, else `unknown`"),
        ]),
        gauge("ganglion_subnet_info", Unit::Flag, "Always 1; the labels identify the subnet").by(&[
            at_most("subnet", 1, "the subnet id"),
            at_most("name", 1, "the name in the manifest"),
        ]),
        gauge(
            "ganglion_ready",
            Unit::Flag,
            "1 while the node is ready; otherwise /readyz gives the reason",
        ),
        gauge(
            "ganglion_current",
            Unit::Flag,
            "0 while the node is syncing, joining or cut off: gauges of the ledger may then be out of date",
        ),
        gauge(
            "ganglion_notice",
            Unit::Flag,
            "1 while a notice applies; `ganglion status` shows its text",
        )
        .by(&[words("code", crate::status::notices::CODES)]),
        gauge("ganglion_notice_level", Unit::Flag, "1 for each notice that applies, with its urgency")
        .by(&[at_most("code", crate::status::notices::CODES.len(), "as in `ganglion_notice`"), words("level", &["info", "warning", "problem"])])
        .since(Since::Where("while a notice applies")),
        gauge("ganglion_vote_newest", Unit::Of("id"), "The newest proposal's id, or candidate's uid, that awaits this validator's vote; -1 if none")
        .by(&[words("code", &["vote_wanted", "admission_wanted"])]),
        gauge("ganglion_role", Unit::Flag, "1 for the role of this node, 0 for the others")
            .by(&[words("role", &["validator", "miner", "observer"])]),
        gauge(
            "ganglion_role_intended",
            Unit::Flag,
            "1 for the role that this node is meant to have, 0 for the others; a lost uid or a wrong hotkey does not change it",
        )
        .by(&[words(
            "role",
            &["validator", "miner", "contestant", "standby", "retired", "observer"],
        )])
        .note("[Outcomes](operating/outcomes.md) defines the roles, and the timestamps below."),
        gauge(
            "ganglion_own_registered",
            Unit::Flag,
            "1 if this node's hotkey has a uid in the last certified state",
        ),
        gauge(
            "ganglion_own_list_certified_timestamp_seconds",
            Unit::Time,
            "Time of the last cut that cited this validator's inclusion list",
        )
        .since(Since::Where("while meant to validate")),
        gauge(
            "ganglion_own_weights_certified_timestamp_seconds",
            Unit::Time,
            "Time of the last cut that had new weights of this validator, or in which none were due",
        )
        .since(Since::Where("while meant to validate")),
        gauge(
            "ganglion_own_scored_timestamp_seconds",
            Unit::Time,
            "Time of the last cut at which validators scored this miner above 0, or had stopped scoring anybody",
        )
        .since(Since::Where("while meant to mine")),
        gauge(
            "ganglion_scoring_limit_epochs",
            Unit::Of("epochs"),
            "Epochs for which a working validator of this subnet may publish no weights",
        ),
        gauge(
            "ganglion_upgrade_applies_timestamp_seconds",
            Unit::Time,
            "Expected start of the approved package that lacks this node's consent; the last cut's time once it is in force",
        )
        .since(Since::Where("while consent is missing")),
        gauge(
            "ganglion_lag_seconds",
            Unit::Seconds,
            "Time within the last epoch length that the node waited for disk syncs, or was not run",
        )
        .by(&[words("cause", &["disk", "processor"])]),
        counter(
            "ganglion_driver_mail_lost_total",
            Unit::Of("events"),
            "Events dropped because the driver's mailbox was full; above 0 the machine is overloaded",
        ),
        counter(
            "ganglion_log_lines_withheld_total",
            Unit::Of("lines"),
            "Log lines dropped by the rate limit or because the log output was blocked",
        ),
    ],
};

pub(super) const STORE: Section = Section {
    title: "Disk",
    text: "",
    metrics: &[
        gauge(
            "ganglion_store_suspended",
            Unit::Flag,
            "1 while signing is suspended because the disk is not writable (full, over quota, read-only); /readyz gives the reason",
        ),
        counter(
            "ganglion_store_suspensions_total",
            Unit::Of("times"),
            "Times the disk became unwritable since the node started",
        ),
        gauge("ganglion_store_bytes", Unit::Bytes, "Disk space used by each part of the data directory")
            .by(&[words(
                "part",
                &[
                    "certificate_log",
                    "tables",
                    "snapshots",
                    "agreement_log",
                    "watermark",
                    "local",
                    "anchors",
                    "worker",
                    "prizes",
                    "log",
                    "forks",
                    "settings",
                    "lock",
                    "ballast",
                    "set_aside",
                    "unfinished",
                    "strays",
                ],
            )])
            .note("Sampled every 15 s, like the next two metrics. [spec/storage.md](spec/storage.md) describes each part."),
        gauge(
            "ganglion_store_free_bytes",
            Unit::Bytes,
            "Disk space available to this node on the file system of the data directory",
        ),
        gauge(
            "ganglion_store_set_aside",
            Unit::Of("parts"),
            "Damaged parts that were quarantined and are still in the data directory",
        ),
        gauge(
            "ganglion_store_blocked_seconds",
            Unit::Seconds,
            "Time for which the write or sync that is now under way has lasted; 0 without one",
        ),
        histogram(
            "ganglion_store_commit_seconds",
            Unit::Seconds,
            "Time to store a decided epoch durably",
        ),
        histogram(
            "ganglion_store_sync_seconds",
            Unit::Seconds,
            "Time to make signed statements durable before they are sent",
        ),
    ],
};

pub(super) const WORKER: Section = Section {
    title: "Worker",
    text: "",
    metrics: &[
        histogram(
            "ganglion_worker_call_seconds",
            Unit::Seconds,
            "Time from calling the worker to its reply or the call's failure, including queueing",
        )
        .by(&[METHOD]),
        counter(
            "ganglion_worker_calls_total",
            Unit::Of("calls"),
            "Calls to the worker; late counts replies that arrived after the caller stopped waiting",
        )
        .by(&[
            METHOD,
            words(
                "result",
                &[
                    "ok",
                    "busy",
                    "timeout",
                    "not_ready",
                    "went_down",
                    "refused",
                    "malformed",
                    "too_large",
                    "not_json",
                    "stopped",
                    "late",
                ],
            ),
        ]),
        gauge("ganglion_worker_up", Unit::Flag, "1 while the worker takes calls; 0 while it starts, is down or is unhealthy")
            .since(Since::Where("with a worker")),
        counter(
            "ganglion_worker_restarts_total",
            Unit::Of("times"),
            "Times the worker went down and was scheduled to restart",
        ),
        counter(
            "ganglion_round_tasks_total",
            Unit::Of("tasks"),
            "Round tasks that this miner received, by outcome",
        )
        .by(&[words("result", &Outcome::NAMES)]),
        counter(
            "ganglion_round_problems_total",
            Unit::Of("rounds"),
            "Rounds in which this node lost score or could not score miners, by cause",
        )
        .by(&[words("cause", Cause::NAMES)])
        .note("`ganglion rounds` explains each cause."),
        counter(
            "ganglion_bundle_bytes_total",
            Unit::Bytes,
            "Bytes of task and answer bundles that this node served and fetched",
        )
        .by(&[words("direction", &["sent", "received"])]),
        counter(
            "ganglion_submission_bytes_total",
            Unit::Bytes,
            "Bytes of submissions that this node served to peers and fetched from them",
        )
        .by(&[words("direction", &["sent", "received"])]).since(Since::Where("in a competition")),
        gauge(
            "ganglion_submission_disk_bytes",
            Unit::Bytes,
            "Size of the submissions in the data directory, packed and unpacked",
        ).since(Since::Where("in a competition")),
        gauge(
            "ganglion_submissions_missing",
            Unit::Of("submissions"),
            "Submissions that this node should hold and does not hold completely",
        ).since(Since::Where("in a competition")),
    ],
};

pub(super) const HTTP: Section = Section {
    title: "HTTP",
    text: "",
    metrics: &[counter(
        "ganglion_http_requests_total",
        Unit::Of("requests"),
        "HTTP requests answered",
    )
    .by(&[ROUTE, at_most("status", 32, "the status code of the response")])],
};

pub(super) const PROCESS: Section = Section {
    title: "Process",
    text: "",
    metrics: &[
        histogram("ganglion_http_request_seconds", Unit::Seconds, "Time to answer a request")
            .by(&[ROUTE]),
        counter(
            "ganglion_http_rejected_total",
            Unit::Of("requests"),
            "Error responses, by error code; a not-ready response does not count",
        )
        .by(&[words(
            "reason",
            &[
                "bad_request",
                "not_found",
                "gone",
                "method_not_allowed",
                "too_large",
                "unsupported_media_type",
                "wrong_host",
                "forbidden",
                "refused",
                "unavailable",
                "timeout",
                "internal",
            ],
        )]),
        gauge(
            "ganglion_http_answering",
            Unit::Of("requests"),
            "Requests in progress, including the metrics request itself",
        ),
        counter("ganglion_tasks_total", Unit::Of("tasks"), "External tasks, by outcome")
            .by(&[words("result", &["answered", "unanswered", "no_miners"])]),
        histogram(
            "ganglion_task_seconds",
            Unit::Seconds,
            "Time from receiving an external task to its answers or its timeout",
        ),
        gauge("ganglion_process_resident_memory_bytes", Unit::Bytes, "Resident memory")
            .since(LINUX),
        gauge("ganglion_process_max_fds", Unit::Of("files"), "Limit on open file descriptors")
            .since(LINUX),
        gauge(
            "ganglion_process_memory_limit_bytes",
            Unit::Bytes,
            "The lower of the process's cgroup memory limit and the machine's memory",
        )
        .since(LINUX),
        gauge(
            "ganglion_memory_available_bytes",
            Unit::Bytes,
            "Memory left for the node and its worker together, on the machine and within its cgroup's limits",
        )
        .since(LINUX),
        gauge(
            "ganglion_memory_budget_bytes",
            Unit::Bytes,
            "Memory that the node and its worker may use before the kernel throttles or kills them",
        )
        .since(LINUX),
        gauge(
            "ganglion_worker_memory_bytes",
            Unit::Bytes,
            "Memory of the processes that the node has started, without mapped files",
        )
        .since(LINUX)
        .note("A model server behind `worker_url`, a remote worker and GPU memory do not count."),
        counter(
            "ganglion_process_cpu_seconds_total",
            Unit::Seconds,
            "Processor time used, user and system",
        )
        .since(LINUX),
        gauge("ganglion_process_open_fds", Unit::Of("files"), "Open file descriptors").since(LINUX),
        gauge("ganglion_process_uptime_seconds", Unit::Seconds, "Time since the process started"),
        gauge(
            "ganglion_runtime_workers",
            Unit::Of("threads"),
            "Runtime threads that run the network and HTTP tasks",
        ),
        gauge("ganglion_runtime_tasks", Unit::Of("tasks"), "Live tasks in the async runtime"),
        counter(
            "ganglion_runtime_busy_seconds_total",
            Unit::Seconds,
            "Total busy time of the runtime threads",
        )
        .note("Divide its rate by the number of threads to get their utilization."),
    ],
};
