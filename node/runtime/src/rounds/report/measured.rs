//! Hands the results of a validator's rounds to the leaderboard.

use ganglion_types::{Epoch, Hotkey};
use ganglion_worker::Measure;

use super::{Round, RoundLog};

/// How a live miner did in one round.
#[derive(Clone, Debug, Default)]
pub struct Measured {
    /// The scorer's mean in millionths, before service factors and the splitting of equal answers.
    pub score: i64,
    /// The means of the scorer's metrics.
    pub metrics: Vec<Measure>,
    /// Whether the metrics cover every task; false if the miner failed one.
    pub is_complete: bool,
    /// Whether any of its answers arrived.
    pub has_answered: bool,
    /// Its service factor, if the scorer has probes.
    pub service: Option<f64>,
}

impl Round {
    /// Records what the scorer found for a miner.
    pub fn miner_measured(&mut self, miner: Hotkey, measured: Measured) {
        self.measured.insert(miner, measured);
    }

    /// Removes the results of the miners for which the round counts. An absent one has a 0.
    fn take_measured(&mut self) -> Vec<(Hotkey, Measured)> {
        let mut all = std::mem::take(&mut self.measured);
        if self.validated.void || all.is_empty() {
            return Vec::new();
        }

        let scored = self.miners.iter().filter(|(_, outcome)| outcome.score.is_some());
        let results = scored.map(|(miner, outcome)| {
            let has_answered = outcome.answered > 0;
            let measured = all.remove(miner).unwrap_or_default();
            (*miner, Measured { has_answered, service: outcome.service, ..measured })
        });
        results.collect()
    }
}

/// Removes and returns the results of the finished rounds up to `last`, oldest first.
#[must_use]
pub fn take_measured(log: &RoundLog, last: Epoch) -> Vec<(Epoch, Hotkey, Measured)> {
    let mut found = Vec::new();
    for round in log.rounds().iter_mut().filter(|it| it.is_finished() && it.epoch() <= last) {
        let epoch = round.epoch();
        found.extend(round.take_measured().into_iter().map(|(miner, own)| (epoch, miner, own)));
    }
    found
}
