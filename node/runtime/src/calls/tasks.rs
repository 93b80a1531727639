//! Sends the tasks of `POST /v1/tasks` to miners over the call protocol. Falls back to RPC requests
//! for miners whose release lacks that protocol.

use std::time::{Duration, Instant};

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use ganglion_api::types::{TaskAnswer, TaskAnswers};
use ganglion_gateway::internal::parse_failure;
use ganglion_gateway::wire::Failure;
use ganglion_gateway::{Dispatcher, Miner};
use ganglion_services::tasks::{MINERS_MAX, TaskClient, TaskError, failure};
use ganglion_types::{Canonical as _, Item, limits, proto};

/// Sends a task to `miners` miners, replacing any that fail while time remains. Answers are sorted
/// by descending incentive. If no miner answers, the result is an empty list when most of the
/// reached miners refused the input, and an error otherwise.
pub(crate) async fn ask(
    client: &TaskClient,
    dispatcher: &Dispatcher,
    input: &[u8],
    miners: u16,
    limit: Duration,
) -> Result<TaskAnswers, TaskError> {
    let wanted = usize::from(miners.clamp(1, MINERS_MAX));
    let deadline = Instant::now() + limit;
    let mut search = dispatcher.search_for_task(miners, limit);

    let mut running = FuturesUnordered::new();
    let mut answers = Vec::new();
    let mut failures = Vec::new();
    let mut exhausted = false;
    let mut refusals = 0;
    let mut faults = 0;

    loop {
        let needs_more =
            !exhausted && running.len() + answers.len() < wanted && Instant::now() < deadline;
        tokio::select! {
            biased;
            lease = search.next(), if needs_more => match lease {
                Ok(lease) => running.push(async move {
                    let result = exchange(client, dispatcher, lease.miner, input, deadline).await;
                    (lease, result)
                }),
                Err(_) => exhausted = true,
            },
            Some((lease, result)) = running.next() => match result {
                Ok(answer) => {
                    lease.answered();
                    answers.push((lease.miner.incentive, answer));
                }
                Err((kind, reason)) => {
                    // A busy miner is asked again, and only its last failure is reported.
                    failures.retain(|earlier: &ganglion_api::types::TaskFailure| earlier.uid != lease.miner.uid);
                    failures.push(failure(lease.miner.uid, &lease.miner.hotkey, &reason));
                    refusals += usize::from(kind.blames_request());
                    faults += usize::from(!kind.blames_request() && !kind.is_unavailable() && kind != Failure::Busy);
                    search.failed(lease, kind);
                    // The search may have taken this miner back as a candidate.
                    exhausted = false;
                }
            },
            else => break,
        }
    }

    failures.retain(|failed| answers.iter().all(|(_, answer)| answer.uid != failed.uid));
    if answers.is_empty() && refusals <= faults {
        let subnet = dispatcher.subnet();
        if subnet.miners.iter().all(|miner| miner.hotkey == subnet.me) {
            return Err(TaskError::NoMiners);
        }
        let mut reasons: Vec<_> = failures
            .iter()
            .map(|failure| format!("uid {}: {}", failure.uid, failure.reason))
            .collect();
        if failures.is_empty() {
            reasons.push("all miners are busy; try again".into());
        }
        return Err(TaskError::NoAnswer { asked: failures.len(), limit, reasons });
    }

    answers.sort_by_key(|(incentive, answer)| (std::cmp::Reverse(*incentive), answer.uid));
    Ok(TaskAnswers { answers: answers.into_iter().map(|(_, answer)| answer).collect(), failures })
}

async fn exchange(
    client: &TaskClient,
    dispatcher: &Dispatcher,
    miner: Miner,
    input: &[u8],
    deadline: Instant,
) -> Result<TaskAnswer, (Failure, String)> {
    let start = Instant::now();
    let task = (input, fastrand::u64(..));
    let left = || deadline.saturating_duration_since(Instant::now());
    let answer = match dispatcher.ask_task(miner.hotkey, task, left()).await {
        Ok((output, receipt)) => {
            let receipt =
                Item::from_bytes(&receipt, limits::ITEM_BYTES).ok().map(|item| item.to_proto());
            proto::TaskAnswer { output: output.into(), receipt }
        }
        Err(Failure::Unsupported) => {
            client.request(miner.hotkey, task, left()).await.map_err(|error| {
                // Released miners send one refusal code for all failures, so only the text differs.
                let kind = match parse_failure(&error.reason) {
                    _ if error.is_busy => Failure::Busy,
                    Some(Failure::Invalid) => Failure::Invalid,
                    _ => Failure::Failed,
                };
                (kind, error.reason)
            })?
        }
        Err(failure) => return Err((failure, failure.to_string())),
    };

    client
        .checked_text((miner.uid, miner.hotkey), task, answer, start)
        .map_err(|reason| (Failure::Receipt, reason))
}
