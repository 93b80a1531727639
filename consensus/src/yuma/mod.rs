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
//! Shares do not add up to exactly one: every quotient is rounded, in the direction that the
//! specification gives, and only sums are exact. No step may therefore be merged, reordered or
//! skipped unless that provably changes no bit of the result.
//!
//! # Deviations
//! Inputs for which the reference wraps, panics or is undefined are either rejected with a
//! [`YumaError`] or given a defined result. `docs/spec/yuma.md` lists them under "Deviations".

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
use weights::Clipped;

/// The result of one epoch. Vectors have one element per uid.
///
/// Fields of type `u16` are fractions of 65535, rounded down. Fields with the prefix `raw_` contain
/// the values before that conversion, in units of 2^-32, and are never negative.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EpochOutput {
    /// Stake-weighted median weight of each uid.
    pub consensus: Vec<u16>,
    /// Each uid's share of the miners' rewards.
    pub incentive: Vec<u16>,
    /// Each uid's share of the validators' rewards.
    pub dividends: Vec<u16>,
    /// The share of each validator's weights that remains after clipping to consensus.
    pub validator_trust: Vec<u16>,
    /// Each uid's share of the total stake weight.
    pub stake_weight: Vec<u16>,
    /// Whether each uid may set weights in the next epoch.
    pub new_validator_permit: Vec<bool>,
    /// Whether each uid has set weights within the activity cutoff.
    pub active: Vec<bool>,
    /// Each uid's emission as a miner, in rao. Because of rounding, the sum is slightly less than
    /// the miners' part of `rao_emission`.
    pub server_emission: Vec<u64>,
    /// Each uid's emission as a validator, in rao.
    pub validator_emission: Vec<u64>,
    /// Each uid's combined emission, in rao. It is truncated separately, so it is not always the
    /// sum of the miner and validator parts.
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
    /// The share that determines each validator's pay: its dividends or, in an epoch without any
    /// incentive or dividend, its share of stake. A uid is credited in proportion to
    /// `raw_incentive + raw_validator_share`.
    pub raw_validator_share: Vec<i64>,
}

/// Runs one epoch, in which `mode` selects the consensus for liquid alpha. `stored` is
/// [`EpochOutput::consensus`] of the previous epoch, of any length; empty if there is none.
///
/// Time and memory are proportional to `n` plus the number of entries in `weights` and `bonds`. The
/// function never panics.
///
/// # Errors
/// [`YumaError`] when the input is malformed or leaves the range of the specified arithmetic.
///
/// # Examples
/// ```
/// use ganglion_consensus::yuma::{self, EpochInput, Hyperparameters};
///
/// // Validator 0 gives miner 1 three times the weight of miner 2.
/// let output = yuma::run(&EpochInput {
///     n: 3,
///     current_block: 360,
///     last_mechanism_step_block: 0,
///     last_update: &[300, 0, 0],
///     block_at_registration: &[0; 3],
///     stake: &[1_000, 0, 0],
///     stake_frac: None,
///     owner_uid: None,
///     validator_permit: &[true, false, false],
///     weights: &[vec![(1, 65_535), (2, 21_845)], vec![], vec![]],
///     bonds: &[vec![], vec![], vec![]],
///     commit_blocks: None,
///     rao_emission: 1_000_000_000,
///     parameters: Hyperparameters {
///         tempo: 360,
///         activity_cutoff: 5_000,
///         stake_threshold: 0,
///         max_allowed_validators: 64,
///         kappa: 32_767,
///         bonds_penalty: 65_535,
///         bonds_moving_average: 900_000,
///         yuma3: false,
///         liquid_alpha: false,
///         alpha_low: 45_875,
///         alpha_high: 58_982,
///         alpha_sigmoid_steepness: 1_000,
///     },
/// }, ganglion_types::ConsensusMode::Current, &[])?;
/// assert_eq!(output.incentive, [0, 49_151, 16_383]);
/// assert_eq!(output.dividends, [65_535, 0, 0]);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub fn run(
    input: &EpochInput<'_>,
    mode: ConsensusMode,
    stored: &[u16],
) -> Result<EpochOutput, YumaError> {
    run_at(Level::new(), input, mode, stored, None)
}

/// Runs one epoch like [`run`], but keeps the weight of `burn_uid` on itself, as for the
/// owner.
pub(crate) fn run_with_burn_uid(
    input: &EpochInput<'_>,
    mode: ConsensusMode,
    stored: &[u16],
    burn_uid: Option<u16>,
) -> Result<EpochOutput, YumaError> {
    run_at(Level::new(), input, mode, stored, burn_uid)
}

impl InstructionSet {
    /// Runs one epoch like [`run`], using this instruction set.
    ///
    /// # Errors
    /// Fails if the input is malformed or out of range, in the same cases as [`run`].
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
    let Clipped { trust, incentive } =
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
