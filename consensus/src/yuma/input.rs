//! The input of the epoch function and its validation.

use thiserror::Error;

/// A row as the ledger stores it: `(uid, value)`, in the order in which it was set.
///
/// Entries for uids outside the subnet are ignored. Explicit zeros are meaningful.
pub type SparseRow = Vec<(u16, u16)>;

/// A borrowed [`SparseRow`].
pub(super) type Entries = [(u16, u16)];

/// The subnet parameters that affect an epoch, named as in Bittensor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Hyperparameters {
    /// Blocks per epoch. Only matters for the bonds of the first epoch.
    pub tempo: u16,
    /// Blocks after which a uid that has set no weights counts as inactive.
    pub activity_cutoff: u64,
    /// Stake weight below which a uid is treated as having no stake.
    pub stake_threshold: u64,
    /// Maximum number of validator permits, not counting the owner's.
    pub max_allowed_validators: u16,
    /// Share of stake that must support a consensus weight, as a fraction of 65535.
    pub kappa: u16,
    /// How far bonds follow clipped instead of raw weights, as a fraction of 65535.
    pub bonds_penalty: u16,
    /// Share of the old bonds that is kept, in millionths. Above one million, the moving average
    /// extrapolates.
    pub bonds_moving_average: u64,
    /// Whether to use Yuma3 bonds instead of Yuma2.
    pub yuma3: bool,
    /// Whether the bonds' update rate depends on the distance from consensus. Only has an effect
    /// with `yuma3`.
    pub liquid_alpha: bool,
    /// Lowest update rate of bonds with liquid alpha, as a fraction of 65535.
    pub alpha_low: u16,
    /// Highest update rate of bonds with liquid alpha, as a fraction of 65535.
    pub alpha_high: u16,
    /// Steepness of the liquid alpha sigmoid, in hundredths.
    pub alpha_sigmoid_steepness: i16,
}

/// The state of a subnet at the end of an epoch. Slices have one element per uid.
#[derive(Clone, Copy, Debug)]
pub struct EpochInput<'a> {
    /// Number of uids; zero gives an empty result.
    pub n: u16,
    /// Block at which the epoch runs.
    pub current_block: u64,
    /// Block at which the previous epoch ran; zero if there was none.
    pub last_mechanism_step_block: u64,
    /// Block at which each uid last set weights.
    pub last_update: &'a [u64],
    /// Block at which each uid was registered.
    pub block_at_registration: &'a [u64],
    /// Integer part of each uid's stake weight. Values of 2^63 or more count as just below 2^63.
    pub stake: &'a [u64],
    /// Fractional part of each uid's stake weight, in units of 2^-64. `None` means zero for all
    /// uids.
    pub stake_frac: Option<&'a [u64]>,
    /// Uid of the subnet's owner. A uid of `n` or more is ignored.
    pub owner_uid: Option<u16>,
    /// Validator permits assigned by the previous epoch.
    pub validator_permit: &'a [bool],
    /// Weights set by each uid.
    pub weights: &'a [SparseRow],
    /// Bonds stored by the previous epoch.
    pub bonds: &'a [SparseRow],
    /// With commit-reveal, the block of each uid's oldest open commit, `u64::MAX` for none;
    /// `None` turns the commit-reveal mask off.
    pub commit_blocks: Option<&'a [u64]>,
    /// Amount to distribute, in rao.
    pub rao_emission: u64,
    /// The subnet's parameters.
    pub parameters: Hyperparameters,
}

