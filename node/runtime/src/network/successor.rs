//! Notifies the operator when this node's subnet has been relaunched as a successor
//! (`docs/spec/relaunch.md`).
//!
//! A peer that has moved appears as a node of another subnet. Anyone can create a valid successor
//! manifest, so only bootnodes and committee members are asked for theirs, and only while this
//! subnet makes no progress. The operator decides whether to switch.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use ed25519_dalek::SigningKey;
use ganglion_config::invitation::{Invitation, PeerAddress};
use ganglion_consensus::ledger::{State, SuccessorError};
use ganglion_p2p::{self as p2p, Mismatch, MismatchKind, idle_pause};
use ganglion_types::{Hotkey, Manifest, Rao, SubnetId};
use tokio::time::{Instant, timeout};

use super::manifests;
use crate::status::notices::Level;
use crate::status::view::View;

const CONNECT_TIME: Duration = Duration::from_secs(10);
const FETCH_TIME: Duration = Duration::from_secs(60);
/// Minimum interval between manifest requests to one peer.
const RETRY: Duration = Duration::from_secs(20);
/// Maximum number of peer addresses in the invitation that the notice shows.
const ADDRESSES: usize = 3;

/// A bootnode or committee member that runs another subnet.
struct MovedPeer {
    hotkey: Hotkey,
    stake: Rao,
    name: String,
    invitation: Invitation,
}

/// The last request for a peer's manifest.
struct Inquiry {
    at: Instant,
    /// The id of the subnet whose manifest was fetched; `None` if the request failed.
    fetched: Option<SubnetId>,
    /// The peer's stake and the notice text, if the fetched manifest describes a successor.
    notice: Option<(Rao, String)>,
}

/// Maintains the notice `successor`. Runs until it is aborted.
pub(crate) async fn watch(view: View, network: p2p::Handle, bootnodes: BTreeSet<Hotkey>) {
    let mut inquiries = BTreeMap::<Hotkey, Inquiry>::new();
    let mut epoch = view.state().epoch();
    loop {
        idle_pause().await;
        let state = view.state();
        let has_advanced = state.epoch() != epoch;
        epoch = state.epoch();
        if has_advanced {
            inquiries.clear();
        }

        let best = inquiries.values().filter_map(|inquiry| inquiry.notice.clone()).max();
        view.notices().update("successor", best.map(|(_, text)| (Level::Problem, text)));

        if has_advanced || (view.condition().current && !is_halted(&view)) {
            continue;
        }

        let all = network
            .mismatches()
            .into_iter()
            .filter_map(|mismatch| moved(&state, &network, &mismatch));
        let all = all.filter(|peer| !peer.stake.is_zero() || bootnodes.contains(&peer.hotkey));
        let due = all.filter(|peer| {
            inquiries.get(&peer.hotkey).is_none_or(|last| {
                last.fetched != Some(peer.invitation.subnet) && last.at.elapsed() >= RETRY
            })
        });
        if let Some(peer) = due.min_by_key(|peer| inquiries.get(&peer.hotkey).map(|last| last.at)) {
            let hotkey = peer.hotkey;
            let inquiry = tokio::task::spawn_blocking(move || inquire(&state, &peer)).await;
            inquiries.extend(inquiry.map(|inquiry| (hotkey, inquiry)));
        }
    }
}

fn is_halted(view: &View) -> bool {
    view.notices().list().iter().any(|notice| notice.code == "halted")
}

fn moved(state: &State, network: &p2p::Handle, mismatch: &Mismatch) -> Option<MovedPeer> {
    let MismatchKind::Subnet(subnet) = mismatch.kind else { return None };
    let peer = network.peers().into_iter().find(|peer| peer.peer_id == mismatch.peer_id)?;
    let member = state
        .participants()
        .find(|(_, participant)| participant.hotkey == peer.hotkey && participant.is_member());
    let (name, stake) = match member {
        Some((uid, validator)) => (format!("the validator with uid {uid}"), validator.stake),
        None => (format!("the bootnode {}", mismatch.bootnode.as_ref()?), Rao::ZERO),
    };
    let others =
        peer.addresses.iter().filter(|address| Some(*address) != mismatch.bootnode.as_ref());
    let candidates = mismatch.bootnode.iter().chain(others);
    let addresses = candidates.filter_map(|address| PeerAddress::at(address, &peer.peer_id).ok());
    let invitation = Invitation::new(subnet, addresses.take(ADDRESSES).collect(), None).ok()?;
    Some(MovedPeer { hotkey: peer.hotkey, stake, name, invitation })
}

