//! Error codes for ledger rule violations. A rule without a code does not compile.

use ganglion_consensus::ledger::{Failure, Inadmissible, Refusal};

use ganglion_base::diagnostics::Code;

/// Returns the error code for an item that is not admissible in a cut.
#[must_use]
pub const fn inadmissible(rule: &Inadmissible) -> Code {
    match rule {
        Inadmissible::Subnet { .. } => Code::RULE_SUBNET,
        Inadmissible::Kind { .. } => Code::RULE_KIND,
        Inadmissible::Epoch { .. } => Code::RULE_EPOCH,
        Inadmissible::Mechanism { .. } => Code::RULE_MECHANISM,
        Inadmissible::NotRegistered { .. } => Code::RULE_NOT_REGISTERED,
        Inadmissible::NotValidator { .. } => Code::RULE_NOT_VALIDATOR,
        Inadmissible::NoPermit { .. } => Code::RULE_NO_PERMIT,
        Inadmissible::StakeThreshold { .. } => Code::RULE_STAKE_THRESHOLD,
        Inadmissible::TooFewWeights { .. } => Code::RULE_TOO_FEW_WEIGHTS,
        Inadmissible::NotRising => Code::RULE_NOT_RISING,
        Inadmissible::UidOutOfRange { .. } => Code::RULE_UID_OUT_OF_RANGE,
        Inadmissible::SelfWeight { .. } => Code::RULE_SELF_WEIGHT,
        Inadmissible::NotUpscaled { .. } => Code::RULE_NOT_UPSCALED,
        Inadmissible::MaxWeight { .. } => Code::RULE_MAX_WEIGHT,
        Inadmissible::Preimage { .. } => Code::RULE_PREIMAGE,
        Inadmissible::WeightsMode { .. } => Code::RULE_WEIGHTS_MODE,
        Inadmissible::RateLimit { .. } => Code::RULE_RATE_LIMIT,
        Inadmissible::NoCommit { .. } => Code::RULE_NO_COMMIT,
        Inadmissible::Committer { .. } => Code::RULE_COMMITTER,
        Inadmissible::Commitment { .. } => Code::RULE_COMMITMENT,
        Inadmissible::EvidenceEpoch { .. } => Code::RULE_EVIDENCE_EPOCH,
        Inadmissible::NotSlashable { .. } => Code::RULE_NOT_SLASHABLE,
        Inadmissible::AlreadySlashed { .. } => Code::RULE_ALREADY_SLASHED,
        Inadmissible::NothingToLose { .. } => Code::RULE_NOTHING_TO_LOSE,
        Inadmissible::Expired { .. } => Code::RULE_EXPIRED,
        Inadmissible::TooFarAhead { .. } => Code::RULE_TOO_FAR_AHEAD,
        Inadmissible::NoAccount { .. } => Code::RULE_NO_ACCOUNT,
        Inadmissible::Nonce { .. } => Code::RULE_NONCE,
        Inadmissible::MinBalance { .. } => Code::RULE_MIN_BALANCE,
        Inadmissible::RegistrationClosed => Code::RULE_REGISTRATION_CLOSED,
        Inadmissible::Full { .. } => Code::RULE_FULL,
        Inadmissible::AlreadyRegistered { .. } => Code::RULE_ALREADY_REGISTERED,
        Inadmissible::FormerHotkey { .. } => Code::RULE_FORMER_HOTKEY,
        Inadmissible::Take { .. } => Code::RULE_TAKE,
        Inadmissible::Change { .. } => Code::RULE_CHANGE,
        Inadmissible::Effective { .. } => Code::RULE_EFFECTIVE,
        Inadmissible::NoVoice { .. } => Code::RULE_NO_VOICE,
        Inadmissible::RegistrationNonce => Code::RULE_REGISTRATION_NONCE,
        Inadmissible::RegisteredElsewhere => Code::RULE_REGISTERED_ELSEWHERE,
        Inadmissible::NoTaskParams => Code::RULE_NO_TASK_PARAMS,
        Inadmissible::NoRegistry => Code::RULE_NO_REGISTRY,
        Inadmissible::OtherRegistry { .. } => Code::RULE_OTHER_REGISTRY,
        Inadmissible::RegistrySize { .. } => Code::RULE_REGISTRY_SIZE,
        Inadmissible::OldRegistry { .. } => Code::RULE_OLD_REGISTRY,
        Inadmissible::NoSeat { .. } => Code::RULE_NO_SEAT,
        Inadmissible::WeakKey { .. } => Code::RULE_WEAK_KEY,
        Inadmissible::SeedTail { .. } => Code::RULE_SEED_TAIL,
        Inadmissible::StaleWork { .. } => Code::RULE_STALE_WORK,
        Inadmissible::LittleWork { .. } => Code::RULE_LITTLE_WORK,
        Inadmissible::Sheet { .. } => Code::RULE_SHEET,
        Inadmissible::Extension(rule) => extension(rule),
    }
}

