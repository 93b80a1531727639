//! Anti-entropy recovers the messages that gossip loses.
#![allow(clippy::print_stdout, reason = "what it costs is shown")]

use std::collections::BTreeMap;

use ganglion_subnet::{AnswerToken, Effect, Input, Now, Participant, Timer};
use ganglion_types::{Body, Canonical as _, Hotkey, Item, Kind, proto};

use crate::chain::Chain;
use crate::cluster::{Cluster, EPOCH_MS, manifest};

const SKILLS: [u64; 4] = [10, 50, 85, 97];
const VALIDATORS: [usize; 4] = [0, 1, 2, 3];
const ALL: [usize; 8] = [0, 1, 2, 3, 4, 5, 6, 7];

/// Returns the epochs that a node certified more than two epoch lengths after the deadline, or
/// never.
fn missed(cluster: &Cluster, at: usize, epochs: u64) -> Vec<u64> {
    let times = &cluster.host(at).certified_at;
    let certified = cluster.host(0).certified_at.clone();
    let mut deadline = EPOCH_MS;
    let mut missed = Vec::new();
    for epoch in 1..=epochs {
        match times.get(&epoch) {
            Some(moment) if *moment <= deadline + 2 * EPOCH_MS => {}
            _ => missed.push(epoch),
        }
        deadline = certified.get(&epoch).copied().unwrap_or(deadline) + EPOCH_MS;
    }
    missed
}

/// Returns the validators whose weights are in the cut of `epoch`.
fn weight_setters(cluster: &Cluster, epoch: u64) -> Vec<ganglion_types::Hotkey> {
    let items: &[Item] = &cluster.host(0).bundles[&epoch].items;
    let rows = items.iter().filter(|item| item.kind() == Kind::Weights);
    rows.filter_map(|item| match item.body() {
        Body::Weights(body) => Some(body.signer),
        _ => None,
    })
    .collect()
}

fn longest_gap(cluster: &Cluster, at: usize) -> u64 {
    let times: Vec<u64> = cluster.host(at).certified_at.values().copied().collect();
    times.array_windows().map(|[a, b]| b - a).max().unwrap_or(0)
}

/// The quorum needs this validator's stake: without it, no epoch would be certified.
#[test]
fn a_validator_without_gossip_misses_no_epoch_and_its_weights_and_votes_count() {
    let mut cluster = Cluster::new(31, manifest(&[40, 20, 20, 20], 4), &SKILLS, 0);
    cluster.without_gossip.insert(0);
    let done = cluster.run_to_epoch(&ALL, 50, 70 * EPOCH_MS);
    assert!(done, "{:?}", cluster.host(0).certified_at);
    cluster.assert_one_cut_per_epoch();
    for at in VALIDATORS {
        assert_eq!(missed(&cluster, at, 50), Vec::<u64>::new(), "node {at}");
    }
    let cut_off = cluster.nodes[0].hotkey;
    for epoch in 1..=50 {
        assert!(weight_setters(&cluster, epoch).contains(&cut_off), "its weights, epoch {epoch}");
        let bundle = &cluster.host(1).bundles[&epoch];
        let signers = &bundle.certificate.signatures;
        assert!(signers.iter().any(|(signer, _)| *signer == cut_off), "its vote, epoch {epoch}");
    }
    let mut rounds: BTreeMap<u32, usize> = BTreeMap::new();
    for round in cluster.host(1).rounds.values() {
        *rounds.entry(*round).or_default() += 1;
    }
    println!(
        "one of four without gossip: longest gap {} ms, epochs by round {rounds:?}, {:?}, {} bytes \
         a node and epoch",
        longest_gap(&cluster, 1),
        cluster.traffic,
        cluster.traffic.per_node(8, 50)
    );
    let result = &cluster.host(0).results[&50];
    let incentives: Vec<u16> =
        (4..8).map(|uid| result.row(ganglion_types::Uid::new(uid)).unwrap().incentive).collect();
    assert!(incentives.is_sorted_by(|a, b| a < b), "{incentives:?}");
}

#[test]
fn without_any_gossip_every_epoch_is_certified() {
    let mut cluster = Cluster::new(32, manifest(&[28, 26, 24, 22], 4), &SKILLS, 0);
    cluster.loss = 1_000;
    let done = cluster.run_to_epoch(&ALL, 30, 50 * EPOCH_MS);
    assert!(done, "{:?}", cluster.host(0).certified_at);
    cluster.assert_one_cut_per_epoch();
    for at in ALL {
        assert_eq!(missed(&cluster, at, 30), Vec::<u64>::new(), "node {at}");
    }
    for epoch in 2..=30 {
        assert_eq!(weight_setters(&cluster, epoch).len(), 4, "epoch {epoch}");
    }
    println!(
        "no gossip at all: longest gap {} ms, {:?}, {} bytes a node and epoch",
        longest_gap(&cluster, 1),
        cluster.traffic,
        cluster.traffic.per_node(8, 30)
    );
}

#[test]
fn with_gossip_reconciliation_costs_under_32_kib_per_node_and_epoch() {
    let mut cluster = Cluster::new(33, manifest(&[28, 26, 24, 22], 4), &SKILLS, 0);
    assert!(cluster.run_to_epoch(&ALL, 20, 25 * EPOCH_MS));
    let cost = cluster.traffic;
    let each = cost.per_node(8, 20);
    println!("with gossip: {cost:?}, {each} bytes a node and epoch");
    assert!(each < 32 * 1024, "{each} bytes a node and epoch");
    // Trades are a small part of the traffic, although a node asks up to three peers at a time.
    assert!(cost.trades * 4 < cost.sums + cost.ids, "{cost:?}");
}

