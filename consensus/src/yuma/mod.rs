//! Yuma Consensus: the bit-exact reward computation for one epoch.
//!
//! [`run`] turns the state of a subnet at the end of an epoch into incentives, dividends, new bonds
//! and permits. It is specified in `docs/spec/yuma.md`, whose sections the comments here name, and
//! it matches, bit for bit, the production (sparse) epoch of `opentensor/subtensor`.
//!
//! ```text
//! stake ──► active stake ─┐
//! weights ► masked W ─────┴► consensus ─┬► clipped V ► rank ► incentive ─┐
//!                                       └► followed WB ► bonds ► dividends ┴► emission
//! ```
//!
//! Shares in here do not add up to one: every quotient is truncated, and the specification says in
//! which direction. Only sums are exact. So no step may be merged, reordered or skipped unless that
//! provably changes no bit.
//!
//! # Deviations
//! Inputs for which the reference wraps, panics or means nothing are refused with a [`YumaError`]
//! or defined; `docs/spec/yuma.md`, "Deviations", lists them.

mod bonds;
mod emission;
mod fixed;
mod input;
mod liquid;
mod mask;
mod matrix;
mod median;
mod sigmoid;
mod simd;
mod stake;
mod weights;

pub use input::{EpochInput, Hyperparameters, SparseRow, YumaError};
pub use simd::InstructionSet;

use fearless_simd::{Level, dispatch};
use ganglion_types::ConsensusMode;

use bonds::{Bonds, Shares};
use fixed::{Q, proportion};
use matrix::Matrix;
use weights::Judgement;

/// What one epoch decides. Vectors have one element per uid.
///
/// Fields of type `u16` are fractions of 65535, rounded down. Fields named `raw_` are the numbers
/// they come from, in steps of 2^-32; none of them is negative.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EpochOutput {
    /// Stake-weighted median weight of each uid.
    pub consensus: Vec<u16>,
    /// Share of each uid as a miner.
    pub incentive: Vec<u16>,
    /// Share of each uid as a validator.
    pub dividends: Vec<u16>,
    /// How much of a validator's weight was left by clipping to consensus.
    pub validator_trust: Vec<u16>,
    /// Share of the total stake weight.
    pub stake_weight: Vec<u16>,
    /// Who may set weights in the next epoch.
    pub new_validator_permit: Vec<bool>,
    /// Who has set weights within the activity cutoff.
    pub active: Vec<bool>,
    /// Rao for mining. Sums to a little less than the server part of `rao_emission`.
    pub server_emission: Vec<u64>,
    /// Rao for validating.
    pub validator_emission: Vec<u64>,
    /// Rao for both, cut off on its own: not always the sum of the two parts.
    pub emission: Vec<u64>,
    /// New bonds of every uid, in the order and with the explicit zeros that the next epoch needs;
    /// empty for a uid without a new permit.
    pub bonds: Vec<SparseRow>,
    /// Consensus before conversion to `u16`.
    pub raw_consensus: Vec<i64>,
    /// Incentive before conversion to `u16`.
    pub raw_incentive: Vec<i64>,
    /// Dividends before conversion to `u16`.
    pub raw_dividends: Vec<i64>,
    /// What validators are paid by: the dividends or, in an epoch without any incentive or
    /// dividend, the stake that stands in for them. A uid is credited in proportion to
    /// `raw_incentive + raw_validator_share`.
    pub raw_validator_share: Vec<i64>,
}

/// Runs one epoch.
///
/// Takes time and memory in proportion to `n` and the entries of `weights` and `bonds`, and never
/// panics.
///
/// # Errors
/// [`YumaError`] when the input is malformed or leaves the range of the specified arithmetic.
pub fn run(input: &EpochInput<'_>) -> Result<EpochOutput, YumaError> {
    run_with_mode(input, ConsensusMode::Current, &[])
}

/// Runs one epoch in which `mode` selects the consensus for liquid alpha.
///
/// `stored` is [`EpochOutput::consensus`] of the previous epoch, of any length; empty if there is none.
///
/// # Errors
/// As [`run`].
pub fn run_with_mode(
    input: &EpochInput<'_>,
    mode: ConsensusMode,
    stored: &[u16],
) -> Result<EpochOutput, YumaError> {
    run_at(Level::new(), input, mode, stored, None)
}

/// As [`run_with_mode`], but the weight of `burn_uid` on itself counts, like the owner's.
pub(crate) fn run_with_burn_uid(
    input: &EpochInput<'_>,
    mode: ConsensusMode,
    stored: &[u16],
    burn_uid: Option<u16>,
) -> Result<EpochOutput, YumaError> {
    run_at(Level::new(), input, mode, stored, burn_uid)
}

impl InstructionSet {
    /// [`run_with_mode`] using these instructions.
    ///
    /// # Errors
    /// As [`run`].
    pub fn run(
        self,
        input: &EpochInput<'_>,
        mode: ConsensusMode,
        stored: &[u16],
    ) -> Result<EpochOutput, YumaError> {
        run_at(self.level, input, mode, stored, None)
    }
}

fn run_at(
    level: Level,
    input: &EpochInput<'_>,
    mode: ConsensusMode,
    stored: &[u16],
    burn_uid: Option<u16>,
) -> Result<EpochOutput, YumaError> {
    dispatch!(level, _ => input.validate())?;
    let stake = stake::normalised(input)?;
    let active = stake::activity(input);
    let new_validator_permit = stake::permits(input, &stake);
    let active_stake = stake::active_stake(input, &stake, &active);

    let mut matrix = dispatch!(level, _ => Matrix::new(input));
    let matrix = &mut matrix;
    let mut rows = dispatch!(level, _ => Matrix::load(matrix, input, burn_uid));
    let kappa = proportion(input.parameters.kappa);
    let consensus = dispatch!(level, simd => median::consensus(simd, &rows, &active_stake, kappa));
    let penalty = proportion(input.parameters.bonds_penalty);
    let Judgement { trust, incentive } =
        dispatch!(level, _ => weights::clip(&mut rows, &consensus, &active_stake, penalty));

    let previous = liquid::previous_consensus(input, mode, stored);
    let selected = previous.as_ref().unwrap_or(&consensus);
    let shares = Shares { active_stake: &active_stake, consensus: selected, incentive: &incentive };
    let Bonds { stored, dividends } = dispatch!(level, simd => bonds::update(simd, input, &mut rows, &shares, &new_validator_permit))?;

    let paid = emission::pay(&incentive, &dividends, &active_stake, &stake, input.rao_emission);
    Ok(EpochOutput {
        consensus: to_u16(&consensus),
        incentive: to_u16(&incentive),
        dividends: to_u16(&dividends),
        validator_trust: to_u16(&trust),
        stake_weight: to_u16(&stake),
        active,
        server_emission: paid.server,
        validator_emission: paid.validator,
        emission: paid.combined,
        bonds: stored,
        new_validator_permit,
        raw_consensus: raw(&consensus),
        raw_incentive: raw(&incentive),
        raw_dividends: raw(&dividends),
        raw_validator_share: raw(&paid.validator_share),
    })
}

fn to_u16(values: &[Q]) -> Vec<u16> {
    values.iter().map(|value| fixed::to_u16(*value)).collect()
}

fn raw(values: &[Q]) -> Vec<i64> {
    values.iter().map(|value| value.cast_signed()).collect()
}
