//! The bounded queue of calls between handles and the task that owns the child process.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard};

use ganglion_base::lock;
use serde_json::value::RawValue;
use tokio::sync::{Notify, mpsc, oneshot};
use tokio::time::Instant;

use super::error::WorkerError;
use super::protocol::{Caller, Request};

/// The valid JSON of a call, or its error.
pub(crate) type CallResult = Result<String, WorkerError>;

/// Maximum number of chunks buffered for one slow client. Beyond this the call fails, because
/// backpressure would block the pipe that all calls share.
pub const CHUNKS_MAX: usize = 16_384;

/// The destination of a streamed call's chunks.
#[derive(Debug)]
pub(crate) struct Chunks {
    pub(crate) sender: mpsc::Sender<Box<RawValue>>,
    /// Total size of the chunks received so far.
    pub(crate) bytes: usize,
    pub(crate) bytes_max: usize,
}

/// The origin of a call, which determines how it is queued.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Class {
    /// A call by the node itself; rejected if the queue is full.
    Internal,
    /// A call for a round; never rejected, since the handle limits their number.
    Round,
    /// An external call from any peer; has the lowest priority.
    External,
}

/// One call that waits to be sent.
#[derive(Debug)]
pub(crate) struct Call {
    pub(crate) request: Request,
    /// When the caller stops waiting.
    pub(crate) deadline: Instant,
    pub(crate) class: Class,
    /// Whether the call may have crashed the worker, and must therefore run alone.
    pub(crate) suspect: bool,
    pub(crate) chunks: Option<Chunks>,
    /// The epoch of the round that the call belongs to.
    pub(crate) epoch: Option<u64>,
    pub(crate) reply: oneshot::Sender<CallResult>,
}

impl Call {
    pub(crate) fn new(
        request: Request,
        deadline: Instant,
        class: Class,
        reply: oneshot::Sender<CallResult>,
    ) -> Self {
        Self { request, deadline, class, suspect: false, chunks: None, epoch: None, reply }
    }

    /// Fails the call for its caller, while it remains in flight at the worker.
    pub(crate) fn abandon(&mut self, error: WorkerError) {
        self.chunks = None;
        let _ = std::mem::replace(&mut self.reply, oneshot::channel().0).send(Err(error));
    }

    pub(crate) fn caller(&self) -> Option<&Caller> {
        match &self.request {
            Request::Forward(forward) => forward.caller.as_ref(),
            _ => None,
        }
    }

    /// Returns a task's input, and nothing for other calls.
    pub(crate) fn input(&self) -> &str {
        match &self.request {
            Request::Forward(forward) => forward.input.get(),
            _ => "",
        }
    }
}

/// A FIFO queue in which external calls come after all others. Abandoned calls do not count towards
/// its capacity and are never sent.
#[derive(Debug)]
pub(crate) struct CallQueue {
    calls_max: usize,
    waiting: Mutex<Waiting>,
    added: Notify,
}

#[derive(Debug, Default)]
struct Waiting {
    calls: VecDeque<Call>,
    external: VecDeque<Call>,
    closed: bool,
}

impl Waiting {
    fn len(&self) -> usize {
        self.calls.len() + self.external.len()
    }
}

/// Drops the abandoned calls at the front of the queue.
fn skip_abandoned(calls: &mut VecDeque<Call>) {
    while calls.pop_front_if(|call| call.reply.is_closed()).is_some() {}
}

impl CallQueue {
    pub(crate) fn new(calls_max: usize) -> Self {
        Self { calls_max: calls_max.max(1), waiting: Mutex::default(), added: Notify::new() }
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        // No update can panic halfway, so the queue is consistent even if the mutex is poisoned.
        lock(&self.waiting)
    }

    pub(crate) fn push(&self, call: Call) -> Result<(), WorkerError> {
        let mut waiting = self.waiting();
        if waiting.closed {
            return Err(WorkerError::Stopped);
        }
        // Drop abandoned calls here to free their payloads: while the worker is loading, nothing
        // pops them.
        waiting.calls.retain(|call| !call.reply.is_closed());
        waiting.external.retain(|call| !call.reply.is_closed());
        if call.class != Class::Round && waiting.len() >= self.calls_max {
            return Err(WorkerError::Busy { queue_max: self.calls_max });
        }
        if call.class == Class::External {
            waiting.external.push_back(call);
        } else {
            waiting.calls.push_back(call);
        }
        drop(waiting);
        self.added.notify_one();
        Ok(())
    }

