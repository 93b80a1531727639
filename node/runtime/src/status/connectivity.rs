//! How peers reach this node, and which participants it cannot exchange tasks with.

use std::collections::BTreeSet;

use ganglion_api::condition::{Connectivity, UnreachablePeer};
use ganglion_api::states::{NodeRole, Reach};
use ganglion_api::types::Status;
use ganglion_consensus::ledger::State;
use ganglion_types::{Hotkey, Role};

use super::view::View;
use crate::network::peers::Network;

/// Maximum number of uids named for each role.
const LISTED_MAX: usize = 10;

/// Returns the node's present connectivity.
#[must_use]
pub fn connectivity(view: &View, network: &dyn Network) -> Connectivity {
    let listen = network.listen();
    let circuits = listen.iter().filter_map(|address| address.strip_suffix("/p2p-circuit"));
    let relays: BTreeSet<&str> = circuits.filter_map(|relay| relay.rsplit('/').next()).collect();
    let failed = network.unconnectable();
    Connectivity {
        confirmed: network.confirmed(),
        relays: relays.len(),
        unreachable: view.read(|now| counterparts(&now.state, &now.hotkey, &failed)),
    }
}

/// Returns those of `hotkeys` with which `me` exchanges tasks, by uid.
fn counterparts(state: &State, me: &Hotkey, hotkeys: &[Hotkey]) -> Vec<UnreachablePeer> {
    let Some(own) = state.uid_of(me).and_then(|uid| state.participant(uid)) else {
        return Vec::new();
    };
    let hotkeys: BTreeSet<&Hotkey> = hotkeys.iter().collect();
    let listed = state.participants().filter(|(_, other)| {
        let is_counterpart = other.is_member() || (own.is_member() && other.role == Role::Miner);
        is_counterpart && hotkeys.contains(&other.hotkey)
    });
    let listed = listed.map(|(uid, other)| UnreachablePeer {
        hotkey: other.hotkey.to_string(),
        uid: uid.get(),
        role: other.role.into(),
    });
    listed.collect()
}

/// Sets the gauge of unreachable participants.
pub fn record_connectivity(connectivity: &Connectivity) {
    for role in [Role::Validator, Role::Miner] {
        let count = connectivity.unreachable.iter().filter(|peer| peer.role == role.into()).count();
        let count = u32::try_from(count).unwrap_or(u32::MAX);
        metrics::gauge!("ganglion_unreachable_participants", "role" => role.name()).set(count);
    }
}

/// Says how peers reach the node, or `None` if the report does not say.
#[must_use]
pub fn reached_text(report: &Status) -> Option<String> {
    let network = report.network.as_ref()?;
    let direct = match (network.confirmed.as_slice(), &report.reach) {
        ([], Reach::Public) => Some("directly".to_owned()),
        ([], _) => None,
        (addresses, _) => Some(format!("directly at {}", addresses.join(" and "))),
    };
    let relayed = match network.relays {
        0 => None,
        1 => Some("through 1 relay".to_owned()),
        relays => Some(format!("through {relays} relays")),
    };
    Some(match (direct, relayed) {
        (Some(direct), Some(relayed)) => format!("{direct}, and {relayed}"),
        (Some(only), None) | (None, Some(only)) => only,
        (None, None) if report.is_hidden() => {
            "not at all: the node is behind NAT and has no relay yet".into()
        }
        (None, None) => "unknown: no peer on the internet has tested it".into(),
    })
}

/// Names the participants that the node cannot connect to, as `validator uid 1; miner uids 4, 7`.
#[must_use]
pub fn unreachable_text(report: &Status) -> Option<String> {
    let unreachable = &report.network.as_ref()?.unreachable;
    let of_role = |role: NodeRole| {
        let peers = unreachable.iter().filter(|peer| peer.role == role);
        let uids: Vec<String> = peers.map(|peer| peer.uid.to_string()).collect();
        let listed = uids[..uids.len().min(LISTED_MAX)].join(", ");
        match uids.len() {
            0 => None,
            1 => Some(format!("{role} uid {listed}")),
            2..=LISTED_MAX => Some(format!("{role} uids {listed}")),
            all => Some(format!("{role} uids {listed} and {} more", all - LISTED_MAX)),
        }
    };
    let parts: Vec<String> =
        [NodeRole::Validator, NodeRole::Miner].into_iter().filter_map(of_role).collect();
    (!parts.is_empty()).then(|| parts.join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::genesis;

    #[test]
    fn a_miner_misses_only_the_committee_and_a_member_also_the_miners() {
        let state = genesis(true);
        let everyone: Vec<Hotkey> = state.participants().map(|(_, all)| all.hotkey).collect();
        let roles_missed_by = |role| {
            let (_, me) = state.participants().find(|(_, me)| me.role == role).unwrap();
            let missed = counterparts(&state, &me.hotkey, &everyone);
            missed.into_iter().map(|peer| peer.role.to_string()).collect::<BTreeSet<_>>()
        };
        assert_eq!(roles_missed_by(Role::Miner), ["validator".to_owned()].into());
        assert_eq!(roles_missed_by(Role::Validator).len(), 2);
        assert_eq!(counterparts(&state, &Hotkey::default(), &everyone), []);
    }
}
