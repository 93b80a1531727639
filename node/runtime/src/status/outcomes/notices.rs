//! The notices that say why a node has no uid although it is meant to have one.

use std::path::Path;

use super::membership::{Membership, Observation};
use crate::status::notices::{Level, Notices};

/// Sets or clears the notices `wrong_hotkey` and `uid_lost`. Neither is a problem, which would change
/// the exit code of `doctor`.
pub(super) fn report(
    notices: &Notices,
    known: Option<&Membership>,
    seen: &Observation<'_>,
    file: Option<&Path>,
) {
    let known = known.filter(|known| !known.is_retired);
    notices.update("wrong_hotkey", known.and_then(|known| wrong_hotkey(known, seen, file)));
    notices.update("uid_lost", known.and_then(|known| uid_lost(known, seen)));
}

fn wrong_hotkey(
    known: &Membership,
    seen: &Observation<'_>,
    file: Option<&Path>,
) -> Option<(Level, String)> {
    let Membership { hotkey, uid, .. } = known;
    let me = seen.me.to_string();
    if *hotkey == me {
        return None;
    }

    let role = if known.is_validator { "validator" } else { "miner" };
    let text = format!(
        "This node runs with hotkey {me}, but its data directory used to sign with {hotkey}, as {role} \
         uid {uid}. If you changed the key on purpose, stop the node and delete {}. Otherwise find \
         the right key with `ganglion keys list`, select it with `ganglion keys use NAME`, and restart \
         the node.",
        file?.display()
    );
    Some((Level::Warning, text))
}

fn uid_lost(known: &Membership, seen: &Observation<'_>) -> Option<(Level, String)> {
    let Observation { state, me, .. } = *seen;
    // A node that syncs again may not have reached its registration yet.
    let is_lost = state.epoch().get() >= known.registered_at && state.uid_of(me).is_none();
    if !is_lost || known.hotkey != me.to_string() {
        return None;
    }

    let (cause, remedy) = if state.was_slashed(me) {
        ("It was slashed for signing twice", "Make sure that only one node has its key")
    } else {
        (
            "It was replaced by a newcomer, or deregistered",
            "To take part again, run `ganglion register`",
        )
    };
    let text = format!(
        "This node's hotkey has lost uid {}, and earns nothing. {cause}. {remedy}. If you left on \
         purpose, give the node a new key with `ganglion keys new --name NAME` and `ganglion keys use \
         NAME`, and restart it.",
        known.uid
    );

    // A competition's entries are expected to make way once they have lost.
    let is_entry = !known.is_validator && state.hyperparameters().extensions.competition.is_some();
    Some((if is_entry { Level::Info } else { Level::Warning }, text))
}
