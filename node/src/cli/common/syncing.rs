//! Waits for a node to sync, because an operation checked against an old ledger fails or expires.

use std::time::{Duration, Instant};

use ganglion_api::Client;
use ganglion_api::types::Status;
use ganglion_base::exit::Failure;
use ganglion_base::pause;
use ganglion_base::units::show_bytes;
use ganglion_wallet::tracker::PAUSE;

use super::progress::ProgressLine;

/// How long a command waits for a node that makes no progress.
const STALL_MAX: Duration = Duration::from_secs(30);

/// Describes the node's sync progress. Returns `None` if its ledger is current.
pub(crate) fn progress(report: &Status) -> Option<String> {
    if let Some(join) = &report.joining {
        let received = show_bytes(join.bytes);
        let all = show_bytes(join.bytes_all);
        return Some(format!(
            "fetching the snapshot of epoch {}: {} cuts verified, {received} of {all}",
            join.epoch, join.cut
        ));
    }
    let epoch = report.epoch;
    match (report.behind, report.sync.and_then(|sync| sync.eta_s)) {
        (Some(best), Some(eta)) => Some(format!("syncing: epoch {epoch} of {best}, {eta} s left")),
        (Some(best), None) => Some(format!("syncing: epoch {epoch} of {best}")),
        _ if report.current => None,
        _ if report.peers == 0 => Some("waiting for the node to connect to a peer".into()),
        _ => Some(format!("syncing: epoch {epoch}")),
    }
}

/// Waits until the node has synced or has stalled for [`STALL_MAX`], and returns its status.
pub(crate) fn synced_status(client: &Client) -> Result<Status, Failure> {
    let mut line = ProgressLine::new();
    let mut last = None;
    let mut progressed = Instant::now();
    loop {
        let report = client.status()?;
        let reached = (report.epoch, report.joining.as_ref().map(|join| (join.cut, join.bytes)));
        if last.replace(reached) != Some(reached) {
            progressed = Instant::now();
        }
        match progress(&report) {
            Some(text) if progressed.elapsed() < STALL_MAX => line.show(&text),
            _ => return Ok(report),
        }
        pause(PAUSE);
    }
}
