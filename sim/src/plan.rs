//! Derives a plan from a seed: the participants, their Byzantine behaviours, and the faults.

use std::collections::BTreeSet;
use std::fmt;

use ganglion_types::extensions::Rules;

use crate::random::Random;

mod bundles;
pub(crate) mod contest;
pub(crate) mod extras;
pub(crate) mod marking;
mod rules;
pub(crate) mod seats;
#[cfg(test)]
mod tests;
pub(crate) mod tracks;

pub use bundles::{Bundles, Format, Serving};
pub use rules::RulesChoice;
pub use tracks::{TRACK_SEEDS, with_tracks};

/// Epoch length of every simulated subnet, in milliseconds of virtual time.
pub const EPOCH_MS: u64 = 10_000;
/// The minimum number of epochs in a run.
pub const EPOCHS: u64 = 20;

/// A Byzantine behaviour. The node runs unmodified production code, and the simulator alters, adds
/// or drops its outgoing messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trick {
    /// Sends conflicting votes to the two halves of the nodes. All equivocators vote for the same
    /// two cuts.
    Votes,
    /// Sends a different valid proposal for one round to each half of the nodes.
    Proposals,
    /// Signs two weight vectors or commits with one sequence number, and reveals weights that it
    /// did not commit to.
    Items,
    /// Signs several inclusion lists for one epoch: one for each half of the nodes, or two for each
    /// third.
    Lists,
    /// Drops half of its messages, requests and responses.
    Withhold,
    /// Gossips to only a fixed subset of the nodes.
    Selective,
    /// Replays its own and others' messages from earlier epochs.
    Stale,
    /// Sends votes for future epochs and rounds.
    Future,
    /// Sends messages that name an honest signer but have an invalid signature.
    Forged,
    /// Sends votes that were validly signed for another subnet.
    OtherSubnet,
    /// Sends oversized, truncated or bit-flipped messages.
    Junk,
    /// Proposes cuts whose roots do not follow from their items.
    WrongResult,
    /// Proposes cuts that omit mandatory items.
    Censor,
    /// Runs two processes on one key.
    Twin,
    /// Loses its record of signed messages at every restart.
    Amnesia,
    /// Claims to have epochs that do not exist, and serves corrupt ones.
    Liar,
    /// Sends no agreement messages.
    Mute,
    /// Publishes forged evidence against an honest validator.
    FalseEvidence,
    /// Never reveals the weights that it committed to.
    Unopened,
    /// Proposes for future rounds as soon as a cut is known or predictable, reaching different
    /// nodes at different times.
    Ahead,
    /// Sends proposals that cite a polka from the same round, a later round, or a round without
    /// one.
    FalsePolka,
    /// Sends some nodes certificates of past rounds, including ones built from nil votes or too few
    /// votes.
    OldPolka,
    /// Becomes a miner in the epoch in which it starts to equivocate, to try to escape slashing.
    Flight,
    /// Signs an empty inclusion list as soon as an epoch begins.
    Early,
    /// Signs only one vote per slot, but ignores its locks from earlier rounds.
    Unlock,
}

impl Trick {
    /// The tricks from which each Byzantine validator draws below the fault bound.
    pub const ALL: [Self; 24] = [
        Self::Votes,
        Self::Proposals,
        Self::Items,
        Self::Lists,
        Self::Withhold,
        Self::Selective,
        Self::Stale,
        Self::Future,
        Self::Forged,
        Self::OtherSubnet,
        Self::Junk,
        Self::WrongResult,
        Self::Censor,
        Self::Twin,
        Self::Amnesia,
        Self::Liar,
        Self::Mute,
        Self::FalseEvidence,
        Self::Unopened,
        Self::Ahead,
        Self::FalsePolka,
        Self::OldPolka,
        Self::Flight,
        Self::Unlock,
    ];

    /// The tricks that eventually get a validator slashed.
    const SLASHED: [Self; 6] =
        [Self::Votes, Self::Proposals, Self::Future, Self::Twin, Self::Amnesia, Self::Flight];

    /// The tricks that act on weights or on a cut's items, and so need at least one miner.
    const ON_ITEMS: [Self; 3] = [Self::Items, Self::Censor, Self::Unopened];

