//! The node's sandbox for submissions.

use std::time::Duration;

use ganglion_config::settings::{Config, Worker};
use ganglion_sandbox::{Limits, Sandbox, Settings};
use ganglion_types::Competition;

/// The sandbox that the settings describe. It hides the node's keys, data and scorer.
#[must_use]
pub fn sandbox_of(config: &Config) -> Sandbox {
    let competition = config.competition();
    let mut settings = Settings::default();
    settings.runner.clone_from(&competition.runner_command);
    settings.runner_paths.clone_from(&competition.runner_paths);
    settings.sandbox_command.clone_from(&competition.sandbox_command);
    settings.private = config.private_paths();
    if let Worker::Command(scorer) = &config.worker {
        settings.scorer.clone_from(scorer);
    }
    Sandbox::new(settings)
}

/// What a competition allows each submission.
#[must_use]
pub fn limits_of(competition: &Competition) -> Limits {
    Limits {
        time: Duration::from_millis(competition.time_limit_ms),
        memory_bytes: competition.memory_bytes,
        processes: competition.processes.into(),
        scratch_bytes: competition.scratch_bytes,
    }
}
