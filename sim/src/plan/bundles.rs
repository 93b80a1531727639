//! The round format of a plan, and the faults of format 2. They are drawn from a generator of their
//! own, so the rest of a seed's plan is the same in both formats.

use std::fmt;

use super::{Mode, Plan, RulesChoice};
use crate::random::Random;

/// Makes this random stream independent of the base plan's.
const SALT: u64 = 0x17e_0000_0000;
/// The share of [`Mode::Bounded`] seeds that use format 2, in thousandths.
const SHARE: u64 = 200;

/// The round format, which determines how tasks and answers are transferred.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Format {
    /// Every answer is in a gossiped item.
    #[value(name = "1")]
    One,
    /// Tasks and answers travel as bundles, and the subnet has task params.
    #[value(name = "2")]
    Two,
}

/// How a miner serves its bundles.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Serving {
    /// Serves them promptly and intact.
    Honest,
    /// Never responds.
    Withholds,
    /// Serves an index or a body that does not match the digest.
    Corrupts,
    /// Responds so slowly that about half of the bundles arrive after scoring has begun.
    Slow,
}

impl Serving {
    const ALL: [Self; 4] = [Self::Honest, Self::Withholds, Self::Corrupts, Self::Slow];

    /// Returns the name used in plans and reports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Honest => "honest",
            Self::Withholds => "withholds",
            Self::Corrupts => "corrupts",
            Self::Slow => "slow",
        }
    }
}

/// The faults of a run in round format 2.
#[derive(Clone, Debug)]
pub struct Bundles {
    /// Each miner's behaviour. The first miner is always honest.
    pub serving: Vec<Serving>,
    /// The share of fetches in which a miner misbehaves, in thousandths.
    pub misbehaves: u64,
}

impl fmt::Display for Bundles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let serving: Vec<&str> = self.serving.iter().map(|serving| serving.name()).collect();
        write!(f, "round format 2, miners {} in {}‰ of fetches", serving.join(" "), self.misbehaves)
    }
}

impl Plan {
    /// Draws the plan of a seed in the given round format, or in the one that the seed selects.
    #[must_use]
    pub fn draw_with_format(seed: u64, mode: Mode, epochs: u64, format: Option<Format>) -> Self {
        Self::draw_with_rules(seed, mode, epochs, format, RulesChoice::default())
    }

    /// Like [`Self::draw_with_format`], under the chosen rules.
    #[must_use]
    pub fn draw_with_rules(
        seed: u64,
        mode: Mode,
        epochs: u64,
        format: Option<Format>,
        rules: RulesChoice,
    ) -> Self {
        let plan = Self::draw_format_1(seed, mode, epochs).under(rules).fitted_to_seats();
        let mut random = Random::new(seed ^ SALT);
        let drawn = random.permille(SHARE) && mode == Mode::Bounded;
        if !format.map_or(drawn, |format| format == Format::Two) {
            return plan.fitted_to_marking().fitted_to_contest();
        }
        let mut serving = vec![Serving::Honest];
        for _ in 0..random.between(1, 3) {
            serving.extend(random.pick(&Serving::ALL));
        }
        let misbehaves = if random.permille(300) { 1_000 } else { random.between(200, 800) };
        let miners = serving.len();
        let bundles = Some(Bundles { serving, misbehaves });
        Self { miners, working: true, bundles, ..plan }.fitted_to_marking().fitted_to_contest()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::EPOCHS;

    #[test]
    fn a_fifth_of_the_seeds_use_format_2_and_either_format_can_be_forced() {
        let draw = |seed, format| Plan::draw_with_format(seed, Mode::Bounded, EPOCHS, format);
        let drawn: Vec<Bundles> = (0..1_000).filter_map(|seed| draw(seed, None).bundles).collect();
        assert!((160..240).contains(&drawn.len()), "{}", drawn.len());
        assert!(
            Serving::ALL
                .iter()
                .all(|way| drawn.iter().any(|bundles| bundles.serving.contains(way)))
        );
        for seed in 0..50 {
            let first = draw(seed, Some(Format::One));
            let second = draw(seed, Some(Format::Two));
            assert!(first.bundles.is_none() && second.bundles.is_some());
            assert_eq!((first.tricks(), first.faults), (second.tricks(), second.faults));
        }
    }
}
