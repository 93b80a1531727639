//! The interface through which an API server sends external tasks to miners.

use std::time::Duration;

use futures::future::BoxFuture;
use ganglion_types::proto;

use crate::types::TaskAnswers;

/// Asks miners.
pub trait AskMiners: Send + Sync {
    /// Sends `input`, JSON, to the best `miners` (1 to 16) and waits at most `timeout`. Miners that do
    /// not answer are among the failures.
    ///
    /// # Errors
    /// In words for people, if nobody answered.
    fn ask(
        &self,
        input: Vec<u8>,
        miners: u16,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<TaskAnswers, String>>;

    /// One of a validator's latest tasks, by its number modulo their count.
    ///
    /// # Errors
    /// In words for people, if no validator gives one.
    fn sample(&self, _number: u32) -> BoxFuture<'_, Result<proto::Sample, String>> {
        Box::pin(std::future::ready(Err("this node cannot query validators".into())))
    }
}
