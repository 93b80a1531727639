//! The round format of a plan, and the faults of format 2. They are drawn from a generator of their
//! own, so the rest of a seed's plan is the same in both formats.

use std::fmt;

use super::{Mode, Plan};
use crate::random::Random;

/// Separates this generator from the plan's.
const SALT: u64 = 0x17e_0000_0000;
/// Of a thousand seeds below the fault bound, those in format 2.
const SHARE: u64 = 200;

/// How tasks and answers travel.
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
    /// At once and intact.
    Honest,
    /// Not at all.
    Withholds,
    /// With an index or a body that does not match the digest.
    Corrupts,
    /// So slowly that about half arrive after scoring has begun.
    Slow,
}

impl Serving {
    const ALL: [Self; 4] = [Self::Honest, Self::Withholds, Self::Corrupts, Self::Slow];

    /// Name for plans and reports.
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
    /// By miner; the first is honest.
    pub serving: Vec<Serving>,
    /// Of a thousand fetches, those in which a miner misbehaves in its way.
    pub misbehaves: u64,
}

impl fmt::Display for Bundles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let serving: Vec<&str> = self.serving.iter().map(|one| one.name()).collect();
        write!(f, "round format 2, miners {} in {}‰ of fetches", serving.join(" "), self.misbehaves)
    }
}

impl Plan {
    /// The plan of a seed in the given round format, or in the one that the seed selects.
    #[must_use]
    pub fn draw_with_format(seed: u64, mode: Mode, epochs: u64, format: Option<Format>) -> Self {
        let plan = Self::draw_format_1(seed, mode, epochs).fitted_to_seats();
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
        assert!(Serving::ALL.iter().all(|way| drawn.iter().any(|one| one.serving.contains(way))));
        for seed in 0..50 {
            let (one, two) = (draw(seed, Some(Format::One)), draw(seed, Some(Format::Two)));
            assert!(one.bundles.is_none() && two.bundles.is_some());
            assert_eq!((one.tricks(), one.faults), (two.tricks(), two.faults));
        }
    }
}
