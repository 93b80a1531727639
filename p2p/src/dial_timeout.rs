//! Limits the time of each dial, counted from its start.
//!
//! libp2p's own timeout runs from the moment a dial is queued. `AutoNAT` dials back one address at a
//! time, so a port that drops packets would use up the time of the next.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use libp2p::core::transport::{DialOpts, ListenerId, TransportError, TransportEvent};
use libp2p::{Multiaddr, Transport};

/// A transport whose dials fail after `limit`.
pub(crate) struct DialTimeout<T> {
    pub(crate) inner: T,
    pub(crate) limit: Duration,
}

impl<T> Transport for DialTimeout<T>
where
    T: Transport<Error = io::Error> + Unpin,
    T::Dial: Send + 'static,
{
    type Output = T::Output;
    type Error = io::Error;
    type ListenerUpgrade = T::ListenerUpgrade;
    type Dial = BoxFuture<'static, io::Result<T::Output>>;

    fn listen_on(
        &mut self,
        id: ListenerId,
        address: Multiaddr,
    ) -> Result<(), TransportError<io::Error>> {
        self.inner.listen_on(id, address)
    }

    fn remove_listener(&mut self, id: ListenerId) -> bool {
        self.inner.remove_listener(id)
    }

    fn dial(
        &mut self,
        address: Multiaddr,
        options: DialOpts,
    ) -> Result<Self::Dial, TransportError<io::Error>> {
        let dial = self.inner.dial(address, options)?;
        let limit = self.limit;
        let limited = async move {
            let result = tokio::time::timeout(limit, dial).await;
            result.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
        };
        Ok(limited.boxed())
    }

    fn poll(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, io::Error>> {
        Pin::new(&mut self.inner).poll(cx)
    }
}

#[cfg(test)]
mod tests {
    use libp2p::core::Endpoint;
    use libp2p::core::transport::{MemoryTransport, PortUse};

    use super::*;

    #[tokio::test]
    async fn a_dial_that_waited_for_another_has_all_of_its_time() {
        let limit = Duration::from_millis(50);
        let address: Multiaddr = "/memory/7800".parse().unwrap();
        let mut listener = MemoryTransport::default();
        listener.listen_on(ListenerId::next(), address.clone()).unwrap();
        let silent = MemoryTransport::default()
            .and_then(|_, _| std::future::pending::<io::Result<()>>())
            .map_err(io::Error::other);
        let mut transport = DialTimeout { inner: silent, limit };
        let options = DialOpts { role: Endpoint::Dialer, port_use: PortUse::New };
        let first = transport.dial(address.clone(), options).unwrap();
        let mut second = transport.dial(address, options).unwrap();
        assert_eq!(first.await.unwrap_err().kind(), io::ErrorKind::TimedOut);
        assert!((&mut second).now_or_never().is_none());
        assert_eq!(second.await.unwrap_err().kind(), io::ErrorKind::TimedOut);
    }
}
