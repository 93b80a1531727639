//! Delays and paces the bytes of a node's TCP connections, and so of the circuits on them.
//!
//! ```text
//! socket ─► queue ─► delay ─► the node's inbound rate ─► pipe ─► Noise
//! socket ◄─ the node's outbound rate ◄─ delay ◄─ queue ◄─ pipe ◄─ Noise
//! ```
//! Reading continues while earlier bytes wait, so latency does not limit throughput.

use std::io;
use std::num::NonZeroU64;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::io::{
    AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, DuplexStream, ReadBuf,
};
use tokio::net::TcpStream;
use tokio::sync::{Semaphore, mpsc};
use tokio::time::{Instant, sleep_until, timeout};

use crate::lock::lock;
use crate::timeouts::WRITE_TIME;

/// Size of one read, and of the pipe.
const CHUNK_BYTES: usize = 32 << 10;
/// Bytes that may wait in one direction of a connection: about twice Yamux's largest window.
const QUEUE_BYTES: usize = 8 << 20;
/// Chunks that may wait there, however small.
const QUEUE_CHUNKS: usize = 16_384;
/// Connections take turns at a limited rate, each for at most this fraction of a second.
const TURNS_PER_SECOND: u64 = 100;
/// Unused time that a lane may make up for, because timers fire late.
const SLACK: Duration = Duration::from_millis(20);

/// One direction of a node's link.
#[derive(Default)]
struct Lane {
    delay: Duration,
    rate: Option<NonZeroU64>,
    /// The end of the last turn that was given out.
    busy_until: Option<Instant>,
}

impl Lane {
    /// Takes a turn for up to `wanted` bytes. Returns how many may pass, and when.
    fn take_turn(&mut self, wanted: usize, now: Instant) -> (usize, Instant) {
        let Some(rate) = self.rate else { return (wanted, now) };
        let most = usize::try_from(rate.get().div_ceil(TURNS_PER_SECOND)).unwrap_or(usize::MAX);
        let bytes = wanted.min(most);

        let start = self.busy_until.max(now.checked_sub(SLACK)).unwrap_or(now);
        let end = start + Duration::from_secs_f64(bytes as f64 / rate.get() as f64);
        self.busy_until = Some(end);
        (bytes, end)
    }
}

/// A node's link, which all of its connections share.
#[derive(Clone, Default)]
pub(crate) struct Shaper {
    inbound: Arc<Mutex<Lane>>,
    outbound: Arc<Mutex<Lane>>,
}

impl Shaper {
    /// Changes the link, also for open connections and queued bytes.
    pub(super) fn set(&self, latency: Duration, rate: Option<NonZeroU64>) {
        for lane in [&self.inbound, &self.outbound] {
            let mut lane = lock(lane);
            lane.delay = latency / 2;
            lane.rate = rate;
        }
    }

    /// Puts a socket behind the link. It closes once the returned pipe is closed and drained.
    pub(crate) fn shape(&self, mut socket: TcpStream) -> Pipe {
        let Self { inbound, outbound } = self.clone();
        let (near, far) = tokio::io::duplex(CHUNK_BYTES);

        tokio::spawn(async move {
            let (from_peer, to_peer) = socket.split();
            let (from_node, mut to_node) = tokio::io::split(far);
            let receive = async {
                // The node sees any failure as the end of the stream, and then closes the pipe.
                let _ = carry(from_peer, &mut to_node, &inbound).await;
                let _ = to_node.shutdown().await;
                std::future::pending().await
            };
            tokio::select! {
                _ = carry(from_node, to_peer, &outbound) => {}
                () = receive => {}
            }
        });
        Pipe(near)
    }
}

/// Copies bytes through a lane, until `source` has ended and all are delivered.
async fn carry(
    mut source: impl AsyncRead + Unpin,
    mut sink: impl AsyncWrite + Unpin,
    lane: &Mutex<Lane>,
) -> io::Result<()> {
    let capacity = &Semaphore::new(QUEUE_BYTES);
    let (queue, mut queued) = mpsc::channel(QUEUE_CHUNKS);

    let read = async move {
        let mut buffer = vec![0; CHUNK_BYTES];
        while let Ok(bytes @ 1..) = source.read(&mut buffer).await {
            let Ok(permit) = capacity.acquire_many(bytes as u32).await else { break };
            if queue.send((Instant::now(), buffer[..bytes].to_vec(), permit)).await.is_err() {
                break;
            }
        }
        io::Result::Ok(())
    };

    let write = async {
        while let Some((arrived, chunk, _permit)) = queued.recv().await {
            let delay = lock(lane).delay;
            wait_until(arrived + delay).await;

            let mut sent = 0;
            while sent < chunk.len() {
                let (bytes, due) = lock(lane).take_turn(chunk.len() - sent, Instant::now());
                wait_until(due).await;
                timeout(WRITE_TIME, sink.write_all(&chunk[sent..sent + bytes])).await??;
                sent += bytes;
            }
        }
        io::Result::Ok(())
    };
    futures::future::try_join(read, write).await.map(drop)
}

/// Like `sleep_until`, which would wait for the next millisecond even if `due` has just passed.
async fn wait_until(due: Instant) {
    if due > Instant::now() {
        sleep_until(due).await;
    }
}

/// The node's end of a shaped connection.
pub(crate) struct Pipe(DuplexStream);

impl futures::AsyncRead for Pipe {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        let mut buffer = ReadBuf::new(buffer);
        Pin::new(&mut self.0).poll_read(cx, &mut buffer).map_ok(|()| buffer.filled().len())
    }
}

impl futures::AsyncWrite for Pipe {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(cx, buffer)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(cx)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[test]
    fn turns_add_up_to_the_rate_and_idle_time_is_not_saved() {
        let mut lane = Lane { rate: NonZeroU64::new(50_000), ..Lane::default() };
        for idle in [1, 60] {
            let now = Instant::now() + Duration::from_secs(idle);
            let turns: Vec<_> = (0..100).map(|_| lane.take_turn(CHUNK_BYTES, now)).collect();
            assert_eq!(turns.iter().map(|(bytes, _)| bytes).sum::<usize>(), 50_000);
            assert_eq!(turns[99].1 + SLACK, now + Duration::from_secs(1));
        }
    }

    #[tokio::test]
    async fn reading_continues_during_the_delay_until_the_queue_is_full() {
        let lane = Mutex::new(Lane { delay: Duration::from_secs(3_600), ..Lane::default() });
        let bytes = vec![7; 2 * QUEUE_BYTES];
        let mut unread = bytes.as_slice();
        let mut delivered = Vec::new();

        let carrying = tokio::task::unconstrained(carry(&mut unread, &mut delivered, &lane));
        assert!(carrying.now_or_never().is_none());
        assert_eq!((bytes.len() - unread.len(), delivered.len()), (QUEUE_BYTES + CHUNK_BYTES, 0));
    }

    #[tokio::test]
    async fn connections_share_the_rate_and_deliver_everything_in_order() {
        let lane = Mutex::new(Lane { rate: NonZeroU64::new(1_000_000), ..Lane::default() });
        let bytes: Vec<u8> = (0..=250).cycle().take(100_000).collect();
        let mut delivered = [Vec::new(), Vec::new()];

        let start = Instant::now();
        let both = delivered.iter_mut().map(|sink| carry(bytes.as_slice(), sink, &lane));
        futures::future::try_join_all(both).await.unwrap();
        assert!(start.elapsed() + SLACK >= Duration::from_millis(200));
        assert!(delivered.iter().all(|sink| *sink == bytes));
    }
}
