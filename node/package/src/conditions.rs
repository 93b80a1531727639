//! What a subnet's manifest asks of its workers and its sandbox.

use std::time::Duration;

use ganglion_api::worker_params;
use ganglion_packs::{self as models, Pack};
use ganglion_sandbox::{Limits, Subnet};
use ganglion_types::{Competition, Hyperparameters, TaskSpec};
use ganglion_worker as worker;
use ganglion_worker::protocol::{LIVE_DATA, SAMPLING, WEIGH};
use ganglion_worker::{EPISODES, PayloadLimits, WorkerHandle, WorkerSpec};

/// Default of `worker_startup_timeout`: enough to download and load a large model.
pub const STARTUP_TIMEOUT: Duration = Duration::from_secs(15 * 60);

/// Builds the worker specification for `command`, with the task's size limits and genesis
/// parameters.
#[must_use]
pub fn worker_spec(
    command: Vec<String>,
    role: worker::Role,
    subnet: &str,
    task: &TaskSpec,
) -> WorkerSpec {
    let mut spec = WorkerSpec::new(command, role, subnet, &task.task_type);
    spec.params = task.params.as_ref().map(worker_params);
    spec.payloads =
        PayloadLimits { input: task.input_limit() as usize, output: task.output_limit() as usize };
    spec.limits.hello = STARTUP_TIMEOUT;
    spec.prepare = pack_of(task).and_then(Pack::prepare);
    spec
}

/// Returns the task description and loading settings for a competition's sandbox. [`limits_of`]
/// returns its resource limits.
#[must_use]
pub fn subnet_of(id: &str, task: &TaskSpec, rules: &Competition) -> Subnet {
    let mut subnet = Subnet::from(&worker_spec(Vec::new(), worker::Role::Miner, id, task));
    subnet.cores = rules.cores;
    subnet.keep_loaded = rules.keep_loaded;
    subnet.load_time = (rules.load_time_ms > 0).then(|| Duration::from_millis(rules.load_time_ms));
    subnet
}

/// Returns the built-in pack that implements `task`, if any.
#[must_use]
pub fn pack_of(task: &TaskSpec) -> Option<&'static dyn Pack> {
    models::pack_of(&task.task_type, Some(&task.scorer))
}

/// Returns the resource limits that a competition sets for each submission.
#[must_use]
pub fn limits_of(competition: &Competition) -> Limits {
    Limits {
        time: Duration::from_millis(competition.time_limit_ms),
        memory_bytes: competition.memory_bytes,
        processes: competition.processes.into(),
        scratch_bytes: competition.scratch_bytes,
        gpu_memory_bytes: competition.gpu_memory_bytes,
    }
}

/// Returns the feature, if any, with which other validators cannot repeat this worker's scores. The
/// worker must have answered `hello`.
pub fn unmarkable_feature(worker: &WorkerHandle) -> Option<&'static str> {
    [WEIGH, LIVE_DATA, SAMPLING].into_iter().find(|feature| worker.has_feature(feature))
}

/// Returns the reason why a validator's worker cannot be used under `rules`, if any. The worker
/// must have answered `hello`, which declares its features.
#[must_use]
pub fn feature_conflict(worker: &WorkerHandle, rules: &Hyperparameters) -> Option<&'static str> {
    let is_marking = rules.active_marking().is_some();
    let has_episodes = rules.extensions.competition.is_some_and(|table| table.max_steps > 0);
    if has_episodes && !worker.has_feature(EPISODES) {
        Some(
            "the subnet has episodes, but the worker lacks the feature `episodes`. Give it an \
             environment, or remove max_steps and environment_time from [competition]",
        )
    } else if !has_episodes && worker.has_feature(EPISODES) {
        Some(
            "the worker's feature `episodes` needs a competition with episodes. Set max_steps and \
             environment_time in [competition]",
        )
    } else if worker.has_feature(WEIGH) && worker.track().is_some() {
        Some(
            "the worker's feature `weigh` cannot be used with tracks, whose weights follow from \
             their scores and shares. Remove `weigh` from the worker",
        )
    } else if worker.has_feature(WEIGH) && is_marking {
        Some(
            "the worker's feature `weigh` cannot be used with cross-marking, in which the ledger \
             computes the weights. Remove `weigh` from the worker, or [marking] from the subnet",
        )
    } else if worker.has_feature(WEIGH) && rules.extensions.competition.is_some() {
        Some(
            "the worker's feature `weigh` cannot be used in a competition, in which each round's \
             scores are the weights. Remove `weigh` from the worker, or [competition] from the subnet",
        )
    } else if worker.has_feature(LIVE_DATA) && is_marking {
        Some(
            "the worker's feature `live_data` cannot be used with cross-marking, in which other \
             validators draw the same tasks again. Draw tasks from the seed alone, or remove \
             [marking] from the subnet",
        )
    } else {
        None
    }
}
