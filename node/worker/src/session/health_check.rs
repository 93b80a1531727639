//! Sends health checks to a worker and handles its replies.
//!
//! A check is tracked separately from the calls in flight, so that a worker that ignores it neither
//! loses a slot nor counts as hung.

use std::time::Duration;

use tokio::time::Instant;

use super::{QUOTE_CHARS_MAX, Session};
use crate::lines::printable;
use crate::protocol::Health;

/// A check that takes longer than this is not run during or just before a round.
const FAST_CHECK: Duration = Duration::from_millis(50);
/// How long a worker's first health check may delay other calls.
const FIRST_WAIT: Duration = Duration::from_millis(100);

/// A health check that awaits its reply.
pub(super) struct PendingCheck {
    pub(super) id: u64,
    sent: Instant,
    /// The time until which the check occupies one of the worker's slots.
    holds_until: Instant,
    /// When the worker last received or answered another call during this check.
    pub(super) overlapped_at: Option<Instant>,
}

impl Session {
    /// Sends a health check if one is due and the worker is idle. Returns when to call this again.
    pub(super) fn check_health(&mut self) -> Result<Option<Instant>, String> {
        let now = Instant::now();
        let limits = &self.link.spec.limits;
        let record = self.link.health();
        let took = record.took;
        let is_unhealthy = record.fault.is_some();
        let is_wanted = record.every.is_some() && !record.crashes_on_check;
        drop(record);
        if let Some(pending_check) = &self.pending_check {
            let limit = (limits.health + limits.hung).max(took.unwrap_or_default() * 4);
            // A missing reply counts as a hang only if the process has answered a check before.
            let hung_at = pending_check.overlapped_at.unwrap_or(pending_check.sent) + limit;
            let is_watched = self.checks.has_answered && self.in_flight.is_empty();
            if is_watched && hung_at <= now {
                return Err(format!(
                    "it hung: no answer to health for {limit:?} while it was idle"
                ));
            }
            let held = Some(pending_check.holds_until).filter(|until| *until > now);
            return Ok(held.or(is_watched.then_some(hung_at)));
        }
        let is_idle = self.in_flight.is_empty()
            && !self.child.is_writing()
            && !self.link.queue.has_own_calls();
        if !is_wanted || !is_idle {
            return Ok(None);
        }
        let Some(mut due) = self.checks.due else { return Ok(None) };
        let is_harmless = is_unhealthy || took.is_none_or(|took| took < FAST_CHECK);
        let needed = took.unwrap_or_default() * 2 + FAST_CHECK;
        // A slow check that would overlap a round waits until the round's answers are due.
        if !is_harmless && let Some(free) = self.link.isolation().busy_until(now, needed) {
            due = due.max(free);
        }
        if due > now {
            return Ok(Some(due));
        }
        let id = self.next_id;
        let holds_until = now + if took.is_some() { limits.health } else { FIRST_WAIT };
        let line = format!(r#"{{"jsonrpc":"2.0","id":{id},"method":"health","params":{{}}}}"#);
        self.child.write(line.into_bytes());
        self.next_id += 1;
        self.pending_check = Some(PendingCheck { id, sent: now, holds_until, overlapped_at: None });
        Ok(Some(holds_until))
    }

    /// Returns whether a check holds one of the worker's slots.
    pub(super) fn is_being_checked(&self, now: Instant) -> bool {
        self.pending_check.as_ref().is_some_and(|pending_check| now < pending_check.holds_until)
    }

    /// Records that another call overlaps the pending check, and may delay or affect its result.
    pub(super) fn note_overlap(&mut self) {
        if let Some(pending_check) = &mut self.pending_check {
            pending_check.overlapped_at = Some(Instant::now());
        }
    }

    /// Handles the reply to a check. An error is the reason to restart the worker.
    pub(super) fn on_health(
        &mut self,
        pending_check: &PendingCheck,
        result: Option<&[u8]>,
    ) -> Result<(), String> {
        let now = Instant::now();
        let mut record = self.link.health();
        let health = result.and_then(|result| serde_json::from_slice::<Health>(result).ok());
        let health = match health {
            Some(health) => health,
            None if record.took.is_some() => {
                Health { ok: false, message: Some("it gave no verdict".into()) }
            }
            // Workers reject unknown methods in many ways, so treat any invalid first reply as "not
            // implemented".
            None => {
                self.checks.due = None;
                return Ok(());
            }
        };
        let message = health.message.map(|text| printable(text.as_bytes(), QUOTE_CHARS_MAX));
        let answer = (Health { message, ..health }, pending_check.overlapped_at.is_some());
        let times = (now, now - pending_check.sent);
        let startup = self.link.spec.limits.hello;
        if !self.checks.answered(&mut record, answer, times, startup) || !self.in_flight.is_empty()
        {
            return Ok(());
        }
        let culprit = self.checks.culprit.take();
        let is_repeated = record.restarted(culprit.as_ref());
        let reason = record.fault.clone();
        drop(record);
        if is_repeated {
            self.link.isolation().throttle(culprit.as_ref(), None, now, now);
        }
        Err(reason.unwrap_or_default())
    }

    /// Returns whether the process failed because of its first health check. If that check is still
    /// pending, disables checks for the program.
    pub(super) fn crashed_on_check(&self) -> bool {
        let mut record = self.link.health();
        if record.took.is_some() {
            return false;
        }
        let Some(pending_check) = &self.pending_check else { return false };
        record.crashes_on_check = true;
        pending_check.sent.elapsed() < self.link.spec.limits.health
    }
}
