//! The `[marking]` table of a plan, and how its Byzantine validators cheat. They use a separate
//! random stream, so they do not affect the plans of other seeds.

use std::collections::BTreeMap;

use ganglion_subnet::Behaviour;
use ganglion_types::{Manifest, Marking, Uid};

use super::contest::Feature;
use super::{Mode, Plan};
use crate::random::Random;

/// Makes this random stream independent of the others. The value is chosen so that no known seed of
/// a `Bug` has marking.
const SALT: u64 = 0x11bd_0000_0000;
/// The share of [`Mode::Bounded`] seeds without a competition that have marking, in thousandths.
const SHARE: u64 = 240;
const SHARE_WITH_TRACKS: u64 = 400;
/// Epochs of a run that switches marking, enough to switch it both on and off.
const SWITCHED_EPOCHS: u64 = 28;

/// How a Byzantine validator cheats in its sheets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cheat {
    /// Uses a cheating behaviour of the production code, whose sheets are well-formed.
    Scores(Behaviour),
    /// Alters random fields of its sheets, and reveals some late.
    Forges,
}

/// Cross-marking in a run.
#[derive(Clone, Debug)]
pub(crate) struct MarkingPlan {
    /// The `[marking]` table at genesis, or `None` if a revision adds it.
    pub(crate) table: Option<Marking>,
    pub(crate) excuse_unanswered: bool,
    /// Whether revisions switch marking on and off. In other runs they only change its parameters.
    pub(crate) is_switched: bool,
    pub(crate) batch_size: u32,
    miners: usize,
    score_power: u32,
    max_weights_limit: u16,
    activity_cutoff: u64,
    /// The cheat of each Byzantine validator, by index.
    pub(crate) cheats: BTreeMap<usize, Cheat>,
    /// The share of Byzantine validators' task seeds that are false, in thousandths.
    pub(crate) false_seeds: u64,
    /// The share of batches that a miner answers only in part, in thousandths.
    pub(crate) gaps: u64,
    /// The validator that the last miner ignores.
    pub(crate) ignored: Option<usize>,
}

/// Draws marking parameters whose warm-up ends within a short run.
pub(crate) fn draw_table(batch_size: u32, random: &mut Random) -> Marking {
    Marking {
        marks: random.between(1, Marking::marks_max(batch_size).into()) as u16,
        tolerance: [10_000, 150_000, 500_000][random.index(3)],
        slack: random.between(50_000, 500_000) as u32,
        least_agreement: random.below(900_000) as u32,
        warm_up: random.between(1, 5) as u16,
        enforce: random.permille(700),
        service_factors: random.permille(400),
    }
}

fn draw_cheat(victim: Uid, random: &mut Random) -> Cheat {
    let behaviours = [
        Behaviour::Copier,
        Behaviour::MarkGuesser,
        Behaviour::HalfScorer,
        Behaviour::MajorityVoter,
        Behaviour::Ring,
        Behaviour::Framer { victim },
    ];
    behaviours.get(random.index(11)).copied().map_or(Cheat::Forges, Cheat::Scores)
}

impl MarkingPlan {
    fn draw(plan: &Plan, random: &mut Random) -> Self {
        let batch_size = 4 * random.between(2, 4) as u32;
        let is_switched = random.permille(300);
        let table = draw_table(batch_size, random);
        let table = if !is_switched || random.permille(400) { Some(table) } else { None };
        let victim =
            plan.validators.iter().position(|validator| validator.is_honest()).unwrap_or(0);
        Self {
            table,
            excuse_unanswered: random.permille(500) && table.is_some(),
            is_switched,
            batch_size,
            // Sometimes use nine miners, since outliers are trimmed only with eight or more.
            miners: if random.permille(100) { 9 } else { 3 },
            score_power: random.between(1, 3) as u32,
            // The leader rule cannot be combined with a weight limit.
            max_weights_limit: if random.permille(250) && plan.contest().is_none() {
                30_000
            } else {
                u16::MAX
            },
            activity_cutoff: random.between(3, 14),
            false_seeds: if random.permille(500) { random.between(100, 800) } else { 0 },
            gaps: if random.permille(600) { random.between(50, 700) } else { 0 },
            ignored: random.permille(400).then_some(victim),
            cheats: (plan.validators.iter().enumerate())
                .filter(|(_, validator)| !validator.is_honest())
                .map(|(at, _)| (at, draw_cheat(Uid::new(victim as u16), random)))
                .collect(),
        }
    }

    /// Adds the `[marking]` table to a manifest, with batches that are large enough to mark.
    pub(crate) fn apply(&self, manifest: &mut Manifest) {
        let task = &mut manifest.task;
        let rules = &mut manifest.hyperparameters;
        task.batch_size = self.batch_size;
        task.score_power = self.score_power;
        rules.marking = self.table;
        rules.extensions.excuse_unanswered = self.excuse_unanswered;
        rules.max_weights_limit = self.max_weights_limit;
        rules.activity_cutoff = self.activity_cutoff;
    }
}

impl Plan {
    /// Draws the seed's cross-marking plan, if it has one.
    pub(crate) fn marking(&self) -> Option<MarkingPlan> {
        let mut random = Random::new(self.seed ^ SALT);
        let is_excluded =
            self.contest().is_some_and(|contest| contest.feature == Feature::Competition);
        let share = if self.has_tracks() { SHARE_WITH_TRACKS } else { SHARE };
        let is_drawn = random.permille(share) && self.mode == Mode::Bounded && !is_excluded;
        is_drawn.then(|| MarkingPlan::draw(self, &mut random))
    }

    /// Returns whether the subnet has cross-marking, from genesis on or by a revision.
    #[must_use]
    pub fn has_marking(&self) -> bool {
        self.marking().is_some()
    }

    /// Adds the working miners, the commit-reveal and the epochs that marking needs.
    pub(super) fn fitted_to_marking(mut self) -> Self {
        let Some(marking) = self.marking() else { return self };
        self.miners = self.miners.max(marking.miners);
        self.working = true;
        self.hidden = true;
        if marking.is_switched {
            self.epochs = self.epochs.max(SWITCHED_EPOCHS);
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::EPOCHS;

    #[test]
    fn a_fifth_of_the_seeds_have_marking_with_a_valid_manifest_and_with_the_other_rules() {
        crate::remember();
        let plans = (0..1_000).map(|seed| Plan::draw(seed, Mode::Bounded, EPOCHS));
        let plans: Vec<Plan> = plans.filter(Plan::has_marking).collect();
        assert!((160..240).contains(&plans.len()), "{}", plans.len());
        assert!(
            plans.iter().any(Plan::has_seat_rules) && plans.iter().any(Plan::has_optional_rules)
        );
        assert!(plans.iter().any(|plan| plan.bundles.is_some()));
        for plan in plans.iter().take(60) {
            let manifest = crate::simulation::Simulation::new(plan.clone(), false).manifest;
            assert!(manifest.violations().is_empty(), "{:?}: {plan}", manifest.violations());
        }
    }
}
