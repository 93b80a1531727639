//! Receipts: the outcome of each item of a cut.

use ganglion_types::{Epoch, Hotkey, ItemId, Rao, Uid};

/// The outcome of one item of a cut, with the item's id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Receipt {
    /// The id of the item.
    pub item: ItemId,
    /// The outcome of executing the item.
    pub outcome: Outcome,
}

/// The outcome of executing an item of a cut. Only [`Outcome::Applied`] means that the item had its
/// intended effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Outcome {
    /// The item took effect.
    #[error("done")]
    Applied,
    /// Another item counts instead: the signer's weights, commit or reveal with a higher sequence
    /// number, its operation with the same nonce and a lower id, or evidence against the same
    /// offender with a lower id.
    #[error("superseded by item {by} of the same signer")]
    Superseded {
        /// The item that counts.
        by: ItemId,
    },
    /// The signer signed two weight vectors, or two commits, with the same sequence number. None of
    /// its weight vectors or commits for that epoch counts.
    #[error(
        "the signer equivocated (two statements with the same number), so none of its statements counts in this epoch"
    )]
    Equivocated,
    /// The reveal's commit is older than the stored weight vector, so it only closes the commit.
    #[error("weights of epoch {row} are already set, so this reveal only closes the commit")]
    Outdated {
        /// The epoch of the stored weight vector.
        row: Epoch,
    },
    /// An earlier nonce of the signer is still unused. The operation has no effect and may be
    /// included again.
    #[error("waiting for the operation with nonce {next}")]
    Gap {
        /// The signer's next nonce.
        next: u64,
    },
    /// The item failed. A failed operation still consumes its nonce.
    #[error("not done: {0}")]
    Failed(Failure),
}

/// The reason why an admissible operation failed during execution.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// The hotkey has no uid.
    #[error("{hotkey} is not registered")]
    NotRegistered {
        /// The unregistered hotkey.
        hotkey: Hotkey,
    },
    /// The hotkey belongs to a coldkey other than the signer.
    #[error("{hotkey} belongs to another coldkey")]
    NotOwned {
        /// The hotkey that the signer does not own.
        hotkey: Hotkey,
    },
    /// The operation requires a validator, but the hotkey is a miner.
    #[error("{hotkey} is a miner: only validators hold stake")]
    NotValidator {
        /// The miner's hotkey.
        hotkey: Hotkey,
    },
    /// The signer's balance is too low.
    #[error("insufficient balance: {needed} needed, but the balance is {held}")]
    Balance {
        /// The amount required.
        needed: Rao,
        /// The signer's balance.
        held: Rao,
    },
    /// The signer has too little stake on the hotkey, not counting stake already queued to leave.
    #[error("insufficient stake: {needed} needed, but only {held} can be withdrawn")]
    Stake {
        /// The amount requested.
        needed: Rao,
        /// The stake that can still be withdrawn.
        held: Rao,
    },
    /// The transfer would create an account with less than the minimum balance.
    #[error("the receiver has no account, and creating one requires at least {least}")]
    Receiver {
        /// The subnet's `min_balance`.
        least: Rao,
    },
    /// The transfer would leave the sender with more than zero but less than the minimum balance.
    #[error("less than {least} would be left: leave that much, or send all of it")]
    Rest {
        /// The subnet's `min_balance`.
        least: Rao,
    },
    /// The operation would leave no committee for the next epoch.
    #[error("{hotkey} is the last validator with a permit and stake: some stake must remain")]
    LastMember {
        /// The hotkey of the last committee member.
        hotkey: Hotkey,
    },
    /// The hotkey already has a uid, possibly from an earlier operation in the same cut.
    #[error("{hotkey} is already registered as uid {uid}")]
    HotkeyTaken {
        /// The registered hotkey.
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
        /// The former hotkey.
        hotkey: Hotkey,
        /// The first epoch in which it may register again, under the current parameters; `None`
        /// while it is slashed but still has its uid.
        until: Option<Epoch>,
    },
    /// The hotkey got its uid too recently to deregister or be rotated.
    #[error("the hotkey got its uid too recently: it can be replaced from epoch {again} on")]
    TooSoon {
        /// The first epoch in which the operation is allowed.
        again: Epoch,
    },
    /// The epoch's limit on registrations has been reached.
    #[error("the limit of {max} registrations in this epoch was reached")]
    EpochLimit {
        /// The subnet's `max_registrations_per_epoch`.
        max: u16,
    },
    /// No uid is vacant, and all are protected from pruning.
    #[error("the subnet became full: none of its {max} uids is vacant or can be replaced")]
    Full {
        /// The subnet's `max_allowed_uids`.
        max: u16,
    },
    /// A registration by burn costs more than its signer allows.
    #[error("a registration costs {price} now, more than the {max} allowed")]
    Price {
        /// The burn price when the operation was executed.
        price: Rao,
        /// The highest price that the signer accepts.
        max: Rao,
    },
    /// The signer tried to delegate to, or undelegate from, its own hotkey.
    #[error("{hotkey} belongs to the signer: use stake and unstake instead")]
    Own {
        /// The signer's own hotkey.
        hotkey: Hotkey,
    },
    /// The delegation would total less than the minimum balance.
    #[error("a delegation must be at least {least}")]
    SmallDelegation {
        /// The subnet's `min_balance`.
        least: Rao,
    },
    /// The hotkey has the maximum number of delegators, and the smallest cannot be evicted: it is
    /// at least as large as the new delegation, or its stake cannot leave in this epoch.
    #[error("{hotkey} has the maximum of {max} delegators, and no smaller delegation can be evicted now", max = super::DELEGATORS_MAX)]
    Delegators {
        /// The validator's hotkey.
        hotkey: Hotkey,
    },
    /// The take was raised too recently to be raised again.
    #[error("the take was raised too recently: it may be raised again from epoch {again} on")]
    TakeRaise {
        /// The first epoch in which the take may be raised.
        again: Epoch,
    },
    /// The revised parameters would break a manifest rule, or allow fewer uids than are in use.
    #[error("with these changes the parameters would break a rule of the manifest")]
    Rules,
    /// The proposer already has its maximum number of pending revisions.
    #[error("the proposer already has the maximum of {max} pending revisions")]
    OwnRevisions {
        /// The limit on this proposer's pending revisions.
        max: usize,
    },
    /// The maximum number of revisions are pending, and no unapproved one has less support than the
    /// new one.
    #[error("the maximum of {max} revisions are pending, and none has less support than this one")]
    Revisions {
        /// The limit on pending revisions.
        max: usize,
    },
    /// No pending revision has this number.
    #[error("revision {number} is not pending")]
    NoRevision {
        /// The revision number in the operation.
        number: u64,
    },
    /// The signer has already approved the revision, or the revision needs no more approvals.
    #[error("revision {number} is already approved, by the signer or by enough other voters")]
    Approved {
        /// The revision number in the operation.
        number: u64,
    },
    /// An operation that breaks one of the optional rules.
    #[error(transparent)]
    Extension(Refusal),
}

