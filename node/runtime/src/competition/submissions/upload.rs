//! Receives uploads of packages and submissions from the API. All methods block on disk I/O.

use ganglion_api::submissions::Holding;
use ganglion_package::require_space;
use ganglion_types::Digest;
use ganglion_types::submission::SubmissionIndex;

use super::Store;
use super::entry::{AppendError, Entry};

impl Store {
    /// Starts or resumes an upload. Fails if the disk lacks space for the remaining bytes.
    pub(crate) fn begin_upload(
        &self,
        name: Digest,
        index: SubmissionIndex,
    ) -> Result<Holding, UploadError> {
        let disk = |error| refused(&AppendError::Disk(error));
        let entry = self.insert(name, index).map_err(disk)?;
        if !entry.is_complete() {
            require_space(self.dir(), entry.index.size() - entry.held()).map_err(disk)?;
        }
        Ok(holding(&entry))
    }

    pub(crate) fn upload_part(
        &self,
        name: &Digest,
        number: u32,
        bytes: &[u8],
    ) -> Result<Holding, UploadError> {
        let entry = self.get(name).ok_or(UploadError::Unknown)?;
        entry.verify();
        entry.append(number, bytes).map_err(|error| refused(&error))?;
        Ok(holding(&entry))
    }
}

fn holding(entry: &Entry) -> Holding {
    Holding::new(&entry.commitment, entry.index.size(), entry.held(), None)
}

fn refused(error: &AppendError) -> UploadError {
    match error {
        AppendError::Disk(_) => UploadError::Disk(error.to_string()),
        _ => UploadError::Part(error.to_string()),
    }
}

/// Why an upload was refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UploadError {
    /// No upload with this commitment has begun.
    Unknown,
    /// The part does not match the index, or is not the next one.
    Part(String),
    /// The node cannot write the upload to disk.
    Disk(String),
}
