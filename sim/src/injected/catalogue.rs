//! The location of each injected bug, and the report that it is modelled on.

use super::{Bug, known, rules};

/// The location and provenance of an injected bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Origin {
    /// The production source file that contains the bug.
    pub place: &'static str,
    /// The report that the bug is modelled on: an issue, pull request, advisory or commit, or "own
    /// invention".
    pub source: &'static str,
    /// A seed that exposes the bug.
    pub seed: u64,
}

/// A bug's source file, and the report that it is modelled on.
type Entry = (&'static str, &'static str);

/// Returns the location and provenance of a bug.
#[must_use]
pub fn origin(bug: Bug) -> Origin {
    if let Some((place, _)) = rules::entry(bug) {
        return Origin { place, source: OWN, seed: known::of_bug(bug) };
    }
    let (place, source) = match bug {
        Bug::SimpleMajority
        | Bug::QuorumTwoThirds
        | Bug::SignerCountedTwice
        | Bug::VoteUnverified
        | Bug::SubnetUnsigned
        | Bug::LockIgnored
        | Bug::RoundTimerLost => agreement(bug),
        Bug::OwnVoteNotLogged
        | Bug::SentBeforeSync
        | Bug::LogNotReplayed
        | Bug::LogEndNotReplayed
        | Bug::LockNotRestored
        | Bug::NumbersFromZero
        | Bug::SealedLost
        | Bug::CommitMadeAnew
        | Bug::FirstHeightNotResumed
        | Bug::OwnVotesForeign
        | Bug::ItemsNotLogged => restart(bug),
        Bug::RecordNotSynced
        | Bug::NameNotSynced
        | Bug::SyncTriedAgain
        | Bug::CertificateNotSynced
        | Bug::TablesBeforeLog
        | Bug::TornTailKept
        | Bug::WatermarkOneSlot
        | Bug::SnapshotIncomplete => storage(bug),
        Bug::CutsUnverified | Bug::ChunkUnverified | Bug::PrunedBlamed => joining(bug),
        Bug::MemberCitedTwice
        | Bug::StaleListCounted
        | Bug::ThirdListRefused
        | Bug::OmissionUnseen
        | Bug::MandatoryCapped
        | Bug::TimeOfFastest
        | Bug::EvidenceUnverified
        | Bug::EvidenceOfNone
        | Bug::EquivocatorSpared
        | Bug::LateBlamed => cut(bug),
        Bug::SelfTransfer
        | Bug::UnbondedTwice
        | Bug::RemainderLost
        | Bug::BurnUncounted
        | Bug::SlashKept
        | Bug::ChurnUnbounded
        | Bug::BondsInherited
        | Bug::UnstableOrder
        | Bug::ShownEarly => ledger(bug),
        _ => following(bug),
    };
    Origin { place, source, seed: known::of_bug(bug) }
}

pub(super) const OWN: &str = "own invention";

const fn agreement(bug: Bug) -> Entry {
    match bug {
        Bug::SimpleMajority => (
            "consensus/src/certificate.rs",
            "celo-org/celo-blockchain#253: quorums that need not share an honest member",
        ),
        Bug::QuorumTwoThirds => (
            "consensus/src/certificate.rs",
            "klaytn/klaytn#1403, Consensys/quorum#796: the size of a quorum is off by one",
        ),
        Bug::SignerCountedTwice => (
            "consensus/src/certificate.rs",
            "cometbft/tendermint-rs#335: a validator's power is added for each of its signatures",
        ),
        Bug::VoteUnverified => (
            "consensus/src/agreement/effects.rs",
            "johnhenry/raijin#5: commit signatures are collected and never verified",
        ),
        Bug::SubnetUnsigned => (
            "types/src/agreement.rs",
            "replay between chains, which EIP-155 ended: a signature names no chain",
        ),
        Bug::LockIgnored => (
            "consensus/src/agreement/effects.rs",
            "tendermint/tendermint#6849, #6850: locks freed and votes cast outside the rules",
        ),
        _ => (
            "consensus/src/agreement/effects.rs",
            "tendermint/tendermint#9229: a timeout acts on round 0 whatever round it is",
        ),
    }
}

