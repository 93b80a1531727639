//! The node's sandbox for submissions.

use std::time::Duration;

use ganglion_base::diagnostics::Diagnose as _;
use ganglion_config::settings::{Config, Worker};
use ganglion_sandbox::{Limits, Sandbox, Settings, Subnet};
use ganglion_types::Competition;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::node::parts";

/// Creates the sandbox described by the settings. It hides the node's keys, data and scorer.
#[must_use]
pub fn sandbox_of(config: &Config) -> Sandbox {
    Sandbox::new(settings_of(config))
}

pub(crate) fn settings_of(config: &Config) -> Settings {
    let competition = config.competition();
    let mut settings = Settings::default();
    settings.runner.clone_from(&competition.runner_command);
    settings.runner_paths.clone_from(&competition.runner_paths);
    settings.sandbox_command.clone_from(&competition.sandbox_command);
    settings.private = config.private_paths();
    if let Worker::Command(scorer) = &config.worker {
        settings.scorer.clone_from(scorer);
    }
    settings
}

/// Tests the sandbox and the runner at startup and logs any failure, before a submission depends on
/// them.
pub(crate) async fn check_sandbox(sandbox: Sandbox, limits: Limits, mut subnet: Subnet) {
    // Allow at least 30 s, because the machine is busy while the node starts.
    let limits = Limits { time: limits.time.max(Duration::from_secs(30)), ..limits };
    subnet.load_time = subnet.load_time.max(Some(limits.time));
    if let Err(fault) = Box::pin(sandbox.check(&limits, &subnet)).await {
        tracing::error!(target: LOG, %fault, hint = fault.hint(), "this node cannot run submissions");
    }
}

/// Returns the resource limits that a competition sets for each submission.
#[must_use]
pub fn limits_of(competition: &Competition) -> Limits {
    Limits {
        time: Duration::from_millis(competition.time_limit_ms),
        memory_bytes: competition.memory_bytes,
        processes: competition.processes.into(),
        scratch_bytes: competition.scratch_bytes,
    }
}
