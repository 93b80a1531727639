//! Tracks a signed operation until its outcome is known, and builds the error for each way it can
//! fail.
//!
//! Once a request may have reached a node, the operation is reported as having no effect only if it
//! is permanently inadmissible and absent from every cut since it was signed.

use std::time::{Duration, Instant};

use ganglion_api::states::OpState;
use ganglion_api::types::{OpStatus, Status};
use ganglion_api::{ApiError, Client, FINAL_REFUSALS, OutcomeKind};
use ganglion_base::diagnostics::{Code, Diagnose as _, Fault};
use ganglion_base::exit::Failure;
use ganglion_base::pause;

use super::journal::{Entry, Journal};
use super::signed::Signed;

/// Polling interval for API requests.
pub const PAUSE: Duration = Duration::from_millis(400);
/// How long a node that accepted the operation may be unreachable, such as during a restart.
const UNREACHABLE_MAX: Duration = Duration::from_secs(60);
/// How long to retry if no node has confirmed receiving the operation.
const UNCONFIRMED_MAX: Duration = Duration::from_secs(10);
/// Epochs to wait for a cut that executes the operation.
const EPOCHS_MAX: u64 = 18;
/// Epochs to wait for a missing lower nonce, unless the user chose the nonce.
const GAP_EPOCHS_MAX: u64 = 5;

/// The result of executing an operation in a cut.
#[derive(Debug)]
pub struct Decision {
    /// The epoch of the cut.
    pub epoch: u64,
    /// `done`, or the reason for the failure.
    pub outcome: String,
}

impl Decision {
    /// Returns whether the operation succeeded.
    pub fn is_done(&self) -> bool {
        OutcomeKind::of(&self.outcome) == OutcomeKind::Done
    }
}

/// The known final status of an operation.
#[derive(Debug)]
pub enum Resolution {
    /// A node has accepted it, and the user does not want to wait.
    Accepted,
    /// A cut has executed it, with or without success.
    Decided(Decision),
    /// Another operation used the nonce, so this one can never take effect.
    NonceTaken,
    /// The node rejected the operation, and it had no effect.
    Refused(ApiError),
}

/// Submits a signed operation and polls for its outcome.
#[derive(Debug)]
pub struct Tracker<'a> {
    /// The node that is asked.
    pub client: &'a Client,
    /// The signer's journal.
    pub journal: &'a Journal,
    /// The operation that is followed.
    pub signed: Signed,
    /// Its file in the journal, if it has one.
    pub entry: Option<Entry>,
    /// The flags that select the node in a suggested command.
    pub flags: String,
    /// Whether a node has confirmed accepting the operation during this command.
    pub accepted: bool,
}

/// The state of [`Tracker::follow`] between two polls.
struct PollState {
    wait: bool,
    gap_epochs_max: u64,
    send: bool,
    line: Box<dyn FnMut(&str)>,
    stall: Stall,
    /// The epoch being closed at the first poll.
    began: Option<u64>,
}

/// Detects that a subnet has stopped certifying epochs.
#[derive(Debug)]
pub struct Stall {
    closing: Option<u64>,
    progressed: Instant,
}

impl Default for Stall {
    fn default() -> Self {
        Self { closing: None, progressed: Instant::now() }
    }
}

impl Stall {
    /// Returns whether an epoch has been certified since the last call.
    pub fn advanced(&mut self, status: &Status) -> bool {
        let before = self.closing.replace(status.closing);
        let advanced = before.is_some_and(|before| status.closing > before);
        if advanced {
            self.progressed = Instant::now();
        }
        advanced
    }

    /// Describes the stall after five epoch lengths, and at least a minute, without a cut.
    pub fn problem(&self, status: &Status) -> Option<String> {
        let limit = Duration::from_millis(status.epoch_ms.saturating_mul(5)).max(UNREACHABLE_MAX);
        (self.progressed.elapsed() > limit)
            .then(|| format!("epoch {} has stalled without a certificate", status.closing))
    }
}

