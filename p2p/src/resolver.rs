//! Resolves host names for dialing. The operating system does that, so it follows changes to the
//! configuration, and knows name servers that are link-local or belong to a VPN.
//!
//! A lookup can take longer than the 10 s that a dial has, for example if the name server drops
//! queries for IPv6 addresses. So a lookup continues after its dial has failed, and the node keeps
//! its answer. A dial that has waited 2 s for a new answer uses the last one, if that is less than
//! 10 minutes old. Each lookup that ends replaces the last answer, and one that fails removes it.
//! The node keeps answers for 1,024 names, and evicts the oldest that is not a bootnode's.

use std::io;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::{Boxed, DialOpts, ListenerId, TransportError, TransportEvent};
use libp2p::multiaddr::Protocol::{Dns, Dns4, Dns6, P2p};
use libp2p::{Multiaddr, PeerId, Transport};

use crate::dial_policy::DialPolicy;
use crate::lookups::{ADDRESSES_MAX, Lookups};

/// The time after which a name's next address is dialed beside those that have not answered.
const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(500);

type IpTransport = Boxed<(PeerId, StreamMuxerBox)>;

/// A transport that resolves names. It applies the dial policy to each IP address, given or resolved.
pub(crate) struct ResolvingTransport {
    direct: Direct,
    lookups: Arc<Lookups>,
}

/// Dials IP addresses under the dial policy.
#[derive(Clone)]
struct Direct {
    transport: Arc<Mutex<IpTransport>>,
    policy: DialPolicy,
}

impl Direct {
    fn transport(&self) -> MutexGuard<'_, IpTransport> {
        self.transport.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn dial(
        &self,
        address: Multiaddr,
        options: DialOpts,
    ) -> Result<<IpTransport as Transport>::Dial, TransportError<io::Error>> {
        let options = self.policy.apply(&address, options).map_err(TransportError::Other)?;
        self.transport().dial(address, options)
    }
}

impl ResolvingTransport {
    pub(crate) fn new(ip_transport: IpTransport, policy: DialPolicy) -> Self {
        let transport = Arc::new(Mutex::new(ip_transport));
        Self { direct: Direct { transport, policy }, lookups: Lookups::system() }
    }
}

/// Replaces the name that begins `address` with each IP address of a family that it allows.
fn with_ips(address: &Multiaddr, ips: &[IpAddr]) -> io::Result<Vec<Multiaddr>> {
    let is_allowed = |ip: &&IpAddr| match address.iter().next() {
        Some(Dns4(_)) => ip.is_ipv4(),
        Some(Dns6(_)) => ip.is_ipv6(),
        _ => true,
    };
    let allowed = ips.iter().filter(is_allowed).take(ADDRESSES_MAX);
    let addresses: Vec<_> =
        allowed.flat_map(|ip| address.replace(0, |_| Some((*ip).into()))).collect();
    if addresses.is_empty() { Err(unresolved("DNS has no address for it")) } else { Ok(addresses) }
}

fn unresolved(cause: impl std::fmt::Display) -> io::Error {
    io::Error::other(format!("cannot resolve the host name: {cause}"))
}

/// Starts the dials one by one, and returns the first connection that `is_wanted`. If there is
/// none, returns another connection or the last error.
async fn race<T>(
    dials: impl IntoIterator<Item = impl Future<Output = io::Result<T>>>,
    is_wanted: impl Fn(&T) -> bool,
) -> io::Result<T> {
    let mut waiting = dials.into_iter();
    let mut running = FuturesUnordered::new();
    let mut outcome = Err(io::ErrorKind::NotFound.into());
    loop {
        running.extend(waiting.next());
        match tokio::time::timeout(NEXT_ADDRESS_DELAY, running.next()).await {
            Ok(None) => return outcome,
            Ok(Some(Ok(connection))) if is_wanted(&connection) => return Ok(connection),
            Ok(Some(result)) => outcome = outcome.or(result),
            Err(_) => {}
        }
    }
}

