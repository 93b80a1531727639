//! Slashing protection: the cases in which a validator must not sign, so that it never equivocates.

use ganglion_consensus::agreement::TimerKind;
use ganglion_subnet::{Channel, Effect, GossipToken, Input, Now, Participant, Recovered, Timer};
use ganglion_types::proto::{self, request::Request, response::Response};
use ganglion_types::{
    AgreementMessage, Body, Canonical as _, CutId, Epoch, Hotkey, InclusionList, Item, Kind,
    ListBody, Operation, Phases, RegistryOp, Role, Round, Uid, Vote, VoteType, sign,
};

use crate::chain::{self, Chain};
use crate::cluster::{Cluster, EPOCH_MS, key, manifest};

const STAKES: [u64; 4] = [28, 26, 24, 22];
const VALIDATORS: [usize; 4] = [0, 1, 2, 3];

fn cluster(seed: u64) -> Cluster {
    Cluster::new(seed, manifest(&STAKES, 2), &[50, 90], 0)
}

impl Chain {
    /// Returns one of the validators with a new data directory.
    fn validator(&self, number: u16) -> Participant {
        let signed = Some(Epoch::GENESIS);
        self.begin(Some(chain::key(number)), Recovered { signed, ..Recovered::default() })
    }

    /// Returns a validator's signed, empty inclusion list for `epoch`.
    fn list(&self, number: u16, epoch: u64) -> Vec<u8> {
        let list = InclusionList {
            signer: sign::hotkey_of(&chain::key(number)),
            epoch: Epoch::new(epoch),
            time: self.manifest.genesis_time,
            body: ListBody::new(Vec::new()).unwrap().digest(),
            count: 0,
        };
        let item =
            Item::sign(self.manifest.subnet_id(), Body::InclusionList(list), &chain::key(number));
        AgreementMessage::List(item).to_bytes()
    }
}

#[test]
fn without_its_log_a_validator_is_mute_at_that_height_and_signs_again_later() {
    let mut cluster = cluster(21);
    assert!(cluster.run_to_epoch(&VALIDATORS, 2, 4 * EPOCH_MS));
    // Validator 3 has signed a list for epoch 3, and perhaps votes.
    assert!(cluster.run_until(2 * EPOCH_MS, |cluster| cluster.host(3).sent_epochs.contains(&3)));
    cluster.kill(3);
    cluster.disk(3).log_lost = true;
    cluster.start(3);
    assert!(cluster.run_to_epoch(&VALIDATORS, 3, 3 * EPOCH_MS));
    assert!(
        !cluster.host(3).sent_epochs.contains(&3),
        "it signed at a height whose record is lost"
    );
    assert!(!cluster.host(3).signing);
    cluster.run_until(4 * EPOCH_MS, |cluster| cluster.host(3).signing);
    assert!(cluster.host(3).signing, "it never signed again");
    let next = cluster.state(3).epoch().get() + 2;
    assert!(cluster.run_to_epoch(&VALIDATORS, next, 4 * EPOCH_MS));
    assert!(cluster.host(3).sent_epochs.contains(&next));
    cluster.assert_one_cut_per_epoch();
}

/// There is no listening period at the first height, so only the log keeps a validator from
/// equivocating.
#[test]
fn a_validator_that_restarts_in_the_first_epoch_does_not_equivocate() {
    let mut cluster = cluster(20);
    // Less than 2/3 of stake is online, so epoch 1 stays open and its signed messages still matter.
    cluster.kill(1);
    cluster.kill(2);
    assert!(cluster.run_until(2 * EPOCH_MS, |cluster| cluster.host(3).sent_epochs.contains(&1)));
    let first_lists = cluster.host(3).sent_lists.clone();
    assert_eq!(first_lists.len(), 1);
    cluster.kill(3);
    cluster.run_until(EPOCH_MS / 5, |_| false);
    cluster.start(3);
    assert!(cluster.run_until(2 * EPOCH_MS, |cluster| cluster.host(3).sent_epochs.contains(&1)));
    assert_eq!(cluster.host(3).sent_lists, first_lists, "it signed a second list of one epoch");
    cluster.start(1);
    cluster.start(2);
    assert!(cluster.run_to_epoch(&VALIDATORS, 2, 6 * EPOCH_MS));
    cluster.assert_one_cut_per_epoch();
}

