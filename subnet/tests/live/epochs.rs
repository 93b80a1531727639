//! Agreement over consecutive epochs, with and without faults.

use ganglion_consensus::agreement::TimerKind;
use ganglion_subnet::{Channel, Rejection};
use ganglion_types::{AgreementMessage, Body, Canonical as _, InclusionList, Item, Rao, Uid};

use crate::cluster::{Cluster, EPOCH_MS, key, manifest};

const STAKES: [u64; 4] = [28, 26, 24, 22];
const SKILLS: [u64; 5] = [10, 50, 70, 85, 97];

fn cluster(seed: u64) -> Cluster {
    Cluster::new(seed, manifest(&STAKES, SKILLS.len()), &SKILLS, 1)
}

#[test]
fn every_node_certifies_the_same_rewards_epoch_after_epoch() {
    let mut cluster = cluster(1);
    let all: Vec<usize> = (0..10).collect();
    assert!(cluster.run_to_epoch(&all, 12, 14 * EPOCH_MS), "{:?}", cluster.cuts(0));
    cluster.assert_one_cut_per_epoch();
    let budget = Rao::new(100 * Rao::PER_UNIT);
    for at in all {
        let host = cluster.host(at);
        assert!(host.rounds.values().all(|round| *round == 0), "node {at}: {:?}", host.rounds);
        assert!(host.results.values().all(|result| result.header.emitted == budget));
        assert_eq!(host.odd, Vec::<String>::new(), "node {at}");
        assert_eq!(host.verdicts.get("reject"), None, "node {at}: {:?}", host.rejected);
        // Nodes outside the committee learn of the decision a few network hops later.
        let latest = if at < STAKES.len() { 500 } else { 750 };
        for (epoch, moment) in &host.certified_at {
            let late = moment - epoch * EPOCH_MS;
            assert!(late < latest, "node {at} certified {epoch} {late} ms after its deadline");
        }
    }
    for at in 0..10 {
        let host = cluster.host(at);
        let steps = ["list", "prevote", "precommit"];
        let signed = steps.map(|step| host.signed_steps.get(step).copied().unwrap_or(0));
        // Only committee members sign, once per step and epoch. A member skips its votes if it
        // first learns that the others have decided.
        let expected = if at < STAKES.len() { 6..=13 } else { 0..=0 };
        assert!(signed.iter().all(|count| expected.contains(count)), "node {at}: {signed:?}");
        assert!(at >= STAKES.len() || signed[0] >= 12, "node {at}: {signed:?}");
        assert!(steps.iter().all(|step| host.received_steps.contains_key(step)), "node {at}");
        assert_eq!(host.timeouts.get(&TimerKind::Propose), None, "node {at}");
        assert!(host.disagreed.is_empty(), "node {at}: {:?}", host.disagreed);
    }
    let proposals = |at: usize| cluster.host(at).signed_steps.get("proposal").copied();
    let proposals = (0..STAKES.len()).filter_map(proposals).reduce(|total, count| total + count);
    let proposals = proposals.unwrap_or_default();
    assert!((12..=13).contains(&proposals), "{proposals}");
    let result = &cluster.host(0).results[&12];
    let incentives: Vec<u16> =
        (4..9).map(|uid| result.row(Uid::new(uid)).unwrap().incentive).collect();
    assert!(incentives.is_sorted_by(|a, b| a < b), "{incentives:?}");
    assert!(incentives[4] > 3 * incentives[0], "{incentives:?}");
}

#[test]
fn a_validator_that_was_offline_syncs_every_epoch_and_signs_again() {
    let mut cluster = cluster(2);
    assert!(cluster.run_to_epoch(&[0, 1, 2, 3], 2, 4 * EPOCH_MS));
    cluster.kill(3);
    assert!(cluster.run_to_epoch(&[0, 1, 2], 5, 5 * EPOCH_MS));
    cluster.start(3);
    assert!(cluster.run_to_epoch(&[0, 1, 2, 3], 9, 6 * EPOCH_MS), "{:?}", cluster.cuts(3));
    cluster.assert_one_cut_per_epoch();
    assert!(cluster.host(3).signing);
    // Validator 3 missed three epochs. Whenever it was its turn to propose, the others timed out.
    let late = (3..=5).any(|epoch| cluster.host(0).rounds[&epoch] > 0);
    let waits = cluster.host(0).timeouts.get(&TimerKind::Propose).copied().unwrap_or(0);
    assert_eq!(waits > 0, late, "{waits} waits");
    let gaps: Vec<u64> = cluster.host(0).certified_at.values().copied().collect();
    let longest = gaps.array_windows().map(|[a, b]| b - a).max().unwrap();
    assert!(longest < EPOCH_MS + EPOCH_MS / 4, "longest gap {longest} ms");
    let signers = &cluster.host(0).bundles[&9].certificate.signatures;
    let hotkey = cluster.nodes[3].hotkey;
    assert!(signers.iter().any(|(signer, _)| *signer == hotkey) || signers.len() == 3);
}

#[test]
fn all_nodes_resume_after_a_simultaneous_restart() {
    let mut cluster = cluster(3);
    let all: Vec<usize> = (0..10).collect();
    assert!(cluster.run_to_epoch(&all, 2, 4 * EPOCH_MS));
    for at in &all {
        cluster.kill(*at);
    }
    for at in &all {
        cluster.start(*at);
    }
    assert!(cluster.run_to_epoch(&all, 5, 6 * EPOCH_MS), "{:?}", cluster.cuts(0));
    cluster.assert_one_cut_per_epoch();
}

