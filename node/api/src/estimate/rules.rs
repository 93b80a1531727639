//! How long a trial takes that has not begun, from a subnet's parameters alone.

use ganglion_consensus::ledger::{HeatTerms, Judge, State, fetch_epochs, longest_sequential_trial};
use ganglion_types::extensions::Rules;
use ganglion_types::{Extensions, Manifest};

use super::projection::{Duel, Verdict, millionths, shortest_trial};
use super::{Period, WinTime, text};

/// The rounds after which rules 2 and 3 can end a clear trial.
const OLD_EARLY_ROUNDS: u16 = 12;
/// The lead below which rules 3 confirm a pass with a second trial.
const WIDE_LEAD: f64 = 0.25;
/// The gain in score that is assumed of a "clearly better" entry, before it has any score.
const CLEAR_GAIN: f64 = 0.1;

/// The parameters on which the length of a trial depends.
#[derive(Clone, Copy, Debug)]
pub struct TrialRules {
    /// The optional tables, with the version of the rules.
    pub extensions: Extensions,
    /// The task's `score_power`.
    pub score_power: u32,
    /// The length of an epoch.
    pub epoch_ms: u64,
}

impl TrialRules {
    /// The parameters of a manifest.
    #[must_use]
    pub const fn of(manifest: &Manifest) -> Self {
        Self {
            extensions: manifest.hyperparameters.extensions,
            score_power: manifest.task.score_power,
            epoch_ms: manifest.epoch_ms,
        }
    }

    pub(crate) fn in_force(state: &State) -> Self {
        Self {
            extensions: state.hyperparameters().extensions,
            score_power: state.manifest().task.score_power,
            epoch_ms: state.timing().epoch_ms,
        }
    }

    /// The shortest and the longest time from submitting to leading; `None` outside a competition.
    #[must_use]
    pub fn win_time(&self) -> Option<WinTime> {
        let trial = self.shortest_trial(Some(0.0));
        let clear = self.since_submitting(1, trial)?;
        let size = self.extensions.competition?.max_bytes;
        let longest = self.since_submitting(size, self.longest_trial())?;
        Some(WinTime { text: text::win_time(&clear, trial, &longest), clear, longest })
    }

    /// Like [`Self::win_time`], while the lead is vacant.
    pub(crate) fn first_win_time(&self) -> Option<WinTime> {
        let clear = self.since_submitting(1, self.shortest_trial(None))?;
        let longest = self.since_submitting(self.extensions.competition?.max_bytes, self.hold())?;
        Some(WinTime { text: text::first_win_time(&clear), clear, longest })
    }

    /// The likely time from submitting a small entry to leading, with no other entry. `None` if
    /// the gain is below the margin or cannot be proven, and outside a competition.
    #[must_use]
    pub fn time_to_win(&self, duel: Duel) -> Option<Period> {
        let verdict = self.verdict(duel);
        verdict.passes.then(|| self.since_submitting(1, verdict.rounds))?
    }

    fn since_submitting(&self, size: u64, trial: u16) -> Option<Period> {
        let wait = fetch_epochs(self.extensions.rules, &self.extensions.competition?, size);
        // The trial starts after the epoch of the record, and its last scores are revealed one later.
        Some(Period::new(wait + u64::from(trial) + 2, self.epoch_ms))
    }

    pub(super) fn hold(&self) -> u16 {
        self.extensions.leader_rule().map_or(0, |rules| rules.hold)
    }

    fn judge(&self, leader_score: Option<f64>) -> Option<Judge> {
        Judge::alone(&self.extensions, self.score_power, leader_score.map(millionths))
    }

    /// The fewest rounds in which an entry wins, against a leader or without one.
    pub(super) fn shortest_trial(&self, leader_score: Option<f64>) -> u16 {
        match self.judge(leader_score) {
            Some(judge) => shortest_trial(&judge),
            None if self.extensions.rules < Rules::V2 => self.hold(),
            None => self.hold().min(OLD_EARLY_ROUNDS),
        }
    }

    /// The most rounds that a trial against a working leader takes.
    pub(super) fn longest_trial(&self) -> u16 {
        match self.extensions.rules.number() {
            1 | 2 => self.hold(),
            3 => self.hold().saturating_mul(2),
            _ => HeatTerms::of(&self.extensions)
                .map_or_else(|| longest_sequential_trial(self.hold()), |terms| terms.longest),
        }
    }

    /// Whether an entry that passes with `lead`, as a share of the leader's score, must pass again.
    pub(super) fn needs_second_trial(&self, lead: f64) -> bool {
        self.extensions.rules == Rules::V3 && lead < WIDE_LEAD
    }

    /// The rounds in which a clearly better entry is likely to win.
    pub(super) fn clear_trial(&self, leader_score: Option<f64>) -> u16 {
        let verdict = leader_score.map(|leader_score| {
            // Near a perfect score, halving the error is a clear gain.
            let gain = CLEAR_GAIN.min((1.0 - leader_score) / 2.0);
            self.verdict(Duel { leader_score, gain, noise: 0.0 })
        });
        let win = verdict.filter(|verdict| verdict.passes);
        win.map_or_else(|| self.shortest_trial(leader_score), |verdict| verdict.rounds)
    }

    pub(super) fn verdict(&self, duel: Duel) -> Verdict {
        if let Some(judge) = self.judge(Some(duel.leader_score)) {
            return duel.verdict(&judge);
        }

        // Older rules ignore noise at the deadline, and end a trial early only if it is small.
        let margin = self.extensions.leader_rule().map_or(0, |rules| rules.margin);
        let needed = duel.leader_score * f64::from(margin) / 1e6 / f64::from(self.score_power);
        let is_clear = (duel.gain - needed).abs() > duel.noise;
        let trial = if is_clear { self.shortest_trial(None) } else { self.hold() };
        let passes = duel.gain > needed;
        let is_repeated = passes && self.needs_second_trial(duel.gain / duel.leader_score);
        Verdict { rounds: if is_repeated { trial.saturating_mul(2) } else { trial }, passes }
    }
}
