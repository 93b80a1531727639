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
///
/// ```
/// let pack = ganglion_packs::pack("digits").expect("a built-in task type");
/// assert_eq!(pack.defaults().scorer, "digits-scorer");
///
/// let sample = pack.sample(0).expect("the pack has samples");
/// let answer = serde_json::json!({"label": sample.label});
/// assert_eq!(pack.label(&answer), Some(sample.label));
/// ```
pub trait Pack: std::fmt::Debug + Sync {
    /// Returns the task type's name in the manifest.
    fn task(&self) -> &'static str;

    /// Returns the pack's built-in miners and scorers.
    fn workers(&self) -> &'static [Builtin];

    /// Returns the `[task]` table of a new subnet.
    fn defaults(&self) -> TaskSpec;

    /// Returns the miners that a testnet assigns in rotation when its file lists none.
    fn default_miners(&self) -> &'static [&'static str] {
        &[]
    }

    /// Returns whether the scorer needs a reference model, given as `worker_url`.
    fn needs_reference(&self) -> bool {
        false
    }

    /// Returns whether the scorer probes miners with user-like calls, to compute their service
    /// factors.
    fn has_probes(&self) -> bool {
        false
    }

    /// Returns the function that derives each miner's input from a round's task, if inputs differ
    /// by miner.
    fn prepare(&self) -> Option<Prepare> {
        None
    }

    /// Adapts a user's request to the subnet's `params`. Returns false if a miner must refuse it.
    fn admit(&self, _request: &mut Request, _params: &Value) -> bool {
        true
    }

    /// Returns the built-in miner that ignores its input. A working subnet pays other miners far
    /// more.
    fn baseline(&self) -> Option<&'static str> {
        None
    }

    /// Returns the built-in miner that learns from its rewards.
    fn learner(&self) -> Option<Learner> {
        None
    }

    /// Returns the plural noun that messages use for inputs, such as "images".
    fn inputs(&self) -> &'static str {
        "tasks"
    }

    /// Returns the `draws` that make [`Self::probe`] precise to about one percentage point.
    fn probe_draws(&self) -> u32 {
        1
    }

    /// Returns the number of sample tasks. A pack without any cannot measure a miner outside a
    /// subnet.
    fn samples(&self) -> usize {
        0
    }

    /// Returns the sample task with this index, or `None` unless it is below [`Self::samples`].
    fn sample(&self, _number: usize) -> Option<Sample> {
        None
    }

    /// Extracts the part of an answer that is shown and compared with [`Sample::label`]. Returns
    /// `None` if the answer is malformed.
    fn label(&self, _output: &Value) -> Option<Value> {
        None
    }

    /// Measures a miner on `draws` variants of each held-out task, which validators never use.
    /// Equal seeds give equal tasks.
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
    /// The name of the built-in worker.
    pub worker: &'static str,
    /// The environment variable that disables learning, so that the miner can be measured.
    pub frozen_env: &'static str,
}

/// An example task with its correct answer, for trying out a subnet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sample {
    /// The input that a miner receives.
    pub input: Value,
    /// The correct answer, in the form that [`Pack::label`] returns.
    pub label: Value,
    /// The input rendered for a terminal.
    pub picture: String,
}

/// The pack used when a subnet specifies no task type.
pub static DEFAULT_PACK: &dyn Pack = &Digits;

/// All packs. The first is the overall default, and the first of each task type is that type's
/// default.
pub static PACKS: [&dyn Pack; 4] =
    [&Digits, &Scoring::ChatFidelity, &Scoring::ChatQuiz, &Scoring::EmbeddingsFidelity];

/// Returns the pack of a task type, if one exists that has samples to measure miners with.
#[must_use]
pub fn pack(task: &str) -> Option<&'static dyn Pack> {
    PACKS.iter().copied().find(|pack| pack.task() == task && pack.samples() > 0)
}

/// Returns the pack of a task type and scorer, or the type's default pack if `scorer` is `None`.
#[must_use]
pub fn pack_of(task: &str, scorer: Option<&str>) -> Option<&'static dyn Pack> {
    let has_scorer =
        |pack: &&dyn Pack| scorer.is_none_or(|scorer| pack.defaults().scorer == scorer);
    PACKS.iter().copied().filter(|pack| pack.task() == task).find(has_scorer)
}

/// Returns the `[task]` table of a new subnet. `scorer` selects among the packs of the task type. A
/// task without a pack gets round format 2, and empty parameters so that they can be revised later.
#[must_use]
pub fn default_task(task_type: &str, scorer: Option<&str>) -> TaskSpec {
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
        assert_eq!(default_task("digits", None), TaskSpec::default());
        let task = default_task("sentiment", None);
        assert!(task.uses_bundles() && task.params == Some(TaskParams::default()));
        assert_eq!(default_task(&"x".repeat(64), None).scorer.len(), 64);
    }
}
