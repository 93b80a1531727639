//! Runs one task of `POST /v1/tasks`: replaces miners that fail, and asks a second miner beside one
//! that stays silent (`docs/spec/tasks.md`, "External tasks").
//!
//! The *floor* is a tenth of the best incentive. These rules bound the load of second requests:
//!
//! * The second miner must be above the floor and have room at once, so a second request never
//!   queues. None begins in the last third of the time, and at most two requests run for one task.
//! * A slow miner first gets the time that it needs, unless its usual time exceeds the task's. A
//!   model that always takes 3 s is thus left alone once it has answered.
//! * A second request costs the first miner's account 10 credits, and each task sent to that miner
//!   adds one. An account starts full, with 160 credits. Requests that only waste work
//!   therefore add about a tenth to the load. One that answers first returns 20 credits. One that
//!   fails without a timeout, or that reveals a silent miner, returns 10.
//! * A miner is found *silent* if it fails after 2 s or a third of the timeout, and after its usual
//!   time, without answering any other task meanwhile. Until it answers again, its usual time is
//!   unknown, and it gets a second request only if no other miner is left. If another miner has 80 %
//!   of its incentive, it also gets only one task at a time.
//!
//! The input itself may be what keeps a miner silent, and must not block a second worker. Once a miner
//! has *held* it for 2 s or a third of its time, further requests are therefore marked as *copies*,
//! which a miner may decline. A miner that was already silent, or has missed a heartbeat, says nothing
//! about the input.
//!
//! In the last third of its timeout, a task that waits for a free miner passes over those that need
//! more time than it has left, because their work would be wasted. It stops waiting once that is
//! true of the quickest. A miner *needs* 1.5 times its usual time. The *usual time* rises at once
//! to that of a slower answer, and moves an eighth of the way toward a faster one.

use std::future::poll_fn;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use futures::future::BoxFuture;
use ganglion_types::Hotkey;
use tokio::time::{Instant, sleep_until, timeout_at};

use super::search::MIN_INCENTIVE_PERCENT;
use super::{CallError, Dispatcher, Search};
use crate::pace::{Pace, Refund};
use crate::routing::{Lease, RETRY_BUSY, Router};
use crate::wire::{Failure, HEARTBEAT};
use crate::{Miner, lock};

/// A task's request to one miner, for [`Dispatcher::ask_task`].
#[derive(Debug)]
pub struct TaskRequest {
    /// The miner to ask.
    pub miner: Miner,
    pub(crate) deadline: Instant,
    pub(crate) is_copy: bool,
    /// The time of the miner's last heartbeat, or else of the request.
    pub(crate) heard_at: Arc<Mutex<Instant>>,
}

/// One miner's answer, or its failure with the text for the client.
pub type TaskReply<T> = Result<T, (Failure, String)>;

/// What the miners did with one task.
#[derive(Debug)]
pub struct TaskOutcome<T> {
    /// The answers, in the order of their arrival.
    pub answers: Vec<(Miner, T)>,
    /// The last failure of each miner that did not answer. One that was overtaken has not failed.
    pub failures: Vec<(Miner, Failure, String)>,
    /// The uids among `failures` that timed out, and were already known to be silent before.
    pub still_silent: Vec<u16>,
    /// Whether the task waited for a free miner until it gave up, or for a third of its time.
    pub was_queued: bool,
    /// The number of miners that were not asked, because their incentive is too low.
    pub below_floor: usize,
}

/// A request to one miner. Dropping it cancels the request.
struct Attempt<T> {
    lease: Lease,
    reply: BoxFuture<'static, TaskReply<T>>,
    /// The time that was left when the request began.
    allowed: Duration,
    /// When to consider a second request next; `None` once it is too late for one.
    second_at: Option<Instant>,
    /// If this is a second request, the silent miner whose credits paid for it.
    paid_by: Option<Hotkey>,
    /// Whether the miner was known to be silent when the request began.
    was_silent: bool,
    is_copy: bool,
    heard_at: Arc<Mutex<Instant>>,
}

impl<T> Attempt<T> {
    /// Returns whether the input may be what keeps the miner from answering.
    fn is_held(&self) -> bool {
        !self.was_silent
            && is_long(self.lease.age(), self.allowed)
            && lock(&self.heard_at).elapsed() < HEARTBEAT * 3 / 2
    }
}

/// The state of one task.
struct Task<T, A> {
    ask: A,
    router: Arc<Router>,
    search: Search,
    wanted: usize,
    limit: Duration,
    deadline: Instant,
    running: Vec<Attempt<T>>,
    /// Whether a miner has failed after holding the task.
    was_held: bool,
    outcome: TaskOutcome<T>,
}

