//! A common type for [`Bug`] and [`RuleBug`].

use ganglion_types::{injected, sign};

use super::catalogue::OWN;
use super::{Bug, Origin, RuleBug, known, origin, rules};
use crate::genesis::hotkey;
use crate::plan::{Begin, Fault, Plan, Trick};

/// Any injected bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AnyBug {
    /// A bug in agreement, storage, syncing or the basic ledger.
    Core(Bug),
    /// A bug in the optional rules, bundles or group commits.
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
    /// Iterates over all injected bugs.
    pub fn all() -> impl Iterator<Item = Self> {
        Bug::ALL.iter().copied().map(Self::Core).chain(RuleBug::ALL.iter().copied().map(Self::Rule))
    }

    /// Returns the bug's name on the command line.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Core(bug) => bug.name(),
            Self::Rule(bug) => bug.name(),
        }
    }

    /// Describes the bug in one sentence.
    #[must_use]
    pub fn what(self) -> &'static str {
        match self {
            Self::Core(bug) => bug.what(),
            Self::Rule(bug) => bug.what(),
        }
    }

    /// Returns the bug's file, source report and known seed.
    #[must_use]
    pub fn origin(self) -> Origin {
        match self {
            Self::Core(bug) => origin(bug),
            Self::Rule(bug) => {
                Origin { place: rules::entry(bug).0, source: OWN, seed: known::of_rule_bug(bug) }
            }
        }
    }

    /// Injects the bug on this thread, replacing any other.
    pub fn choose(self) {
        match self {
            Self::Core(bug) => injected::choose(Some(bug)),
            Self::Rule(bug) => injected::choose_rule(bug),
        }
    }

    /// Returns whether a plan is likely to expose the bug. Searches skip other seeds.
    #[must_use]
    pub fn suits(self, plan: &Plan) -> bool {
        match self {
            // Only runs with optional rules often reassign a uid.
            Self::Core(Bug::BondsInherited) => plan.has_optional_rules(),
            // Skip optional rules and marking, which make a run several times slower.
            Self::Core(bug) => {
                !plan.has_optional_rules() && !plan.has_marking() && provokes(plan, bug)
            }
            Self::Rule(bug) => rules::entry(bug).1(plan),
        }
    }
}

/// Returns whether a run has the faults that a rare bug needs.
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

/// Returns whether nodes join from a snapshot and their first peer, the one with the lowest hotkey,
/// has `trick`.
fn misleads_joiners(plan: &Plan, trick: Trick) -> bool {
    let machines = plan.validators.len() + if plan.working { plan.miners } else { 0 };
    let first = (0..machines).min_by_key(|at| sign::hotkey_of(&hotkey(*at)));
    let first = first.and_then(|at| plan.validators.get(at));
    plan.faults.contains(&Fault::Snapshot)
        && first.is_some_and(|validator| {
            validator.tricks.contains(&trick) && matches!(validator.begins, Begin::After(_))
        })
}
