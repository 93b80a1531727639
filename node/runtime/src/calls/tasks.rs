//! Sends the tasks of `POST /v1/tasks` to miners over the call protocol, and explains why one got no
//! answer.

use std::fmt::Write as _;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use ganglion_api::types::{TaskAnswer, TaskAnswers, TaskFailure};
use ganglion_api::{NoAnswer, NoAnswerCause};
use ganglion_gateway::wire::Failure;
use ganglion_gateway::{
    Dispatcher, Miner, TaskOutcome, TaskReply, TaskRequest, least_of_a_peer, run_task,
};
use ganglion_types::{Canonical as _, Item, limits, proto};

use super::task_client::{MINERS_MAX, Rejected, TaskClient, failure};

/// Sends a task to `miners` miners, replacing any that fail while time remains. Answers are sorted
/// by descending incentive, and there is at least one.
pub(crate) async fn ask(
    client: &TaskClient,
    dispatcher: &Dispatcher,
    input: Vec<u8>,
    miners: u16,
    limit: Duration,
) -> Result<TaskAnswers, NoAnswer> {
    let subnet = dispatcher.subnet();
    if subnet.miners.iter().all(|miner| miner.hotkey == subnet.me) {
        let message = "the subnet has no miner other than this node; send the task through another \
                       node, or register a miner with `ganglion register`";
        return Err(NoAnswer::new(NoAnswerCause::Unavailable, message));
    }

    // An overtaken request may outlive this call, so each one owns what it needs.
    let shared = Arc::new((client.clone(), dispatcher.clone(), input));
    let ask_one = move |request: TaskRequest| {
        let shared = Arc::clone(&shared);
        async move {
            let (client, dispatcher, input) = &*shared;
            exchange(client, dispatcher, &request, input).await
        }
        .boxed()
    };
    let mut outcome = run_task(dispatcher, miners.min(MINERS_MAX), limit, ask_one).await;
    if outcome.answers.is_empty() {
        return Err(explain(&outcome, limit));
    }

    let failures = failures(&outcome);
    outcome.answers.sort_by_key(|(miner, _)| (std::cmp::Reverse(miner.incentive), miner.uid));
    let answers = outcome.answers.into_iter().map(|(_, answer)| answer).collect();
    Ok(TaskAnswers { answers, failures })
}

fn failures(outcome: &TaskOutcome<TaskAnswer>) -> Vec<TaskFailure> {
    let all = outcome.failures.iter();
    all.map(|(miner, _, reason)| failure(miner.uid, &miner.hotkey, reason)).collect()
}

/// Returns what one model's failure means for the client.
pub(crate) const fn cause_of(failure: Failure) -> NoAnswerCause {
    match failure {
        Failure::Invalid | Failure::ContextLength => NoAnswerCause::InvalidInput,
        Failure::Busy | Failure::Overloaded => NoAnswerCause::Busy,
        Failure::Declined | Failure::NoCopies | Failure::Throttled => NoAnswerCause::Refused,
        Failure::Timeout | Failure::Stalled => NoAnswerCause::Timeout,
        Failure::Failed | Failure::TooLarge | Failure::Protocol | Failure::Receipt => {
            NoAnswerCause::ModelFailed
        }
        Failure::NotReady
        | Failure::NoWorker
        | Failure::Unreachable
        | Failure::Unsupported
        | Failure::Disconnected => NoAnswerCause::Unavailable,
    }
}

/// Chooses one cause for a task on which several miners may have failed differently.
fn overall_cause(outcome: &TaskOutcome<TaskAnswer>) -> NoAnswerCause {
    use NoAnswerCause::{Busy, InvalidInput, ModelFailed, Refused, Timeout, Unavailable};

    // A miner that answers nothing says nothing about this task, so it does not count beside one
    // that said why it failed. A much worse miner's reason is not enough, since more time may help.
    let with_reason = outcome
        .failures
        .iter()
        .filter(|(_, kind, _)| matches!(cause_of(*kind), InvalidInput | ModelFailed));
    let best_with_reason = with_reason.map(|(miner, ..)| miner.incentive).max();
    let is_ignored = |miner: &Miner| {
        outcome.still_silent.contains(&miner.uid)
            && best_with_reason.is_some_and(|best| best >= least_of_a_peer(miner))
    };
    let kinds = || {
        let counted = outcome.failures.iter().filter(|(miner, ..)| !is_ignored(miner));
        counted.map(|(_, kind, _)| *kind)
    };
    let reached = kinds().filter(|kind| !kind.is_unavailable() && *kind != Failure::Busy).count();
    // It takes a majority, so that one miner cannot blame the client for the others' failures.
    if 2 * kinds().filter(|kind| kind.blames_request()).count() > reached {
        return InvalidInput;
    }
    // A miner that got the task late is not to blame for a timeout.
    if outcome.was_queued {
        return Busy;
    }

    // A cause that the client can cure comes first: with more time, another input, or a retry.
    let mut by_use = [Timeout, ModelFailed, Busy, Refused, Unavailable].into_iter();
    let found = by_use.find(|cause| kinds().any(|kind| cause_of(kind) == *cause));
    found.unwrap_or(NoAnswerCause::NoGoodMiner)
}

