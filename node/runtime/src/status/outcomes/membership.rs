//! Decides which uid a data directory is meant to work for.
//!
//! The ledger alone cannot tell a miner that lost its uid from an observer, or a validator with the
//! wrong hotkey from a standby. The node therefore remembers the last uid that it worked for.

use ganglion_consensus::ledger::{Participant, State};
use ganglion_types::{Epoch, Hotkey, Role, Uid};
use serde::{Deserialize, Serialize};

/// A registration under which this directory has mined, or validated with a seat, and when its work
/// last counted. Times are Unix milliseconds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Membership {
    pub(super) hotkey: String,
    pub(super) uid: u16,
    /// The epoch of the registration. A rotation keeps it, and a newcomer at the same uid has another.
    pub(super) registered_at: u64,
    pub(super) is_validator: bool,
    /// Whether a rotation has given the uid to another hotkey.
    pub(super) is_retired: bool,
    /// The key that the node ran with while `hotkey` still had its uid.
    wrong_hotkey: Option<String>,
    pub(super) list_ms: u64,
    pub(super) weights_ms: u64,
    pub(super) scored_ms: u64,
    /// Whether only an outdated state has shown the membership. It is then neither stored nor
    /// remembered, because a node that syncs passes through registrations that ended long ago.
    #[serde(skip)]
    pub(super) is_provisional: bool,
}

/// What a node sees at one moment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Observation<'a> {
    pub(crate) state: &'a State,
    /// The hotkey that the node has loaded.
    pub(crate) me: &'a Hotkey,
    /// Whether `state` is the subnet's latest.
    pub(crate) is_current: bool,
    pub(crate) wall_ms: u64,
}

impl Observation<'_> {
    fn participant(&self) -> Option<&Participant> {
        self.state.participant(self.state.uid_of(self.me)?)
    }
}

impl Membership {
    /// Returns the membership that follows `known`.
    pub(super) fn next(known: Option<Self>, seen: &Observation<'_>) -> Option<Self> {
        let held = Self::held(seen);
        let Some(mut known) = known else { return held };
        if known.is_provisional {
            let is_unchanged = |held: &Self| held.is_provisional && held.is_same(&known);
            return if held.as_ref().is_some_and(is_unchanged) { Some(known) } else { held };
        }

        if let Some(holder) = known.holder(seen.state) {
            known.is_retired = holder.hotkey.to_string() != known.hotkey;
        }
        let held = held.map(|held| Self { is_provisional: false, ..held });
        if known.hotkey == seen.me.to_string() {
            known.with_own_key(held, seen)
        } else {
            known.with_other_key(held, seen)
        }
    }

    /// Returns the membership of the loaded key, if it is a miner's or has a seat. Its times start
    /// now, so that a newcomer has time for its first work.
    fn held(seen: &Observation<'_>) -> Option<Self> {
        let own = seen.participant()?;
        if own.role == Role::Validator && !own.is_member() {
            return None;
        }
        Some(Self {
            hotkey: seen.me.to_string(),
            uid: seen.state.uid_of(seen.me)?.get(),
            registered_at: own.registered_at.get(),
            is_validator: own.role == Role::Validator,
            is_retired: false,
            wrong_hotkey: None,
            list_ms: seen.wall_ms,
            weights_ms: seen.wall_ms,
            scored_ms: seen.wall_ms,
            // A launch may wait for days, so its times must start with the first epoch.
            is_provisional: !seen.is_current || seen.state.epoch() == Epoch::GENESIS,
        })
    }

    fn is_same(&self, other: &Self) -> bool {
        (self.uid, self.registered_at, self.is_validator)
            == (other.uid, other.registered_at, other.is_validator)
    }

    /// Returns the registration's row in the ledger, unless it has ended.
    pub(super) fn holder<'a>(&self, state: &'a State) -> Option<&'a Participant> {
        let participant = state.participant(Uid::new(self.uid))?;
        (participant.registered_at.get() == self.registered_at).then_some(participant)
    }

    fn with_own_key(mut self, held: Option<Self>, seen: &Observation<'_>) -> Option<Self> {
        self.wrong_hotkey = None;
        if let Some(held) = held {
            return Some(if held.is_same(&self) { self } else { held });
        }

        // The key has lost its uid, or belongs to a validator without a seat. One that has stake was
        // unseated. One without has withdrawn it on purpose, or waits for its first.
        let has_no_stake = seen.participant().is_some_and(|own| own.stake.is_zero());
        if has_no_stake && seen.is_current { None } else { Some(self) }
    }

    fn with_other_key(mut self, held: Option<Self>, seen: &Observation<'_>) -> Option<Self> {
        // A miner's key in a validator's directory is a mistake too, although it has a uid.
        let is_replaced = held.as_ref().is_some_and(|held| held.is_validator || !self.is_validator);
        if self.is_retired || is_replaced {
            return held;
        }
        if !seen.is_current {
            return Some(self);
        }

        let me = seen.me.to_string();
        if self.holder(seen.state).is_some() {
            self.wrong_hotkey = Some(me);
            return Some(self);
        }

        // A new key after the uid has gone is a fresh start. It is none if the wrong key came first,
        // since that is probably why the uid was lost.
        let is_still_wrong = self.wrong_hotkey == Some(me) && seen.participant().is_none();
        if is_still_wrong { Some(self) } else { held }
    }
}
