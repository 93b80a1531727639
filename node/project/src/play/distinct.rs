//! Says which tasks are the same, for the statistics of a comparison and of a forecast.
//!
//! Many seeds draw the same row of a small data set, and a row that is played again is no new
//! evidence. That holds even if the validator shuffles its options or adds a nonce.

use std::collections::BTreeMap;

use ganglion_worker::MadeTask;

/// Shorter secrets are labels, which always repeat.
const SECRET_BYTES_MIN: usize = 65;

/// Equal for two tasks that count as one.
pub(super) type TaskId = [u8; 32];

/// Returns the task's secret if it is long enough to identify an item of a data set. Noise hides a
/// repeated item in the input, but not in the secret.
pub(super) fn telling_secret(task: &MadeTask) -> Option<&[u8]> {
    (task.secret.len() >= SECRET_BYTES_MIN).then_some(&task.secret)
}

/// The tasks that a validator has drawn.
#[derive(Debug, Default)]
pub(super) struct DistinctTasks {
    /// The secret of the first batch, if all its tasks had the same. Such a secret, for example a
    /// rubric for a judge, does not identify a task.
    common_secret: Option<Vec<u8>>,
    /// The hash of the first input of each distinct task.
    inputs: BTreeMap<TaskId, blake3::Hash>,
    count: usize,
    has_variants: bool,
}

impl DistinctTasks {
    /// Records a batch, and identifies each of its tasks.
    pub(super) fn add(&mut self, batch: &[MadeTask]) -> Vec<TaskId> {
        if self.count == 0
            && let [first, _, ..] = batch
            && batch.iter().all(|task| task.secret == first.secret)
        {
            self.common_secret = Some(first.secret.clone());
        }
        self.count += batch.len();
        batch.iter().map(|task| self.identify(task)).collect()
    }

    fn identify(&mut self, task: &MadeTask) -> TaskId {
        let input = blake3::hash(&task.input);
        let mut hasher = blake3::Hasher::new();
        if telling_secret(task).is_none() || self.common_secret.as_ref() == Some(&task.secret) {
            hasher.update(input.as_bytes());
        }
        let id = hasher.update(&task.secret).finalize().into();
        self.has_variants |= *self.inputs.entry(id).or_insert(input) != input;
        id
    }

    /// Returns how many of the recorded tasks were the same as an earlier one.
    pub(super) fn repeats(&self) -> usize {
        self.count - self.inputs.len()
    }

    /// Returns whether tasks with different inputs have been counted as one.
    pub(super) const fn has_variants(&self) -> bool {
        self.has_variants
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Draws 12 tasks with different inputs, and `secrets` different secrets of `bytes` each.
    fn drawn(secrets: u8, bytes: usize) -> (usize, bool) {
        let task = |n: u8| MadeTask { input: vec![n], secret: vec![n % secrets; bytes] };
        let mut tasks = DistinctTasks::default();
        tasks.add(&Vec::from_iter((0..12).map(task)));
        (tasks.repeats(), tasks.has_variants())
    }

    #[test]
    fn variants_of_an_item_are_one_task() {
        assert_eq!(drawn(3, 100), (9, true));
    }

    #[test]
    fn neither_a_label_nor_a_secret_of_all_tasks_makes_them_the_same() {
        assert_eq!([drawn(3, 1), drawn(1, 100)], [(0, false); 2]);
    }
}
