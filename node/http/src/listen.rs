//! A listener that limits the number of open connections, their idle time, and how long a client may
//! leave a response unread.
//!
//! Clients that send slowly or never read cannot occupy a slot for long. A new client that sends
//! its request promptly is answered before enough others connect to evict it.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::extract::connect_info::Connected;
use axum::serve::{IncomingStream, Listener};
use rustix::process::{Resource, getrlimit, setrlimit};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, Sleep, sleep};

use crate::slots::{Slot, Slots};

/// Maximum number of evicted connections that have not closed yet.
const CLOSING_MAX: usize = 16;
/// Maximum number of connections that are idle or waiting for a miner, if the open-file limit
/// allows.
const CALLERS_MAX: u64 = 4_096;
/// The open-file limit that the node requests.
const FILES_WANTED: u64 = 16_384;
/// A connection is closed if a write stays blocked for this long because the client does not read.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

/// Binds a listener with a large backlog, and raises the process's open-file limit for its clients
/// as far as the system allows. Must be called within a tokio runtime.
///
/// # Errors
/// If the address cannot be bound.
pub fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    let mut files = getrlimit(Resource::Nofile);
    let wanted = files.maximum.map_or(FILES_WANTED, |most| most.min(FILES_WANTED));
    if files.current.is_some_and(|current| current < wanted) {
        files.current = Some(wanted);
        // If this fails, fewer connections are accepted.
        let _ = setrlimit(Resource::Nofile, files);
    }
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(4_096)
}

/// Returns the size of a listener's idle pool: at most a third of the open-file limit, so that two
/// listeners leave descriptors for peers and the store.
pub(super) fn callers_max() -> usize {
    let files = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
    usize::try_from(CALLERS_MAX.min(files / 3)).unwrap_or(usize::MAX)
}

/// A listener that evicts old connections when there are too many.
#[derive(Debug)]
pub(super) struct BoundedListener {
    listener: TcpListener,
    is_local: bool,
    slots: Arc<Slots>,
    /// A hard limit on open connections, including evicted ones that are slow to close.
    permits: Arc<Semaphore>,
    idle_timeout: Duration,
}

impl BoundedListener {
    pub(super) fn new(
        listener: TcpListener,
        (requests, callers): (usize, usize),
        idle_timeout: Duration,
    ) -> Self {
        let permits = Arc::new(Semaphore::new(requests + callers + CLOSING_MAX));
        let is_local = listener.local_addr().is_ok_and(|address| address.ip().is_loopback());
        Self { listener, is_local, slots: Slots::new(requests, callers), permits, idle_timeout }
    }
}

impl Listener for BoundedListener {
    type Io = TimedStream;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (TimedStream, SocketAddr) {
        let permit = Arc::clone(&self.permits).acquire_owned().await;
        let _permit = permit.expect("the semaphore is never closed");
        // axum's `Listener::accept` for `TcpListener` retries transient errors.
        let (stream, address) = Listener::accept(&mut self.listener).await;
        // Disable Nagle's algorithm: responses and streamed tokens are small and must not be
        // delayed.
        let _ = stream.set_nodelay(true);
        let idle_timeout = self.idle_timeout;
        let idle = Box::pin(sleep(self.idle_timeout));
        let connection =
            Connection { slot: self.slots.take(), is_local: self.is_local, peer: address.ip() };
        (
            TimedStream { stream, idle, idle_timeout, write_timeout: None, connection, _permit },
            address,
        )
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.listener.local_addr()
    }
}

/// Connection information for handlers.
#[derive(Clone, Debug)]
pub(super) struct Connection {
    pub(super) slot: Arc<Slot>,
    /// Whether the listener is bound to loopback.
    pub(super) is_local: bool,
    pub(super) peer: IpAddr,
}

impl Connected<IncomingStream<'_, BoundedListener>> for Connection {
    fn connect_info(stream: IncomingStream<'_, BoundedListener>) -> Self {
        stream.io().connection.clone()
    }
}

/// A TCP stream that fails once it is evicted, or is idle or blocked on a write for too long.
#[derive(Debug)]
pub(super) struct TimedStream {
    stream: TcpStream,
    idle: Pin<Box<Sleep>>,
    idle_timeout: Duration,
    /// The write timeout, which is set while a write is blocked.
    write_timeout: Option<Pin<Box<Sleep>>>,
    connection: Connection,
    _permit: OwnedSemaphorePermit,
}