/// The durable lists name weight vectors that the cut must include, so the members that listed them
/// must have stored them too.
#[test]
fn a_subnet_that_restarts_as_a_whole_after_its_lists_closes_the_epoch() {
    let mut cluster = cluster(25);
    let all = [0, 1, 2, 3, 4, 5];
    assert!(cluster.run_to_epoch(&VALIDATORS, 3, 6 * EPOCH_MS));
    let listed =
        |cluster: &Cluster| VALIDATORS.iter().all(|at| cluster.host(*at).sent_epochs.contains(&4));
    assert!(cluster.run_until(2 * EPOCH_MS, listed));
    all.into_iter().for_each(|at| cluster.kill(at));
    all.into_iter().for_each(|at| cluster.start(at));
    assert!(cluster.run_to_epoch(&VALIDATORS, 4, 3 * EPOCH_MS), "epoch 4 cannot close any more");
    let items = &cluster.host(0).bundles[&4].items;
    assert!(items.iter().any(|item| item.kind() == Kind::Weights), "nothing was listed");
    cluster.assert_one_cut_per_epoch();
}

/// Replaying the log reaches the decision that the previous process could not store.
#[test]
fn an_epoch_decided_from_the_log_leaves_the_next_one_its_window() {
    let mut cluster = Cluster::new(26, manifest(&[50], 1), &[50], 0);
    assert!(cluster.run_to_epoch(&[0], 2, 4 * EPOCH_MS));
    cluster.kill(0);
    cluster.disk(0).fails_at = Some(3);
    cluster.start(0);
    assert!(cluster.run_until(3 * EPOCH_MS, |cluster| cluster.host(0).failed));
    cluster.kill(0);
    (cluster.disk(0).fails_at, cluster.disk(0).failed) = (None, false);
    cluster.start(0);
    assert!(cluster.run_to_epoch(&[0], 3, EPOCH_MS / 2), "the log leads to no decision");
    let decided = cluster.now;
    assert!(cluster.run_to_epoch(&[0], 4, 3 * EPOCH_MS));
    let least = EPOCH_MS / 1_000 * u64::from(Phases::default().least_window);
    assert!(cluster.now - decided >= least, "after {} ms", cluster.now - decided);
}

#[test]
fn a_proposer_that_restarts_waits_for_the_lists_of_a_quorum() {
    let mut cluster = cluster(27);
    assert!(cluster.run_to_epoch(&VALIDATORS, 3, 6 * EPOCH_MS));
    cluster.drops_proposals = true;
    let voted = |cluster: &Cluster| {
        VALIDATORS.iter().all(|at| cluster.host(*at).timeouts.contains_key(&TimerKind::Propose))
    };
    assert!(cluster.run_until(4 * EPOCH_MS, voted));
    VALIDATORS.into_iter().for_each(|at| cluster.kill(at));
    cluster.drops_proposals = false;
    VALIDATORS.into_iter().for_each(|at| cluster.start(at));
    assert!(cluster.run_to_epoch(&VALIDATORS, 4, 3 * EPOCH_MS));
    let odd = VALIDATORS.iter().flat_map(|at| &cluster.host(*at).odd);
    let invalid: Vec<&String> = odd.filter(|note| note.contains("invalid cut")).collect();
    assert!(invalid.is_empty(), "{invalid:?}");
}

#[test]
fn a_restarted_validator_listens_one_epoch_length_before_it_signs() {
    let mut cluster = cluster(22);
    assert!(cluster.run_to_epoch(&VALIDATORS, 2, 4 * EPOCH_MS));
    cluster.kill(3);
    assert!(cluster.run_to_epoch(&[0, 1, 2], 4, 3 * EPOCH_MS));
    cluster.start(3);
    let began = cluster.now;
    assert!(cluster.run_until(3 * EPOCH_MS, |cluster| cluster.host(3).signing));
    let silent = cluster.now - began;
    assert!((EPOCH_MS..2 * EPOCH_MS).contains(&silent), "silent for {silent} ms");
    assert!(cluster.host(3).bundles.contains_key(&4), "it synced meanwhile");
}

/// Its peer shows a list of its key in the open epoch, but no vote. The others need its stake.
#[test]
fn a_validator_that_lost_its_disk_listens_and_then_closes_the_open_epoch() {
    let mut cluster = lost_its_disk_in_an_open_epoch(28);
    // Without a quorum, the process that signed that list could be waiting too.
    assert!(!cluster.run_until(4 * EPOCH_MS, |cluster| cluster.host(3).signing));
    cluster.start(1);
    assert!(cluster.run_until(4 * EPOCH_MS, |cluster| cluster.host(3).signing));
    assert!(cluster.run_to_epoch(&[0, 1, 3], 8, 10 * EPOCH_MS));
    assert_eq!(cluster.stopped, []);
    cluster.assert_one_cut_per_epoch();
}

