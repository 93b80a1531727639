//! What a validator remembers about its scorer and each miner, across rounds and restarts.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::plan::{Group, Member, Part};
use super::{Clock, Entrant};

/// Rounds with a score that make a record clean during an alert. At other times, one does.
const CLEAN_ROUNDS: u32 = 32;
/// Epochs for which an alert and a miner's offence outlast its bar.
pub(super) const ALERT_EPOCHS: u64 = 1_024;
/// The first and the longest bar, in epochs, and the factor by which each repeat lengthens it.
const BAR_MIN: u64 = 3;
const BAR_MAX: u64 = 1_024;
const BAR_FACTOR: u64 = 3;
/// Epochs after a failure or a bar in which a newcomer does not join the clean miners' calls.
const CALM_EPOCHS: u64 = 16;
/// A pause lasts this many searches, so unproven miners take at most a quarter of the time.
const PAUSE_FACTOR: u64 = 3;
/// Epochs without a failure of the scorer's own after which it is trusted again.
const DOUBT_EPOCHS: u64 = 128;
const DOUBT_MAX: usize = 4;
/// The epochs for which a miner is first slow or scored apart. Each repeat lasts four times as long.
pub(super) const MARK_MIN: u64 = 64;
/// Answers in a row without a score after which no task waits for a slow miner.
pub(super) const SLOW_ATTEMPTS: u8 = 16;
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

/// The epoch and the uid of a registration, which a change of hotkey keeps.
pub(super) type Id = (u64, u16);

impl Entrant {
    pub(super) const fn id(&self) -> Id {
        (self.registered_at, self.uid)
    }
}

