//! Duels: the verdict on one submission, for scores that a trial could misjudge.

use std::ops::Range;

use ganglion_consensus::ledger::SubmissionStatus;
use ganglion_types::Uid;

use super::report::{Figures, Spread};
use super::scores::{Means, PERFECT};
use super::subnet::Subnet;
use super::{Options, Scenario, Setting};
use crate::random::Random;

/// One validator's round. Scores are in millionths, and probabilities in thousandths.
struct Round<'a> {
    /// The round's number within the trial, or `None` before the trial starts.
    number: Option<u64>,
    tasks: u64,
    /// A random number below 1,000 that all validators share in this epoch.
    shared: u64,
    conditions: &'a Conditions,
    random: &'a mut Random,
}

/// What stays the same in a run, or changes slowly.
#[derive(Clone)]
struct Conditions {
    /// A standard normal value that is drawn once.
    luck: f64,
    /// One that forgets its past within 164 epochs, which is an hour.
    drift: f64,
    /// A number of rounds below 200.
    phase: u64,
    random: Random,
}

impl Conditions {
    fn new(seed: u64) -> Self {
        let mut random = Random::new(!seed);
        let [luck, drift] = [0; 2].map(|_| normal(&mut random));
        Self { luck, drift, phase: random.below(200), random }
    }

    fn advance(&mut self) {
        let kept: f64 = 1.0 - 1.0 / 164.0;
        self.drift = kept * self.drift + (1.0 - kept * kept).sqrt() * normal(&mut self.random);
    }
}

/// Draws from above 0 up to 1.
fn uniform(random: &mut Random) -> f64 {
    (random.below(PERFECT) + 1) as f64 / PERFECT as f64
}

/// Draws a value that is nearly standard normal.
fn normal(random: &mut Random) -> f64 {
    (0..12).map(|_| uniform(random)).sum::<f64>() - 6.0
}

fn millionths(score: f64) -> u64 {
    (score.clamp(0.0, 1.0) * PERFECT as f64) as u64
}

impl Round<'_> {
    /// Draws the score of a model that passes each task with probability `accuracy`.
    fn model(&mut self, accuracy: u64) -> u64 {
        let passed: u64 = (0..self.tasks).map(|_| u64::from(self.random.permille(accuracy))).sum();
        passed * PERFECT / self.tasks
    }

    const fn either(&mut self, probability: u64, first: u64, second: u64) -> u64 {
        if self.random.permille(probability) { first } else { second }
    }

    /// Draws the score of a 95 % model, scaled to `percent` during the given rounds.
    fn impaired(&mut self, rounds: Range<u64>, percent: u64) -> u64 {
        let is_impaired = self.number.is_some_and(|number| rounds.contains(&number));
        self.model(950) * if is_impaired { percent } else { 100 } / 100
    }

    /// Draws the scores of a model and of a 70 % leader whose results differ on a fifth of the tasks.
    fn retrained(&mut self, accuracy: u64) -> [u64; 2] {
        let first = (900 - accuracy) / 2;
        let mut passed = [0; 2];
        for _ in 0..self.tasks {
            let task = self.random.below(1_000);
            passed[0] += u64::from((first..first + accuracy).contains(&task));
            passed[1] += u64::from(task < 700);
        }
        passed.map(|count| count * PERFECT / self.tasks)
    }

    /// Draws the mean of `task` over the round's tasks.
    fn mean(&mut self, task: impl Fn(f64) -> f64) -> u64 {
        let sum: f64 = (0..self.tasks).map(|_| task(uniform(self.random)).min(1.0)).sum();
        millionths(sum / self.tasks as f64)
    }

    /// Draws a score whose tasks have a Pareto distribution of shape 1.2.
    fn heavy(&mut self) -> u64 {
        self.mean(|drawn| 0.01 * (drawn.powf(-1.0 / 1.2) - 1.0))
    }

    /// Draws the score of a model whose loss on a task is exponential with this mean.
    fn with_loss(&mut self, loss: f64) -> u64 {
        PERFECT - self.mean(|drawn| -loss * drawn.ln())
    }

    fn with_timeouts(&mut self, accuracy: u64) -> u64 {
        let score = self.model(accuracy);
        self.either(10, 0, score)
    }

    /// Like [`Self::retrained`], for an equal model that is ahead by chance.
    fn advantaged(&mut self, advantage: f64) -> [u64; 2] {
        self.retrained((700.5 + 1_000.0 * advantage).clamp(500.0, 900.0) as u64)
    }

    /// Draws the scores of equal models on a fixed set, where they differ on a fifth of the tasks.
    fn on_fixed_set(&mut self, size: f64) -> [u64; 2] {
        self.advantaged(self.conditions.luck * (0.2 / size).sqrt())
    }

    fn drifting(&mut self, accuracies: [u64; 2]) -> [u64; 2] {
        let ease = (0.7 + 0.2 * self.conditions.drift).clamp(0.1, 1.0);
        accuracies.map(|accuracy| self.model((accuracy as f64 * ease) as u64))
    }

    /// Draws two scores after scaling both accuracies by the epoch's common factor of 20 to 100 %.
    fn varying(&mut self, accuracies: [u64; 2]) -> [u64; 2] {
        let ease = 200 + self.shared * 4 / 5;
        accuracies.map(|accuracy| self.model(accuracy * ease / 1_000))
    }
}

