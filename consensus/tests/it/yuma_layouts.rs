//! Every instruction set against the plain reference, on subnets large enough to fill vectors and
//! to mix full rows with sparse ones.

use ganglion_consensus::yuma::{self, InstructionSet, SparseRow};
use ganglion_types::{ConsensusMode, splitmix};

use crate::reference;
use crate::yuma_state::State;

struct Random(u64);

impl Random {
    fn below(&mut self, end: u64) -> u64 {
        splitmix::next(&mut self.0) % end
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len() as u64) as usize]
    }

    /// A random value, biased toward the ends of the range.
    fn value(&mut self) -> u16 {
        let any = self.below(65_536) as u16;
        self.pick(&[0, 1, 65_535, any, any, any, any, any])
    }

    /// A random row over some of the `shared` uids, or over independently chosen uids, which may be
    /// `n` or more.
    fn row(&mut self, n: u16, shared: &[u16]) -> SparseRow {
        let percent = self.pick(&[0, 3, 15, 25, 60, 100, 100]);
        let uids: Vec<u16> = if self.below(3) == 0 {
            subset(0..n + 2, || self.below(100) < percent)
        } else {
            subset(shared.iter().copied(), || self.below(20) > 0)
        };
        let mut row: SparseRow = uids.into_iter().map(|uid| (uid, self.value())).collect();
        if self.below(5) == 0 {
            for at in 1..row.len() {
                row.swap(at, self.below(at as u64 + 1) as usize);
            }
        }
        row
    }

    fn state(&mut self) -> State {
        let n = self.pick(&[15, 31, 32, 33, 64, 67, 97, 140, 300]);
        let validators = self.pick(&[1, 2, 4, 9, 15]);
        let one_in = self.pick(&[1, 1, 2, 5, 8, u64::from(n)]);
        let shared = subset(0..n, || self.below(one_in) == 0);
        let mut rows = || -> Vec<SparseRow> {
            let row = |uid| if uid <= validators { self.row(n, &shared) } else { Vec::new() };
            (0..n).map(row).collect()
        };
        let (weights, bonds) = (rows(), rows());
        // A power-of-two number of equal stakes sums to exactly one after normalisation.
        let spread = self.pick(&[1, 3, 1 << 40]);
        let mut stake = |uid| if uid < validators { 1 + self.below(spread) } else { 0 };
        let stake = (0..n).map(&mut stake).collect();
        let masked = self.pick(&[0, 0, 5]);
        let (ratio, average) = (self.value(), self.below(1_000_000));
        let steepness = self.below(65_536) as i16;
        State {
            n,
            current_block: 100,
            tempo: 1,
            activity_cutoff: 50,
            last_mechanism_step_block: 98,
            last_update: vec![99; n.into()],
            block_at_registration: (0..n)
                .map(|_| 99 * u64::from(self.below(100) < masked))
                .collect(),
            stake,
            stake_frac: None,
            stake_threshold: 0,
            owner_uid: self.pick(&[None, Some(0)]),
            validator_permit: (0..n).map(|uid| uid < validators).collect(),
            max_allowed_validators: self.pick(&[3, 64, 64]),
            weights,
            bonds,
            commit_reveal: false,
            commit_blocks: None,
            kappa: self.pick(&[0, 32_767, 32_767, 65_535, ratio]),
            bonds_penalty: self.pick(&[0, 65_535, 65_535, ratio]),
            bonds_moving_average: self.pick(&[0, average, average, 1_000_000, 1_500_000, 1 << 49]),
            yuma3: self.below(3) > 0,
            liquid_alpha: self.below(3) > 0,
            alpha_low: self.pick(&[0, 45_875, ratio]),
            alpha_high: self.pick(&[65_535, 58_982, ratio]),
            alpha_sigmoid_steepness: self.pick(&[-200, 1_000, 1_000, 3_000, -4_000, steepness]),
            rao_emission: self.pick(&[1_000_000_007, u64::MAX]),
        }
    }
}

/// Calls `draw` once for each uid, and returns the uids for which it was true.
fn subset(uids: impl Iterator<Item = u16>, mut draw: impl FnMut() -> bool) -> Vec<u16> {
    let mut chosen = Vec::new();
    for uid in uids {
        if draw() {
            chosen.push(uid);
        }
    }
    chosen
}

#[test]
fn every_instruction_set_equals_the_plain_reference() {
    let mut paid = 0;
    for seed in 0..200 {
        let mut state = Random(seed).state();
        for epoch in 0..2 {
            let expected = reference::run(&state.input());
            for set in InstructionSet::available() {
                let output = set.run(&state.input(), ConsensusMode::Current, &[]);
                assert!(output == expected, "{set}, seed {seed}, epoch {epoch}");
            }
            let Ok(output) = expected else { break };
            paid += u32::from(output.raw_dividends.iter().any(|share| *share > 0));
            state.advance(&output);
        }
    }
    assert!(paid > 200, "only {paid} epochs reached the dividends");
}

/// With a cell for every pair of uids, this would take 34 GB.
#[test]
fn the_largest_subnet_with_sparse_rows_stays_sparse() {
    let n = u16::MAX;
    let rows: Vec<SparseRow> = (0..n).map(|uid| vec![(uid / 2 + 1, 9), (n - 1, 1)]).collect();
    let state = State {
        n,
        last_update: vec![99; n.into()],
        block_at_registration: vec![0; n.into()],
        stake: vec![1; n.into()],
        validator_permit: vec![true; n.into()],
        max_allowed_validators: n,
        weights: rows.clone(),
        bonds: rows,
        kappa: 32_767,
        bonds_moving_average: 900_000,
        ..Random(0).state()
    };
    let output = yuma::run(&state.input(), ConsensusMode::Current, &[]).unwrap();
    assert_eq!(output.incentive.last(), Some(&65_535));
}
