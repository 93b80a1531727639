//! Runtime events and dispatch errors.

use parity_scale_codec::{Compact, Encode};
use scale_info::TypeInfo;

use super::primitives::AccountId32;

#[derive(Clone, Debug, Encode, TypeInfo)]
pub(crate) struct EventRecord<E, T> {
    pub(crate) phase: Phase,
    pub(crate) event: E,
    pub(crate) topics: Vec<T>,
}

#[derive(Clone, Debug, Encode, TypeInfo)]
pub(crate) enum Phase {
    ApplyExtrinsic(u32),
}

#[derive(Clone, Debug, Encode, TypeInfo)]
pub(crate) enum RuntimeEvent {
    #[codec(index = 0)]
    System(SystemEvent),
    #[codec(index = 6)]
    TransactionPayment(PaymentEvent),
    #[codec(index = 7)]
    SubtensorModule(SubtensorEvent),
    #[codec(index = 18)]
    Commitments(CommitmentsEvent),
}

impl RuntimeEvent {
    /// Returns an extrinsic's final event, `ExtrinsicSuccess` or `ExtrinsicFailed`.
    pub(crate) const fn outcome(failure: Option<ModuleError>) -> Self {
        let dispatch_info =
            DispatchInfo { weight: Weight::ZERO, class: DispatchClass::Normal, pays_fee: Pays::No };
        Self::System(match failure {
            None => SystemEvent::ExtrinsicSuccess { dispatch_info },
            Some(error) => SystemEvent::ExtrinsicFailed {
                dispatch_error: DispatchError::Module(error),
                dispatch_info,
            },
        })
    }
}

#[derive(Clone, Debug, Encode, TypeInfo)]
pub(crate) enum SystemEvent {
    ExtrinsicSuccess { dispatch_info: DispatchInfo },
    ExtrinsicFailed { dispatch_error: DispatchError, dispatch_info: DispatchInfo },
}

#[derive(Clone, Debug, Encode, TypeInfo)]
pub(crate) enum PaymentEvent {
    TransactionFeePaid { who: AccountId32, actual_fee: u64, tip: u64 },
}

#[derive(Clone, Debug, Encode, TypeInfo)]
pub(crate) enum SubtensorEvent {
    #[codec(index = 5)]
    WeightsSet(u16, u16),
    #[codec(index = 29)]
    AxonServed(u16, AccountId32),
}

#[derive(Clone, Debug, Encode, TypeInfo)]
pub(crate) enum CommitmentsEvent {
    Commitment { netuid: u16, who: AccountId32 },
}

#[derive(Clone, Debug, Encode, TypeInfo)]
pub(crate) struct DispatchInfo {
    weight: Weight,
    class: DispatchClass,
    pays_fee: Pays,
}

#[derive(Clone, Debug, Encode, TypeInfo)]
pub(crate) struct RuntimeDispatchInfo {
    weight: Weight,
    class: DispatchClass,
    partial_fee: u64,
}

impl RuntimeDispatchInfo {
    pub(crate) const FREE: Self =
        Self { weight: Weight::ZERO, class: DispatchClass::Normal, partial_fee: 0 };
}

#[derive(Clone, Debug, Encode, TypeInfo)]
struct Weight {
    ref_time: Compact<u64>,
    proof_size: Compact<u64>,
}

impl Weight {
    const ZERO: Self = Self { ref_time: Compact(0), proof_size: Compact(0) };
}

#[derive(Clone, Debug, Encode, TypeInfo)]
enum DispatchClass {
    Normal,
}

#[derive(Clone, Debug, Encode, TypeInfo)]
enum Pays {
    #[codec(index = 1)]
    No,
}

#[derive(Clone, Debug, Encode, TypeInfo)]
pub(crate) enum DispatchError {
    #[codec(index = 3)]
    Module(ModuleError),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, TypeInfo)]
pub(crate) struct ModuleError {
    index: u8,
    error: [u8; 4],
}

#[derive(Encode, TypeInfo)]
pub(crate) enum RuntimeError {
    #[codec(index = 7)]
    SubtensorModule(SubtensorError),
    #[codec(index = 18)]
    Commitments(CommitmentsError),
}

impl From<RuntimeError> for ModuleError {
    fn from(error: RuntimeError) -> Self {
        error.using_encoded(|bytes| Self { index: bytes[0], error: [bytes[1], 0, 0, 0] })
    }
}

impl From<SubtensorError> for ModuleError {
    fn from(error: SubtensorError) -> Self {
        RuntimeError::SubtensorModule(error).into()
    }
}

impl From<CommitmentsError> for ModuleError {
    fn from(error: CommitmentsError) -> Self {
        RuntimeError::Commitments(error).into()
    }
}

// The variants' doc comments go into the metadata, and clients show them as error messages. Clients
// look up errors by position, so the indices have no gaps and differ from subtensor's.
#[derive(Clone, Copy, Debug, Encode, TypeInfo)]
#[scale_info(capture_docs = "always")]
pub(crate) enum SubtensorError {
    /// This Ganglion subnet has another netuid.
    SubnetNotExists,
    /// The IP version must be 4 or 6.
    InvalidIpType,
    /// An axon needs a host's address: a loopback one with --loopback, and another without.
    InvalidIpAddress,
    /// An axon's port cannot be 0.
    InvalidPort,
    /// The key holds no uid. Run `ganglion register`.
    HotKeyNotRegisteredInSubNet,
    /// Weights need a validator's permit, and that validator's own node.
    NeuronNoValidatorPermit,
    /// Each uid needs exactly one weight.
    WeightVecNotEqualSize,
    /// A uid appears twice.
    DuplicateUids,
    /// A uid is not in the metagraph.
    UidVecContainInvalidOne,
    /// No weight is above 0.
    WeightVecLengthIsLow,
    /// An axon's address changes only once per epoch.
    ServingRateLimitExceeded,
}

#[derive(Clone, Copy, Debug, Encode, TypeInfo)]
#[scale_info(capture_docs = "always")]
pub(crate) enum CommitmentsError {
    /// A commitment has at most three fields.
    TooManyFieldsInCommitmentInfo,
    /// A commitment has at most 512 bytes, and changes only once per epoch.
    SpaceLimitExceeded,
}
