//! Notices about peers that respond with an unexpected subnet, protocol version or peer id.

use ganglion_p2p::{Mismatch, MismatchKind};
use ganglion_types::{PROTOCOL_VERSION, SubnetId};

use crate::status::notices::Level;
use crate::status::view::View;

/// Sets or clears the notices `other_subnet` and `wrong_peer_id`. Returns whether the node is
/// isolated because a bootnode belongs to another subnet.
pub fn report(view: &View, mismatches: &[Mismatch], in_contact: bool) -> bool {
    let state = view.state();
    let own = *state.subnet();
    let parent = state.manifest().succession().map(|succession| succession.subnet);
    let notice = |wrong_id: bool| {
        let found = mismatches.iter();
        let found =
            found.filter(|mismatch| matches!(mismatch.kind, MismatchKind::PeerId(_)) == wrong_id);
        // Anyone can connect, so peers other than bootnodes are reported only while the node is
        // isolated.
        let found = found.filter(|mismatch| {
            mismatch.bootnode.is_some() || (!in_contact && mismatch.kind != MismatchKind::Program)
        });
        let first = found.max_by_key(|mismatch| mismatch.bootnode.is_some())?;
        let is_cause = first.bootnode.is_some() && !in_contact;
        let level = if is_cause { Level::Problem } else { Level::Warning };
        Some((
            level,
            format!("{}. {}", describe(first, &own), remedy(&first.kind, parent, in_contact)),
        ))
    };
    // Peers that have moved to a successor subnet are not misconfigured.
    let other_subnet = if view.notices().is_set("successor") { None } else { notice(false) };
    let is_cause = other_subnet.as_ref().is_some_and(|(level, _)| *level == Level::Problem);
    view.notices().update("other_subnet", other_subnet);
    view.notices().update("wrong_peer_id", notice(true));
    is_cause
}

/// Describes the peer with its reported and expected values, in one sentence without a full stop.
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

/// `parent` is the subnet from which this one was relaunched.
fn remedy(kind: &MismatchKind, parent: Option<SubnetId>, in_contact: bool) -> &'static str {
    match *kind {
        MismatchKind::Subnet(theirs) if Some(theirs) == parent => {
            "That is the subnet from before the relaunch. Its operator moves the node with \
             `ganglion join` and an invitation to this one."
        }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_of_the_parent_subnet_is_told_to_follow() {
        let parent = SubnetId::new([1; 32]);
        let kind = MismatchKind::Subnet(parent);

        assert!(remedy(&kind, Some(parent), false).contains("before the relaunch"));
        assert!(remedy(&kind, None, false).contains("Compare the id"));
    }
}
