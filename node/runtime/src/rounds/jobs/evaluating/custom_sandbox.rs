//! Tells a failed submission from a `sandbox_command` that lost its machine
//! (`docs/spec/sandbox.md`, "Who is blamed").
//!
//! A submission may itself take that machine down, so a loss during its turn uses one of its
//! excuses. A loss that is found before its turn uses none, so an outage of any length costs one.

use ganglion_sandbox::{Failure, MachineFault};
use ganglion_subnet::Incident;
use tokio::time::timeout_at;

use super::{Entry, Round, Stop};

pub(super) const SANDBOX_DOWN: &str = "the sandbox has gone down in too many of its turns";

impl Round<'_> {
    /// Starts the runner without a submission. Returns `None` if the epoch's time runs out first.
    pub(super) async fn test_runner(&mut self) -> Option<Result<(), MachineFault>> {
        let test = Box::pin(self.sandbox.check_runner(&self.limits, &self.subnet));
        timeout_at(self.answers_due, test).await.ok()
    }

    /// Keeps a submission that has used an excuse from losing the next one to the same outage.
    pub(super) async fn test_before_turn(&mut self, entry: &Entry) -> Result<(), Stop> {
        if !self.scheduler.has_void_turn(entry.uid()) {
            return Ok(());
        }
        let test = self.test_runner().await.ok_or(Stop::Postponed)?;
        test.map_err(|fault| Stop::Void(fault.into()))
    }

    /// Ends a failed turn if it is to be repeated; otherwise `failure` stands.
    pub(super) async fn test_after_failure(
        &mut self,
        entry: &Entry,
        failure: &mut Failure,
    ) -> Result<(), Stop> {
        let may_be_lost = failure.may_be_disconnect();
        if may_be_lost {
            // The command's last line may name this validator's machines.
            failure.message = "the sandbox exited with code 255 in too many of its turns".into();
        }

        let stop = match self.test_runner().await {
            // A brief outage is over before the test.
            Some(Ok(())) if may_be_lost => Stop::Postponed,
            Some(Ok(())) => return Ok(()),
            Some(Err(fault)) => {
                // Here too, the last line may name them.
                failure.message = SANDBOX_DOWN.into();
                Stop::Void(fault.into())
            }
            // A lost connection often hangs instead of failing.
            None => Stop::Postponed,
        };
        self.incident(entry, Incident::EnvironmentDown).map_err(|_| stop)
    }
}
