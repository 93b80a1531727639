//! Checks of the node's listening ports, advertised addresses and bootnodes.

use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr, TcpListener, TcpStream, ToSocketAddrs as _};
use std::time::Duration;

use ed25519_dalek::SigningKey;
use ganglion_base::diagnostics::Code;
use ganglion_config::keys::peer_id;
use ganglion_config::settings::{Address, Config};
use ganglion_p2p::{self as p2p, is_public, local_address_for};
use ganglion_runtime::status::condition::describe_mismatch;
use multiaddr::{Multiaddr, Protocol};

use super::machine::RESPONSE_TIMEOUT;
use super::{Report, Target};

/// A host and a TCP port of a multiaddr.
struct Endpoint {
    host: String,
    port: u16,
    peer: Option<String>,
}

impl Endpoint {
    fn of(address: &Address) -> Option<Self> {
        let parsed: Multiaddr = address.as_str().parse().ok()?;
        let mut host = None;
        let mut port = None;
        let mut peer = None;
        for protocol in &parsed {
            match protocol {
                Protocol::Ip4(ip) => host = Some(ip.to_string()),
                Protocol::Ip6(ip) => host = Some(ip.to_string()),
                Protocol::Dns(name) | Protocol::Dns4(name) | Protocol::Dns6(name) => {
                    host = Some(name.into_owned());
                }
                Protocol::Tcp(number) => port = Some(number),
                Protocol::P2p(id) => peer = Some(id.to_base58()),
                _ => {}
            }
        }
        Some(Self { host: host?, port: port?, peer })
    }

    fn ip(&self) -> Option<IpAddr> {
        self.host.parse().ok()
    }

    fn is_loopback(&self) -> bool {
        self.host == "localhost" || self.ip().is_some_and(|ip| ip.is_loopback())
    }
}

fn endpoints(addresses: &[Address]) -> Vec<Endpoint> {
    addresses.iter().filter_map(Endpoint::of).collect()
}

/// Checks that the API is not exposed, and that peers can reach the node's advertised addresses. A
/// running node reports that itself.
pub(super) fn addresses(target: &Target, is_running: bool, report: &mut Report) {
    let config = &target.config;
    if !config.api.ip().is_loopback() {
        report.warning(
            Code::API_OPEN,
            format!("the API is open to other machines at {}", config.api),
        );
    }
    api_hosts(config, report);

    let listen = endpoints(&config.listen);
    let external = endpoints(&config.external);
    let remote: Vec<Endpoint> = endpoints(&config.bootnodes)
        .into_iter()
        .filter(|endpoint| !endpoint.is_loopback())
        .collect();
    if remote.is_empty() {
        return;
    }
    if listen.iter().all(Endpoint::is_loopback) && external.is_empty() {
        report.warning(
            Code::LISTEN_LOOPBACK,
            "the bootnodes are on other machines, but this node listens only on loopback",
        );
        return;
    }

    for endpoint in &external {
        if endpoint.ip().is_some_and(|ip| !is_public(ip))
            && remote.iter().any(|remote| remote.ip().is_some_and(is_public))
        {
            report.warning(
                Code::EXTERNAL_PRIVATE,
                format!("`external` advertises {}, which is not a public address", endpoint.host),
            );
        }
    }

    if external.is_empty()
        && !is_running
        && let Some(own) = remote
            .iter()
            .filter_map(Endpoint::ip)
            .filter(|ip| is_public(*ip))
            .find_map(local_address_for)
        && !is_public(own)
    {
        report.warning(
            Code::NAT,
            format!(
                "this machine has the private address {own}: peers may only be able to reach it through relays"
            ),
        );
    }
}

/// Checks that the configured ports can be bound. Skipped while the node runs.
pub(super) fn ports(target: &Target, report: &mut Report) {
    if target.lock_holder.is_some() {
        return;
    }
    let before = report.findings.len();
    let listen = &target.config.listen;
    let addresses = || {
        endpoints(listen)
            .into_iter()
            .filter_map(|endpoint| Some((SocketAddr::new(endpoint.ip()?, endpoint.port), "listen")))
    };
    let is_skipped = |at: &SocketAddr| {
        at.is_ipv6() && at.ip().is_unspecified() && listen.len() > 1 && !p2p::has_ipv6()
    };
    // Test one address family at a time, because these IPv6 sockets, unlike the node's, also claim
    // the IPv4 port.
    for is_ipv6 in [false, true] {
        let all = addresses().filter(|(at, _)| !is_skipped(at)).chain([(target.config.api, "api")]);
        let metrics = target.config.values.metrics;
        let all = all.chain(metrics.map(|address| (address, "metrics")));
        // Keep the listeners open, to detect two settings with the same port.
        let mut listeners = Vec::new();
        for (address, flag) in all.filter(|(at, _)| at.is_ipv6() == is_ipv6) {
            bind(address, flag, &mut listeners, report);
        }
    }
    if report.findings.len() == before {
        report.good("ports", "the node can listen on its configured addresses");
    }
}

/// Warns if `api_hosts` exposes the full API on a node that serves outside users through a gateway.
fn api_hosts(config: &Config, report: &mut Report) {
    let serving = &config.serving;
    let has_keys = ganglion_gateway::keys::list(&config.data_dir).is_ok_and(|all| !all.is_empty());
    if serving.gateway.is_none() && !has_keys {
        return;
    }
    let plain = |name: &String| name.trim_end_matches('.').to_ascii_lowercase();
    let published = config.gateway_hosts().iter().chain(&serving.explorer.hosts);
    let published: Vec<String> = published.map(plain).collect();
    for name in serving.api_hosts.iter().filter(|name| !published.contains(&plain(name))) {
        let message = format!(
            "{name} is in api_hosts, so on the API port it opens every route, including \
             POST /v1/tasks, without an API key"
        );
        report.warning(Code::API_HOST_OPEN, message);
    }
}

