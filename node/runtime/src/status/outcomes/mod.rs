//! Tracks the role that a node is meant to have, and when its work in that role last counted
//! (`docs/operating/outcomes.md`).
//!
//! The driver advances the times, and readers compare them with their own clock. A driver that is
//! stuck therefore shows as times that grow old, without any help from that driver.

pub mod file;
mod membership;
mod notices;
#[cfg(test)]
mod tests;

use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock};

use ganglion_api::states::Phase;
use ganglion_api::{IntendedRole, OwnOutcomes};
use ganglion_base::lock;
use ganglion_base::units::now_ms;
use ganglion_consensus::ledger::State;
use ganglion_types::{Epoch, Hotkey, Role};
use tokio::sync::watch;

use self::membership::Membership;
use super::condition::{scoring_limit_epochs, start_ms};
use super::view::View;

pub(crate) use self::membership::Observation;

/// The part of the view that outcomes are derived from.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outcomes {
    membership: Arc<watch::Sender<Option<Membership>>>,
    setup: Arc<OnceLock<Setup>>,
    /// The first epoch of the package that lacks this node's consent.
    unconsented_from: Arc<Mutex<Option<Epoch>>>,
}

#[derive(Debug)]
struct Setup {
    file: PathBuf,
    /// The role for which `join` or `init` set the node up.
    configured_role: Option<Role>,
}

/// A kind of work whose last success is tracked.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Work {
    List,
    Weights,
    Answers,
}

/// Updates the membership and its notices.
pub(crate) fn observe(view: &View, seen: &Observation<'_>) {
    view.outcomes.membership.send_if_modified(|known| {
        let next = Membership::next(known.clone(), seen);
        std::mem::replace(known, next) != *known
    });

    let known = view.outcomes.membership.borrow().clone();
    let file = view.outcomes.setup.get().map(|setup| setup.file.as_path());
    notices::report(view.notices(), known.as_ref(), seen, file);
}

/// Like [`observe`], for a node that has not heard from its peers yet.
fn observe_outdated(view: &View) {
    let (state, me) = view.read(|now| (Arc::clone(&now.state), now.hotkey));
    observe(view, &Observation { state: &state, me: &me, is_current: false, wall_ms: now_ms() });
}

/// Records that this node's work counted in the cut that produced `state`, or that none was due.
pub(crate) fn record(view: &View, work: Work, state: &State, me: &Hotkey) {
    let Some(uid) = state.uid_of(me) else { return };
    view.outcomes.membership.send_if_modified(|known| {
        // With the wrong hotkey, the work is not that of the uid which the directory is meant for.
        let Some(known) = known.as_mut().filter(|known| known.uid == uid.get()) else {
            return false;
        };
        let last = match work {
            Work::List => &mut known.list_ms,
            Work::Weights if known.is_validator => &mut known.weights_ms,
            Work::Answers if !known.is_validator => &mut known.scored_ms,
            Work::Weights | Work::Answers => return false,
        };
        let is_later = state.chain().time > *last;
        *last = state.chain().time.max(*last);
        is_later
    });
}

impl View {
    /// Publishes the first epoch of a decided package that lacks this node's consent, if there is one.
    pub fn set_unconsented_from(&self, epoch: Option<Epoch>) {
        *lock(&self.outcomes.unconsented_from) = epoch;
    }
}

/// Returns the node's outcomes, for both `/v1/status` and the metrics. A node that is still joining
/// has none, because it has only the genesis state.
#[must_use]
pub fn own_outcomes(view: &View) -> Option<OwnOutcomes> {
    let (state, me, phase) =
        view.read(|now| (Arc::clone(&now.state), now.hotkey, now.phase.clone()));
    if phase == Phase::Joining {
        return None;
    }

    let known = view.outcomes.membership.borrow().clone();
    let role = intended_role(view, known.as_ref(), &state, &me);
    let wall_ms = now_ms();

    // No work is due before the first epoch, for which a launch may wait for days.
    let has_begun = state.epoch() > Epoch::GENESIS;
    let time_for = |wanted: IntendedRole, last: fn(&Membership) -> u64| {
        let known = known.as_ref()?;
        (role == wanted).then(|| if has_begun { last(known) } else { wall_ms })
    };
    let applies = |epoch: Epoch| {
        let is_in_force = epoch <= state.next_epoch();
        if is_in_force { state.chain().time } else { start_ms(&state, epoch, wall_ms) }
    };

    let unconsented_from = *lock(&view.outcomes.unconsented_from);
    Some(OwnOutcomes {
        intended_role: role,
        registered: state.uid_of(&me).is_some(),
        list_certified_ms: time_for(IntendedRole::Validator, |known| known.list_ms),
        weights_certified_ms: time_for(IntendedRole::Validator, |known| known.weights_ms),
        scored_ms: time_for(IntendedRole::Miner, |known| known.scored_ms),
        scoring_limit_epochs: scoring_limit_epochs(&state),
        upgrade_applies_ms: unconsented_from.map(applies),
    })
}

fn intended_role(
    view: &View,
    known: Option<&Membership>,
    state: &State,
    me: &Hotkey,
) -> IntendedRole {
    let is_competition = state.hyperparameters().extensions.competition.is_some();
    let is_configured = view.outcomes.setup.get().is_some_and(|it| it.configured_role.is_some());
    match known {
        Some(known) if known.is_retired => IntendedRole::Retired,
        Some(known) if known.is_validator => IntendedRole::Validator,
        Some(_) if is_competition => IntendedRole::Contestant,
        Some(_) => IntendedRole::Miner,
        None if state.uid_of(me).is_some() => IntendedRole::Standby,
        None if state.uid_behind(me).is_some() => IntendedRole::Retired,
        None if is_configured => IntendedRole::Standby,
        None => IntendedRole::Observer,
    }
}