fn explain(outcome: &TaskOutcome<TaskAnswer>, limit: Duration) -> NoAnswer {
    let cause = overall_cause(outcome);
    let asked = outcome.failures.len();
    let summary = match cause {
        NoAnswerCause::InvalidInput => "the miners refused the input".into(),
        NoAnswerCause::Busy => "the subnet's miners are busy".into(),
        NoAnswerCause::NoGoodMiner => "this node is the best miner, and never asks itself".into(),
        NoAnswerCause::Timeout => {
            format!("none of {asked} miners answered within {} ms", limit.as_millis())
        }
        _ => format!("none of {asked} miners answered"),
    };

    let mut error = NoAnswer::of_miners(cause, &summary, failures(outcome));
    // A miner's refusal has no field for the time that is left, so only the rule can be given.
    if outcome.failures.iter().any(|(_, kind, _)| *kind == Failure::Throttled) {
        error.message.push_str(
            "; a throttle ends by itself after 20 times the model's start-up time (at least 5 s), \
             or after 20 epochs if the miner lost a round, and repeats double it up to an hour",
        );
    }
    if outcome.below_floor > 0 && cause != NoAnswerCause::InvalidInput {
        let _ = write!(
            error.message,
            "; a call for one miner skips the {} with under a tenth of the best incentive",
            outcome.below_floor
        );
    }
    error
}

async fn exchange(
    client: &TaskClient,
    dispatcher: &Dispatcher,
    request: &TaskRequest,
    input: &[u8],
) -> TaskReply<TaskAnswer> {
    let start = std::time::Instant::now();
    let task = (input, fastrand::u64(..));
    let answer = match dispatcher.ask_task(request, task).await {
        Ok((output, receipt)) => {
            let receipt =
                Item::from_bytes(&receipt, limits::ITEM_BYTES).ok().map(|item| item.to_proto());
            proto::TaskAnswer { output: output.into(), receipt }
        }
        Err(failure) => return Err((failure, failure.to_string())),
    };

    client.checked((request.miner.uid, request.miner.hotkey), task, answer, start).map_err(
        |rejected| match rejected {
            Rejected::Receipt => (Failure::Receipt, rejected.to_string()),
            // Unlike a bad receipt, this does not keep other calls away from the miner.
            Rejected::Output(_) => (Failure::Failed, rejected.to_string()),
        },
    )
}

#[cfg(test)]
mod tests {
    use ganglion_types::Hotkey;

    use super::*;

    fn explained(kinds: &[Failure], was_queued: bool, below_floor: usize) -> NoAnswer {
        let failed = |(uid, kind): (u16, &Failure)| {
            (Miner { uid, hotkey: Hotkey::new([1; 32]), incentive: 1 }, *kind, kind.to_string())
        };
        let failures = (0..).zip(kinds).map(failed).collect();
        let answers = Vec::new();
        // The third miner was silent before.
        let still_silent = vec![2];
        let outcome = TaskOutcome { answers, failures, still_silent, was_queued, below_floor };
        explain(&outcome, Duration::from_secs(5))
    }

    #[test]
    fn only_a_miner_that_had_the_time_causes_a_timeout() {
        use Failure::{Declined, Failed, Invalid, Throttled, Timeout, Unreachable};

        for (kinds, was_queued, cause) in [
            (&[Timeout, Declined][..], false, NoAnswerCause::Timeout),
            (&[Timeout], true, NoAnswerCause::Busy),
            (&[], true, NoAnswerCause::Busy),
            (&[Declined, Throttled], false, NoAnswerCause::Refused),
            (&[Failed, Unreachable], false, NoAnswerCause::ModelFailed),
            (&[Unreachable], false, NoAnswerCause::Unavailable),
            (&[Invalid, Unreachable], false, NoAnswerCause::InvalidInput),
            (&[Invalid, Failed], false, NoAnswerCause::ModelFailed),
            (&[Invalid, Timeout], false, NoAnswerCause::Timeout),
            (&[Invalid, Unreachable, Timeout], false, NoAnswerCause::InvalidInput),
            (&[Failed, Unreachable, Timeout], false, NoAnswerCause::ModelFailed),
            (&[Unreachable, Unreachable, Timeout], false, NoAnswerCause::Timeout),
            (&[], false, NoAnswerCause::NoGoodMiner),
        ] {
            let error = explained(kinds, was_queued, 0);
            assert_eq!(error.cause, cause, "{kinds:?}");
            assert_eq!(error.message.contains("5000 ms"), cause == NoAnswerCause::Timeout);
        }
    }

    #[test]
    fn a_weak_miner_cannot_blame_the_input_while_the_best_one_is_silent() {
        let failed = |uid, incentive, kind: Failure| {
            (Miner { uid, hotkey: Hotkey::new([1; 32]), incentive }, kind, kind.to_string())
        };
        let outcome = TaskOutcome {
            answers: Vec::new(),
            failures: vec![failed(0, 100, Failure::Timeout), failed(1, 10, Failure::Invalid)],
            still_silent: vec![0],
            was_queued: false,
            below_floor: 0,
        };

        assert_eq!(overall_cause(&outcome), NoAnswerCause::Timeout);
    }

    #[test]
    fn a_throttled_caller_is_told_how_long_a_throttle_lasts() {
        let error = explained(&[Failure::Throttled], false, 0);
        assert!(error.message.contains("ends by itself after 20 times"), "{}", error.message);
        // Programs recognise the failure by its exact text.
        assert_eq!(
            ganglion_gateway::wire::parse_failure(&error.failures[0].reason),
            Some(Failure::Throttled)
        );

        assert!(!explained(&[Failure::Declined], false, 0).message.contains("throttle"));
    }

    #[test]
    fn the_error_counts_the_miners_that_the_floor_kept_out() {
        assert_eq!(
            explained(&[Failure::Unreachable], false, 2).message,
            "none of 1 miners answered: uid 0: the miner cannot be reached; a call for one miner \
             skips the 2 with under a tenth of the best incentive"
        );
    }
}
