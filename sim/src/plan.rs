//! Derives a plan from a seed: the participants, their Byzantine behaviours, and the faults.

use std::collections::BTreeSet;
use std::fmt;

use crate::random::Random;

mod bundles;
pub(crate) mod contest;
pub(crate) mod extras;
pub(crate) mod marking;
pub(crate) mod seats;

pub use bundles::{Bundles, Format, Serving};

/// Epoch length of every simulated subnet, in milliseconds of virtual time.
pub const EPOCH_MS: u64 = 10_000;
/// Epochs that every world closes at least.
pub const EPOCHS: u64 = 20;

/// A way to break the rules. All are carried out outside of the production code: a dishonest node runs
/// it as it is, and what leaves the node is changed, added to or held back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trick {
    /// Two votes of one slot, one to each half of the others; together with its like, for the same two cuts.
    Votes,
    /// Two valid proposals of one round, one to each half.
    Proposals,
    /// Two rows or commits of weights with one number, and another row than it committed to.
    Items,
    /// Two lists of one epoch, one to each half; or six, two to each third.
    Lists,
    /// Half of what it should send is not sent, half of the requests get no answer.
    Withhold,
    /// Only some of the others hear of it.
    Selective,
    /// Says again what it said epochs ago, its own and others'.
    Stale,
    /// Votes, lists and rows of epochs and rounds to come.
    Future,
    /// Says things in the name of honest nodes, with a signature that does not hold.
    Forged,
    /// Votes and items that it signed for another subnet.
    OtherSubnet,
    /// Junk: messages over the size limit, cut short, or with bits turned over.
    Junk,
    /// Proposes cuts with roots that its inputs do not give.
    WrongResult,
    /// Proposes cuts without items that must be in.
    Censor,
    /// Runs two processes on one key.
    Twin,
    /// Forgets at restart what it signed.
    Amnesia,
    /// Claims epochs that there are not, and answers with wrong ones.
    Liar,
    /// Says nothing at all in agreement.
    Mute,
    /// Shows evidence of offences that nobody committed.
    FalseEvidence,
    /// Never opens what it committed to.
    Unopened,
    /// Proposes for all rounds to come as soon as there is a cut, or before: to one node, to some, to others later.
    Ahead,
    /// Proposals that rest on a polka of their own round, of a later one, or of one that had none.
    FalsePolka,
    /// Certificates of rounds that are long over, of nil and of votes that are none, to one node or to some.
    OldPolka,
    /// Makes itself a miner in the cut of the epoch in which it begins to sign two votes.
    Flight,
    /// Signs a list of nothing as soon as an epoch begins.
    Early,
    /// Signs one vote per slot, and forgets in every round what it locked on in the ones before.
    Unlock,
}

impl Trick {
    /// All that are drawn below the fault bound.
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

    /// Those that cost a liar its seat, sooner or later.
    const SLASHED: [Self; 6] =
        [Self::Votes, Self::Proposals, Self::Future, Self::Twin, Self::Amnesia, Self::Flight];

    /// Those that change what is said of weights, or what a cut holds: in vain where nobody weighs anybody.
    const ON_ITEMS: [Self; 3] = [Self::Items, Self::Censor, Self::Unopened];

    /// A word for it.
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

/// A kind of fault of network, disk, clock or process, or a change that comes from outside.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// Messages are lost.
    Loss,
    /// Messages arrive more than once.
    Replay,
    /// Messages take long.
    Delay,
    /// Messages overtake each other by far.
    Reorder,
    /// Nothing passes between two sides.
    Partition,
    /// Nothing passes from one side to the other.
    OneWay,
    /// A process ends; what it wrote survives.
    Kill,
    /// A machine loses power; what was not synced is lost, or survives in part.
    PowerLoss,
    /// The same in the middle of a write, a sync or a rename.
    TornWrite,
    /// A write or a sync fails.
    DiskError,
    /// A process ends, and its tables are gone: they are made anew from the certificate log.
    LostTables,
    /// All processes end at once.
    AllDown,
    /// A process stands still and goes on.
    Pause,
    /// Clocks run at other speeds and show other times.
    Skew,
    /// A wall clock jumps.
    Jump,
    /// Stake moves, validators come and go.
    Operations,
    /// A node that was not there at genesis follows from it.
    LateJoiner,
    /// A node joins by a snapshot.
    Snapshot,
}

impl Fault {
    /// All of them.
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

    /// A word for it.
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

/// What is asked of a world.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Mode {
    /// Byzantine stake below 1/3: every invariant must hold.
    Bounded,
    /// Equivocators with more than 1/3 of stake: forks must be detected and attributed.
    Equivocators,
    /// More than 1/3 of stake ignores its locks: forks must be detected but cannot be attributed.
    Amnesia,
}

/// When somebody begins to break the rules. Who equivocates is slashed soon after, so that the rest of the world would not
/// see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Begin {
    /// With the first epoch that is closed after this one.
    After(u64),
    /// Once the faults have stopped.
    Calm,
}

