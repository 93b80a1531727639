//! Receives and checks one miner's answer.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use ganglion_openai::{Delta, Output, OutputError, Request, canonical};
use ganglion_types::{Digest, Hotkey, SubnetId};
use tokio::time::{Instant, timeout_at};

use super::Dispatcher;
use crate::budget::{Budget, Held};
use crate::receipt::{self, Signed};
use crate::routing::Lease;
use crate::wire::{End, Failure, Head, KEPT_ALIVE, Reply, SILENCE};
use crate::{Link, Subnet, lock};

/// Multiplier from the output limit to the message size limit, to allow for JSON escaping.
const MESSAGE_FACTOR: usize = 2;
const MESSAGE_BYTES_MIN: usize = 64 << 10;
/// Multiplier on the stall timeout while the model server sends keep-alives.
const KEPT_ALIVE_FACTOR: u32 = 3;

/// An open call whose request has been sent.
pub(super) struct Exchange {
    link: Box<dyn Link>,
    budget: Budget,
    limit: usize,
    deadline: Instant,
    /// How long the model may go without output.
    stall: Duration,
    /// Where to note the time of the miner's last heartbeat.
    pub(super) heard_at: Option<Arc<Mutex<Instant>>>,
}

impl Exchange {
    pub(super) async fn open(
        dispatcher: &Dispatcher,
        miner: Hotkey,
        (head, body): (Head, &[u8]),
        (limit, stall): (usize, Duration),
    ) -> Result<Self, Failure> {
        let now = Instant::now();
        let link = dispatcher.node.call(miner, &head.encode()).await?;
        // Wait slightly past the miner's deadline, so that its own error message can arrive.
        let deadline = now + Duration::from_millis(u64::from(head.deadline_ms) + 250);
        // Allow one extra second per 64 KiB, for slow links.
        let sending = SILENCE + Duration::from_secs((body.len() >> 16) as u64);
        let sent = timeout_at(deadline.min(now + sending), link.send(body)).await;
        sent.map_err(|_| Failure::Disconnected)?;
        Ok(Self {
            link,
            budget: dispatcher.budget.clone(),
            limit: MESSAGE_BYTES_MIN + limit * MESSAGE_FACTOR,
            deadline,
            stall,
            heard_at: None,
        })
    }

    /// Receives the next message other than a heartbeat. Keep-alives extend the stall timeout only if
    /// the answer `has_begun`, so they never delay failover from a miner that has not started.
    async fn receive(&self, has_begun: bool) -> Result<Reply, Failure> {
        let mut stalled_at = Instant::now() + self.stall;
        let latest = stalled_at + self.stall * (KEPT_ALIVE_FACTOR - 1);
        loop {
            let now = Instant::now();
            let until = stalled_at.min(self.deadline);
            let late = if until == self.deadline { Failure::Timeout } else { Failure::Stalled };
            let message = self.link.receive(self.limit, &self.budget);
            let message = match timeout_at(until, message).await {
                // `timeout_at` returns a message that is ready even after the deadline.
                Ok(message) if now < until => message?,
                _ => return Err(late),
            };
            if has_begun && message == KEPT_ALIVE {
                stalled_at = latest.min(Instant::now() + self.stall);
            }
            match Reply::parse(&message).ok_or(Failure::Protocol)? {
                Reply::Working => {
                    if let Some(heard_at) = &self.heard_at {
                        *lock(heard_at) = Instant::now();
                    }
                    tokio::task::yield_now().await;
                }
                Reply::Failure(failure) => return Err(failure),
                reply => return Ok(reply),
            }
        }
    }

    /// Receives a task's output and its receipt, without verifying the receipt.
    pub(super) async fn task_output(&self) -> Result<(Bytes, End), Failure> {
        let Reply::Output(output) = self.receive(false).await? else {
            return Err(Failure::Protocol);
        };
        let Reply::End(end) = self.receive(false).await? else { return Err(Failure::Protocol) };
        Ok((output, end))
    }
}

/// A miner's answer, complete or still arriving. Dropping it cancels the call.
pub struct Answer {
    /// The output so far. Its choices have finish reasons only once the receipt has been verified.
    pub output: Output,
    /// The verified receipt, once the answer is complete.
    pub signed: Option<Signed>,
    /// When the first output arrived.
    pub(crate) first_output: Option<Instant>,
    /// Deltas that [`Self::next`] has not returned yet.
    pub(super) unread: Vec<Delta>,
    pub(super) lease: Option<Lease>,
    exchange: Exchange,
    held: Held,
    subnet: SubnetId,
    caller: Hotkey,
    nonce: u64,
    request: Digest,
}

impl std::fmt::Debug for Answer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Answer").field("signed", &self.signed).finish_non_exhaustive()
    }
}

impl Answer {
    pub(super) fn new(
        exchange: Exchange,
        subnet: &Subnet,
        (request, nonce): (&Request, u64),
        held: Held,
    ) -> Self {
        Self {
            output: Output::new(request, subnet.output_limit),
            signed: None,
            first_output: None,
            unread: Vec::new(),
            lease: None,
            exchange,
            held,
            subnet: subnet.id,
            caller: subnet.me,
            nonce,
            request: receipt::digest(&subnet.me, nonce, request.route, &request.canonical),
        }
    }

