//! What a validator remembers about one miner.

use serde::{Deserialize, Serialize};

use super::{CLEAN_ROUNDS, MAX_PENALTY_EPOCHS};
use crate::round::triage::Entrant;
use crate::round::triage::fraction::Fraction;
use crate::round::triage::plan::ProbationRank;

/// The length of a miner's first period as slow or quarantined. Neither is proof of guilt, so both end.
const FIRST_PERIOD_EPOCHS: u64 = 64;
/// Each further period is this many times as long, since a relapse costs another search.
const PERIOD_GROWTH: u64 = 4;
/// After this many answers in a row that earn nothing, no task waits for a slow miner. Otherwise
/// padded garbage could reduce every round to one task.
const SLOW_ZEROS_ALLOWED: u8 = 16;
/// The share of a slow miner's longest call that is remembered after each round, so that one very
/// long call does not keep its calls from starting for ever.
const LONGEST_CALL_DECAY: Fraction = Fraction::new(15, 16);
/// For this many epochs after a failed replay or the end of a suspension, a miner is not promoted.
/// It could otherwise bring its harmful answers straight back into the main group's calls.
const PROMOTION_DELAY_EPOCHS: u64 = 16;
/// A suspect without proof against it keeps its record divided by this. That puts it on probation,
/// but loses less than a suspension does.
const DEMOTION_DIVISOR: u32 = 2;
/// The record of a clean miner that was demoted once. From this length, promotion has no delay,
/// because an outage of a service that the scorer needs can cause one demotion.
const ONCE_DEMOTED_ROUNDS: u32 = CLEAN_ROUNDS / DEMOTION_DIVISOR;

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
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MinerId {
    pub(crate) registered_at: u64,
    pub(crate) uid: u16,
}

impl MinerId {
    pub(crate) const fn of(entrant: &Entrant) -> Self {
        Self { registered_at: entrant.registered_at, uid: entrant.uid }
    }
}

/// The record of one registration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Record {
    pub(super) registered_at: u64,
    /// The rounds in which it has earned since its last offence, up to [`CLEAN_ROUNDS`]. Outside an
    /// alert, one such round fills the count.
    #[serde(rename = "rounds")]
    pub(crate) earning_rounds: u32,
    /// The epoch since which it has waited for a turn on probation. The earliest goes first, so
    /// that a stream of fresh hotkeys cannot starve an honest newcomer.
    pub(super) queued_at: u64,
    /// The last epoch in which a replay of one of its answers failed, or 0 if none has.
    pub(crate) failed_at: u64,
    /// Whether it is in the main group without a clean record, because no time was left after it.
    #[serde(rename = "shares_calls")]
    pub(crate) is_promoted: bool,
    /// Whether the current search points to it. This is stored, so that a restart of the node does
    /// not let a culprit start again with a clean record.
    pub(crate) is_suspect: bool,
    /// Its last suspension. That is kept after its end, so that the next one can be longer.
    pub(super) bar: Option<Bar>,
    /// Its answers get calls of their own, so that the others' results do not depend on them. A task
    /// still waits for these calls, until `slow_zeros_left` is used up.
    slow_until: u64,
    /// Its answers get a process of their own, so that they cannot fail together with a rival's.
    #[serde(rename = "apart_until")]
    quarantined_until: u64,
    /// The length of its last period as slow or quarantined.
    #[serde(rename = "slow_epochs")]
    last_period_epochs: u64,
    /// How often one of its answers has passed alone and failed after a rival's. An answer that is
    /// crafted to fail after anybody's would otherwise get all rivals quarantined, one by one.
    #[serde(rename = "upsets")]
    pub(crate) failures_after_rivals: u8,
    /// The epoch since which it has waited for a turn as a slow or quarantined miner. The earliest
    /// goes first, so that each of them is scored now and then.
    #[serde(rename = "next_turn")]
    pub(crate) waiting_since: u64,
    /// How many more of its answers may earn nothing, while it is slow, before no task waits for it.
    #[serde(rename = "attempts")]
    pub(super) slow_zeros_left: u8,
    /// Its longest recent call as a slow miner, which predicts whether the next one ends in time.
    #[serde(rename = "longest_ms")]
    pub(crate) longest_slow_call_ms: u64,
}