/// One validator.
#[derive(Clone, Debug)]
pub struct Validator {
    /// In units.
    pub stake: u64,
    /// How it breaks the rules; empty if it does not.
    pub tricks: Vec<Trick>,
    /// From when on.
    pub begins: Begin,
}

impl Validator {
    /// Whether it keeps to the rules.
    #[must_use]
    pub const fn is_honest(&self) -> bool {
        self.tricks.is_empty()
    }
}

/// How the network treats a message while there are faults.
#[derive(Clone, Copy, Debug, Default)]
pub struct Weather {
    /// Lost, of a thousand.
    pub loss: u64,
    /// Delivered again, of a thousand.
    pub replay: u64,
    /// Shortest and longest way in milliseconds.
    pub delay: (u64, u64),
    /// Of a thousand, those that take up to half an epoch.
    pub late: u64,
}

impl Weather {
    /// Without faults.
    pub const FAIR: Self = Self { loss: 0, replay: 0, delay: (5, 65), late: 0 };
}

/// What nodes keep on their disks, in numbers that matter within a world. In the binary they are far larger.
#[derive(Clone, Copy, Debug)]
pub struct Keeping {
    /// Epochs between snapshots.
    pub snapshot_every: u64,
    /// Epochs whose items are kept at least, but by archives.
    pub retained: u64,
    /// Epochs in a file of the certificate log.
    pub segment: u64,
}

/// Everything drawn before a world begins.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The seed it was drawn from.
    pub seed: u64,
    /// What is asked of it.
    pub mode: Mode,
    /// Validators, uid by position.
    pub validators: Vec<Validator>,
    /// Miners, after them.
    pub miners: usize,
    /// Whether the miners are machines that answer tasks. Else validators weigh them by scores of former days.
    pub working: bool,
    /// Whether rows of weights are committed to first.
    pub hidden: bool,
    /// The kinds of faults that there will be.
    pub faults: BTreeSet<Fault>,
    /// The network meanwhile.
    pub weather: Weather,
    /// Of a thousand quarters of an epoch, how many bring one more fault of a process or a partition.
    pub unrest: u64,
    /// What nodes keep on their disks.
    pub keeping: Keeping,
    /// Whether honest nodes hand on by gossip what they were told and others were not.
    pub relays: bool,
    /// Epochs to be closed.
    pub epochs: u64,
    /// How miners serve bundles in round format 2; `None` in format 1.
    pub bundles: Option<Bundles>,
    /// See [`Plan::with_long_absences`].
    pub long_absences: bool,
}

impl Plan {
    /// The plan of a seed.
    #[must_use]
    pub fn draw(seed: u64, mode: Mode, epochs: u64) -> Self {
        Self::draw_with_format(seed, mode, epochs, None)
    }

    /// The plan of a seed in round format 1.
    fn draw_format_1(seed: u64, mode: Mode, epochs: u64) -> Self {
        let mut random = Random::new(seed);
        // A world costs the square of its validators, and most faults need few.
        let count = match random.below(40) {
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
                // One alone ends no window.
                let early = random.permille(60);
                let liars = validators.iter_mut().filter(|one| early && !one.is_honest());
                liars.for_each(|one| one.tricks.push(Trick::Early));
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
        };
        let tricks = plan.tricks();
        if Trick::ON_ITEMS.iter().any(|trick| tricks.contains(trick)) {
            plan.miners = plan.miners.max(1);
        }
        plan.hidden |= tricks.contains(&Trick::Unopened);
        plan
    }

    /// Kinds of trouble: faults, and ways in which somebody breaks the rules.
    #[must_use]
    pub fn troubles(&self) -> usize {
        self.faults.len() + self.tricks().len()
    }

