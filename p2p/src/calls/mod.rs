//! Calls: long-lived, flow-controlled exchanges of messages, for user traffic.
//!
//! All calls from one node to another share one libp2p stream, the *channel*. However many there
//! are, they take one of the connection's streams and one receive window, so they cannot crowd out
//! gossip or requests. They bypass the service task.
//!
//! A stream per call would not scale: Yamux ends a connection at 128 streams and buffers 256 KiB
//! for each, and `libp2p-stream` drops inbound streams under load. HTTP/2's control frames would
//! hit the limit on small frames. So this module has its own framing and flow control.

mod behaviour;
mod channel;
mod frame;

use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use bytes::BytesMut;
use futures::{AsyncReadExt as _, AsyncWriteExt as _};
use ganglion_types::Hotkey;
use libp2p::Stream;
use tokio::sync::{mpsc, oneshot};

pub(crate) use self::behaviour::{Behaviour, StreamReply};
use self::channel::Channel;
pub use self::channel::{CALL_WINDOW, CHANNEL_CALLS_MAX, Call};
pub use self::frame::CALL_HEAD_BYTES;
use crate::handle::{Command, Handle};
use crate::lock::lock;

/// Channels that one peer may have open to this node.
pub const CHANNELS_PEER_MAX: usize = 8;
/// Capacity of the queue of incoming calls. While it is full, a channel with a new call is not
/// read.
pub const INCOMING_CALLS_MAX: usize = 256;
/// Timeout for connecting and opening a channel.
const OPEN_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a relayed channel is used for new calls. It is then replaced, since a direct connection
/// may exist by then.
const RELAYED_TIME: Duration = Duration::from_secs(60);
/// How long a failure to open a channel is remembered.
const UNREACHABLE_TIME: Duration = Duration::from_millis(250);
const UNSUPPORTED_TIME: Duration = Duration::from_secs(5);
const READ_BYTES: usize = 16 << 10;

/// Why a call could not be made or continued.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// There is no connection, and none could be made.
    #[error("the peer cannot be reached")]
    Unreachable,
    /// The peer runs a release without calls, or does not accept them.
    #[error("the peer does not support calls")]
    Unsupported,
    /// The channel has reached its limit of open calls.
    #[error("too many calls to this peer")]
    Busy,
    /// A head or message is over its limit.
    #[error("a message is too large")]
    TooLarge,
    /// The other end has ended the call, or the connection is lost.
    #[error("the call was closed")]
    Closed,
}

/// A call that a peer, or this node itself, has opened.
#[derive(Debug)]
pub struct IncomingCall {
    /// The authenticated caller.
    pub from: Hotkey,
    /// The data that the caller opened the call with, at most [`CALL_HEAD_BYTES`].
    pub head: Vec<u8>,
    /// The call.
    pub call: Call,
}

/// The cached result of opening a channel, and its expiry time if it has one.
type CachedChannel = (Result<Arc<Channel>, CallError>, Option<Instant>);

/// A channel with an open stream, and whether this node accepts calls on it.
type OpenChannel = (Arc<Channel>, bool);

/// The channels of a node.
#[derive(Debug, Default)]
pub(crate) struct Channels {
    incoming: OnceLock<mpsc::Sender<IncomingCall>>,
    live: Mutex<HashMap<Hotkey, Vec<OpenChannel>>>,
    /// The channel for new calls to each peer. The inner lock is held while a channel opens, so
    /// that concurrent callers share it.
    cache: Mutex<HashMap<Hotkey, Arc<tokio::sync::Mutex<Option<CachedChannel>>>>>,
}

fn is_usable((channel, until): &CachedChannel) -> bool {
    until.is_none_or(|until| Instant::now() < until)
        && !channel.as_ref().is_ok_and(|channel| channel.is_closed())
}

impl Channels {
    fn is_serving(&self) -> bool {
        self.incoming.get().is_some_and(|sender| !sender.is_closed())
    }

    /// Returns whether a channel to or from `peer` is open, on which a call may start at any time.
    pub(crate) fn has_channel(&self, peer: &Hotkey) -> bool {
        lock(&self.live).get(peer).is_some_and(|channels| !channels.is_empty())
    }

    /// Returns whether a call to or from `peer` is open.
    pub(crate) fn has_calls(&self, peer: &Hotkey) -> bool {
        lock(&self.live)
            .get(peer)
            .is_some_and(|channels| channels.iter().any(|(channel, _)| channel.has_calls()))
    }

    fn serve(self: &Arc<Self>, from: Hotkey, stream: Stream) {
        let served = lock(&self.live)
            .get(&from)
            .map_or(0, |channels| channels.iter().filter(|(_, serves)| *serves).count());
        if served < CHANNELS_PEER_MAX {
            self.attach(from, stream, true);
        }
    }

    /// Runs a channel on a stream until either of them ends.
    fn attach(self: &Arc<Self>, peer: Hotkey, stream: Stream, serves: bool) -> Arc<Channel> {
        let channel = Arc::new(Channel::default());
        lock(&self.live).entry(peer).or_default().push((Arc::clone(&channel), serves));

        let channels = Arc::clone(self);
        let task_channel = Arc::clone(&channel);
        tokio::spawn(async move {
            let (mut reader, mut writer) = stream.split();
            let writing = async {
                loop {
                    writer.write_all(&task_channel.output().await?).await.ok()?;
                    writer.flush().await.ok()?;
                }
            };
            let reading = async {
                let mut input = BytesMut::new();
                let mut buffer = vec![0; READ_BYTES];
                loop {
                    let read = reader.read(&mut buffer).await.ok().filter(|read| *read > 0)?;
                    input.extend_from_slice(&buffer[..read]);
                    channels.deliver(peer, &task_channel, &mut input, serves).await?;
                }
            };
            let _: Option<()> = tokio::select! { end = writing => end, end = reading => end };

            task_channel.close();
            let mut live = lock(&channels.live);
            live.entry(peer).or_default().retain(|(other, _)| !Arc::ptr_eq(other, &task_channel));
            live.retain(|_, open| !open.is_empty());
        });
        channel
    }