const fn restart(bug: Bug) -> Entry {
    match bug {
        Bug::OwnVoteNotLogged => (
            "consensus/src/agreement/effects.rs",
            "bnb-chain/bsc#2598: what was signed is not journaled, so a restart signs again",
        ),
        Bug::SentBeforeSync => (
            "consensus/src/agreement/running.rs",
            "tendermint/tendermint#1775: votes must be synced before they are published",
        ),
        Bug::LogNotReplayed => (
            "consensus/src/agreement/running.rs",
            "tendermint/tendermint#740: replay fails, and consensus is started anyway",
        ),
        Bug::LogEndNotReplayed => (
            "consensus/src/agreement/running.rs",
            "jepsen.io/analyses/tendermint-0-10-2: a truncated log loses acknowledged writes",
        ),
        Bug::LockNotRestored => (
            "consensus/src/agreement/running.rs",
            "tendermint/tendermint#44: a restart right after a precommit unlocks",
        ),
        Bug::NumbersFromZero => ("persist/src/restart.rs", OWN),
        Bug::SealedLost => ("persist/src/restart.rs", OWN),
        Bug::CommitMadeAnew => {
            ("subnet/src/round/weights.rs", "this repository, 4ff3214: an earlier bug")
        }
        Bug::FirstHeightNotResumed => {
            ("subnet/src/participant/epoch.rs", "this repository, 92d3e49: an earlier bug")
        }
        Bug::OwnVotesForeign => (
            "consensus/src/agreement/checks.rs",
            "this repository, cefe267 and 57b9a09: an earlier bug",
        ),
        _ => ("subnet/src/close/persistence.rs", "this repository, 6207957: an earlier bug"),
    }
}

const fn storage(bug: Bug) -> Entry {
    match bug {
        Bug::RecordNotSynced => (
            "storage/src/signing/agreement_log.rs",
            "spacejam/sled#1452, #1351: a flush that does not sync",
        ),
        Bug::NameNotSynced => (
            "storage/src/files/frame.rs",
            "etcd-io/etcd#6368: the directory is not synced after a rename",
        ),
        Bug::SyncTriedAgain => (
            "storage/src/signing/agreement_log.rs",
            "the fsync errors of PostgreSQL; tursodatabase/turso#3077, neondatabase/neon#8140",
        ),
        Bug::CertificateNotSynced => (
            "storage/src/history/certificate_log/mod.rs",
            "komora-io/marble#12: appended, not synced, and then referred to",
        ),
        Bug::TablesBeforeLog => (
            "storage/src/store/mod.rs",
            "etcd-io/etcd#10508: applied to the database before it is in the log",
        ),
        Bug::TornTailKept => (
            "storage/src/files/frame.rs",
            "tendermint/tendermint#3089, #3246: a write torn by a crash stays in the log",
        ),
        Bug::WatermarkOneSlot => (
            "storage/src/signing/watermark.rs",
            "tendermint/tendermint#10108: the last sign state is overwritten in place",
        ),
        _ => ("persist/src/snapshots/mod.rs", OWN),
    }
}

const fn cut(bug: Bug) -> Entry {
    match bug {
        Bug::MemberCitedTwice => (
            "consensus/src/agreement/inclusion/check.rs",
            "tendermint/tendermint#4316: two votes of one validator in a commit",
        ),
        Bug::StaleListCounted => (
            "subnet/src/close/messages.rs",
            "CodeChain-io/codechain#898: a vote of the height before acts on this one",
        ),
        Bug::ThirdListRefused => {
            ("subnet/src/close/lists.rs", "this repository, e8cbd44: an earlier bug")
        }
        Bug::OmissionUnseen => ("consensus/src/agreement/inclusion/check.rs", OWN),
        Bug::MandatoryCapped => ("consensus/src/agreement/inclusion/mod.rs", OWN),
        Bug::TimeOfFastest => (
            "consensus/src/agreement/inclusion/mod.rs",
            "cometbft GHSA-c32p-wcqj-j677: a faulty process raises the time of a block at will",
        ),
        Bug::EvidenceUnverified => (
            "types/src/evidence.rs",
            "cometbft/cometbft#1749: invalid signatures in otherwise valid evidence",
        ),
        Bug::EvidenceOfNone => (
            "types/src/evidence.rs",
            "category-labs/monad-bft#1607: evidence without an equivocation",
        ),
        Bug::EquivocatorSpared => ("subnet/src/participant/agreement.rs", OWN),
        _ => (
            "subnet/src/participant/agreement.rs",
            "sigp/lighthouse#2902, #10078: peers are blamed for what may be honest lag",
        ),
    }
}

