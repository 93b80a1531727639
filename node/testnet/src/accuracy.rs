//! Measures a miner's accuracy independently of the validators, for task types that have a pack.
//!
//! A second instance of the miner's worker answers the pack's test tasks, which no validator uses.

use std::path::{Path, PathBuf};
use std::time::Duration;

use ganglion_packs::{Accuracy, DEFAULT_PACK};
use ganglion_worker::{Role, WorkerError};

use super::spec::Model;
use super::trial::Launcher;

/// Fixed seed, so that every miner gets the same test tasks.
pub(super) const SEED: [u8; 32] = *b"ganglion testnet accuracy seed 1";

/// Outcome of a measurement.
#[derive(Clone, Debug)]
pub struct Measured {
    /// The measured accuracy.
    pub accuracy: Accuracy,
    /// Time from starting the worker until its `hello` message.
    pub ready: Duration,
}

/// Measures a model's accuracy on the default task. If `state` is given, a learning model loads its
/// state from there and does not train further.
///
/// # Errors
/// If the worker fails to start or to answer.
pub async fn measure(
    ganglion: &Path,
    model: &Model,
    subnet: &str,
    state: Option<PathBuf>,
) -> Result<Measured, WorkerError> {
    let launcher = Launcher {
        track: None,
        programs: std::sync::Arc::default(),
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