/// Returns a cluster in which epoch 5 is open, validator 3 has signed a list for it and stopped,
/// and the others cannot close it.
fn stopped_in_an_open_epoch(seed: u64) -> Cluster {
    let mut cluster = cluster(seed);
    assert!(cluster.run_to_epoch(&VALIDATORS, 4, 8 * EPOCH_MS));
    cluster.kill(1);
    cluster.kill(2);
    assert!(cluster.run_until(3 * EPOCH_MS, |cluster| cluster.host(3).sent_epochs.contains(&5)));
    cluster.run_until(EPOCH_MS / 10, |_| false);
    cluster.kill(3);
    cluster
}

fn lost_its_disk_in_an_open_epoch(seed: u64) -> Cluster {
    let mut cluster = stopped_in_an_open_epoch(seed);
    cluster.lose_disk(3);
    cluster.start(3);
    assert!(cluster.run_to_epoch(&[3], 4, EPOCH_MS));
    cluster
}

#[test]
fn a_lost_disk_is_not_forgotten_by_restarting() {
    for listened in [100, EPOCH_MS / 2] {
        let mut cluster = lost_its_disk_in_an_open_epoch(29);
        for _ in 0..2 {
            cluster.run_until(listened, |_| false);
            cluster.kill(3);
            cluster.start(3);
        }
        cluster.run_until(EPOCH_MS - 100, |_| false);
        assert_eq!(cluster.stopped, [], "restarted after {listened} ms");
        assert!(!cluster.host(3).signing, "restarted after {listened} ms");
        cluster.start(1);
        cluster.start(2);
        assert!(cluster.run_to_epoch(&VALIDATORS, 5, 3 * EPOCH_MS));
        assert!(cluster.run_until(3 * EPOCH_MS, |cluster| cluster.host(3).signing));
        cluster.assert_one_cut_per_epoch();
    }
}

/// No peer has reported later epochs yet.
#[test]
fn a_new_directory_in_an_old_subnet_does_not_begin_with_the_first_epoch() {
    let mut cluster = cluster(31);
    assert!(cluster.run_to_epoch(&VALIDATORS, 2, 4 * EPOCH_MS));
    let all = [0, 1, 2, 3, 4, 5];
    all.into_iter().for_each(|at| cluster.kill(at));
    for at in [3, 4] {
        cluster.lose_disk(at);
        cluster.start(at);
    }
    cluster.run_until(EPOCH_MS - 500, |_| false);
    assert!(cluster.host(3).sent_epochs.is_empty() && !cluster.host(3).signing);
    cluster.start(0);
    assert!(cluster.run_to_epoch(&[3], 2, EPOCH_MS));
    assert!(cluster.host(3).sent_epochs.is_empty() && !cluster.host(3).signing);
    [1, 2, 5].into_iter().for_each(|at| cluster.start(at));
    assert!(cluster.run_to_epoch(&all, 4, 6 * EPOCH_MS));
    cluster.assert_one_cut_per_epoch();
}

/// One member gets each certificate first, delivers it, and claims to be far ahead.
#[test]
fn a_peer_that_feeds_epochs_one_by_one_cannot_prolong_the_listening_period() {
    let chain = Chain::new(4, 1, 8);
    let mut node = chain.validator(0);
    // The prepared epochs are all signed with its key, which is a separate reason to wait.
    node.disable_takeover_wait();
    let peer = Hotkey::new([7; 32]);
    let mut now = Now { mono: 0, wall: chain.manifest.genesis_time + 10_000_000 };
    let claim = proto::Status { epoch: 1_000_000, oldest: 1, ..proto::Status::default() };
    let mut asked = node.step(now, Input::Started);
    asked.extend(node.step(now, Input::Connected(peer)));
    for epoch in 1..=8 {
        // The node has synced up to epoch 4, and receives the inclusion lists of the later epochs.
        if epoch > 4 {
            for other in 1..4 {
                let (token, channel) = (GossipToken(0), Channel::Agreement);
                let bytes = chain.list(other, epoch);
                asked.extend(node.step(now, Input::Gossip { from: peer, token, channel, bytes }));
            }
        }
        let bundle = chain.bundles[epoch as usize - 1].to_proto();
        while node.state().epoch().get() < epoch {
            for effect in std::mem::take(&mut asked) {
                let Effect::Ask(id, from, request) = effect else { continue };
                let response = match request.request {
                    Some(Request::Epochs(_)) => {
                        Response::Epochs(proto::Epochs { epochs: vec![bundle.clone()] })
                    }
                    _ => Response::Status(claim.clone()),
                };
                let response = Some(proto::Response { response: Some(response) });
                asked.extend(node.step(now, Input::Response { id, from, response }));
            }
        }
        if epoch >= 4 {
            assert!(!node.may_sign());
            now.mono += EPOCH_MS / 4;
        }
    }
    let _ = node.step(now, Input::Timer(Timer::Listen));
    assert!(node.may_sign());
}

