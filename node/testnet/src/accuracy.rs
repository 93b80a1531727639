//! An independent measurement of a miner's quality, for tasks that have a pack.
//!
//! A second instance of the miner's worker answers the pack's probe: tasks that no validator asks.

use std::path::{Path, PathBuf};
use std::time::Duration;

use ganglion_packs::{Accuracy, DEFAULT_PACK};
use ganglion_worker::{Role, WorkerError};

use super::spec::Model;
use super::trial::Launcher;

/// Every miner gets the same tasks.
pub(super) const SEED: [u8; 32] = *b"ganglion testnet accuracy seed 1";

/// Outcome of a measurement.
#[derive(Clone, Debug)]
pub struct Measured {
    /// What was found.
    pub accuracy: Accuracy,
    /// From the start of the worker to its `hello`.
    pub ready: Duration,
}

/// Measures one model on the default task. With `state`, a learner answers as far as it has learned
/// there, and learns nothing more.
///
/// # Errors
/// Why the worker does not work.
pub async fn measure(
    ganglion: &Path,
    model: &Model,
    subnet: &str,
    state: Option<PathBuf>,
) -> Result<Measured, WorkerError> {
    let launcher = Launcher {
        ganglion: ganglion.to_owned(),
        subnet: subnet.to_owned(),
        task: DEFAULT_PACK.defaults(),
        startup_ms: None,
        server: ganglion_packs::ServerOptions::default(),
    };
    let trial = launcher.start(Role::Miner, model, state.as_deref())?;
    let measured = trial.measure(DEFAULT_PACK).await;
    trial.stop().await;
    measured
}