impl Tracker<'_> {
    /// Submits the operation for the first time. Returns an error only if the node definitely
    /// rejected it.
    pub fn submit(&mut self, exclusive: bool) -> Option<ApiError> {
        let began = Instant::now();
        let mut is_first = true;
        loop {
            let Err(error) = self.signed.post(self.client, exclusive) else {
                self.accepted = true;
                return None;
            };
            match error.status() {
                Some(503) if began.elapsed() < UNCONFIRMED_MAX => pause(PAUSE),
                Some(409) => return Some(error),
                Some(400..500) if is_first => return Some(error),
                _ => {
                    let id = self.signed.id();
                    self.journal
                        .console
                        .note(&format!("No confirmation for operation {id}; asking again."));
                    return None;
                }
            }
            is_first = false;
        }
    }

    /// Polls until the operation's outcome is known, resubmitting it whenever the node may have
    /// lost it.
    ///
    /// # Errors
    /// Fails if the outcome is uncertain: the operation may have taken effect, or still may.
    pub fn follow(&mut self, wait: bool, own_nonce: bool) -> Result<Resolution, Failure> {
        if self.accepted && !wait {
            return Ok(Resolution::Accepted);
        }

        let mut waiting = PollState {
            wait,
            gap_epochs_max: if own_nonce { EPOCHS_MAX } else { GAP_EPOCHS_MAX },
            send: !self.accepted,
            line: self.journal.console.progress_line(),
            // A cut may be certified before the first poll.
            stall: Stall { closing: Some(self.signed.since), ..Stall::default() },
            began: None,
        };
        if self.accepted {
            self.journal.console.accepted(&self.signed);
        }

        let mut answered = Instant::now();
        loop {
            let limit = if self.accepted { UNREACHABLE_MAX } else { UNCONFIRMED_MAX };
            match self.poll(&mut waiting) {
                Ok(Some(ended)) => return ended,
                Ok(None) => answered = Instant::now(),
                Err(error)
                    if !matches!(error.status(), Some(400..500)) && answered.elapsed() < limit =>
                {
                    (waiting.line)("the node is not responding; waiting for it");
                }
                Err(error) => {
                    let message = self.uncertain("may have taken effect", &error.to_string());
                    let failure = match error.fault() {
                        Fault::Environment => Failure::environment(Code::OUTCOME_UNKNOWN, message),
                        _ => Failure::check(Code::OUTCOME_UNKNOWN, message),
                    };
                    return Err(failure.with_hint(self.hint()));
                }
            }
            pause(PAUSE);
        }
    }

    fn poll(
        &mut self,
        waiting: &mut PollState,
    ) -> Result<Option<Result<Resolution, Failure>>, ApiError> {
        let mut refusal = None;
        if waiting.send {
            match self.signed.post(self.client, false) {
                Ok(_) if !waiting.wait => return Ok(Some(Ok(Resolution::Accepted))),
                Ok(_) => self.accepted = true,
                // Another sender submitted an identical operation, so its effect is attributed to
                // that sender.
                Err(error) if error.status() == Some(409) => {
                    return Ok(Some(Ok(Resolution::NonceTaken)));
                }
                Err(error) if error.status() == Some(422) => refusal = Some(error),
                Err(error) => return Err(error),
            }
        }

        let op = self.signed.status(self.client)?;
        if let Some(resolution) = executed(&op) {
            return Ok(Some(match resolution {
                Resolution::Decided(Decision { epoch, outcome })
                    if OutcomeKind::of(&outcome) == OutcomeKind::Unknown =>
                {
                    Err(self.unknown(&format!(
                        "the cut of epoch {epoch} includes it, but this node cannot replay that epoch"
                    )))
                }
                resolution => Ok(resolution),
            }));
        }
        if let Some(error @ ApiError::Refused { rule: Some(_), .. }) = refusal {
            return Ok(Some(match (is_unexecuted(&op), error.code()) {
                (false, _) => Err(self.unknown("this node lacks the cuts that could include it")),
                (true, Code::RULE_NONCE) => Ok(Resolution::NonceTaken),
                (true, code) if FINAL_REFUSALS.contains(&code) => Ok(Resolution::Refused(error)),
                (true, code) => Err(self.pending(code, &error.to_string())),
            }));
        }

        let status = self.client.status()?;
        let advanced = waiting.stall.advanced(&status);
        waiting.send = advanced || op.state != OpState::Pending;
        if advanced && is_gap(&op) {
            self.resend_lower_nonces();
        }
        Ok(self.still_pending(waiting, &status, &op).map(Err))
    }

    /// Resubmits journaled operations with lower nonces. A restarted node has lost its pool, and
    /// commands run with `--no-wait` are no longer there to resubmit.
    fn resend_lower_nonces(&self) {
        let nonce = self.signed.op.nonce;
        for lower in nonce.saturating_sub(ganglion_consensus::ledger::NONCE_WINDOW)..nonce {
            for other in self.journal.in_flight(lower) {
                // Errors are expected: the node rejects operations that were already executed.
                let _ = other.post(self.client, false);
            }
        }
    }

    /// Shows the progress, or returns the failure if waiting longer is pointless.
    fn still_pending(
        &self,
        waiting: &mut PollState,
        status: &Status,
        op: &OpStatus,
    ) -> Option<Failure> {
        let missed = status.closing.saturating_sub(*waiting.began.get_or_insert(status.closing));
        let limit = if is_gap(op) { waiting.gap_epochs_max } else { EPOCHS_MAX };
        let reason = op
            .outcome
            .clone()
            .or_else(|| (missed > 0).then(|| format!("not included in the last {missed} cuts")));
        let (code, cause) = match (waiting.stall.problem(status), reason) {
            (Some(stalled), _) => (Code::EPOCH_STALLED, stalled),
            (None, Some(reason)) if missed >= limit => (Code::OPERATION_PENDING, reason),
            (None, reason) => {
                let reason = reason.map_or_default(|reason| format!("; {reason}"));
                (waiting.line)(&format!("{}{reason}", window(status)));
                return None;
            }
        };
        Some(self.pending(code, &cause))
    }

    fn pending(&self, code: Code, cause: &str) -> Failure {
        let until = self.signed.op.valid_until;
        let state = format!("is still pending and may take effect up to epoch {until}");
        Failure::check(code, self.uncertain(&state, cause)).with_hint(self.hint())
    }

    fn uncertain(&self, state: &str, cause: &str) -> String {
        format!("operation {} {state}: {cause}", self.signed.id())
    }

    fn unknown(&self, cause: &str) -> Failure {
        let message = self.uncertain("may have taken effect", cause);
        let hint = format!(
            "Ask an archive node: `ganglion operation {} --api ADDRESS`. To stop following this \
             operation, add --forget.",
            self.signed.id()
        );
        Failure::check(Code::OUTCOME_UNKNOWN, message).with_hint(hint)
    }

    fn hint(&self) -> String {
        let retry = match self.entry {
            Some(_) => "Repeat this command here, which is safe: it follows this operation.".into(),
            None => {
                format!("Repeat this command with --nonce {}, which is safe.", self.signed.op.nonce)
            }
        };
        format!(
            "{retry} Or find out with `ganglion operation {}{}`, and repeat it only if it had no effect.",
            self.signed.id(),
            self.flags
        )
    }

    /// Converts an outcome to an error, unless the operation was accepted or succeeded.
    pub(crate) fn failure(&self, resolution: &Resolution) -> Option<Failure> {
        let no_effect =
            |cause: &str| format!("{cause} (operation {} had no effect)", self.signed.id());
        match resolution {
            Resolution::Accepted => None,
            Resolution::Decided(decision) if decision.is_done() => None,
            Resolution::Decided(decision) => {
                Some(Failure::check(Code::NOT_DONE, no_effect(&decision.outcome)))
            }
            Resolution::NonceTaken => {
                let cause = format!("another operation used nonce {}", self.signed.op.nonce);
                let failure = Failure::check(Code::NOT_DONE, no_effect(&cause));
                Some(failure.with_hint(Code::RULE_NONCE.hint()))
            }
            Resolution::Refused(error) if error.code() == Code::RULE_EXPIRED => {
                Some(Failure::check(Code::OPERATION_EXPIRED, no_effect(&error.to_string())))
            }
            // Omit the id, because an identical conflicting operation would share it.
            Resolution::Refused(error) if error.status() == Some(409) => {
                Some(Failure::check(Code::CONFLICT, format!("this command had no effect: {error}")))
            }
            Resolution::Refused(error) => {
                let message = no_effect(&error.to_string());
                Some(Failure::input(error.code(), message).with_hint(error.hint()))
            }
        }
    }

    /// Prints the report, and only then removes the journal entry or marks it as sent.
    pub fn close(mut self, resolution: &Resolution, report: &str) -> Result<(), Failure> {
        let failure = self.failure(resolution);
        if self.journal.console.report(report).is_err() && failure.is_none() {
            let state = if matches!(resolution, Resolution::Accepted) {
                "may take effect"
            } else {
                "took effect"
            };
            let message = self.uncertain(state, "cannot write the report to standard output");
            return Err(Failure::environment(Code::OUTPUT, message).with_hint(self.hint()));
        }
        match (self.entry.take(), resolution) {
            (Some(entry), Resolution::Accepted) => entry.mark_sent(),
            (Some(entry), _) => entry.remove(),
            (None, _) => {}
        }
        failure.map_or(Ok(()), Err)
    }

    /// Drops an operation that had no effect and will be signed again.
    pub fn discard(self) {
        if let Some(entry) = self.entry {
            entry.remove();
        }
    }
}

