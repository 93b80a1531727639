//! What a validator remembers about its scorer and each miner, across rounds and restarts.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Entrant;

/// Rounds with a score that make a record clean during an alert. At other times, one does.
const CLEAN_ROUNDS: u32 = 32;
/// Epochs for which an alert and a miner's offence outlast its bar.
const ALERT_EPOCHS: u64 = 1_024;
/// The shortest and the longest bar, in epochs.
const BAR_MIN: u64 = 16;
const BAR_MAX: u64 = 1_024;
/// A bar lasts this many times as long as the search that led to it.
const BAR_FACTOR: u64 = 4;
/// Likewise for a pause, so that unproven miners take at most a quarter of the scorer's time.
const PAUSE_FACTOR: u64 = 3;
/// Epochs without a failure of the scorer's own after which it is trusted again.
const DOUBT_EPOCHS: u64 = 128;
const DOUBT_MAX: usize = 4;
/// The shortest time for which a miner counts as slow, in epochs.
const SLOW_MIN: u64 = 64;
/// Answers in a row without a score after which no task waits for a slow miner.
const SLOW_ATTEMPTS: u8 = 16;
/// The longest extra time for a scorer that loads its model in its first call.
const WARM_UP_MAX_MS: u64 = 30_000;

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
    /// The first epoch after the bar.
    pub until: u64,
}

/// The record of one registration, which a change of hotkey keeps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Record {
    pub(super) registered_at: u64,
    /// Rounds with a score since its last offence, up to [`CLEAN_ROUNDS`].
    pub(super) rounds: u32,
    /// The epoch since which it has waited for a newcomer's turn.
    pub(super) queued_at: u64,
    /// The last epoch in which one of its answers failed alone.
    pub(super) failed_at: u64,
    /// Whether it shares the clean miners' calls, because no time was left after them.
    pub(super) shares_calls: bool,
    /// Whether the search under way points to it.
    pub(super) is_suspect: bool,
    pub(super) bar: Option<Bar>,
    /// Before this epoch, its answers get calls of their own, after the others'.
    pub(super) slow_until: u64,
    /// The length of that period.
    slow_epochs: u64,
    /// Its place among the slow miners: the epoch up to which it has used its share of their time.
    pub(super) next_turn: u64,
    /// How many more of its slow answers may earn nothing before it is scored last.
    pub(super) attempts: u8,
    /// Its longest call as a slow miner, lowered a little in each round.
    pub(super) longest_ms: u64,
}

impl Record {
    pub(super) const fn is_clean(&self) -> bool {
        self.rounds >= CLEAN_ROUNDS
    }

    pub(super) const fn make_clean(&mut self) {
        self.rounds = CLEAN_ROUNDS;
    }

    pub(super) fn note_slow_answer(&mut self, earns: bool, took_ms: u64) {
        self.longest_ms = self.longest_ms.max(took_ms);
        self.attempts = if earns { SLOW_ATTEMPTS } else { self.attempts.saturating_sub(1) };
    }

    fn reset(&mut self, queued_at: u64) {
        *self = Self { rounds: 0, queued_at, shares_calls: false, ..*self };
    }
}

/// The scorer's recent failures that no single answer explains.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Doubt {
    pub(super) failures: usize,
    /// Limits on the answers in a call and on the calls in flight, if more fail together.
    pub(super) answers_max: Option<usize>,
    pub(super) calls_max: Option<usize>,
    until: u64,
}

/// The extra time for calls until the scorer's process has given a score above 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct WarmUp {
    measured_ms: u64,
    /// Whether the process gets the longest time, because the last ones stalled on every answer.
    pub(super) is_on_trial: bool,
}

impl WarmUp {
    pub(super) const fn extra_ms(self) -> u64 {
        if self.is_on_trial { WARM_UP_MAX_MS } else { self.measured_ms }
    }

    /// Takes the duration of a first call. Only a trial raises the time, so slow answers cannot.
    pub(super) fn measure(&mut self, took_ms: u64) {
        self.measured_ms = self.extra_ms().min(took_ms.saturating_mul(2));
        self.is_on_trial = false;
    }
}

/// The part of a [`Triage`](super::Triage) that is stored. It has at most one record per uid.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Records {
    miners: BTreeMap<u16, Record>,
    /// Before this epoch, miners are scored in the order of their records.
    alert_until: u64,
    /// Before this epoch, unproven miners with at most `paused_rounds` are not scored.
    paused_until: u64,
    paused_rounds: u32,
    /// Before this epoch, the scorer is not told of missing answers, because it fails on them.
    omits_missing_until: u64,
    pub(super) doubt: Doubt,
    pub(super) warm_up: WarmUp,
}

impl Records {
    /// Creates the records of new registrations, and forgets what has expired.
    pub(super) fn admit(&mut self, miners: &[Entrant], epoch: u64) {
        for &Entrant { uid, registered_at, .. } in miners {
            let new = Record { registered_at, queued_at: epoch, ..Record::default() };
            let record = self.miners.entry(uid).or_insert(new);
            if record.registered_at != registered_at {
                *record = new;
            }
            record.bar.take_if(|bar| epoch >= bar.until.saturating_add(ALERT_EPOCHS));
        }
        if epoch >= self.doubt.until {
            self.doubt = Doubt::default();
        }
        if epoch >= self.paused_until {
            self.paused_rounds = 0;
        }
    }