/// Peers send the node its own messages from before the restart. It must not mistake them for a
/// second process using its key.
#[test]
fn a_restart_during_agreement_without_gossip_is_not_mistaken_for_a_duplicate_signer() {
    let mut cluster = Cluster::new(34, manifest(&[40, 20, 20, 20], 4), &SKILLS, 0);
    cluster.loss = 1_000;
    assert!(cluster.run_to_epoch(&VALIDATORS, 2, 6 * EPOCH_MS));
    for epoch in [3, 4, 5, 6] {
        assert!(
            cluster.run_until(4 * EPOCH_MS, |cluster| cluster.host(0).sent_epochs.contains(&epoch))
        );
        cluster.run_until(150 * epoch, |_| false);
        cluster.kill(0);
        cluster.run_until(200, |_| false);
        cluster.start(0);
        assert!(cluster.run_to_epoch(&VALIDATORS, epoch, 6 * EPOCH_MS));
    }
    cluster.assert_one_cut_per_epoch();
}

/// Returns the ids that a node requests from a peer that reports these pool items, once gossip has
/// had time to deliver them.
fn wants(node: &mut Participant, now: &mut Now, differences: &proto::Differences) -> Vec<Vec<u8>> {
    let mut wanted = Vec::new();
    for _ in 0..2 {
        now.mono += 2_000;
        for effect in node.step(*now, Input::Timer(Timer::Exchange)) {
            let Effect::Ask(id, from, request) = effect else { continue };
            if !matches!(request.request, Some(proto::request::Request::Differences(_))) {
                continue;
            }
            let response = Some(proto::response::Response::Differences(differences.clone()));
            let response = Some(proto::Response { response });
            for effect in node.step(*now, Input::Response { id, from, response }) {
                if let Effect::Ask(_, _, request) = effect
                    && let Some(proto::request::Request::Trade(trade)) = request.request
                {
                    wanted.extend(trade.wanted);
                }
            }
        }
    }
    wanted
}

#[test]
fn a_forged_copy_does_not_prevent_fetching_the_genuine_item() {
    let mut chain = Chain::new(4, 5, 2);
    let next = chain.bundles.pop().unwrap();
    let mut now = Now { mono: 10, wall: chain.manifest.genesis_time + 10_000_000 };
    let mut node = chain.newcomer();
    let _ = node.step(now, Input::Started);
    let peer = Hotkey::new([2; 32]);
    let _ = node.step(now, Input::Connected(peer));
    let cut = chain.bundles[0].cut.id().as_bytes().to_vec();
    let status = Some(proto::Status { epoch: 1, cut, oldest: 1, forked: 0 });
    let ask = |node: &mut Participant, request| {
        let request = proto::Request { request: Some(request) };
        node.step(now, Input::Request { from: peer, token: AnswerToken(1), request })
    };
    let request = proto::request::Request::Status(proto::StatusRequest { mine: status.clone() });
    for effect in ask(&mut node, request) {
        if let Effect::Ask(id, from, request) = effect {
            let response = chain.answer(&request);
            let _ = node.step(now, Input::Response { id, from, response });
        }
    }
    assert_eq!(node.state().epoch().get(), 1);

    let (item, other) = (next.items[0].to_proto(), next.items[1].id());
    let mut forged = item.clone();
    forged.signature[3] ^= 1;
    let (messages, wanted) = (Vec::new(), Vec::new());
    let trade = proto::TradeRequest { epoch: 2, items: vec![forged], messages, wanted };
    let effects = ask(&mut node, proto::request::Request::Trade(trade));
    assert!(effects.iter().any(|effect| matches!(effect, Effect::Penalize(..))));
    let ids = vec![next.items[0].id().as_bytes().to_vec(), other.as_bytes().to_vec()];
    let sections = vec![proto::Held { section: 1, ids: ids.clone() }];
    let differences = proto::Differences { status, sections };
    assert_eq!(wants(&mut node, &mut now, &differences), ids);
}

#[test]
fn a_reconciled_round_item_is_gossiped_only_if_its_author_sent_it() {
    let chain = Chain::new(4, 5, 1);
    let (miner, other) = (chain.manifest.participants[4].hotkey, Hotkey::new([2; 32]));
    let (epoch, root) = (ganglion_types::Epoch::new(1), ganglion_types::Digest::ZERO);
    let commit =
        ganglion_types::OutputCommit { signer: miner, mechid: 0, epoch, seq: 0, round: 0, root };
    let item =
        Item::sign(chain.manifest.subnet_id(), Body::OutputCommit(commit), &crate::chain::key(4));
    let forwarded = [miner, other].map(|from| {
        let (mut node, now) =
            (chain.newcomer(), Now { mono: 10, wall: chain.manifest.genesis_time });
        let _ = node.step(now, Input::Started);
        let trade =
            proto::TradeRequest { epoch: 1, items: vec![item.to_proto()], ..Default::default() };
        let request = proto::Request { request: Some(proto::request::Request::Trade(trade)) };
        let effects = node.step(now, Input::Request { from, token: AnswerToken(1), request });
        assert_eq!(node.signatures_checked(), 1);
        effects.iter().any(|effect| matches!(effect, Effect::Forward(..)))
    });
    assert_eq!(forwarded, [true, false]);
}
