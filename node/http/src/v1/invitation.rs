//! `GET /v1/invitation`.

use std::cmp::Reverse;

use axum::Json;
use axum::extract::State;
use ganglion_api::invitation::InvitationReport;
use ganglion_api::states::{self, Reach};
use ganglion_config::invitation::{Invitation, PeerAddress, Scope};
use ganglion_config::keys::peer_id;
use ganglion_persist::snapshots::Checkpoint;
use ganglion_storage::Reader;
use ganglion_types::{Canonical as _, Hotkey, Snapshot, limits};

use crate::{ApiError, App, Shared};

/// Maximum number of addresses in the invitation, and of this node's own among them.
const ADDRESSES: usize = 4;
const OWN_ADDRESSES: usize = 2;

/// The invitation with which others join this subnet.
#[utoipa::path(
    get, path = "/invitation", operation_id = "invitation", tag = "subnet",
    responses((
        status = 200,
        description = "The addresses of this node and of connected validators.",
        body = InvitationReport
    ))
)]
pub(crate) async fn get(State(app): Shared) -> Result<Json<InvitationReport>, ApiError> {
    app.read(|app| {
        let subnet = *app.context.view.state().subnet();
        let invitation = Invitation::new(subnet, addresses(app), checkpoint(&app.reader()?))
            .map_err(|_| ApiError::not_found("this node knows no TCP address to invite to"))?;
        Ok(Json(InvitationReport {
            line: invitation.to_string(),
            subnet: subnet.to_hex(),
            addresses: invitation.bootnodes(),
            scope: states::Scope::named(invitation.scope().name()),
            checkpoint: invitation.checkpoint.map(|checkpoint| checkpoint.to_string()),
        }))
    })
    .await
}

fn addresses(app: &App) -> Vec<PeerAddress> {
    let network = &app.context.network;
    let now = app.now();
    let external = network.external();
    let has_external = !external.is_empty();
    let mut own = [external, network.confirmed()].concat();
    if !has_external {
        let listen = network.listen().into_iter().filter(|address| !own.contains(address));
        own.extend(listen.collect::<Vec<_>>());
    }
    let committee = now.state.committee();
    let stake = |hotkey: &Hotkey| {
        committee.iter().find(|member| member.hotkey == *hotkey).map(|member| member.stake)
    };
    let mut peers = network.peers();
    // A peer that advertises a relay address is behind NAT.
    let is_relayed = |address: &String| address.contains("/p2p-circuit");
    peers.retain(|peer| peer.connected && !peer.relayed && !peer.addresses.iter().any(is_relayed));
    peers.sort_by_cached_key(|peer| Reverse(stake(&peer.hotkey)));
    let peers = peers.iter().filter_map(|peer| {
        let address = dialable(&peer.addresses, &peer.hotkey).into_iter().next()?;
        Some((address, stake(&peer.hotkey).is_some()))
    });
    choose(dialable(&own, &now.hotkey), peers.collect(), network.reach() == Reach::BehindNat)
}

/// Returns a peer's directly dialable addresses, widest scope first.
fn dialable(addresses: &[String], hotkey: &Hotkey) -> Vec<PeerAddress> {
    let id = peer_id(hotkey).to_string();
    // Skip link-local addresses, which are unusable without an interface name.
    let direct = addresses
        .iter()
        .filter(|address| !address.contains("/p2p/") && !address.starts_with("/ip6/fe80:"));
    let mut found: Vec<_> =
        direct.filter_map(|address| PeerAddress::at(address, &id).ok()).collect();
    found.sort_by_key(|address| Reverse(address.scope()));
    found
}

