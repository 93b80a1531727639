//! Byzantine members try to stall an epoch by locking a member on a cut that the others do not vote
//! for.

use ganglion_consensus::agreement::proposer::proposer_order;
use ganglion_consensus::certificate::{Committee, Member};
use ganglion_consensus::ledger::execute;
use ganglion_subnet::Channel;
use ganglion_types::agreement::proposal_hash;
use ganglion_types::{
    AgreementMessage, Body, Canonical as _, Cut, CutId, Epoch, InclusionList, Item, ItemId,
    ListBody, Proposal, Round, Vote, VoteType, sign,
};

use crate::cluster::{Cluster, EPOCH_MS, key, manifest};

const EPOCH: Epoch = Epoch::new(3);

/// Nodes in the order in which they propose.
fn order(cluster: &Cluster) -> Vec<usize> {
    let state = cluster.state(0);
    let members = state.committee().into_iter();
    let members = members.map(|member| Member { hotkey: member.hotkey, stake: member.stake.get() });
    let committee = Committee::new(members).unwrap();
    let order = proposer_order(state.subnet(), EPOCH, &state.head(), &committee);
    let node = |hotkey| cluster.nodes.iter().position(|node| node.hotkey == hotkey).unwrap();
    order.into_iter().map(node).collect()
}

/// Builds a valid cut without items that cites these lists, whose signers have equal stake.
fn cut(cluster: &Cluster, at: usize, lists: &[(u64, ItemId)]) -> Cut {
    let state = cluster.state(at);
    let mut times: Vec<u64> = lists.iter().map(|(time, _)| *time).collect();
    times.sort_unstable();
    let time = times[times.len().div_ceil(2) - 1].max(state.chain().time + 1);
    let executed = execute(state, time, &[]).unwrap();
    let mut lists: Vec<ItemId> = lists.iter().map(|(_, id)| *id).collect();
    lists.sort_unstable();
    Cut {
        subnet: *state.subnet(),
        epoch: EPOCH,
        prev: state.head(),
        lists,
        items: Vec::new(),
        time,
        registry: executed.state().registry_digest(),
        result_root: executed.roots.result_root,
        state_root: executed.roots.state_root,
        next_committee_root: executed.roots.next_committee_root,
    }
}

/// A scripted Byzantine member, identified by its node index.
struct Byzantine(usize);

impl Byzantine {
    fn send(&self, cluster: &mut Cluster, to: &[usize], message: &AgreementMessage) {
        let from = cluster.nodes[self.0].hotkey;
        for to in to {
            cluster.inject(*to, from, Channel::Agreement, message.to_bytes());
        }
    }

    fn key(&self) -> ed25519_dalek::SigningKey {
        key(self.0 as u8 + 1)
    }

    /// Sends an empty inclusion list, and returns its time and id.
    fn list(&self, cluster: &mut Cluster, to: &[usize], time: u64) -> (u64, ItemId) {
        let (signer, body) = (cluster.nodes[self.0].hotkey, ListBody::default().digest());
        let list = InclusionList { signer, epoch: EPOCH, time, body, count: 0 };
        let subnet = *cluster.state(to[0]).subnet();
        let item = Item::sign(subnet, Body::InclusionList(list), &self.key());
        let id = item.id();
        self.send(cluster, to, &AgreementMessage::List(item));
        (time, id)
    }

    fn propose(&self, cluster: &mut Cluster, to: &[usize], round: u32, cut: &Cut) {
        let (round, signer) = (Round::new(round), cluster.nodes[self.0].hotkey);
        let hash = proposal_hash(&cut.subnet, EPOCH, round, None, &cut.id());
        let signature = sign::sign(&self.key(), &hash);
        let cut = cut.clone();
        let proposal = Proposal { epoch: EPOCH, round, pol_round: None, cut, signer, signature };
        self.send(cluster, to, &AgreementMessage::Proposal(Box::new(proposal)));
    }

