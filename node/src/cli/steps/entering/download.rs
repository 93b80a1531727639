//! Downloads a submission.

use std::path::Path;
use std::time::{Duration, Instant};

use ganglion_api::Client;
use ganglion_api::submissions::{Holding, SubmissionDetail};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::pause;
use ganglion_base::units::show_bytes;
use ganglion_types::extensions::is_record_name;
use ganglion_types::submission::{PART_BYTES, SubmissionIndex};
use ganglion_wallet::tracker::PAUSE;

use super::terms::{archive_failure, is_recorded, submission_error};
use crate::cli::common::archive::{Parts, save};
use crate::cli::common::progress::ProgressLine;

/// Verifies the submission of `miner`, and unpacks it as `output`.
pub(crate) fn download(
    client: &Client,
    miner: &str,
    output: &Path,
    stall_timeout: Duration,
) -> Result<(SubmissionDetail, SubmissionIndex), Failure> {
    let row = client.submission(miner).map_err(submission_error)?;
    // The leader can change during the download.
    let id = if names_leader(miner) { row.uid.to_string() } else { miner.into() };
    let fetch = |part| client.submission_part(&id, part);
    let last = row.size.saturating_sub(1) / PART_BYTES;
    // A node that holds a public submission needs no token.
    match fetch(u32::try_from(last).unwrap_or(u32::MAX)) {
        Ok(_) => {}
        Err(error) if row.private && error.status() == Some(403) => {
            let message = format!("cannot download from uid {}: {error}", row.uid);
            return Err(Failure::check(Code::SUBMISSION_PRIVATE, message));
        }
        Err(_) => wait_for_node(client, &id, stall_timeout)?,
    }
    let index = client.submission_index(&id)?;
    let index = SubmissionIndex::from_bytes(&index).ok().filter(|index| is_recorded(index, &row));
    let index = index.ok_or_else(mismatch)?;
    save(Parts::new(&fetch, &index, mismatch), output, archive_failure)?;
    Ok((row, index))
}

pub(crate) fn names_leader(miner: &str) -> bool {
    miner == "leader" || miner.strip_prefix("leader:").is_some_and(is_record_name)
}

/// Asks the node to fetch the submission, and waits until it completes or stalls.
fn wait_for_node(client: &Client, id: &str, stall_timeout: Duration) -> Result<(), Failure> {
    let mut line = ProgressLine::new();
    let mut max_held = 0;
    let mut progressed = Instant::now();
    loop {
        let Holding { held_bytes, size, problem, .. } =
            client.fetch_submission(id).map_err(submission_error)?;
        if held_bytes == size {
            return Ok(());
        }
        if held_bytes > max_held {
            max_held = held_bytes;
            progressed = Instant::now();
        }
        let progress = format!("{} of {}", show_bytes(held_bytes), show_bytes(size));
        if progressed.elapsed() > stall_timeout {
            let reason = problem.map_or_default(|problem| format!(": {problem}"));
            let message = format!("the download stalled at {progress}{reason}");
            return Err(Failure::check(Code::SUBMISSION_UNAVAILABLE, message));
        }
        line.show(&format!("the node is fetching it: {progress}"));
        pause(PAUSE);
    }
}

fn mismatch() -> Failure {
    Failure::check(
        Code::SUBMISSION_MISMATCH,
        "the node sent bytes that do not match the ledger's record",
    )
}
