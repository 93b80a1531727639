//! Chooses a joining node's name and ports, and checks its hotkey, to avoid conflicts with other
//! local nodes.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::ops::Range;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::invitation::{Invitation, Scope};
use ganglion_config::settings::{Config, ConfigArgs, FILE_NAME, Source};
use ganglion_p2p::has_ipv6;
use ganglion_types::{Hotkey, Manifest, SubnetId};

use crate::cli::common::local_nodes::LocalNode;
use crate::cli::common::node_choice::{DEFAULT_NAME, FALLBACK_PREFIX, fallback_name};
use crate::cli::{Global, output};

/// Candidate ports. Each range starts at the setting's default.
pub(crate) const LISTEN_PORTS: Range<u16> = 7800..7880;
const API_PORTS: Range<u16> = 7880..7960;
/// The hosts that a joining node may choose to listen on.
pub(crate) const LOOPBACK: &[&str] = &["/ip4/127.0.0.1"];
pub(crate) const IPV4: &[&str] = &["/ip4/0.0.0.0"];
pub(crate) const DUAL_STACK: &[&str] = &["/ip4/0.0.0.0", "/ip6/::"];

/// Returns whether the node has a name that [`name`] chooses by itself.
pub(super) fn is_automatic(args: &ConfigArgs, subnet: SubnetId) -> bool {
    args.data_dir.is_none() && (args.node == DEFAULT_NAME || args.node == fallback_name(subnet))
}

/// Returns the name of the node for `subnet`: the one given, or `default` unless another subnet has
/// it.
pub(crate) fn name(
    global: &Global,
    args: &ConfigArgs,
    nodes: &[LocalNode],
    subnet: SubnetId,
) -> String {
    if !is_automatic(args, subnet) {
        return args.node.clone();
    }
    let is_chosen =
        |node: &&LocalNode| node.name == args.node || node.name.starts_with(FALLBACK_PREFIX);
    let exists = |name: &str| global.home().nodes().join(name).join(FILE_NAME).exists();
    match nodes.iter().filter(is_chosen).find(|node| node.has_joined(subnet)) {
        Some(node) => node.name.clone(),
        None if exists(&args.node) || exists(&fallback_name(subnet)) => fallback_name(subnet),
        None => args.node.clone(),
    }
}

/// Fails if another local node uses the hotkey in this subnet or its parent. Signing from two nodes
/// gets a validator slashed.
pub(crate) fn require_unused(
    others: &[LocalNode],
    manifest: &Manifest,
    hotkey: &Hotkey,
) -> Result<(), Failure> {
    let subnets = [Some(manifest.subnet_id()), manifest.succession().map(|parent| parent.subnet)];
    let has_key = |node: &&LocalNode| {
        node.hotkey() == Some(*hotkey) && node.subnet.is_some() && subnets.contains(&node.subnet)
    };
    let Some(LocalNode { name, .. }) = others.iter().find(has_key) else { return Ok(()) };
    let message = format!("the node {name} already has the hotkey {hotkey} in this subnet");
    Err(Failure::input(Code::JOIN_CONFLICT, message).with_hint(format!(
        "Add --node {name} to resume that node, or give a new key's name with --hotkey."
    )))
}

/// Sets `listen` and `api` where the user has not, and replaces earlier choices that are now taken.
pub(crate) fn choose_ports(
    args: &mut ConfigArgs,
    config: &Config,
    others: &[LocalNode],
    invitation: &Invitation,
) {
    let is_reserved = |port: u16| {
        let suffix = format!("/tcp/{port}");
        others.iter().any(|LocalNode { config, .. }| {
            config.api.port() == port
                || config.listen.iter().any(|at| at.as_str().ends_with(&suffix))
        })
    };
    // If the whole range is taken, port 0 lets the OS choose.
    let free = |mut ports: Range<u16>| {
        ports.find(|port| !is_reserved(*port) && is_free(*port) && claim(*port)).unwrap_or(0)
    };
    let listen = |hosts: &[&str], port: u16| -> Vec<String> {
        hosts.iter().map(|host| format!("{host}/tcp/{port}")).collect()
    };

    match source(config, "listen") {
        Source::Default => {
            let hosts = if invitation.scope() == Scope::Loopback {
                LOOPBACK
            } else if has_ipv6() {
                DUAL_STACK
            } else {
                IPV4
            };
            args.listen = listen(hosts, free(LISTEN_PORTS));
        }
        // Keep the port if an external address advertises it.
        Source::File { .. } if config.external.is_empty() => {
            let stored: Vec<&str> = config.listen.iter().map(|at| at.as_str()).collect();
            for hosts in [LOOPBACK, IPV4, DUAL_STACK] {
                let taken = |port: &u16| stored == listen(hosts, *port) && !is_free(*port);
                if let Some(port) = LISTEN_PORTS.into_iter().find(taken) {
                    args.listen = listen(hosts, free(LISTEN_PORTS));
                    let addresses = args.listen.join(" and ");
                    output::note(&format!("Port {port} is taken; listening at {addresses}."));
                }
            }
        }
        _ => {}
    }

    let api = config.api;
    let port = api.port();
    let needs_api = match source(config, "api") {
        Source::Default => true,
        Source::File { .. } => {
            api.ip() == Ipv4Addr::LOCALHOST && API_PORTS.contains(&port) && !is_free(port)
        }
        Source::Flag(_) | Source::Environment(_) => false,
    };
    if needs_api {
        args.api = Some(SocketAddr::from((Ipv4Addr::LOCALHOST, free(API_PORTS))).to_string());
    }
}

/// Returns the source of a setting's value.
pub(crate) fn source(config: &Config, key: &str) -> Source {
    let shown = config.shown().iter().find(|shown| shown.key == key);
    shown.map_or(Source::Default, |shown| shown.source.clone())
}

fn is_free(port: u16) -> bool {
    [Ipv4Addr::UNSPECIFIED, Ipv4Addr::LOCALHOST]
        .iter()
        .all(|ip| TcpListener::bind((*ip, port)).is_ok())
        && (!has_ipv6() || TcpListener::bind((Ipv6Addr::UNSPECIFIED, port)).is_ok())
}

/// Claims a port until this process ends, and returns false if another `join` has claimed it.
///
/// The node binds its port only later, and a `join` in another home cannot see this one's settings.
/// An abstract socket's name is shared as widely as the port is, and leaves no file behind.
#[cfg(target_os = "linux")]
fn claim(port: u16) -> bool {
    use std::os::linux::net::SocketAddrExt as _;
    use std::os::unix::net::{self, UnixDatagram};

    let name = net::SocketAddr::from_abstract_name(format!("ganglion-port-{port}"));
    match name.and_then(|name| UnixDatagram::bind_addr(&name)) {
        Ok(socket) => {
            std::mem::forget(socket);
            true
        }
        // A system that forbids such sockets must not make every port look taken.
        Err(error) => error.kind() != std::io::ErrorKind::AddrInUse,
    }
}

#[cfg(not(target_os = "linux"))]
const fn claim(_port: u16) -> bool {
    true
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_port_can_be_claimed_only_once() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        assert_eq!([claim(port), claim(port)], [true, false]);
    }
}
