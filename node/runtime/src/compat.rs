//! Former names and wrappers that remain for programs written against earlier releases.

use std::path::Path;

use ganglion_config::settings::Worker;
use ganglion_packs::UnknownBuiltin;
use ganglion_types::{Hotkey, Manifest, Payload, Role};
use tokio::time::Instant;

use crate::blobs::{BlobError, Blobs};
use crate::driver::{Driver, DriverMessage};
use crate::workers::{STARTUP_TIMEOUT, Setup, Workers};

/// Former name of `DriverMessage`.
#[deprecated(note = "renamed to `DriverMessage`")]
pub use crate::driver::DriverMessage as Mail;

impl Blobs {
    /// Returns a payload's bytes, fetching a blob from `peer` if it is not cached. A blob larger
    /// than any worker accepts is not requested.
    ///
    /// # Errors
    /// Returns a [`BlobError`] if the blob is too large, the peer does not serve it, the bytes do
    /// not match the digest, or the payload is a bundle.
    pub async fn unwrap(
        &self,
        payload: &Payload,
        peer: Hotkey,
        network: &ganglion_p2p::Handle,
    ) -> Result<Vec<u8>, BlobError> {
        self.unwrap_until(payload, peer, network, Instant::now()).await
    }
}

impl Driver {
    /// Former name of [`Self::send`].
    #[deprecated(note = "renamed to `send`")]
    pub fn mail(&self, message: DriverMessage) -> bool {
        self.send(message)
    }
}

impl Workers {
    /// Starts the configured worker. If there is none, uses the manifest's scorer, which starts
    /// immediately only if `role` is validator.
    ///
    /// `program` is the path of this binary, which runs built-in workers as subcommands. `dir` is
    /// the directory in which a worker may keep state.
    ///
    /// # Errors
    /// Fails if the settings name an unknown built-in worker, or if the manifest does and this node
    /// is a validator without a configured worker.
    pub fn new(
        worker: &Worker,
        manifest: &Manifest,
        role: Option<Role>,
        program: &Path,
        dir: &Path,
    ) -> Result<Self, UnknownBuiltin> {
        let params = manifest.task.params.as_ref();
        let startup_timeout = STARTUP_TIMEOUT;
        let tracks = &manifest.extensions.tracks.tracks;
        let setup = Setup {
            role,
            hotkey: None,
            params,
            tracks,
            track: None,
            startup_timeout,
            packages: None,
        };
        Self::start(worker, manifest, setup, program, dir)
    }
}
