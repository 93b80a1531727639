//! Divergences, where a node cannot reproduce a certified result, and forks.

use std::sync::Arc;

use ganglion_consensus::ledger::State;
use ganglion_subnet::Disagreement;
use ganglion_types::{
    Certificate, CutId, EpochBundle, Hotkey, Round, Signature, Vote, VoteType, proto,
};
use prost::Message as _;

use crate::cluster::{Cluster, EPOCH_MS, key, manifest};

const ALL: [usize; 6] = [0, 1, 2, 3, 4, 5];

fn cluster(seed: u64) -> Cluster {
    let mut cluster = Cluster::new(seed, manifest(&[28, 26, 24, 22], 2), &[50, 90], 0);
    assert!(cluster.run_to_epoch(&ALL, 2, 4 * EPOCH_MS));
    cluster
}

/// Changes a value in the first bonds row. The state still passes every check on loading, but has a
/// different root.
fn with_other_bonds(state: State) -> State {
    let mut rows = state.rows();
    let (_, bonds) = rows.iter_mut().find(|((table, _), _)| *table == 5).expect("there are bonds");
    let mut row = proto::SparseRow::decode(bonds.as_slice()).unwrap();
    row.values[0] = row.values[0] / 2 + 1;
    *bonds = row.encode_to_vec();
    let found = State::from_rows(Arc::clone(state.manifest()), state.head(), &rows).unwrap();
    assert_ne!(found.root(), state.root());
    found
}

/// Changes one balance, which affects only that row in the next epoch.
fn with_other_balance(state: State) -> State {
    let mut rows = state.rows();
    let (_, account) = rows.iter_mut().rfind(|((table, _), _)| *table == 2).unwrap();
    let mut row = proto::AccountRow::decode(account.as_slice()).unwrap();
    row.balance += 1;
    *account = row.encode_to_vec();
    State::from_rows(Arc::clone(state.manifest()), state.head(), &rows).unwrap()
}

#[test]
fn an_injected_divergence_stops_only_its_node_and_reports_stage_and_row() {
    // The report names the changed row. If the node cannot identify it, the report names the first
    // row affected: different bonds change the dividends, and thus the pay of the first account.
    type Corrupt = fn(State) -> State;
    let cases: [(u64, Corrupt, bool, &str); 3] = [
        (31, with_other_bonds, false, "was modified; the first row that differs: bonds, uid 0: "),
        (32, with_other_balance, false, "was modified; the first row that differs: accounts, 5"),
        (37, with_other_bonds, true, "the first row that differs: accounts, 5"),
    ];
    for (seed, corrupt, loses_last_cut, row) in cases {
        let mut cluster = cluster(seed);
        cluster.kill(3);
        cluster.corrupt = Some(corrupt);
        cluster.loses_last_cut = loses_last_cut;
        cluster.start(3);
        let others = [0, 1, 2, 4, 5];
        assert!(cluster.run_to_epoch(&others, 6, 6 * EPOCH_MS), "the others go on");
        let [(at, reason)] = &cluster.stopped[..] else { panic!("{:?}", cluster.stopped) };
        assert_eq!(*at, 3, "{reason}");
        for fragment in ["the certified ", row, " here, ", " there"] {
            assert!(reason.contains(fragment), "{fragment} in {reason}");
        }
        assert_eq!(cluster.host(3).disagreed.last(), Some(&Disagreement::Certified));
        let certified = |at: usize| cluster.host(at).disagreed.contains(&Disagreement::Certified);
        assert!(!others.into_iter().any(certified), "only it has another result");
        let last = cluster.host(3).bundles.keys().next_back().copied().unwrap();
        assert!(last < 6, "it stores only epochs that it can reproduce");
        assert!(
            cluster.host(3).sent_epochs.iter().all(|epoch| *epoch <= last + 1),
            "it stops signing"
        );
    }
}

#[test]
fn a_diverged_node_stops_even_if_no_peer_identifies_the_row() {
    let mut cluster = cluster(33);
    cluster.kill(3);
    cluster.corrupt = Some(with_other_balance);
    cluster.ignores_stage_requests = true;
    cluster.start(3);
    assert!(cluster.run_to_epoch(&[0, 1, 2, 4, 5], 5, 5 * EPOCH_MS));
    cluster.run_until(2 * EPOCH_MS, |cluster| !cluster.stopped.is_empty());
    let (_, reason) = &cluster.stopped[0];
    assert!(reason.contains("no peer identified the differing row"), "{reason}");
}