/// Returns the outcome of an operation that a cut has finally decided.
pub fn executed(op: &OpStatus) -> Option<Resolution> {
    if op.state != OpState::Decided || is_gap(op) {
        return None;
    }
    let epoch = op.epoch?;
    let outcome = op.outcome.clone().unwrap_or_else(|| "unknown".into());
    if OutcomeKind::of(&outcome) == OutcomeKind::Superseded {
        return Some(Resolution::NonceTaken);
    }
    Some(Resolution::Decided(Decision { epoch, outcome }))
}

fn is_gap(op: &OpStatus) -> bool {
    op.outcome.as_deref().map(OutcomeKind::of) == Some(OutcomeKind::Gap)
}

/// Returns whether the node confirms that no cut has executed the operation so far.
pub fn is_unexecuted(op: &OpStatus) -> bool {
    // Without the epoch to search from, a node reports an expired operation as `unknown` with a reason.
    matches!(&op.state, OpState::Pending | OpState::Absent)
        || is_gap(op)
        || (op.state == OpState::Unknown && op.outcome.is_some())
}

/// Describes the current epoch's window, for a progress line.
pub(crate) fn window(status: &Status) -> String {
    match status.deadline_in_ms {
        0 => format!("epoch {}: the window has closed (phase {})", status.closing, status.phase),
        ms => {
            let left = Duration::from_millis(ms).as_secs_f64();
            format!("epoch {}: the window closes in {left:.1} s", status.closing)
        }
    }
}