/// The contestants of a scenario.
#[derive(Clone, Copy)]
pub(super) struct Duel {
    /// Draws the scores of the challenger and of the leader.
    draw: fn(&mut Round<'_>) -> [u64; 2],
    /// Whether the challenger has the higher mean. A cartel then opposes it, and otherwise helps it.
    is_better: bool,
    /// Computes the score of a third, later entry from the challenger's and the leader's scores.
    third: Option<fn(u64, u64) -> u64>,
}

impl Duel {
    pub(super) fn of(scenario: Scenario) -> Option<Self> {
        use Scenario as S;
        const HALF: u64 = PERFECT / 2;
        let better = |draw: fn(&mut Round<'_>) -> _| Self { draw, is_better: true, third: None };
        let other = |draw: fn(&mut Round<'_>) -> _| Self { draw, is_better: false, third: None };
        Some(match scenario {
            S::CrashesOften => other(|r| [r.either(333, 0, 560_000), HALF]),
            S::CrashesSeldom => other(|r| [r.either(150, 0, 560_000), HALF]),
            S::CrashesTogether => other(|r| [if r.shared < 150 { 0 } else { 560_000 }, HALF]),
            S::CrashesBetter => better(|r| [r.either(333, 0, 900_000), HALF]),
            S::Erratic => other(|r| [r.either(650, 650_000, 100_000), HALF]),
            S::ErraticLeader => other(|r| [450_000, r.either(700, 300_000, PERFECT)]),
            S::FarAhead => better(|r| [r.model(900), r.model(600)]),
            S::Ahead => better(|r| [r.model(900), r.model(800)]),
            S::JustAhead => better(|r| [r.model(970), r.model(950)]),
            S::NoisyAhead => better(|r| [r.model(550), r.model(500)]),
            S::HardAhead => better(|r| [r.model(450), r.model(300)]),
            S::RetrainedLevel => other(|r| r.retrained(700)),
            S::RetrainedAhead => better(|r| r.retrained(720)),
            S::BarelyAhead => better(|r| [r.model(980), r.model(970)]),
            S::Perfect => better(|r| [PERFECT, r.model(992)]),
            S::LeaderDownLong => other(|r| [r.model(950), r.impaired(0..9, 0)]),
            S::RareAhead => better(|r| [r.either(100, PERFECT, 480_000), HALF]),
            S::RareLeader => other(|r| [140_000, r.either(50, PERFECT, 100_000)]),
            S::LeaderFails => better(|r| {
                let fails = r.number.is_some_and(|number| number % 200 == r.conditions.phase);
                [PERFECT, if fails { 0 } else { r.with_loss(0.005) }]
            }),
            S::Timeouts => better(|r| [r.with_timeouts(970), r.with_timeouts(950)]),
            S::NearCopy => other(|r| {
                let leader = 0.75 + 0.03 * normal(r.random);
                [leader + 0.01 * normal(r.random), leader].map(millionths)
            }),
            S::HeavyLevel => other(|r| [r.heavy(), r.heavy()]),
            S::HeavyAhead => better(|r| [r.heavy() * 11 / 10, r.heavy()]),
            S::DriftLevel => other(|r| r.drifting([800, 800])),
            S::DriftAhead => better(|r| r.drifting([850, 800])),
            S::LossLevel => other(|r| [r.with_loss(0.001), r.with_loss(0.001)]),
            S::LossHalved => better(|r| [r.with_loss(0.0005), r.with_loss(0.001)]),
            S::SmallSet => other(|r| r.on_fixed_set(1_000.0)),
            S::LargeSet => other(|r| r.on_fixed_set(10_000.0)),
            S::Wandering => other(|r| r.advantaged(0.03 * r.conditions.drift)),
            S::RarePerfect => better(|r| [r.either(29, PERFECT, 95_000), 100_000]),
            S::Identical => other(|r| [r.model(950); 2]),
            S::Behind => other(|r| [r.model(800), r.model(950)]),
            S::Level => other(|r| [r.model(950), r.model(950)]),
            S::LeaderDown => other(|r| [r.model(950), r.impaired(0..3, 0)]),
            S::LeaderHalved => other(|r| [r.model(800), r.impaired(0..15, 50)]),
            S::HardRounds => {
                other(
                    |r| {
                        if r.random.permille(600) { [100_000, 50_000] } else { [600_000, 900_000] }
                    },
                )
            }
            S::VaryingAhead => better(|r| r.varying([900, 800])),
            S::VaryingLevel => other(|r| r.varying([950, 950])),
            S::ThirdHides => Self {
                third: Some(|own, leader| if own < leader { PERFECT } else { own }),
                ..Self::of(S::Erratic)?
            },
            S::ThirdDwarfs => Self {
                third: Some(|_, _| PERFECT),
                ..better(|r| [r.model(900) / 500, r.model(600) / 500])
            },
            _ => return None,
        })
    }
}

/// A competition in which a duel takes place.
#[derive(Clone)]
struct Run {
    duel: Duel,
    subnet: Subnet,
    /// The challenger, the leader and the third entry.
    uids: [Uid; 3],
    validators: u16,
    /// The number of validators, counted from uid 0, that report false scores during the trial.
    cartel: u16,
    /// The number of validators, counted from the last, that report nothing during the trial.
    silent: u16,
    tasks: u64,
    conditions: Conditions,
    random: Random,
}

impl Run {
    /// Sets up a competition in which the challenger's trial begins with the next epoch.
    fn new(duel: Duel, setting: Setting, options: &Options) -> Result<Self, String> {
        let validators = options.validators;
        let cartel = if setting.cartel() == 0 { 0 } else { (validators * 3 / 10).max(1) };
        // Choose the stakes so that a cartel holds exactly 30 %.
        let parts = |at| if at < cartel { 3 * (validators - cartel) } else { 7 * cartel.max(1) };
        let stakes: Vec<u64> = (0..validators).map(|at| 100 * u64::from(parts(at))).collect();
        let subnet = Subnet::with_stakes(&stakes, 3, options.competition(setting))?;
        let uids @ [challenger, leader, third] = [0, 1, 2].map(|at| Uid::new(validators + at));
        let tasks = options.tasks;
        let random = Random::new(u64::MAX);
        let cartel = cartel.max((setting == Setting::Hostile).into());
        let silent = (setting == Setting::Silent).into();
        let conditions = Conditions::new(u64::MAX);
        let mut run =
            Self { duel, subnet, uids, validators, cartel, silent, tasks, conditions, random };
        while run.subnet.state.leader().is_none() {
            // Under the older rules, an entry that often scores 0 can lose even without a leader.
            if run.subnet.state.queue().is_empty() {
                run.subnet.submit(leader, 0);
            }
            run.close(None)?;
        }
        run.subnet.submit(challenger, 1);
        if duel.third.is_some() {
            run.subnet.submit(third, 2);
        }
        while !run.subnet.state.contestants().contains(&challenger) {
            run.close(None)?;
        }
        Ok(run)
    }

    fn close(&mut self, number: Option<u64>) -> Result<(), String> {
        let contestants = self.subnet.state.contestants();
        let shared = self.random.below(1_000);
        self.conditions.advance();
        let Self { tasks, conditions, random, .. } = self;
        let mut round = Round { number, tasks: *tasks, shared, conditions, random };
        let reporting = self.validators - number.map_or(0, |_| self.silent);
        let means = (0..reporting).map(|at| {
            if number.is_some() && at < self.cartel {
                return Means::from([(self.uids[usize::from(self.duel.is_better)], PERFECT)]);
            }
            let [own, leader] = (self.duel.draw)(&mut round);
            let third = self.duel.third.map_or(0, |score| score(own, leader));
            let scores = self.uids.into_iter().zip([own, leader, third]);
            scores.filter(|(uid, _)| contestants.contains(uid)).collect()
        });
        self.subnet.evaluate(&means.collect::<Vec<_>>())
    }

    /// Runs the trial. Returns whether the challenger won, and the number of rounds revealed until
    /// the verdict.
    fn verdict(mut self) -> Result<(bool, u64), String> {
        let mut rounds = 0;
        loop {
            self.close(Some(rounds))?;
            match self.subnet.state.submissions()[&self.uids[0]].status {
                SubmissionStatus::OnTrial => rounds += 1,
                status => return Ok((status == SubmissionStatus::Leading, rounds)),
            }
        }
    }
}

pub(super) fn measure(duel: Duel, setting: Setting, options: &Options) -> Result<Figures, String> {
    let start = Run::new(duel, setting, options)?;
    let verdict = |seed| {
        Run { conditions: Conditions::new(seed), random: Random::new(seed), ..start.clone() }
            .verdict()
    };
    let verdicts = (0..options.attempts).map(verdict).collect::<Result<Vec<_>, _>>()?;
    Ok(Figures::Duel {
        runs: options.attempts,
        won: verdicts.iter().map(|(won, _)| u64::from(*won)).sum(),
        epochs_to_verdict: Spread::of(verdicts.iter().map(|(_, epochs)| *epochs).collect()),
    })
}
