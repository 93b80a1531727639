//! Checks the GPU around each turn, and decides who is blamed if it fails (`docs/spec/sandbox.md`,
//! "A GPU").
//!
//! The check follows every turn, not only a failed one: a submission could otherwise break the card
//! with its last answer, and have the machine blamed. The epoch's end does not cut a check short,
//! because a hung card would then never be noticed.

use std::time::Duration;

use ganglion_api::states::NodeRole;
use ganglion_sandbox::{GpuLease, MachineFault};
use ganglion_subnet::Incident;
use ganglion_types::Competition;
use tokio::time::{Instant, sleep, timeout_at};

use super::custom_sandbox::SANDBOX_DOWN;
use super::turns::NOTICEABLE;
use super::{Entry, JobContext, Round, Stop};
use crate::competition::sandbox::{GPU_NOTICE, note_gpu, patient};
use crate::rounds::report::Cause;
use crate::rounds::workers::conditions;

const LOOK_EVERY: Duration = Duration::from_secs(1);
/// The time that a container or the driver gets to free a submission's memory, before it is blamed.
const RELEASE_TIME: Duration = Duration::from_secs(5);
/// A check that takes this long has used time of the turn that follows.
const SLOW_CHECK: Duration = Duration::from_millis(2 * Competition::GPU_CHECK_MS);
const RETRY_AFTER: Duration = Duration::from_secs(20);

/// The failure of a submission that gets no more turns.
pub(super) fn barred() -> Stop {
    Stop::failed(
        "gpu_failed",
        "this validator's GPU has failed after two of its turns in this heat",
    )
}

impl Round<'_> {
    /// Waits for the card, and checks it. A failure is the machine's, and voids the round.
    pub(super) async fn take_gpu(&mut self) -> Result<GpuLease, Stop> {
        if !self.limits.has_gpu() {
            return Ok(GpuLease::default());
        }
        let began = Instant::now();
        let lease = self.sandbox.lease_gpu(&self.limits);
        let Ok(lease) = timeout_at(self.answers_due, lease).await else {
            self.context.problem(Cause::Late, "another node or command has the GPU".into());
            return Err(Stop::Postponed);
        };
        let waited = began.elapsed();
        let checked = match lease {
            Ok(lease) => self.sandbox.check_gpu(&self.limits).await.map(|()| lease),
            Err(fault) => Err(fault),
        };
        self.gpu_check_time = began.elapsed() - waited;
        if waited > NOTICEABLE || self.gpu_check_time > SLOW_CHECK {
            self.scheduler.delay();
        }

        let is_new_fault = checked.is_err() && !self.context.view.notices().is_set(GPU_NOTICE);
        self.context.note_gpu(checked.as_ref().err());
        if is_new_fault {
            // Answers can make a scorer that uses the card keep its memory.
            self.scorer.restart().await;
        }
        checked.map_err(|fault| Stop::Void(fault.into()))
    }

    /// Checks the card after a submission has run, and ends the turn if that fails.
    pub(super) async fn check_gpu_after(&mut self, entry: &Entry) -> Result<(), Stop> {
        let Err(fault) = self.recheck_gpu().await else { return Ok(()) };
        self.context.note_gpu(Some(&fault));
        // An outage of the sandbox says nothing about the card, and its excuses can be earned back.
        let (incident, failure) = match fault {
            MachineFault::Gpu(_) => (Incident::GpuFailed, barred()),
            _ => (Incident::MachineSuspected, Stop::failed("crashed", SANDBOX_DOWN)),
        };
        self.incident(entry, incident).map_err(|_| Stop::Void(fault.into()))?;
        Err(failure)
    }

    /// A card that stays busy fails too, since a submission could otherwise use up its rivals' time in
    /// every round.
    async fn recheck_gpu(&self) -> Result<(), MachineFault> {
        let began = Instant::now();
        if self.sandbox.check_gpu(&self.limits).await.is_err() {
            sleep(RELEASE_TIME).await;
            self.sandbox.check_gpu(&self.limits).await?;
        }
        let took = began.elapsed();
        if took > RELEASE_TIME + 2 * SLOW_CHECK.max(2 * self.gpu_check_time) {
            return Err(MachineFault::Gpu(format!(
                "the card stayed busy for {took:.0?} after a turn"
            )));
        }
        Ok(())
    }
}

impl JobContext {
    fn note_gpu(&self, fault: Option<&MachineFault>) {
        note_gpu(&self.view, "This validator evaluates nothing", fault);
    }

    /// Tests a validator's card when it is first needed, and for as long as it fails. Its operator
    /// then learns of a fault and of its repair even while nothing is submitted. This also keeps hosts
    /// off the card.
    pub(in crate::rounds::jobs) async fn watch_gpu(self) {
        let Some(runners) = self.workers.runners() else { return };
        let mut tested = None;
        let mut claim = None;
        loop {
            sleep(LOOK_EVERY).await;
            let state = self.view.state();
            let is_validator = self.view.read(|now| now.role()) == NodeRole::Validator;
            let needed = is_validator.then(|| conditions(&state, state.tracks().default_id()));
            let Some((limits, subnet)) = needed.flatten().filter(|(it, _)| it.has_gpu()) else {
                if tested.take().is_some() {
                    self.note_gpu(None);
                }
                claim = None;
                continue;
            };
            let Ok((sandbox, package)) = runners.sandbox(&state) else { continue };
            if claim.is_none() {
                claim = sandbox.claim_gpu().await;
            }
            if tested == Some((limits, package)) && !self.view.notices().is_set(GPU_NOTICE) {
                continue;
            }

            let (limits_of_test, subnet) = patient(limits, subnet);
            let fault = Box::pin(sandbox.check(&limits_of_test, &subnet)).await.err();
            self.note_gpu(fault.as_ref());
            tested = Some((limits, package));
            if fault.is_some() {
                sleep(RETRY_AFTER).await;
            }
        }
    }
}
