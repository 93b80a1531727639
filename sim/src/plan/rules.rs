//! The version of the ledger's rules under which a seed runs.

use ganglion_types::extensions::Rules;

use super::{EPOCHS, Mode, Plan};
use crate::pace::Pace;
use crate::random::Random;

/// Selects the rules of each seed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum RulesChoice {
    /// The newest for about three quarters of the seeds, else older ones or an upgrade.
    #[default]
    Mixed,
    /// A table that never changes, for the seeds that are known to expose something.
    Pinned,
    /// Rules 1.
    #[value(name = "1")]
    One,
    /// Rules 2.
    #[value(name = "2")]
    Two,
    /// Rules 3.
    #[value(name = "3")]
    Three,
    /// Rules 4.
    #[value(name = "4")]
    Four,
}

impl Plan {
    /// Draws the plan of a known seed, which stays the same when newer rules appear.
    #[must_use]
    pub fn pinned(seed: u64) -> Self {
        Self::draw_with_rules(seed, Mode::Bounded, EPOCHS, None, RulesChoice::Pinned)
    }

    /// Returns whether voters revoke revisions, if the rules allow it. Most runs with tracks keep
    /// their revisions, which they exist to test.
    pub(crate) fn revokes(&self) -> bool {
        !self.has_tracks()
            || self.seed % 10 == 9
            || (self.rules >= Rules::V5 && self.seed % 10 % 3 == 1)
    }

    /// Returns how slow a node's machine is while there are faults. It depends on the rules, so that
    /// the known seeds stay the same.
    pub(crate) fn pace(&self, at: usize) -> Option<Pace> {
        let is_timed = self.rules >= Rules::V5 && self.mode == Mode::Bounded && self.seed % 7 == 3;
        let random = &mut Random::new(self.seed << 8 | at as u64);
        let sync_ms = [0, 5, 40, 100, 200][random.index(5)];
        (is_timed && !self.has_tracks()).then_some(Pace { sync_ms, step_ms: random.below(2) })
    }

    /// Sets the rules. The optional rules depend on them, so the plan is fitted to those afterwards.
    pub(super) fn under(self, choice: RulesChoice) -> Self {
        if self.has_tracks() {
            let is_old = matches!(choice, RulesChoice::Pinned | RulesChoice::Four);
            let rules = if is_old { Rules::V4 } else { Rules::LATEST };
            let upgrade = (self.seed % 11 == 10 && !self.has_lone_miner()).then_some(rules);
            return Self { rules: upgrade.map_or(rules, |_| Rules::V3), upgrade, ..self };
        }

        // Only runs with optional rules propose the revision.
        let may_upgrade =
            matches!(choice, RulesChoice::Mixed | RulesChoice::Pinned) && self.has_optional_rules();
        let upgrade = match self.seed % 500 {
            310..330 if may_upgrade && choice == RulesChoice::Mixed => Some(Rules::V4),
            330..350 if may_upgrade && choice == RulesChoice::Mixed => Some(Rules::V5),
            280..310 if may_upgrade && choice == RulesChoice::Mixed => Some(Rules::V6),
            250..350 if may_upgrade => Some(Rules::V2),
            350..380 if may_upgrade => Some(Rules::V3),
            _ => None,
        };

        let rules = match choice {
            _ if upgrade == Some(Rules::V4) => Rules::V3,
            _ if upgrade == Some(Rules::V5) => Rules::V4,
            _ if upgrade == Some(Rules::V6) => Rules::V5,
            _ if upgrade.is_some() => Rules::V1,
            // No other choice of a run depends on this modulus.
            RulesChoice::Mixed => match self.seed % 13 {
                8 | 9 if (self.seed / 13) % 3 == 2 => Rules::V3,
                8 if (self.seed / 13) % 3 == 1 => Rules::V4,
                8 => Rules::V1,
                9 if (self.seed / 13) % 3 == 1 => Rules::V5,
                9 => Rules::V2,
                _ => Rules::LATEST,
            },
            RulesChoice::Pinned => match self.seed % 500 {
                90..146 | 420..468 => Rules::V3,
                160..250 | 380..490 => Rules::V2,
                _ => Rules::V1,
            },
            RulesChoice::One => Rules::V1,
            RulesChoice::Two => Rules::V2,
            RulesChoice::Three => Rules::V3,
            RulesChoice::Four => Rules::V4,
        };
        Self { rules, upgrade, ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::simulation::Simulation;

    fn plan(seed: u64, choice: RulesChoice) -> Plan {
        Plan::draw_with_rules(seed, Mode::Bounded, EPOCHS, None, choice)
    }

    #[test]
    fn most_seeds_use_the_newest_rules_and_known_seeds_keep_theirs() {
        let count = |choice, seeds, rules| {
            (0..seeds).filter(|seed| plan(*seed, choice).rules == rules).count()
        };
        assert_eq!(count(RulesChoice::default(), 8, Rules::LATEST), 8);
        assert!((350..420).contains(&count(RulesChoice::default(), 500, Rules::LATEST)));
        let all = [Rules::V1, Rules::V2, Rules::V3];
        assert_eq!(all.map(|rules| count(RulesChoice::Pinned, 500, rules)), [244, 152, 104]);
    }

    #[test]
    fn chosen_rules_reach_the_manifest_and_are_not_upgraded() {
        assert_eq!(Plan::pinned(251).upgrade, Some(Rules::V2));
        let choices = [RulesChoice::One, RulesChoice::Two, RulesChoice::Three, RulesChoice::Four];
        for (number, choice) in (1..).zip(choices) {
            let sim = Simulation::new(plan(251, choice), false);
            assert_eq!(sim.manifest.hyperparameters.extensions.rules.number(), number);
            assert_eq!(sim.plan.upgrade, None);
        }
    }
}
