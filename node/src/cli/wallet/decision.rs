//! Submits an operation and waits until a cut includes it.

use std::time::{Duration, Instant};

use ganglion_types::ids::hex;
use ganglion_types::{Canonical as _, Item};

use crate::api::types::{OpStatus, Status, SubmitOp, SubmittedOp};
use crate::api::{ApiError, Client};
use crate::cli::common::progress::ProgressLine;
use crate::cli::exit::Failure;
use crate::cli::output;
use crate::diagnostics::Code;

/// Pause between two questions.
const PAUSE: Duration = Duration::from_millis(400);
/// How long a node may be away while it is waited for, as in a restart.
const AWAY_MAX: Duration = Duration::from_secs(60);

/// Hands a signed operation to the node.
pub(crate) fn submit(client: &Client, item: &Item) -> Result<SubmittedOp, ApiError> {
    client.post("/v1/ops", &SubmitOp { item: hex(&item.to_bytes()) }, None)
}

/// What a cut made of an operation.
pub(crate) struct Decision {
    /// The cut's epoch.
    pub(crate) epoch: u64,
    /// `done`, or why not.
    pub(crate) outcome: String,
}

/// Waits until the operation is decided, or can no longer be. `valid_until` is its last epoch.
pub(crate) fn wait(
    client: &Client,
    submitted: &SubmittedOp,
    valid_until: u64,
) -> Result<Decision, Failure> {
    let id = &submitted.id;
    output::note(&format!(
        "Accepted and gossiped as {id}; waiting for the cut of epoch {}",
        submitted.epoch
    ));
    let mut line = ProgressLine::new();
    let mut answered = Instant::now();
    let mut closing = submitted.epoch;
    let mut progressed = Instant::now();
    loop {
        let asked = client.get::<OpStatus>(&format!("/v1/ops/{id}"));
        let status = asked.and_then(|op| Ok((op, client.get::<Status>("/v1/status")?)));
        match status {
            Ok((op, _)) if op.state == "decided" => {
                line.clear();
                let outcome = op.outcome.unwrap_or_else(|| "unknown".into());
                return Ok(Decision { epoch: op.epoch.unwrap_or(submitted.epoch), outcome });
            }
            Ok((op, status)) => {
                answered = Instant::now();
                if status.closing > closing {
                    (closing, progressed) = (status.closing, Instant::now());
                }
                if status.closing > valid_until {
                    return Err(expired(op, valid_until));
                }
                // Five epochs without a cut: the subnet stands still.
                let still = Duration::from_millis(status.epoch_ms.saturating_mul(5));
                if progressed.elapsed() > still.max(AWAY_MAX) {
                    return Err(standstill(id, closing));
                }
                line.show(&waiting(&status, submitted, &op));
            }
            Err(error) if error.is_transient() && answered.elapsed() < AWAY_MAX => {
                line.show("the node is not responding; waiting for it");
            }
            Err(error) => return Err(error.into()),
        }
        std::thread::park_timeout(PAUSE);
    }
}

/// Where the subnet is on its way to the cut.
fn waiting(status: &Status, submitted: &SubmittedOp, op: &OpStatus) -> String {
    let where_now = match status.deadline_in_ms {
        0 => format!("epoch {}: the window has closed, {}", status.closing, status.phase),
        ms => {
            let left = Duration::from_millis(ms).as_secs_f64();
            format!("epoch {}: the window closes in {left:.1} s", status.closing)
        }
    };
    match (&op.outcome, status.closing.saturating_sub(submitted.epoch)) {
        (Some(reason), _) => format!("{where_now}; {reason}"),
        (None, 0) => where_now,
        (None, missed) => format!("{where_now}; not included in the last {missed} cuts"),
    }
}

fn expired(op: OpStatus, valid_until: u64) -> Failure {
    let reason = op.outcome.map_or_else(String::new, |outcome| format!(": {outcome}"));
    let sentence =
        format!("the operation expired: no cut up to epoch {valid_until} included it{reason}");
    Failure::check(Code::OPERATION_EXPIRED, sentence)
}

fn standstill(id: &str, closing: u64) -> Failure {
    let sentence = format!(
        "the operation is still pending: epoch {closing} has stalled without a certificate"
    );
    Failure::check(Code::EPOCH_STALLED, sentence).with_hint(format!(
        "See `ganglion status`: validators with more than two thirds of the stake must be online. The \
         operation remains queued; check /v1/ops/{id} later."
    ))
}

impl Decision {
    /// Success, or the sentence that says why it is none.
    pub(crate) fn require_done(&self) -> Result<(), Failure> {
        match self.outcome.as_str() {
            "done" => Ok(()),
            "unknown" => Err(Failure::check(
                Code::OUTCOME_UNKNOWN,
                "the operation's outcome is unknown: a cut includes it, but the node has restarted \
                 since",
            )),
            reason => Err(Failure::check(Code::NOT_DONE, reason)),
        }
    }
}
