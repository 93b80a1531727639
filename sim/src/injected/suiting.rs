//! Which plans can expose a bug.

use ganglion_types::sign;

use super::{Bug, rules};
use crate::genesis::hotkey;
use crate::plan::{Begin, Fault, Plan, Trick};

/// Returns whether a plan is likely to expose the bug. Searches skip other seeds.
#[must_use]
pub fn suits(bug: Bug, plan: &Plan) -> bool {
    match rules::entry(bug) {
        Some((_, needs)) => needs(plan),
        // Only runs with optional rules often reassign a uid.
        None if bug == Bug::BondsInherited => plan.has_optional_rules(),
        // Skip optional rules and marking, which make a run several times slower.
        None => !plan.has_optional_rules() && !plan.has_marking() && provokes(plan, bug),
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