/// Collects the answers of `miners` miners within `limit`. `ask` sends the task to one miner, and
/// must end by the request's deadline.
pub async fn run_task<T, A>(
    dispatcher: &Dispatcher,
    miners: u16,
    limit: Duration,
    ask: A,
) -> TaskOutcome<T>
where
    T: Send + 'static,
    A: Fn(TaskRequest) -> BoxFuture<'static, TaskReply<T>>,
{
    let search = dispatcher.search_for_task(miners, limit);
    let outcome = TaskOutcome {
        answers: Vec::new(),
        failures: Vec::new(),
        still_silent: Vec::new(),
        was_queued: false,
        below_floor: search.below_floor,
    };
    let task = Task {
        ask,
        router: Arc::clone(&dispatcher.router),
        search,
        wanted: miners.max(1).into(),
        limit,
        deadline: Instant::now() + limit,
        running: Vec::new(),
        was_held: false,
        outcome,
    };
    task.run().await
}

/// Returns the least incentive of a miner that counts as about as good as `miner`.
#[must_use]
pub const fn least_of_a_peer(miner: &Miner) -> u64 {
    (miner.incentive * MIN_INCENTIVE_PERCENT).div_ceil(100)
}

/// Returns whether a miner has kept a task for long. The cap is for long timeouts, of which a blocked
/// worker uses only a small part before it is restarted.
fn is_long(waited: Duration, allowed: Duration) -> bool {
    waited >= (allowed / 3).min(HEARTBEAT)
}

/// Returns whether the input may have occupied the miner's model. A refusal can come late too, as
/// after a wait behind a round's tasks.
const fn may_have_run(failure: Failure) -> bool {
    let is_refusal = matches!(
        failure,
        Failure::Busy | Failure::Throttled | Failure::Declined | Failure::NoCopies
    );
    !(is_refusal || failure.is_unavailable() || failure.blames_request())
}

/// Waits until one of the attempts ends, and removes it. Cancel safe.
async fn first_to_end<T>(running: &mut Vec<Attempt<T>>) -> (Attempt<T>, TaskReply<T>) {
    poll_fn(|context| {
        for index in 0..running.len() {
            if let Poll::Ready(reply) = running[index].reply.as_mut().poll(context) {
                return Poll::Ready((running.remove(index), reply));
            }
        }
        Poll::Pending
    })
    .await
}

/// Records the end of an attempt in its miner's pace.
fn record<T>(router: &Router, lease: &Lease, reply: &TaskReply<T>, limit: Duration) {
    let waited = lease.age();
    router.pace(&lease.miner.hotkey, |pace| match reply {
        Ok(_) => pace.answered(waited),
        Err(_) if is_long(waited, limit) => pace.kept_waiting(waited),
        Err(_) => {}
    });
}

