//! What happened in a run: the scorers' results, the incidents and the certified epochs.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use ganglion_consensus::ledger::{ResultRow, State};
use ganglion_subnet::scoring::RoundResult;
use ganglion_types::{Hotkey, Uid};

use super::plan::TASKS;

/// A miner's result in one validator's round.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Score {
    /// Whether its answers reached a round that counted for somebody.
    pub(super) is_present: bool,
    /// The number of its answers that got a score.
    pub(super) tasks: usize,
    /// The number of tasks that say nothing about it.
    pub(super) unmeasured: usize,
    /// The mean over all tasks, from 0 to 1.
    pub(super) mean: f64,
    /// Its highest score for one task.
    pub(super) best: f64,
}

#[derive(Debug)]
pub(super) struct Certified {
    /// The state after the epoch.
    pub(super) state: State,
    pub(super) rows: Vec<ResultRow>,
    pub(super) emitted: u64,
}

/// Rounds are identified by their validator and epoch, and miners by their place in the plan.
#[derive(Debug, Default)]
pub(super) struct History {
    pub(super) validators: usize,
    pub(super) hotkeys: Vec<Hotkey>,
    pub(super) epochs: BTreeMap<u64, Certified>,
    /// The rounds in which the scorer gave any score.
    pub(super) rounds: BTreeMap<(usize, u64), Vec<Score>>,
    /// The rounds in which the validator was cut off, and whether it lost its connections.
    pub(super) cut_off: BTreeMap<(usize, u64), bool>,
    /// The rounds in which the validator was restarted.
    pub(super) restarts: BTreeSet<(usize, u64)>,
    /// The rounds that did not age the scores, because the scorer had failed.
    pub(super) excused: BTreeSet<(usize, u64)>,
    /// The rounds that slow miners with half of the pay reduced to the hard task. No miner has a score
    /// to show on that, so nothing is lost if they do not count.
    pub(super) unsolvable: BTreeSet<(usize, u64)>,
    /// The epochs around an incident, in which any validator may lose its round.
    pub(super) disturbed: BTreeSet<u64>,
    /// The validator, epoch and miner of each suspension.
    pub(super) bars: Vec<(usize, u64, usize)>,
}

impl History {
    pub(super) fn add_round(&mut self, validator: usize, epoch: u64, result: &RoundResult) {
        let of = |hotkey: &Hotkey| {
            let outcomes = result.outcomes(hotkey).unwrap_or_default();
            let given: Vec<i64> = outcomes.iter().filter_map(|outcome| outcome.score()).collect();
            Score {
                is_present: !outcomes.is_empty(),
                tasks: given.len(),
                unmeasured: outcomes.iter().filter(|outcome| !outcome.is_measured()).count(),
                best: given.iter().max().map_or(0.0, |best| *best as f64 / 1e6),
                mean: given.iter().sum::<i64>() as f64 / 1e6 / TASKS as f64,
            }
        };
        let round: Vec<Score> = self.hotkeys.iter().map(of).collect();
        if round.iter().any(|score| score.tasks > 0) {
            self.rounds.insert((validator, epoch), round);
        }
    }

    pub(super) fn score(&self, validator: usize, epoch: u64, miner: usize) -> Score {
        self.rounds.get(&(validator, epoch)).map_or_default(|round| round[miner])
    }

    /// A miner's pay in rao.
    pub(super) fn paid(&self, epoch: u64, miner: usize) -> u64 {
        let mut rows = self.epochs[&epoch].rows.iter();
        rows.find(|row| row.hotkey == self.hotkeys[miner]).map_or(0, |row| row.paid.get())
    }

    /// A validator's weight for each miner after an epoch.
    pub(super) fn weights(&self, validator: usize, epoch: u64) -> Vec<u16> {
        let state = &self.epochs[&epoch].state;
        let row = state.weights(Uid::new(validator as u16));
        let weight = |hotkey| {
            let uid = state.uid_of(hotkey)?.get();
            row.iter().find(|entry| entry.0 == uid).map(|entry| entry.1)
        };
        self.hotkeys.iter().map(|hotkey| weight(hotkey).unwrap_or(0)).collect()
    }
}

impl fmt::Display for History {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "epoch (! near an incident) | each validator's scored tasks by miner (S suspended),"
        )?;
        writeln!(f, "its weights and its pay in percent | the miners' pay")?;
        for (&epoch, certified) in &self.epochs {
            let percent = |paid: u64| (100 * paid).div_ceil(certified.emitted.max(1));
            write!(f, "{epoch:>3}{}", if self.disturbed.contains(&epoch) { "!" } else { " " })?;
            for (validator, row) in certified.rows.iter().enumerate().take(self.validators) {
                write!(f, "| ")?;
                for miner in 0..self.hotkeys.len() {
                    match self.score(validator, epoch, miner).tasks {
                        _ if self.bars.contains(&(validator, epoch, miner)) => write!(f, "S")?,
                        0 => write!(f, ".")?,
                        tasks => write!(f, "{tasks}")?,
                    }
                }
                let weights = match self.weights(validator, epoch).iter().max() {
                    _ if !row.active => "lapsed",
                    Some(0) => "none",
                    _ => "set",
                };
                write!(f, " {weights:<6} {:>2} ", percent(row.paid.get()))?;
            }
            let pay = (0..self.hotkeys.len()).map(|miner| percent(self.paid(epoch, miner)));
            writeln!(f, "| {:?}", pay.collect::<Vec<_>>())?;
        }
        Ok(())
    }
}