fn bind(address: SocketAddr, flag: &str, listeners: &mut Vec<TcpListener>, report: &mut Report) {
    let error = match TcpListener::bind(address) {
        Ok(listener) => return listeners.push(listener),
        Err(error) => error,
    };
    let (code, hint) = match error.kind() {
        ErrorKind::AddrInUse => (
            Code::PORT_TAKEN,
            format!(
                "Stop the process that listens there (`ss -ltnp 'sport = :{}'` names it), or set another \
                 address with --{flag}.",
                address.port()
            ),
        ),
        ErrorKind::AddrNotAvailable => (
            Code::ADDRESS_FOREIGN,
            format!(
                "Set --{flag} to an address of this machine (`ip address`), or to 0.0.0.0; set the \
                 address advertised to peers with --external."
            ),
        ),
        _ => (
            Code::PORT_FORBIDDEN,
            format!("Set --{flag} to port 1024 or above, or permit this user to bind the port."),
        ),
    };
    report.error_with_hint(code, format!("cannot listen at {address}: {error}"), hint);
}

/// The result of probing a bootnode.
enum Probe {
    /// The bootnode has the expected peer id and subnet.
    Reachable,
    /// Name resolution or the connection failed.
    Unreachable(String),
    /// The TCP connection succeeded, but the handshake did not complete.
    NoHandshake,
    /// A node answers, but not the expected one.
    Mismatch(p2p::Mismatch),
}

/// Checks each bootnode by connecting as a node would, with a throwaway key.
pub(super) async fn bootnodes(target: &Target, report: &mut Report) {
    let config = &target.config;
    if config.bootnodes.is_empty() {
        let mut participants = target.manifest.participants.iter();
        let alone = participants.all(|participant| Some(participant.hotkey) == target.hotkey());
        if !alone && target.certified.is_none() {
            report.warning(
                Code::NO_BOOTNODES,
                "no bootnodes are set and this node knows no peers yet: it waits for inbound connections",
            );
        }
        return;
    }

    let own = target.hotkey().map(|hotkey| peer_id(&hotkey).to_base58());
    let mut reached = 0;
    let mut failed = Vec::new();
    for address in &config.bootnodes {
        let Some(endpoint) = Endpoint::of(address) else { continue };
        if endpoint.peer.is_some() && endpoint.peer == own {
            report.note("bootnode-self", format!("bootnode {address} is this node itself"));
            continue;
        }
        if !target.online {
            continue;
        }
        match probe(target, address, &endpoint).await {
            Probe::Reachable => reached += 1,
            Probe::Unreachable(reason) => failed.push((
                Code::BOOTNODE_UNREACHABLE,
                format!("cannot reach bootnode {address}: {reason}"),
            )),
            Probe::Mismatch(mismatch) => {
                let code = match mismatch.kind {
                    p2p::MismatchKind::Subnet(_) | p2p::MismatchKind::Version(_) => Code::BOOTNODE_OTHER_SUBNET,
                    _ => Code::BOOTNODE_STRANGER,
                };
                failed.push((code, describe_mismatch(&mismatch, &target.manifest.subnet_id())));
            }
            Probe::NoHandshake => failed.push((
                Code::BOOTNODE_STRANGER,
                format!(
                    "handshake with {}:{} failed: it did not identify as a node of this subnet with that peer id",
                    endpoint.host, endpoint.port
                ),
            )),
        }
    }

    if reached > 0 {
        report.good("bootnodes", format!("{reached} of {} reachable", config.bootnodes.len()));
    }
    for (code, message) in failed {
        if reached > 0 {
            report.warning(code, message);
        } else {
            report.error(code, message);
        }
    }
}

async fn probe(target: &Target, address: &Address, endpoint: &Endpoint) -> Probe {
    if let Err(reason) = connect(endpoint) {
        return Probe::Unreachable(reason);
    }

    let mut secret = [0; 32];
    if getrandom::fill(&mut secret).is_err() {
        return Probe::Unreachable("cannot generate a temporary key".into());
    }
    let settings = p2p::Config {
        bootnodes: vec![address.as_str().to_owned()],
        discover: false,
        is_listed: false,
        ..p2p::Config::new(SigningKey::from_bytes(&secret), target.manifest.subnet_id())
    };
    let (network, _events) = match p2p::start(settings).await {
        Ok(started) => started,
        Err(error) => {
            return Probe::Unreachable(format!("cannot start the local network stack: {error}"));
        }
    };

    let handshake = async {
        // A connection proves only the peer id. `agent` is set once the peer has also identified
        // this subnet.
        while network.peers_changed().await {
            if let Some(mismatch) = network.mismatches().pop() {
                return Probe::Mismatch(mismatch);
            }
            if network.peers().iter().any(|peer| peer.agent.is_some()) {
                return Probe::Reachable;
            }
        }
        Probe::NoHandshake
    };
    let handshake =
        tokio::time::timeout(RESPONSE_TIMEOUT, handshake).await.unwrap_or(Probe::NoHandshake);
    network.shutdown();
    handshake
}

/// Tests that the endpoint accepts a TCP connection.
fn connect(endpoint: &Endpoint) -> Result<(), String> {
    let addresses = (endpoint.host.as_str(), endpoint.port).to_socket_addrs();
    let addresses = addresses.map_err(|error| format!("its name does not resolve: {error}"))?;
    let mut reason = "its name has no address".to_owned();
    for address in addresses.take(4) {
        match TcpStream::connect_timeout(&address, Duration::from_secs(3)) {
            Ok(_) => return Ok(()),
            Err(error) => reason = error.to_string(),
        }
    }
    Err(reason)
}
