//! Yamux with a limit on the memory that one connection can use.
//!
//! libp2p's own wrapper cannot set a limit: it lets the windows of a connection grow to 1 GiB. A
//! window bounds a stream's unread bytes, not the memory they occupy.
//!
//! A connection buffers at most 36 MiB of received, unread data: 256 KiB on each of 128 streams,
//! plus 4 MiB by which the windows may grow on high-latency paths. Over QUIC the total is 8 MiB.
//! Frames smaller than 64 bytes cost more memory than they carry, so they are read with a burst of
//! 16,384 and a rate of 2,048 per second. The rest of the connection waits behind them.

use std::collections::VecDeque;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use futures::future::{Ready, ready};
use futures::{AsyncRead, AsyncWrite, ready};
use libp2p::core::StreamMuxer;
use libp2p::core::muxing::StreamMuxerEvent;
use libp2p::core::upgrade::{InboundConnectionUpgrade, OutboundConnectionUpgrade, UpgradeInfo};
use tokio::time::{Sleep, sleep};
use yamux::{Connection, ConnectionError, DEFAULT_CREDIT, Mode};

use crate::batched::Batched;
use crate::bucket::Bucket;

/// Maximum number of streams per connection: 2 for gossip, 32 for Kademlia, 32 for requests in each
/// direction, and the rest for identify, ping and closing streams.
const STREAMS_MAX: usize = 128;
/// Total bytes by which a connection's receive windows may grow beyond their initial 256 KiB each.
/// At a round-trip time of 200 ms, the largest response takes 10 s without growth and 1 s with it.
const WINDOW_GROWTH_MAX: usize = 4 << 20;
/// Maximum number of received but unread bytes per connection.
pub const UNREAD_STREAMS_MAX: usize = STREAMS_MAX * DEFAULT_CREDIT as usize + WINDOW_GROWTH_MAX;
/// Frames below this size are rate-limited, because Yamux buffers each frame separately with about
/// 40 bytes of overhead.
const SMALL_FRAME_BYTES: usize = 64;
/// Burst limit for frames under 64 bytes on one connection.
pub const SMALL_FRAMES_BURST: f64 = 16_384.0;
/// Sustained limit for frames under 64 bytes on one connection. A peer at its request and gossip
/// limits sends half as many.
pub const SMALL_FRAMES_PER_SECOND: f64 = 2048.0;
/// How long reading pauses when a connection exceeds its rate of small frames.
const PAUSE: Duration = Duration::from_millis(100);

/// Upgrades an encrypted connection to a multiplexed one.
#[derive(Clone, Debug)]
pub(crate) struct Upgrade;

impl UpgradeInfo for Upgrade {
    type Info = &'static str;
    type InfoIter = [Self::Info; 1];