    /// Requeues, at the front, a call that was in flight when the worker failed.
    pub(crate) fn push_front(&self, call: Call) {
        self.waiting().calls.push_front(call);
    }

    /// Takes the next call that is not abandoned. A suspect call is returned only if the worker is
    /// `idle`, and an external call only if `external` is set and no other call waits.
    pub(crate) fn pop(&self, idle: bool, external: bool) -> Option<Call> {
        let mut waiting = self.waiting();
        skip_abandoned(&mut waiting.calls);
        skip_abandoned(&mut waiting.external);
        if waiting.calls.is_empty() && external {
            return waiting.external.pop_front();
        }
        waiting.calls.pop_front_if(|call| idle || !call.suspect)
    }

    /// Returns whether a call other than an external one is waiting.
    pub(crate) fn has_own_calls(&self) -> bool {
        self.waiting().calls.iter().any(|call| !call.reply.is_closed())
    }

    /// Fails the waiting outside calls for which `refusal` gives an error.
    pub(crate) fn reject_external(&self, refusal: impl Fn(&Call) -> Option<WorkerError>) {
        let mut waiting = self.waiting();
        for call in std::mem::take(&mut waiting.external) {
            match refusal(&call) {
                Some(error) => drop(call.reply.send(Err(error))),
                None => waiting.external.push_back(call),
            }
        }
    }

    /// Wakes the supervisor task, so that it checks the queue again.
    pub(crate) fn wake(&self) {
        self.added.notify_one();
    }

    /// Waits until something may have been added since the last [`Self::pop`]. One waiter only.
    pub(crate) async fn added(&self) {
        self.added.notified().await;
    }

    /// Fails every waiting and every later call with [`WorkerError::Stopped`].
    pub(crate) fn close(&self) {
        let calls = {
            let mut waiting = self.waiting();
            waiting.closed = true;
            let external = std::mem::take(&mut waiting.external);
            std::mem::take(&mut waiting.calls).into_iter().chain(external)
        };
        for call in calls {
            // Sending fails only if the caller has stopped waiting.
            let _ = call.reply.send(Err(WorkerError::Stopped));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call() -> (Call, oneshot::Receiver<CallResult>) {
        let (reply, result) = oneshot::channel();
        let request = Request::Health {};
        let deadline = Instant::now();
        (Call::new(request, deadline, Class::Internal, reply), result)
    }

    #[tokio::test]
    async fn external_calls_come_last_and_only_if_allowed() {
        let queue = CallQueue::new(4);
        let calls = [true, false, true].map(|external| {
            let (call, result) = call();
            let class = if external { Class::External } else { Class::Internal };
            queue.push(Call { class, ..call }).expect("the queue has capacity");
            result
        });
        let next =
            |external: bool| queue.pop(true, external).map(|call| call.class == Class::External);
        assert_eq!([next(true), next(false), next(true)], [Some(false), None, Some(true)]);
        drop(calls);
        assert_eq!(next(true), None, "the last call was abandoned");
    }

    #[tokio::test]
    async fn a_full_queue_rejects_calls_until_one_is_abandoned() {
        let queue = CallQueue::new(2);
        let (first, first_result) = call();
        let (second, _second_result) = call();
        queue.push(first).expect("the first call fits");
        queue.push(second).expect("the second call fits");
        assert_eq!(queue.push(call().0), Err(WorkerError::Busy { queue_max: 2 }));
        drop(first_result);
        let (third, _third_result) = call();
        queue.push(third).expect("the abandoned call freed capacity");
        assert!(queue.pop(true, true).is_some());
        assert!(queue.pop(true, true).is_some());
        assert!(queue.pop(true, true).is_none());
    }

    #[tokio::test]
    async fn closing_fails_waiting_and_later_calls() {
        let queue = CallQueue::new(2);
        let (first, result) = call();
        queue.push(first).expect("the queue has capacity");
        queue.close();
        assert_eq!(result.await.expect("answered").expect_err("failed"), WorkerError::Stopped);
        assert_eq!(queue.push(call().0), Err(WorkerError::Stopped));
    }
}
