//! What a validator remembers about its scorer and each miner, across rounds and restarts.
//!
//! A miner's record counts the rounds in which it earned. Normally one such round makes it *clean*,
//! and all miners share calls. Hotkeys are cheap, though, so an attacker could follow each
//! suspended one with a fresh one. Two rules limit what that costs:
//!
//! * An incident starts an **alert**. During it, a clean record takes [`CLEAN_ROUNDS`], and miners
//!   without one are scored after those that have one.
//! * A scorer that reloads makes no tasks, so order alone is not enough. An untrusted culprit also
//!   starts a **pause**, in which miners with similarly short records are not scored at all.
//!
//! These types are stored as JSON. The `serde` names are the keys that released versions wrote, and
//! must stay: an unknown key is ignored, which would silently lift a suspension. Fields that end in
//! `_until` hold the first epoch in which the rule no longer applies.

mod miner;
mod scorer;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

pub(super) use self::miner::MinerId;
use self::miner::Record;
pub use self::miner::{Bar, Fault};
use self::scorer::{UnexplainedFailures, WarmUp};
use super::fraction::Fraction;
use super::plan::{Group, Member};
use super::{Clock, Entrant};

/// The rounds with a score that make a record clean during an alert. Each clean hotkey can cause one
/// full search, so this is the work that an attacker must do for each.
const CLEAN_ROUNDS: u32 = 32;
/// The length of an alert, and the time for which a suspension is remembered after its end. It is
/// long, so that waiting it out gains an attacker little.
const ALERT_EPOCHS: u64 = 1_024;
/// The length of a first suspension. It is short, because an outage of a service that the scorer
/// needs can get an honest miner suspended.
const FIRST_BAR_EPOCHS: u64 = 3;
/// Each further suspension is this many times as long, so that a culprit that returns costs ever
/// less.
const BAR_GROWTH: u64 = 3;
/// The most epochs that one incident adds to a suspension, pause, slow period or quarantine, so
/// that no mistake lasts for ever.
const MAX_PENALTY_EPOCHS: u64 = 1_024;
/// A pause lasts this many times as long as its search. Fresh hotkeys therefore take at most a
/// quarter of the scorer's time, however many there are.
const PAUSE_FACTOR: u64 = 3;
/// A pause covers the records that are up to this many times as long as the culprit's. An attacker
/// must thus do far more work for its next hotkey, and cannot pause miners that are well ahead.
const PAUSED_RECORD_FACTOR: u32 = 2;
/// After a round in which a quarantined miner went first, the next such round waits this many times
/// the epochs of one reload. Each costs two reloads, so together they take under a quarter of the time.
const QUARANTINED_TURN_SPACING: u64 = 9;
/// The share of the warm-up allowance that a load really takes. The rest is a safety margin.
const EXPECTED_WARM_UP_SHARE: Fraction = Fraction::new(1, scorer::WARM_UP_MARGIN);
/// A reload is *quick* if it takes at most this share of an epoch. It then fits between two rounds,
/// so a restart on mere suspicion costs nothing.
const QUICK_RELOAD_SHARE: Fraction = Fraction::new(1, 10);

/// The part of a [`Triage`](super::Triage) that is stored. It has at most one record per uid.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Records {
    miners: BTreeMap<u16, Record>,
    alert_until: u64,
    paused_until: u64,
    /// The pause covers the miners that are not clean, and have earned in at most this many rounds.
    #[serde(rename = "paused_rounds")]
    paused_up_to_rounds: u32,
    /// Missing answers get 0 without a call, because the scorer went down on one.
    pub(super) omits_missing_until: u64,
    /// A round that counts starts no costly search, because the last one found nobody.
    #[serde(rename = "rests_until")]
    pub(super) search_cooldown_until: u64,
    /// Each round gets a new process, because one was damaged. Damage then cannot carry over from
    /// the end of one round to the next, where the search would not find its source.
    #[serde(rename = "renews_until")]
    pub(super) restarts_every_round_until: u64,
    /// No quarantined miner goes first in a round, because such a round can cost the others theirs.
    #[serde(rename = "leads_from")]
    quarantined_go_last_until: u64,
    /// Whether a quarantined miner goes first in the next round.
    #[serde(rename = "is_apart_next")]
    pub(super) quarantined_goes_first: bool,
    #[serde(rename = "doubt")]
    pub(super) unexplained: UnexplainedFailures,
    pub(super) warm_up: WarmUp,
}