    fn protocol_info(&self) -> Self::InfoIter {
        ["/yamux/1.0.0"]
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> InboundConnectionUpgrade<S> for Upgrade {
    type Output = Muxer<S>;
    type Error = io::Error;
    type Future = Ready<io::Result<Muxer<S>>>;

    fn upgrade_inbound(self, stream: S, _: Self::Info) -> Self::Future {
        ready(Ok(Muxer::new(stream, Mode::Server)))
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> OutboundConnectionUpgrade<S> for Upgrade {
    type Output = Muxer<S>;
    type Error = io::Error;
    type Future = Ready<io::Result<Muxer<S>>>;

    fn upgrade_outbound(self, stream: S, _: Self::Info) -> Self::Future {
        ready(Ok(Muxer::new(stream, Mode::Client)))
    }
}

/// A Yamux connection.
pub(crate) struct Muxer<S> {
    connection: Connection<Batched<Paced<S>>>,
    /// Inbound streams that the swarm has not accepted yet. They count toward `STREAMS_MAX`.
    opened: VecDeque<yamux::Stream>,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Muxer<S> {
    fn new(stream: S, mode: Mode) -> Self {
        let mut config = yamux::Config::default();
        config
            .set_max_num_streams(STREAMS_MAX)
            .set_max_connection_receive_window(Some(UNREAD_STREAMS_MAX));
        let stream = Batched::new(Paced::new(stream, Instant::now()));
        Self { connection: Connection::new(stream, config, mode), opened: VecDeque::new() }
    }

    fn poll_opened(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<yamux::Stream>> {
        let opened = ready!(self.connection.poll_next_inbound(cx));
        Poll::Ready(opened.unwrap_or(Err(ConnectionError::Closed)).map_err(error))
    }
}

fn error(error: ConnectionError) -> io::Error {
    match error {
        ConnectionError::Io(error) => error,
        error => io::Error::other(error),
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> StreamMuxer for Muxer<S> {
    type Substream = yamux::Stream;
    type Error = io::Error;

    fn poll_inbound(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<io::Result<yamux::Stream>> {
        match self.opened.pop_front() {
            Some(stream) => Poll::Ready(Ok(stream)),
            None => self.poll_opened(cx),
        }
    }

    fn poll_outbound(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<io::Result<yamux::Stream>> {
        self.connection.poll_new_outbound(cx).map_err(error)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.connection.poll_close(cx).map_err(error)
    }

    /// Drives the connection. Queuing an inbound stream needs no wake-up, because the swarm calls
    /// `poll_inbound` next from the same task.
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<StreamMuxerEvent>> {
        loop {
            let stream = ready!(self.poll_opened(cx))?;
            self.opened.push_back(stream);
        }
    }
}

/// The stream below Yamux, which rate-limits small inbound frames.
///
/// Yamux reads a frame's 12-byte header and then its body, so a small frame appears as two
/// consecutive short reads.
struct Paced<S> {
    stream: S,
    was_short: bool,
    small: Bucket,
    pause: Option<Pin<Box<Sleep>>>,
}

impl<S> Paced<S> {
    fn new(stream: S, now: Instant) -> Self {
        let small = Bucket::new(SMALL_FRAMES_BURST, SMALL_FRAMES_PER_SECOND, now);
        Self { stream, was_short: false, small, pause: None }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Paced<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        if let Some(pause) = &mut self.pause {
            ready!(pause.as_mut().poll(cx));
            self.pause = None;
        }
        let bytes = ready!(Pin::new(&mut self.stream).poll_read(cx, buffer))?;
        let is_short = bytes < SMALL_FRAME_BYTES;
        let is_small = is_short && self.was_short;
        self.was_short = is_short && !is_small;
        if is_small && !self.small.take(1, Instant::now()) {
            self.pause = Some(Box::pin(sleep(PAUSE)));
        }
        Poll::Ready(Ok(bytes))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Paced<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, buffer)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_close(cx)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::channel::mpsc::{Receiver, Sender, channel};
    use futures::future::{join, poll_fn};
    use futures::{AsyncReadExt as _, AsyncWriteExt as _, FutureExt as _, StreamExt as _};
    use futures::{TryStreamExt as _, stream};
    use libp2p::core::muxing::StreamMuxerExt as _;
    use tokio::time::{sleep_until, timeout};

    /// One-way latency of the simulated link.
    const LATENCY: Duration = Duration::from_millis(100);

    type Packet = (tokio::time::Instant, Vec<u8>);

    /// One end of a simulated link with latency.
    struct DelayedSocket {
        sender: Sender<Packet>,
        arriving: Pin<Box<dyn AsyncRead + Send>>,
    }

    impl DelayedSocket {
        fn new(sender: Sender<Packet>, receiver: Receiver<Packet>) -> Self {
            let arriving =
                receiver.then(|(at, bytes)| sleep_until(at).map(|()| io::Result::Ok(bytes)));
            Self { sender, arriving: Box::pin(arriving.boxed().into_async_read()) }
        }
    }

    impl AsyncRead for DelayedSocket {
        fn poll_read(
            mut self: Pin<&mut Self>,
            cx: &mut Context<'_>,
            buffer: &mut [u8],
        ) -> Poll<io::Result<usize>> {
            self.arriving.as_mut().poll_read(cx, buffer)
        }
    }

    impl AsyncWrite for DelayedSocket {
        fn poll_write(
            mut self: Pin<&mut Self>,
            cx: &mut Context<'_>,
            buffer: &[u8],
        ) -> Poll<io::Result<usize>> {
            ready!(self.sender.poll_ready(cx)).map_err(io::Error::other)?;
            let packet = (tokio::time::Instant::now() + LATENCY, buffer.to_vec());
            self.sender.start_send(packet).map_err(io::Error::other)?;
            Poll::Ready(Ok(buffer.len()))
        }

        fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }

        fn poll_close(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }
    }

    /// Opens a stream, and returns its outbound and inbound ends.
    async fn connected() -> (yamux::Stream, yamux::Stream) {
        let (to_server, from_client) = channel(4096);
        let (to_client, from_server) = channel(4096);
        let mut server = Muxer::new(DelayedSocket::new(to_client, from_client), Mode::Server);
        let mut client = Muxer::new(DelayedSocket::new(to_server, from_server), Mode::Client);
        let mut sending = poll_fn(|cx| client.poll_outbound_unpin(cx)).await.unwrap();
        tokio::spawn(async move { poll_fn(|cx| client.poll_unpin(cx)).await.map(|_| ()) });
        sending.write_all(&[7]).await.unwrap();
        let receiving = poll_fn(|cx| server.poll_inbound_unpin(cx)).await.unwrap();
        tokio::spawn(async move { poll_fn(|cx| server.poll_unpin(cx)).await.map(|_| ()) });
        (sending, receiving)
    }

    #[tokio::test]
    async fn window_growth_is_bounded_on_a_high_latency_link() {
        const READ: usize = 24 << 20;
        let (mut sending, mut receiving) = connected().await;
        let send = async {
            let bytes = vec![7; 1 << 16];
            let mut sent = 1;
            while let Ok(count) = timeout(10 * LATENCY, sending.write(&bytes)).await {
                sent += count.unwrap();
            }
            sent
        };
        let read = async {
            let mut buffer = vec![0; 1 << 16];
            let mut read = 0;
            while read < READ {
                read += receiving.read(&mut buffer).await.unwrap();
            }
            read
        };
        let (sent, read) = join(send, read).await;
        let unread = sent - read;
        let window = 256 * 1024;
        assert!((2 * window..=window + WINDOW_GROWTH_MAX).contains(&unread), "{unread}");
    }

    /// Returns how many frames with a body of `size` bytes can be read before reading pauses.
    fn frames_before_pause(size: usize) -> usize {
        const FRAMES: usize = 100_000;
        let frame = vec![7; 12 + size];
        let frames = stream::iter(0..FRAMES).map(|_| io::Result::Ok(&frame)).into_async_read();
        let mut paced = Paced::new(frames, Instant::now());
        let mut buffer = vec![0; frame.len()];
        (0..FRAMES)
            .take_while(|_| {
                let (head, body) = buffer.split_at_mut(12);
                let both = async { paced.read_exact(head).await.and(paced.read_exact(body).await) };
                both.now_or_never().is_some()
            })
            .count()
    }

    #[tokio::test]
    async fn small_frames_are_rate_limited() {
        assert_eq!(frames_before_pause(SMALL_FRAME_BYTES), 100_000);
        assert!((16_384..50_000).contains(&frames_before_pause(1)));
    }
}