impl Record {
    pub(super) fn new(registered_at: u64, epoch: u64) -> Self {
        Self { registered_at, queued_at: epoch, ..Self::default() }
    }

    pub(crate) const fn is_clean(&self) -> bool {
        self.earning_rounds >= CLEAN_ROUNDS
    }

    pub(crate) fn active_bar(&self, epoch: u64) -> Option<Bar> {
        self.bar.filter(|bar| epoch < bar.until)
    }

    pub(crate) const fn is_slow(&self, epoch: u64) -> bool {
        epoch < self.slow_until
    }

    pub(crate) const fn is_quarantined(&self, epoch: u64) -> bool {
        epoch < self.quarantined_until
    }

    pub(crate) const fn was_ever_quarantined(&self) -> bool {
        self.quarantined_until > 0
    }

    pub(super) const fn probation_rank(&self) -> ProbationRank {
        if self.earning_rounds > 0 {
            ProbationRank::HasEarned
        } else if self.bar.is_none() {
            ProbationRank::New
        } else {
            ProbationRank::WasBarred
        }
    }

    /// Returns whether it may join the main group before its record is clean.
    pub(crate) fn may_be_promoted(&self, epoch: u64) -> bool {
        let last_offence = self.failed_at.max(self.bar.map_or(0, |bar| bar.until));
        let is_recent =
            last_offence > 0 && epoch.saturating_sub(last_offence) < PROMOTION_DELAY_EPOCHS;
        !is_recent || self.earning_rounds >= ONCE_DEMOTED_ROUNDS
    }

    /// Lets the others go first after it has had its turn in the round of `epoch`.
    pub(crate) fn move_to_back_of_queues(&mut self, epoch: u64) {
        let next_epoch = epoch.saturating_add(1);
        if !self.is_clean() {
            self.queued_at = self.queued_at.max(next_epoch);
        }
        if self.is_slow(epoch) || self.is_quarantined(epoch) {
            self.waiting_since = next_epoch;
        }
    }

    /// Marks it as slow. If it has just earned nothing, no task waits for it from the start.
    pub(crate) fn flag_slow(&mut self, epoch: u64, has_earned: bool) {
        self.slow_until = epoch.saturating_add(self.lengthen_period());
        if has_earned {
            self.slow_zeros_left = SLOW_ZEROS_ALLOWED;
        } else {
            self.slow_zeros_left = 0;
            self.is_promoted = false;
        }
    }

    /// Quarantines it from now until one period after `epoch`.
    pub(crate) fn quarantine(&mut self, epoch: u64) {
        self.quarantined_until = epoch.saturating_add(self.lengthen_period());
    }

    /// Returns the length of its next period as slow or quarantined, and remembers it.
    fn lengthen_period(&mut self) -> u64 {
        let grown = self.last_period_epochs.saturating_mul(PERIOD_GROWTH);
        self.last_period_epochs = grown.clamp(FIRST_PERIOD_EPOCHS, MAX_PENALTY_EPOCHS);
        self.last_period_epochs
    }

    pub(crate) fn note_slow_call(&mut self, took_ms: u64, has_earned: bool) {
        self.longest_slow_call_ms = self.longest_slow_call_ms.max(took_ms);
        self.slow_zeros_left =
            if has_earned { SLOW_ZEROS_ALLOWED } else { self.slow_zeros_left.saturating_sub(1) };
    }

    pub(crate) fn decay_longest_slow_call(&mut self) {
        self.longest_slow_call_ms = LONGEST_CALL_DECAY.of(self.longest_slow_call_ms);
    }

    /// Takes away its earned rounds, and queues it as if it had joined in `queued_at`.
    pub(super) const fn reset(&mut self, queued_at: u64) {
        self.earning_rounds = 0;
        self.is_promoted = false;
        self.queued_at = queued_at;
    }

    /// Ends a suspicion that could be neither proved nor cleared.
    pub(super) const fn demote(&mut self) {
        self.is_suspect = false;
        self.is_promoted = false;
        self.earning_rounds /= DEMOTION_DIVISOR;
    }
}
