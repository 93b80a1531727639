//! Fetches a competition's terms, checks files against its records, and words what can go wrong.

use ganglion_api::submissions::{SubmissionDetail, SubmissionTerms};
use ganglion_api::{ApiError, Client};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_sandbox::archive::ArchiveError;
use ganglion_types::submission::SubmissionIndex;
use ganglion_types::{Digest, Hotkey};

/// Fetches the requirements for a new submission. Fails if the subnet is not a competition.
pub(crate) fn terms(client: &Client) -> Result<SubmissionTerms, Failure> {
    client.submission_terms().map_err(|error| match error.status() {
        Some(404) => Failure::input(Code::RULE_NO_COMPETITION, "the subnet is not a competition"),
        _ => error.into(),
    })
}

/// Returns whether `index` matches the commitment and size recorded in the ledger.
pub(crate) fn is_recorded(index: &SubmissionIndex, row: &SubmissionDetail) -> bool {
    let record = row.author.parse::<Hotkey>().ok().zip(Digest::from_hex(&row.commitment));
    record.is_some_and(|(author, commitment)| index.matches(&author, &commitment, row.size))
}

/// Converts the error of a submission request, mapping HTTP 404 to `NO_SUBMISSION`.
pub(crate) fn submission_error(error: ApiError) -> Failure {
    match error.status() {
        Some(404) => Failure::check(Code::NO_SUBMISSION, error.to_string()),
        _ => error.into(),
    }
}

pub(crate) fn archive_failure(error: &ArchiveError) -> Failure {
    match error {
        ArchiveError::TooLarge { .. } => {
            Failure::input(Code::RULE_SUBMISSION_SIZE, error.to_string())
        }
        _ if error.is_machine_fault() => {
            Failure::environment(Code::SUBMISSION_FILES, error.to_string())
        }
        _ => Failure::input(Code::SUBMISSION_ARCHIVE, error.to_string()),
    }
}
