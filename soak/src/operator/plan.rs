//! Draws the subnet's shape and the steps. Both depend only on the seed.

use std::fmt;

use clap::ValueEnum;
use ganglion_testnet::spec::Role;

use super::damage::Part;
use crate::random::Random;

/// The validator that has no bootnodes at first, and the least stake.
pub(super) const FOUNDER: usize = 0;

/// The nodes and their history. Validators come first, then miners, so a node's index is its uid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Shape {
    pub(super) validators: usize,
    pub(super) miners: usize,
    /// The founder, or an observer after the miners.
    pub(super) archive: Option<usize>,
    /// The length of the generated history.
    pub(super) epochs: u64,
    /// The epoch of every node's first backup. No peer but an archive has the next one's items.
    pub(super) old_epoch: u64,
    /// A node that has been away since `old_epoch`.
    pub(super) absent: Option<usize>,
}

impl Shape {
    /// Any six consecutive seeds have every committee size, with and without an archive.
    fn draw(seed: u64, random: &mut Random) -> Self {
        let (validators, miners) = [(1, 2), (3, 1), (4, 1)][(seed % 3) as usize];
        let archive = [FOUNDER, validators + miners][random.index(2)];
        let archive = seed.is_multiple_of(2).then_some(archive);
        let epochs = 460 + random.below(48);
        let old_epoch = [100, 270][random.index(2)] + random.below(48);

        let shape = Self { validators, miners, archive, epochs, old_epoch, absent: None };
        let node = random.index(shape.nodes());
        Self { absent: (node != FOUNDER && shape.can_spare(node)).then_some(node), ..shape }
    }

    /// Whether the validators have replaced their keys of genesis. If so, only milestones lead from
    /// genesis to them. If not, they could sign epoch 1 again.
    pub(super) const fn has_rotated(self) -> bool {
        self.epochs.is_multiple_of(2)
    }

    pub(super) fn nodes(self) -> usize {
        self.validators + self.miners + usize::from(self.archive > Some(FOUNDER))
    }

    pub(super) const fn role(self, node: usize) -> Role {
        if node < self.validators {
            Role::Validator
        } else if node < self.validators + self.miners {
            Role::Miner
        } else {
            Role::Observer
        }
    }

    pub(super) fn name(self, node: usize) -> String {
        match self.role(node) {
            Role::Validator => format!("v{node}"),
            Role::Miner => format!("m{node}"),
            Role::Bootnode | Role::Observer => "archive".into(),
        }
    }

    /// Whether the other nodes have a quorum.
    pub(super) const fn can_spare(self, node: usize) -> bool {
        node >= self.validators || self.validators == 4 || (self.validators == 3 && node == FOUNDER)
    }
}

impl fmt::Display for Shape {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names: Vec<String> = (0..self.nodes()).map(|node| self.name(node)).collect();
        write!(f, "{} at epoch {}", names.join(", "), self.epochs)?;
        if self.has_rotated() {
            write!(f, "; the first keys are replaced")?;
        }
        if self.archive == Some(FOUNDER) {
            write!(f, "; {} is an archive", names[FOUNDER])?;
        }
        if let Some(node) = self.absent {
            write!(f, "; {} is away since epoch {}", names[node], self.old_epoch)?;
        }
        Ok(())
    }
}

/// The kinds of steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Kind {
    Kill,
    KillAll,
    Absence,
    Flip,
    SlowBackup,
    EmptyVolume,
    Join,
    Restore,
    LoseTwo,
    RestoreAll,
    Move,
    MoveByJoin,
    ReplaceAll,
    Rotate,
    Newcomer,
}

/// Kinds that are in a deck more than once.
const REPEATED: [Kind; 6] =
    [Kind::Kill, Kind::Absence, Kind::Flip, Kind::Flip, Kind::Flip, Kind::Restore];

/// How a node comes back after its disk was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Comeback {
    /// Its service runs `run --init` at the same address.
    EmptyVolume,
    Join,
    LastBackup,
    FirstBackup,
}

/// How a node moves to another machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Way {
    Backup,
    /// As the manual of release 0.4.0 has it, which leaves the data behind.
    Join,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Kill(Vec<usize>),
    Leave(usize),
    Return(usize),
    Flip(usize, Part),
    SlowBackup(usize),
    Lose(Vec<(usize, Comeback)>),
    RestoreAll,
    Move(Vec<(usize, Way)>),
    Rotate(usize),
    Newcomer,
}