const fn ledger(bug: Bug) -> Entry {
    match bug {
        Bug::SelfTransfer => (
            "consensus/src/ledger/execute/operations.rs",
            "category-labs/monad#202, a16z/halmos#493: a transfer to oneself",
        ),
        Bug::UnbondedTwice => ("consensus/src/ledger/execute/churn.rs", OWN),
        Bug::RemainderLost => (
            "consensus/src/ledger/split.rs",
            "RaoFoundation/subtensor#2610: parts that do not add up to the whole",
        ),
        Bug::BurnUncounted => (
            "consensus/src/ledger/execute/registrations.rs",
            "RaoFoundation/subtensor#563, #254: burns without a change of the issuance",
        ),
        Bug::SlashKept => (
            "consensus/src/ledger/execute/evidence.rs",
            "RaoFoundation/subtensor#495: the issuance falls, and the amount stays",
        ),
        Bug::ChurnUnbounded => ("consensus/src/ledger/execute/churn.rs", OWN),
        Bug::BondsInherited => (
            "consensus/src/ledger/state.rs",
            "RaoFoundation/subtensor#755, #2399: a newcomer inherits its uid's old state",
        ),
        Bug::UnstableOrder => (
            "consensus/src/ledger/split.rs",
            "cosmos/cosmos-sdk#2158, cosmos/gaia#3004: the order of a map decides",
        ),
        _ => (
            "subnet/src/round/commit_reveal.rs",
            "RaoFoundation/subtensor#1957: an interval of 0 between commit and reveal",
        ),
    }
}

const fn joining(bug: Bug) -> Entry {
    match bug {
        Bug::CutsUnverified => (
            "persist/src/snapshots/join/checkpoint_chain.rs",
            "solana-labs/solana#8305: a downloaded snapshot is trusted without verification",
        ),
        Bug::ChunkUnverified => (
            "persist/src/snapshots/join/chunks.rs",
            "tendermint/tendermint#4610: one false chunk, and the whole restoration fails",
        ),
        _ => (
            "persist/src/snapshots/join/mod.rs",
            "nimiq/core-rs-albatross#2890: a peer is banned for what it can no longer prove",
        ),
    }
}

const fn following(bug: Bug) -> Entry {
    match bug {
        Bug::CertificateUnverified => (
            "subnet/src/catch_up/sync.rs",
            "cometbft/tendermint-rs#390, CVE-2020-15091: a commit is not checked beyond 2/3",
        ),
        Bug::CutUnbound => (
            "subnet/src/catch_up/sync.rs",
            "ava-labs/Simplex#555: checks are skipped for what only looks the same",
        ),
        Bug::LiarAskedForever => (
            "subnet/src/catch_up/sync.rs",
            "cometbft GHSA-22qq-3xwm-r5x4, FuelLabs/fuel-core#1969: a false height stops syncing",
        ),
        Bug::BodiesNotFetched => ("subnet/src/exchange/fetch.rs", OWN),
        Bug::FetchedOnce => ("subnet/src/exchange/fetch.rs", OWN),
        Bug::SaidOnce => (
            "subnet/src/close/resend.rs, subnet/src/exchange/reconciliation.rs",
            "category-labs/monad-bft#1670, circlefin/malachite#922: lost messages are not resent",
        ),
        Bug::CommitteeKept => (
            "subnet/src/context/mod.rs",
            "tendermint/tendermint#1620: epochs that a newer committee closed cannot be verified",
        ),
        _ => (
            "subnet/src/close/engine.rs",
            "Consensys/quorum#305: one silent member stalls agreement",
        ),
    }
}
