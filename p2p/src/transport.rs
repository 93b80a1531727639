//! The transport: TCP with Noise and Yamux, DNS resolution and relay circuits, plus QUIC if that
//! feature is enabled.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::{self, Either};
use futures::{AsyncRead, AsyncWrite, ready};
use libp2p::core::ConnectedPoint;
use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::Boxed;
use libp2p::core::transport::timeout::TransportTimeout;
use libp2p::core::upgrade::Version;
use libp2p::identity::Keypair;
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId, Transport, TransportError, noise, relay, tcp};
use metrics::{Counter, counter};

use crate::config::ip_of;
use crate::dial_policy::DialPolicy;
use crate::dial_timeout::DialTimeout;
use crate::faults::Shaper;
use crate::libp2p_metrics::MetricsBuilder;
use crate::metrics::BYTES;
use crate::muxer::Upgrade;
use crate::resolver::ResolvingTransport;
use crate::timeouts::Connection;

/// Timeout for an outbound connection, including its handshake. It allows for three lost SYNs.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout for an inbound handshake. It is short because a silent peer occupies a handshake slot
/// until then.
const ACCEPT_TIMEOUT: Duration = Duration::from_secs(5);
/// Time after which the kernel ends a connection whose data is not acknowledged. Pings take up to
/// 40 s to notice that a router has changed its address, and the socket would then block the ports
/// that the next hole punch needs.
#[cfg(target_os = "linux")]
const UNACKNOWLEDGED_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of characters kept of a dial error.
const CAUSE_CHARS: usize = 200;

/// Maximum number of streams per QUIC connection, equal to the Yamux limit.
#[cfg(feature = "quic")]
const QUIC_STREAMS: u32 = 128;
/// Receive window of one QUIC stream. The connection's window is twice as large.
#[cfg(feature = "quic")]
const QUIC_STREAM_BYTES: u32 = 4 << 20;

/// Another peer than the dialed one answered. libp2p would let that fail the dials to the peer's
/// other addresses too, so the transport fails only this one.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("another node answered, with the peer id {0}")]
struct WrongPeer(PeerId);

pub(crate) fn build(
    keypair: &Keypair,
    policy: DialPolicy,
    shaper: Option<Shaper>,
    circuits: relay::client::Transport,
    metrics_builder: &mut MetricsBuilder,
) -> Result<Boxed<(PeerId, StreamMuxerBox)>, io::Error> {
    let resolving = ResolvingTransport::new(ip_transport(keypair, shaper)?, policy);
    // Count only direct connections: a circuit's bytes are part of the connection to its relay.
    let direct = metrics_builder
        .bandwidth(resolving)
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));

    let circuits = circuits
        .upgrade(Version::V1Lazy)
        .authenticate(noise::Config::new(keypair).map_err(io::Error::other)?)
        .multiplex(Upgrade)
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));

    let all = circuits.or_transport(direct).map(|either, _| {
        let (Either::Left((peer, muxer)) | Either::Right((peer, muxer))) = either;
        (peer, StreamMuxerBox::new(Connection::new(muxer)))
    });
    let all = TransportTimeout::with_ingoing_timeout(all, ACCEPT_TIMEOUT);
    let all = DialTimeout { inner: all.map_err(io::Error::other), limit: CONNECT_TIMEOUT };
    let all = all.and_then(|output, endpoint| future::ready(check_peer(output, &endpoint)));
    Ok(all.map_err(|error| error.into_inner()).boxed())
}

fn check_peer<T>(output: (PeerId, T), endpoint: &ConnectedPoint) -> io::Result<(PeerId, T)> {
    if let ConnectedPoint::Dialer { address, .. } = endpoint
        && let Some(Protocol::P2p(expected)) = address.iter().last()
        && expected != output.0
    {
        return Err(io::Error::other(WrongPeer(output.0)));
    }
    Ok(output)
}

