//! Metrics for epochs, agreement, rewards, the registry and anchors.

use super::{Label, Section, Since, Unit, at_most, counter, gauge, histogram, words};

/// Label for the kind of item; `unknown` if it could not be decoded.
const KINDS: Label = words(
    "kind",
    &[
        "weights",
        "weight_commit",
        "weight_reveal",
        "registry_op",
        "evidence",
        "task_batch",
        "output_commit",
        "output_batch",
        "peer_record",
        "inclusion_list",
        "vote",
        "proposal",
        "receipt",
        "task_seed",
        "unknown",
    ],
);
/// Label for the validation result: `accepted`, or the check that rejected the message.
const RESULTS: Label = words(
    "result",
    &[
        "accepted",
        "oversize",
        "malformed",
        "non_canonical",
        "wrong_subnet",
        "wrong_kind",
        "stale",
        "early",
        "future",
        "not_permitted",
        "duplicate",
        "peer_rate",
        "bad_signature",
        "signer_rate",
        "inadmissible",
        "full",
    ],
);
const PHASE: Label = words("phase", &["waiting", "window", "lists", "agreement", "catching_up"]);
pub(super) const UID: &[Label] =
    &[at_most("uid", 4_096, "uids below the setting `metrics_uids`, 256 by default")];
/// Availability of the metrics that need an anchor backend.
const ANCHORED: Since = Since::Where("with anchors");

pub(super) const EPOCHS: Section = Section {
    title: "Epochs",
    text: "",
    metrics: &[
        gauge("ganglion_epoch_closing", Unit::Of("epoch"), "The epoch being closed")
            .since(Since::Event),
        gauge(
            "ganglion_epoch_certified",
            Unit::Of("epoch"),
            "The last certified epoch that this node has",
        )
        .since(Since::Event),
        gauge(
            "ganglion_epoch_certified_timestamp_seconds",
            Unit::Time,
            "When the last certified epoch was closed, according to its committee's clocks",
        ),
        gauge(
            "ganglion_epoch_length_seconds",
            Unit::Seconds,
            "Epoch length under the current rules",
        ),
        gauge(
            "ganglion_epoch_phase",
            Unit::Flag,
            "1 for the phase the node is in, 0 for the others",
        )
        .by(&[PHASE])
        .since(Since::Event),
        histogram("ganglion_epoch_phase_seconds", Unit::Seconds, "Time spent in each phase")
            .by(&[PHASE]),
        histogram(
            "ganglion_epoch_certify_seconds",
            Unit::Seconds,
            "Time from this node's deadline to its decision, excluding fetched epochs",
        ),
        counter(
            "ganglion_epochs_certified_total",
            Unit::Of("epochs"),
            "Epochs certified or fetched since the node started",
        ),
        counter(
            "ganglion_epochs_missed_total",
            Unit::Of("epochs"),
            "Epochs whose certificate this node lacked two epoch lengths after the deadline",
        ),
        gauge(
            "ganglion_sync_epochs_left",
            Unit::Of("epochs"),
            "Epochs still to be fetched, according to peers, including pruned ones; 0 when no peer is ahead",
        ),
        gauge(
            "ganglion_sync_epochs_per_second",
            Unit::Of("epochs per second"),
            "Epochs verified and executed per second while catching up; 0 otherwise",
        )
        .since(Since::Event),
        gauge(
            "ganglion_sync_eta_seconds",
            Unit::Seconds,
            "Time until caught up at this rate; 0 otherwise",
        )
        .since(Since::Event),
        counter(
            "ganglion_sync_epochs_total",
            Unit::Of("epochs"),
            "Epochs fetched and verified since the node started",
        ),
        gauge("ganglion_cut_items", Unit::Of("items"), "Items in the last cut").since(Since::Epoch),
        gauge("ganglion_cut_lists", Unit::Of("lists"), "Inclusion lists that the last cut cites")
            .since(Since::Epoch),
        histogram(
            "ganglion_execute_seconds",
            Unit::Seconds,
            "Time to execute a cut: Yuma and the ledger",
        ),
        counter(
            "ganglion_items_total",
            Unit::Of("items"),
            "Items received, by kind and by the arrival check that rejected them, if any",
        )
        .by(&[KINDS, RESULTS])
        .since(Since::Event),
    ],
};