    /// Returns the trick's name in plans and reports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Votes => "two-votes",
            Self::Proposals => "two-proposals",
            Self::Items => "two-items",
            Self::Lists => "many-lists",
            Self::Withhold => "withhold",
            Self::Selective => "selective",
            Self::Stale => "stale",
            Self::Future => "future",
            Self::Forged => "forged",
            Self::OtherSubnet => "other-subnet",
            Self::Junk => "junk",
            Self::WrongResult => "wrong-result",
            Self::Censor => "censor",
            Self::Twin => "twin",
            Self::Amnesia => "amnesia",
            Self::Liar => "liar",
            Self::Mute => "mute",
            Self::FalseEvidence => "false-evidence",
            Self::Unopened => "unopened",
            Self::Ahead => "ahead",
            Self::FalsePolka => "false-polka",
            Self::OldPolka => "old-polka",
            Self::Flight => "flight",
            Self::Early => "early-list",
            Self::Unlock => "unlock",
        }
    }
}

/// A network, disk, clock or process fault, or a change of stake or membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// Messages are lost.
    Loss,
    /// Messages arrive more than once.
    Replay,
    /// Messages are delayed.
    Delay,
    /// Some messages are delayed by up to half an epoch, and so arrive out of order.
    Reorder,
    /// The network is partitioned in both directions.
    Partition,
    /// The network is partitioned in one direction.
    OneWay,
    /// A process is killed. Its unsynced writes survive.
    Kill,
    /// A machine loses power. Its unsynced writes are partly or entirely lost.
    PowerLoss,
    /// A machine loses power during a write, sync or rename.
    TornWrite,
    /// A write or a sync fails.
    DiskError,
    /// A process crashes and loses its tables, which it must rebuild from the certificate log.
    LostTables,
    /// All machines crash at once.
    AllDown,
    /// A process is paused and later resumed.
    Pause,
    /// Clocks drift and have offsets.
    Skew,
    /// A wall clock jumps.
    Jump,
    /// Users move stake, revise parameters, and add or remove validators.
    Operations,
    /// A new node joins and syncs from genesis.
    LateJoiner,
    /// A new node joins from a snapshot.
    Snapshot,
}

impl Fault {
    /// All kinds of faults.
    pub const ALL: [Self; 18] = [
        Self::Loss,
        Self::Replay,
        Self::Delay,
        Self::Reorder,
        Self::Partition,
        Self::OneWay,
        Self::Kill,
        Self::PowerLoss,
        Self::TornWrite,
        Self::DiskError,
        Self::LostTables,
        Self::AllDown,
        Self::Pause,
        Self::Skew,
        Self::Jump,
        Self::Operations,
        Self::LateJoiner,
        Self::Snapshot,
    ];

    /// Returns the fault's name in plans and reports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Loss => "loss",
            Self::Replay => "replay",
            Self::Delay => "delay",
            Self::Reorder => "reorder",
            Self::Partition => "partition",
            Self::OneWay => "one-way",
            Self::Kill => "kill",
            Self::PowerLoss => "power-loss",
            Self::TornWrite => "torn-write",
            Self::DiskError => "disk-error",
            Self::LostTables => "lost-tables",
            Self::AllDown => "all-down",
            Self::Pause => "pause",
            Self::Skew => "clock-skew",
            Self::Jump => "clock-jump",
            Self::Operations => "operations",
            Self::LateJoiner => "late-joiner",
            Self::Snapshot => "snapshot",
        }
    }
}

/// The fault model of a run, and its expected outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Mode {
    /// Byzantine stake below 1/3: every invariant must hold.
    Bounded,
    /// Equivocators with more than 1/3 of stake: forks must be detected and attributed.
    Equivocators,
    /// More than 1/3 of stake ignores its locks: forks must be detected but cannot be attributed.
    Amnesia,
}

/// The point at which a validator starts to misbehave. Equivocators are soon slashed, so late
/// starts are needed to cover the later phases of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Begin {
    /// Once the validator has stored this epoch.
    After(u64),
    /// Once the faults have stopped.
    Calm,
}

