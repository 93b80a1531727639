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

pub use crate::error::{INPUT_LABEL, NO_ANSWER};
pub use crate::protocol::ERROR_CODES;
pub use crate::scoring::Assessed;