/// Why an operation of the optional rules is inadmissible or fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// `records.per_uid` is 0.
    #[error("the subnet has no records: the committee can enable them by revising records.per_uid")]
    NoRecords,
    /// A new record would exceed the participant's limit.
    #[error("the participant already has the maximum of {max} records: delete one first")]
    RecordLimit {
        /// The subnet's `records.per_uid`.
        max: u16,
    },
    /// The record was already changed in this epoch.
    #[error("the record was already set in this epoch: set it again in the next")]
    RecordRate,
    /// A submission in a subnet without `[competition]`.
    #[error("the subnet is not a competition, so it takes no submissions")]
    NoCompetition,
    /// A submission above the size limit.
    #[error("the submission has {size} bytes, but the competition allows {max}")]
    SubmissionSize {
        /// The submission's size in bytes.
        size: u64,
        /// The subnet's `competition.max_bytes`.
        max: u64,
    },
    /// The signer is a validator, and only miners can submit.
    #[error("only miners can submit or choose a track")]
    NotMiner,
    /// The miner's current submission leads or is on trial, so it cannot be replaced.
    #[error(
        "the miner's submission {}",
        if *is_leading {
            "leads and cannot be replaced: submit an improvement with a second hotkey"
        } else {
            "is on trial and cannot be replaced until that is decided"
        }
    )]
    Frozen {
        /// Whether the current submission leads; otherwise it is on trial.
        is_leading: bool,
    },
    /// The miner's last submission has only just left its heat.
    #[error("the miner's last submission did not win its heat: submit again from epoch {until} on")]
    Paused {
        /// The first epoch in which the miner may submit again.
        until: Epoch,
    },
    /// `links.enabled` is false.
    #[error("the subnet has no links: the committee can enable them by revising links.enabled")]
    NoLinks,
    /// The hotkey is already linked to the signer's key.
    #[error("the hotkey is already linked to this key")]
    AlreadyLinked,
    /// The hotkey has no link to revoke.
    #[error("the hotkey has no link to revoke")]
    NotLinked,
    /// The link changed too recently.
    #[error("the link changed too recently: it can change again from epoch {again} on")]
    LinkTooSoon {
        /// The first epoch in which the link may change.
        again: Epoch,
    },
    /// The node's key has no uid, and there is no imported snapshot from which it could get one.
    #[error(
        "the node's key has no uid: register it first or, if the subnet takes its participants \
         from another chain, wait until it has imported them"
    )]
    LinkUnregistered,
    /// A hotkey that the imported snapshot does not list.
    #[error(
        "the wallet's hotkey is not among the participants that the subnet has imported: \
         register it on the chain, and wait for the next import"
    )]
    NotOnChain,
    /// The node's key has a uid or a link, or had a uid recently.
    #[error("the node's key already has a uid, or had one recently: link a new key")]
    KeyInUse,
    /// The link cannot change, because its key was slashed.
    #[error(
        "the hotkey's key was slashed: its link cannot change until unbonding_epochs have passed"
    )]
    LinkSlashed,
    /// Revoking the link would leave no committee for the next epoch.
    #[error("the hotkey is the last validator with a permit: replace its link instead")]
    LastLink,
    /// No heartbeat is due from the signer.
    #[error("no heartbeat is due from this hotkey")]
    NoHeartbeat,
    /// `committee.approval` is false.
    #[error("the subnet admits validators without approval")]
    NoApproval,
    /// Stake for a validator that the committee has not approved.
    #[error("the committee has not admitted this validator, so it cannot receive stake")]
    NotAdmitted,
    /// The validator is already admitted, so it needs no approval.
    #[error("the validator is already admitted")]
    AlreadyAdmitted,
    /// `rewards.restaking` is false.
    #[error(
        "the subnet has no restaking: the committee can enable it by revising rewards.restaking"
    )]
    NoRestaking,
    /// The operation needs a higher version of the rules.
    #[error("the operation needs a later version of the rules than the subnet has")]
    OldRules,
    /// Another coldkey proposed the revision.
    #[error("only the revision's proposer can withdraw it")]
    NotProposer,
    /// The revision can no longer be withdrawn.
    #[error(
        "the revision is final: the committee approved it, or it takes effect in the next epoch"
    )]
    RevisionFinal,
    /// A hotkey signed an operation that needs a coldkey.
    #[error("a coldkey must sign this: hotkeys vote on revisions only in a subnet with [registry]")]
    ColdkeyOnly,
    /// A hotkey signed an operation on revisions in a subnet with an external registry and `rules = 1`.
    #[error(
        "node keys cannot vote under rules = 1, and the chain's sr25519 coldkeys cannot sign: \
         with such coldkeys, the subnet needs a new launch with rules = 2 or later"
    )]
    NoHotkeyVotes,
    /// The ledger has the maximum number of accounts and positions.
    #[error("the ledger is full: no account or delegation can be opened until others close")]
    LedgerFull,
    /// The track does not exist, or is retired.
    #[error("the track does not exist, or is retired")]
    NoTrack,
    /// The subnet's rules are too old for tracks.
    #[error("tracks need rules = 4, which the subnet does not have")]
    TracksNeedRules,
    /// The revision can be neither cancelled nor rolled back.
    #[error("the revision is not decided, or it is too late to revoke it")]
    NotRevocable,
    /// The subnet's rules are too old for `revoke`.
    #[error("revoking a revision needs rules = 4, which the subnet does not have")]
    RevokeNeedsRules,
}

impl Refusal {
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
            Self::Paused { .. } => "paused",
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
            Self::OldRules => "old_rules",
            Self::NoTrack => "no_track",
            Self::TracksNeedRules => "tracks_need_rules",
            Self::NotRevocable => "not_revocable",
            Self::RevokeNeedsRules => "revoke_needs_rules",
            Self::NotProposer => "not_proposer",
            Self::RevisionFinal => "revision_final",
            Self::LedgerFull => "ledger_full",
            Self::ColdkeyOnly => "coldkey_only",
            Self::NoHotkeyVotes => "no_hotkey_votes",
        }
    }
}

impl Failure {
    /// The machine-readable name of the failure. `docs/spec/operations.md` describes the failures.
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

/// Describes, for an error message, when a former hotkey may register again.
pub(super) fn describe_reregistration(until: Option<&Epoch>) -> String {
    until
        .map_or_else(|| "once it has left its uid".into(), |epoch| format!("from epoch {epoch} on"))
}
