//! Draws a subnet, its miners, its scorers and its incidents from a seed.

use std::collections::BTreeMap;
use std::fmt;

use ganglion_subnet::Schedule;
use ganglion_subnet::queue::Isolation;
use ganglion_types::extensions::Rules;
use ganglion_types::{
    Hyperparameters, Manifest, Marking, Phases, Rao, TaskParams, TaskSpec, Track, Tracks,
};

use super::scorer::{Defect, Profile};
use super::strategy::{Answer, Miner, Rounds, Strategy};
use crate::harness::participant;
use crate::plan::EPOCH_MS;
use crate::random::Random;
use crate::simulation::GENESIS;

pub(super) const TASKS: usize = 8;
/// Half of the stake, which plans give in percent.
pub(super) const HALF: u64 = 50;
/// The stake of the validator that rewards only its own miner, and never stops signing.
const BIASED: u64 = 2;
const COMMITTEES: [&[u64]; 6] =
    [&[100], &[50, 50], &[34, 33, 33], &[25; 4], &[49, 49, BIASED], &[40, 33, 25, BIASED]];
/// The schedule that the launch guide's answer time and scoring time give.
const GUIDE_EPOCH_MS: u64 = 12_000;
const GUIDE_PHASES: Phases = Phases {
    commit_deadline: 407,
    margin: 41,
    weights: 815,
    least_window: 856,
    grace: 21,
    propose: 82,
    vote: 41,
    delta: 41,
};

/// Something that happens to a validator's node.
#[derive(Clone, Copy, Debug)]
pub(super) enum Incident {
    Restart {
        after_ms: u64,
        down_ms: u64,
    },
    /// After publishing its tasks, it hears only one miner and no validator for two epoch lengths.
    CutOff {
        is_noticed: bool,
    },
}

/// What a seed adds to its miners' and scorers' failures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Twist {
    None,
    /// Some harmful answers pass, and damage later calls.
    Damage,
    /// The scorers' judge is down for a while, and one miner earns a little without it.
    Outage,
    LeastScore,
    Weigh,
    /// The scorers load in their first call.
    Lazy,
}

const TWISTS: [Twist; 6] =
    [Twist::None, Twist::Damage, Twist::Outage, Twist::LeastScore, Twist::Weigh, Twist::Lazy];

#[derive(Debug)]
pub(super) struct Plan {
    pub(super) seed: u64,
    pub(super) twist: Twist,
    pub(super) epochs: u64,
    pub(super) manifest: Manifest,
    pub(super) stakes: &'static [u64],
    pub(super) scorers: Vec<Profile>,
    /// In the order of their registration. A miner's keys follow those of the validators.
    pub(super) miners: Vec<Miner>,
    /// By epoch, each with its validator.
    pub(super) incidents: BTreeMap<u64, (usize, Incident)>,
    /// The epoch of the proposal, the parameter and its new value.
    pub(super) revision: (u64, &'static str, u64),
}

impl Plan {
    /// Seeds take turns: harmful answers, absent miners, failing scorers, and all three.
    pub(super) fn draw(seed: u64) -> Self {
        let random = &mut Random::new(seed);
        let [has_attacks, has_absences, has_defects] =
            [0, 1, 2].map(|turn| [turn, 3].contains(&(seed % 4)));
        let stakes = COMMITTEES[random.index(COMMITTEES.len())];
        let profile = Profile::draw(random);
        let scorer = |stake: &u64| Profile { is_biased: *stake == BIASED, ..profile.clone() };
        let mut scorers: Vec<_> = stakes.iter().map(scorer).collect();
        // The first rounds pass while the scorer loads.
        let start = profile.load_ms / EPOCH_MS + 4;

        let mut miners = bystanders(start, random);
        let mut epochs = start + 30;
        if has_attacks {
            miners.extend(attackers(start, stakes.len(), random));
            epochs += 15 + 20 * (profile.load_ms / EPOCH_MS);
        }
        if has_absences {
            let from = start + random.below(6);
            let strategy = Some(Strategy::draw(Answer::Missing, from, stakes.len(), random));
            let miner = Miner { joins: 0, usual: Answer::Valid(100), strategy };
            miners.extend(vec![miner; 1 + random.index(2)]);
        }
        if has_defects {
            epochs += 25;
            for scorer in scorers.iter_mut().filter(|scorer| !scorer.is_biased) {
                scorer.defect = random.permille(600).then(|| Defect::draw(start, random));
            }
        }
        miners.sort_by_cached_key(|miner| (miner.joins, random.next()));

        let manifest = manifest(seed, stakes, &miners, random);
        let revision = revision(&manifest.hyperparameters, epochs, random);
        let incidents = (0..random.below(4))
            .map(|_| (random.between(start, epochs - 10), incident(stakes.len(), random)))
            .collect();
        let twist = TWISTS[(seed / 4) as usize % TWISTS.len()];
        let plan =
            Self { seed, twist, epochs, manifest, stakes, scorers, miners, incidents, revision };
        plan.twisted(start, random)
    }

