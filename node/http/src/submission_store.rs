//! The storage interface behind the routes for a competition's submissions.

use futures::future::BoxFuture;
use ganglion_api::submissions::{Holding, ValidatorReport};
use ganglion_consensus::ledger::Submission;
use ganglion_types::Digest;
use ganglion_types::submission::SubmissionIndex;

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

/// Stores the content of submissions. Each `row` argument comes from the certified state.
pub trait SubmissionStore: Send + Sync + std::fmt::Debug {
    /// Begins or resumes the upload of a submission by this node's hotkey.
    fn begin_upload(&self, index: SubmissionIndex) -> BoxFuture<'_, Result<Holding, UploadError>>;

    /// Stores the next part of an upload.
    fn upload_part(
        &self,
        commitment: Digest,
        number: u32,
        bytes: Vec<u8>,
    ) -> BoxFuture<'_, Result<Holding, UploadError>>;

    /// Returns how much of the submission this node stores.
    fn holding(&self, row: &Submission) -> Holding;

    /// Makes this node fetch a submission and keep it for a while.
    fn demand(&self, row: &Submission);

    /// Returns the encoded index, if this node holds it.
    fn index(&self, row: &Submission) -> Option<Vec<u8>>;

    /// Returns a verified part, if this node holds it.
    fn part<'a>(&'a self, row: &'a Submission, number: u32) -> BoxFuture<'a, Option<Vec<u8>>>;

    /// Asks each member of the committee for its report.
    fn reports<'a>(&'a self, row: &'a Submission) -> BoxFuture<'a, Vec<ValidatorReport>>;

    /// Whether this node has the setting `host_leader`.
    fn hosts_leader(&self) -> bool {
        false
    }

    /// Whether this node has the setting `offer_leader`.
    fn offers_leader(&self) -> bool {
        false
    }

    /// Why this node cannot store a submission, in words that anybody may read.
    fn storage_problem(&self, _row: &Submission) -> Option<String> {
        None
    }

    /// The setting `host_track`; `None` stands for the default track.
    fn hosted_track(&self) -> Option<&str> {
        None
    }
}
