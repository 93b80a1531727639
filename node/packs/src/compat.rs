//! Released functions that only forward to a more general one.

use ganglion_types::TaskSpec;

use crate::calibrate::{Calibration, Plan, report};
use crate::{RunError, default_task_with, run_with};

/// Runs a built-in worker without a model server; see [`run_with`].
///
/// # Errors
/// Fails if the name is unknown, or on an I/O error on stdin or stdout.
pub fn run(name: &str) -> Result<(), RunError> {
    run_with(name, None, None)
}

/// Returns the `[task]` table of a new subnet with the default scorer; see [`default_task_with`].
#[must_use]
pub fn default_task(task_type: &str) -> TaskSpec {
    default_task_with(task_type, None)
}

/// Runs a calibration like [`report`], but returns only the measurements and the proposal.
///
/// # Errors
/// Fails if a server cannot be used.
pub async fn run_calibration(
    plan: &Plan,
    progress: impl FnMut(u32, u32),
) -> Result<Calibration, String> {
    Ok(report(plan, progress).await?.calibration)
}