/// Fetches the peer's manifest and checks whether it is a successor. Blocks for up to
/// [`FETCH_TIME`].
fn inquire(state: &State, peer: &MovedPeer) -> Inquiry {
    let manifest = fetch(&peer.invitation);
    let text = manifest.as_ref().and_then(|manifest| notice(state, peer, manifest));
    Inquiry {
        at: Instant::now(),
        fetched: manifest.map(|_| peer.invitation.subnet),
        notice: text.map(|text| (peer.stake, text)),
    }
}

/// Fetches the other subnet's manifest on a single-threaded runtime with logging and metrics
/// disabled, so that the temporary network does not appear in the node's own.
fn fetch(invitation: &Invitation) -> Option<Manifest> {
    let _log = tracing::subscriber::set_default(tracing::subscriber::NoSubscriber::new());
    let _metrics = metrics::set_default_local_recorder(&metrics::NoopRecorder);
    let mut seed = [0; 32];
    getrandom::fill(&mut seed).ok()?;
    let fetch = manifests::fetch(invitation, SigningKey::from_bytes(&seed), CONNECT_TIME, |_| {});
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
    let fetched = runtime.block_on(async { timeout(FETCH_TIME, fetch).await });
    Some(fetched.ok()?.ok()?.manifest)
}

fn notice(state: &State, peer: &MovedPeer, manifest: &Manifest) -> Option<String> {
    let succession = manifest.succession()?;
    let MovedPeer { name, invitation, .. } = peer;
    let subnet = invitation.subnet;
    let epoch = succession.epoch;
    match state.check_successor(manifest) {
        Ok(()) => Some(format!(
            "The subnet has a successor, {subnet}, which {name} runs. It continues this node's ledger \
             without {} of the validators. If the operators that you trust have moved, run \
             `ganglion join {invitation}`.",
            succession.without.len()
        )),
        Err(SuccessorError::OtherEpoch { named, ours }) if named > ours => Some(format!(
            "The subnet may have a successor, {subnet}, which {name} runs. It claims to continue epoch \
             {epoch}, which this node lacks and cannot check. If the operators that you trust confirm \
             that id, get its manifest from them and run `ganglion subnet switch FILE --unverified`."
        )),
        Err(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::{close, genesis, hotkey};

    use super::*;

    #[test]
    fn only_a_valid_successor_of_the_last_epoch_is_offered() {
        let before = genesis(true);
        let last = close(&before, Vec::new()).state;
        let successor = last.successor(&[hotkey(2)].into(), last.chain().time).unwrap();
        let address = PeerAddress::at("127.0.0.1:1", &p2p::peer_id(&hotkey(1)).unwrap()).unwrap();
        let invitation = Invitation::new(successor.subnet_id(), vec![address], None).unwrap();
        let peer = MovedPeer { hotkey: hotkey(1), stake: Rao::ZERO, name: "a".into(), invitation };
        let text = notice(&last, &peer, &successor).unwrap();
        assert_eq!(text.parse().as_ref(), Ok(&peer.invitation));
        assert!(notice(&before, &peer, &successor).unwrap().contains("cannot check"));
        assert_eq!(notice(&close(&last, Vec::new()).state, &peer, &successor), None);
        assert_eq!(notice(&last, &peer, before.manifest()), None);
        let mut forged = successor;
        forged.participants[0].stake = Rao::new(1);
        assert_eq!(notice(&last, &peer, &forged), None);
    }
}