/// The node is no longer a validator by the time it has synced.
#[test]
fn a_former_validator_skips_the_listening_period() {
    let mut cluster = cluster(32);
    assert!(cluster.run_to_epoch(&VALIDATORS, 1, 3 * EPOCH_MS));
    cluster.kill(3);
    let op = RegistryOp {
        signer: *cluster.nodes[3].hotkey.as_bytes(),
        nonce: 0,
        valid_until: Epoch::new(5),
        operation: Operation::Serve { role: Role::Miner, seed_tail: None },
    };
    let item = Item::sign(*cluster.state(0).subnet(), Body::RegistryOp(op), &key(4));
    cluster.submit(0, item.to_bytes());
    assert!(cluster.run_to_epoch(&[0, 1, 2], 4, 5 * EPOCH_MS));
    assert_eq!(cluster.state(0).participant(Uid::new(3)).unwrap().role, Role::Miner);
    cluster.start(3);
    assert!(cluster.run_to_epoch(&[3], 4, EPOCH_MS));
    assert!(cluster.host(3).signing);
}

/// A standby node has every epoch, but no record of what another machine signed with the key that
/// it is given.
#[test]
fn a_key_without_slashing_protection_data_listens_before_it_signs() {
    let mut cluster = stopped_in_an_open_epoch(30);
    cluster.forget_signing(3);
    cluster.start(3);
    for restarted in [false, true] {
        cluster.run_until(EPOCH_MS - 100, |_| false);
        assert!(!cluster.host(3).signing, "restarted: {restarted}");
        cluster.kill(3);
        cluster.start(3);
    }
    cluster.start(1);
    cluster.start(2);
    assert!(cluster.run_to_epoch(&VALIDATORS, 7, 5 * EPOCH_MS));
    cluster.assert_one_cut_per_epoch();
}

#[test]
fn a_validator_stops_on_seeing_a_foreign_vote_signed_with_its_key() {
    let mut cluster = cluster(23);
    assert!(cluster.run_to_epoch(&VALIDATORS, 1, 3 * EPOCH_MS));
    assert!(cluster.run_until(2 * EPOCH_MS, |cluster| cluster.host(0).sent_epochs.contains(&2)));
    let subnet = *cluster.state(0).subnet();
    let cut = Some(CutId::new([7; 32]));
    let vote = Vote::sign(&subnet, VoteType::Prevote, Epoch::new(3), Round::new(0), cut, &key(1));
    assert!(cluster.run_to_epoch(&VALIDATORS, 2, 2 * EPOCH_MS));
    // Agreement on epoch 3 has begun here, so that the engine sees it.
    assert!(cluster.run_until(2 * EPOCH_MS, |cluster| cluster.host(0).sent_epochs.contains(&3)));
    let peer = cluster.nodes[1].hotkey;
    cluster.inject(0, peer, Channel::Agreement, AgreementMessage::Vote(vote).to_bytes());
    cluster.run_until(EPOCH_MS, |cluster| !cluster.stopped.is_empty());
    let (at, reason) = cluster.stopped.first().expect("the validator did not stop");
    assert_eq!(*at, 0);
    assert!(reason.contains("another process signs with this node's hotkey"), "{reason}");
}

#[test]
fn a_peer_that_claims_a_false_epoch_stalls_no_validator() {
    let mut cluster = cluster(24);
    assert!(cluster.run_to_epoch(&VALIDATORS, 2, 4 * EPOCH_MS));
    cluster.byzantine = Some(4);
    let behind = [0, 1, 2].map(|at| cluster.host(at).behind);
    cluster.kill(3);
    cluster.start(3);
    assert!(cluster.run_to_epoch(&VALIDATORS, 8, 8 * EPOCH_MS), "{:?}", cluster.cuts(0));
    cluster.assert_one_cut_per_epoch();
    // The restarted node is excluded, because it may really have to sync.
    assert_eq!([0, 1, 2].map(|at| cluster.host(at).behind), behind, "a false epoch was trusted");
    for at in VALIDATORS {
        assert!(cluster.host(at).signing, "node {at} does not sign");
        let weights = cluster.state(at).participants().filter(|(_, entry)| entry.permit);
        for (uid, entry) in weights {
            assert!(
                entry.last_update.get() >= 7,
                "uid {uid} set no weights since {}",
                entry.last_update
            );
        }
    }
}