    /// Feeds received bytes to a channel and queues its new calls. Returns `None` if the channel
    /// must close.
    async fn deliver(
        &self,
        from: Hotkey,
        channel: &Arc<Channel>,
        input: &mut BytesMut,
        serves: bool,
    ) -> Option<()> {
        while let Some((head, call)) = channel.receive(input, serves).ok()? {
            self.incoming.get()?.send(IncomingCall { from, head, call }).await.ok()?;
        }
        Some(())
    }

    /// Opens a channel from this node to itself.
    fn loopback(self: &Arc<Self>, me: Hotkey) -> Result<Arc<Channel>, CallError> {
        let incoming = self.incoming.get().ok_or(CallError::Unsupported)?.clone();
        let caller = Arc::new(Channel::default());
        let server = Arc::new(Channel::default());
        let channels = Arc::clone(self);
        let task_channel = Arc::clone(&caller);
        tokio::spawn(async move {
            let forward = async |from: &Arc<Channel>, to: &Arc<Channel>, serves| loop {
                let mut input = BytesMut::from(&from.output().await?[..]);
                channels.deliver(me, to, &mut input, serves).await?;
            };
            let _: Option<()> = tokio::select! {
                end = forward(&task_channel, &server, true) => end,
                end = forward(&server, &task_channel, false) => end,
                () = incoming.closed() => None,
            };
            task_channel.close();
            server.close();
        });
        Ok(caller)
    }

    fn cache_entry(&self, peer: Hotkey) -> Arc<tokio::sync::Mutex<Option<CachedChannel>>> {
        let mut cache = lock(&self.cache);
        if !cache.contains_key(&peer) {
            let is_open =
                |entry: &CachedChannel| entry.0.as_ref().is_ok_and(|channel| !channel.is_closed());
            cache.retain(|_, entry| {
                Arc::strong_count(entry) > 1
                    || entry.try_lock().is_ok_and(|entry| entry.as_ref().is_some_and(is_open))
            });
        }
        Arc::clone(cache.entry(peer).or_default())
    }
}

impl Handle {
    /// Starts accepting calls. Returns `None` if this method was called before.
    #[must_use]
    pub fn accept_calls(&self) -> Option<mpsc::Receiver<IncomingCall>> {
        let (sender, receiver) = mpsc::channel(INCOMING_CALLS_MAX);
        self.shared.channels.incoming.set(sender).ok().map(|()| receiver)
    }

    /// Opens a call to `peer`, which may be this node. Dials the peer if necessary.
    ///
    /// # Errors
    /// Any [`CallError`].
    pub async fn call(&self, peer: Hotkey, head: &[u8]) -> Result<Call, CallError> {
        if head.len() > CALL_HEAD_BYTES {
            return Err(CallError::TooLarge);
        }
        let entry = self.shared.channels.cache_entry(peer);
        let mut entry = entry.lock().await;
        let (channel, _) = match entry.take() {
            Some(cached) if is_usable(&cached) => entry.insert(cached),
            stale => {
                if let Some((Ok(channel), _)) = stale {
                    channel.retire();
                }
                entry.insert(self.connect(peer).await)
            }
        };
        channel.as_ref().map_err(|error| *error)?.open(head)
    }

    async fn connect(&self, peer: Hotkey) -> CachedChannel {
        let channels = &self.shared.channels;
        let after = |time| Some(Instant::now() + time);
        if peer == self.shared.hotkey {
            let channel = channels.loopback(peer);
            let until = if channel.is_err() { after(UNREACHABLE_TIME) } else { None };
            return (channel, until);
        }
        let opening = async {
            let (reply, opened) = oneshot::channel();
            self.shared.commands.send(Command::OpenChannel { peer, reply }).await.ok()?;
            opened.await.ok()
        };
        match tokio::time::timeout(OPEN_TIMEOUT, opening).await.ok().flatten() {
            Some(Ok((stream, relayed))) => {
                let channel = channels.attach(peer, stream, false);
                let until = if relayed { after(RELAYED_TIME) } else { None };
                (Ok(channel), until)
            }
            Some(Err(error)) => (Err(error), after(UNSUPPORTED_TIME)),
            None => (Err(CallError::Unreachable), after(UNREACHABLE_TIME)),
        }
    }
}

#[cfg(feature = "fuzzing")]
pub(crate) fn fuzz(bytes: &[u8]) -> usize {
    use futures::FutureExt as _;
    let channel = Arc::new(Channel::default());
    let mut input = BytesMut::from(bytes);
    let calls: Vec<_> = std::iter::from_fn(|| channel.receive(&mut input, true).ok()?).collect();
    let messages = |(_, call): &(_, Call)| {
        std::iter::from_fn(|| call.receive(1 << 20).now_or_never()?.ok())
            .map(|message| message.len())
            .sum::<usize>()
    };
    calls.iter().map(messages).sum()
}
