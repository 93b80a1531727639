//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::dispatch::tasks::{TaskOutcome, TaskReply, least_of_a_peer, run_task};
pub use crate::track::Track;
use crate::wire::Failure;

/// Parses the message of a failure that the API identifies only by its text: a task's `reason`, or a
/// gateway's `miner_failed` error. Returns `None` for other text.
#[must_use]
pub fn parse_failure(message: &str) -> Option<Failure> {
    [Failure::Invalid, Failure::ContextLength, Failure::Throttled]
        .into_iter()
        .find(|failure| failure.to_string() == message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_exact_messages_parse() {
        let throttled = "this caller is throttled, because an earlier task crashed or blocked the \
                         miner's model";
        for (message, failure) in [
            ("the input does not fit the task", Some(Failure::Invalid)),
            ("the input does not fit the model's context", Some(Failure::ContextLength)),
            (throttled, Some(Failure::Throttled)),
            ("the input does not fit", None),
        ] {
            assert_eq!(parse_failure(message), failure, "{message}");
        }
    }
}
