//! Generated subnets that are smaller, sparser or more regular than the timing vectors.

use ganglion_consensus::yuma::{self, SparseRow};
use ganglion_types::{ConsensusMode, splitmix};

use crate::state::State;

/// Epochs run before the timed one, so that the bonds follow the weights.
const WARM_UP: usize = 20;

/// The first uids are validators, whose weights agree within about 10 %.
pub(crate) struct Shape {
    pub(crate) name: &'static str,
    n: u16,
    validators: u16,
    /// Each validator weighs one miner in this many.
    one_in: u64,
    /// Whether all validators weigh the same miners.
    same_miners: bool,
}

pub(crate) const ALL: [Shape; 6] = [
    Shape { name: "tiny-4x5", n: 9, validators: 4, one_in: 1, same_miners: true },
    Shape { name: "full-64x192", n: 256, validators: 64, one_in: 1, same_miners: true },
    Shape { name: "half-64x192", n: 256, validators: 64, one_in: 2, same_miners: false },
    Shape { name: "tenth-64x192", n: 256, validators: 64, one_in: 10, same_miners: true },
    Shape { name: "tenth-64x2496", n: 2_560, validators: 64, one_in: 10, same_miners: true },
    Shape { name: "scattered-256x3840", n: 4_096, validators: 256, one_in: 50, same_miners: false },
];

fn hash(mut seed: u64) -> u64 {
    splitmix::next(&mut seed)
}

impl Shape {
    fn row(&self, validator: u16) -> SparseRow {
        if validator >= self.validators {
            return SparseRow::new();
        }
        let entry = |miner: u16| {
            let common = hash(miner.into());
            let own = hash(common ^ u64::from(validator));
            let chosen = if self.same_miners { common } else { own } % self.one_in == 0;
            let weight = (common >> 48) * (900 + (own >> 32) % 100) / 1_000;
            chosen.then_some((miner, weight as u16))
        };
        (self.validators..self.n).filter_map(entry).collect()
    }

    pub(crate) fn state(&self, liquid: bool) -> State {
        let uids = || 0..self.n;
        let stake = |uid: u16| if uid < self.validators { hash(uid.into()) >> 20 } else { 0 };
        let mut state = State {
            n: self.n,
            current_block: 1_000,
            tempo: 1,
            activity_cutoff: 100,
            last_mechanism_step_block: 999,
            last_update: vec![999; self.n.into()],
            // One uid in 64 has just been registered, and is masked.
            block_at_registration: uids()
                .map(|uid| if uid % 64 == 63 { 1_000 } else { 1 })
                .collect(),
            stake: uids().map(stake).collect(),
            stake_frac: None,
            stake_threshold: 0,
            owner_uid: None,
            validator_permit: uids().map(|uid| uid < self.validators).collect(),
            max_allowed_validators: self.validators,
            weights: uids().map(|uid| self.row(uid)).collect(),
            bonds: vec![SparseRow::new(); self.n.into()],
            commit_reveal: false,
            commit_blocks: None,
            kappa: 32_767,
            // Without a penalty, scattered weights build bonds although they reach no consensus.
            bonds_penalty: if self.same_miners { 65_535 } else { 0 },
            bonds_moving_average: 900_000,
            yuma3: liquid,
            liquid_alpha: liquid,
            alpha_low: 45_875,
            alpha_high: 58_982,
            alpha_sigmoid_steepness: 1_000,
            rao_emission: 1_000_000_000,
        };
        for _ in 0..WARM_UP {
            state.advance(
                &yuma::run(&state.input(), ConsensusMode::Current, &[]).expect("valid input"),
            );
        }
        state
    }
}
