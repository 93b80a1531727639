//! Measures who is paid under the leader rule, and how long submissions wait for their trials.
//!
//! The production ledger executes real commits, reveals and submissions. There is no network and no
//! signature, and scores are drawn at random (`docs/TESTING.md`, "Leader rule").

mod duels;
pub mod heats;
mod live;
pub mod promises;
mod queue;
mod report;
mod scores;
pub mod strategies;
pub(crate) mod subnet;
mod trials;

use std::num::NonZero;
use std::sync::atomic::{AtomicUsize, Ordering};

use clap::ValueEnum;
use ganglion_types::extensions::Rules;
use ganglion_types::{Competition, Extensions, PayoutRules};

pub use self::report::{Figures, Outcome, Report, Spread};

/// The competing miners or submissions. The incumbent has an accuracy of 95 % unless stated
/// otherwise.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Scenario {
    /// Live miners: the incumbent itself, on one hotkey
    Best,
    /// Live miners: the incumbent on 8 hotkeys
    BestCloned,
    /// Live miners: 8 relay the incumbent's answers
    Relays,
    /// Live miners: an equal model on 32 hotkeys
    EqualCloned,
    /// Live miners: a rival improves from 95 to 97 %
    Improver,
    /// Live miners: a relay falls back on the 93 % model while the incumbent is down for 3 epochs
    Outage,
    /// A submission of 95 %
    Equal,
    /// A submission of 96.5 %
    SlightlyBetter,
    /// A submission of 97 %
    Better,
    /// A submission of 97 %, and one epoch later a copy with the same answers
    ExactCopy,
    /// Like `exact-copy`, but the copy's errors are independent
    NoisyCopy,
    /// The leader submits the bytes of a 97 % challenger with its own hotkey
    AdoptOwn,
    /// Like `adopt-own`, but with a second hotkey
    AdoptSecond,
    /// Like `adopt-second`, but that hotkey was queued before the challenger
    AdoptWaiting,
    /// The leader deregisters one epoch before the verdict on a 97 % challenger
    LeaderLeaves,
    /// A queue of submissions that equal the leader's
    QueueEqual,
    /// A queue of submissions that score 0
    QueueBroken,
    /// A queue behind a leader of 62 %, in which every tenth submission is better
    QueueImproving,
    /// Live miners: an equal rival, while the incumbent is down once for half of `hold`
    LeaderAway,
    /// Live miners: an equal rival that skips the hard rounds
    RivalSkips,
    /// Live miners: an equal rival that answers once per `hold`
    RivalRare,
    /// Live miners: an equal rival of an incumbent that skips the hard rounds
    LeaderSkips,
    /// Live miners: an equal rival of an incumbent that answers once per `hold`
    LeaderRare,
    /// Duel: challenger scores 0.56, but 0 in a third of the rounds; leader scores 0.50
    CrashesOften,
    /// Duel: challenger scores 0.56, but 0 in 15 % of the rounds; leader scores 0.50
    CrashesSeldom,
    /// Duel: like `crashes-seldom`, but on all validators at once
    CrashesTogether,
    /// Duel: challenger scores 0.90, but 0 in a third of the rounds; leader scores 0.50
    CrashesBetter,
    /// Duel: challenger scores 0.65 or 0.10, with a mean of 0.46; leader scores 0.50
    Erratic,
    /// Duel: challenger scores 0.45; leader scores 0.30 or 1, with a mean of 0.51
    ErraticLeader,
    /// Duel: challenger 90 % accurate, leader 60 %
    FarAhead,
    /// Duel: challenger 90 % accurate, leader 80 %
    Ahead,
    /// Duel: challenger 97 % accurate, leader 95 %
    JustAhead,
    /// Duel: challenger 55 % accurate, leader 50 %
    NoisyAhead,
    /// Duel: an exact copy of the leader
    Identical,
    /// Duel: challenger 80 % accurate, leader 95 %
    Behind,
    /// Duel: challenger 95 % accurate, leader 95 %
    Level,
    /// Duel: challenger 95 % accurate, leader 95 %, and the leader scores 0 for 3 epochs
    LeaderDown,
    /// Duel: challenger 80 % accurate, leader 95 %, and the leader's score is halved for 15 epochs
    LeaderHalved,
    /// Duel: better only in hard rounds, with a mean of 0.30 against 0.39
    HardRounds,
    /// Duel: challenger 90 % accurate, leader 80 %, in rounds of varying difficulty
    VaryingAhead,
    /// Duel: challenger 95 % accurate, leader 95 %, in rounds of varying difficulty
    VaryingLevel,
    /// Duel: `erratic`, and a third entry scores 1 in its bad rounds
    ThirdHides,
    /// Duel: `far-ahead` with scores divided by 500, and a third entry scores 1
    ThirdDwarfs,
    /// Duel: challenger 45 % accurate, leader 30 %; with few tasks, both often score 0
    HardAhead,
    /// Duel: both 70 % accurate, with different results on a fifth of the tasks
    RetrainedLevel,
    /// Duel: like `retrained-level`, but the challenger is 72 % accurate
    RetrainedAhead,
    /// Duel: challenger 98 % accurate, leader 97 %
    BarelyAhead,
    /// Duel: challenger 100 % accurate, leader 99.2 %
    Perfect,
    /// Duel: like `leader-down`, but for 9 epochs
    LeaderDownLong,
    /// Duel: challenger scores 0.48, but 1 in a tenth of the rounds; leader scores 0.50
    RareAhead,
    /// Duel: challenger scores 0.14; leader scores 0.10, but 1 in 5 % of the rounds
    RareLeader,
    /// Duel: challenger scores 1; leader has a loss of 0.005, and scores 0 once in 200 rounds
    LeaderFails,
    /// Duel: `just-ahead`, and each times out in 1 % of its turns
    Timeouts,
    /// Duel: the leader's scores with noise of their own
    NearCopy,
    /// Duel: equal, and a task's score has heavy tails
    HeavyLevel,
    /// Duel: like `heavy-level`, but the challenger is 10 % better
    HeavyAhead,
    /// Duel: both 80 % accurate, on tasks whose difficulty drifts
    DriftLevel,
    /// Duel: like `drift-level`, but the challenger is 85 % accurate
    DriftAhead,
    /// Duel: both have a loss of 0.001
    LossLevel,
    /// Duel: the challenger halves a loss of 0.001
    LossHalved,
    /// Duel: `retrained-level`, on a fixed set of 1,000 tasks
    SmallSet,
    /// Duel: `retrained-level`, on a fixed set of 10,000 tasks
    LargeSet,
    /// Duel: `retrained-level`, but the advantage wanders by 3 points within an hour
    Wandering,
    /// Duel: challenger scores 0.095, but 1 in 2.9 % of the rounds; leader scores 0.10
    RarePerfect,
}