pub(super) const AGREEMENT: Section = Section {
    title: "Agreement",
    text: "",
    metrics: &[
        gauge(
            "ganglion_agreement_round",
            Unit::Of("round"),
            "Agreement round at the current height, starting at 0",
        )
        .since(Since::Event),
        counter(
            "ganglion_agreement_rounds_total",
            Unit::Of("rounds"),
            "Agreement rounds started; about one per epoch in a healthy subnet",
        ),
        gauge(
            "ganglion_stake_online_ratio",
            Unit::Ratio,
            "Share of the committee's stake that this node hears from now; at 2/3 or less no epoch can be certified",
        )
        .since(Since::Where("while known"))
        .note("Absent after a start, while syncing and while cut off. See [Stake online](operating/subnet-health.md#stake-online)."),
        gauge(
            "ganglion_stake_not_scoring_ratio",
            Unit::Ratio,
            "Share of the committee's stake that has stopped scoring; from 1/2 on, pay does not follow work",
        )
        .since(Since::Where("while known"))
        .note("Absent while the node is not current, or there is nothing to score. See [Stake that scores](operating/subnet-health.md#stake-that-scores)."),
        gauge(
            "ganglion_validator_missing_ratio",
            Unit::Ratio,
            "A validator's share of the committee's stake while this node does not hear from it; 0 otherwise",
        )
        .by(&[at_most("uid", 256, "uids of committee members")])
        .since(Since::Where("while known")),
        gauge("ganglion_stake_total_rao", Unit::Rao, "Total stake of the committee"),
        gauge(
            "ganglion_stake_to_certify_rao",
            Unit::Rao,
            "Minimum stake that exceeds 2/3 of the committee's stake",
        ),
        gauge(
            "ganglion_stake_to_halt_rao",
            Unit::Rao,
            "Minimum stake whose absence halts the subnet",
        ),
        gauge(
            "ganglion_signing",
            Unit::Flag,
            "1 while this node is a committee member and is signing; otherwise /v1/status gives the reason",
        ),
        counter(
            "ganglion_agreement_signed_total",
            Unit::Of("messages"),
            "Lists, proposals and votes that this node signed",
        )
        .by(&[words("step", &["list", "proposal", "prevote", "precommit"])]),
        counter(
            "ganglion_agreement_received_total",
            Unit::Of("messages"),
            "Agreement messages received by gossip or directly from a peer, by the check that rejected them, if any",
        )
        .by(&[
            words(
                "step",
                &["list", "proposal", "prevote", "precommit", "polka", "round_certificate"],
            ),
            RESULTS,
        ])
        .since(Since::Event),
        counter(
            "ganglion_agreement_timeouts_total",
            Unit::Of("waits"),
            "Agreement timeouts that expired; at rebroadcast, messages that may have been lost are sent again",
        )
        .by(&[words("step", &["propose", "prevote", "precommit", "rebroadcast"])]),
        counter(
            "ganglion_root_disagreements_total",
            Unit::Of("times"),
            "Times this node saw a result that differs from its own",
        )
        .by(&[words("by", &["proposed", "certified", "claimed"])])
        .note(
            "`proposed`: a proposed cut has different roots, and this node votes nil. `certified`: a certified cut has different roots; the node compares it with its peers row by row and stops with exit code 4. `claimed`: a peer claims, without proof, to have a different cut.",
        ),
        gauge(
            "ganglion_forks",
            Unit::Of("epochs"),
            "Epochs with two certified cuts; above 0 the node is frozen",
        ),
        counter(
            "ganglion_equivocations_total",
            Unit::Of("offences"),
            "Equivocation evidence that took effect in an epoch decided on this node, excluding fetched epochs",
        )
        .by(&[words("kind", &["vote", "proposal", "weights", "weight_commit"])]),
        counter("ganglion_slashed_rao_total", Unit::Rao, "Stake slashed for equivocation since genesis")
            .since(Since::Epoch),
        gauge(
            "ganglion_clock_offset_seconds",
            Unit::Seconds,
            "This node's clock minus the committee's, at the deadline of the last epoch decided on this node",
        )
        .since(Since::Where("first epoch decided here"))
        .note(
            "A cut records the stake-weighted median of the clocks behind its lists; deadlines stay aligned even if clocks differ.",
        ),
    ],
};

pub(super) const REWARDS: Section = Section {
    title: "Rewards",
    text: "",
    metrics: &[
        counter("ganglion_emission_rao_total", Unit::Rao, "Total paid out by the subnet since genesis, including burned pay")
            .since(Since::Epoch),
        gauge("ganglion_participants", Unit::Of("uids"), "Registered uids, by role")
            .by(&[words("role", &["validator", "miner"])])
            .since(Since::Epoch),
        gauge("ganglion_uid_incentive", Unit::Ratio, "Incentive in the last epoch")
            .by(UID)
            .since(Since::Epoch),
        gauge("ganglion_uid_dividends", Unit::Ratio, "Dividends in the last epoch")
            .by(UID)
            .since(Since::Epoch),
        gauge("ganglion_uid_consensus", Unit::Ratio, "Consensus weight in the last epoch")
            .by(UID)
            .since(Since::Epoch),
        gauge(
            "ganglion_uid_validator_trust",
            Unit::Ratio,
            "Share of a validator's weight that remained after clipping in the last epoch",
        )
        .by(UID)
        .since(Since::Epoch),
        gauge("ganglion_uid_stake_rao", Unit::Rao, "Stake of the uid")
            .by(UID)
            .since(Since::Epoch),
        gauge(
            "ganglion_uid_weight_age_epochs",
            Unit::Of("epochs"),
            "Epochs since a validator's last weight vector or its registration; 0 for a miner",
        )
        .by(UID)
        .since(Since::Epoch),
        gauge(
            "ganglion_uids_left_out",
            Unit::Of("uids"),
            "Uids above the limit, which have no per-uid metrics",
        )
        .since(Since::Epoch),
        gauge(
            "ganglion_activity_cutoff_epochs",
            Unit::Of("epochs"),
            "Age at which a weight vector stops counting",
        ),
        counter(
            "ganglion_reveals_total",
            Unit::Of("rows"),
            "Commit-reveal weight vectors, by outcome; expired means never revealed, or the signer lost its uid",
        )
        .by(&[words(
            "result",
            &["applied", "superseded", "equivocated", "outdated", "expired"],
        )]),
        gauge(
            "ganglion_own_uid",
            Unit::Of("uid"),
            "This node's uid; -1 if it is not registered",
        ),
        gauge("ganglion_own_stake_rao", Unit::Rao, "Stake of this node's uid"),
        gauge(
            "ganglion_own_weight_age_epochs",
            Unit::Of("epochs"),
            "Epochs since this node's last weight vector if it is a validator; 0 otherwise",
        ),
        counter(
            "ganglion_own_paid_rao_total",
            Unit::Rao,
            "Rewards paid for this node's uid since the node started, including its delegators' share",
        ),
        counter(
            "ganglion_tasks_scored_total",
            Unit::Of("tasks"),
            "Tasks that this validator scored",
        ),
        counter(
            "ganglion_rounds_void_total",
            Unit::Of("rounds"),
            "Rounds in which no average score changed: no answer got a score, the scorer declared the round void, or this validator was cut off. Rounds without registered miners do not count",
        )
        .note("A round that is [taken back](spec/tasks.md#4-scores) after it was scored shows only in `ganglion rounds`."),
    ],
};