impl TimedStream {
    /// Returns `polled`, but turns `Pending` into an error if the connection is evicted or has been
    /// idle for too long.
    fn check_idle<T>(
        &mut self,
        polled: Poll<io::Result<T>>,
        context: &mut Context<'_>,
    ) -> Poll<io::Result<T>> {
        if polled.is_ready() || self.connection.slot.is_in_call() {
            self.idle.as_mut().reset(Instant::now() + self.idle_timeout);
            return polled;
        }
        if self.connection.slot.is_evicted(context) {
            return Poll::Ready(Err(io::ErrorKind::ConnectionAborted.into()));
        }
        ready!(self.idle.as_mut().poll(context));
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }
}

impl Drop for TimedStream {
    fn drop(&mut self) {
        self.connection.slot.close();
    }
}

impl AsyncRead for TimedStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_read(context, buffer);
        if polled.is_ready() && !buffer.filled().is_empty() {
            self.connection.slot.on_read();
        }
        self.check_idle(polled, context)
    }
}

impl AsyncWrite for TimedStream {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[io::IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffers: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let polled = Pin::new(&mut self.stream).poll_write_vectored(context, buffers);
        if polled.is_ready() {
            self.write_timeout = None;
            self.connection.slot.on_write();
        } else if self
            .write_timeout
            .get_or_insert_with(|| Box::pin(sleep(WRITE_TIMEOUT)))
            .as_mut()
            .poll(context)
            .is_ready()
        {
            return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
        }
        self.check_idle(polled, context)
    }

    /// Enables vectored writes, so that hyper queues a few chunks for a slow client instead of
    /// copying 400 KiB of them.
    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use ganglion_watchdog::WATCHDOG;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::time::timeout;

    use super::*;

    const LONG: Duration = WATCHDOG.saturating_mul(2);

    /// Echoes each byte.
    async fn echo(mut connection: TimedStream) {
        let mut byte = [0];
        while matches!(connection.read(&mut byte).await, Ok(1..)) {
            if connection.write_all(&byte).await.is_err() {
                return;
            }
        }
    }

    async fn serve(connections: usize) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut bounded = BoundedListener::new(listener, (connections, connections), LONG);
        let address = bounded.local_addr().unwrap();
        tokio::spawn(async move {
            loop {
                tokio::spawn(echo(bounded.accept().await.0));
            }
        });
        address
    }

    async fn round_trip(stream: &mut TcpStream) -> io::Result<()> {
        stream.write_all(b"x").await?;
        stream.read_exact(&mut [0]).await.map(drop)
    }

    async fn is_ended(stream: &mut TcpStream) -> bool {
        !matches!(stream.read(&mut [0]).await, Ok(1..))
    }

    #[tokio::test]
    async fn a_new_connection_evicts_the_oldest_idle_one() {
        let address = serve(4).await;
        let mut silent = Vec::new();
        for _ in 0..4 {
            silent.push(TcpStream::connect(address).await.unwrap());
        }
        round_trip(&mut TcpStream::connect(address).await.unwrap()).await.unwrap();
        let ended = timeout(WATCHDOG, is_ended(&mut silent[0])).await;
        assert_eq!(ended, Ok(true), "the oldest idle connection is evicted");
        round_trip(&mut silent[1]).await.unwrap();
    }

    #[tokio::test]
    async fn evicts_the_least_recently_active_connection() {
        let address = serve(2).await;
        let mut old = TcpStream::connect(address).await.unwrap();
        let mut idle = TcpStream::connect(address).await.unwrap();
        round_trip(&mut idle).await.unwrap();
        round_trip(&mut old).await.unwrap();
        let mut new = TcpStream::connect(address).await.unwrap();
        round_trip(&mut new).await.unwrap();
        assert_eq!(timeout(WATCHDOG, is_ended(&mut idle)).await, Ok(true));
        round_trip(&mut old).await.unwrap();
    }

    #[tokio::test]
    async fn a_closed_connection_frees_its_slot() {
        let address = serve(2).await;
        let mut long_lived = TcpStream::connect(address).await.unwrap();
        round_trip(&mut long_lived).await.unwrap();
        for _ in 0..20 {
            let mut short_lived = TcpStream::connect(address).await.unwrap();
            round_trip(&mut short_lived).await.unwrap();
            short_lived.shutdown().await.unwrap();
            assert!(is_ended(&mut short_lived).await);
        }
        round_trip(&mut long_lived).await.unwrap();
    }
}
