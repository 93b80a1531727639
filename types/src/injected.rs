//! Injected bugs, used to show that the simulator detects them.
//!
//! Each bug is an `inject!` statement, and the code around it is correct without it. Without the
//! `planted-bugs` feature the statement is compiled out; no released binary has the feature
//! (`node/tests/live/layers.rs`). With the feature, it runs if the current thread has selected that
//! bug. See `docs/TESTING.md`.
//!
//! [`Bug`] is released and exhaustive, so new bugs go into [`RuleBug`], which has the guard [`has`].

macro_rules! bugs {
    ($(#[$meta:meta])+ enum $kind:ident; $(#[doc = $what:literal] $bug:ident = $name:literal,)+) => {
        $(#[$meta])+
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $kind {
            $(#[doc = $what] $bug,)+
        }

        impl $kind {
            /// All bugs of this type.
            pub const ALL: &[Self] = &[$(Self::$bug,)+];

            /// The bug's short name.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$bug => $name,)+
                }
            }

            /// A one-sentence description of the faulty behaviour.
            #[must_use]
            pub fn what(self) -> &'static str {
                match self {
                    $(Self::$bug => $what.trim_ascii(),)+
                }
            }
        }
    };
}

/// Injects a bug. Readers of the protocol can skip every such statement.
///
/// * `inject!(Bug::Name, name = value)` shadows the variable `name` for the rest of the block, so
///   the correct code needs no `mut`.
/// * `inject!(Bug::Name, action)` runs any other expression, such as a `return` or a block.
///
/// Both forms also take `RuleBug::Name`. Neither type needs to be imported.
#[doc(hidden)]
#[macro_export]
macro_rules! inject {
    (@is_selected Bug $bug:ident) => {
        $crate::injected::is($crate::injected::Bug::$bug)
    };
    (@is_selected RuleBug $bug:ident) => {
        $crate::injected::has($crate::injected::RuleBug::$bug)
    };
    ($kind:ident::$bug:ident, $name:ident = $wrong:expr $(,)?) => {
        let $name = if $crate::inject!(@is_selected $kind $bug) { $wrong } else { $name };
    };
    ($kind:ident::$bug:ident, $action:expr $(,)?) => {
        if $crate::inject!(@is_selected $kind $bug) {
            $action;
        }
    };
}

mod rules;

pub use rules::RuleBug;

bugs! {
    /// A bug that can be injected.
    enum Bug;
    /// A quorum is more than half of the stake.
    SimpleMajority = "simple-majority",
    /// Exactly 2/3 of the stake counts as a quorum.
    QuorumTwoThirds = "quorum-two-thirds",
    /// A signer that a certificate names twice counts twice.
    SignerCountedTwice = "signer-counted-twice",
    /// The signature of a vote is not verified.
    VoteUnverified = "vote-unverified",
    /// Signatures do not cover the subnet.
    SubnetUnsigned = "subnet-unsigned",
    /// A locked node prevotes for whatever valid cut is proposed.
    LockIgnored = "lock-ignored",
    /// Timers are not set after round 0.
    RoundTimerLost = "round-timer-lost",
    /// Own votes are not written to the agreement log.
    OwnVoteNotLogged = "own-vote-not-logged",
    /// Votes are sent before their records are synced.
    SentBeforeSync = "sent-before-sync",
    /// A restart does not replay the agreement log.
    LogNotReplayed = "log-not-replayed",
    /// A restart leaves out the last record of the log.
    LogEndNotReplayed = "log-end-not-replayed",
    /// A restart replays only the node's own votes, and so loses its lock.
    LockNotRestored = "lock-not-restored",
    /// Item sequence numbers start at 0 again after a restart.
    NumbersFromZero = "numbers-from-zero",
    /// A restart loses the weight vectors that were committed to.
    SealedLost = "sealed-lost",
    /// A restarted node commits to different weights for the same epoch.
    CommitMadeAnew = "commit-made-anew",
    /// A restart in the first epoch does not resume agreement from the log.
    FirstHeightNotResumed = "first-height-not-resumed",
    /// Own votes from before a restart are mistaken for those of another process.
    OwnVotesForeign = "own-votes-foreign",
    /// The items of a list or of a voted cut are not written to the agreement log.
    ItemsNotLogged = "items-not-logged",
    /// The agreement log is written and not synced.
    RecordNotSynced = "record-not-synced",
    /// The directory entry of a new file is not synced.
    NameNotSynced = "name-not-synced",
    /// A failed sync is retried, and the second result is trusted.
    SyncTriedAgain = "sync-tried-again",
    /// The certificate log is written and not synced.
    CertificateNotSynced = "certificate-not-synced",
    /// The tables are written before the certificate log.
    TablesBeforeLog = "tables-before-log",
    /// A torn tail stays in the agreement log, and new records are appended after it.
    TornTailKept = "torn-tail-kept",
    /// The watermark is always written to the same slot.
    WatermarkOneSlot = "watermark-one-slot",
    /// A snapshot omits the open commits.
    SnapshotIncomplete = "snapshot-incomplete",
    /// A joining node accepts a peer's cuts without verifying their certificates.
    CutsUnverified = "cuts-unverified",
    /// The chunks of a snapshot are not verified against its header.
    ChunkUnverified = "chunk-unverified",
    /// A peer that has pruned the data it offered is penalized.
    PrunedBlamed = "pruned-blamed",
    /// A cut may cite two lists of one member.
    MemberCitedTwice = "member-cited-twice",
    /// A cut may cite lists of another epoch.
    StaleListCounted = "stale-list-counted",
    /// A member's third list is refused even if a proposal cites it.
    ThirdListRefused = "third-list-refused",
    /// A cut is not checked for omitted mandatory items.
    OmissionUnseen = "omission-unseen",
    /// Only the first four mandatory items are required.
    MandatoryCapped = "mandatory-capped",
    /// A cut's time is that of the fastest clock instead of the median.
    TimeOfFastest = "time-of-fastest",
    /// The signatures in evidence are not verified.
    EvidenceUnverified = "evidence-unverified",
    /// Two statements with different sequence numbers count as an equivocation.
    EvidenceOfNone = "evidence-of-none",
    /// Conflicting votes or proposals are detected, but no evidence is submitted.
    EquivocatorSpared = "equivocator-spared",
    /// A peer that forwards a stale message is penalized.
    LateBlamed = "late-blamed",
    /// A transfer to oneself adds the amount to the balance from before the debit.
    SelfTransfer = "self-transfer",
    /// An unbonded amount is paid out and also stays in the queue.
    UnbondedTwice = "unbonded-twice",
    /// The remainder of a split amount is lost.
    RemainderLost = "remainder-lost",
    /// Registration fees are not added to the burned total.
    BurnUncounted = "burn-uncounted",
    /// Slashed stake is counted as slashed but not deducted.
    SlashKept = "slash-kept",
    /// All queued stake enters and leaves at once.
    ChurnUnbounded = "churn-unbounded",
    /// The bonds on a uid pass to its next participant.
    BondsInherited = "bonds-inherited",
    /// Remainders are assigned in hash map order.
    UnstableOrder = "unstable-order",
    /// A weight vector is revealed together with its commit.
    ShownEarly = "shown-early",
    /// The certificate of a fetched epoch is not verified.
    CertificateUnverified = "certificate-unverified",
    /// A fetched cut need not be the one that its certificate names.
    CutUnbound = "cut-unbound",
    /// A syncing node never switches from a peer that does not deliver the epochs it claims.
    LiarAskedForever = "liar-asked-forever",
    /// List bodies that gossip lost are not requested.
    BodiesNotFetched = "bodies-not-fetched",
    /// Missing data is requested only once.
    FetchedOnce = "fetched-once",
    /// Messages are sent once, and never resent or reconciled with peers.
    SaidOnce = "said-once",
    /// The committee is not updated until a restart.
    CommitteeKept = "committee-kept",
    /// Agreement starts only once the lists of all members have arrived.
    WaitsForAll = "waits-for-all",
}