impl Transport for ResolvingTransport {
    type Output = <IpTransport as Transport>::Output;
    type Error = io::Error;
    type ListenerUpgrade = <IpTransport as Transport>::ListenerUpgrade;
    type Dial = <IpTransport as Transport>::Dial;

    fn listen_on(
        &mut self,
        id: ListenerId,
        address: Multiaddr,
    ) -> Result<(), TransportError<io::Error>> {
        self.direct.transport().listen_on(id, address)
    }

    fn remove_listener(&mut self, id: ListenerId) -> bool {
        self.direct.transport().remove_listener(id)
    }

    fn dial(
        &mut self,
        address: Multiaddr,
        options: DialOpts,
    ) -> Result<Self::Dial, TransportError<io::Error>> {
        let name = match address.iter().next() {
            Some(Dns(name) | Dns4(name) | Dns6(name)) => name.into_owned(),
            _ => return self.direct.dial(address, options),
        };

        let direct = self.direct.clone();
        let lookups = Arc::clone(&self.lookups);
        let is_bootnode = direct.policy.is_bootnode(&address);
        let expected = if let Some(P2p(peer)) = address.iter().last() { Some(peer) } else { None };

        let connect = async move {
            let ips = lookups.resolve(&name, is_bootnode).await.map_err(unresolved)?;

            let direct = &direct;
            let mut dials = Vec::new();
            for address in with_ips(&address, &ips)? {
                if is_bootnode {
                    direct.policy.on_bootnode_address(&address);
                }
                dials.push(async move {
                    match direct.dial(address, options) {
                        Ok(dial) => dial.await,
                        Err(TransportError::Other(error)) => Err(error),
                        Err(unsupported) => Err(io::Error::other(unsupported)),
                    }
                });
            }
            race(dials, |(peer, _)| expected.is_none_or(|expected| expected == *peer)).await
        };
        Ok(connect.boxed())
    }

    fn poll(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, io::Error>> {
        Pin::new(&mut *self.direct.transport()).poll(cx)
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    #[test]
    fn a_name_is_replaced_by_the_addresses_of_its_family() {
        let ips: [IpAddr; 2] = ["2001:db8::1".parse().unwrap(), "192.0.2.1".parse().unwrap()];
        let resolved = |kind: &str, ips: &[IpAddr]| {
            let found = with_ips(&format!("/{kind}/a.example/tcp/7").parse().unwrap(), ips);
            found.map(|all| Vec::from_iter(all.iter().map(Multiaddr::to_string)))
        };
        let (v6, v4) = ("/ip6/2001:db8::1/tcp/7", "/ip4/192.0.2.1/tcp/7");
        assert_eq!(resolved("dns", &ips).unwrap(), [v6, v4]);
        assert_eq!(resolved("dns4", &ips).unwrap(), [v4]);
        assert_eq!(resolved("dns6", &ips).unwrap(), [v6]);
        assert!(resolved("dns4", &ips[..1]).unwrap_err().to_string().contains("no address"));
        assert_eq!(resolved("dns", &[ips[1]; 100]).unwrap().len(), ADDRESSES_MAX);
    }

    #[tokio::test]
    async fn silent_refusing_and_wrong_addresses_do_not_hide_the_live_one() {
        let refused = || ready(Err(io::ErrorKind::ConnectionRefused.into())).boxed();
        let dials = [pending().boxed(), refused(), ready(Ok(1)).boxed(), ready(Ok(2)).boxed()];
        assert_eq!(race(dials, |peer| *peer == 2).await.unwrap(), 2);

        // The caller reports the wrong peer.
        assert_eq!(race([ready(Ok(1)).boxed(), refused()], |_| false).await.unwrap(), 1);
        let error = race([refused()], |_| true).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::ConnectionRefused);
    }
}
