//! The round report: this node's activity in recent scoring rounds, and why it lost score.
//!
//! The driver opens and finishes rounds ([`events`]), and jobs fill them in. The API, `/readyz`,
//! metrics and the log all show the same [`Round`]s. A miner also requests its scores from
//! validators, and adds them to its own rounds.

pub(crate) mod assignment;
mod cause;
pub(crate) mod dropped;
pub mod events;
pub(crate) mod ignored;
pub(crate) mod lagged;
pub(crate) mod measured;
pub(crate) mod own_scores;
mod round;
mod rows;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard};

use ganglion_api::rounds::{LatestScores, RoundProblem, RoundReport};
use ganglion_base::lock;
use ganglion_types::{Epoch, Hotkey};

use crate::status::view::ScoreView;

pub use assignment::{assign_worker, track_setups};
pub use cause::{Cause, current_problem, worker_problem};
pub use dropped::on_answers_dropped;
pub use lagged::on_lagged;
pub use measured::{Measured, take_measured};
pub use own_scores::{
    VALIDATORS_MAX, first_wanted, own_medians, receive_rows, update_notice, zero_problem,
};
pub use round::{Outcome, Round};
pub use rows::{revealed_epochs, rows_for};

/// Number of recent rounds that are kept.
pub const ROUNDS_MAX: usize = 32;

/// The records of recent rounds, oldest first. Clones share the same records.
#[derive(Clone, Debug, Default)]
pub struct RoundLog(Arc<Mutex<VecDeque<Round>>>);

impl RoundLog {
    fn rounds(&self) -> MutexGuard<'_, VecDeque<Round>> {
        lock(&self.0)
    }

    /// Starts the record of a new round.
    pub fn open(&self, round: Round) {
        let mut rounds = self.rounds();
        // A participant that resumes after a suspension opens the same epoch again.
        rounds.retain(|kept| kept.epoch() < round.epoch());
        if rounds.len() == ROUNDS_MAX {
            rounds.pop_front();
        }
        rounds.push_back(round);
        for old in rounds.iter_mut().rev().skip(rows::ROUNDS_WITH_REASONS) {
            old.reasons.clear();
            old.averages.clear();
        }
    }

    /// Records this validator's scores as they are after the newest round.
    pub fn keep_averages(&self, scores: BTreeMap<Hotkey, ScoreView>) {
        if let Some(round) = self.rounds().back_mut() {
            round.averages = scores;
        }
    }

    /// Returns this validator's scores as they were after the newest round that passes `test`.
    pub fn averages(&self, test: impl Fn(Epoch) -> bool) -> BTreeMap<Hotkey, ScoreView> {
        let rounds = self.rounds();
        let round = rounds.iter().rfind(|round| !round.averages.is_empty() && test(round.epoch()));
        round.map_or_default(|round| round.averages.clone())
    }

    /// Applies `change` to the record of an epoch's round, if it exists.
    pub fn update(&self, epoch: Epoch, change: impl FnOnce(&mut Round)) {
        self.rounds().iter_mut().rfind(|round| round.epoch() == epoch).map(change);
    }

    /// Returns reports for up to `limit` rounds, newest first.
    pub fn reports(&self, limit: usize) -> Vec<RoundReport> {
        self.rounds().iter().rev().take(limit).map(Round::report).collect()
    }

    /// Returns this miner's scores in the newest round that validators have reported on.
    pub fn latest_scores(&self) -> Option<LatestScores> {
        own_scores::latest(&self.rounds())
    }

    /// Returns whether no miner answered this validator's last finished round.
    pub(crate) fn is_last_unanswered(&self) -> bool {
        self.rounds().iter().rfind(|round| round.is_finished()).is_some_and(|round| {
            round.causes().any(|cause| cause == Cause::NoAnswers)
                && round.miners.values().all(|miner| miner.answered == 0)
        })
    }

    /// Returns whether the last finished round only continued that of a crowded heat.
    pub(crate) fn is_last_continued(&self) -> bool {
        self.rounds().iter().rfind(|round| round.is_finished()).is_some_and(Round::is_continued)
    }

    /// Returns the epoch and problems of the last finished round, unless it only continued a heat's.
    pub fn last_problems(&self) -> Option<(Epoch, Vec<RoundProblem>)> {
        let rounds = self.rounds();
        rounds
            .iter()
            .rfind(|round| round.is_finished())
            .filter(|round| !round.is_continued())
            .map(|round| (round.epoch(), round.problems()))
    }
}

/// Initialises the counters to 0, so that they are exported before their first event.
pub(crate) fn begin_metrics() {
    for cause in Cause::NAMES {
        metrics::counter!("ganglion_round_problems_total", "cause" => *cause).increment(0);
    }
    for result in Outcome::NAMES {
        metrics::counter!("ganglion_round_tasks_total", "result" => result).increment(0);
    }
    for direction in ["sent", "received"] {
        metrics::counter!("ganglion_bundle_bytes_total", "direction" => direction).increment(0);
    }
}

/// The codes of the causes in round reports.
pub const CAUSE_CODES: &[&str] = Cause::NAMES;