    /// Returns the next deltas, or an empty list once the answer is complete and its receipt
    /// verified.
    ///
    /// # Errors
    /// Fails if the miner fails, stalls, or sends invalid output or an invalid receipt.
    pub async fn next(&mut self) -> Result<Vec<Delta>, Failure> {
        let Some(mut lease) = self.lease.take() else {
            return Ok(std::mem::take(&mut self.unread));
        };
        while self.unread.is_empty() && self.signed.is_none() {
            let read = self.read(&lease).await;
            self.unread =
                read.inspect_err(|failure| lease.failed_mid_stream(*failure, &self.output))?;
        }
        if self.signed.is_some() {
            lease.completed(&self.output);
        }
        self.lease = self.signed.is_none().then_some(lease);
        Ok(std::mem::take(&mut self.unread))
    }

    /// Receives one message, adds it to the output, and returns its deltas.
    pub(super) async fn read(&mut self, lease: &Lease) -> Result<Vec<Delta>, Failure> {
        let broken = |error| {
            if error == OutputError::TooLarge { Failure::TooLarge } else { Failure::Protocol }
        };
        let mut deltas = Vec::new();
        let reply = self.exchange.receive(self.first_output.is_some()).await?;
        match reply {
            Reply::Deltas(new) if !new.is_empty() => {
                new.iter().try_for_each(|delta| self.output.add(delta)).map_err(broken)?;
                deltas = new;
            }
            Reply::Vectors(vectors) => self.output.set_vectors(vectors).map_err(broken)?,
            Reply::End(end) => {
                self.output.end(&end.finish).map_err(broken)?;
                self.output.usage = end.usage;
                self.output.set_usage_details(end.details);
                self.signed = Some(self.verify(lease, &end.receipt)?);
            }
            _ => return Err(Failure::Protocol),
        }

        if self.first_output.is_none() {
            lease.answered();
            self.first_output = Some(Instant::now());
        }
        if self.held.grow_to(self.output.bytes()) { Ok(deltas) } else { Err(Failure::Overloaded) }
    }

    fn verify(&self, lease: &Lease, receipt: &str) -> Result<Signed, Failure> {
        let output = canonical::output(&self.output);
        let expected = receipt::statement(lease.miner.hotkey, self.request, &output, 0);
        receipt::check(receipt, &self.subnet, &expected).map_err(|_| Failure::Receipt)?;
        Ok(Signed {
            uid: lease.miner.uid,
            hotkey: lease.miner.hotkey.to_string(),
            caller: self.caller.to_string(),
            nonce: self.nonce.to_string(),
            subnet: self.subnet.to_hex(),
            receipt: receipt.to_owned(),
        })
    }
}

#[cfg(test)]
mod tests {
    use futures::future::BoxFuture;

    use super::*;
    use crate::wire::HEARTBEAT;

    /// A miner that repeats one message.
    struct Repeats(Bytes);

    impl Link for Repeats {
        fn send<'a>(&'a self, _: &'a [u8]) -> BoxFuture<'a, ()> {
            Box::pin(async {})
        }

        fn receive<'a>(&'a self, _: usize, _: &'a Budget) -> BoxFuture<'a, Result<Bytes, Failure>> {
            Box::pin(async {
                tokio::time::sleep(HEARTBEAT).await;
                Ok(self.0.clone())
            })
        }
    }

    fn exchange(message: &[u8]) -> Exchange {
        Exchange {
            link: Box::new(Repeats(Bytes::copy_from_slice(message))),
            budget: Budget::default(),
            limit: MESSAGE_BYTES_MIN,
            deadline: Instant::now() + Duration::from_secs(600),
            stall: Duration::from_secs(61),
            heard_at: None,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_time_of_the_last_heartbeat_is_noted() {
        let heard_at = Arc::new(Mutex::new(Instant::now()));
        let exchange = Exchange { heard_at: Some(Arc::clone(&heard_at)), ..exchange(b"W") };
        assert_eq!(exchange.receive(false).await, Err(Failure::Stalled));
        assert!(lock(&heard_at).elapsed() < HEARTBEAT);
    }

    #[tokio::test(start_paused = true)]
    async fn keep_alives_extend_only_a_pause_in_an_answer_and_not_for_ever() {
        for (message, has_begun, seconds) in
            [(KEPT_ALIVE, true, 183), (KEPT_ALIVE, false, 61), (b"W", true, 61)]
        {
            let began = Instant::now();
            assert_eq!(exchange(message).receive(has_begun).await, Err(Failure::Stalled));
            assert_eq!(began.elapsed().as_secs(), seconds);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn usage_details_are_optional_in_the_last_message() {
        let mut end = End::default();
        let plain = Reply::End(end.clone());
        assert!(!String::from_utf8_lossy(&plain.encode()).contains("details"));
        assert_eq!(exchange(&plain.encode()).receive(true).await, Ok(plain));
        end.details.cached_tokens = 4;
        let detailed = Reply::End(end);
        assert_eq!(exchange(&detailed.encode()).receive(true).await, Ok(detailed));
        assert_eq!(Reply::parse(&KEPT_ALIVE.into()), Some(Reply::Working));
    }
}