/// The stake and behaviour of one validator.
#[derive(Clone, Debug)]
pub struct Validator {
    /// The genesis stake, in units.
    pub stake: u64,
    /// The validator's Byzantine behaviours. Empty if it is honest.
    pub tricks: Vec<Trick>,
    /// The point at which the tricks start.
    pub begins: Begin,
}

impl Validator {
    /// Returns whether the validator has no tricks.
    #[must_use]
    pub const fn is_honest(&self) -> bool {
        self.tricks.is_empty()
    }
}

/// The network conditions during the fault phase.
#[derive(Clone, Copy, Debug, Default)]
pub struct Weather {
    /// Messages lost per thousand.
    pub loss: u64,
    /// Messages duplicated per thousand.
    pub replay: u64,
    /// The minimum and maximum delay, in milliseconds.
    pub delay: (u64, u64),
    /// Messages per thousand that are delayed by up to half an epoch.
    pub late: u64,
}

impl Weather {
    /// The conditions of a network without faults.
    pub const FAIR: Self = Self { loss: 0, replay: 0, delay: (5, 65), late: 0 };
}

/// Retention settings, far smaller than a real node's so that pruning occurs within a run.
#[derive(Clone, Copy, Debug)]
pub struct Keeping {
    /// Epochs between snapshots.
    pub snapshot_every: u64,
    /// The minimum number of epochs whose items a node keeps. Archive nodes keep all.
    pub retained: u64,
    /// Epochs in a file of the certificate log.
    pub segment: u64,
}

/// The configuration of a run, drawn from its seed.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The seed from which the plan was drawn.
    pub seed: u64,
    /// The fault model and the expected outcome.
    pub mode: Mode,
    /// The validators, indexed by uid.
    pub validators: Vec<Validator>,
    /// The number of miners, whose uids follow the validators'.
    pub miners: usize,
    /// Whether miners run nodes and answer tasks. Otherwise validators derive weights from preset
    /// scores.
    pub working: bool,
    /// Whether weights use commit-reveal.
    pub hidden: bool,
    /// The kinds of faults to inject.
    pub faults: BTreeSet<Fault>,
    /// The network conditions during the fault phase.
    pub weather: Weather,
    /// The chance of a process fault or partition in each quarter of an epoch, in thousandths.
    pub unrest: u64,
    /// The nodes' retention settings.
    pub keeping: Keeping,
    /// Whether honest nodes forward gossip that its author sent to only some nodes.
    pub relays: bool,
    /// The minimum number of epochs to certify.
    pub epochs: u64,
    /// How miners serve bundles in round format 2; `None` in format 1.
    pub bundles: Option<Bundles>,
    /// Whether nodes stay offline until their peers have pruned; see [`Plan::with_long_absences`].
    pub long_absences: bool,
    /// The version of the rules at genesis.
    pub rules: Rules,
    /// The version to which the validators revise them during the run.
    pub upgrade: Option<Rules>,
}

impl Plan {
    /// Draws the plan of a seed.
    #[must_use]
    pub fn draw(seed: u64, mode: Mode, epochs: u64) -> Self {
        Self::draw_with_format(seed, mode, epochs, None)
    }

