//! Receipts: the outcome of each item of a cut.

use ganglion_types::{Epoch, Hotkey, ItemId, Rao, Uid};

/// What became of an item of a cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Receipt {
    /// The item.
    pub item: ItemId,
    /// What became of it.
    pub outcome: Outcome,
}

/// What became of an item of a cut. Only [`Outcome::Applied`] changed more than a nonce.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Outcome {
    /// It took effect.
    #[error("done")]
    Applied,
    /// Another item of its signer counts in its place: weights with a higher number, an operation
    /// with the same nonce and a lower id, or evidence against one offender with a lower id.
    #[error("superseded by item {by} of the same signer")]
    Superseded {
        /// The item that counts.
        by: ItemId,
    },
    /// Its signer signed two rows of weights, or two commits, with one number. Nothing that the
    /// signer said for that epoch counts.
    #[error(
        "the signer equivocated (two statements with the same number), so none of its statements counts in this epoch"
    )]
    Equivocated,
    /// A reveal whose commit is older than the row that stands. It closes the commit, nothing else.
    #[error("weights of epoch {row} are already set, so this reveal only closes the commit")]
    Outdated {
        /// Epoch of the row that stands.
        row: Epoch,
    },
    /// An operation behind a nonce that has not come. It does nothing and may come again.
    #[error("waiting for the operation with nonce {next}")]
    Gap {
        /// The nonce that the account waits for.
        next: u64,
    },
    /// An operation that could not be done. Its nonce is used up.
    #[error("not done: {0}")]
    Failed(Failure),
}

/// Why an operation could not be done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// No uid for the hotkey.
    #[error("{hotkey} is not registered")]
    NotRegistered {
        /// The hotkey named.
        hotkey: Hotkey,
    },
    /// Somebody else's hotkey.
    #[error("{hotkey} belongs to another coldkey")]
    NotOwned {
        /// The hotkey named.
        hotkey: Hotkey,
    },
    /// Stake on a miner.
    #[error("{hotkey} is a miner: only validators hold stake")]
    NotValidator {
        /// The hotkey named.
        hotkey: Hotkey,
    },
    /// Too little balance.
    #[error("insufficient balance: {needed} needed, but the balance is {held}")]
    Balance {
        /// The amount asked.
        needed: Rao,
        /// The balance.
        held: Rao,
    },
    /// Too little stake that does not wait to leave already.
    #[error("insufficient stake: {needed} needed, but only {held} can be withdrawn")]
    Stake {
        /// The amount asked.
        needed: Rao,
        /// The stake.
        held: Rao,
    },
    /// A transfer that would open an account with less than it needs.
    #[error("the receiver has no account, and creating one requires at least {least}")]
    Receiver {
        /// The subnet's `min_balance`.
        least: Rao,
    },
    /// A transfer that would leave an account behind with less than it needs.
    #[error("less than {least} would be left: leave that much, or send all of it")]
    Rest {
        /// The subnet's `min_balance`.
        least: Rao,
    },
    /// An unstake that would leave nobody to close the next epoch.
    #[error("{hotkey} is the last validator with a permit and stake: some stake must remain")]
    LastMember {
        /// The hotkey named.
        hotkey: Hotkey,
    },
    /// The hotkey has a uid, maybe by an earlier operation of the same cut.
    #[error("{hotkey} is already registered as uid {uid}")]
    HotkeyTaken {
        /// The hotkey named.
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
        /// The hotkey named.
        hotkey: Hotkey,
        /// The first epoch in which it may, as things stand; `None` while it has to keep its uid.
        until: Option<Epoch>,
    },
    /// A hotkey that took its uid too lately to give it up.
    #[error("the hotkey got its uid too recently: it can be replaced from epoch {again} on")]
    TooSoon {
        /// The first epoch in which it may.
        again: Epoch,
    },
    /// The epoch took its registrations already.
    #[error("the limit of {max} registrations in this epoch was reached")]
    EpochLimit {
        /// The subnet's `max_registrations_per_epoch`.
        max: u16,
    },
    /// Every uid is held by a member of the committee, the owner or who came in the last four epochs.
    #[error("the subnet became full: none of its {max} uids is vacant or can be replaced")]
    Full {
        /// The subnet's `max_allowed_uids`.
        max: u16,
    },
    /// A registration by burn costs more than its signer allows.
    #[error("a registration costs {price} now, more than the {max} allowed")]
    Price {
        /// The price when it was executed.
        price: Rao,
        /// The most it might cost.
        max: Rao,
    },
    /// A delegation to a hotkey of the signer.
    #[error("{hotkey} belongs to the signer: use stake and unstake instead")]
    Own {
        /// The hotkey named.
        hotkey: Hotkey,
    },
    /// A delegation that is too small to keep.
    #[error("a delegation must be at least {least}")]
    SmallDelegation {
        /// The subnet's `min_balance`.
        least: Rao,
    },
    /// As many coldkeys as may delegate to the hotkey already, each as much, or with too much for it to leave in this epoch.
    #[error("{hotkey} has the maximum of {max} delegators, and no smaller delegation can be evicted now", max = super::DELEGATORS_MAX)]
    Delegators {
        /// The hotkey named.
        hotkey: Hotkey,
    },
    /// A take raised again too soon.
    #[error("the take was raised too recently: it may be raised again from epoch {again} on")]
    TakeRaise {
        /// The first epoch in which it may.
        again: Epoch,
    },
    /// Changes that break a rule of the manifest, or leave no room for those who take part.
    #[error("with these changes the parameters would break a rule of the manifest")]
    Rules,
    /// The proposer's earlier revisions wait.
    #[error("the proposer already has the maximum of {max} pending revisions")]
    OwnRevisions {
        /// How many may wait.
        max: usize,
    },
    /// As many revisions wait as may, each with as much support.
    #[error("the maximum of {max} revisions are pending, and none has less support than this one")]
    Revisions {
        /// How many may wait.
        max: usize,
    },
    /// No revision of that number waits.
    #[error("revision {number} is not pending")]
    NoRevision {
        /// The number named.
        number: u64,
    },
    /// The signer approved it before, or it needs no more approvals.
    #[error("revision {number} is already approved, by the signer or by enough other voters")]
    Approved {
        /// The number named.
        number: u64,
    },
    /// An operation that breaks one of the optional rules.
    #[error(transparent)]
    Extension(ExtensionRefusal),
}

