//! Draws the subnet's shape and the steps. Both depend only on the seed.

use std::fmt;

use clap::ValueEnum;

use crate::random::Random;

/// The founder that runs `launch`. No relaunch leaves it out.
pub(super) const LAUNCHER: usize = 0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Shape {
    pub(super) founders: usize,
    /// A competition has private data, and authors that leave.
    pub(super) is_competition: bool,
    pub(super) has_tracks: bool,
    /// Whether only the launcher accepts connections.
    pub(super) is_closed: bool,
}

impl Shape {
    /// Any six consecutive seeds have every committee size, with and without a competition.
    const fn of(seed: u64) -> Self {
        Self {
            founders: [1, 3, 4][(seed % 3) as usize],
            is_competition: seed.is_multiple_of(2),
            has_tracks: (seed / 2) % 2 == 1,
            is_closed: (seed % 3 == 1) != ((seed / 6) % 2 == 1),
        }
    }
}

impl fmt::Display for Shape {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = if self.is_competition { "a competition" } else { "live miners" };
        let tracks = if self.has_tracks { " on two tracks" } else { "" };
        let closed = if self.is_closed { "; only the launcher has an open port" } else { "" };
        write!(f, "a committee of {}, {kind}{tracks}{closed}", self.founders)
    }
}

/// The kinds of steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(in crate::operator) enum Kind {
    Kill,
    KillAll,
    LowDisk,
    Rotate,
    RotateAll,
    Restore,
    Move,
    UndoneMove,
    Standby,
    Upgrade,
    Enter,
    Relaunch,
}

/// Founders are named by their index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Kill(Vec<usize>),
    LowDisk,
    Rotate(Vec<usize>),
    Restore(usize),
    Move(usize),
    UndoneMove(usize),
    Standby(usize),
    Upgrade,
    Enter,
    Relaunch(Vec<usize>),
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names =
            |all: &[usize]| Vec::from_iter(all.iter().map(|at| format!("v{at}"))).join(", ");
        match self {
            Self::Kill(all) => write!(f, "kill {}", names(all)),
            Self::LowDisk => write!(f, "every founder's disk is low"),
            Self::Rotate(all) => write!(f, "rotate the hotkey of {}", names(all)),
            Self::Restore(at) => write!(f, "lose v{at}, and restore its last backup"),
            Self::Move(at) => write!(f, "move v{at}"),
            Self::UndoneMove(at) => write!(f, "move v{at}, and go back when the new machine fails"),
            Self::Standby(at) => write!(f, "a standby takes over from v{at}"),
            Self::Upgrade => write!(f, "upgrade the code, and undo it"),
            Self::Enter => write!(f, "an author submits an entry, and leaves"),
            Self::Relaunch(all) => write!(f, "relaunch without {}", names(all)),
        }
    }
}

/// An endless sequence of steps. Kinds are dealt from a deck, so that a short run has many.
#[derive(Debug)]
pub(super) struct Plan {
    pub(super) shape: Shape,
    random: Random,
    only: Option<Kind>,
    deck: Vec<Kind>,
    founders: Vec<usize>,
}

impl Plan {
    pub(super) fn new(seed: u64, only: Option<Kind>) -> Self {
        let shape = Shape::of(seed);
        let founders = (0..shape.founders).collect();
        Self { shape, random: Random::new(seed), only, deck: Vec::new(), founders }
    }

    /// Returns a step of this kind, unless the subnet allows none.
    fn step(&mut self, kind: Kind) -> Option<Step> {
        let all = self.founders.clone();
        // Most depends on the launcher, so it has a second lot.
        let one = all.get(self.random.index(all.len() + 1)).copied().unwrap_or(LAUNCHER);
        Some(match kind {
            Kind::Kill => Step::Kill(vec![one]),
            Kind::KillAll => Step::Kill(all),
            Kind::LowDisk => Step::LowDisk,
            Kind::Rotate => Step::Rotate(vec![one]),
            Kind::RotateAll => Step::Rotate(all),
            Kind::Restore => Step::Restore(one),
            Kind::Move => Step::Move(one),
            Kind::UndoneMove => Step::UndoneMove(one),
            // The rotation needs a quorum of the others, and they need the open port.
            Kind::Standby if all.len() < 4 => return None,
            Kind::Standby => Step::Standby(if self.shape.is_closed { one.max(1) } else { one }),
            Kind::Upgrade => Step::Upgrade,
            Kind::Enter => return self.shape.is_competition.then_some(Step::Enter),
            // It comes late in a deck, since fewer founders allow fewer steps.
            Kind::Relaunch if all.len() == 1 || (self.only.is_none() && self.deck.len() > 5) => {
                return None;
            }
            Kind::Relaunch => Step::Relaunch(self.founders.split_off(all.len() * 2 / 3)),
        })
    }
}

impl Iterator for Plan {
    type Item = Step;

    /// Ends only if `only` names a kind that the subnet does not allow.
    fn next(&mut self) -> Option<Step> {
        if let Some(kind) = self.only {
            return self.step(kind);
        }
        loop {
            if self.deck.is_empty() {
                self.deck = Kind::value_variants().to_vec();
            }
            let kind = self.deck.swap_remove(self.random.index(self.deck.len()));
            match self.step(kind) {
                Some(step) => return Some(step),
                None if kind == Kind::Relaunch && self.founders.len() > 1 => self.deck.push(kind),
                None => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;
    use std::mem::discriminant;

    use super::*;

    #[test]
    fn six_consecutive_seeds_have_every_shape_and_step() {
        let plans = (100..106).map(|seed| Plan::new(seed, None));
        let shapes = plans.clone().map(|plan| (plan.shape.founders, plan.shape.is_competition));
        assert_eq!(HashSet::<_>::from_iter(shapes).len(), 6);
        let steps = plans.flat_map(|plan| plan.take(12));
        assert_eq!(HashSet::<_>::from_iter(steps.map(|step| discriminant(&step))).len(), 10);
    }

    #[test]
    fn a_relaunch_follows_a_halt_and_keeps_the_launcher() {
        for seed in 0..12 {
            let plan = Plan::new(seed, None);
            let mut founders = plan.shape.founders;
            for step in plan.take(60) {
                let Step::Relaunch(gone) = step else { continue };
                assert!(gone.len() * 3 >= founders && !gone.contains(&LAUNCHER), "seed {seed}");
                founders -= gone.len();
            }
            assert_eq!(founders, 1);
        }
    }
}
