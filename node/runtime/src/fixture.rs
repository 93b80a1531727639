//! A small subnet whose epochs tests can close to check the resulting metrics.
#![allow(missing_docs, reason = "test support")]

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use ganglion_consensus::ledger::{Assessment, MarkingStatus, Measure, ResultRow, State};
use ganglion_subnet::{Certified, Commit, Draft};
use ganglion_types::sign::hotkey_of;
use ganglion_types::{
    Coldkey, Digest, GenesisParticipant, Hotkey, Hyperparameters, Item, Manifest, Phases, Rao,
    RegistrySource, Role, TaskSpec, Uid, seed,
};

pub fn key(number: u8) -> SigningKey {
    SigningKey::from_bytes(&[number; 32])
}

pub fn hotkey(number: u8) -> Hotkey {
    hotkey_of(&key(number))
}

/// Returns the element of a validator's seed chain for `epoch`.
pub fn element(number: u8, epoch: u64) -> Digest {
    seed::element(&Digest::new([number; 32]), epoch).unwrap()
}

fn participant(number: u8, role: Role, units: u64) -> GenesisParticipant {
    GenesisParticipant {
        hotkey: hotkey(number),
        coldkey: Coldkey::new(*hotkey(100 + number).as_bytes()),
        role,
        stake: Rao::new(units * Rao::PER_UNIT),
        seed_tail: (role == Role::Validator).then(|| element(number, 0)),
    }
}

/// Returns a genesis state with validators 1 and 2 (50 and 40 units of stake), and optionally miner
/// 3.
pub fn genesis(with_miner: bool) -> State {
    State::genesis(Arc::new(manifest(with_miner))).unwrap()
}

/// Returns a genesis state with validators that have these units of stake.
#[cfg(test)]
pub(crate) fn staked(units: &[u64]) -> State {
    let validators = units.iter().zip(1..);
    let participants =
        validators.map(|(units, number)| participant(number, Role::Validator, *units)).collect();
    State::genesis(Arc::new(Manifest { participants, ..manifest(false) })).unwrap()
}

/// Adds the tracks `a` with miner 3, `b` with miner 4, and the retired `c` with miner 5.
#[cfg(test)]
pub(crate) fn add_tracks(manifest: &mut Manifest) {
    use ganglion_types::extensions::Rules;
    use ganglion_types::{Track, TrackId};

    manifest.hyperparameters.extensions.rules = Rules::V4;
    let genesis = &mut manifest.extensions.tracks;
    for (name, share) in [("a", 700_000), ("b", 300_000), ("c", 0)] {
        genesis.tracks.0.push(Track {
            name: name.into(),
            share,
            least_score: 200_000,
            ..Track::default()
        });
    }
    for number in [4, 5] {
        manifest.participants.push(participant(number, Role::Miner, 0));
        genesis.miners.insert(hotkey(number), TrackId(number - 3));
    }
}

/// Returns a genesis state like [`genesis`], but with an external registry.
pub fn following(registry: RegistrySource) -> State {
    State::genesis(Arc::new(Manifest { registry: Some(registry), ..manifest(true) })).unwrap()
}

fn manifest(with_miner: bool) -> Manifest {
    let mut participants =
        vec![participant(1, Role::Validator, 50), participant(2, Role::Validator, 40)];
    participants.extend(with_miner.then(|| participant(3, Role::Miner, 0)));
    Manifest {
        name: "counted".into(),
        salt: [1; 16],
        genesis_time: 1_790_000_000_000,
        epoch_ms: 12_000,
        phases: Phases::default(),
        task: TaskSpec::default(),
        hyperparameters: Hyperparameters::default(),
        participants,
        accounts: Vec::new(),
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    }
}

/// Closes the next epoch with these items, twelve seconds after the previous one.
pub fn close(state: &State, items: Vec<Item>) -> Commit {
    Draft::new(state.chain().time + 12_000, items).certify(state, []).unwrap()
}

/// Builds the `Certified` report for `commit`. Without a latency, the epoch counts as synced from
/// peers.
pub fn certified(commit: &Commit, latency_ms: Option<u64>) -> Certified {
    Certified {
        cut: commit.bundle.cut.clone(),
        id: commit.id,
        certificate: commit.bundle.certificate.clone(),
        latency_ms,
        stake_seen: (50, 90),
        state: Arc::clone(&commit.state),
        result: Arc::new(commit.result.clone()),
        receipts: commit.receipts.clone(),
    }
}

/// Returns the result row of a miner with all of the incentive and no payment.
pub fn result_row(uid: u16) -> ResultRow {
    ResultRow {
        uid: Uid::new(uid),
        hotkey: Hotkey::new([1; 32]),
        coldkey: Coldkey::new([2; 32]),
        paid: Rao::ZERO,
        delegated: Rao::ZERO,
        consensus: 0,
        incentive: 65_535,
        dividends: 0,
        validator_trust: 0,
        stake_weight: 0,
        validator_permit: false,
        active: true,
        server_emission: 0,
        validator_emission: 0,
        emission: 0,
        marking: None,
    }
}

/// Returns an enforced cross-marking assessment with full coverage. Its agreement measure has a
/// standard of 50,000 and a floor of 40,000.
pub fn assessment(agreement: u16) -> Assessment {
    let full = u16::MAX;
    let agreement =
        Measure { as_author: None, as_marker: Some(agreement), standard: 50_000, floor: 40_000 };
    Assessment {
        status: MarkingStatus::Enforced,
        factor: agreement.factor(),
        completion: full,
        agreement,
        coverage: Measure { as_author: Some(full), as_marker: None, standard: full, floor: 49_151 },
    }
}