    fn twisted(mut self, start: u64, random: &mut Random) -> Self {
        // Seeds take turns again, once they have been through both kinds of damage.
        let is_forking = self.seed / (8 * TWISTS.len() as u64) % 2 == 1;
        let rules = &mut self.manifest.hyperparameters;
        let may_mark = rules.marking.is_some() || self.revision.1 == "marking.marks";
        if is_forking
            || self.twist == Twist::LeastScore
            || (rules.extensions.rules == Rules::V4 && random.permille(500))
        {
            rules.extensions.rules = if is_forking { Rules::V6 } else { Rules::V5 };
            self.revision = if self.revision.1 == "rules" {
                (self.revision.0, "activity_cutoff", 12)
            } else {
                self.revision
            };
        }

        let outage = Defect::outage(start, random);
        let lazy_ms = random.between(1_000, 12_000);
        for scorer in self.scorers.iter_mut().filter(|scorer| !scorer.is_biased) {
            match self.twist {
                Twist::Outage => scorer.defect = Some(outage.clone()),
                Twist::Weigh if !may_mark => scorer.isolation = Isolation::Weighing,
                Twist::Lazy => scorer.lazy_ms = lazy_ms,
                Twist::None | Twist::Damage | Twist::LeastScore | Twist::Weigh => {}
            }
            if is_forking && !matches!(self.twist, Twist::Weigh | Twist::Lazy) {
                scorer.isolation = Isolation::Forking;
            }
        }

        // Every other seed with damage has the kinds that cause no failure in `score`.
        let is_silent = self.seed / (4 * TWISTS.len() as u64) % 2 == 1;
        let attacks = self.miners.iter_mut().filter_map(|miner| miner.strategy.as_mut());
        for attack in attacks.filter(|attack| attack.answer != Answer::Missing) {
            attack.answer = match self.twist {
                Twist::Damage if is_silent && random.permille(700) => [
                    Answer::BreaksTasks,
                    Answer::BlocksTasks,
                    Answer::ZeroesScores,
                    Answer::ZeroesScores,
                ][random.index(4)],
                Twist::Damage if !is_silent && random.permille(700) => {
                    [Answer::Poisons, Answer::Breaks][random.index(2)]
                }
                Twist::LeastScore if random.permille(700) => Answer::Padded,
                _ => attack.answer,
            };
            // Nobody is blamed for damage to `make_task`, so each repeat would cost a further round.
            if attack.answer.is_silently_damaging() && !is_forking {
                attack.rounds = Rounds::Once;
            }
        }
        match self.twist {
            Twist::Outage => self.add_cheap_miner(),
            Twist::LeastScore => self.add_least_score(),
            _ => {}
        }
        self
    }

    fn add_cheap_miner(&mut self) {
        let owner = participant(self.stakes.len() + self.miners.len(), Rao::ZERO);
        self.manifest.accounts.push((owner.coldkey, Rao::new(100 * Rao::PER_UNIT)));
        self.manifest.accounts.sort_unstable();
        self.miners.push(Miner { joins: 1, usual: Answer::Cheap, strategy: None });
    }

    /// Puts all miners on a track whose least score is a third of the worst founder's.
    fn add_least_score(&mut self) {
        let scores = self.founders().filter_map(|at| match self.miners[at].usual {
            Answer::Valid(percent) => Some(u32::from(percent) * 10_000),
            _ => None,
        });
        let least_score = scores.min().unwrap_or(0) / 3;
        let track = |name: &str| Track {
            test_size: 0,
            name: name.into(),
            share: 500_000,
            least_score,
            params: TaskParams::default(),
        };
        self.manifest.extensions.tracks.tracks = Tracks(vec![track("main"), track("other")]);
    }

    pub(super) fn schedule(&self) -> Schedule {
        Schedule::new(self.manifest.epoch_ms, &self.manifest.phases)
    }

    /// The time from the miners' answers until the weights are due.
    pub(super) fn scoring_ms(&self) -> u64 {
        let schedule = self.schedule();
        schedule.weights - schedule.batches
    }

    /// The honest miners that are registered at genesis.
    pub(super) fn founders(&self) -> impl Iterator<Item = usize> {
        let miners = self.miners.iter().enumerate();
        miners.filter(|(_, miner)| miner.is_honest() && miner.joins == 0).map(|(at, _)| at)
    }