/// Why an operation of the optional rules is inadmissible or fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ExtensionRefusal {
    /// `records.per_uid` is 0.
    #[error("the subnet has no records: the committee can enable them by revising records.per_uid")]
    NoRecords,
    /// A new record beyond the limit.
    #[error("the participant already has the maximum of {max} records: delete one first")]
    RecordLimit {
        /// The subnet's `records.per_uid`.
        max: u16,
    },
    /// A second change of a record in one epoch.
    #[error("the record was already set in this epoch: set it again in the next")]
    RecordRate,
    /// A submission in a subnet without `[competition]`.
    #[error("the subnet is not a competition, so it takes no submissions")]
    NoCompetition,
    /// A submission above the size limit.
    #[error("the submission has {size} bytes, but the competition allows {max}")]
    SubmissionSize {
        /// Its size.
        size: u64,
        /// The subnet's `competition.max_bytes`.
        max: u64,
    },
    /// A submission of a validator.
    #[error("only miners can submit")]
    NotMiner,
    /// A submission in place of one that validators run.
    #[error(
        "the miner's submission {}",
        if *is_leading {
            "leads and cannot be replaced: submit an improvement with a second hotkey"
        } else {
            "is on trial and cannot be replaced until that is decided"
        }
    )]
    Frozen {
        /// Whether it leads; otherwise it is on trial.
        is_leading: bool,
    },
    /// `links.enabled` is false.
    #[error("the subnet has no links: the committee can enable them by revising links.enabled")]
    NoLinks,
    /// A link that is in force already.
    #[error("the hotkey is already linked to this key")]
    AlreadyLinked,
    /// A revocation without a link.
    #[error("the hotkey has no link to revoke")]
    NotLinked,
    /// A second change within the limit of a rotation.
    #[error("the link changed too recently: it can change again from epoch {again} on")]
    LinkTooSoon {
        /// The first epoch in which it may.
        again: Epoch,
    },
    /// A link to a key without a uid, where the link cannot give it one.
    #[error(
        "the node's key has no uid: register it first or, beside a chain, wait until the first snapshot is adopted"
    )]
    LinkUnregistered,
    /// A hotkey that the adopted snapshot does not list.
    #[error(
        "the wallet's hotkey has no uid in the adopted snapshot: register it on the chain, and wait for the next snapshot"
    )]
    NotOnChain,
    /// A key that has a uid or a link, or had one lately.
    #[error("the node's key already has a uid, or had one recently: link a new key")]
    KeyInUse,
    /// A change of a link whose key was slashed.
    #[error(
        "the hotkey's key was slashed: its link cannot change until unbonding_epochs have passed"
    )]
    LinkSlashed,
    /// A revocation that would leave nobody to close the next epoch.
    #[error("the hotkey is the last validator with a permit: replace its link instead")]
    LastLink,
    /// A heartbeat that the rules do not ask for.
    #[error("no heartbeat is due from this hotkey")]
    NoHeartbeat,
    /// `committee.approval` is false.
    #[error("the subnet admits validators without approval")]
    NoApproval,
    /// Stake for a validator that the committee has not approved.
    #[error("the committee has not admitted this validator, so it cannot receive stake")]
    NotAdmitted,
    /// An approval of a validator that needs none.
    #[error("the validator is already admitted")]
    AlreadyAdmitted,
    /// `rewards.restaking` is false.
    #[error(
        "the subnet has no restaking: the committee can enable it by revising rewards.restaking"
    )]
    NoRestaking,
}

