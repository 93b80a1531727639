//! The round report: what this node did in its recent rounds of tasks, and why it lost score.
//!
//! The driver opens and finishes rounds ([`events`]); jobs fill them in. The API, `/readyz`, metrics and
//! the log all show the same [`Round`]s.

mod cause;
pub mod events;
mod round;

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

pub use cause::{Cause, current_problem, worker_problem};
use ganglion_api::rounds::{RoundProblem, RoundReport};
use ganglion_types::Epoch;
pub use round::{Outcome, Round};

/// Rounds that are kept.
pub const ROUNDS_MAX: usize = 32;

/// The recent rounds, oldest first. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct RoundLog(Arc<Mutex<VecDeque<Round>>>);

impl RoundLog {
    fn rounds(&self) -> MutexGuard<'_, VecDeque<Round>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Starts the record of a new round.
    pub fn open(&self, round: Round) {
        let mut rounds = self.rounds();
        // A participant that is taken up again opens its epoch a second time.
        rounds.retain(|kept| kept.epoch() < round.epoch());
        if rounds.len() == ROUNDS_MAX {
            rounds.pop_front();
        }
        rounds.push_back(round);
    }

    /// Changes the round of an epoch, if there is one.
    pub fn update(&self, epoch: Epoch, change: impl FnOnce(&mut Round)) {
        self.rounds().iter_mut().rfind(|round| round.epoch() == epoch).map(change);
    }

    /// The newest rounds, newest first.
    pub fn reports(&self, limit: usize) -> Vec<RoundReport> {
        self.rounds().iter().rev().take(limit).map(Round::report).collect()
    }

    /// The epoch and the problems of the last finished round.
    pub fn last_problems(&self) -> Option<(Epoch, Vec<RoundProblem>)> {
        let rounds = self.rounds();
        rounds
            .iter()
            .rfind(|round| round.is_finished())
            .map(|round| (round.epoch(), round.problems()))
    }
}

/// Shows as 0 what has not happened yet.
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
