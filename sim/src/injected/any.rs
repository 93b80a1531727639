//! One type for both lists of injected bugs.

use ganglion_types::{injected, sign};

use super::catalogue::OWN;
use super::{Bug, Origin, RuleBug, known, origin, rules};
use crate::genesis::hotkey;
use crate::plan::{Begin, Fault, Plan, Trick};

/// A bug of either list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AnyBug {
    /// In agreement, storage, syncing or the basic ledger.
    Core(Bug),
    /// In the optional rules, bundles or group commits.
    Rule(RuleBug),
}

impl From<Bug> for AnyBug {
    fn from(bug: Bug) -> Self {
        Self::Core(bug)
    }
}

impl From<RuleBug> for AnyBug {
    fn from(bug: RuleBug) -> Self {
        Self::Rule(bug)
    }
}

impl AnyBug {
    /// All of them.
    pub fn all() -> impl Iterator<Item = Self> {
        Bug::ALL.iter().copied().map(Self::Core).chain(RuleBug::ALL.iter().copied().map(Self::Rule))
    }

    /// Its name on the command line.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Core(bug) => bug.name(),
            Self::Rule(bug) => bug.name(),
        }
    }

    /// The mistake, in a sentence.
    #[must_use]
    pub fn what(self) -> &'static str {
        match self {
            Self::Core(bug) => bug.what(),
            Self::Rule(bug) => bug.what(),
        }
    }

    /// Its file, its source and its known seed.
    #[must_use]
    pub fn origin(self) -> Origin {
        match self {
            Self::Core(bug) => origin(bug),
            Self::Rule(bug) => {
                Origin { place: rules::entry(bug).0, source: OWN, seed: known::of_rule_bug(bug) }
            }
        }
    }

    /// Injects it on this thread, in place of any other.
    pub fn choose(self) {
        match self {
            Self::Core(bug) => injected::choose(Some(bug)),
            Self::Rule(bug) => injected::choose_rule(bug),
        }
    }

    /// Whether a run is worth searching for it. Searches skip other seeds.
    #[must_use]
    pub fn suits(self, plan: &Plan) -> bool {
        match self {
            // Only these runs often give a uid to another miner.
            Self::Core(Bug::BondsInherited) => plan.has_optional_rules(),
            // Other runs cost several times as much.
            Self::Core(bug) => {
                !plan.has_optional_rules() && !plan.has_marking() && provokes(plan, bug)
            }
            Self::Rule(bug) => rules::entry(bug).1(plan),
        }
    }
}

/// Whether a run has the faults that a rare bug needs.
fn provokes(plan: &Plan, bug: Bug) -> bool {
    let has = |fault| plan.faults.contains(&fault);
    match bug {
        Bug::CutsUnverified => misleads_joiners(plan, Trick::Forged),
        Bug::ChunkUnverified => misleads_joiners(plan, Trick::Junk),
        Bug::CutUnbound | Bug::CertificateUnverified => plan.tricks().contains(&Trick::Liar),
        Bug::OmissionUnseen => plan.tricks().contains(&Trick::Censor),
        Bug::CommitMadeAnew => {
            plan.hidden && plan.working && (has(Fault::Kill) || has(Fault::AllDown))
        }
        Bug::ChurnUnbounded | Bug::SelfTransfer | Bug::UnbondedTwice => has(Fault::Operations),
        Bug::TornTailKept => has(Fault::TornWrite),
        Bug::LogEndNotReplayed => has(Fault::Kill) || has(Fault::PowerLoss),
        _ => true,
    }
}

/// Whether nodes join by a snapshot, and the peer that they ask first, the one with the lowest hotkey, has a trick.
fn misleads_joiners(plan: &Plan, trick: Trick) -> bool {
    let machines = plan.validators.len() + if plan.working { plan.miners } else { 0 };
    let first = (0..machines).min_by_key(|at| sign::hotkey_of(&hotkey(*at)));
    let first = first.and_then(|at| plan.validators.get(at));
    plan.faults.contains(&Fault::Snapshot)
        && first
            .is_some_and(|one| one.tricks.contains(&trick) && matches!(one.begins, Begin::After(_)))
}
