//! Heats with noisy scores. A round has 32 tasks that are passed or failed.
//!
//! Half of all tasks are easy for every model, and a tenth too hard. Models differ on the rest.

use clap::ValueEnum;
use ganglion_consensus::ledger::HeatTerms;
use ganglion_types::Uid;
use serde::Serialize;

use super::field::{Field, add_track, launched, table};
use crate::random::Random;

const TASKS: u32 = 32;
/// The shares of easy and of open tasks, in thousandths.
const EASY: u64 = 500;
const OPEN: u64 = 400;
/// The leader's accuracy, in thousandths.
const LEADER: u64 = 700;

/// The validators, and the shape of the subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Committee {
    /// Four validators of equal stake
    Four,
    /// Seven validators of equal stake
    Seven,
    /// Ten validators of equal stake
    Ten,
    /// Six validators with 25, 40, 15, 10, 6 and 4 % of the stake
    Unequal,
    /// Four validators, and a second track
    Tracks,
}

impl Committee {
    const fn stakes(self) -> &'static [u64] {
        match self {
            Self::Four | Self::Tracks => &[100; 4],
            Self::Seven => &[100; 7],
            Self::Ten => &[100; 10],
            Self::Unequal => &[25, 40, 15, 10, 6, 4],
        }
    }

    /// The number of validators in the cartel, if there is one. They are the first, and have under a third.
    const fn cartel_size(self) -> usize {
        (self.stakes().len() - 1) / 3
    }
}

/// What the leader and its allies do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trick {
    None,
    /// The only equal entry is an exact copy, and the leader fails every second round to help it.
    HelpsCopy,
    /// The leader deregisters in round 30.
    Leaves,
    /// The difficulty of the tasks swings slowly.
    Drift,
}

/// The entries of a heat, and what is done against the best one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Heat {
    /// The accuracy of the entry that should win, in thousandths. It has the last uid.
    pub(super) best: Option<u64>,
    /// The number of entries that are as good as the leader.
    pub(super) equals: usize,
    pub(super) trick: Trick,
    /// Whether a cartel of validators gives the best entry 0, and all others 1.
    pub(super) has_cartel: bool,
    /// The size of the fixed test set, or 0.
    pub(super) test_size: u32,
}

/// The end of one heat.
#[derive(Clone, Copy, Debug)]
pub(super) struct End {
    /// Whether the best entry won or, if there is none, any entry.
    pub(super) is_won: bool,
    /// The epochs for fetching, and those of the rounds if every turn uses its whole time.
    pub(super) fetching: u64,
    pub(super) playing: u64,
}

fn successes(random: &mut Random, tries: u64, chance: u64) -> u64 {
    (0..tries).map(|_| u64::from(random.below(1_000_000) < chance)).sum()
}

impl Heat {
    const fn entries(self) -> usize {
        self.equals + self.best.is_some() as usize
    }

    /// Returns the subnet at the beginning of the heat's first round, and the epochs for fetching.
    pub(super) fn prepare(self, committee: Committee) -> Result<(Field, u64), String> {
        let has_tracks = committee == Committee::Tracks;
        let mut manifest =
            launched(committee.stakes(), 1 + self.entries() + usize::from(has_tracks));
        table(&mut manifest).test_size = self.test_size;
        if has_tracks {
            add_track(&mut manifest, 1);
        }
        let size = table(&mut manifest).max_bytes;

        let mut field = Field::new(manifest, 1_000 * LEADER as u32)?;
        field.subnet.size = size;
        field.enter(&(1..=self.entries()).map(|at| field.miner(at)).collect::<Vec<_>>())?;
        let mut fetching = 0;
        while field.track().contestants().len() == 1 {
            field.epoch(|_, _| Some(1_000 * LEADER as u32))?;
            fetching += 1;
        }
        Ok((field, fetching))
    }

    /// A model's chance to solve an open task, in millionths. A fixed set suits some models better.
    fn chance(self, accuracy: u64, random: &mut Random) -> u64 {
        let chance = (accuracy - EASY) * 1_000_000 / OPEN;
        let open = u64::from(self.test_size) * OPEN / 1_000;
        (successes(random, open, chance) * 1_000_000).checked_div(open).unwrap_or(chance)
    }

    pub(super) fn play(
        self,
        (field, fetching): &(Field, u64),
        committee: Committee,
        seed: u64,
    ) -> Result<End, String> {
        let mut field = field.clone();
        let random = &mut Random::new(seed);
        let terms = HeatTerms::of(&field.state().hyperparameters().extensions).ok_or("no heats")?;
        let leader = field.miner(0);
        let best = self.best.map(|_| field.miner(self.entries()));
        let accuracy =
            |uid: Uid| if Some(uid) == best { self.best.unwrap_or(LEADER) } else { LEADER };
        let chances: Vec<u64> = field
            .state()
            .participants()
            .map(|(uid, _)| self.chance(accuracy(uid), random))
            .collect();

        let mut playing = 0;
        for round in 0_u64.. {
            let turns = field.track().contestants().len();
            if field.track().on_trial().is_empty() {
                break;
            }
            playing += turns.div_ceil(terms.turns_per_epoch()) as u64;
            if self.trick == Trick::Leaves && round == 30 {
                field.subnet.operate(leader, ganglion_types::Operation::Deregister);
            }

            let rounds: Vec<Round> = (0..field.validators)
                .map(|_| self.draw(round, chances[leader.index()], random))
                .collect();
            field.epoch(|validator, uid| {
                let Round { easy, open, of_leader } = &rounds[validator];
                let solved = match self.trick {
                    _ if self.has_cartel && validator < committee.cartel_size() => {
                        u64::from(Some(uid) != best) * u64::from(TASKS)
                    }
                    Trick::HelpsCopy if uid == leader && round % 2 == 0 => 0,
                    Trick::HelpsCopy if Some(uid) != best => *of_leader,
                    _ => *easy + successes(random, *open, chances[uid.index()]),
                };
                Some(solved as u32 * 1_000_000 / TASKS)
            })?;
        }

        let winner = field.track().leader_uid().filter(|uid| *uid != leader);
        Ok(End {
            is_won: winner.is_some() && (best.is_none() || winner == best),
            fetching: *fetching,
            playing,
        })
    }

    fn draw(self, round: u64, leader_chance: u64, random: &mut Random) -> Round {
        let easy_share =
            if self.trick == Trick::Drift { 200 + 5 * (round % 160).abs_diff(80) } else { EASY };
        let kinds: Vec<u64> = (0..TASKS).map(|_| random.below(1_000)).collect();
        let easy = kinds.iter().filter(|kind| **kind < easy_share).count() as u64;
        let open = kinds.iter().filter(|kind| **kind < easy_share + OPEN).count() as u64 - easy;
        Round { easy, open, of_leader: easy + successes(random, open, leader_chance) }
    }
}

/// One validator's tasks, and how many of them the leader's model solves.
struct Round {
    easy: u64,
    open: u64,
    of_leader: u64,
}
