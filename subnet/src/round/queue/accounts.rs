//! What a validator remembers about each miner.
//!
//! The accounts are stored as JSON. The `serde` names are the keys that released versions wrote, and
//! must stay: an unknown key is ignored, which would silently lift a suspension. What changes in every
//! round is not stored. Fields that end in `_until` hold the first epoch in which the rule no longer
//! applies.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::limits::Cost;
use super::{Entrant, scale};

/// The length of a first suspension. It is short, because an outage of a service that the scorer needs
/// can get an honest miner suspended.
const FIRST_BAR_EPOCHS: u64 = 4;
/// Each further suspension is this many times as long, so that a culprit that returns costs ever less.
const BAR_GROWTH: u64 = 4;
/// The longest suspension, and the time for which one is remembered after its end.
const MAX_BAR_EPOCHS: u64 = 1_024;
/// The length of a probation. A miner that waits it out can cost the others one more round.
const PROBATION_EPOCHS: u64 = 64;
/// A miner's recent mean moves by one part in this many toward each new score.
const MEAN_ROUNDS: u64 = 8;

/// The way in which a call took the scorer down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fault {
    /// The process ended.
    Crash,
    /// The call took too long.
    Stall,
}

/// A period in which a miner's answers are not scored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bar {
    /// What its answer did to the scorer.
    pub fault: Fault,
    /// The length in epochs.
    pub epochs: u64,
    /// The first epoch after the suspension.
    pub until: u64,
}

/// One registration. A change of hotkey keeps it, and so cannot shed a suspension. The next holder
/// of the uid has another, and so inherits nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct MinerId {
    pub(super) registered_at: u64,
    pub(super) uid: u16,
}

impl MinerId {
    pub(super) const fn of(entrant: &Entrant) -> Self {
        Self { registered_at: entrant.registered_at, uid: entrant.uid }
    }
}

/// The account of one registration.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Account {
    registered_at: u64,
    /// Above 0 once it has earned.
    #[serde(rename = "rounds")]
    earning_rounds: u32,
    /// Its last suspension. That is kept after its end, so that the next one can be longer.
    pub(super) bar: Option<Bar>,
    #[serde(rename = "apart_until")]
    pub(super) probation_until: u64,
    /// It has no turn, unless as a suspect.
    pub(super) own_pause_until: u64,
    /// Releases up to 0.7.0 stored this for a slow miner.
    #[serde(skip_serializing)]
    slow_until: u64,
    /// Whether it goes first in the next process.
    pub(super) is_suspect: bool,
    /// Whether it has had a turn without a failure as a suspect, during this probation. No miner has in
    /// an outage of the scorer.
    #[serde(skip)]
    pub(super) was_cleared: bool,
    /// The rounds in a row in which it had a turn and did not finish, up to two.
    pub(super) unfinished_rounds: u8,
    /// Whether its last score was at most half of its recent mean.
    pub(super) is_falling: bool,
    #[serde(skip)]
    recent_mean: Option<u64>,
    /// The rounds that it has waited since its last score.
    #[serde(skip)]
    pub(super) waited: u64,
    #[serde(skip)]
    pub(super) cost: Option<Cost>,
    #[serde(skip)]
    pub(super) earlier_cost: Option<Cost>,
}

impl Account {
    pub(super) const fn has_earned(&self) -> bool {
        self.earning_rounds > 0
    }

    pub(super) const fn note_earning(&mut self) {
        self.earning_rounds = 1;
    }

    pub(super) fn active_bar(&self, epoch: u64) -> Option<Bar> {
        self.bar.filter(|bar| epoch < bar.until)
    }

    pub(super) const fn is_on_probation(&self, epoch: u64) -> bool {
        epoch < self.probation_until
    }

    pub(super) fn begin_probation(&mut self, epoch: u64) {
        self.was_cleared &= self.is_on_probation(epoch);
        let until = epoch.max(self.own_pause_until).saturating_add(PROBATION_EPOCHS);
        self.probation_until = self.probation_until.max(until);
    }

    /// Takes its score in a round that counted for it, in millionths.
    pub(super) fn note_score(&mut self, score: u64) {
        let mean = self.recent_mean.unwrap_or(score);
        self.is_falling = score <= mean / 2;
        let kept = scale(mean, MEAN_ROUNDS - 1, MEAN_ROUNDS);
        self.recent_mean = Some(kept.saturating_add(score / MEAN_ROUNDS));
        self.waited = 0;
    }

    pub(super) fn suspend(&mut self, fault: Fault, epoch: u64) -> Bar {
        let grown = self.bar.map_or(0, |bar| bar.epochs).saturating_mul(BAR_GROWTH);
        let epochs = grown.clamp(FIRST_BAR_EPOCHS, MAX_BAR_EPOCHS);
        let bar = Bar { fault, epochs, until: epoch.saturating_add(epochs) };
        // It returns on probation, however long that takes.
        self.probation_until = self.probation_until.saturating_add(epochs);
        self.is_falling = true;
        *self.bar.insert(bar)
    }
}

/// The part of a [`Queue`](super::Queue) that is stored. It has at most one account per uid.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Accounts {
    miners: BTreeMap<u16, Account>,
    /// Only regular miners have turns.
    pub(super) paused_until: u64,
}

impl Accounts {
    /// Puts the miners that an earlier release found slow on probation.
    pub(super) fn imported(mut self) -> Self {
        for account in self.miners.values_mut() {
            account.probation_until = account.probation_until.max(account.slow_until);
        }
        self
    }

    /// Opens the accounts of new registrations, and forgets old suspensions.
    pub(super) fn admit(&mut self, miners: &[Entrant], epoch: u64) {
        for entrant in miners {
            let fresh = Account { registered_at: entrant.registered_at, ..Account::default() };
            let account = self.miners.entry(entrant.uid).or_insert(fresh);
            if account.registered_at != entrant.registered_at {
                *account = fresh;
            }
            account.bar.take_if(|bar| epoch >= bar.until.saturating_add(MAX_BAR_EPOCHS));
        }
    }

    /// Returns a miner's account, or an empty one if its uid has changed hands.
    pub(super) fn get(&self, miner: MinerId) -> Account {
        let account = self.miners.get(&miner.uid).copied();
        account.filter(|account| account.registered_at == miner.registered_at).unwrap_or_default()
    }

    /// Changes a miner's account, unless its uid has changed hands.
    pub(super) fn update<T>(
        &mut self,
        miner: MinerId,
        change: impl FnOnce(&mut Account) -> T,
    ) -> Option<T> {
        let account = self.miners.get_mut(&miner.uid)?;
        (account.registered_at == miner.registered_at).then(|| change(account))
    }
}
