//! What a successor's manifest takes over from its parent, in `subnet show` and `subnet relaunch`.

use std::fmt::Write as _;

use ganglion_api::types::Amount;
use ganglion_types::manifest::Succession;
use ganglion_types::{Hotkey, Manifest, Rao};
use serde::Serialize;

const KINDS: [&str; 4] = ["delegated", "entering", "leaving", "unbonding"];

/// Adds a successor's lines to the head of `subnet show`.
pub(crate) fn show(text: &mut String, manifest: &Manifest) {
    let Some(succession) = manifest.succession() else { return };
    let _ = writeln!(text, "continues  subnet {}", succession.subnet);
    let _ = writeln!(text, "           from its epoch {}", succession.epoch);
    let _ = writeln!(text, "supply     {} units", rao(manifest.genesis_supply()));
    let parts = KINDS.map(|kind| format!("{} {kind}", amount_of(succession, kind)));
    let _ = writeln!(text, "           of which {}", parts.join(", "));
}

/// The object `relaunch` of `subnet show --json`.
#[derive(Serialize)]
pub(crate) struct SuccessionJson {
    subnet: String,
    epoch: u64,
    cut: Option<String>,
    without: Vec<String>,
    supply_rao: Amount,
    delegated_rao: Amount,
    entering_rao: Amount,
    leaving_rao: Amount,
    unbonding_rao: Amount,
}

impl SuccessionJson {
    /// Returns `None` unless the subnet is a successor.
    pub(crate) fn new(manifest: &Manifest) -> Option<Self> {
        let succession = manifest.succession()?;
        let [delegated_rao, entering_rao, leaving_rao, unbonding_rao] =
            KINDS.map(|kind| Amount(amount_of(succession, kind).get()));
        Some(Self {
            subnet: succession.subnet.to_hex(),
            epoch: succession.epoch.get(),
            cut: manifest.parent.map(|cut| cut.to_hex()),
            without: succession.without.iter().map(Hotkey::to_string).collect(),
            supply_rao: Amount(rao(manifest.genesis_supply()).get()),
            delegated_rao,
            entering_rao,
            leaving_rao,
            unbonding_rao,
        })
    }
}

fn amount_of(succession: &Succession, kind: &str) -> Rao {
    total(
        succession
            .amounts
            .iter()
            .filter(|entry| entry.kind.name() == kind)
            .map(|entry| entry.amount),
    )
}

pub(crate) fn total(amounts: impl Iterator<Item = Rao>) -> Rao {
    rao(amounts.map(|amount| u128::from(amount.get())).sum())
}

fn rao(amount: u128) -> Rao {
    // The supply stays below 2^62.
    Rao::new(u64::try_from(amount).unwrap_or(u64::MAX))
}
