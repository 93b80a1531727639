//! Describes what a successor carries over, and what it changes on purpose.

use std::fmt::Write as _;
use std::path::Path;

use ganglion_consensus::ledger::{State, TrackState};
use ganglion_types::manifest::Succession;
use ganglion_types::{Hotkey, Manifest, Rao};
use serde_json::{Value, json};

use crate::cli::exit::Failure;
use crate::cli::{Global, output};
use crate::units;

const KINDS: [&str; 4] = ["delegated", "entering", "leaving", "unbonding"];

/// A successor that has been checked against its parent.
pub(super) struct Report<'a> {
    pub(super) parent: &'a State,
    pub(super) successor: &'a Manifest,
    pub(super) warnings: Vec<String>,
}

fn rao(amount: u128) -> Rao {
    // The supply stays below 2^62.
    Rao::new(u64::try_from(amount).unwrap_or(u64::MAX))
}

fn total(amounts: impl Iterator<Item = Rao>) -> Rao {
    rao(amounts.map(|amount| u128::from(amount.get())).sum())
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

/// Adds a successor's lines to the head of `subnet show`.
pub(in crate::cli::subnet) fn show(text: &mut String, manifest: &Manifest) {
    let Some(succession) = manifest.succession() else { return };
    let _ = writeln!(text, "continues  subnet {}", succession.subnet);
    let _ = writeln!(text, "           from its epoch {}", succession.epoch);
    let _ = writeln!(text, "supply     {} units", rao(manifest.genesis_supply()));
    let parts = KINDS.map(|kind| format!("{} {kind}", amount_of(succession, kind)));
    let _ = writeln!(text, "           of which {}", parts.join(", "));
}

/// Builds the `relaunch` object of `subnet show --json`; null unless the subnet is a successor.
pub(in crate::cli::subnet) fn show_json(manifest: &Manifest) -> Value {
    let Some(succession) = manifest.succession() else { return Value::Null };
    let mut value = json!({
        "subnet": succession.subnet.to_hex(),
        "epoch": succession.epoch.get(),
        "cut": manifest.parent.map(|cut| cut.to_hex()),
        "without": succession.without.iter().map(Hotkey::to_string).collect::<Vec<_>>(),
        "supply_rao": output::rao_json(rao(manifest.genesis_supply())),
    });
    for kind in KINDS {
        value[format!("{kind}_rao")] = output::rao_json(amount_of(succession, kind));
    }
    value
}

impl Report<'_> {
    pub(super) fn print(
        &self,
        global: &Global,
        schema: &str,
        file: &Path,
        footer: &str,
    ) -> Result<(), Failure> {
        let value = json!({
            "path": file.to_string_lossy(),
            "subnet": self.successor.subnet_id().to_hex(),
            "parent": show_json(self.successor),
            "accounts": self.parent.totals().len(),
            "participants": self.successor.participants.len(),
            "changes": self.changes(),
            "warnings": self.all_warnings(),
        });
        super::print(global, schema, value, &(self.text() + footer))
    }

    pub(super) fn text(&self) -> String {
        let Self { parent, successor, .. } = self;
        let mut text = format!("successor  {}\n", successor.subnet_id());
        show(&mut text, successor);
        let accounts = parent.totals().len();
        let uids = successor.participants.len();
        let _ =
            writeln!(text, "unchanged  the supply, and the total of each of {accounts} accounts");
        let _ = writeln!(text, "           {uids} registrations, and the parameters in force");
        for track in TrackState::active(parent) {
            if let Some(name) = track.name() {
                let _ = writeln!(text, "           the track {name}, with its miners");
            }
            if let Some(uid) = track.leader_uid() {
                let _ = writeln!(text, "           the leader, uid {uid}");
            }
        }
        text.push_str("\nChanged on purpose:\n");
        for change in self.changes() {
            let _ = writeln!(text, "  {change}");
        }
        for warning in self.all_warnings() {
            let _ = writeln!(text, "WARNING: {warning}");
        }
        text
    }

    fn without(&self) -> &[Hotkey] {
        self.successor.succession().map_or(&[], |succession| &succession.without)
    }

    fn changes(&self) -> Vec<String> {
        let parent = self.parent;
        let wait = parent.hyperparameters().unbonding_epochs;
        let left_out = parent
            .participants()
            .filter(|(_, participant)| self.without().contains(&participant.hotkey));
        let mut changes: Vec<String> = left_out
            .map(|(uid, participant)| {
                let hotkey = participant.hotkey;
                let stake = participant.stake;
                format!("uid {uid} {hotkey}: its {stake} units of stake unbond for {wait} epochs.")
            })
            .collect();
        for number in parent.revisions().keys() {
            changes.push(format!(
                "Revision {number} is not yet in force, and must be proposed again."
            ));
        }
        if let Some(upgrade) = parent.last_upgrade() {
            let number = upgrade.revision;
            changes.push(match upgrade.returns_at {
                Some(_) => format!(
                    "The decided rollback of revision {number} is dropped, so its code and params \
                     stay in force."
                ),
                None => format!("Revision {number} can no longer be undone."),
            });
        }
        if self.successor.genesis_time > units::now_ms() {
            let time = units::show_time(self.successor.genesis_time);
            changes.push(format!("The first epoch does not begin before {time}; `subnet relaunch --genesis-time` sets that."));
        }
        changes
            .push("Epochs and nonces restart at 0. Weights, bonds and trials begin again.".into());
        changes
    }

    fn all_warnings(&self) -> Vec<String> {
        let members = self.parent.committee();
        let staying = members.iter().filter(|member| !self.without().contains(&member.hotkey));
        let all = total(members.iter().map(|member| member.stake));
        let remaining = total(staying.map(|member| member.stake));
        let mut warnings = self.warnings.clone();
        if u128::from(remaining.get()) * 3 < u128::from(all.get()) {
            warnings.push(format!(
                "only {remaining} of the committee's {all} units stay, so the validators that are left \
                 out can continue the parent on their own."
            ));
        }
        warnings
    }
}
