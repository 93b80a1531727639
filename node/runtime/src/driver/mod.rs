//! The single thread that owns the participant.
//!
//! ```text
//!  network events ─┐
//!  worker replies ─┼─► mailbox (8,192) ─► Runner ─► NodeHost ─► store, network, worker, view
//!  HTTP, CLI ──────┘                        ▲ timers
//! ```
//! Disk writes happen on this thread, so state is durable before any message that depends on it is
//! sent. All other host operations hand work off and never block.

pub mod bridge;
pub mod clock;
pub(crate) mod fair_queue;
pub mod host;
mod inbox;
pub mod lag;
pub(crate) mod receipts;
pub(crate) mod signatures;
pub mod submit;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, TrySendError, sync_channel};
use std::time::Instant;

use ganglion_p2p as p2p;
use ganglion_subnet::runner::{Runner, Stopped, TimedHost as _};
use ganglion_subnet::{Channel, Input, Now, Participant};
use ganglion_types::{Hotkey, ItemId, proto};
use tokio::sync::oneshot;

use self::clock::Clock;
use self::host::NodeHost;
use self::inbox::{Inbox, Next};
use self::signatures::CheckedEpochs;
use crate::history::returning::PendingJump;
use crate::status::view::View;

/// Capacity of the driver's mailbox. With 64 peers that each send 500 messages per second, it fills
/// in a quarter of a second.
const MAILBOX: usize = 8_192;

/// A cheaply cloneable handle for sending messages to the driver thread.
#[derive(Clone, Debug)]
pub struct Driver {
    mailbox: SyncSender<Arrived>,
    pub(crate) checked: Arc<CheckedEpochs>,
    pub(crate) pending_jump: PendingJump,
    /// Whether the participant waits to be told which cuts to store.
    pub(crate) awaits_guidance: Arc<AtomicBool>,
}

/// A message in the driver's mailbox.
#[derive(Debug)]
pub struct Arrived {
    /// When it was put there.
    pub at: Instant,
    /// The message.
    pub message: DriverMessage,
}

impl From<DriverMessage> for Arrived {
    fn from(message: DriverMessage) -> Self {
        Self { at: Instant::now(), message }
    }
}

/// A message to the driver thread.
#[derive(Debug)]
pub enum DriverMessage {
    /// An input that is passed to the participant unchanged.
    Input(Input),
    /// A gossip message that awaits validation.
    Gossip {
        /// The peer that forwarded it.
        from: Hotkey,
        /// The token with which the validation verdict is reported to the network.
        token: p2p::MessageToken,
        /// The topic on which the message arrived.
        channel: Channel,
        /// The wire bytes.
        bytes: Vec<u8>,
    },
    /// An incoming request from a peer.
    Request {
        /// The requesting peer.
        from: Hotkey,
        /// The token with which the response is sent.
        token: p2p::ResponseToken,
        /// The decoded request.
        request: proto::Request,
    },
    /// The outcome of a request that this node sent.
    Response {
        /// The network's id for the request.
        id: p2p::RequestId,
        /// The peer to which the request was sent.
        from: Hotkey,
        /// The response; `None` if the request failed through the peer's fault.
        response: Option<proto::Response>,
    },
    /// An operation submitted by a local user.
    Submit {
        /// Wire bytes of the item.
        bytes: Vec<u8>,
        /// Receives the item's id, or the reason for its rejection.
        reply: oneshot::Sender<Result<ItemId, String>>,
    },
    /// Stops the driver loop.
    Stop,
}

/// The reason why a submitted operation was not accepted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SubmitError {
    /// The operation was rejected for the given reason.
    #[error("{0}")]
    Refused(String),
    /// The node is overloaded or stopping.
    #[error("the node is busy or stopping; try again")]
    Busy,
}

impl Driver {
    /// Creates the driver's mailbox, and returns its sending handle and its receiver.
    #[must_use]
    pub fn channel() -> (Self, Receiver<Arrived>) {
        let (mailbox, receiver) = sync_channel(MAILBOX);
        let driver = Self {
            mailbox,
            checked: Arc::default(),
            pending_jump: PendingJump::default(),
            awaits_guidance: Arc::default(),
        };
        (driver, receiver)
    }

    /// Sends an input to the driver. If the mailbox is full, the input is dropped and counted in a
    /// metric.
    pub fn input(&self, input: Input) {
        self.send(DriverMessage::Input(input));
    }

    /// Sends a message to the driver without blocking. Returns `false` if the driver has stopped or
    /// the mailbox is full. In the latter case the message is counted as lost in a metric.
    pub fn send(&self, message: DriverMessage) -> bool {
        match self.mailbox.try_send(message.into()) {
            Ok(()) => true,
            Err(TrySendError::Full(_)) => {
                metrics::counter!("ganglion_driver_mail_lost_total").increment(1);
                false
            }
            Err(TrySendError::Disconnected(_)) => false,
        }
    }

    /// Tries to send a message without blocking, and returns whether it was queued. A failure is
    /// not counted as a lost message, because the caller is expected to retry.
    pub fn offer(&self, message: DriverMessage) -> bool {
        self.mailbox.try_send(message.into()).is_ok()
    }

