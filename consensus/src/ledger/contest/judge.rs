//! Applies the rule of trials to tallies that are not in the ledger, so that a node can estimate
//! when a verdict will come. Nothing here changes a state.

use std::collections::BTreeMap;

use ganglion_types::extensions::Rules;
use ganglion_types::{Digest, Epoch, Extensions, Hotkey, Uid};

use super::super::tracks::TrackState;
use super::comparisons::{lead, summarise};
use super::leaders::margin_in_score;
use super::sequential::{Trial, TrialRule};
use super::stakes::Stakes;
use super::terms::{Terms, longest_in};
use super::{Submission, Tally};

/// The rule and the committee of one trial, from `rules = 4` on.
#[derive(Clone, Debug)]
pub struct Judge {
    rule: TrialRule,
    stakes: BTreeMap<Uid, u64>,
    total_stake: u128,
}

impl Judge {
    /// The only validator of [`Self::alone`].
    pub const VALIDATOR: Uid = Uid::new(0);

    /// The judge of the running trial `row`; `None` under older rules.
    #[must_use]
    pub fn of(track: TrackState<'_>, row: &Submission) -> Option<Self> {
        let state = track.state;
        let hold = state.hyperparameters().extensions.leader_rule()?.hold;
        state.has_sequential_trials().then(|| Self {
            rule: TrialRule::of(track, row, hold),
            stakes: row.tallies.keys().map(|uid| (*uid, state.voting_stake(*uid))).collect(),
            total_stake: state.total_stake(),
        })
    }

    /// The judge of a new trial with one validator, against a leader that has just won with
    /// `leader_score`, or without a leader. `None` under older rules.
    #[must_use]
    pub fn alone(
        extensions: &Extensions,
        score_power: u32,
        leader_score: Option<u32>,
    ) -> Option<Self> {
        let payout = extensions.leader_rule()?;
        let margin = leader_score.map_or(0, |_| margin_in_score(payout.margin, score_power));
        let test_size = extensions.competition.map_or(0, |table| table.test_size);
        let longest = longest_in(extensions);
        let terms = Terms { hold: payout.hold, longest, margin, test_size, ..Terms::default() };
        (extensions.rules >= Rules::V4).then(|| Self {
            rule: TrialRule { version: extensions.rules, leader_score, terms },
            stakes: [(Self::VALIDATOR, 1)].into(),
            total_stake: 1,
        })
    }

    /// Sums rounds as a validator's tally would. Each has the challenger's score and the leader's.
    #[must_use]
    pub fn tally(&self, rounds: impl Iterator<Item = (u32, u32)>) -> Tally {
        let mut tally = Tally::default();
        rounds.for_each(|(own, leader)| self.rule.count(&mut tally, own, leader));
        tally
    }

    /// Whether a challenger with these tallies has passed; `None` while its trial goes on.
    #[must_use]
    pub fn verdict(&self, tallies: BTreeMap<Uid, Tally>) -> Option<bool> {
        let blank = Submission::queued(Hotkey::new([0; 32]), Digest::ZERO, 0, Epoch::new(0));
        let mut row = Submission { tallies, ..blank };
        summarise(self, &mut row);
        Trial::new(self, &row, self.rule).verdict()
    }

    /// Returns `tally` after `rounds` more rounds that go, on average, like those of `sample`.
    #[must_use]
    pub fn continued(tally: &Tally, sample: &Tally, rounds: u16) -> Tally {
        let rounds = rounds.min(u16::MAX.saturating_sub(tally.epochs));
        let sum = |so_far: u64, sampled: u64| {
            let count = u128::from(sample.epochs);
            let scaled = u128::from(sampled).saturating_mul(rounds.into());
            let added = scaled.saturating_add(count / 2).checked_div(count).unwrap_or(0);
            so_far.saturating_add(added.try_into().unwrap_or(u64::MAX))
        };
        let count = |so_far: u16, sampled: u16| {
            u16::try_from(sum(so_far.into(), sampled.into())).unwrap_or(u16::MAX)
        };

        let epochs = tally.epochs.saturating_add(rounds);
        let own = sum(tally.own, sample.own);
        let leader = sum(tally.leader, sample.leader);
        Tally {
            epochs,
            sum: i64::from(lead(own, leader)).saturating_mul(epochs.into()),
            own,
            leader,
            squares: sum(tally.squares, sample.squares),
            rounds_won: count(tally.rounds_won, sample.rounds_won),
            rounds_lost: count(tally.rounds_lost, sample.rounds_lost),
        }
    }
}

impl Stakes for Judge {
    fn voting_stake(&self, uid: Uid) -> u64 {
        self.stakes.get(&uid).copied().unwrap_or(0)
    }

    fn total_stake(&self) -> u128 {
        self.total_stake
    }
}