impl ExtensionRefusal {
    /// The name in JSON, logs and metrics.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::NoRecords => "no_records",
            Self::RecordLimit { .. } => "record_limit",
            Self::RecordRate => "record_rate",
            Self::NoCompetition => "no_competition",
            Self::SubmissionSize { .. } => "submission_size",
            Self::NotMiner => "not_miner",
            Self::Frozen { .. } => "frozen",
            Self::NoLinks => "no_links",
            Self::AlreadyLinked => "already_linked",
            Self::NotLinked => "not_linked",
            Self::LinkTooSoon { .. } => "link_too_soon",
            Self::LinkUnregistered => "link_unregistered",
            Self::NotOnChain => "not_on_chain",
            Self::KeyInUse => "key_in_use",
            Self::LinkSlashed => "link_slashed",
            Self::LastLink => "last_link",
            Self::NoHeartbeat => "no_heartbeat",
            Self::NoApproval => "no_approval",
            Self::NotAdmitted => "not_admitted",
            Self::AlreadyAdmitted => "already_admitted",
            Self::NoRestaking => "no_restaking",
        }
    }
}

impl Failure {
    /// Name for programs, as the page on operations has it.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::NotRegistered { .. } => "not_registered",
            Self::NotOwned { .. } => "not_owned",
            Self::NotValidator { .. } => "not_validator",
            Self::Balance { .. } => "balance",
            Self::Stake { .. } => "stake",
            Self::Receiver { .. } => "receiver",
            Self::Rest { .. } => "rest",
            Self::LastMember { .. } => "last_member",
            Self::HotkeyTaken { .. } => "hotkey_taken",
            Self::FormerHotkey { .. } => "former_hotkey",
            Self::TooSoon { .. } => "too_soon",
            Self::EpochLimit { .. } => "epoch_limit",
            Self::Full { .. } => "full",
            Self::Price { .. } => "price",
            Self::Own { .. } => "own",
            Self::SmallDelegation { .. } => "small_delegation",
            Self::Delegators { .. } => "delegators",
            Self::TakeRaise { .. } => "take_raise",
            Self::Rules => "rules",
            Self::OwnRevisions { .. } => "own_revisions",
            Self::Revisions { .. } => "revisions",
            Self::NoRevision { .. } => "no_revision",
            Self::Approved { .. } => "approved",
            Self::Extension(refusal) => refusal.name(),
        }
    }
}

/// When a former hotkey may register again, for people.
pub(super) fn again(until: Option<&Epoch>) -> String {
    until
        .map_or_else(|| "once it has left its uid".into(), |epoch| format!("from epoch {epoch} on"))
}