/// Returns the error code for an operation that was included in a cut but failed.
#[must_use]
pub const fn failed(rule: &Failure) -> Code {
    match rule {
        Failure::NotRegistered { .. } => Code::RULE_NOT_REGISTERED,
        Failure::NotOwned { .. } => Code::RULE_NOT_OWNED,
        Failure::NotValidator { .. } => Code::RULE_NOT_VALIDATOR,
        Failure::Balance { .. } => Code::RULE_BALANCE,
        Failure::Stake { .. } => Code::RULE_STAKE,
        Failure::Receiver { .. } => Code::RULE_RECEIVER,
        Failure::Rest { .. } => Code::RULE_REST,
        Failure::LastMember { .. } => Code::RULE_LAST_MEMBER,
        Failure::HotkeyTaken { .. } => Code::RULE_HOTKEY_TAKEN,
        Failure::FormerHotkey { .. } => Code::RULE_FORMER_HOTKEY,
        Failure::TooSoon { .. } => Code::RULE_TOO_SOON,
        Failure::EpochLimit { .. } => Code::RULE_EPOCH_LIMIT,
        Failure::Full { .. } => Code::RULE_FULL,
        Failure::Price { .. } => Code::RULE_PRICE,
        Failure::Own { .. } => Code::RULE_OWN,
        Failure::SmallDelegation { .. } => Code::RULE_SMALL_DELEGATION,
        Failure::Delegators { .. } => Code::RULE_DELEGATORS,
        Failure::TakeRaise { .. } => Code::RULE_TAKE_RAISE,
        Failure::Rules => Code::RULE_RULES,
        Failure::OwnRevisions { .. } => Code::RULE_OWN_REVISIONS,
        Failure::Revisions { .. } => Code::RULE_REVISIONS,
        Failure::NoRevision { .. } => Code::RULE_NO_REVISION,
        Failure::Approved { .. } => Code::RULE_APPROVED,
        Failure::Extension(rule) => extension(rule),
    }
}

const fn extension(rule: &Refusal) -> Code {
    match rule {
        Refusal::NoRecords => Code::RULE_NO_RECORDS,
        Refusal::RecordLimit { .. } => Code::RULE_RECORD_LIMIT,
        Refusal::RecordRate => Code::RULE_RECORD_RATE,
        Refusal::NoCompetition => Code::RULE_NO_COMPETITION,
        Refusal::SubmissionSize { .. } => Code::RULE_SUBMISSION_SIZE,
        Refusal::NotMiner => Code::RULE_NOT_MINER,
        Refusal::Frozen { .. } => Code::RULE_FROZEN,
        Refusal::Paused { .. } => Code::RULE_PAUSED,
        Refusal::NoLinks => Code::RULE_NO_LINKS,
        Refusal::AlreadyLinked => Code::RULE_ALREADY_LINKED,
        Refusal::NotLinked => Code::RULE_NOT_LINKED,
        Refusal::LinkTooSoon { .. } => Code::RULE_LINK_TOO_SOON,
        Refusal::LinkUnregistered => Code::RULE_LINK_UNREGISTERED,
        Refusal::NotOnChain => Code::RULE_NOT_ON_CHAIN,
        Refusal::KeyInUse => Code::RULE_KEY_IN_USE,
        Refusal::LinkSlashed => Code::RULE_LINK_SLASHED,
        Refusal::LastLink => Code::RULE_LAST_LINK,
        Refusal::NoHeartbeat => Code::RULE_NO_HEARTBEAT,
        Refusal::NoApproval => Code::RULE_NO_APPROVAL,
        Refusal::NotAdmitted => Code::RULE_NOT_ADMITTED,
        Refusal::AlreadyAdmitted => Code::RULE_ALREADY_ADMITTED,
        Refusal::NoRestaking => Code::RULE_NO_RESTAKING,
        Refusal::OldRules => Code::RULE_OLD_RULES,
        Refusal::NotProposer => Code::RULE_NOT_PROPOSER,
        Refusal::LedgerFull => Code::RULE_LEDGER_FULL,
        Refusal::RevisionFinal => Code::RULE_REVISION_FINAL,
        Refusal::ColdkeyOnly => Code::RULE_COLDKEY_ONLY,
        Refusal::NoHotkeyVotes => Code::RULE_NO_HOTKEY_VOTES,
        Refusal::NoTrack => Code::RULE_NO_TRACK,
        Refusal::TracksNeedRules => Code::RULE_TRACKS_NEED_RULES,
        Refusal::NotRevocable => Code::RULE_NOT_REVOCABLE,
        Refusal::RevokeNeedsRules => Code::RULE_REVOKE_NEEDS_RULES,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Extracts the variant and right-hand side of each `match` arm in `source` that begins with
    /// `head`.
    fn arms<'a>(source: &'a str, head: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
        let lines = source.lines().filter_map(move |line| line.trim().strip_prefix(head));
        let arms = lines.filter_map(|line| line.split_once(" => "));
        arms.map(|(variant, right)| {
            (variant.trim_end_matches(" { .. }"), right.trim_matches(['"', ',']))
        })
    }

    #[test]
    fn rule_names_match_their_error_codes() {
        let here = include_str!("rules.rs");
        let admission = include_str!("../../../../consensus/src/ledger/admission/mod.rs");
        let receipt = include_str!("../../../../consensus/src/ledger/receipt.rs");
        let mut seen = 0;
        for (source, head) in
            [(admission, "Inadmissible::"), (receipt, "Failure::"), (receipt, "Refusal::")]
        {
            for (variant, constant) in arms(here, head).filter(|arm| arm.0 != "Extension(rule)") {
                let named = arms(source, "Self::").find(|arm| arm.0 == variant);
                let name = named.map_or_default(|arm| arm.1);
                assert_eq!(constant, format!("Code::RULE_{}", name.to_uppercase()), "{variant}");
                assert_eq!(Code::of_rule(name).name(), format!("rule-{}", name.replace('_', "-")));
                seen += 1;
            }
        }
        assert!(seen > 60, "only {seen} rules found; has the source format changed?");
    }
}
