//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::confinement::{
    Confinement, Enforcement, enforcement, kernel_limit, launch_if_asked,
};
pub use crate::data::TestData;
pub use crate::environment::{EPISODES, Environment, Transition};
pub use crate::handle::tracks::{TrackSetup, track_input};
pub use crate::means::{Means, MissingValues};
pub use crate::measures::{AnswerMetrics, Better, METRICS_MAX, Measure};
pub use crate::python::{
    bundled_sdk, provide_sdk, recall_interpreter, remember_interpreter, sdk_dir, sync_installation,
};

/// The feature with which a scorer asks for fixed codes in place of a submission's own error text.
pub const ERROR_CODES: &str = "error_codes";

/// The field `what` of a [`WorkerError`](crate::WorkerError) about a task's input.
pub const INPUT_LABEL: &str = "the input";

/// Precedes the method's name in the reason for a start that timed out.
pub const NO_ANSWER: &str = "did not answer";

/// The scores of some answers, with each answer's reason and metrics.
pub type Assessed = (crate::Scored, Vec<Option<String>>, Vec<AnswerMetrics>);