/// The leader rule's margin, and whether a cartel of validators reports false scores.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Setting {
    /// The default rule and honest validators
    Default,
    /// The margin at its floor of 1 %
    Floor,
    /// 30 % of the stake gives weight only to the attacker, or to the rivals of an honest party
    Cartel,
    /// Both `floor` and `cartel`
    FloorCartel,
    /// In a duel, one of the equal validators publishes no scores
    Silent,
    /// In a duel, one of the equal validators acts as the cartel does
    Hostile,
}

impl Setting {
    fn rules(self) -> PayoutRules {
        let mut rules = PayoutRules::LEADER;
        if matches!(self, Self::Floor | Self::FloorCartel) {
            rules.margin = rules.margin_floor;
        }
        rules
    }

    /// Returns the number of validators in the cartel.
    const fn cartel(self) -> usize {
        if matches!(self, Self::Cartel | Self::FloorCartel) { 3 } else { 0 }
    }
}

/// The options of `ganglion-sim leader`, which runs each scenario in each setting.
#[derive(Clone, Debug, clap::Parser, serde::Serialize)]
pub struct Options {
    /// Scenarios to run [default: all]
    #[arg(long, value_enum, value_delimiter = ',')]
    pub scenario: Vec<Scenario>,
    /// Run all duels, and no other scenario
    #[arg(long, conflicts_with = "scenario")]
    pub duels: bool,
    /// Settings in which to run each scenario
    #[arg(long, value_enum, value_delimiter = ',', default_value = "default,floor-cartel")]
    pub setting: Vec<Setting>,
    /// Epochs of a run with live miners
    #[arg(long, value_name = "N", default_value_t = 2_000, value_parser = clap::value_parser!(u64).range(100..=10_000))]
    pub epochs: u64,
    /// Runs of each scenario with live miners
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    pub seeds: u64,
    /// Runs of each scenario with one challenging submission
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    pub attempts: u64,
    /// Submissions in a queue
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = clap::value_parser!(u16).range(1..=200))]
    pub queued: u16,
    /// Version of the ledger's rules
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = clap::value_parser!(u8).range(1..=5))]
    pub rules: u8,
    /// Validators in a duel
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u16).range(2..=16))]
    pub validators: u16,
    /// Tasks of each validator in a round of a duel
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u64).range(1..=1_024))]
    pub tasks: u64,
}

