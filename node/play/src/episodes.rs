//! Support for episodes (multi-step tasks) in a local run.

use std::io;
use std::time::Duration;

use ganglion_base::exit::Failure;
use ganglion_package::Progress;
use ganglion_sandbox::{Episodes, Tasks};
use ganglion_worker::{EPISODES, Environment, MadeTask, WorkerHandle};
use tokio::time::Instant;

use super::plan::Plan;
use super::starting::failed;

/// Gives an environment generous limits if no subnet sets any.
pub(super) fn default_limits(plan: &mut Plan, validator: &WorkerHandle) {
    if plan.rules.extensions.competition.is_none() && validator.has_feature(EPISODES) {
        plan.competition.max_steps = 1_000_000;
        plan.competition.environment_time_ms = 600_000;
    }
}

/// Checks the validator's environment without a submission, if it has one.
pub(super) async fn check(
    plan: &Plan,
    validator: &WorkerHandle,
    task: Option<MadeTask>,
) -> Result<(), Failure> {
    if !validator.has_feature(EPISODES) {
        return Ok(());
    }
    let environment = Environment(validator.in_epoch(plan.epoch(1)));
    let checked = environment.check(task, Instant::now() + plan.patience).await;
    checked.map_err(|error| failed("the environment fails without any submission", &error))
}

/// A task source for one round that updates the progress line as tasks are read.
pub(super) struct RoundTasks<'a> {
    pub(super) number: u32,
    pub(super) tasks: &'a [MadeTask],
    pub(super) progress: &'a mut dyn Progress,
}

impl RoundTasks<'_> {
    pub(super) fn episodes(self, plan: &Plan, validator: &WorkerHandle) -> Episodes<Self> {
        let environment = Environment(validator.in_epoch(plan.epoch(self.number)));
        let budget = Duration::from_millis(plan.competition.environment_time_ms);
        Episodes::new(environment, self, plan.competition.max_steps, budget)
    }
}

impl Tasks for RoundTasks<'_> {
    async fn task(&mut self, index: usize) -> io::Result<Option<MadeTask>> {
        let number = self.number;
        let all = self.tasks.len();
        self.progress.show(&format!("round {number}: {index} of {all} episodes"));
        Ok(self.tasks.get(index).cloned())
    }
}