/// The record of one registration.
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
    /// Before this epoch, they get a process of their own.
    pub(super) apart_until: u64,
    /// The length of the last such period.
    slow_epochs: u64,
    /// How often one of its answers has failed after a rival's, and passed alone.
    pub(super) upsets: u8,
    /// The epoch since which it has waited for a turn as a slow miner, or as one that is scored apart.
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

    /// One search without a verdict holds no clean miner back: a judge's outage can cause it.
    pub(super) fn may_move(&self, epoch: u64) -> bool {
        let since = self.failed_at.max(self.bar.map_or(0, |bar| bar.until));
        self.rounds >= CLEAN_ROUNDS / 2 || since == 0 || epoch.saturating_sub(since) >= CALM_EPOCHS
    }

    /// A miner that had its turn goes to the end of its queue.
    pub(super) fn end_round(&mut self, had_turn: bool, epoch: u64) {
        self.longest_ms = self.longest_ms.saturating_mul(15) / 16;
        let next = epoch.saturating_add(1);
        if had_turn && !self.is_clean() {
            self.queued_at = self.queued_at.max(next);
        }
        if had_turn && epoch < self.slow_until.max(self.apart_until) {
            self.next_turn = next;
        }
    }

    /// Returns the end of a new period as a slow miner, or as one that is scored apart.
    pub(super) fn next_period(&mut self, epoch: u64) -> u64 {
        self.slow_epochs = self.slow_epochs.saturating_mul(4).clamp(MARK_MIN, BAR_MAX);
        epoch.saturating_add(self.slow_epochs)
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

impl Doubt {
    /// Counts a failure. Calls that `recur` may exhaust the scorer's memory, so the next are halved.
    pub(super) fn raise(&mut self, recur: &[Part], epoch: u64) {
        if let Some(answers) = recur.iter().map(|part| part.miners.len().div_ceil(2)).max() {
            (self.answers_max, self.calls_max) = (Some(answers), Some(recur.len().div_ceil(2)));
        }
        self.failures = self.failures.saturating_add(1).min(DOUBT_MAX);
        self.until = epoch.saturating_add(DOUBT_EPOCHS);
    }
}

/// The extra time for calls until the scorer's process has given a score above 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct WarmUp {
    measured_ms: u64,
    /// Whether the process gets the longest time, because the last ones stalled on good answers.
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
    pub(super) omits_missing_until: u64,
    /// Before this epoch, a round that counts starts no costly search.
    pub(super) rests_until: u64,
    /// Before this epoch, each round gets a new process, because nobody explained a damaged one.
    pub(super) renews_until: u64,
    /// Before this epoch, no miner that is scored apart leads a round.
    leads_from: u64,
    /// Whether one leads the next round.
    pub(super) is_apart_next: bool,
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
        self.doubt = if epoch < self.doubt.until { self.doubt } else { Doubt::default() };
        self.paused_rounds = if epoch < self.paused_until { self.paused_rounds } else { 0 };
    }

    pub(super) fn get(&self, (registered_at, uid): Id) -> Record {
        let record = self.miners.get(&uid).filter(|it| it.registered_at == registered_at);
        record.copied().unwrap_or_default()
    }

    /// Changes a miner's record, unless its uid has changed hands.
    pub(super) fn update(&mut self, (since, uid): Id, change: impl FnOnce(&mut Record)) {
        self.miners.get_mut(&uid).filter(|record| record.registered_at == since).map(change);
    }

    /// Whether nothing tells the miners apart yet, as in a validator's first round.
    pub(super) fn is_blank(&self, epoch: u64) -> bool {
        epoch >= self.alert_until && !self.miners.values().any(Record::is_clean)
    }

    /// Returns a miner's group, or `None` if it is barred or must wait.
    pub(super) fn group(&self, miner: Id, epoch: u64) -> Option<Group> {
        let record = self.get(miner);
        let is_paused = epoch < self.paused_until && record.rounds <= self.paused_rounds;
        if (is_paused && !record.is_clean()) || record.bar.is_some_and(|bar| epoch < bar.until) {
            None
        } else if epoch < record.apart_until {
            Some(Group::Apart { turn: record.next_turn, miner })
        } else if epoch < record.slow_until && record.attempts == 0 && !record.shares_calls {
            Some(Group::Last)
        } else if record.is_clean() || record.shares_calls || epoch >= self.alert_until {
            Some(Group::First)
        } else {
            // Miners with a score go first, and those that were barred go last.
            let rank = (record.rounds == 0, record.rounds == 0 && record.bar.is_some());
            Some(Group::New { rank, queued_at: record.queued_at, miner })
        }
    }

    /// The time that a new process needs until it scores.
    pub(super) const fn reload_ms(&self, clock: Clock) -> u64 {
        clock.load_ms.saturating_add(self.warm_up.extra_ms() / 2)
    }

    /// Lets a miner that is scored apart lead the next round, in at most a quarter of the time.
    pub(super) fn end_apart_turn(&mut self, are_left: bool, clock: Clock) {
        if self.is_apart_next {
            let lost = self.reload_ms(clock).div_ceil(clock.epoch_ms.max(1)).saturating_add(1);
            self.leads_from = clock.epoch.saturating_add(lost.saturating_mul(9));
        }
        self.is_apart_next = are_left && clock.epoch >= self.leads_from;
    }

    /// Counts a round in which the miner earned a score.
    pub(super) fn credit(&mut self, miner: Id, epoch: u64) {
        let rounds = if epoch < self.alert_until { 1 } else { CLEAN_ROUNDS };
        self.update(miner, |it| it.rounds = it.rounds.saturating_add(rounds).min(CLEAN_ROUNDS));
    }

    /// Bars a miner. The bar of an unproven one lasts at least as long as the pause that it caused.
    pub(super) fn bar(&mut self, miner: Member, fault: Fault, epoch: u64) -> Bar {
        let last = self.get(miner.id).bar.map_or(0, |bar| bar.epochs);
        let paused = if miner.is_proven { 0 } else { self.paused_until.saturating_sub(epoch) };
        let epochs = last.saturating_mul(BAR_FACTOR).max(paused).clamp(BAR_MIN, BAR_MAX);
        let bar = Bar { fault, epochs, until: epoch.saturating_add(epochs) };
        self.update(miner.id, |it| it.bar = Some(bar));
        self.reset(miner.id, epoch);
        self.raise_alert(bar.until);
        bar
    }

    /// Orders miners by their records for [`ALERT_EPOCHS`]. If none has one, the blameless get it.
    pub(super) fn raise_alert(&mut self, epoch: u64) {
        let is_blank = self.is_blank(epoch);
        let others = self.miners.values_mut().filter(|it| it.bar.is_none() && !it.is_suspect);
        others.filter(|_| is_blank).for_each(|record| record.rounds = CLEAN_ROUNDS);
        self.alert_until = self.alert_until.max(epoch.saturating_add(ALERT_EPOCHS));
    }

    /// If a search found an unproven miner, pauses those with up to twice its record.
    pub(super) fn pause(&mut self, Member { id, is_proven, .. }: Member, epoch: u64, cost: u64) {
        if is_proven {
            return;
        }
        let epochs = cost.saturating_mul(PAUSE_FACTOR).min(BAR_MAX);
        self.paused_until = self.paused_until.max(epoch.saturating_add(1)).saturating_add(epochs);
        self.paused_rounds = self.paused_rounds.max(self.get(id).rounds.saturating_mul(2));

        // It queues behind those that join during its pause, which would otherwise wait for it twice.
        self.reset(id, self.paused_until);
    }

    fn reset(&mut self, miner: Id, queued_at: u64) {
        self.update(miner, |it| *it = Record { rounds: 0, queued_at, shares_calls: false, ..*it });
    }

    /// Moves the suspects of a search without a verdict behind the clean miners.
    pub(super) fn demote_suspects(&mut self) {
        let suspects = self.miners.values().filter(|record| record.is_suspect);
        let Some(epoch) = suspects.map(|record| record.failed_at).max() else { return };
        self.raise_alert(epoch);
        for record in self.miners.values_mut().filter(|record| record.is_suspect) {
            (record.is_suspect, record.shares_calls) = (false, false);
            record.rounds /= 2;
        }
    }

    pub(super) fn clear_suspects(&mut self) {
        self.miners.values_mut().for_each(|record| record.is_suspect = false);
    }
}
