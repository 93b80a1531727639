//! What `ganglion verify` reports of a valid proof.

use std::fmt::Write as _;

use ganglion_api::TrackOutcome;
use ganglion_api::competition::PayoutOutcome;
use ganglion_api::types::{Amount, MarkingReport};
use ganglion_base::text;
use ganglion_consensus::ledger::{ResultExtensions, ResultRow};
use ganglion_consensus::proof::Checkpoint;
use ganglion_runtime::proofs::Claim;
use ganglion_types::{Rao, SubnetId};
use serde::Serialize;

use crate::cli::inspect::anchored::Anchored;
use crate::cli::inspect::payout;

/// Properties that a proof cannot establish, listed in every report.
const NOT_CHECKED: [&str; 4] = [
    "that the checkpoint is right: you supplied it, and everything else depends on it",
    "that the items behind the cuts are still available",
    "that the roots follow from the items: replay the epoch for that",
    "that the last cut was anchored anywhere outside the subnet",
];
const PUBLISHER_NOT_CHECKED: &str =
    "that the publisher anchors only true cuts: you named it, and everything else depends on it";

#[derive(Serialize)]
pub(super) struct Report {
    holds: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) direction: Option<&'static str>,
    subnet: String,
    checkpoint: Trusted,
    cut: String,
    #[serde(flatten)]
    claim: Proved,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) header: Option<Header>,
    #[serde(skip_serializing_if = "Option::is_none")]
    anchor: Option<Anchored>,
    checked: Vec<String>,
    not_checked: Vec<&'static str>,
}

#[derive(Serialize)]
struct Trusted {
    epoch: u64,
    cut_id: String,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Proved {
    Payout { epoch: u64, uid: u16, hotkey: String, row: Option<Row> },
    EraPay { era: Era, coldkey: String, pay: Pay },
}

#[derive(Serialize)]
struct Row {
    coldkey: String,
    paid_rao: Amount,
    paid: String,
    consensus: u16,
    incentive: u16,
    dividends: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    marking: Option<MarkingReport>,
}

#[derive(Serialize)]
struct Era {
    first: u64,
    last: u64,
}

#[derive(Serialize)]
struct Pay {
    share: String,
    mining: String,
    mining_rao: Amount,
    validating: String,
    validating_rao: Amount,
    delegators: String,
    delegators_rao: Amount,
}

/// What the epoch's result says beside its rows.
#[derive(Serialize)]
pub(super) struct Header {
    #[serde(flatten)]
    payout: PayoutOutcome,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tracks: Vec<TrackOutcome>,
}

impl From<ResultExtensions> for Header {
    fn from(header: ResultExtensions) -> Self {
        Self { payout: header.into(), tracks: TrackOutcome::all(&header) }
    }
}

impl From<ResultRow> for Row {
    fn from(row: ResultRow) -> Self {
        Self {
            coldkey: row.coldkey.to_string(),
            paid_rao: Amount(row.paid.get()),
            paid: row.paid.to_string(),
            consensus: row.consensus,
            incentive: row.incentive,
            dividends: row.dividends,
            marking: row.marking.map(MarkingReport::from),
        }
    }
}

impl From<Claim> for Proved {
    fn from(claim: Claim) -> Self {
        let units = |rao| Rao::new(rao).to_string();
        match claim {
            Claim::Payout { epoch, uid, hotkey, row } => Self::Payout {
                epoch: epoch.get(),
                uid: uid.get(),
                hotkey: hotkey.to_string(),
                row: ResultRow::from_bytes(&row).map(Row::from),
            },
            Claim::EraPay { era, coldkey, pay } => Self::EraPay {
                era: Era { first: era.first, last: era.last },
                coldkey: coldkey.to_string(),
                pay: Pay {
                    share: pay.share.to_string(),
                    mining: units(pay.mining),
                    mining_rao: Amount(pay.mining),
                    validating: units(pay.validating),
                    validating_rao: Amount(pay.validating),
                    delegators: units(pay.delegators),
                    delegators_rao: Amount(pay.delegators),
                },
            },
        }
    }
}

impl Report {
    /// Reports that `claim` follows from `cut`, and that from the `trusted` one.
    pub(super) fn new(
        subnet: SubnetId,
        trusted: Checkpoint,
        cut: Checkpoint,
        claim: Claim,
        checked: Vec<String>,
    ) -> Self {
        Self {
            holds: true,
            direction: None,
            subnet: subnet.to_hex(),
            checkpoint: Trusted { epoch: trusted.epoch.get(), cut_id: trusted.cut.to_hex() },
            cut: cut.cut.to_hex(),
            claim: claim.into(),
            header: None,
            anchor: None,
            checked,
            not_checked: NOT_CHECKED.into(),
        }
    }

    /// Records that an anchor's publisher is trusted instead of a checkpoint.
    pub(super) fn trust_publisher(&mut self, knows_subnet: bool) {
        self.not_checked[0] = PUBLISHER_NOT_CHECKED;
        if !knows_subnet {
            self.not_checked
                .insert(1, "that this is your subnet: compare its id, or add --genesis");
        }
    }

    pub(super) fn add_anchor(&mut self, anchor: Anchored) {
        self.checked
            .push("the anchor names the proven cut, by its id or by its path in the range".into());
        self.checked.extend(anchor.checked.iter().map(ToString::to_string));
        // The last entry says that anchoring was not checked, which is no longer true.
        self.not_checked.pop();
        self.not_checked.extend(&anchor.not_checked);
        self.anchor = Some(anchor);
    }

    pub(super) fn text(&self) -> String {
        let mut text = String::new();
        let mut line = |name: &str, value: &str| {
            let _ = writeln!(text, "{name:11} {}", text::line(value));
        };

        match &self.claim {
            Proved::EraPay { era, coldkey, pay } => {
                line("proven", &format!("the era of epochs {} to {}", era.first, era.last));
                line("coldkey", coldkey);
                line("mining", &format!("{} units", pay.mining));
                line("validating", &format!("{} units", pay.validating));
                line("delegators", &format!("{} units", pay.delegators));
            }
            Proved::Payout { epoch, uid, hotkey, row } => {
                line("proven", &format!("epoch {epoch}, uid {uid}"));
                line("hotkey", hotkey);
                if let Some(Row { paid, coldkey, marking, .. }) = row {
                    line("paid", &format!("{paid} units to {coldkey}"));
                    if let Some(marking) = marking {
                        line("marking", &marking.reason);
                    }
                }
            }
        }
        if let Some(header) = &self.header {
            for (name, value) in payout::lines(&header.payout, &header.tracks) {
                line(name, &value);
            }
        }

        line("subnet", &self.subnet);
        // A backward proof's cut is its checkpoint.
        if self.direction.is_none() {
            line("cut", &self.cut);
        }
        let Trusted { epoch, cut_id } = &self.checkpoint;
        line("checkpoint", &format!("epoch {epoch}, cut {cut_id}"));
        if let Some(Anchored { publisher, chain, height, transaction, time, .. }) = &self.anchor {
            let time = time.map_or("null".into(), |time| time.to_string());
            line("anchored", &format!("by {publisher} on {chain}, block {height}"));
            line("transaction", transaction);
            line("since", &format!("Unix time {time} by the chain's clock"));
        }

        self.checked.iter().for_each(|entry| line("checked", entry));
        self.not_checked.iter().for_each(|entry| line("NOT checked", entry));
        text
    }
}
