//! Decides which items a cut may contain, as a pure function of the item and the state after the
//! previous cut (`docs/spec/operations.md`). An item's arrival time and sender are irrelevant.

use ganglion_types::{
    Body, Change, Coldkey, CutId, DecodeError, Digest, Epoch, Hotkey, Item, Kind, Rao, Role,
    SubnetId, Uid, seed,
};

use super::receipt::{Refusal, describe_reregistration};
use super::state::{State, TAKE_MAX};

mod evidence;
mod extensions;
mod operations;
mod reveals;
mod weights;

use evidence::admit_evidence;
pub(super) use evidence::{Forfeiture, forfeiture};
pub(super) use operations::Registration;
pub(super) use operations::admit_operation;
use reveals::admit_reveal;
pub use weights::RowRules;
use weights::{admit_commit, admit_weights};

/// The number of nonces that are admissible for an account or hotkey, starting at its next nonce.
pub const NONCE_WINDOW: u64 = 16;
/// The maximum number of epochs from the one being closed to an operation's `valid_until`.
pub const VALID_AHEAD_MAX: u64 = 1_000;

/// The reason why the next cut may not contain an item.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Inadmissible {
    /// The item was signed for another subnet.
    #[error("the item was signed for subnet {subnet}, not for this one")]
    Subnet {
        /// The subnet for which the item was signed.
        subnet: SubnetId,
    },
    /// Items of this kind are never allowed in a cut.
    #[error("items of kind {} are not allowed in a cut", kind.name())]
    Kind {
        /// The item's kind.
        kind: Kind,
    },
    /// The weights or commit are not for the epoch being closed.
    #[error("the weights are for epoch {epoch}, but the next cut closes epoch {expected}")]
    Epoch {
        /// The epoch in the item.
        epoch: Epoch,
        /// The epoch that the next cut closes.
        expected: Epoch,
    },
    /// The item is for a mechanism that the subnet does not have.
    #[error("the subnet has one mechanism, 0, but the weights are for mechanism {mechid}")]
    Mechanism {
        /// The mechanism id in the item.
        mechid: u16,
    },
    /// The signing hotkey has no uid.
    #[error("{hotkey} is not registered: register it; registration takes effect in the next epoch")]
    NotRegistered {
        /// The signer.
        hotkey: Hotkey,
    },
    /// A miner tried to set weights.
    #[error("uid {uid} is a miner: only validators set weights")]
    NotValidator {
        /// The signer's uid.
        uid: Uid,
    },
    /// A validator without a permit tried to set weights.
    #[error(
        "uid {uid} has no validator permit: the {seats} largest stakes get one at the end of each \
         epoch"
    )]
    NoPermit {
        /// The signer's uid.
        uid: Uid,
        /// The subnet's `max_validators`.
        seats: u16,
    },
    /// The signer's stake is too low to set weights.
    #[error("uid {uid} has {stake} at stake, below the subnet's stake_threshold of {threshold}")]
    StakeThreshold {
        /// The signer's uid.
        uid: Uid,
        /// Its stake.
        stake: Rao,
        /// The subnet's `stake_threshold`.
        threshold: Rao,
    },
    /// The weight vector has fewer entries than the subnet requires.
    #[error("the weight vector has {entries} entries, fewer than the subnet's minimum of {least}")]
    TooFewWeights {
        /// The number of entries in the vector.
        entries: usize,
        /// The minimum number of entries.
        least: u16,
    },
    /// The weight entries are not in ascending order of uid, or a uid is repeated.
    #[error("the entries are not in strictly ascending uid order")]
    NotRising,
    /// A weight on a uid that does not exist.
    #[error("there is a weight on uid {uid}, but the subnet has only {count} uids")]
    UidOutOfRange {
        /// The out-of-range uid.
        uid: Uid,
        /// The exclusive upper bound on uids.
        count: u16,
    },
    /// A weight on the signer itself.
    #[error("uid {uid} sets a weight on itself, which never counts: remove the entry")]
    SelfWeight {
        /// The signer's uid.
        uid: Uid,
    },
    /// The largest weight in the vector is not 65535.
    #[error("the largest weight is {largest}, but weights must be scaled so that it is 65535")]
    NotUpscaled {
        /// Its largest weight.
        largest: u16,
    },
    /// One weight exceeds the maximum share of the vector's sum.
    #[error(
        "the largest weight is 65535 of a total of {sum}, above the maximum share of {limit}/65535"
    )]
    MaxWeight {
        /// The sum of all weights in the vector.
        sum: u64,
        /// The subnet's `max_weights_limit`.
        limit: u16,
    },
    /// The task preimage does not hash to the signer's previously revealed task-seed element.
    #[error(
        "the task preimage of epoch {epoch} does not hash to the element revealed in epoch {shown} in {steps} steps (the limit is {})",
        seed::GAP_MAX
    )]
    Preimage {
        /// Epoch of the weights.
        epoch: Epoch,
        /// The epoch of the previously revealed element.
        shown: Epoch,
        /// The number of epochs between the two elements, which is the number of hash steps.
        steps: u64,
    },
    /// Plain weights were sent although commit-reveal is enabled, or a commit although it is not.
    #[error(
        "the subnet accepts only {}",
        if *hidden { "weight commits and reveals" } else { "plain weights" }
    )]
    WeightsMode {
        /// The subnet's `commit_reveal_weights_enabled`.
        hidden: bool,
    },
    /// The weight vector or commit follows the signer's previous one too soon.
    #[error(
        "rate limit: uid {uid} set or committed weights in epoch {last} and may do so again {wait} epochs later"
    )]
    RateLimit {
        /// The signer's uid.
        uid: Uid,
        /// The epoch of the signer's newest weight vector or commit.
        last: Epoch,
        /// The subnet's `weights_rate_limit`.
        wait: u64,
    },
    /// The reveal has no open commit: none was made, or it was already revealed, expired or
    /// forfeited.
    #[error("uid {uid} has no open commit of epoch {epoch} for mechanism {mechid}")]
    NoCommit {
        /// The signer's uid.
        uid: Uid,
        /// The mechanism id in the reveal.
        mechid: u16,
        /// The commit epoch in the reveal.
        epoch: Epoch,
    },
    /// The reveal's `committer` is not the hotkey that signed the commit.
    #[error("the commit was signed by {expected}, not by {named}")]
    Committer {
        /// The committer named in the reveal.
        named: Hotkey,
        /// The hotkey that signed the commit.
        expected: Hotkey,
    },
    /// The reveal does not hash to the stored commitment.
    #[error("the weights, score root and salt do not match the commitment {expected}")]
    Commitment {
        /// The commitment in the state.
        expected: Digest,
    },
    /// The offence is older than the unbonding period, or lies in a future epoch.
    #[error(
        "the offence in epoch {epoch} is out of range: it must be in the closing epoch {closing} or the {unbonding} epochs before it"
    )]
    EvidenceEpoch {
        /// Epoch of the offence.
        epoch: Epoch,
        /// The epoch that the next cut closes.
        closing: Epoch,
        /// The subnet's `unbonding_epochs`.
        unbonding: u64,
    },
    /// Neither the offender nor its successor has slashable stake.
    #[error("{hotkey} has no stake to slash, nor has any hotkey that replaced it")]
    NotSlashable {
        /// The offender.
        hotkey: Hotkey,
    },
    /// The offender or its successor has already been slashed.
    #[error("{hotkey} was slashed already")]
    AlreadySlashed {
        /// The offender.
        hotkey: Hotkey,
    },
    /// The offender has no open commit or stored weight vector from the epoch of the offence.
    #[error("{hotkey} has neither an open commit nor weights of epoch {epoch} to forfeit")]
    NothingToLose {
        /// The offender.
        hotkey: Hotkey,
        /// Epoch of the offence.
        epoch: Epoch,
    },
    /// The operation has expired.
    #[error("the operation expired after epoch {valid_until}; the next cut closes epoch {epoch}")]
    Expired {
        /// The last epoch in which the operation was valid.
        valid_until: Epoch,
        /// The epoch that the next cut closes.
        epoch: Epoch,
    },
    /// The operation's `valid_until` is too far in the future.
    #[error("the operation is valid until epoch {valid_until}, but the latest allowed is {latest}")]
    TooFarAhead {
        /// The last epoch in which the operation claims to be valid.
        valid_until: Epoch,
        /// The latest `valid_until` that is allowed now.
        latest: Epoch,
    },
    /// The signing coldkey has no account in this subnet.
    #[error(
        "{coldkey} has no account in this subnet: a transfer to it or a registration creates one"
    )]
    NoAccount {
        /// The signer.
        coldkey: Coldkey,
    },
    /// The operation's nonce is already used or too far ahead.
    #[error(
        "nonce {nonce} is out of range: the signer's next nonce is {next}, and at most {window} operations may be pending"
    )]
    Nonce {
        /// The operation's nonce.
        nonce: u64,
        /// The signer's next nonce.
        next: u64,
        /// The number of admissible nonces, [`NONCE_WINDOW`].
        window: u64,
    },
    /// The signer owns less than the minimum required to send operations.
    #[error(
        "{coldkey} has {holding} in balance and stake, but sending operations requires {least}"
    )]
    MinBalance {
        /// The signer.
        coldkey: Coldkey,
        /// The signer's balance, own stake, delegations and entering amounts.
        holding: Rao,
        /// The subnet's `min_balance`.
        least: Rao,
    },
    /// The subnet does not allow registrations.
    #[error("the subnet does not allow registrations")]
    RegistrationClosed,
    /// No uid is vacant, and all are protected from pruning.
    #[error("the subnet is full: all {max} uids are taken and none can be replaced")]
    Full {
        /// The subnet's `max_allowed_uids`.
        max: u16,
    },
    /// The hotkey has a uid already.
    #[error("{hotkey} is already registered as uid {uid}")]
    AlreadyRegistered {
        /// The signer.
        hotkey: Hotkey,
        /// Its uid.
        uid: Uid,
    },
    /// The hotkey was recently rotated out or slashed.
    #[error(
        "{hotkey} was replaced by another hotkey or slashed: it may register again {}",
        describe_reregistration(.until.as_ref())
    )]
    FormerHotkey {
        /// The signer.
        hotkey: Hotkey,
        /// The first epoch in which it may register again, under the current parameters; `None`
        /// while it is slashed but still has its uid.
        until: Option<Epoch>,
    },
    /// The take exceeds the maximum, `TAKE_MAX`.
    #[error("the take is {take}/65535, above the maximum of {TAKE_MAX}/65535")]
    Take {
        /// The requested take, out of 65535.
        take: u16,
    },
    /// The revision changes a parameter that is not revisable, or to a value outside its type.
    #[error(
        "parameter {} may not be revised, or cannot be {}; an optional parameter can be revised \
         only if the manifest has it",
        change.parameter,
        change.value
    )]
    Change {
        /// The invalid change.
        change: Change,
    },
    /// The revision would take effect too far in the future.
    #[error(
        "the revision would take effect in epoch {effective}, but the latest allowed is {latest}"
    )]
    Effective {
        /// The requested first epoch.
        effective: Epoch,
        /// The latest first epoch that is allowed now.
        latest: Epoch,
    },
    /// The signer is not eligible to propose or approve a revision, or to approve an admission.
    #[error(
        "{coldkey} is not an eligible voter on revisions: committee members vote and propose, and the owner may propose"
    )]
    NoVoice {
        /// The signer.
        coldkey: Coldkey,
    },
    /// The nonce is not 0 in an operation that uses none: a proof-of-work registration, registry
    /// observation or snapshot, link or heartbeat.
    #[error("the nonce must be 0 when the signer is a hotkey without an account or membership")]
    RegistrationNonce,
    /// The operation changes registrations or stake, which an external chain controls in this
    /// subnet.
    #[error(
        "another chain registers the participants of this subnet: register, stake and delegate there"
    )]
    RegisteredElsewhere,
    /// A registry observation or snapshot was sent to a subnet that keeps its own registry.
    #[error("this subnet keeps its own registry and does not follow an external one")]
    NoRegistry,
    /// The snapshot is of another chain or netuid, or its height is not one that the subnet reads.
    #[error(
        "registry mismatch: the subnet follows netuid {netuid} of the chain in its manifest, every {every} blocks"
    )]
    OtherRegistry {
        /// The netuid that the subnet follows.
        netuid: u16,
        /// The subnet reads only block heights that are multiples of this number.
        every: u64,
    },
    /// The snapshot is not newer than the last imported one.
    #[error("block {height} is not newer than block {last}, whose registry was already applied")]
    OldRegistry {
        /// The snapshot's block height.
        height: u64,
        /// The block height of the last imported snapshot.
        last: u64,
    },
    /// The signer of a registry observation or snapshot is not a committee member.
    #[error("{hotkey} is not in the committee")]
    NoSeat {
        /// The signer.
        hotkey: Hotkey,
    },
    /// A key is not a valid ed25519 key, or has small order, which would allow forged signatures.
    #[error("the {which} is not a valid ed25519 key")]
    WeakKey {
        /// The key's role in the operation: `hotkey`, `coldkey` or `receiver`.
        which: &'static str,
    },
    /// A validator gave no task-seed tail, or a miner gave one.
    #[error("invalid task-seed tail for a {}: a validator must register one and a miner must not", role.name())]
    SeedTail {
        /// The role in the operation.
        role: Role,
    },
    /// The proof of work is not bound to one of the last five cuts.
    #[error(
        "the proof of work is bound to cut {prev}, which is not one of the last 5: compute it again"
    )]
    StaleWork {
        /// The cut to which the work is bound.
        prev: CutId,
    },
    /// The proof of work does not meet the difficulty.
    #[error("the proof of work does not reach the difficulty of {difficulty}: compute it again")]
    LittleWork {
        /// The required difficulty.
        difficulty: u64,
    },
    /// A revision of task params in a subnet that was created without any.
    #[error("the subnet's manifest has no [task.params], so they cannot be revised")]
    NoTaskParams,
    /// A snapshot with more members than the manifest allows.
    #[error(
        "the registry has {members} uids, but the subnet allows {limit}: a larger registry needs \
         registry.max_uids, at most 2500, in the manifest of a new subnet"
    )]
    RegistrySize {
        /// The number of members in the snapshot.
        members: usize,
        /// The subnet's limit.
        limit: usize,
    },
    /// A reveal whose sheet is invalid, missing, or not expected.
    #[error("invalid sheet: {reason}")]
    Sheet {
        /// The rule that it breaks.
        reason: DecodeError,
    },
    /// An operation that breaks one of the optional rules.
    #[error(transparent)]
    Extension(Refusal),
}