impl Options {
    /// Returns the rules for a subnet with live miners.
    fn extensions(&self, setting: Setting) -> Extensions {
        Extensions {
            rules: Rules::from_number(self.rules.into()).unwrap_or(Rules::V2),
            payout: Some(setting.rules()),
            ..Extensions::default()
        }
    }

    /// Returns the rules for a competition whose submissions need only trivial proof of work.
    fn competition(&self, setting: Setting) -> Extensions {
        let mut extensions = self.extensions(setting);
        let mut competition = Competition::DEFAULT;
        competition.work = 1;
        extensions.competition = Some(competition);
        extensions
    }
}

fn run(options: &Options, scenario: Scenario, setting: Setting) -> Result<Figures, String> {
    if let Some(field) = live::Field::of(scenario) {
        live::measure(&field, setting, options)
    } else if let Some(models) = queue::models(scenario, options.queued) {
        queue::measure(&models, setting, options)
    } else if let Some(duel) = duels::Duel::of(scenario) {
        duels::measure(duel, setting, options)
    } else {
        trials::measure(scenario, setting, options)
    }
}

/// Runs all scenarios on `threads` threads, calling `progress` with the finished and total counts.
///
/// # Errors
/// The ledger refused a cut, or a run did not end.
pub fn measure(
    options: &Options,
    threads: NonZero<usize>,
    progress: impl Fn(usize, usize) + Sync,
) -> Result<Report, String> {
    let is_chosen =
        |scenario: &&Scenario| options.scenario.is_empty() || options.scenario.contains(scenario);
    let scenarios = Scenario::value_variants()
        .iter()
        .filter(is_chosen)
        .filter(|scenario| !options.duels || duels::Duel::of(**scenario).is_some());
    let cases: Vec<(Scenario, Setting)> = scenarios
        .flat_map(|scenario| options.setting.iter().map(|setting| (*scenario, *setting)))
        .filter(|(scenario, setting)| {
            duels::Duel::of(*scenario).is_some()
                || !matches!(setting, Setting::Silent | Setting::Hostile)
        })
        .collect();
    if cases.is_empty() && !options.setting.is_empty() {
        return Err("the settings `silent` and `hostile` apply only to duels".into());
    }
    let started = AtomicUsize::new(0);
    let finished = AtomicUsize::new(0);
    let work = || {
        let mut outcomes = Vec::new();
        loop {
            let at = started.fetch_add(1, Ordering::Relaxed);
            let Some(&(scenario, setting)) = cases.get(at) else { return Ok(outcomes) };
            let figures = run(options, scenario, setting)
                .map_err(|error| format!("{scenario:?}, {setting:?}: {error}"))?;
            outcomes.push((at, Outcome { scenario, setting, figures }));
            progress(finished.fetch_add(1, Ordering::Relaxed) + 1, cases.len());
        }
    };
    let mut outcomes = Vec::new();
    std::thread::scope(|scope| {
        let handles: Vec<_> = (0..threads.get()).map(|_| scope.spawn(work)).collect();
        handles.into_iter().try_for_each(|handle| {
            let done: Result<_, String> = handle.join().map_err(|_| "a run panicked")?;
            outcomes.extend(done?);
            Ok::<_, String>(())
        })
    })?;
    outcomes.sort_by_key(|(at, _)| *at);
    Ok(Report::new(options, outcomes.into_iter().map(|(_, outcome)| outcome).collect()))
}
