//! Resolves host names for dialing, following changes to the system's DNS configuration.

use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};
use std::time::{Duration, SystemTime};

use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::dummy::DummyTransport;
use libp2p::core::transport::{Boxed, DialOpts, ListenerId, TransportError, TransportEvent};
use libp2p::multiaddr::Protocol::{Dns, Dns4, Dns6, P2p};
use libp2p::{Multiaddr, PeerId, Transport, dns};

use crate::dial_policy::DialPolicy;

/// The files that a resolver reads once, when it is created.
const SYSTEM_FILES: [&str; 2] = ["/etc/resolv.conf", "/etc/hosts"];

/// The time after which a name's next address is dialed beside those that have not answered.
const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(500);
/// The most addresses of one name that are dialed. All start within a dial's timeout.
const ADDRESSES_MAX: usize = 16;

/// libp2p's DNS transport dials a name's addresses one after another, so one that drops packets uses
/// up the whole timeout. Over a transport that supports no address, its error lists them all.
type Resolver = dns::tokio::Transport<DummyTransport<()>>;
type IpTransport = Boxed<(PeerId, StreamMuxerBox)>;
/// The modification time and size of each of [`SYSTEM_FILES`].
type FileVersions = [Option<(SystemTime, u64)>; 2];

/// A transport that replaces its resolver when the system's files change. Listeners stay open. It
/// applies the dial policy to each IP address, given or resolved.
pub(crate) struct ResolvingTransport {
    direct: Direct,
    resolver: Option<(FileVersions, Box<Resolver>)>,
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
        Self { direct: Direct { transport, policy }, resolver: None }
    }

    fn resolver(&mut self) -> &mut Resolver {
        let versions = SYSTEM_FILES.map(|path| {
            let file = std::fs::metadata(path).ok()?;
            Some((file.modified().ok()?, file.len()))
        });
        self.resolver.take_if(|(read, _)| *read != versions);
        let (_, resolver) =
            self.resolver.get_or_insert_with(|| match Resolver::system(DummyTransport::new()) {
                Ok(resolver) => (versions, Box::new(resolver)),
                // Names in `/etc/hosts` still resolve. The next dial reads the files again.
                Err(error) => {
                    tracing::debug!(%error, "cannot read the system's name servers");
                    let config = dns::ResolverConfig::default();
                    let options = dns::ResolverOpts::default();
                    ([None; 2], Box::new(Resolver::custom(DummyTransport::new(), config, options)))
                }
            });
        resolver
    }
}

/// Takes the addresses out of a [`Resolver`]'s error.
fn addresses_in(error: dns::Error<io::Error>) -> io::Result<Vec<Multiaddr>> {
    let mut addresses = Vec::new();
    if let dns::Error::Dial(attempts) = &error {
        for attempt in attempts.iter().take(ADDRESSES_MAX) {
            if let dns::Error::MultiaddrNotSupported(address) = attempt {
                addresses.push(address.clone());
            }
        }
    }
    if addresses.is_empty() { Err(last_cause(error)) } else { Ok(addresses) }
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

/// Returns the error of the last attempt, with a one-line message.
fn last_cause(error: dns::Error<io::Error>) -> io::Error {
    match error {
        dns::Error::Transport(error) => error,
        dns::Error::Dial(mut all) => all.pop().map_or(io::ErrorKind::NotFound.into(), last_cause),
        dns::Error::ResolveError(error) if error.is_no_records_found() => {
            io::Error::other("cannot resolve the host name: DNS has no address for it")
        }
        other => io::Error::other(format!("cannot resolve the host name: {other}")),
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
        if !matches!(address.iter().next(), Some(Dns(_) | Dns4(_) | Dns6(_))) {
            return self.direct.dial(address, options);
        }

        let direct = self.direct.clone();
        let is_bootnode = direct.policy.is_bootnode(&address);
        let expected = if let Some(P2p(peer)) = address.iter().last() { Some(peer) } else { None };
        let lookup =
            self.resolver().dial(address, options).map_err(|error| error.map(last_cause))?;

        let connect = async move {
            let direct = &direct;
            let mut dials = Vec::new();
            for address in lookup.await.err().map_or(Ok(Vec::new()), addresses_in)? {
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