    /// Draws the base plan of a seed, in round format 1.
    fn draw_format_1(seed: u64, mode: Mode, epochs: u64) -> Self {
        let mut random = Random::new(seed);
        // Prefer small committees: the cost of a run is quadratic in their size, and most bugs need
        // few.
        let count = match random.below(40) {
            // Tracks need the time for more miners.
            _ if TRACK_SEEDS.contains(&seed) => 4,
            0..34 => random.between(4, 6),
            34..39 => random.between(7, 9),
            _ => random.between(10, 13),
        };
        let even = random.permille(300);
        let mut validators: Vec<Validator> = (0..count)
            .map(|_| {
                let stake = if even { 100 } else { random.between(20, 200) };
                Validator { stake, tricks: Vec::new(), begins: Begin::After(0) }
            })
            .collect();
        match mode {
            Mode::Bounded => {
                below_a_third(&mut validators, &mut random);
                // All Byzantine validators list early together, since one alone cannot end a
                // window.
                let early = random.permille(60);
                let byzantine =
                    validators.iter_mut().filter(|validator| early && !validator.is_honest());
                byzantine.for_each(|validator| validator.tricks.push(Trick::Early));
            }
            Mode::Equivocators => {
                above_a_third(&mut validators, &[Trick::Votes, Trick::Proposals], &mut random);
            }
            Mode::Amnesia => above_a_third(&mut validators, &[Trick::Unlock], &mut random),
        }
        let faults = if mode == Mode::Bounded { draw_faults(&mut random) } else { BTreeSet::new() };
        let weather = draw_weather(&faults, &mut random);
        let mut plan = Self {
            seed,
            mode,
            validators,
            miners: if random.permille(800) { random.index(2) + 1 } else { 0 },
            working: random.permille(150),
            hidden: random.permille(500),
            faults,
            weather,
            unrest: random.between(100, 500),
            keeping: Keeping {
                snapshot_every: random.between(2, 6),
                retained: random.between(3, 16),
                segment: random.between(1, 4),
            },
            relays: random.permille(500) && mode == Mode::Bounded,
            epochs: epochs.max(EPOCHS),
            bundles: None,
            long_absences: false,
            rules: Rules::LATEST,
            upgrade: None,
        };
        let tricks = plan.tricks();
        if Trick::ON_ITEMS.iter().any(|trick| tricks.contains(trick)) {
            plan.miners = plan.miners.max(1);
        }
        plan.hidden |= tricks.contains(&Trick::Unopened);
        plan
    }

    /// Counts the distinct faults and tricks in the plan.
    #[must_use]
    pub fn troubles(&self) -> usize {
        self.faults.len() + self.tricks().len()
    }

    /// Returns the tricks of all validators.
    #[must_use]
    pub fn tricks(&self) -> BTreeSet<Trick> {
        self.validators.iter().flat_map(|validator| validator.tricks.iter().copied()).collect()
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let stakes: Vec<String> = self
            .validators
            .iter()
            .map(|validator| {
                let tricks: Vec<&str> = validator.tricks.iter().map(|trick| trick.name()).collect();
                match validator.begins {
                    _ if tricks.is_empty() => validator.stake.to_string(),
                    Begin::After(epoch) => {
                        format!("{}({} after {epoch})", validator.stake, tricks.join("+"))
                    }
                    Begin::Calm => format!("{}({} in the calm)", validator.stake, tricks.join("+")),
                }
            })
            .collect();
        let faults: Vec<&str> = self.faults.iter().map(|fault| fault.name()).collect();
        let Weather { loss, replay, delay, late } = self.weather;
        write!(
            f,
            "seed {}: validators {}; {} miners that {}; {} weights; faults {}; loss {loss}‰, replay {replay}‰, delay {}-{} ms, late {late}‰, unrest {}‰",
            self.seed,
            stakes.join(" "),
            self.miners,
            if self.working { "work" } else { "are known" },
            if self.hidden { "hidden" } else { "plain" },
            faults.join(" "),
            delay.0,
            delay.1,
            self.unrest,
        )?;
        write!(f, "; rules {}", self.rules.number())?;
        self.upgrade.map_or(Ok(()), |rules| write!(f, ", then {}", rules.number()))?;
        self.bundles.as_ref().map_or(Ok(()), |bundles| write!(f, "; {bundles}"))?;
        self.contest().map_or(Ok(()), |contest| write!(f, "; {contest}; {:?}", self.extras()))?;
        self.marking().map_or(Ok(()), |marking| write!(f, "; {marking:?}"))?;
        self.tracks().map_or(Ok(()), |tracks| write!(f, "; {tracks:?}"))?;
        self.seat_rules().map_or(Ok(()), |rules| write!(f, "; {rules:?}"))
    }
}

fn total(validators: &[Validator]) -> u64 {
    validators.iter().map(|validator| validator.stake).sum()
}