pub(super) const REGISTRY: Section = Section {
    title: "Registry of another chain",
    text: "These apply to subnets whose participants are registered on another chain ([spec/registry.md](spec/registry.md)). In other subnets the counters exist and stay 0.",
    metrics: &[
        gauge(
            "ganglion_registry_height",
            Unit::Of("block"),
            "Block height of the newest snapshot that this node read, and of the one that the subnet adopted",
        )
        .by(&[words("of", &["read", "taken"])])
        .since(Since::Where("where `registry_rpc` is set")),
        counter(
            "ganglion_registry_reads_total",
            Unit::Of("readings"),
            "Registry reads, by outcome",
        )
        .by(&[words("result", &["read", "failed"])]),
        counter(
            "ganglion_registry_differs_total",
            Unit::Of("snapshots"),
            "Snapshots adopted by the subnet that differ from what this node read at the same block",
        ),
    ],
};

pub(super) const ANCHORS: Section = Section {
    title: "Anchors",
    text: "[ANCHORS.md](ANCHORS.md) describes anchors. Without anchoring the counters exist and stay 0.",
    metrics: &[
        gauge(
            "ganglion_anchor_lag_epochs",
            Unit::Of("epochs"),
            "Certified epochs whose anchor is not final",
        )
        .since(ANCHORED),
        gauge("ganglion_anchor_pending", Unit::Of("anchors"), "Anchors in progress")
            .since(ANCHORED),
        counter(
            "ganglion_anchor_settled_total",
            Unit::Of("anchors"),
            "Anchors that became final, including those of other publishers that this node found",
        ),
        counter(
            "ganglion_anchor_epochs_total",
            Unit::Of("epochs"),
            "Epochs covered by final anchors",
        ),
        counter(
            "ganglion_anchor_transactions_total",
            Unit::Of("transactions"),
            "Transactions signed for anchors, including replacements",
        ),
        counter(
            "ganglion_anchor_undone_total",
            Unit::Of("anchors"),
            "Anchors whose block was reverted; they are retried",
        ),
        counter("ganglion_anchor_failed_total", Unit::Of("failures"), "Anchoring failures")
            .by(&[words(
                "reason",
                &[
                    "unreachable",
                    "rate_limited",
                    "stale",
                    "underpriced",
                    "missing",
                    "funds",
                    "fee_cap",
                    "conflict",
                    "refused",
                    "wrong_chain",
                    "mismatch",
                ],
            )])
            .since(Since::Event),
        gauge("ganglion_anchor_parked", Unit::Flag, "1 while anchoring waits for an operator")
            .since(ANCHORED),
        gauge("ganglion_anchor_held", Unit::Flag, "1 while anchoring waits for funds")
            .since(ANCHORED),
        counter(
            "ganglion_anchor_strangers_total",
            Unit::Of("anchors"),
            "Anchors found whose cuts differ from this node's",
        ),
        gauge(
            "ganglion_anchor_witnesses",
            Unit::Of("nodes"),
            "Other nodes whose anchor logs this node stores",
        )
        .since(Since::Where("with a log of its own")),
        counter(
            "ganglion_anchor_rewrites_total",
            Unit::Of("nodes"),
            "Witnesses proven to have rewritten their log",
        ),
        gauge(
            "ganglion_anchor_fees_units",
            Unit::Of("units of the chain"),
            "Total cost of this node's final anchors since its anchor file was created",
        )
        .since(Since::Where("on a chain with money")),
        gauge(
            "ganglion_anchor_balance_units",
            Unit::Of("units of the chain"),
            "Balance of the paying account, sampled once a minute",
        )
        .since(Since::Where("on a chain with money")),
    ],
};