    /// Sends a message to the driver, blocking the thread while the mailbox is full.
    pub(crate) fn send_blocking(&self, message: DriverMessage) {
        // An error means that the driver has stopped.
        let _ = self.mailbox.send(message.into());
    }

    /// Submits an operation and waits for the result of its admission checks.
    ///
    /// # Errors
    /// Returns a [`SubmitError`] if the operation is rejected, or if the driver is overloaded or
    /// stopping.
    pub async fn submit(&self, bytes: Vec<u8>) -> Result<ItemId, SubmitError> {
        let (reply, result) = oneshot::channel();
        if !self.send(DriverMessage::Submit { bytes, reply }) {
            return Err(SubmitError::Busy);
        }
        result.await.map_err(|_| SubmitError::Busy)?.map_err(SubmitError::Refused)
    }

    /// Waits until the driver has processed the inputs now in its mailbox, by submitting an empty
    /// operation and awaiting its rejection. Returns at once if the mailbox is full.
    pub(crate) async fn flush(&self) {
        let _refused = self.submit(Vec::new()).await;
    }

    /// Asks the driver to stop after it has processed the inputs already in its mailbox.
    pub fn stop(&self) {
        // A full mailbox is drained within milliseconds; blocking here is bounded by that.
        self.send_blocking(DriverMessage::Stop);
    }
}

/// Runs the participant until it receives a stop message, a write fails, or it raises a
/// [`ganglion_subnet::Halt`]. Returns the host together with the outcome. Meanwhile, `is_waiting`
/// shows whether the participant waits for guidance.
pub fn run(
    participant: Participant,
    host: NodeHost,
    mailbox: &Receiver<Arrived>,
    clock: Clock,
    is_waiting: &AtomicBool,
) -> (NodeHost, Result<(), Stopped<ganglion_storage::StoreError>>) {
    let view = host.view().clone();
    let mut runner = Runner::new(participant, host);
    let result = std::thread::scope(|scope| {
        let (running, ended) = sync_channel::<()>(0);
        scope.spawn(move || watch_for_pauses(&view, clock, &ended));
        let result = run_loop(&mut runner, Inbox::new(mailbox), clock, is_waiting);
        drop(running);
        result.and_then(|()| runner.host_mut().finish_writes().map_err(Stopped::Store))
    });
    (runner.into_host(), result)
}

/// Has a thread of its own, because the driver and the network also wait for peers' messages.
fn watch_for_pauses(view: &View, clock: Clock, ended: &Receiver<()>) {
    let tick = || view.lag().tick(view, clock.now().mono);
    while ended.recv_timeout(tick()) == Err(std::sync::mpsc::RecvTimeoutError::Timeout) {}
    view.lag().stop();
}

fn run_loop(
    runner: &mut Runner<NodeHost>,
    mut inbox: Inbox<'_>,
    clock: Clock,
    is_waiting: &AtomicBool,
) -> Result<(), Stopped<ganglion_storage::StoreError>> {
    runner.host().view().turn();
    runner.handle_arrived(clock.now().mono, Input::Started)?;

    loop {
        runner.host().view().turn();
        update_routes(runner);
        while let Some(input) = runner.host_mut().take_pending() {
            runner.handle_arrived(clock.now().mono, input)?;
            update_routes(runner);
        }
        is_waiting.store(runner.participant().awaits_guidance(), Ordering::Relaxed);

        let timer = runner.next_timer();
        match inbox.next(timer.map(|due| clock.instant(due)), || runner.host().view().state()) {
            Next::Closed => return Ok(()),
            Next::Message(_, next) if matches!(next.message, DriverMessage::Stop) => return Ok(()),
            Next::Message(lane, next) => {
                let began = Instant::now();
                let arrived = next.at.saturating_duration_since(clock.instant(0)).as_millis();
                if let Some(input) = runner.host_mut().translate(next.message) {
                    runner.host_mut().monitor_input(clock.now(), &input);
                    runner.handle_arrived(u64::try_from(arrived).unwrap_or(u64::MAX), input)?;
                }
                if let Some(lane) = lane {
                    inbox.charge(lane, began.elapsed());
                }
            }
            Next::Timer => runner.fire_until(timer.unwrap_or(0))?,
            Next::Idle => {}
        }

        let now = clock.now();
        let deadline = runner.participant().deadline();
        runner.host_mut().look_around(now, deadline);
        if runner.host().wants_progress(now) {
            monitor(runner, now);
        }
    }
}

fn update_routes(runner: &mut Runner<NodeHost>) {
    let participant = runner.participant();
    let needs = p2p::Needs {
        is_lean: participant.is_lean(),
        lacks_votes: participant.lacks_votes(),
        is_searching: participant.awaits_guidance(),
    };
    runner.host_mut().update_routes(needs);
}

fn monitor(runner: &mut Runner<NodeHost>, now: Now) {
    let deadline = runner.participant().deadline();
    let progress = runner.participant().closing_progress();
    runner.host_mut().monitor_progress(now, deadline, &progress);
}