impl Records {
    /// Creates the records of new registrations, and forgets what has expired.
    pub(super) fn admit(&mut self, miners: &[Entrant], epoch: u64) {
        for entrant in miners {
            let fresh = Record::new(entrant.registered_at, epoch);
            let record = self.miners.entry(entrant.uid).or_insert(fresh);
            if record.registered_at != entrant.registered_at {
                // The uid has changed hands.
                *record = fresh;
            }
            record.bar.take_if(|bar| epoch >= bar.until.saturating_add(ALERT_EPOCHS));
        }

        self.unexplained.forget_if_expired(epoch);
        if epoch >= self.paused_until {
            self.paused_up_to_rounds = 0;
        }
    }

    /// Returns a miner's record, or an empty one if its uid has changed hands.
    pub(super) fn get(&self, miner: MinerId) -> Record {
        match self.miners.get(&miner.uid) {
            Some(record) if record.registered_at == miner.registered_at => *record,
            _ => Record::default(),
        }
    }

    /// Changes a miner's record, unless its uid has changed hands.
    pub(super) fn update(&mut self, miner: MinerId, change: impl FnOnce(&mut Record)) {
        if let Some(record) = self.miners.get_mut(&miner.uid)
            && record.registered_at == miner.registered_at
        {
            change(record);
        }
    }

    /// Returns whether nothing tells the miners apart yet, as in a validator's first round.
    pub(super) fn has_no_history(&self, epoch: u64) -> bool {
        !self.is_on_alert(epoch) && !self.miners.values().any(Record::is_clean)
    }

    const fn is_on_alert(&self, epoch: u64) -> bool {
        epoch < self.alert_until
    }

    pub(super) const fn is_in_search_cooldown(&self, epoch: u64) -> bool {
        epoch < self.search_cooldown_until
    }

    pub(super) const fn restarts_every_round(&self, epoch: u64) -> bool {
        epoch < self.restarts_every_round_until
    }

    /// Returns a miner's group, or `None` if it is suspended or paused.
    pub(super) fn group(&self, miner: MinerId, epoch: u64) -> Option<Group> {
        let record = self.get(miner);
        let is_paused = epoch < self.paused_until
            && record.earning_rounds <= self.paused_up_to_rounds
            && !record.is_clean();
        if is_paused || record.active_bar(epoch).is_some() {
            return None;
        }

        Some(if record.is_quarantined(epoch) {
            Group::Quarantined { waiting_since: record.waiting_since, miner }
        } else if record.is_slow(epoch) && record.slow_zeros_left == 0 && !record.is_promoted {
            Group::SlowWithoutScore
        } else if record.is_clean() || record.is_promoted || !self.is_on_alert(epoch) {
            Group::Main
        } else {
            Group::Probation { rank: record.probation_rank(), queued_at: record.queued_at, miner }
        })
    }

    /// Returns the time that a new process needs until it scores.
    pub(super) fn reload_ms(&self, clock: Clock) -> u64 {
        clock.load_ms.saturating_add(EXPECTED_WARM_UP_SHARE.of(self.warm_up.extra_ms()))
    }

    pub(super) fn reloads_quickly(&self, clock: Clock) -> bool {
        self.reload_ms(clock) <= QUICK_RELOAD_SHARE.of(clock.epoch_ms)
    }