    fn prevote(&self, cluster: &mut Cluster, to: &[usize], round: u32, cut: Option<CutId>) {
        let subnet = *cluster.state(to[0]).subnet();
        let round = Round::new(round);
        let vote = Vote::sign(&subnet, VoteType::Prevote, EPOCH, round, cut, &self.key());
        self.send(cluster, to, &AgreementMessage::Vote(vote));
    }
}

/// Two of seven members lock one member on a cut, and show the others a later polka for another cut
/// that no engine counts. They then go silent, so the quorum needs all five honest members.
#[test]
fn two_byzantine_members_of_seven_cannot_stall_an_epoch() {
    let manifest = manifest(&[10; 7], 0);
    let mut cluster = Cluster::new(61, manifest, &[], 0);
    assert!(cluster.run_to_epoch(&[0, 1, 2, 3, 4, 5, 6], 2, 5 * EPOCH_MS));
    let order = order(&cluster);
    let (first, second, locked) = (Byzantine(order[0]), Byzantine(order[1]), order[6]);
    let honest = &order[2..];
    cluster.kill(first.0);
    cluster.kill(second.0);
    let listed =
        |cluster: &Cluster| honest.iter().all(|at| cluster.host(*at).sent_epochs.contains(&3));
    assert!(cluster.run_until(2 * EPOCH_MS, listed));
    let mut lists: Vec<(u64, ItemId)> = Vec::new();
    for at in honest {
        let host = cluster.host(*at);
        let list = host.last_list.clone().unwrap();
        lists.push((list.time, host.last_list_id.unwrap()));
    }
    let time = lists[0].0;
    lists.push(first.list(&mut cluster, honest, time));
    lists.push(second.list(&mut cluster, honest, time));
    // Agreement begins once all lists are there.
    cluster.run_until(150, |_| false);

    let [x, other, z] = [0, 1, 2].map(|left_out| {
        let mut cited = lists.clone();
        cited.remove(left_out);
        cut(&cluster, locked, &cited)
    });
    let rest = &honest[..4];
    first.propose(&mut cluster, &[rest[0], rest[1], locked], 0, &x);
    first.propose(&mut cluster, &rest[2..], 0, &other);
    for byzantine in [&first, &second] {
        byzantine.prevote(&mut cluster, &[locked], 0, Some(x.id()));
        byzantine.prevote(&mut cluster, rest, 0, None);
    }
    second.propose(&mut cluster, honest, 1, &z);
    second.prevote(&mut cluster, honest, 1, None);
    second.prevote(&mut cluster, honest, 1, Some(z.id()));

    assert!(cluster.run_to_epoch(honest, 3, 8 * EPOCH_MS), "epoch 3 stays open");
    let host = cluster.host(locked);
    assert_eq!(host.rounds[&3], 6, "the locked member proposes in round 6");
    assert_eq!(host.bundles[&3].cut.id(), x.id());
    cluster.assert_one_cut_per_epoch();
}

/// The only node that receives both votes is partitioned while the others decide, and later fetches
/// the epoch from them.
#[test]
fn two_votes_are_proven_by_a_witness_that_does_not_decide_their_epoch() {
    let mut cluster = Cluster::new(62, manifest(&[10; 7], 0), &[], 0);
    assert!(cluster.run_to_epoch(&[0, 1, 2, 3, 4, 5, 6], 2, 5 * EPOCH_MS));
    let (others, witness, byzantine) = ([0, 1, 2, 3, 4], 5, Byzantine(6));
    cluster.kill(byzantine.0);
    others.iter().for_each(|other| cluster.partition(witness, *other, true));
    assert!(cluster.run_to_epoch(&others, 3, 3 * EPOCH_MS));
    byzantine.prevote(&mut cluster, &[witness], 0, None);
    byzantine.prevote(&mut cluster, &[witness], 0, Some(CutId::new([1; 32])));
    cluster.run_until(10, |_| false);
    others.iter().for_each(|other| cluster.partition(witness, *other, false));

    assert!(cluster.run_to_epoch(&others, 6, 6 * EPOCH_MS));
    assert_eq!(
        cluster.state(0).uid_of(&cluster.nodes[byzantine.0].hotkey),
        None,
        "it kept its seat"
    );
}