/// Returns the peer that answered a dial in place of the expected one.
pub(crate) fn wrong_peer(error: &TransportError<io::Error>) -> Option<PeerId> {
    let TransportError::Other(error) = error else { return None };
    let inner = error.get_ref()?.downcast_ref::<io::Error>()?;
    Some(inner.get_ref()?.downcast_ref::<WrongPeer>()?.0)
}

/// Describes why dialing `address` failed.
pub(crate) fn dial_cause(address: &Multiaddr, error: &TransportError<io::Error>) -> String {
    let TransportError::Other(error) = error else {
        return "this build cannot dial such an address".into();
    };
    let inner = error.get_ref().and_then(|inner| inner.downcast_ref::<io::Error>());
    if inner.is_none_or(|inner| inner.kind() != io::ErrorKind::TimedOut) {
        return error.to_string().chars().take(CAUSE_CHARS).collect();
    }
    let silent = if ip_of(address).is_some() { "the host" } else { "the name server or the host" };
    format!("timed out, {silent} did not answer within {} s", CONNECT_TIMEOUT.as_secs())
}

/// Builds the TCP and QUIC transports, which dial only IP addresses.
fn ip_transport(
    keypair: &Keypair,
    shaper: Option<Shaper>,
) -> Result<Boxed<(PeerId, StreamMuxerBox)>, io::Error> {
    #[cfg(feature = "quic")]
    let is_shaped = shaper.is_some();
    let read = counter!(BYTES, "direction" => "in");
    let written = counter!(BYTES, "direction" => "out");
    let tcp = tcp::tokio::Transport::new(tcp::Config::default().nodelay(true))
        .map(move |stream, _| {
            #[cfg(target_os = "linux")]
            limit_unacknowledged_time(&stream);
            let stream = match &shaper {
                None => Either::Left(stream),
                Some(shaper) => Either::Right(shaper.shape(stream.0)),
            };
            CountingStream { stream, read: read.clone(), written: written.clone() }
        })
        .upgrade(Version::V1Lazy)
        .authenticate(noise::Config::new(keypair).map_err(io::Error::other)?)
        .multiplex(Upgrade)
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));
    #[cfg(feature = "quic")]
    let tcp = {
        // QUIC's packets would bypass the shaper.
        if is_shaped {
            return Ok(tcp.boxed());
        }
        let mut config = libp2p::quic::Config::new(keypair);
        config.max_concurrent_stream_limit = QUIC_STREAMS;
        config.max_stream_data = QUIC_STREAM_BYTES;
        config.max_connection_data = 2 * QUIC_STREAM_BYTES;
        let quic = libp2p::quic::tokio::Transport::new(config)
            .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));
        tcp.or_transport(quic).map(|either, _| match either {
            Either::Left(connection) | Either::Right(connection) => connection,
        })
    };
    Ok(tcp.boxed())
}

#[cfg(target_os = "linux")]
fn limit_unacknowledged_time(stream: &tcp::tokio::TcpStream) {
    let socket = socket2::SockRef::from(&stream.0);
    if let Err(error) = socket.set_tcp_user_timeout(Some(UNACKNOWLEDGED_TIMEOUT)) {
        tracing::debug!(%error, "only pings will notice if this connection dies");
    }
}

/// A stream that counts its bytes, encryption and framing included.
struct CountingStream<S> {
    stream: S,
    read: Counter,
    written: Counter,
}

fn count(counter: &Counter, bytes: usize) {
    counter.increment(u64::try_from(bytes).unwrap_or(u64::MAX));
}

impl<S: AsyncRead + Unpin> AsyncRead for CountingStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        let bytes = ready!(Pin::new(&mut self.stream).poll_read(cx, buffer))?;
        count(&self.read, bytes);
        Poll::Ready(Ok(bytes))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for CountingStream<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        let bytes = ready!(Pin::new(&mut self.stream).poll_write(cx, buffer))?;
        count(&self.written, bytes);
        Poll::Ready(Ok(bytes))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffers: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let bytes = ready!(Pin::new(&mut self.stream).poll_write_vectored(cx, buffers))?;
        count(&self.written, bytes);
        Poll::Ready(Ok(bytes))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_close(cx)
    }
}
