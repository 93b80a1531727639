//! Continues one trial's sums into the future, and asks the ledger's own rule when it would end.
//!
//! Luck is left out: each future round counts as the average of a *sample* of rounds. So the sums
//! after any number of rounds follow at once, and a search needs at most 32 verdicts.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{Judge, Submission, Tally};
use ganglion_types::Uid;
use ganglion_types::extensions::MILLION;

/// The rounds in a sample of assumed scores. An even number keeps their mean exact.
const SAMPLE_ROUNDS: u32 = 200;
/// A validator whose lead is this many median deviations from the median sees something that the
/// others do not, such as a timeout on a slow machine.
const OUTLIER: u64 = 6;

/// How a challenger's scores relate to the leader's. Scores are from 0 to 1.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Duel {
    /// The leader's mean score.
    pub leader_score: f64,
    /// The challenger's mean score less the leader's.
    pub gain: f64,
    /// The standard deviation of that difference from one round to the next.
    pub noise: f64,
}

/// The end of a projected trial.
#[derive(Clone, Copy, Debug)]
pub(super) struct Verdict {
    /// The further rounds that it takes.
    pub(super) rounds: u16,
    pub(super) passes: bool,
}

impl Duel {
    /// Rounds whose differences are evenly spaced quantiles of a normal distribution.
    fn rounds(self) -> impl Iterator<Item = (u32, u32)> {
        (0..SAMPLE_ROUNDS).map(move |at| {
            let share = (f64::from(at) + 0.5) / f64::from(SAMPLE_ROUNDS);
            // Tukey's approximation of the normal quantile.
            let deviation = 4.91 * (share.powf(0.14) - (1.0 - share).powf(0.14));
            let difference = (self.gain + self.noise * deviation).clamp(-1.0, 1.0);

            // Where the challenger's score would leave the range, the leader's gives way.
            let own = (self.leader_score + difference).clamp(0.0, 1.0);
            (millionths(own), millionths(own - difference))
        })
    }

    /// The verdict of a new trial with these scores.
    pub(super) fn verdict(self, judge: &Judge) -> Verdict {
        let sample = judge.tally(self.rounds());
        first_verdict(judge, &[(Judge::VALIDATOR, Tally::default(), Some(sample))])
    }
}

pub(super) fn millionths(score: f64) -> u32 {
    (score.clamp(0.0, 1.0) * 1e6).round() as u32
}

/// The rounds that a new trial takes at least to win.
pub(super) fn shortest_trial(judge: &Judge) -> u16 {
    let perfect = judge.tally([(MILLION, 0)].into_iter());
    first_verdict(judge, &[(Judge::VALIDATOR, Tally::default(), Some(perfect))]).rounds
}

/// The verdict of a running trial if the challenger wins every further round outright.
pub(super) fn best_case(judge: &Judge, row: &Submission) -> Verdict {
    let perfect = judge.tally([(MILLION, 0)].into_iter());
    continue_with(judge, row, |_| perfect)
}

/// The verdict of a running trial if it goes on as it has so far.
pub(super) fn as_so_far(judge: &Judge, row: &Submission) -> Verdict {
    // One validator's few rounds say little, so those that agree share one sample.
    let deviation = |tally: &Tally| u64::from(tally.mean().abs_diff(row.lead));
    let active = || row.tallies.values().filter(|tally| is_active(tally, row));
    let mut deviations: Vec<u64> = active().map(deviation).collect();
    deviations.sort_unstable();
    let limit = deviations.get(deviations.len() / 2).map_or(0, |median| median * OUTLIER);

    let share = u16::try_from(usize::from(u16::MAX) / deviations.len().max(1)).unwrap_or(1);
    let agreeing = active().filter(|tally| deviation(tally) <= limit);
    let pool = agreeing.fold(Tally::default(), |pool, tally| Judge::continued(&pool, tally, share));
    continue_with(judge, row, |tally| if deviation(tally) <= limit { pool } else { *tally })
}

/// A validator that has missed most rounds is expected to miss the next ones too.
const fn is_active(tally: &Tally, row: &Submission) -> bool {
    tally.epochs >= row.epochs.div_ceil(2)
}

fn continue_with(judge: &Judge, row: &Submission, sample: impl Fn(&Tally) -> Tally) -> Verdict {
    let validators = row
        .tallies
        .iter()
        .map(|(uid, tally)| (*uid, *tally, is_active(tally, row).then(|| sample(tally))));
    first_verdict(judge, &validators.collect::<Vec<_>>())
}

/// Finds the first verdict. Each validator has a tally, and a sample if it goes on scoring.
fn first_verdict(judge: &Judge, validators: &[(Uid, Tally, Option<Tally>)]) -> Verdict {
    let after = |rounds: u16| {
        let tallies = validators.iter().map(|(uid, tally, sample)| {
            (*uid, sample.map_or(*tally, |sample| Judge::continued(tally, &sample, rounds)))
        });
        judge.verdict(tallies.collect::<BTreeMap<_, _>>()).map(|passes| Verdict { rounds, passes })
    };

    // Double the rounds until there is a verdict, and then bisect.
    let mut undecided = 0_u16;
    let mut verdict = loop {
        let rounds = undecided.saturating_mul(2).max(1);
        match after(rounds) {
            Some(verdict) => break verdict,
            None if rounds == u16::MAX => return Verdict { rounds, passes: false },
            None => undecided = rounds,
        }
    };
    while verdict.rounds - undecided > 1 {
        let middle = undecided.midpoint(verdict.rounds);
        match after(middle) {
            Some(earlier) => verdict = earlier,
            None => undecided = middle,
        }
    }
    verdict
}
