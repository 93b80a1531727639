//! Metrics for the gateway, a miner's calls and a validator's probes.

use ganglion_gateway::metrics::{
    AUDIT_RESULTS, MINER_RESULTS, PROBE_RESULTS, REASONS, RESULTS, ROUTES, SOURCES,
};

use super::{Section, Unit, counter, gauge, histogram, words};

const CALL: Unit = Unit::Of("calls");

pub(super) const CALLS: Section = Section {
    title: "Gateway and calls",
    text: "",
    metrics: &[
        counter(
            "ganglion_gateway_requests_total",
            Unit::Of("requests"),
            "Requests to the OpenAI routes, by outcome",
        )
        .by(&[words("route", &ROUTES), words("result", &RESULTS)]),
        gauge(
            "ganglion_gateway_active_calls",
            CALL,
            "Requests that the gateway is serving, queued ones included",
        ),
        gauge(
            "ganglion_gateway_queued_calls",
            CALL,
            "Calls that wait for a miner that is not busy",
        ),
        histogram(
            "ganglion_gateway_first_token_seconds",
            Unit::Seconds,
            "Time from a request to its first output, queueing and failover included",
        ),
        counter(
            "ganglion_gateway_tokens_total",
            Unit::Of("tokens"),
            "Tokens of completed calls, as miners report them",
        )
        .by(&[words("kind", &["prompt", "completion"])]),
        counter(
            "ganglion_gateway_miner_failures_total",
            Unit::Of("attempts"),
            "Attempts at a miner that failed; most are repeated at another",
        )
        .by(&[words("reason", &REASONS)]),
        counter("ganglion_miner_calls_total", CALL, "Users' calls to this miner, by outcome")
            .by(&[words("result", &MINER_RESULTS)]),
        gauge("ganglion_miner_active_calls", CALL, "Users' calls that this miner is serving"),
        gauge(
            "ganglion_miner_call_capacity",
            CALL,
            "Users' calls that this miner serves at once; 0 before its first",
        ),
        counter(
            "ganglion_probes_total",
            Unit::Of("probes"),
            "This validator's probes, by gateway and outcome; skipped and excused ones count against no miner",
        )
        .by(&[words("source", &SOURCES), words("result", &PROBE_RESULTS)]),
        counter(
            "ganglion_audited_calls_total",
            CALL,
            "Users' calls that this validator has sampled, by gateway and outcome; a served call counts again when it is verified",
        )
        .by(&[words("source", &SOURCES), words("result", &AUDIT_RESULTS)]),
    ],
};