/// Makes some validators Byzantine, usually with just under 1/3 of the stake.
fn below_a_third(validators: &mut [Validator], random: &mut Random) {
    if random.permille(250) {
        return;
    }
    let all = total(validators);
    let mut dishonest = 0;
    let most = if random.permille(700) { validators.len() } else { 1 };
    for _ in 0..most {
        let at = random.index(validators.len());
        let Some(validator) = validators.get_mut(at) else { continue };
        if !validator.is_honest() || (dishonest + validator.stake) * 3 >= all {
            continue;
        }
        dishonest += validator.stake;
        validator.tricks = draw_tricks(random);
        validator.begins = match random.below(10) {
            // Tricks that are never slashed can run from the start.
            _ if !validator.tricks.iter().any(|trick| Trick::SLASHED.contains(trick)) => {
                Begin::After(0)
            }
            0..3 => Begin::After(0),
            // Amnesia needs restarts, which stop with the faults.
            7.. if !validator.tricks.contains(&Trick::Amnesia) => Begin::Calm,
            _ => Begin::After(random.between(1, 14)),
        };
    }
    if random.permille(500) {
        align_equivocators(validators);
    }
    if let Some(validator) = validators.iter_mut().find(|validator| !validator.is_honest())
        && random.permille(800)
    {
        let most = (all - dishonest - 1) / 2 * random.between(930, 1_000) / 1_000;
        validator.stake += most.saturating_sub(dishonest);
    }
}

fn draw_tricks(random: &mut Random) -> Vec<Trick> {
    let mut tricks = Vec::new();
    for _ in 0..random.between(1, 3) {
        if let Some(trick) = random.pick(&Trick::ALL)
            && !tricks.contains(trick)
        {
            tricks.push(*trick);
        }
    }
    // `Unlock` must never equivocate, so it excludes the other tricks.
    if tricks.contains(&Trick::Unlock) {
        return vec![Trick::Unlock];
    }
    // `Flight` needs an offence to escape from.
    if tricks.contains(&Trick::Flight) && !tricks.contains(&Trick::Votes) {
        tricks.push(Trick::Votes);
    }
    tricks
}

/// If any validator proposes two cuts, makes all Byzantine validators vote for both.
fn align_equivocators(validators: &mut [Validator]) {
    let proposes = |validator: &&Validator| validator.tricks.contains(&Trick::Proposals);
    let Some(begins) = validators.iter().find(proposes).map(|validator| validator.begins) else {
        return;
    };
    for validator in validators.iter_mut().filter(|validator| !validator.is_honest()) {
        validator.begins = begins;
        validator
            .tricks
            .retain(|trick| !matches!(trick, Trick::Mute | Trick::Unlock | Trick::Votes));
        validator.tricks.push(Trick::Votes);
    }
}

/// Gives `tricks` to validators with more than 1/3 of the stake and, if the stakes allow, at most
/// 3/5.
fn above_a_third(validators: &mut [Validator], tricks: &[Trick], random: &mut Random) {
    let all = total(validators);
    let goal = all * random.between(360, 480) / 1_000;
    let mut dishonest = 0;
    for validator in validators.iter_mut() {
        let enough = dishonest * 3 > all;
        if dishonest > goal || (enough && (dishonest + validator.stake) * 5 > all * 3) {
            continue;
        }
        dishonest += validator.stake;
        validator.tricks = tricks.to_vec();
    }
}

fn draw_faults(random: &mut Random) -> BTreeSet<Fault> {
    let mut faults = BTreeSet::new();
    let count = if random.permille(100) { random.between(0, 2) } else { random.between(3, 8) };
    for _ in 0..count {
        if let Some(fault) = random.pick(&Fault::ALL) {
            faults.insert(*fault);
        }
    }
    faults
}

fn draw_weather(faults: &BTreeSet<Fault>, random: &mut Random) -> Weather {
    let mut draw = |fault, low, high| {
        let drawn = random.between(low, high);
        if faults.contains(&fault) { drawn } else { 0 }
    };
    let loss = draw(Fault::Loss, 1, 300);
    let replay = draw(Fault::Replay, 1, 500);
    let longest = draw(Fault::Delay, 100, 1_500);
    let late = draw(Fault::Reorder, 10, 200);
    Weather { loss, replay, delay: (5, longest.max(65)), late }
}
