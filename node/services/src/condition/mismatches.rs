//! Notices about peers that answer, but are not the expected nodes of this subnet.

use ganglion_p2p::{Mismatch, MismatchKind};
use ganglion_types::{PROTOCOL_VERSION, SubnetId};

use crate::notices::Level;
use crate::view::View;

/// Sets or clears `other_subnet` and `wrong_peer_id`. Returns whether a bootnode of another subnet explains
/// why the node has no contact.
pub fn report(view: &View, mismatches: &[Mismatch], in_contact: bool) -> bool {
    let own = *view.state().subnet();
    let notice = |wrong_id: bool| {
        let found = mismatches.iter();
        let found = found.filter(|one| matches!(one.kind, MismatchKind::PeerId(_)) == wrong_id);
        // Anybody can connect, so other peers than bootnodes count only while there is no contact.
        let found = found.filter(|one| {
            one.bootnode.is_some() || (!in_contact && one.kind != MismatchKind::Program)
        });
        let first = found.max_by_key(|one| one.bootnode.is_some())?;
        let is_cause = first.bootnode.is_some() && !in_contact;
        let level = if is_cause { Level::Problem } else { Level::Warning };
        Some((level, format!("{}. {}", describe(first, &own), remedy(first, in_contact))))
    };
    // Peers that have moved to a successor are not misconfigured.
    let other_subnet = notice(false).filter(|_| !view.notices().is_set("successor"));
    let is_cause = other_subnet.as_ref().is_some_and(|(level, _)| *level == Level::Problem);
    view.notices().update("other_subnet", other_subnet);
    view.notices().update("wrong_peer_id", notice(true));
    is_cause
}

/// One sentence, without a full stop, that names the peer, what it reports and what was expected.
#[must_use]
pub fn describe(mismatch: &Mismatch, own: &SubnetId) -> String {
    let peer = match &mismatch.bootnode {
        Some(address) => format!("Bootnode {address}"),
        None => format!("Peer {}", mismatch.peer_id),
    };
    match &mismatch.kind {
        MismatchKind::Subnet(theirs) => {
            format!(
                "{peer} runs another subnet, {theirs}, but this node's manifest is that of {own}"
            )
        }
        MismatchKind::Version(theirs) => format!(
            "{peer} uses version {theirs} of the network protocol, but this node uses version \
             {PROTOCOL_VERSION}"
        ),
        MismatchKind::PeerId(theirs) => format!(
            "{peer} has the peer id {theirs}, but its configured address ends in {}",
            mismatch.peer_id
        ),
        _ => format!("{peer} is not a Ganglion node"),
    }
}

const fn remedy(mismatch: &Mismatch, in_contact: bool) -> &'static str {
    match mismatch.kind {
        MismatchKind::Subnet(_) if !in_contact => {
            "Compare the id with the one that the subnet's founder published: if this node's is wrong, \
             set up a new node with `ganglion join`; otherwise correct `bootnodes`."
        }
        MismatchKind::Version(_) => "Upgrade the older of the two nodes.",
        _ => {
            "Ask its operator for the address that `ganglion status` shows there, and correct `bootnodes`."
        }
    }
}