impl Step {
    pub(super) fn describe(&self, shape: Shape) -> String {
        let name = |node: &usize| shape.name(*node);
        let loss = |(node, comeback): &(usize, Comeback)| {
            let how = match comeback {
                Comeback::EmptyVolume => "start it on an empty volume",
                Comeback::Join => "join again",
                Comeback::LastBackup => "restore its last backup",
                Comeback::FirstBackup => "restore its first backup",
            };
            format!("lose {} and {how}", name(node))
        };
        let moving = |(node, way): &(usize, Way)| match way {
            Way::Backup => format!("move {} by backup", name(node)),
            Way::Join => format!("move {} by join", name(node)),
        };

        match self {
            Self::Kill(nodes) => {
                format!("kill {}", nodes.iter().map(name).collect::<Vec<_>>().join(", "))
            }
            Self::Leave(node) => format!("{} goes away", name(node)),
            Self::Return(node) => format!("{} returns", name(node)),
            Self::Flip(node, part) => format!("flip a bit in {}* of {}", part.prefix(), name(node)),
            Self::SlowBackup(node) => format!("back up {} to a slow reader", name(node)),
            Self::Lose(nodes) => nodes.iter().map(loss).collect::<Vec<_>>().join("; also "),
            Self::RestoreAll => "stop, back up and restore every node".into(),
            Self::Move(nodes) => nodes.iter().map(moving).collect::<Vec<_>>().join(", "),
            Self::Rotate(node) => format!("rotate the hotkey of {}", name(node)),
            Self::Newcomer => "an observer joins without a checkpoint".into(),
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
    away: Option<usize>,
}

impl Plan {
    pub(super) fn new(seed: u64, only: Option<Kind>) -> Self {
        let mut random = Random::new(seed);
        let shape = Shape::draw(seed, &mut random);
        Self { shape, random, only, deck: Vec::new(), away: shape.absent }
    }

    /// Returns the next step, and the seed of its details.
    pub(super) fn draw(&mut self) -> (Step, u64) {
        if self.deck.is_empty() {
            self.deck = [Kind::value_variants(), &REPEATED].concat();
        }
        let kind = self.deck.swap_remove(self.random.index(self.deck.len()));
        (self.step(self.only.unwrap_or(kind)), self.random.next())
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.random.index(choices.len())]
    }

    /// The running nodes in random order. The founder and the archive come first more often,
    /// because most depends on them.
    fn shuffled(&mut self) -> Vec<usize> {
        let mut lots: Vec<usize> =
            (0..self.shape.nodes()).chain([FOUNDER]).chain(self.shape.archive).collect();
        lots.retain(|node| Some(*node) != self.away);

        let mut nodes = Vec::new();
        while !lots.is_empty() {
            let node = self.pick(&lots);
            lots.retain(|other| *other != node);
            nodes.push(node);
        }
        nodes
    }

    fn step(&mut self, kind: Kind) -> Step {
        use Comeback::{EmptyVolume, FirstBackup, Join, LastBackup};

        let shape = self.shape;
        let mut nodes = self.shuffled();
        let node = nodes[0];
        let mut registered = nodes.clone();
        registered.retain(|node| shape.role(*node) != Role::Observer);

        match kind {
            Kind::Kill => Step::Kill(vec![node]),
            Kind::KillAll => Step::Kill(nodes),
            Kind::Absence => self.away.take().map(Step::Return).unwrap_or_else(|| {
                nodes.retain(|node| shape.can_spare(*node));
                self.away = Some(nodes[0]);
                Step::Leave(nodes[0])
            }),
            Kind::Flip => Step::Flip(node, self.pick(&Part::LOTS)),
            Kind::SlowBackup => Step::SlowBackup(node),
            Kind::EmptyVolume => Step::Lose(vec![(node, EmptyVolume)]),
            Kind::Join => Step::Lose(vec![(node, Join)]),
            Kind::Restore => Step::Lose(vec![(node, self.pick(&[LastBackup, FirstBackup]))]),
            Kind::LoseTwo => {
                // Without a registered survivor that has the last epochs, no procedure is safe.
                nodes.retain(|node| Some(node) != registered.last());
                let comebacks = [EmptyVolume, Join, LastBackup, LastBackup, FirstBackup];
                Step::Lose(
                    nodes.iter().take(2).map(|node| (*node, self.pick(&comebacks))).collect(),
                )
            }
            Kind::RestoreAll => Step::RestoreAll,
            Kind::Move => Step::Move(vec![(node, Way::Backup)]),
            Kind::MoveByJoin => Step::Move(vec![(node, Way::Join)]),
            Kind::ReplaceAll => {
                let way = self.pick(&[Way::Backup, Way::Join]);
                Step::Move(nodes.iter().map(|node| (*node, way)).collect())
            }
            Kind::Rotate => Step::Rotate(registered[0]),
            Kind::Newcomer => Step::Newcomer,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn six_consecutive_seeds_have_every_shape() {
        let shapes = (100..106).map(|seed| Plan::new(seed, None).shape);
        let kinds: BTreeSet<_> =
            shapes.map(|shape| (shape.validators, shape.archive.is_some())).collect();
        assert_eq!(kinds.len(), 6);
    }

    #[test]
    fn a_running_registered_node_survives_every_loss() {
        for seed in 0..60 {
            let mut plan = Plan::new(seed, None);
            for _ in 0..200 {
                let (Step::Lose(lost), _) = plan.draw() else { continue };
                let gone: Vec<usize> =
                    lost.iter().map(|(node, _)| *node).chain(plan.away).collect();
                let mut registered = 0..plan.shape.validators + plan.shape.miners;
                assert!(registered.any(|node| !gone.contains(&node)), "seed {seed}: {lost:?}");
            }
        }
    }
}