#[test]
fn two_thirds_or_less_certify_nothing_and_lose_nothing() {
    let mut cluster = cluster(4);
    assert!(cluster.run_to_epoch(&[0, 1, 2, 3], 2, 4 * EPOCH_MS));
    // Only 52% of stake remains online.
    cluster.kill(0);
    cluster.kill(3);
    assert!(!cluster.run_to_epoch(&[1, 2], 3, 6 * EPOCH_MS));
    cluster.start(0);
    assert!(cluster.run_to_epoch(&[0, 1, 2], 4, 4 * EPOCH_MS), "{:?}", cluster.cuts(1));
    cluster.assert_one_cut_per_epoch();
}

/// The height takes more rounds than would fit in a fixed buffer of 1,024 votes.
#[test]
fn a_height_that_took_more_than_a_hundred_rounds_is_decided_once_proposals_arrive() {
    let mut manifest = manifest(&STAKES, 0);
    (manifest.phases.propose, manifest.phases.vote, manifest.phases.delta) = (20, 10, 5);
    let mut cluster = Cluster::new(8, manifest, &[], 0);
    assert!(cluster.run_to_epoch(&[0, 1, 2, 3], 2, 4 * EPOCH_MS));
    cluster.drops_proposals = true;
    assert!(!cluster.run_to_epoch(&[0], 3, 170 * EPOCH_MS));
    cluster.drops_proposals = false;
    // The current round's timeouts have grown with each of the earlier rounds.
    assert!(cluster.run_to_epoch(&[0, 1, 2, 3], 3, 4 * EPOCH_MS));
    let round = cluster.host(0).rounds[&3];
    assert!(round > 128, "{round}");
    cluster.assert_one_cut_per_epoch();
    for at in 0..4 {
        assert_eq!(cluster.host(at).rejected.get(&Rejection::Full), None);
    }
}

/// Each honest member has two lists from the fourth member that no other node has, and cites one of
/// them.
#[test]
fn a_member_that_signs_six_inclusion_lists_does_not_stall_agreement() {
    let mut cluster = cluster(9);
    assert!(cluster.run_to_epoch(&[0, 1, 2, 3], 2, 4 * EPOCH_MS));
    cluster.kill(3);
    let listed = |cluster: &Cluster| (0..3).all(|at| cluster.host(at).sent_epochs.contains(&3));
    assert!(cluster.run_until(2 * EPOCH_MS, listed));
    let (subnet, from) = (*cluster.state(0).subnet(), cluster.nodes[3].hotkey);
    let theirs = cluster.host(0).last_list.clone().unwrap();
    for number in 0..6_u64 {
        let list = InclusionList { signer: from, time: theirs.time + number, ..theirs.clone() };
        let item = Item::sign(subnet, Body::InclusionList(list), &key(4));
        let bytes = AgreementMessage::List(item).to_bytes();
        let to = usize::try_from(number / 2).unwrap();
        cluster.inject(to, cluster.nodes[to].hotkey, Channel::Agreement, bytes);
    }
    assert!(cluster.run_to_epoch(&[0, 1, 2], 3, 2 * EPOCH_MS), "{:?}", cluster.host(0).odd);
    let cited = cluster.host(0).bundles[&3].cut.lists.len();
    assert_eq!(cited, 4);
    cluster.assert_one_cut_per_epoch();
}

#[test]
fn epochs_are_certified_despite_lost_gossip() {
    let mut cluster = cluster(5);
    cluster.loss = 200;
    let all: Vec<usize> = (0..10).collect();
    assert!(cluster.run_to_epoch(&all, 6, 12 * EPOCH_MS), "{:?}", cluster.cuts(0));
    cluster.assert_one_cut_per_epoch();
    assert_eq!(cluster.host(0).rejected.get(&Rejection::BadSignature), None);
}

/// The validator's own list is a quorum, and no incoming message drives agreement forward.
#[test]
fn a_single_validator_certifies_alone() {
    for miners in [0, 1] {
        let mut cluster = Cluster::new(6, manifest(&[100], miners), &SKILLS[..miners], 0);
        assert!(cluster.run_to_epoch(&[0], 4, 6 * EPOCH_MS), "{:?}", cluster.cuts(0));
        cluster.assert_one_cut_per_epoch();
    }
}

#[test]
fn miners_keep_pace_with_a_validator_that_certifies_alone() {
    const LONG_MS: u64 = 240_000;
    for (stakes, withholds) in [(&[100][..], false), (&[77, 8, 8, 7], false), (&[100], true)] {
        let mut manifest = manifest(stakes, 2);
        manifest.epoch_ms = LONG_MS;
        let mut cluster = Cluster::new(1, manifest, &[50, 70], 0);
        cluster.withholds_bodies = withholds;
        let all: Vec<usize> = (0..stakes.len() + 2).collect();
        assert!(cluster.run_to_epoch(&all, 4, 6 * LONG_MS));
        for (at, epoch) in all.iter().flat_map(|at| (1..=4).map(|epoch| (*at, epoch))) {
            let [first, own] = [0, at].map(|node| cluster.host(node).certified_at[&epoch]);
            assert!(own < first + 700, "{stakes:?}: node {at} is {} ms late", own - first);
        }
    }
}

#[test]
fn a_clock_that_is_corrected_ends_the_wait_for_genesis() {
    let mut cluster = Cluster::new(1, manifest(&[100], 1), &[50], 0);
    cluster.kill(0);
    cluster.clock_lag = 8 * 3_600_000;
    cluster.start(0);
    cluster.clock_lag = 0;
    assert!(cluster.run_to_epoch(&[0, 1], 2, 30_000 + 4 * EPOCH_MS));
}
