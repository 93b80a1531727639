//! The interface of a built-in task type. The node has no task-specific code outside of it.

use futures::future::BoxFuture;
use ganglion_openai::Request;
use ganglion_types::{TaskParams, TaskSpec, limits};
use ganglion_worker::{Prepare, WorkerError, WorkerHandle};
use serde_json::Value;

use crate::Builtin;
use crate::digits::{Accuracy, Digits};
use crate::served::Scoring;

/// A task type that ships with the node.
pub trait Pack: std::fmt::Debug + Sync {
    /// The task type, as in the manifest.
    fn task(&self) -> &'static str;

    /// Its built-in miners and scorers.
    fn workers(&self) -> &'static [Builtin];

    /// The `[task]` table of a new subnet.
    fn defaults(&self) -> TaskSpec;

    /// The miners that a testnet runs in turn when its file lists none.
    fn default_miners(&self) -> &'static [&'static str] {
        &[]
    }

    /// Whether its scorer needs a reference model, given as `worker_url`.
    fn needs_reference(&self) -> bool {
        false
    }

    /// Whether its scorer probes miners as a user would, which gives each a service factor.
    fn has_probes(&self) -> bool {
        false
    }

    /// How a miner's own input is derived from a round's task, if it is.
    fn prepare(&self) -> Option<Prepare> {
        None
    }

    /// Adapts a user's request to the subnet's `params`; false if a miner must refuse it.
    fn admit(&self, _request: &mut Request, _params: &Value) -> bool {
        true
    }

    /// The built-in miner that ignores its input; a working subnet pays others far more.
    fn baseline(&self) -> Option<&'static str> {
        None
    }

    /// The built-in miner that learns from its rewards.
    fn learner(&self) -> Option<Learner> {
        None
    }

    /// What inputs are called in messages, in the plural.
    fn inputs(&self) -> &'static str {
        "tasks"
    }

    /// The `draws` of a [`Self::probe`] that is precise to about one point.
    fn probe_draws(&self) -> u32 {
        1
    }

    /// Number of sample tasks. A pack without any cannot measure a miner outside a subnet.
    fn samples(&self) -> usize {
        0
    }

    /// A sample task; `None` from [`Self::samples`] on.
    fn sample(&self, _number: usize) -> Option<Sample> {
        None
    }

    /// The part of an answer that is shown and compared with [`Sample::label`]; `None` if the answer
    /// is malformed.
    fn label(&self, _output: &Value) -> Option<Value> {
        None
    }

    /// Measures a miner on `draws` variants of each task that no validator asks. Equal seeds give
    /// equal tasks.
    fn probe<'a>(
        &self,
        _miner: &'a WorkerHandle,
        _draws: u32,
        _seed: [u8; 32],
    ) -> BoxFuture<'a, Result<Accuracy, WorkerError>> {
        let reason = "this task has no samples to measure a miner with".into();
        Box::pin(std::future::ready(Err(WorkerError::NotReady { reason })))
    }
}

/// A built-in miner that learns while it runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Learner {
    /// Its name as a worker.
    pub worker: &'static str,
    /// The environment variable that stops it from learning, so that it can be measured.
    pub frozen_env: &'static str,
}

/// A task to try a subnet with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sample {
    /// What a miner receives.
    pub input: Value,
    /// The right answer, as [`Pack::label`] gives it.
    pub label: Value,
    /// The input drawn for a terminal.
    pub picture: String,
}

/// The task of a subnet that names none.
pub static DEFAULT_PACK: &dyn Pack = &Digits;

/// Every pack; the first is the default task, and the first of a task type is that type's default.
pub static PACKS: [&dyn Pack; 4] =
    [&Digits, &Scoring::ChatFidelity, &Scoring::ChatQuiz, &Scoring::EmbeddingsFidelity];

/// The pack that has samples of a task type and can measure its miners, if the node ships one.
#[must_use]
pub fn pack(task: &str) -> Option<&'static dyn Pack> {
    PACKS.iter().copied().find(|pack| pack.task() == task && pack.samples() > 0)
}

/// The pack of a task type and a scorer, or that type's default pack if no scorer is named.
#[must_use]
pub fn pack_of(task: &str, scorer: Option<&str>) -> Option<&'static dyn Pack> {
    let is_its = |pack: &&dyn Pack| scorer.is_none_or(|scorer| pack.defaults().scorer == scorer);
    PACKS.iter().copied().filter(|pack| pack.task() == task).find(is_its)
}

/// The `[task]` table of a new subnet. A task without a pack gets round format 2, and empty parameters
/// so that they can be revised later.
#[must_use]
pub fn default_task(task_type: &str) -> TaskSpec {
    default_task_with(task_type, None)
}

/// As [`default_task`], for a subnet that names its scorer.
#[must_use]
pub fn default_task_with(task_type: &str, scorer: Option<&str>) -> TaskSpec {
    if let Some(pack) = pack_of(task_type, scorer).or_else(|| pack(task_type)) {
        return pack.defaults();
    }
    let scorer = format!("{task_type}-scorer");
    TaskSpec {
        task_type: task_type.to_owned(),
        // Names have at most 64 characters.
        scorer: if scorer.len() <= 64 { scorer } else { task_type.to_owned() },
        max_input_bytes: Some(limits::DEFAULT_PAYLOAD_BYTES),
        max_output_bytes: Some(limits::DEFAULT_PAYLOAD_BYTES),
        params: Some(TaskParams::default()),
        ..TaskSpec::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_task_without_a_pack_gets_size_limits_and_parameters() {
        assert_eq!(default_task("digits"), TaskSpec::default());
        let task = default_task("sentiment");
        assert!(task.uses_bundles() && task.params == Some(TaskParams::default()));
        assert_eq!(default_task(&"x".repeat(64)).scorer.len(), 64);
    }
}