    pub(super) fn unbiased(&self) -> impl Iterator<Item = usize> {
        (0..self.scorers.len()).filter(|at| !self.scorers[*at].is_biased)
    }
}

/// One to three honest founders, an honest newcomer, and the biased validator's useless miner.
fn bystanders(start: u64, random: &mut Random) -> Vec<Miner> {
    let mut joins = vec![0; 1 + random.index(3)];
    joins.push(start + random.below(15));
    let honest = |joins| (joins, Answer::Valid(10 * random.between(2, 8) as u8));
    let all = joins.into_iter().map(honest).chain([(0, Answer::Garbage)]);
    all.map(|(joins, usual)| Miner { joins, usual, strategy: None }).collect()
}

/// Up to three aged hotkeys, and up to six that register one after the other.
fn attackers(start: u64, validators: usize, random: &mut Random) -> Vec<Miner> {
    let (aged, fresh) = [(1, 0), (1, 0), (2, 0), (3, 0), (1, 3), (0, 6)][random.index(6)];
    let pace = random.below(7);
    let first = if random.permille(150) { 1 } else { start };
    let patience = [0, 0, 3][random.index(3)];
    let aged = (0..aged).map(|turn| (0, first + turn * pace));
    let fresh = (0..fresh).map(|turn| start + turn * pace);
    let fresh = fresh.map(|joins| (joins, joins + 1 + patience));

    let mut draw = || {
        let answer = match random.below(10) {
            0 => Answer::Raises,
            1 => Answer::Slow,
            2..5 => Answer::Hangs,
            5 | 6 => Answer::Padded,
            _ => Answer::Crashes,
        };
        (Strategy::draw(answer, 0, validators, random), random.permille(500))
    };
    let (common, _) = draw();
    let attacker = |(joins, from)| {
        let (own, is_different) = draw();
        let strategy = Strategy { from, ..if is_different { own } else { common } };
        Miner { joins, usual: Answer::Valid(90), strategy: Some(strategy) }
    };
    aged.chain(fresh).map(attacker).collect()
}

fn incident(validators: usize, random: &mut Random) -> (usize, Incident) {
    let incident = if validators > 1 && random.permille(300) {
        Incident::CutOff { is_noticed: random.permille(500) }
    } else {
        Incident::Restart { after_ms: random.below(EPOCH_MS), down_ms: random.between(100, 5_000) }
    };
    (random.index(validators), incident)
}

fn revision(now: &Hyperparameters, epochs: u64, random: &mut Random) -> (u64, &'static str, u64) {
    let is_hidden = now.commit_reveal_weights_enabled;
    let (name, value) = match random.below(4) {
        0 if now.extensions.rules < Rules::V4 => ("rules", 4),
        1 if is_hidden => ("marking.marks", if now.marking.is_some() { 0 } else { 2 }),
        2 if now.marking.is_none() => ("commit_reveal_weights_enabled", (!is_hidden).into()),
        _ => ("activity_cutoff", [4, 6, 12][random.index(3)]),
    };
    (random.between(2, epochs - 15), name, value)
}

fn manifest(seed: u64, stakes: &[u64], miners: &[Miner], random: &mut Random) -> Manifest {
    let uids = stakes.len() + miners.len();
    let is_marking = stakes.len() > 1 && random.permille(400);
    let mut hyperparameters = Hyperparameters {
        marking: is_marking.then(|| Marking::for_batch(TASKS as u32)),
        commit_reveal_weights_enabled: is_marking || random.permille(700),
        activity_cutoff: [3, 5, 8, 14][random.index(4)],
        revision_delay: 2,
        ..Hyperparameters::default()
    };
    hyperparameters.extensions.rules = [Rules::V1, Rules::V3, Rules::V4][random.index(3)];
    hyperparameters.extensions.excuse_unanswered = is_marking;

    let founders = miners.iter().filter(|miner| miner.joins == 0).map(|_| &0);
    let stakes = stakes.iter().chain(founders).map(|stake| Rao::new(stake * 100 * Rao::PER_UNIT));
    let account = |at| (participant(at, Rao::ZERO).coldkey, Rao::new(100 * Rao::PER_UNIT));
    let accounts: BTreeMap<_, _> = (0..uids).map(account).collect();
    let (epoch_ms, phases) =
        [(GUIDE_EPOCH_MS, GUIDE_PHASES), (EPOCH_MS, Phases::default())][random.index(2)];
    Manifest {
        name: "scoring".into(),
        salt: u128::from(seed).to_be_bytes(),
        genesis_time: GENESIS,
        epoch_ms,
        phases,
        task: TaskSpec { batch_size: TASKS as u32, ..TaskSpec::default() },
        hyperparameters,
        participants: stakes.enumerate().map(|(at, stake)| participant(at, stake)).collect(),
        accounts: accounts.into_iter().collect(),
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rules = &self.manifest.hyperparameters;
        writeln!(
            f,
            "epochs of {} ms, rules {}, marking {}, commit-reveal {}, activity_cutoff {}",
            self.manifest.epoch_ms,
            rules.extensions.rules.number(),
            rules.marking.is_some(),
            rules.commit_reveal_weights_enabled,
            rules.activity_cutoff,
        )?;
        for (at, (stake, scorer)) in self.stakes.iter().zip(&self.scorers).enumerate() {
            writeln!(f, "validator {at}: {stake} %, {scorer:?}")?;
        }
        for (at, miner) in self.miners.iter().enumerate() {
            writeln!(f, "miner {at}: {miner:?}")?;
        }
        writeln!(
            f,
            "twist {:?}, revision {:?}, incidents {:?}",
            self.twist, self.revision, self.incidents
        )
    }
}