    /// Every way in which somebody breaks the rules.
    #[must_use]
    pub fn tricks(&self) -> BTreeSet<Trick> {
        self.validators.iter().flat_map(|one| one.tricks.iter().copied()).collect()
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let stakes: Vec<String> = self
            .validators
            .iter()
            .map(|one| {
                let tricks: Vec<&str> = one.tricks.iter().map(|trick| trick.name()).collect();
                match one.begins {
                    _ if tricks.is_empty() => one.stake.to_string(),
                    Begin::After(epoch) => {
                        format!("{}({} after {epoch})", one.stake, tricks.join("+"))
                    }
                    Begin::Calm => format!("{}({} in the calm)", one.stake, tricks.join("+")),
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
        self.bundles.as_ref().map_or(Ok(()), |bundles| write!(f, "; {bundles}"))?;
        self.contest().map_or(Ok(()), |contest| write!(f, "; {contest}; {:?}", self.extras()))?;
        self.marking().map_or(Ok(()), |marking| write!(f, "; {marking:?}"))?;
        self.seat_rules().map_or(Ok(()), |rules| write!(f, "; {rules:?}"))
    }
}

fn total(validators: &[Validator]) -> u64 {
    validators.iter().map(|one| one.stake).sum()
}

/// Makes some dishonest, in most worlds as much stake as stays below 1/3.
fn below_a_third(validators: &mut [Validator], random: &mut Random) {
    if random.permille(250) {
        return;
    }
    let all = total(validators);
    let mut dishonest = 0;
    let most = if random.permille(700) { validators.len() } else { 1 };
    for _ in 0..most {
        let at = random.index(validators.len());
        let Some(one) = validators.get_mut(at) else { continue };
        if !one.is_honest() || (dishonest + one.stake) * 3 >= all {
            continue;
        }
        dishonest += one.stake;
        one.tricks = draw_tricks(random);
        one.begins = match random.below(10) {
            // Nobody takes its seat for it.
            _ if !one.tricks.iter().any(|trick| Trick::SLASHED.contains(trick)) => Begin::After(0),
            0..3 => Begin::After(0),
            // What is forgotten is forgotten at a restart, and there are none in the calm.
            7.. if !one.tricks.contains(&Trick::Amnesia) => Begin::Calm,
            _ => Begin::After(random.between(1, 14)),
        };
    }
    if random.permille(500) {
        conspire(validators);
    }
    if let Some(one) = validators.iter_mut().find(|one| !one.is_honest())
        && random.permille(800)
    {
        let most = (all - dishonest - 1) / 2 * random.between(930, 1_000) / 1_000;
        one.stake += most.saturating_sub(dishonest);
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
    // It says one thing to all.
    if tricks.contains(&Trick::Unlock) {
        return vec![Trick::Unlock];
    }
    // It flees from what it has done.
    if tricks.contains(&Trick::Flight) && !tricks.contains(&Trick::Votes) {
        tricks.push(Trick::Votes);
    }
    tricks
}

/// Where somebody makes two proposals, all of the dishonest vote for both.
fn conspire(validators: &mut [Validator]) {
    let proposes = |one: &&Validator| one.tricks.contains(&Trick::Proposals);
    let Some(begins) = validators.iter().find(proposes).map(|one| one.begins) else { return };
    for one in validators.iter_mut().filter(|one| !one.is_honest()) {
        one.begins = begins;
        one.tricks.retain(|trick| !matches!(trick, Trick::Mute | Trick::Unlock | Trick::Votes));
        one.tricks.push(Trick::Votes);
    }
}

/// Makes stake of more than 1/3 and, where the stakes allow it, at most 3/5 dishonest in this way.
fn above_a_third(validators: &mut [Validator], tricks: &[Trick], random: &mut Random) {
    let all = total(validators);
    let goal = all * random.between(360, 480) / 1_000;
    let mut dishonest = 0;
    for one in validators.iter_mut() {
        let enough = dishonest * 3 > all;
        if dishonest > goal || (enough && (dishonest + one.stake) * 5 > all * 3) {
            continue;
        }
        dishonest += one.stake;
        one.tricks = tricks.to_vec();
    }
}

fn draw_faults(random: &mut Random) -> BTreeSet<Fault> {
    let mut faults = BTreeSet::new();
    let many = if random.permille(100) { random.between(0, 2) } else { random.between(3, 8) };
    for _ in 0..many {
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
    let (loss, replay) = (draw(Fault::Loss, 1, 300), draw(Fault::Replay, 1, 500));
    let longest = draw(Fault::Delay, 100, 1_500);
    let late = draw(Fault::Reorder, 10, 200);
    Weather { loss, replay, delay: (5, longest.max(65)), late }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dishonest_stake_is_below_a_third_and_most_seeds_have_three_kinds_of_trouble() {
        let mut enough = 0;
        for seed in 0..2_000 {
            let plan = Plan::draw(seed, Mode::Bounded, EPOCHS);
            let dishonest: u64 =
                plan.validators.iter().filter(|one| !one.is_honest()).map(|one| one.stake).sum();
            assert!(dishonest * 3 < total(&plan.validators), "{plan}");
            assert!((4..=13).contains(&plan.validators.len()));
            enough += usize::from(plan.troubles() >= 3);
        }
        assert!(enough > 1_800, "{enough}");
    }

    #[test]
    fn above_the_bound_more_than_a_third_is_dishonest_and_some_are_not() {
        for seed in 0..500 {
            let plan = Plan::draw(seed, Mode::Equivocators, EPOCHS);
            let dishonest: u64 =
                plan.validators.iter().filter(|one| !one.is_honest()).map(|one| one.stake).sum();
            assert!(dishonest * 3 > total(&plan.validators), "{plan}");
            assert!(plan.validators.iter().any(Validator::is_honest));
        }
    }

    #[test]
    fn every_fault_and_every_trick_is_drawn() {
        let plans: Vec<Plan> =
            (0..1_000).map(|seed| Plan::draw(seed, Mode::Bounded, EPOCHS)).collect();
        for fault in Fault::ALL {
            assert!(plans.iter().any(|plan| plan.faults.contains(&fault)), "{}", fault.name());
        }
        for trick in Trick::ALL.into_iter().chain([Trick::Early]) {
            assert!(plans.iter().any(|plan| plan.tricks().contains(&trick)), "{}", trick.name());
        }
    }
}