impl<T, A> Task<T, A>
where
    T: Send + 'static,
    A: Fn(TaskRequest) -> BoxFuture<'static, TaskReply<T>>,
{
    async fn run(mut self) -> TaskOutcome<T> {
        let mut is_exhausted = false;
        let mut queued = Duration::ZERO;

        while self.outcome.answers.len() < self.wanted {
            if !self.is_held() && self.search.take_back() {
                is_exhausted = false;
            }
            let now = Instant::now();
            let is_short = self.running.len() + self.outcome.answers.len() < self.wanted;
            let needs_more = is_short && !is_exhausted && now < self.deadline;
            let is_running = !self.running.is_empty();
            let second_at = match &self.running[..] {
                [only] if self.wanted == 1 => only.second_at,
                _ => None,
            };
            let queue_ends = if needs_more { self.queue_ends() } else { self.deadline };

            tokio::select! {
                biased;
                found = timeout_at(queue_ends, self.search.next()), if needs_more => {
                    if !is_running {
                        queued += now.elapsed();
                    }
                    match found.unwrap_or(Err(CallError::Miner(Failure::Busy))) {
                        Ok(lease) => self.begin(lease, None),
                        Err(error) => {
                            self.outcome.was_queued |= error == CallError::Miner(Failure::Busy);
                            is_exhausted = true;
                        }
                    }
                }
                (attempt, reply) = first_to_end(&mut self.running), if is_running => {
                    // The search may take a busy miner back as a candidate.
                    is_exhausted &= reply.is_ok();
                    self.end(attempt, reply);
                }
                () = sleep_until(second_at.unwrap_or(now)), if second_at.is_some() => {
                    self.consider_second();
                }
                else => break,
            }
        }

        // A second request that lost is cancelled, since the first miner has shown its pace.
        for overtaken in std::mem::take(&mut self.running) {
            if overtaken.paid_by.is_none() {
                self.watch(overtaken);
            }
        }
        self.outcome.was_queued |= queued >= self.limit / 3;
        self.outcome
    }

    /// Returns when the task stops waiting for a free miner. The oldest task gets the next slot, so
    /// an overloaded subnet would otherwise work only on tasks that have too little time left. The
    /// cap limits what one caller's slow input can take from the others' wait.
    fn queue_ends(&self) -> Instant {
        if self.wanted > 1 {
            return self.deadline;
        }
        self.deadline - self.search.time_needed().min(self.limit / 3)
    }

    fn begin(&mut self, lease: Lease, paid_by: Option<Hotkey>) {
        if self.wanted == 1 && paid_by.is_none() {
            self.router.pace(&lease.miner.hotkey, Pace::asked);
        }

        let now = Instant::now();
        let allowed = self.deadline.saturating_duration_since(now);
        let is_copy = self.is_held();
        let heard_at = Arc::new(Mutex::new(now));
        let reply = (self.ask)(TaskRequest {
            miner: lease.miner,
            deadline: self.deadline,
            is_copy,
            heard_at: Arc::clone(&heard_at),
        });
        // A miner that never answers apps keeps its turns, so it would delay every one of them.
        let was_silent = self.is_silent(&lease.miner);
        let second_at = Some(if was_silent { now } else { now + allowed / 3 });
        self.running.push(Attempt {
            lease,
            reply,
            allowed,
            second_at,
            paid_by,
            was_silent,
            is_copy,
            heard_at,
        });
    }

    fn is_held(&self) -> bool {
        self.was_held || self.running.iter().any(Attempt::is_held)
    }

    fn is_silent(&self, miner: &Miner) -> bool {
        self.router.pace(&miner.hotkey, |pace| pace.silent_at.is_some())
    }

    /// Asks a second miner beside the only running one, if that is overdue and another has room.
    /// It never joins the queue, where it would take the place of a task that has no miner yet.
    fn consider_second(&mut self) {
        let [first] = &mut self.running[..] else { return };
        let miner = first.lease.miner.hotkey;
        let waited = first.lease.age();
        let allowed = first.allowed;

        // In the last third, a second request would mostly be wasted.
        if waited > allowed * 2 / 3 {
            first.second_at = None;
            return;
        }
        first.second_at = Some(Instant::now() + RETRY_BUSY);

        // A caller can make an honest miner look silent, so only its equals may overtake it early.
        let is_early = first.was_silent && waited < allowed / 3;
        let peer_of = is_early.then_some(first.lease.miner);

        if self.router.pace(&miner, |pace| pace.may_ask_second(waited, allowed))
            && let Some(lease) = self.search.second(peer_of)
        {
            self.router.pace(&miner, Pace::pay_for_second);
            self.begin(lease, Some(miner));
        }
    }

    fn end(&mut self, attempt: Attempt<T>, reply: TaskReply<T>) {
        let has_run = reply.as_ref().is_err_and(|(failure, _)| may_have_run(*failure));
        self.was_held |= has_run && attempt.is_held();
        let Attempt { lease, paid_by, was_silent, is_copy, .. } = attempt;
        if self.wanted == 1 {
            record(&self.router, &lease, &reply, self.limit);
        }

        let refund = match &reply {
            Ok(_) => Some(Refund::PriceAndBonus),
            Err((Failure::Timeout, _)) if was_silent || !self.is_silent(&lease.miner) => None,
            Err(_) => Some(Refund::Price),
        };
        if let Some((first, refund)) = paid_by.zip(refund) {
            self.router.pace(&first, |pace| pace.refund(refund));
        }

        // A busy miner is asked again, and only its last reply is reported.
        let miner = lease.miner;
        self.outcome.failures.retain(|(earlier, ..)| *earlier != miner);
        match reply {
            Ok(answer) => {
                lease.answered();
                self.outcome.answers.push((miner, answer));
            }
            Err((Failure::NoCopies, _)) if is_copy => self.search.set_aside(lease),
            Err((failure, reason)) => {
                if self.wanted == 1 && was_silent && failure == Failure::Timeout {
                    self.outcome.still_silent.push(miner.uid);
                }
                self.search.failed(lease, failure);
                self.outcome.failures.push((miner, failure, reason));
            }
        }
    }

    /// Lets an overtaken attempt finish in the background, one per miner at a time. Only its end
    /// tells a slow miner from a silent one, and a slow one would otherwise lose every task to a
    /// faster and worse miner.
    fn watch(&self, Attempt { mut lease, reply, .. }: Attempt<T>) {
        let miner = lease.miner.hotkey;
        if self.router.pace(&miner, |pace| std::mem::replace(&mut pace.is_watched, true)) {
            return;
        }

        let router = Arc::clone(&self.router);
        let limit = self.limit;
        tokio::spawn(async move {
            let reply = reply.await;
            record(&router, &lease, &reply, limit);
            router.pace(&miner, |pace| pace.is_watched = false);
            match reply {
                Ok(_) => lease.answered(),
                Err((failure, _)) => lease.failed(failure),
            }
        });
    }
}
