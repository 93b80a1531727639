//! The interface of a built-in task type. The node has no task-specific code outside of it.

use futures::future::BoxFuture;
use ganglion_types::{TaskParams, TaskSpec, limits};
use ganglion_worker::{WorkerError, WorkerHandle};
use serde_json::Value;

use crate::Builtin;
use crate::digits::{Accuracy, Digits};

/// A task type that ships with the node.
pub trait Pack: std::fmt::Debug + Sync {
    /// The task type, as in the manifest.
    fn task(&self) -> &'static str;

    /// Its built-in miners and scorers.
    fn workers(&self) -> &'static [Builtin];

    /// The `[task]` table of a new subnet.
    fn defaults(&self) -> TaskSpec;

    /// The miners that a testnet runs in turn when its file lists none.
    fn default_miners(&self) -> &'static [&'static str];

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

    /// Number of sample tasks.
    fn samples(&self) -> usize;

    /// A sample task; `None` from [`Self::samples`] on.
    fn sample(&self, number: usize) -> Option<Sample>;

    /// The part of an answer that is shown and compared with [`Sample::label`]; `None` if the answer
    /// is malformed.
    fn label(&self, output: &Value) -> Option<Value>;

    /// Measures a miner on `draws` variants of each task that no validator asks. Equal seeds give
    /// equal tasks.
    fn probe<'a>(
        &self,
        miner: &'a WorkerHandle,
        draws: u32,
        seed: [u8; 32],
    ) -> BoxFuture<'a, Result<Accuracy, WorkerError>>;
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

/// Every pack; the first is the default task.
pub static PACKS: [&dyn Pack; 1] = [&Digits];

/// The pack of a task type, if the node ships one.
#[must_use]
pub fn pack(task: &str) -> Option<&'static dyn Pack> {
    PACKS.iter().copied().find(|pack| pack.task() == task)
}

/// The `[task]` table of a new subnet. A task without a pack gets round format 2, and empty parameters
/// so that they can be revised later.
#[must_use]
pub fn default_task(task_type: &str) -> TaskSpec {
    if let Some(pack) = pack(task_type) {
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
