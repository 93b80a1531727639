//! Cross-marking: validators score a secret sample of each other's tasks (`docs/spec/marking.md`).
//!
//! [`Marking`] has the parameters, [`Sample`] selects what a validator marks, [`TaskSeed`] lets
//! others regenerate its tasks, and a [`Sheet`] carries the scores to the ledger.

mod parameters;
mod sample;
mod sheet;
mod task_seed;

pub use parameters::Marking;
pub use sample::{AUTHORS, Sample, Selection};
pub use sheet::{Lines, Marks, NO_SCORE, SHEET_BYTES, Sheet, TOP_SCORE, Tag, quantize, tag};
pub use task_seed::TaskSeed;

/// Under `rules = 5`, the byte in a sheet for an answer that the validator did not get to score.
pub const UNMEASURED: u8 = 254;