/// Selects this node's best addresses, then those of `peers`, whose flag marks committee members.
/// Anyone can become a peer, so a non-member is included only if its scope is wider than this
/// node's.
fn choose(
    mut own: Vec<PeerAddress>,
    mut peers: Vec<(PeerAddress, bool)>,
    is_behind_nat: bool,
) -> Vec<PeerAddress> {
    let best = own.first().map(PeerAddress::scope);
    // A new node may have only IPv4 or only IPv6, so include the best address of each.
    let is_ipv6 = |address: &PeerAddress| address.as_str().starts_with("/ip6/");
    let other = own
        .iter()
        .find(|address| is_ipv6(address) != is_ipv6(&own[0]) && address.scope() > Scope::Loopback)
        .cloned();
    own.retain(|address| Some(address.scope()) == best);
    if let Some(other) = other {
        own.insert(1, other);
    }
    own.truncate(OWN_ADDRESSES);

    // Assume this node's narrowest scope: home routers assign public IPv6 addresses, but block
    // connections to them.
    let best = own.iter().map(PeerAddress::scope).min();
    peers.retain(|(address, is_member)| {
        Some(address.scope()) > best || (*is_member && Some(address.scope()) == best)
    });
    peers.sort_by_key(|(address, _)| Reverse(address.scope()));

    let is_public_ipv4 =
        |address: &PeerAddress| address.scope() == Scope::Public && !is_ipv6(address);
    // One peer's word can put this node behind NAT, which must not remove the only members.
    let members = || peers.iter().filter(|(_, is_member)| *is_member).map(|peer| &peer.0);
    let has_only_private_members = members().next().is_some() && !members().any(is_public_ipv4);
    let is_on_internet =
        (is_behind_nat && !has_only_private_members) || own.iter().any(is_public_ipv4);

    let mut all: Vec<_> = own.into_iter().chain(peers.into_iter().map(|peer| peer.0)).collect();
    if all.iter().any(|address| address.scope() > Scope::Loopback) {
        all.retain(|address| address.scope() > Scope::Loopback);
    }
    // A private bootnode makes a new node dial private addresses all over the subnet. A peer's
    // public address alone proves nothing: its port may be closed.
    if is_on_internet && all.iter().any(is_public_ipv4) {
        all.retain(|address| address.scope() == Scope::Public);
    }
    all.truncate(ADDRESSES);
    all
}

/// Returns the newest snapshot's cut as a checkpoint, if this node cannot serve a sync from
/// genesis.
fn checkpoint(reader: &Reader) -> Option<Checkpoint> {
    reader.complete_from().filter(|first| *first > 1)?;
    let files = reader.snapshots();
    let header = files.part(*files.epochs().ok()?.last()?, 0).ok()??;
    let snapshot = Snapshot::from_bytes(&header, limits::RPC_BYTES).ok()?;
    Some(Checkpoint::Cut(snapshot.epoch, snapshot.cut))
}

#[cfg(test)]
mod tests {
    use ganglion_config::keys::KeyPair;

    use super::*;

    fn chosen(own: &[&str], peers: &[(&str, bool)]) -> Vec<String> {
        chosen_behind(own, peers, false)
    }

    fn chosen_behind(own: &[&str], peers: &[(&str, bool)], is_behind_nat: bool) -> Vec<String> {
        let hotkey = KeyPair::from_seed(&[1; 32]).hotkey();
        let at = |hosts: &[&str]| {
            let addresses: Vec<_> = hosts
                .iter()
                .map(|host| format!("/ip{}/{host}/tcp/1", if host.contains(':') { 6 } else { 4 }))
                .collect();
            dialable(&addresses, &hotkey)
        };
        let peers = peers.iter().map(|(host, is_member)| (at(&[host]).remove(0), *is_member));
        let host = |address: PeerAddress| address.as_str().split('/').nth(2).unwrap().to_owned();
        choose(at(own), peers.collect(), is_behind_nat).into_iter().map(host).collect()
    }

    #[test]
    fn selects_the_addresses_with_the_widest_scope() {
        let peers = [("10.0.0.2", true), ("203.0.113.2", true), ("203.0.113.3", false)];
        assert_eq!(chosen(&["127.0.0.1", "203.0.113.1"], &peers), ["203.0.113.1", "203.0.113.2"]);
        assert_eq!(chosen(&["127.0.0.1"], &peers), ["203.0.113.2", "203.0.113.3", "10.0.0.2"]);
        assert_eq!(chosen(&["10.0.0.1"], &[("10.0.0.2", true); 9]).len(), ADDRESSES);
        let home = ["fe80::1", "2001:db8::1", "2001:db8::2", "10.0.0.1"];
        assert_eq!(chosen(&home, &peers[2..]), ["2001:db8::1", "10.0.0.1", "203.0.113.3"]);
        assert_eq!(chosen_behind(&home, &peers[2..], true), ["2001:db8::1", "203.0.113.3"]);
        assert_eq!(chosen(&["2001:db8::1", "203.0.113.1", "10.0.0.1"], &peers[..1]).len(), 2);
        assert_eq!(chosen_behind(&home, &[], true), ["2001:db8::1", "10.0.0.1"]);
        let vpn = chosen_behind(&["10.0.0.1"], &[peers[0], peers[2]], true);
        assert_eq!(vpn, ["10.0.0.1", "203.0.113.3", "10.0.0.2"]);
        assert_eq!(chosen(&["127.0.0.1"], &[]), ["127.0.0.1"]);
    }
}