#[cfg(feature = "planted-bugs")]
mod chosen {
    use std::cell::Cell;

    use super::{Bug, RuleBug};

    thread_local! {
        static CHOSEN: Cell<Option<Bug>> = const { Cell::new(None) };
        static CHOSEN_RULE: Cell<Option<RuleBug>> = const { Cell::new(None) };
        static DRAWN: Cell<u64> = const { Cell::new(0) };
    }

    /// Enables `bug` on this thread and disables all others. `None` disables every bug.
    pub fn choose(bug: Option<Bug>) {
        CHOSEN.set(bug);
        CHOSEN_RULE.set(None);
        DRAWN.set(0);
    }

    /// Enables a [`RuleBug`] on this thread and, like [`choose`], disables all other bugs.
    pub fn choose_rule(bug: RuleBug) {
        choose(None);
        CHOSEN_RULE.set(Some(bug));
    }

    /// Whether this [`RuleBug`] is enabled on this thread. Use [`is`] for a `Bug`.
    #[must_use]
    pub fn has(bug: RuleBug) -> bool {
        CHOSEN_RULE.get() == Some(bug)
    }

    /// Whether this bug is enabled on this thread.
    #[must_use]
    pub fn is(bug: Bug) -> bool {
        CHOSEN.get() == Some(bug)
    }

    /// Returns the next number of a per-thread pseudorandom sequence, which simulates the unstable
    /// iteration order of a hash map.
    #[must_use]
    pub fn draw() -> u64 {
        let drawn = DRAWN.get().wrapping_add(0x9e37_79b9_7f4a_7c15);
        DRAWN.set(drawn);
        drawn ^ (drawn >> 29)
    }
}

#[cfg(feature = "planted-bugs")]
pub use chosen::{choose, choose_rule, draw, has, is};

/// Whether a bug is enabled: always `false` without the `planted-bugs` feature.
#[cfg(not(feature = "planted-bugs"))]
#[inline]
#[must_use]
pub const fn is(_: Bug) -> bool {
    false
}

/// Whether a [`RuleBug`] is enabled: like [`is`], always `false` without the `planted-bugs`
/// feature.
#[cfg(not(feature = "planted-bugs"))]
#[inline]
#[must_use]
pub const fn has(_: RuleBug) -> bool {
    false
}

/// Returns 0. Only injected bugs use this number, and they need the `planted-bugs` feature.
#[cfg(not(feature = "planted-bugs"))]
#[inline]
#[must_use]
pub const fn draw() -> u64 {
    0
}
