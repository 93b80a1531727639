//! Timeouts for closing connections and streams whose remote end has stopped reading. libp2p would
//! wait forever, and the connection would keep its slot and its memory.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::{AsyncRead, AsyncWrite, ready};
use libp2p::core::StreamMuxer;
use libp2p::core::muxing::{StreamMuxerBox, StreamMuxerEvent, SubstreamBox};
use tokio::time::{Sleep, sleep};

/// Timeout for flushing the remaining data when a connection closes.
pub const CLOSE_TIME: Duration = Duration::from_secs(5);
/// Timeout for a stream write that makes no progress. Pings detect a completely dead connection
/// sooner.
pub const WRITE_TIME: Duration = Duration::from_secs(30);

/// A timer that runs while an operation is pending.
#[derive(Debug, Default)]
struct StallTimer(Option<Pin<Box<Sleep>>>);

impl StallTimer {
    /// Returns `polled`, or a timeout error once the operation has been pending for `timeout`.
    fn limit<T>(
        &mut self,
        polled: Poll<io::Result<T>>,
        timeout: Duration,
        cx: &mut Context<'_>,
    ) -> Poll<io::Result<T>> {
        if polled.is_ready() {
            self.0 = None;
            return polled;
        }
        ready!(self.0.get_or_insert_with(|| Box::pin(sleep(timeout))).as_mut().poll(cx));
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }
}

/// A connection with a timeout on closing.
pub(crate) struct Connection {
    muxer: StreamMuxerBox,
    closing: StallTimer,
}

impl Connection {
    pub(crate) fn new(muxer: StreamMuxerBox) -> Self {
        Self { muxer, closing: StallTimer::default() }
    }
}

impl StreamMuxer for Connection {
    type Substream = Stream;
    type Error = io::Error;

    fn poll_inbound(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<Stream>> {
        Pin::new(&mut self.muxer).poll_inbound(cx).map_ok(Stream::new)
    }

    fn poll_outbound(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<Stream>> {
        Pin::new(&mut self.muxer).poll_outbound(cx).map_ok(Stream::new)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let closed = Pin::new(&mut self.muxer).poll_close(cx);
        self.closing.limit(closed, CLOSE_TIME, cx)
    }

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<StreamMuxerEvent>> {
        Pin::new(&mut self.muxer).poll(cx)
    }
}

/// A stream with a timeout on writes.
pub(crate) struct Stream {
    stream: SubstreamBox,
    writing: StallTimer,
}

impl Stream {
    fn new(stream: SubstreamBox) -> Self {
        Self { stream, writing: StallTimer::default() }
    }
}

impl AsyncRead for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_read(cx, buffer)
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write(cx, buffer);
        self.writing.limit(written, WRITE_TIME, cx)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let flushed = Pin::new(&mut self.stream).poll_flush(cx);
        self.writing.limit(flushed, WRITE_TIME, cx)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let closed = Pin::new(&mut self.stream).poll_close(cx);
        self.writing.limit(closed, WRITE_TIME, cx)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::future::poll_fn;
    use std::time::Instant;

    /// A connection whose peer reads nothing.
    struct Stuck;

    impl StreamMuxer for Stuck {
        type Substream = Stream;
        type Error = io::Error;

        fn poll_inbound(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<Stream>> {
            Poll::Pending
        }

        fn poll_outbound(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<Stream>> {
            Poll::Pending
        }

        fn poll_close(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Pending
        }

        fn poll(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<StreamMuxerEvent>> {
            Poll::Pending
        }
    }

    #[tokio::test(start_paused = true)]
    async fn closing_a_stuck_connection_times_out() {
        let mut connection = Connection::new(StreamMuxerBox::new(Stuck));
        let close = poll_fn(|cx| Pin::new(&mut connection).poll_close(cx));
        let closed = tokio::time::timeout(CLOSE_TIME * 2, close).await.unwrap();
        assert_eq!(closed.unwrap_err().kind(), io::ErrorKind::TimedOut);
    }

    #[tokio::test]
    async fn stall_times_out_and_progress_resets_the_timer() {
        const TIMEOUT: Duration = Duration::from_millis(40);
        let mut wait = StallTimer::default();
        let began = Instant::now();
        let ended = poll_fn(|cx| wait.limit::<()>(Poll::Pending, TIMEOUT, cx)).await;
        assert_eq!(ended.unwrap_err().kind(), io::ErrorKind::TimedOut);
        assert!(began.elapsed() >= TIMEOUT);
        poll_fn(|cx| wait.limit(Poll::Ready(Ok(())), TIMEOUT, cx)).await.unwrap();
        let next = poll_fn(|cx| Poll::Ready(wait.limit::<()>(Poll::Pending, TIMEOUT, cx))).await;
        assert!(next.is_pending());
    }
}