/// The reason why an epoch's input was rejected. Each error depends only on the input.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum YumaError {
    /// A vector does not have one element per uid.
    #[error("`{field}` has {length} elements, but n is {n}")]
    Length {
        /// Name of the field in [`EpochInput`].
        field: &'static str,
        /// The actual length of the vector.
        length: usize,
        /// The required length, which is the number of uids.
        n: u16,
    },
    /// A row has two entries for the same uid, which is ambiguous.
    #[error("row {row} of `{field}` has more than one entry for uid {uid}")]
    DuplicateUid {
        /// Name of the matrix: `weights` or `bonds`.
        field: &'static str,
        /// Uid that owns the row.
        row: u16,
        /// The uid that appears twice in the row.
        uid: u16,
    },
    /// The stake weights at or above the threshold add up to 2^63 or more.
    #[error("the sum of `stake` is 2^63 or more, beyond the range of stake arithmetic")]
    StakeOverflow,
    /// `bonds_moving_average`, divided by one million, does not fit in a signed 32-bit integer
    /// part.
    #[error("`bonds_moving_average` is {0}, but must be below 2147483648000000")]
    BondsMovingAverage(u64),
    /// The bonds on one uid add up to 2^31 or more. This requires a `bonds_moving_average` far
    /// above one million.
    #[error("the new bonds on uid {uid} add up to 2^31 or more, beyond the range of bonds")]
    BondsOverflow {
        /// The uid whose bonds overflow.
        uid: u16,
    },
}

/// First `bonds_moving_average` whose quotient by a million does not fit 31 bits.
const BONDS_MOVING_AVERAGE_END: u64 = 1_000_000 << 31;

impl<'a> EpochInput<'a> {
    pub(super) fn is_owner(&self, uid: u16) -> bool {
        self.owner_uid == Some(uid)
    }

    /// The stored weights and bonds of `uid`.
    pub(super) fn rows_of(&self, uid: u16) -> (&'a Entries, &'a Entries) {
        let row = |rows: &'a [SparseRow]| rows.get(usize::from(uid)).map_or(&[][..], Vec::as_slice);
        (row(self.weights), row(self.bonds))
    }

    #[inline(always)]
    pub(super) fn validate(&self) -> Result<(), YumaError> {
        let lengths = [
            ("last_update", Some(self.last_update.len())),
            ("block_at_registration", Some(self.block_at_registration.len())),
            ("stake", Some(self.stake.len())),
            ("stake_frac", self.stake_frac.map(<[u64]>::len)),
            ("validator_permit", Some(self.validator_permit.len())),
            ("weights", Some(self.weights.len())),
            ("bonds", Some(self.bonds.len())),
            ("commit_blocks", self.commit_blocks.map(<[u64]>::len)),
        ];
        for (field, length) in lengths {
            if let Some(length) = length.filter(|length| *length != usize::from(self.n)) {
                return Err(YumaError::Length { field, length, n: self.n });
            }
        }

        if self.parameters.bonds_moving_average >= BONDS_MOVING_AVERAGE_END {
            return Err(YumaError::BondsMovingAverage(self.parameters.bonds_moving_average));
        }
        refuse_duplicates("weights", self.n, self.weights)?;
        refuse_duplicates("bonds", self.n, self.bonds)
    }
}

/// Whether the uids strictly increase.
#[inline(always)]
pub(super) fn is_ascending(entries: &Entries) -> bool {
    // Collecting sign bits, without an early exit, lets the loop vectorise.
    let pairs = entries.iter().zip(entries.get(1..).unwrap_or_default());
    let gap =
        |before: u16, after: u16| i32::from(after).wrapping_sub(before.into()).wrapping_sub(1);
    pairs.fold(0, |signs, (before, after)| signs | gap(before.0, after.0)) >= 0
}

#[inline(always)]
fn refuse_duplicates(field: &'static str, n: u16, rows: &[SparseRow]) -> Result<(), YumaError> {
    let mut uids = Vec::new();
    for (row, entries) in (0..n).zip(rows) {
        // Ascending uids, the usual case, cannot contain duplicates and need no sorted copy.
        if entries.is_empty() || is_ascending(entries) {
            continue;
        }
        uids.clear();
        uids.extend(entries.iter().map(|(uid, _)| *uid).filter(|uid| *uid < n));
        uids.sort_unstable();
        for pair in uids.windows(2) {
            if let [first, second] = pair
                && first == second
            {
                return Err(YumaError::DuplicateUid { field, row, uid: *first });
            }
        }
    }
    Ok(())
}
