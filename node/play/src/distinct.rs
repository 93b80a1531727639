//! Says which tasks are the same, for the statistics of a comparison and of a forecast.
//!
//! Many seeds draw the same row of a small data set, and a row that is run again is no new
//! evidence. That holds even if the validator shuffles its options or adds a nonce.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_worker::MadeTask;

/// Shorter secrets are labels, which always repeat.
const SECRET_BYTES_MIN: usize = 65;

/// Equal for two tasks that have the same input and the same secret.
pub(super) type TaskId = [u8; 32];

/// Equal for two tasks that seem to be variants of one item of a data set.
pub(super) type ItemId = [u8; 32];

pub(super) fn task_id(task: &MadeTask) -> TaskId {
    let input = blake3::hash(&task.input);
    blake3::Hasher::new().update(input.as_bytes()).update(&task.secret).finalize().into()
}

/// Returns the task's secret if it is long enough to identify an item of a data set. Noise hides a
/// repeated item in the input, but not in the secret.
pub(super) fn telling_secret(task: &MadeTask) -> Option<&[u8]> {
    (task.secret.len() >= SECRET_BYTES_MIN).then_some(&task.secret)
}

/// The tasks that a validator has drawn.
#[derive(Debug, Default)]
pub(super) struct DistinctTasks {
    /// Each distinct task, with the hash of its secret if that is a telling one.
    tasks: BTreeMap<TaskId, Option<ItemId>>,
    count: usize,
    first_secret: Option<blake3::Hash>,
    /// A secret that all tasks have, for example a rubric for a judge, identifies no item.
    secrets_differ: bool,
}

impl DistinctTasks {
    pub(super) fn add(&mut self, batch: &[MadeTask]) {
        for task in batch {
            let secret = blake3::hash(&task.secret);
            self.secrets_differ |= *self.first_secret.get_or_insert(secret) != secret;
            self.tasks.insert(task_id(task), telling_secret(task).map(|_| secret.into()));
        }
        self.count += batch.len();
    }

    /// Returns the item of a recorded task. Further tasks can change it, so do not store it.
    pub(super) fn item(&self, task: &TaskId) -> ItemId {
        if !self.secrets_differ {
            return *task;
        }
        self.tasks.get(task).copied().flatten().unwrap_or(*task)
    }

    /// Returns how many of the recorded tasks had the item of an earlier one.
    pub(super) fn repeats(&self) -> usize {
        self.count - BTreeSet::from_iter(self.tasks.keys().map(|task| self.item(task))).len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Draws 12 tasks with different inputs, and `secrets` different secrets of `bytes` each.
    /// Returns the repeats with batches of 1 and of 12.
    fn repeats(secrets: u8, bytes: usize) -> [usize; 2] {
        let task = |n: u8| MadeTask { input: vec![n], secret: vec![n % secrets; bytes] };
        let all = Vec::from_iter((0..12).map(task));
        [1, 12].map(|batch_size| {
            let mut tasks = DistinctTasks::default();
            all.chunks(batch_size).for_each(|batch| tasks.add(batch));
            tasks.repeats()
        })
    }

    #[test]
    fn variants_of_an_item_are_one_task() {
        assert_eq!(repeats(3, 100), [9; 2]);
    }

    #[test]
    fn neither_a_label_nor_a_secret_of_all_tasks_makes_them_the_same() {
        assert_eq!([repeats(3, 1), repeats(1, 100)], [[0; 2]; 2]);
    }
}
