//! The hosts of the trial: namespaces, routers, firewalls and lossy links.
//!
//! ```text
//!  bridge `net` ── tap ═ wirefilter ═ tap ── bridge ── veth ── host, or router ── bridge ── hosts
//!  11.77.0.0/24, 2a0b:77::/64              one of these per site
//! ```
//! `AutoNAT` treats the addresses on `net` as public, but no packet leaves the namespaces.

use std::io::Write as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};

use crate::cluster::{POLL_INTERVAL, pause};
use crate::namespaces::{call, ip};

/// The port that `join` chooses on a new host.
pub(super) const PORT: u16 = 7800;
/// The outside port of [`Kind::OtherPort`].
pub(super) const OTHER_PORT: u16 = 17800;
/// Packet loss on each site's link, in percent. A path crosses two.
const LOSS: &str = "0.5";
/// The one-way delays of the sites' links in turn, which give round trips of 20 to 200 ms.
const DELAYS_MS: [u32; 5] = [5, 20, 50, 5, 35];
const PRIVATE_RANGES: &str = "{ 10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16, 100.64.0.0/10 }";

/// How a site is connected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Public,
    DualStack,
    Ipv6Only,
    /// Dual stack, but every IPv6 packet is lost.
    BrokenIpv6,
    /// A public address behind a firewall that drops new connections.
    Firewall,
    /// A public address, and 200 others as on a container host.
    ManyAddresses,
    /// One-to-one NAT with an open port.
    Cloud,
    /// A container with a published port.
    Container,
    /// The same, published under another number.
    OtherPort,
    /// The same, with a proxy that hides the peers' addresses.
    HiddenSources,
    Home,
    /// A home router that picks a new port for each connection.
    Symmetric,
}

impl Kind {
    /// Returns the first three bytes of the private network behind the site's router.
    const fn inner_network(self) -> Option<&'static str> {
        match self {
            Self::Cloud => Some("172.31.5"),
            Self::Container | Self::OtherPort | Self::HiddenSources => Some("172.18.0"),
            Self::Home | Self::Symmetric => Some("192.168.1"),
            _ => None,
        }
    }

    /// Returns whether peers can dial the site over IPv4 without a setting.
    pub(super) const fn is_open(self) -> bool {
        !matches!(
            self,
            Self::Ipv6Only | Self::Firewall | Self::OtherPort | Self::Home | Self::Symmetric
        )
    }
}

/// The imitated internet. Its links end when it is dropped.
#[derive(Debug, Default)]
pub(super) struct Internet {
    links: Vec<Child>,
}

pub(super) fn public_ip(site: usize) -> String {
    format!("11.77.0.{}", site + 1)
}

/// Returns the namespace that has the site's public address.
fn edge(site: usize) -> String {
    format!("site{site}")
}

/// Runs `ip` commands, one per line, in a namespace.
fn configure(namespace: &str, lines: &str) -> anyhow::Result<()> {
    for line in lines.lines() {
        ip(&["-n", namespace].into_iter().chain(line.split_whitespace()).collect::<Vec<_>>())?;
    }
    Ok(())
}

fn nft(namespace: &str, rules: &str) -> anyhow::Result<()> {
    let mut command = Command::new("ip");
    command.args(["netns", "exec", namespace, "nft", "-f", "-"]).stdin(Stdio::piped());
    let mut child = command.spawn()?;
    writeln!(child.stdin.take().context("a pipe")?, "{rules}")?;
    if !child.wait()?.success() {
        bail!("nft refused these rules for {namespace}: {rules}");
    }
    Ok(())
}

fn add_namespace(name: &str) -> anyhow::Result<()> {
    ip(&["netns", "add", name])?;
    configure(name, "link set lo up")
}

impl Internet {
    pub(super) fn new() -> anyhow::Result<Self> {
        for program in ["vde_switch", "wirefilter"] {
            if Command::new(program).arg("--help").output().is_err() {
                bail!(
                    "there is no program `{program}`, which this trial needs \
                     (on Debian: apt-get install vde-switch vde-wirefilter)"
                );
            }
        }
        for line in [
            "link set lo up",
            "link add net type bridge",
            "address add 11.77.0.254/24 dev net",
            "link set net up",
        ] {
            ip(&line.split(' ').collect::<Vec<_>>())?;
        }
        Ok(Self::default())
    }

