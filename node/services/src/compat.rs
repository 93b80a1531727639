//! Released aliases and wrappers that only outside programs need. Each is re-exported at its
//! released path.

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use ganglion_chain::Anchor;
use ganglion_config::settings::AnchorBackend;
use ganglion_consensus::proof::{Checkpoint, Proven};
use ganglion_subnet::{Rejection, Spoken, SyncProgress};
use ganglion_types::EpochProof;

use crate::anchors::chains::{Options, open_with};
use crate::anchors::{AnchorStatus, Anchors, StartError, StoredCuts, WitnessLogs};
use crate::audit::Verdict;
use crate::metrics::DriverMetrics;
use crate::proof::{ProofFile, Refusal, check_with_header};
use crate::shared_reader::SharedReader;
use crate::telemetry::Withheld;

/// Former name of [`AnchorStatus`].
#[deprecated(note = "renamed to `AnchorStatus`")]
pub type Board = AnchorStatus;

/// Former name of [`StoredCuts`].
#[deprecated(note = "renamed to `StoredCuts`")]
pub type LibraryCuts = StoredCuts;

/// Former name of [`WitnessLogs`].
#[deprecated(note = "renamed to `WitnessLogs`")]
pub type Shelf = WitnessLogs;

/// Former name of [`SharedReader`].
#[deprecated(note = "renamed to `SharedReader`")]
pub type Library = SharedReader;

/// Opens the configured chain with [`Options::CHECK`].
///
/// # Errors
/// See [`open_with`].
pub fn open(
    backend: &AnchorBackend,
    hotkey: Option<&SigningKey>,
) -> Result<Arc<dyn Anchor>, StartError> {
    open_with(backend, hotkey, Options::CHECK)
}

/// Verifies a proof file against a trusted checkpoint.
///
/// # Errors
/// The first failed check, in the order of `docs/spec/proofs.md`.
pub fn check(bytes: &[u8], checkpoint: Checkpoint) -> Result<(EpochProof, Proven), Refusal> {
    check_with_header(bytes, checkpoint).map(|(proof, proven, _)| (proof, proven))
}

impl ProofFile {
    /// Converts a proof to a JSON value, without a header proof.
    #[must_use]
    pub fn to_value(proof: &EpochProof) -> serde_json::Value {
        Self::to_value_with(proof, None)
    }
}

impl Anchors {
    /// Former name of [`Self::status`].
    #[deprecated(note = "renamed to `status`")]
    #[must_use]
    pub fn board(&self) -> AnchorStatus {
        self.status()
    }

    /// Former name of [`Self::witness_logs`].
    #[deprecated(note = "renamed to `witness_logs`")]
    #[must_use]
    pub fn shelf(&self) -> Option<&WitnessLogs> {
        self.witness_logs()
    }
}

impl DriverMetrics {
    /// Former name of [`Self::message_received`].
    #[deprecated(note = "renamed to `message_received`")]
    pub fn heard(&self, step: Spoken, rejected: Option<Rejection>) {
        self.message_received(step, rejected);
    }

    /// Former name of [`Self::message_signed`].
    #[deprecated(note = "renamed to `message_signed`")]
    pub fn said(&self, step: Spoken) {
        self.message_signed(step);
    }

    /// Former name of [`Self::syncing`].
    #[deprecated(note = "renamed to `syncing`")]
    pub fn following(&self, following: &SyncProgress) {
        self.syncing(following);
    }
}

impl Verdict {
    /// Former name of [`Self::matches`].
    #[deprecated(note = "renamed to `matches`")]
    #[must_use]
    pub fn holds(&self) -> bool {
        self.matches()
    }
}

impl Withheld {
    /// Former name of [`Self::report`].
    #[deprecated(note = "renamed to `report`")]
    pub async fn tell(self) {
        self.report().await;
    }
}