impl Inadmissible {
    /// Name for metric labels.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Subnet { .. } => "subnet",
            Self::Kind { .. } => "kind",
            Self::Epoch { .. } => "epoch",
            Self::Mechanism { .. } => "mechanism",
            Self::NotRegistered { .. } => "not_registered",
            Self::NotValidator { .. } => "not_validator",
            Self::NoPermit { .. } => "no_permit",
            Self::StakeThreshold { .. } => "stake_threshold",
            Self::TooFewWeights { .. } => "too_few_weights",
            Self::NotRising => "not_rising",
            Self::UidOutOfRange { .. } => "uid_out_of_range",
            Self::SelfWeight { .. } => "self_weight",
            Self::NotUpscaled { .. } => "not_upscaled",
            Self::MaxWeight { .. } => "max_weight",
            Self::Preimage { .. } => "preimage",
            Self::WeightsMode { .. } => "weights_mode",
            Self::RateLimit { .. } => "rate_limit",
            Self::NoCommit { .. } => "no_commit",
            Self::Committer { .. } => "committer",
            Self::Commitment { .. } => "commitment",
            Self::EvidenceEpoch { .. } => "evidence_epoch",
            Self::NotSlashable { .. } => "not_slashable",
            Self::AlreadySlashed { .. } => "already_slashed",
            Self::NothingToLose { .. } => "nothing_to_lose",
            Self::Expired { .. } => "expired",
            Self::TooFarAhead { .. } => "too_far_ahead",
            Self::NoAccount { .. } => "no_account",
            Self::Nonce { .. } => "nonce",
            Self::MinBalance { .. } => "min_balance",
            Self::RegistrationClosed => "registration_closed",
            Self::Full { .. } => "full",
            Self::AlreadyRegistered { .. } => "already_registered",
            Self::FormerHotkey { .. } => "former_hotkey",
            Self::Take { .. } => "take",
            Self::Change { .. } => "change",
            Self::Effective { .. } => "effective",
            Self::NoVoice { .. } => "no_voice",
            Self::RegistrationNonce => "registration_nonce",
            Self::RegisteredElsewhere => "registered_elsewhere",
            Self::NoRegistry => "no_registry",
            Self::OtherRegistry { .. } => "other_registry",
            Self::OldRegistry { .. } => "old_registry",
            Self::NoSeat { .. } => "no_seat",
            Self::WeakKey { .. } => "weak_key",
            Self::SeedTail { .. } => "seed_tail",
            Self::StaleWork { .. } => "stale_work",
            Self::LittleWork { .. } => "little_work",
            Self::NoTaskParams => "no_task_params",
            Self::RegistrySize { .. } => "registry_size",
            Self::Sheet { .. } => "sheet",
            Self::Extension(refusal) => refusal.name(),
        }
    }

    /// Whether an honest peer with a different ledger state could have sent the item. If not, the
    /// item is inadmissible in every state of the subnet.
    #[must_use]
    pub const fn is_innocent(&self) -> bool {
        !matches!(
            self,
            Self::Subnet { .. }
                | Self::Kind { .. }
                | Self::Mechanism { .. }
                | Self::NotRising
                | Self::NotUpscaled { .. }
                | Self::RegistrationNonce
                | Self::RegisteredElsewhere
                | Self::NoRegistry
                | Self::NoTaskParams
                | Self::Extension(Refusal::NoCompetition)
                | Self::OtherRegistry { .. }
                | Self::RegistrySize { .. }
                | Self::Take { .. }
                | Self::Change { .. }
                | Self::WeakKey { .. }
                | Self::SeedTail { .. }
        )
    }
}

/// Checks whether the next cut may contain `item`. The caller must have verified its signature.
///
/// # Errors
/// The first rule that the item breaks. Cheap rules are checked before those that need hashing.
pub fn admissible(state: &State, item: &Item) -> Result<(), Inadmissible> {
    if item.subnet() != state.subnet() {
        return Err(Inadmissible::Subnet { subnet: *item.subnet() });
    }
    match item.body() {
        Body::Weights(weights) => admit_weights(state, weights),
        Body::WeightCommit(commit) => admit_commit(state, commit),
        Body::WeightReveal(reveal) => admit_reveal(state, reveal),
        Body::RegistryOp(op) => admit_operation(state, op),
        Body::Evidence(evidence) => admit_evidence(state, evidence),
        _ => Err(Inadmissible::Kind { kind: item.kind() }),
    }
}

#[cfg(test)]
mod tests;
