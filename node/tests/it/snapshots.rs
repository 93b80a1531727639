//! The checks of a snapshot against its cut.

use std::assert_matches;

use ganglion_consensus::ledger::State;
use ganglion_persist::snapshots::{BadSnapshot, load, make};
use ganglion_types::{Canonical as _, Certificate, Epoch, Round, Snapshot};

use crate::support::world::World;

/// Rows that do not match the cut's state root are rejected, even if the header's digests match
/// them.
#[test]
fn rejects_snapshot_of_uncertified_state() {
    let world = World::new(&[50, 40], 1);
    let state = State::genesis(world.manifest.clone()).unwrap();
    let cut = state.genesis_cut().unwrap();
    let certificate = Certificate {
        epoch: Epoch::GENESIS,
        round: Round::new(0),
        cut: cut.id(),
        signatures: Vec::new(),
    };
    let parts = make(&state, &cut, &certificate).unwrap();
    let loaded = load(&parts, &world.manifest).unwrap();
    assert_eq!((loaded.state.root(), loaded.state.head()), (cut.state_root, cut.id()));

    let mut rows = state.rows();
    let account = rows.keys().find(|(table, _)| *table == 2).cloned().unwrap();
    rows.remove(&account);
    let listed = rows.iter().map(|((table, key), value)| (*table, &key[..], &value[..]));
    let (header, chunks) = Snapshot::of(*state.subnet(), cut.epoch, cut.id(), listed).unwrap();
    let forged: Vec<Vec<u8>> =
        [header.to_bytes(), parts[1].clone()].into_iter().chain(chunks).collect();
    let refused = load(&forged, &world.manifest).unwrap_err();
    assert_matches!(refused, BadSnapshot::Root | BadSnapshot::State(_), "{refused}");
    let mut cut_short = parts;
    cut_short.pop();
    assert_matches!(load(&cut_short, &world.manifest), Err(BadSnapshot::Form(_)));
}