    /// Decides at the end of a round whether a quarantined miner goes first in the next one.
    pub(super) fn schedule_quarantined_turn(&mut self, some_are_waiting: bool, clock: Clock) {
        if self.quarantined_goes_first {
            // One went first in the round that has just ended.
            let reload_epochs = self.reload_ms(clock).div_ceil(clock.epoch_ms.max(1));
            let spacing = reload_epochs.saturating_add(1).saturating_mul(QUARANTINED_TURN_SPACING);
            self.quarantined_go_last_until = clock.epoch.saturating_add(spacing);
        }
        self.quarantined_goes_first =
            some_are_waiting && clock.epoch >= self.quarantined_go_last_until;
    }

    /// Counts a round in which a miner earned. Outside an alert, that makes its record clean.
    pub(super) fn credit_round(&mut self, miner: MinerId, epoch: u64) {
        let credit = if self.is_on_alert(epoch) { 1 } else { CLEAN_ROUNDS };
        self.update(miner, |record| {
            record.earning_rounds = record.earning_rounds.saturating_add(credit).min(CLEAN_ROUNDS);
        });
    }

    /// Suspends a miner, resets its record, and starts an alert.
    pub(super) fn bar(&mut self, miner: Member, fault: Fault, epoch: u64) -> Bar {
        let last_epochs = self.get(miner.id).bar.map_or(0, |bar| bar.epochs);
        // An untrusted culprit must not be back before the miners that it got paused.
        let pause_epochs =
            if miner.is_trusted { 0 } else { self.paused_until.saturating_sub(epoch) };
        let epochs = last_epochs
            .saturating_mul(BAR_GROWTH)
            .max(pause_epochs)
            .clamp(FIRST_BAR_EPOCHS, MAX_PENALTY_EPOCHS);

        let bar = Bar { fault, epochs, until: epoch.saturating_add(epochs) };
        self.update(miner.id, |record| {
            record.bar = Some(bar);
            record.reset(epoch);
        });
        self.raise_alert(bar.until);
        bar
    }

    /// Starts an alert, or extends it, so that it lasts for [`ALERT_EPOCHS`] after `epoch`.
    pub(super) fn raise_alert(&mut self, epoch: u64) {
        if self.has_no_history(epoch) {
            // Otherwise an attack in the first round would put every honest miner on probation.
            for record in self.miners.values_mut() {
                if record.bar.is_none() && !record.is_suspect {
                    record.earning_rounds = CLEAN_ROUNDS;
                }
            }
        }
        self.alert_until = self.alert_until.max(epoch.saturating_add(ALERT_EPOCHS));
    }

    /// If the culprit of a search was not trusted, starts or extends a pause, and resets its record.
    pub(super) fn pause_if_untrusted(&mut self, culprit: Member, epoch: u64, search_epochs: u64) {
        if culprit.is_trusted {
            return;
        }

        let starts_at = self.paused_until.max(epoch.saturating_add(1));
        let epochs = search_epochs.saturating_mul(PAUSE_FACTOR).min(MAX_PENALTY_EPOCHS);
        let paused_until = starts_at.saturating_add(epochs);
        self.paused_until = paused_until;

        let rounds = self.get(culprit.id).earning_rounds.saturating_mul(PAUSED_RECORD_FACTOR);
        self.paused_up_to_rounds = self.paused_up_to_rounds.max(rounds);

        // It queues behind those that join during its pause, which would otherwise wait for it twice.
        self.update(culprit.id, |record| record.reset(paused_until));
    }

    /// Puts the suspects of a search that ended without proof on probation, and starts an alert.
    pub(super) fn demote_suspects(&mut self) {
        let suspects = self.miners.values().filter(|record| record.is_suspect);
        let Some(last_failure) = suspects.map(|record| record.failed_at).max() else { return };
        self.raise_alert(last_failure);

        for record in self.miners.values_mut().filter(|record| record.is_suspect) {
            record.demote();
        }
    }

    pub(super) fn clear_suspects(&mut self) {
        for record in self.miners.values_mut() {
            record.is_suspect = false;
        }
    }

    /// Keeps missing answers from a scorer that went down on one, for as long as an alert lasts.
    pub(super) const fn omit_missing_answers(&mut self, epoch: u64) {
        self.omits_missing_until = epoch.saturating_add(ALERT_EPOCHS);
    }
}