/// Returns a conflicting cut for a decided epoch, signed by these members. Certifying it takes more
/// than 1/3 of stake to be Byzantine.
fn other_cut(bundle: &EpochBundle, signers: &[u8]) -> EpochBundle {
    let mut cut = bundle.cut.clone();
    cut.time += 1;
    let (epoch, round, id) = (cut.epoch, Round::new(0), cut.id());
    let mut signatures: Vec<(Hotkey, Signature)> = signers
        .iter()
        .map(|number| {
            let key = key(*number);
            let vote = Vote::sign(&cut.subnet, VoteType::Precommit, epoch, round, Some(id), &key);
            (vote.signer, vote.signature)
        })
        .collect();
    signatures.sort_unstable_by_key(|(signer, _)| *signer);
    let certificate = Certificate { epoch, round, cut: id, signatures };
    EpochBundle { cut, certificate, items: bundle.items.clone() }
}

#[test]
fn a_fork_is_stored_and_freezes_every_node_that_learns_of_it() {
    let mut cluster = cluster(34);
    let bundle = cluster.host(0).bundles[&2].clone();
    let other = other_cut(&bundle, &[1, 2, 3]);
    cluster.answer_epochs(0, 5, &other);
    assert!(cluster.run_until(EPOCH_MS, |cluster| cluster.host(0).frozen));
    let ids = |cluster: &Cluster, at: usize| -> Vec<CutId> {
        let fork = cluster.host(at).forks.first().expect("it is kept");
        let mut ids = vec![fork.first.0.id(), fork.second.0.id()];
        ids.sort_unstable();
        ids
    };
    let mut expected = vec![bundle.cut.id(), other.cut.id()];
    expected.sort_unstable();
    assert_eq!(ids(&cluster, 0), expected);
    // The other nodes learn of the fork from the first, and freeze once they have verified the
    // certificates.
    assert!(
        cluster.run_until(4 * EPOCH_MS, |cluster| ALL.iter().all(|at| cluster.host(*at).frozen)),
        "{:?}",
        ALL.map(|at| cluster.host(at).frozen)
    );
    assert!(ALL.iter().all(|at| ids(&cluster, *at) == expected));
    assert_eq!(cluster.stopped, [], "frozen nodes still answer");
    let before = ALL.map(|at| (cluster.cuts(at), cluster.host(at).sent_epochs.clone()));
    cluster.run_until(4 * EPOCH_MS, |_| false);
    let after = ALL.map(|at| (cluster.cuts(at), cluster.host(at).sent_epochs.clone()));
    assert_eq!(before, after, "nothing is signed or decided any more");
    // The node stays frozen after a restart.
    cluster.kill(1);
    cluster.start(1);
    cluster.run_until(3 * EPOCH_MS, |_| false);
    assert_eq!(cluster.cuts(1), before[1].0);
    assert!(cluster.host(1).frozen);
}

#[test]
fn a_second_cut_without_a_quorum_freezes_nobody() {
    let mut cluster = cluster(35);
    let bundle = cluster.host(0).bundles[&2].clone();
    cluster.answer_epochs(0, 5, &other_cut(&bundle, &[1, 2]));
    assert!(cluster.run_to_epoch(&ALL, 4, 4 * EPOCH_MS));
    assert!(ALL.iter().all(|at| !cluster.host(*at).frozen && cluster.host(*at).forks.is_empty()));
    cluster.assert_one_cut_per_epoch();
}

#[test]
fn a_fork_is_detected_after_a_restart() {
    let mut cluster = cluster(36);
    cluster.kill(0);
    cluster.start(0);
    cluster.run_until(500, |_| false);
    let epoch = cluster.state(0).epoch().get();
    let bundle = cluster.host(0).bundles[&epoch].clone();
    cluster.answer_epochs(0, 5, &other_cut(&bundle, &[1, 2, 3]));
    assert!(cluster.run_until(EPOCH_MS, |cluster| cluster.host(0).frozen));
}
