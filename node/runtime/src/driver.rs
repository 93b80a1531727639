//! The single thread that owns the participant.
//!
//! ```text
//!  network events ─┐
//!  worker replies ─┼─► mailbox (8,192) ─► Runner ─► NodeHost ─► store, network, worker, view
//!  HTTP, CLI ──────┘                        ▲ timers
//! ```
//! Disk writes happen on this thread, so state is durable before any message that depends on it is
//! sent. All other host operations hand work off and never block.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, TrySendError, sync_channel};
use std::time::Duration;

use ganglion_p2p as p2p;
use ganglion_subnet::runner::{Runner, Stopped};
use ganglion_subnet::{Channel, Input, Participant};
use ganglion_types::{Hotkey, ItemId, proto};
use tokio::sync::oneshot;

use crate::host::NodeHost;
use crate::signatures::CheckedEpochs;

pub use ganglion_services::clock::Clock;

/// Inputs that wait. At 64 peers and 500 messages a second each this is a quarter of a second.
const MAILBOX: usize = 8_192;
/// The loop looks around at least this often.
const IDLE: Duration = Duration::from_secs(1);

/// A cheap way to tell the driver something.
#[derive(Clone, Debug)]
pub struct Driver {
    mailbox: SyncSender<DriverMessage>,
    pub(crate) checked: Arc<CheckedEpochs>,
}

/// What the driver is told.
#[derive(Debug)]
pub enum DriverMessage {
    /// An event that needs no translation.
    Input(Input),
    /// Gossip, with the network's name for it.
    Gossip {
        /// The peer that forwarded it.
        from: Hotkey,
        /// For the verdict.
        token: p2p::MessageToken,
        /// Its topic.
        channel: Channel,
        /// The wire bytes.
        bytes: Vec<u8>,
    },
    /// A request, with the network's name for it.
    Request {
        /// The peer.
        from: Hotkey,
        /// For the answer.
        token: p2p::ResponseToken,
        /// What it asks.
        request: proto::Request,
    },
    /// The end of a request of ours.
    Response {
        /// The request.
        id: p2p::RequestId,
        /// The peer asked.
        from: Hotkey,
        /// The answer.
        response: Option<proto::Response>,
    },
    /// An operation of this node's user.
    Submit {
        /// Wire bytes of the item.
        bytes: Vec<u8>,
        /// What became of it.
        reply: oneshot::Sender<Result<ItemId, String>>,
    },
    /// End the loop.
    Stop,
}

/// Former name of [`DriverMessage`].
#[deprecated(note = "renamed to `DriverMessage`")]
pub use DriverMessage as Mail;

/// Why an operation was not taken.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SubmitError {
    /// A rule says no.
    #[error("{0}")]
    Refused(String),
    /// The node is overloaded or stopping.
    #[error("the node is busy or stopping; try again")]
    Busy,
}

impl Driver {
    /// A mailbox and its reading end.
    #[must_use]
    pub fn channel() -> (Self, Receiver<DriverMessage>) {
        let (mailbox, mail) = sync_channel(MAILBOX);
        (Self { mailbox, checked: Arc::default() }, mail)
    }

    /// Tells the driver of an event. Lost, and counted, if the mailbox is full.
    pub fn input(&self, input: Input) {
        self.send(DriverMessage::Input(input));
    }

    /// Tells the driver something. False if it was lost, and counted, because the mailbox is full.
    pub fn send(&self, mail: DriverMessage) -> bool {
        match self.mailbox.try_send(mail) {
            Ok(()) => true,
            Err(TrySendError::Full(_)) => {
                metrics::counter!("ganglion_driver_mail_lost_total").increment(1);
                false
            }
            Err(TrySendError::Disconnected(_)) => false,
        }
    }

    /// Former name of [`Self::send`].
    #[deprecated(note = "renamed to `send`")]
    pub fn mail(&self, mail: DriverMessage) -> bool {
        self.send(mail)
    }

    /// The same with what is offered again if there is no room: then nothing is lost.
    pub fn offer(&self, mail: DriverMessage) -> bool {
        self.mailbox.try_send(mail).is_ok()
    }

    /// The same for a thread that may wait until there is room.
    pub(crate) fn send_blocking(&self, mail: DriverMessage) {
        // An error means that the driver has ended.
        let _ = self.mailbox.send(mail);
    }

    /// Submits an operation and waits for what the arrival checks say.
    ///
    /// # Errors
    /// See [`SubmitError`].
    pub async fn submit(&self, bytes: Vec<u8>) -> Result<ItemId, SubmitError> {
        let (reply, result) = oneshot::channel();
        if !self.send(DriverMessage::Submit { bytes, reply }) {
            return Err(SubmitError::Busy);
        }
        result.await.map_err(|_| SubmitError::Busy)?.map_err(SubmitError::Refused)
    }

    /// Waits until the driver has handled what is in the mailbox: it refuses an empty operation only then.
    pub(crate) async fn flush(&self) {
        let _refused = self.submit(Vec::new()).await;
    }

    /// Ends the loop; what is in the mailbox before it is still done.
    pub fn stop(&self) {
        // A full mailbox is drained within milliseconds; blocking here is bounded by that.
        let _ = self.mailbox.send(DriverMessage::Stop);
    }
}

/// Runs the participant until it is told to stop or must not go on: a failed write, or a
/// [`ganglion_subnet::Halt`]. Gives its world back.
pub fn run(
    participant: Participant,
    host: NodeHost,
    mail: &Receiver<DriverMessage>,
    clock: Clock,
) -> (NodeHost, Result<(), Stopped<ganglion_storage::StoreError>>) {
    let mut runner = Runner::new(participant, host);
    let result = turn(&mut runner, mail, clock);
    (runner.into_host(), result)
}

fn turn(
    runner: &mut Runner<NodeHost>,
    mail: &Receiver<DriverMessage>,
    clock: Clock,
) -> Result<(), Stopped<ganglion_storage::StoreError>> {
    runner.host().view().turn();
    runner.handle(clock.now(), Input::Started)?;
    loop {
        runner.host().view().turn();
        while let Some(input) = runner.host_mut().take_pending() {
            runner.handle(clock.now(), input)?;
        }
        let now = clock.now();
        let wait = runner
            .next_timer()
            .map_or(IDLE, |at| Duration::from_millis(at.saturating_sub(now.mono)).min(IDLE));
        match mail.recv_timeout(wait) {
            Ok(DriverMessage::Stop) | Err(RecvTimeoutError::Disconnected) => return Ok(()),
            Ok(mail) => {
                let input = runner.host_mut().translate(mail);
                if let Some(input) = input {
                    runner.host_mut().monitor_input(clock.now(), &input);
                    runner.handle(clock.now(), input)?;
                }
            }
            Err(RecvTimeoutError::Timeout) => {}
        }
        runner.fire(clock.now())?;
        let now = clock.now();
        let deadline = runner.participant().deadline();
        runner.host_mut().look_around(now, deadline);
        if runner.host().wants_progress(now) {
            let progress = runner.participant().closing_progress();
            runner.host_mut().monitor_progress(now, deadline, &progress);
        }
    }
}
