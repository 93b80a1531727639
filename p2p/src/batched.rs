//! Sends the Yamux frames that are ready together.
//!
//! Yamux flushes after every frame, so a small request leaves as three encrypted packets, each of
//! which wakes the peer. It reads only after it has written all that it can, so the flush is
//! postponed until that read.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures::{AsyncRead, AsyncWrite};

/// A stream that flushes before it reads or closes. Only for use under Yamux.
pub(crate) struct Batched<S> {
    stream: S,
    is_flushed: bool,
}

impl<S> Batched<S> {
    pub(crate) fn new(stream: S) -> Self {
        // Protocol negotiation may have left bytes in a buffer.
        Self { stream, is_flushed: false }
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncRead for Batched<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        // Reading continues while the flush is pending, or two full sockets would wait for each
        // other.
        if !self.is_flushed {
            self.is_flushed = Pin::new(&mut self.stream).poll_flush(cx)?.is_ready();
        }
        Pin::new(&mut self.stream).poll_read(cx, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Batched<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.is_flushed = false;
        Pin::new(&mut self.stream).poll_write(cx, buffer)
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_close(cx)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};
    use std::task::Waker;

    use futures::{AsyncWriteExt as _, FutureExt as _};
    use yamux::{Config, Connection, Mode};

    use super::*;

    #[derive(Default)]
    struct Wire {
        buffer: Vec<u8>,
        packets: Vec<Vec<u8>>,
        is_full: bool,
        reads: usize,
    }

    /// Sends a packet for each flush, and receives nothing.
    struct Socket(Arc<Mutex<Wire>>);

    impl AsyncRead for Socket {
        fn poll_read(
            self: Pin<&mut Self>,
            _: &mut Context<'_>,
            _: &mut [u8],
        ) -> Poll<io::Result<usize>> {
            self.0.lock().unwrap().reads += 1;
            Poll::Pending
        }
    }

    impl AsyncWrite for Socket {
        fn poll_write(
            self: Pin<&mut Self>,
            _: &mut Context<'_>,
            bytes: &[u8],
        ) -> Poll<io::Result<usize>> {
            self.0.lock().unwrap().buffer.extend(bytes);
            Poll::Ready(Ok(bytes.len()))
        }

        fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            let wire = &mut *self.0.lock().unwrap();
            if wire.is_full {
                return Poll::Pending;
            }
            wire.packets.extend(Some(std::mem::take(&mut wire.buffer)).filter(|b| !b.is_empty()));
            Poll::Ready(Ok(()))
        }

        fn poll_close(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
            self.poll_flush(cx)
        }
    }

    #[test]
    fn batches_ready_frames_into_one_packet() {
        let wire = Arc::new(Mutex::new(Wire { is_full: true, ..Wire::default() }));
        let socket = Batched::new(Socket(Arc::clone(&wire)));
        let mut connection = Connection::new(socket, Config::default(), Mode::Client);
        let cx = &mut Context::from_waker(Waker::noop());
        let Poll::Ready(Ok(mut stream)) = connection.poll_new_outbound(cx) else { panic!() };
        for part in [b"head", b"body"] {
            stream.write_all(part).now_or_never().unwrap().unwrap();
        }
        assert!(connection.poll_next_inbound(cx).is_pending());
        assert!(wire.lock().unwrap().reads > 0, "a full socket is still read");
        wire.lock().unwrap().is_full = false;
        assert!(connection.poll_next_inbound(cx).is_pending());
        for part in [b"more", b"tail"] {
            stream.write_all(part).now_or_never().unwrap().unwrap();
        }
        assert!(connection.poll_next_inbound(cx).is_pending());
        let packets = &wire.lock().unwrap().packets;
        let ends: Vec<_> = packets.iter().filter_map(|packet| packet.last_chunk()).collect();
        assert_eq!(ends, [b"body", b"tail"]);
    }
}