    /// Creates a site with `hosts` hosts, and returns their namespaces. Sockets go into `dir`.
    pub(super) fn add_site(
        &mut self,
        site: usize,
        kind: Kind,
        hosts: usize,
        dir: &Path,
    ) -> anyhow::Result<Vec<String>> {
        let edge = edge(site);
        add_namespace(&edge)?;
        self.add_link(site, dir)?;
        if kind != Kind::Ipv6Only {
            let address = public_ip(site);
            configure(
                &edge,
                &format!("address add {address}/24 dev wan\nroute add default via 11.77.0.254"),
            )?;
        }
        if matches!(kind, Kind::DualStack | Kind::Ipv6Only | Kind::BrokenIpv6) {
            configure(&edge, &format!("address add 2a0b:77::{}/64 dev wan nodad", site + 1))?;
        }
        nft(&edge, &rules(kind))?;
        if kind == Kind::ManyAddresses {
            configure(&edge, "link add docker0 type bridge\nlink set docker0 up")?;
            let pair = |number| {
                format!(
                    "address add 10.9.{number}.1/24 dev docker0\naddress add fe80::{number}/64 dev docker0 nodad\n"
                )
            };
            configure(&edge, &(1..=100).map(pair).collect::<String>())?;
        }
        let Some(inner) = kind.inner_network() else { return Ok(vec![edge]) };
        call(
            "ip",
            &["netns", "exec", &edge, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"],
        )?;
        configure(
            &edge,
            &format!("link add lan type bridge\naddress add {inner}.1/24 dev lan\nlink set lan up"),
        )?;
        let add_host = |number: usize| {
            let host = format!("host{site}-{number}");
            add_namespace(&host)?;
            configure(
                &edge,
                &format!(
                    "link add port{number} type veth peer name eth0 netns {host}\nlink set port{number} master lan up"
                ),
            )?;
            configure(
                &host,
                &format!(
                    "address add {inner}.{}/24 dev eth0\nlink set eth0 up\nroute add default via {inner}.1",
                    number + 2
                ),
            )?;
            Ok(host)
        };
        (0..hosts).map(add_host).collect()
    }

    /// Connects a site's `wan` device to the internet, with delay and loss.
    fn add_link(&mut self, site: usize, dir: &Path) -> anyhow::Result<()> {
        let lines = format!(
            "link add link{site} type bridge
             link set link{site} up
             link add veth{site} type veth peer name wan netns site{site}
             link set veth{site} master link{site} up
             -n site{site} link set wan up
             tuntap add near{site} mode tap
             link set near{site} master link{site} up
             tuntap add far{site} mode tap
             link set far{site} master net up"
        );
        for line in lines.lines() {
            ip(&line.split_whitespace().collect::<Vec<_>>())?;
        }
        let socket = dir.join(format!("link{site}"));
        let mut hub = Command::new("vde_switch");
        hub.args(["--hub", "--tap", &format!("near{site}"), "--sock"]).arg(&socket);
        self.spawn(hub)?;
        let began = Instant::now();
        while !socket.join("ctl").exists() {
            if began.elapsed() > Duration::from_secs(10) {
                bail!("vde_switch did not start; may this user open /dev/net/tun?");
            }
            pause(POLL_INTERVAL);
        }
        let mut filter = Command::new("wirefilter");
        filter.arg("-v").arg(format!("{}:tap://far{site}", socket.display()));
        filter.args(["-l", LOSS, "-d", &DELAYS_MS[site % DELAYS_MS.len()].to_string()]);
        self.spawn(filter)
    }

    /// Starts a program that ends with its standard input.
    fn spawn(&mut self, mut command: Command) -> anyhow::Result<()> {
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        self.links.push(command.spawn()?);
        Ok(())
    }
}

impl Drop for Internet {
    fn drop(&mut self) {
        for link in &mut self.links {
            // These fail only if the process has already exited.
            let _ = link.kill();
            let _ = link.wait();
        }
    }
}

/// Returns the firewall and NAT rules of a site. The counter `leaks` counts the packets for private
/// ranges that leave by the default route.
fn rules(kind: Kind) -> String {
    let inner = kind.inner_network().unwrap_or_default();
    let publish = match kind {
        Kind::Cloud | Kind::Container | Kind::HiddenSources => {
            format!("iifname wan tcp dport {PORT} dnat ip to {inner}.2;")
        }
        Kind::OtherPort => {
            format!("iifname wan tcp dport {OTHER_PORT} dnat ip to {inner}.2:{PORT};")
        }
        _ => String::new(),
    };
    let masquerade = match kind {
        Kind::Symmetric => "oifname wan masquerade fully-random;",
        Kind::HiddenSources => "oifname wan masquerade; oifname lan masquerade;",
        _ if inner.is_empty() => "",
        _ => "oifname wan masquerade;",
    };
    let input = match kind {
        Kind::BrokenIpv6 => "iifname wan meta nfproto ipv6 meta l4proto tcp drop;",
        Kind::Firewall | Kind::Cloud | Kind::Home | Kind::Symmetric => {
            "iifname wan meta nfproto ipv4 ct state != established drop;"
        }
        _ => "",
    };
    format!(
        "table inet site {{
            counter leaks {{}}
            chain enter {{ type nat hook prerouting priority -100; {publish} }}
            chain leave {{ type nat hook postrouting priority 100; {masquerade} }}
            chain input {{ type filter hook input priority 0; {input} }}
            chain count {{ type filter hook postrouting priority 200; oifname wan ip daddr {PRIVATE_RANGES} counter name leaks; }}
        }}"
    )
}

/// Returns how many packets for private ranges have left a site by its default route.
pub(super) fn leaks(site: usize) -> anyhow::Result<u64> {
    let list = ["netns", "exec", &edge(site), "nft", "list", "counter", "inet", "site", "leaks"];
    let text = String::from_utf8(Command::new("ip").args(list).output()?.stdout)?;
    let mut words = text.split_whitespace().skip_while(|word| *word != "packets");
    Ok(words.nth(1).context("nft shows no counter")?.parse()?)
}

/// Which side may open connections while the other is held back.
#[derive(Clone, Copy, Debug)]
pub(super) enum First {
    Host,
    Peers,
}

/// Drops the new connections of the side that is not first, until [`release`].
pub(super) fn hold_back(namespace: &str, first: First) -> anyhow::Result<()> {
    let hook = match first {
        First::Host => "input",
        First::Peers => "output",
    };
    nft(
        namespace,
        &format!(
            "table inet hold {{ chain syn {{ type filter hook {hook} priority -10; \
         tcp dport != 7880 tcp flags & (syn | ack) == syn drop; }}; }}"
        ),
    )
}

pub(super) fn release(namespace: &str) -> anyhow::Result<()> {
    nft(namespace, "delete table inet hold")
}

/// Gives a site's router another public address. The kernel forgets the old one's NAT entries.
pub(super) fn change_address(site: usize) -> anyhow::Result<()> {
    configure(
        &edge(site),
        &format!(
            "address del {}/24 dev wan\naddress add {}/24 dev wan\nroute add default via 11.77.0.254",
            public_ip(site),
            public_ip(site + 100)
        ),
    )
}
