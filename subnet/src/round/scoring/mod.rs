//! The rules that turn a scorer's replies into each miner's score (`docs/spec/tasks.md`, "Scores").
//!
//! The node, `ganglion dev` and the simulator all call this module, so they cannot disagree.
//!
//! ```text
//! the scorer's replies ─► Tally ─► RoundResult ─► mean scores ─► moving averages ─► weights
//!                           ▲           └─► with marking, the lines of a sheet
//!  the queue's BatchResult ┘
//! ```
//!
//! A host calls the scorer, and records each [`Reply`] in a [`Tally`]. When the batch ends,
//! the [`queue`](super::queue) says which tasks and miners count. The tally combines the two into a
//! [`RoundResult`], in which one [`AnswerOutcome`] says what happened to each answer. The host sends
//! that to the participant as a single input.
//!
//! The participant does not take the replies one by one, because `dev` would then need a whole
//! participant, and the driver would handle an input for every call. `dev` runs no queue: it
//! gives each miner all the time that it needs, and stops if a shared scorer crashes.

mod means;
mod outcome;
mod result;
mod tally;
#[cfg(test)]
mod tests;

use ganglion_consensus::ledger::State;
use ganglion_types::extensions::Rules;
use ganglion_types::{Hyperparameters, TaskSpec};

pub use self::means::{EqualAnswers, MeanScore, submission_mean};
pub use self::outcome::{AnswerOutcome, Reply};
pub use self::result::{RoundResult, ScoreRows, Weighing};
pub use self::tally::Tally;

/// The settings of a subnet that affect how replies become scores.
#[derive(Clone, Copy, Debug, Default)]
pub struct ScoringRules {
    is_marking: bool,
    equal_answers_expected: bool,
    version: Rules,
}

impl ScoringRules {
    /// Takes the settings from a subnet's task and parameters.
    #[must_use]
    pub fn new(task: &TaskSpec, parameters: &Hyperparameters) -> Self {
        Self {
            is_marking: parameters.active_marking().is_some(),
            equal_answers_expected: task.equal_answers_expected,
            version: parameters.extensions.rules,
        }
    }

    /// Returns the settings of the epoch after `state`.
    #[must_use]
    pub fn of(state: &State) -> Self {
        Self::new(&state.manifest().task, state.hyperparameters())
    }

    /// Whether an answer can be left out of its miner's mean. With marking, the ledger computes the
    /// means from a sheet, and before rules 5 a sheet has no way to say that.
    pub(crate) fn allows_unmeasured(self) -> bool {
        !self.is_marking || self.version >= Rules::V5
    }
}