    pub(super) fn get(&self, miner: &Entrant) -> Record {
        let record = self.miners.get(&miner.uid).copied();
        record.filter(|record| record.registered_at == miner.registered_at).unwrap_or_default()
    }

    /// Changes a miner's record, unless its uid has changed hands.
    pub(super) fn update(&mut self, miner: &Entrant, change: impl FnOnce(&mut Record)) {
        let record = self.miners.get_mut(&miner.uid);
        record.filter(|record| record.registered_at == miner.registered_at).map(change);
    }

    pub(super) const fn is_alert(&self, epoch: u64) -> bool {
        epoch < self.alert_until
    }

    /// Whether nothing tells the miners apart yet, as in a validator's first round.
    pub(super) fn is_blank(&self, epoch: u64) -> bool {
        !self.is_alert(epoch) && !self.miners.values().any(Record::is_clean)
    }

    pub(super) const fn is_paused(&self, record: &Record, epoch: u64) -> bool {
        epoch < self.paused_until && !record.is_clean() && record.rounds <= self.paused_rounds
    }

    pub(super) const fn omits_missing(&self, epoch: u64) -> bool {
        epoch < self.omits_missing_until
    }

    pub(super) const fn omit_missing(&mut self, epoch: u64) {
        self.omits_missing_until = epoch.saturating_add(ALERT_EPOCHS);
    }

    /// Counts a round in which the miner earned a score.
    pub(super) fn credit(&mut self, miner: &Entrant, epoch: u64) {
        let rounds = if self.is_alert(epoch) { 1 } else { CLEAN_ROUNDS };
        self.update(miner, |record| {
            record.rounds = record.rounds.saturating_add(rounds).min(CLEAN_ROUNDS);
        });
    }

    /// Bars a miner after a search that took `cost` epochs.
    pub(super) fn bar(&mut self, miner: &Entrant, fault: Fault, epoch: u64, cost: u64) -> Bar {
        let doubled = self.get(miner).bar.map_or(0, |bar| bar.epochs.saturating_mul(2));
        let epochs = cost.saturating_mul(BAR_FACTOR).max(doubled).clamp(BAR_MIN, BAR_MAX);
        let bar = Bar { fault, epochs, until: epoch.saturating_add(epochs) };
        self.update(miner, |record| {
            record.reset(epoch);
            record.bar = Some(bar);
        });
        self.raise_alert(bar.until);
        bar
    }

    /// Marks a miner as slow after a search that took `cost` epochs.
    pub(super) fn mark_slow(&mut self, miner: &Entrant, earns: bool, epoch: u64, cost: u64) {
        self.update(miner, |record| {
            let epochs = cost.max(record.slow_epochs).saturating_mul(BAR_FACTOR);
            record.slow_epochs = epochs.clamp(SLOW_MIN, BAR_MAX);
            record.slow_until = epoch.saturating_add(record.slow_epochs);
            record.attempts = if earns { SLOW_ATTEMPTS } else { 0 };
            record.shares_calls &= earns;
        });
    }

    /// Orders miners by their records until [`ALERT_EPOCHS`] after `epoch`.
    pub(super) fn raise_alert(&mut self, epoch: u64) {
        self.alert_until = self.alert_until.max(epoch.saturating_add(ALERT_EPOCHS));
    }

    /// Pauses the miners like an unproven one whose search took `cost` epochs. The next hotkey needs
    /// twice its record to get past the pause.
    pub(super) fn pause(&mut self, miner: &Entrant, epoch: u64, cost: u64) {
        let epochs = cost.saturating_mul(PAUSE_FACTOR).min(BAR_MAX);
        self.paused_until = self.paused_until.max(epoch.saturating_add(1)).saturating_add(epochs);
        self.paused_rounds = self.paused_rounds.max(self.get(miner).rounds.saturating_mul(2));

        // It queues behind those that join during its pause, which would otherwise wait for it twice.
        let end = self.paused_until;
        self.update(miner, |record| record.reset(end));
    }

    /// Moves the suspects of a search without a verdict behind the clean miners.
    pub(super) fn demote_suspects(&mut self) {
        for record in self.miners.values_mut().filter(|record| record.is_suspect) {
            let rounds = record.rounds.min(CLEAN_ROUNDS / 2);
            *record = Record { rounds, is_suspect: false, shares_calls: false, ..*record };
            self.alert_until = self.alert_until.max(record.failed_at.saturating_add(ALERT_EPOCHS));
        }
    }

    pub(super) fn clear_suspects(&mut self) {
        self.miners.values_mut().for_each(|record| record.is_suspect = false);
    }

    /// Counts a failure of the scorer's own.
    pub(super) fn doubt_scorer(&mut self, epoch: u64) {
        self.doubt.failures = self.doubt.failures.saturating_add(1).min(DOUBT_MAX);
        self.doubt.until = epoch.saturating_add(DOUBT_EPOCHS);
    }
}
