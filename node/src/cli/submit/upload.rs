//! Packs a submission and hands it to a node. It is packed twice, first for its index and then to
//! be sent, so that no copy is needed on disk or in memory.

use std::io::{self, Write};
use std::path::Path;

use ganglion_api::submissions::Holding;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_sandbox::archive;
use ganglion_types::submission::{PART_BYTES, SubmissionIndex};

use crate::api::Client;
use crate::cli::common::progress::ProgressLine;
use crate::cli::submission::archive_failure;
use crate::cli::wallet::sending::unless_busy;
use crate::units::show_bytes;

/// Maximum attempts to begin an upload. The node first verifies the parts that it already has,
/// which can exceed the request timeout.
const BEGIN_ATTEMPTS: u32 = 30;
/// Number of parts packed before progress is shown, so that small submissions show none.
const QUIET_PARTS: u32 = 32;

/// A writer that splits its input into parts of `PART_BYTES` and passes each to `on_part`.
struct Parts<F> {
    buffer: Vec<u8>,
    next: u32,
    on_part: F,
    failure: Option<Failure>,
}

impl<F: FnMut(u32, &[u8]) -> Result<(), Failure>> Parts<F> {
    fn end_part(&mut self) -> Result<(), Failure> {
        if !self.buffer.is_empty() {
            (self.on_part)(self.next, &self.buffer)?;
            self.buffer.clear();
            self.next += 1;
        }
        Ok(())
    }
}

impl<F: FnMut(u32, &[u8]) -> Result<(), Failure>> Write for Parts<F> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let taken = bytes.len().min(PART_BYTES as usize - self.buffer.len());
        self.buffer.extend_from_slice(&bytes[..taken]);
        if self.buffer.len() == PART_BYTES as usize {
            self.failure = self.end_part().err();
        }
        self.failure.as_ref().map_or(Ok(taken), |_| Err(io::ErrorKind::Other.into()))
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Packs `path` part by part, and returns the size.
fn pack(
    path: &Path,
    max_bytes: u64,
    on_part: impl FnMut(u32, &[u8]) -> Result<(), Failure>,
) -> Result<u64, Failure> {
    let mut parts = Parts { buffer: Vec::new(), next: 0, on_part, failure: None };
    let packed = archive::pack(path, &mut parts, max_bytes);
    let size =
        packed.map_err(|error| parts.failure.take().unwrap_or_else(|| archive_failure(&error)))?;
    parts.end_part().map(|()| size)
}

/// Packs `path` to compute its index. Fails early if the archive would exceed `max_bytes`.
pub(super) fn index_of(path: &Path, max_bytes: u64) -> Result<SubmissionIndex, Failure> {
    let mut hashes = Vec::new();
    let mut line = ProgressLine::new();
    let size = pack(path, max_bytes, |number, part| {
        hashes.push(SubmissionIndex::hash_part(part));
        if number >= QUIET_PARTS {
            line.show(&format!("packing: {}", show_bytes(u64::from(number) * PART_BYTES)));
        }
        Ok(())
    })?;
    SubmissionIndex::new(size, hashes)
        .map_err(|error| Failure::input(Code::RULE_SUBMISSION_SIZE, error.to_string()))
}

/// Sends the parts that the node lacks.
pub(super) fn upload(client: &Client, path: &Path, index: &SubmissionIndex) -> Result<(), Failure> {
    let bytes = index.to_bytes();
    let size = index.size();
    let mut attempts = 0;
    let Holding { commitment, held_bytes, .. } = loop {
        attempts += 1;
        match unless_busy(|| client.post_bytes("/v1/uploads", &bytes)) {
            Err(error) if error.status() == Some(504) && attempts < BEGIN_ATTEMPTS => {}
            begun => break begun?,
        }
    };
    if held_bytes == size {
        return Ok(());
    }

    let changed = || {
        let message = format!("{} changed while it was being submitted", path.display());
        Failure::input(Code::SUBMISSION_FILES, message)
    };
    let mut line = ProgressLine::new();
    let sent = pack(path, u64::MAX, |number, part| {
        let offset = u64::from(number) * PART_BYTES;
        if !index.verifies(number, part) {
            return Err(changed());
        }
        if offset >= held_bytes {
            line.show(&format!(
                "handing it to the node: {} of {}",
                show_bytes(offset),
                show_bytes(size)
            ));
            let route = format!("/v1/uploads/{commitment}/parts/{number}");
            unless_busy(|| client.post_bytes::<Holding>(&route, part))?;
        }
        Ok(())
    })?;
    if sent == size { Ok(()) } else { Err(changed()) }
}
