//! Decides which items a cut may contain, as a pure function of the item and the state after the
//! previous cut (`docs/spec/operations.md`). An item's arrival time and sender are irrelevant.

use ganglion_types::{
    Body, Change, Coldkey, CutId, DecodeError, Digest, Epoch, Hotkey, Item, Kind, Rao, Role,
    SubnetId, Uid, seed,
};

use super::receipt::{ExtensionRefusal, again};
use super::state::{State, TAKE_MAX};

mod evidence;
mod extensions;
mod operations;
mod reveals;
mod weights;

use evidence::admit_evidence;
pub(super) use evidence::{LostEpoch, lost_epoch};
pub(super) use operations::Registration;
pub(super) use operations::admit_operation;
use reveals::admit_reveal;
pub use weights::RowRules;
use weights::{admit_commit, admit_weights};

/// Nonces of one account that may wait at the same time.
pub const NONCE_WINDOW: u64 = 16;
/// Epochs that an operation may be valid for, counted from the epoch being closed.
pub const VALID_AHEAD_MAX: u64 = 1_000;

/// Why no cut may hold an item now.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Inadmissible {
    /// Signed for another subnet.
    #[error("the item was signed for subnet {subnet}, not for this one")]
    Subnet {
        /// The subnet it names.
        subnet: SubnetId,
    },
    /// A kind that cuts do not hold.
    #[error("items of kind {} are not allowed in a cut", kind.name())]
    Kind {
        /// Its kind.
        kind: Kind,
    },
    /// Weights of another epoch.
    #[error("the weights are for epoch {epoch}, but the next cut closes epoch {expected}")]
    Epoch {
        /// The epoch it names.
        epoch: Epoch,
        /// The epoch that the next cut closes.
        expected: Epoch,
    },
    /// A mechanism that the subnet does not have.
    #[error("the subnet has one mechanism, 0, but the weights are for mechanism {mechid}")]
    Mechanism {
        /// The mechanism it names.
        mechid: u16,
    },
    /// Weights of a hotkey without uid.
    #[error("{hotkey} is not registered: register it; registration takes effect in the next epoch")]
    NotRegistered {
        /// The signer.
        hotkey: Hotkey,
    },
    /// Weights of a miner.
    #[error("uid {uid} is a miner: only validators set weights")]
    NotValidator {
        /// The signer's uid.
        uid: Uid,
    },
    /// Weights of a validator without permit.
    #[error(
        "uid {uid} has no validator permit: the {seats} largest stakes get one at the end of each \
         epoch"
    )]
    NoPermit {
        /// The signer's uid.
        uid: Uid,
        /// Permits there are.
        seats: u16,
    },
    /// Weights of a validator with too little stake.
    #[error("uid {uid} has {stake} at stake, below the subnet's stake_threshold of {threshold}")]
    StakeThreshold {
        /// The signer's uid.
        uid: Uid,
        /// Its stake.
        stake: Rao,
        /// The least that counts.
        threshold: Rao,
    },
    /// Fewer weights than the subnet wants.
    #[error("the weight vector has {entries} entries, fewer than the subnet's minimum of {least}")]
    TooFewWeights {
        /// Entries it has.
        entries: usize,
        /// Entries it needs.
        least: u16,
    },
    /// Entries out of order, or two for one uid.
    #[error("the entries are not in strictly ascending uid order")]
    NotRising,
    /// A weight on a uid that does not exist.
    #[error("there is a weight on uid {uid}, but the subnet has only {count} uids")]
    UidOutOfRange {
        /// The uid it names.
        uid: Uid,
        /// Uids there are.
        count: u16,
    },
    /// A weight on the signer itself.
    #[error("uid {uid} sets a weight on itself, which never counts: remove the entry")]
    SelfWeight {
        /// The signer's uid.
        uid: Uid,
    },
    /// A row whose largest weight is not 65535.
    #[error("the largest weight is {largest}, but weights must be scaled so that it is 65535")]
    NotUpscaled {
        /// Its largest weight.
        largest: u16,
    },
    /// One weight has more of the row than allowed.
    #[error(
        "the largest weight is 65535 of a total of {sum}, above the maximum share of {limit}/65535"
    )]
    MaxWeight {
        /// Sum of the row.
        sum: u64,
        /// The subnet's `max_weights_limit`.
        limit: u16,
    },
    /// The element of the task-seed chain does not lead to the last one shown.
    #[error(
        "the task preimage of epoch {epoch} does not hash to the element revealed in epoch {shown} in {steps} steps (the limit is {})",
        seed::GAP_MAX
    )]
    Preimage {
        /// Epoch of the weights.
        epoch: Epoch,
        /// Epoch of the element in the state.
        shown: Epoch,
        /// Epochs between them.
        steps: u64,
    },
    /// Plain weights where they are hidden, or the other way round.
    #[error(
        "the subnet accepts only {}",
        if *hidden { "weight commits and reveals" } else { "plain weights" }
    )]
    WeightsMode {
        /// The subnet's `commit_reveal_weights_enabled`.
        hidden: bool,
    },
    /// A row or commit too soon after the one before.
    #[error(
        "rate limit: uid {uid} set or committed weights in epoch {last} and may do so again {wait} epochs later"
    )]
    RateLimit {
        /// The signer's uid.
        uid: Uid,
        /// Epoch of its newest row or commit.
        last: Epoch,
        /// The subnet's `weights_rate_limit`.
        wait: u64,
    },
    /// A reveal of nothing: never committed, shown before, expired, or lost.
    #[error("uid {uid} has no open commit of epoch {epoch} for mechanism {mechid}")]
    NoCommit {
        /// The signer's uid.
        uid: Uid,
        /// Mechanism it names.
        mechid: u16,
        /// Epoch it names.
        epoch: Epoch,
    },
    /// A reveal that names another hotkey than the commit's.
    #[error("the commit was signed by {expected}, not by {named}")]
    Committer {
        /// Who it names.
        named: Hotkey,
        /// Who signed the commit.
        expected: Hotkey,
    },
    /// A reveal of another row than the one committed to.
    #[error("the weights, score root and salt do not match the commitment {expected}")]
    Commitment {
        /// The commitment in the state.
        expected: Digest,
    },
    /// Evidence of an offence too old, or in an epoch to come.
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
    /// Evidence against somebody with nothing to lose.
    #[error("{hotkey} has no stake to slash, nor has any hotkey that replaced it")]
    NotSlashable {
        /// The offender.
        hotkey: Hotkey,
    },
    /// Evidence against somebody who was slashed before.
    #[error("{hotkey} was slashed already")]
    AlreadySlashed {
        /// The offender.
        hotkey: Hotkey,
    },
    /// Evidence about weights that stand no more.
    #[error("{hotkey} has neither an open commit nor weights of epoch {epoch} to forfeit")]
    NothingToLose {
        /// The offender.
        hotkey: Hotkey,
        /// Epoch of the offence.
        epoch: Epoch,
    },
    /// An operation past its window.
    #[error("the operation expired after epoch {valid_until}; the next cut closes epoch {epoch}")]
    Expired {
        /// Its last epoch.
        valid_until: Epoch,
        /// The epoch that the next cut closes.
        epoch: Epoch,
    },
    /// An operation whose window ends too late.
    #[error("the operation is valid until epoch {valid_until}, but the latest allowed is {latest}")]
    TooFarAhead {
        /// Its last epoch.
        valid_until: Epoch,
        /// The last epoch that may be named now.
        latest: Epoch,
    },
    /// An operation of a coldkey that owns nothing here.
    #[error(
        "{coldkey} has no account in this subnet: a transfer to it or a registration creates one"
    )]
    NoAccount {
        /// The signer.
        coldkey: Coldkey,
    },
    /// A nonce that is used up or too far ahead.
    #[error(
        "nonce {nonce} is out of range: the signer's next nonce is {next}, and at most {window} operations may be pending"
    )]
    Nonce {
        /// Its nonce.
        nonce: u64,
        /// The account's next nonce.
        next: u64,
        /// [`NONCE_WINDOW`].
        window: u64,
    },
    /// An account too poor to send operations.
    #[error(
        "{coldkey} has {holding} in balance and stake, but sending operations requires {least}"
    )]
    MinBalance {
        /// The signer.
        coldkey: Coldkey,
        /// Balance and stake.
        holding: Rao,
        /// The subnet's `min_balance`.
        least: Rao,
    },
    /// The subnet takes no newcomers.
    #[error("the subnet does not allow registrations")]
    RegistrationClosed,
    /// Every uid is held by a member of the committee, the owner or who came in the last four epochs.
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
    /// A hotkey that was rotated or slashed away.
    #[error(
        "{hotkey} was replaced by another hotkey or slashed: it may register again {}",
        again(.until.as_ref())
    )]
    FormerHotkey {
        /// The signer.
        hotkey: Hotkey,
        /// The first epoch in which it may, as things stand; `None` while it has to keep its uid.
        until: Option<Epoch>,
    },
    /// A take above what any owner may keep.
    #[error("the take is {take}/65535, above the maximum of {TAKE_MAX}/65535")]
    Take {
        /// The take asked for.
        take: u16,
    },
    /// A revision of what no revision changes, or to a value that the parameter cannot hold.
    #[error(
        "parameter {} may not be revised, or cannot be {}; an optional parameter can be revised \
         only if the manifest has it",
        change.parameter,
        change.value
    )]
    Change {
        /// The change.
        change: Change,
    },
    /// A revision for an epoch too far ahead.
    #[error(
        "the revision would take effect in epoch {effective}, but the latest allowed is {latest}"
    )]
    Effective {
        /// The epoch it names.
        effective: Epoch,
        /// The last that may be named now.
        latest: Epoch,
    },
    /// A revision or approval of a coldkey that has no say.
    #[error(
        "{coldkey} is not an eligible voter on revisions: committee members vote and propose, and the owner may propose"
    )]
    NoVoice {
        /// The signer.
        coldkey: Coldkey,
    },
    /// A registration, or a word about another chain's registry, with a nonce.
    #[error("the nonce must be 0 when the signer is a hotkey without an account or membership")]
    RegistrationNonce,
    /// A change of what another chain decides.
    #[error(
        "another chain registers the participants of this subnet: register, stake and delegate there"
    )]
    RegisteredElsewhere,
    /// A word about another chain's registry in a subnet that keeps its own.
    #[error("this subnet keeps its own registry and does not follow an external one")]
    NoRegistry,
    /// A snapshot of another registry, or of a block that is not read.
    #[error(
        "registry mismatch: the subnet follows netuid {netuid} of the chain in its manifest, every {every} blocks"
    )]
    OtherRegistry {
        /// The number it follows.
        netuid: u16,
        /// Heights that are read are multiples of this.
        every: u64,
    },
    /// A snapshot that is not newer than the one taken last.
    #[error("block {height} is not newer than block {last}, whose registry was already applied")]
    OldRegistry {
        /// Height of the block.
        height: u64,
        /// Height of the block that was taken.
        last: u64,
    },
    /// A word about another chain's registry by somebody who closes no epoch.
    #[error("{hotkey} is not in the committee")]
    NoSeat {
        /// The signer.
        hotkey: Hotkey,
    },
    /// A key that signatures could be forged for.
    #[error("the {which} is not a valid ed25519 key")]
    WeakKey {
        /// `hotkey`, `coldkey` or `receiver`.
        which: &'static str,
    },
    /// A validator without seed tail, or a miner with one.
    #[error("invalid task-seed tail for a {}: a validator must register one and a miner must not", role.name())]
    SeedTail {
        /// Its role.
        role: Role,
    },
    /// Work bound to a cut that is not recent.
    #[error(
        "the proof of work is bound to cut {prev}, which is not one of the last 5: compute it again"
    )]
    StaleWork {
        /// The cut it names.
        prev: CutId,
    },
    /// Not enough work.
    #[error("the proof of work does not reach the difficulty of {difficulty}: compute it again")]
    LittleWork {
        /// The difficulty now.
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
        /// Members of the snapshot.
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
    Extension(ExtensionRefusal),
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

    /// Whether an honest peer may have sent it, knowing another state than ours. The rest is
    /// inadmissible in every state of the subnet.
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
                | Self::Extension(ExtensionRefusal::NoCompetition)
                | Self::OtherRegistry { .. }
                | Self::RegistrySize { .. }
                | Self::Take { .. }
                | Self::Change { .. }
                | Self::WeakKey { .. }
                | Self::SeedTail { .. }
        )
    }
}

/// Whether the next cut may hold `item`. Its signature is taken as checked.
///
/// # Errors
/// The first rule that it breaks, cheap ones before those that hash.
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
