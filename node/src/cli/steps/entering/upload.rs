//! Packs a submission once, so that the bytes that are tested are those that are recorded and sent.

use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use ganglion_api::Client;
use ganglion_api::submissions::Holding;
use ganglion_base::Listing;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units::show_bytes;
use ganglion_sandbox::archive::Contents;
use ganglion_types::Digest;
use ganglion_types::submission::{PART_BYTES, SubmissionIndex};

use super::terms::archive_failure;
use crate::cli::common::progress::ProgressLine;

/// Maximum attempts to begin an upload. The node first verifies the parts that it already has,
/// which can exceed the request timeout.
const BEGIN_ATTEMPTS: u32 = 30;
/// Number of parts packed before progress is shown, so that small submissions show none.
const QUIET_PARTS: usize = 32;

/// A packed submission.
pub(crate) struct Entry {
    /// The file or directory that was packed.
    pub(crate) path: PathBuf,
    pub(crate) listing: Listing,
    pub(crate) index: SubmissionIndex,
    /// An unnamed file, which disappears however the command ends.
    pub(crate) archive: File,
}

impl Entry {
    /// Fails early if the archive would exceed `max_bytes`.
    pub(crate) fn pack(path: &Path, max_bytes: u64, home: &Path) -> Result<Self, Failure> {
        let contents = Contents::of(path).map_err(|error| archive_failure(&error))?;
        // The temporary directory is often in memory, and too small for a model.
        ganglion_base::files::create_private_dir(home)?;
        let archive = tempfile::tempfile_in(home).map_err(spool_failure)?;
        let index = write(&contents, max_bytes, &archive)?;
        Ok(Self { path: path.into(), listing: contents.listing, index, archive })
    }
}

fn spool_failure(error: io::Error) -> Failure {
    Failure::environment(Code::SUBMISSION_FILES, format!("cannot use a temporary file: {error}"))
}

/// A writer that hashes its input in parts of `PART_BYTES`, and passes each on. Flushing it ends the
/// last part.
struct Parts<W> {
    out: W,
    buffer: Vec<u8>,
    hashes: Vec<Digest>,
    line: ProgressLine,
}

impl<W: Write> Write for Parts<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.buffer.len() == PART_BYTES as usize {
            self.flush()?;
        }
        let taken = bytes.len().min(PART_BYTES as usize - self.buffer.len());
        self.buffer.extend_from_slice(&bytes[..taken]);
        Ok(taken)
    }

    fn flush(&mut self) -> io::Result<()> {
        if self.buffer.is_empty() {
            return Ok(());
        }
        self.out.write_all(&self.buffer)?;
        self.hashes.push(SubmissionIndex::hash_part(&self.buffer));
        self.buffer.clear();
        if self.hashes.len() > QUIET_PARTS {
            let packed = show_bytes(self.hashes.len() as u64 * PART_BYTES);
            self.line.show(&format!("packing: {packed}"));
        }
        Ok(())
    }
}

fn write(contents: &Contents, max_bytes: u64, out: impl Write) -> Result<SubmissionIndex, Failure> {
    let line = ProgressLine::new();
    let mut parts = Parts { out, buffer: Vec::new(), hashes: Vec::new(), line };
    let size = contents.pack(&mut parts, max_bytes).map_err(|error| archive_failure(&error))?;
    SubmissionIndex::new(size, parts.hashes)
        .map_err(|error| Failure::input(Code::RULE_SUBMISSION_SIZE, error.to_string()))
}

/// Computes the index that `path` would have, without storing its archive.
pub(super) fn index_of(path: &Path, max_bytes: u64) -> Result<SubmissionIndex, Failure> {
    write(&Contents::of(path).map_err(|error| archive_failure(&error))?, max_bytes, io::sink())
}

/// Sends the parts that the node lacks.
pub(crate) fn upload(client: &Client, entry: &Entry) -> Result<(), Failure> {
    let Entry { index, archive, .. } = entry;
    let bytes = index.to_bytes();
    let size = index.size();
    let mut attempts = 0;
    let Holding { commitment, held_bytes, .. } = loop {
        attempts += 1;
        match client.begin_upload(&bytes) {
            Err(error) if error.status() == Some(504) && attempts < BEGIN_ATTEMPTS => {}
            begun => break begun?,
        }
    };

    let mut line = ProgressLine::new();
    let mut part = Vec::new();
    let parts = (0..).map_while(|number| Some((number, index.part(number)?)));
    for (number, range) in parts.filter(|(_, range)| range.start >= held_bytes) {
        let sent = show_bytes(range.start);
        line.show(&format!("handing it to the node: {sent} of {}", show_bytes(size)));
        part.resize((range.end - range.start) as usize, 0);
        archive.read_exact_at(&mut part, range.start).map_err(spool_failure)?;
        client.upload_part(&commitment, number, &part)?;
    }
    Ok(())
}
