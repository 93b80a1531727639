//! The command line: runs a range of seeds, traces one, or measures a large subnet or an incentive.
#![allow(clippy::print_stdout, reason = "a command-line tool prints its results")]

use std::fmt::Display;
use std::num::NonZero;
use std::ops::Range;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Parser;
use ganglion_sim::plan::{EPOCHS, Format, Mode, Plan, RulesChoice, with_tracks};
use ganglion_sim::{leader, marking, remember, run, scoring, seats, size, strangers};

#[cfg(feature = "planted-bugs")]
mod bug_search;
mod campaign;

/// Simulations make many small allocations, for which mimalloc is faster.
#[cfg(target_os = "linux")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The default seeds of a search for an injected bug.
const SEARCH_SEEDS: Range<u64> = 0..2000;

/// Simulate subnets with faults, from seeds. Exits with 1 if an invariant is violated
#[derive(Clone, Debug, Parser)]
#[command(name = "ganglion-sim", version, max_term_width = 100)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
    /// Run every seed from A up to but excluding B, twice each
    #[arg(long, value_name = "A..B", value_parser = range, required_unless_present_any = ["seed", "planted"])]
    seeds: Option<Range<u64>>,
    /// Run one seed
    #[arg(long, value_name = "N", conflicts_with = "seeds")]
    seed: Option<u64>,
    /// Print every event of the run selected by --seed
    #[arg(long, requires = "seed", conflicts_with_all = ["seeds", "json"])]
    trace: bool,
    /// Threads [default: the number of processors]
    #[arg(long, value_name = "N")]
    jobs: Option<NonZero<usize>>,
    /// Minimum number of epochs per run
    #[arg(long, value_name = "N", default_value_t = EPOCHS, value_parser = clap::value_parser!(u64).range(EPOCHS..))]
    epochs: u64,
    /// The fault model and the expected outcome
    #[arg(long, value_enum, default_value_t = Mode::Bounded)]
    mode: Mode,
    /// Round format of every run [default: 2 for a fifth of the seeds, else 1]
    #[arg(long, value_enum, conflicts_with = "planted")]
    format: Option<Format>,
    /// Version of the ledger's rules. Injected bugs always use `pinned`
    #[arg(long, value_enum, default_value_t, conflicts_with = "planted")]
    rules: RulesChoice,
    /// Run only seeds with records, a burn, the leader rule or a competition
    #[arg(long, requires = "seeds", conflicts_with_all = ["planted", "mode"])]
    optional_rules: bool,
    /// Run only seeds with heartbeats, the limit on a new validator's stake, and restaking
    #[arg(long, requires = "seeds", conflicts_with_all = ["planted", "mode"])]
    seat_rules: bool,
    /// Skip the seeds that have no cross-marking, and fail if no mark is compared
    #[arg(long, requires = "seeds", conflicts_with_all = ["planted", "mode"])]
    marking: bool,
    /// Run subnets with tracks, by adding 1000000000 to each seed
    #[arg(long, conflicts_with_all = ["mode", "rules"])]
    tracks: bool,
    /// Run without archive nodes, and stop nodes until their peers have pruned what they missed.
    /// Fail if none uses snapshot sync
    #[arg(long, conflicts_with = "planted")]
    long_absences: bool,
    /// Run only every N-th seed a second time to compare the traces
    #[arg(long, value_name = "N", default_value = "1", conflicts_with = "planted")]
    repeat_every: NonZero<u64>,
    /// Continue after a violation
    #[arg(long)]
    keep_going: bool,
    /// Print one JSON value instead of text
    #[arg(long)]
    json: bool,
    /// Inject a known bug and run until a checker detects it: `list` names the bugs, `all` or `A,B` tries
    /// each in turn (docs/TESTING.md). Requires the planted-bugs feature
    #[arg(long, value_name = "NAME")]
    planted: Option<String>,
    /// Start with the seed that detected the bug before
    #[arg(long, requires = "planted")]
    known: bool,
    /// Write the seeds that detected the bugs to FILE, which should be sim/src/injected/known.rs
    #[arg(long, value_name = "FILE", requires = "planted")]
    save: Option<PathBuf>,
}

#[derive(Clone, Debug, clap::Subcommand)]
enum Command {
    /// Measure the traffic, signature checks and certificate latency of a subnet without faults
    Size {
        #[command(flatten)]
        options: size::Options,
        /// Print one JSON value instead of text
        #[arg(long)]
        json: bool,
    },
    /// Measure what cheating validators earn under cross-marking. Exits with 1 if a target is missed
    Marking {
        #[command(flatten)]
        options: marking::Options,
        /// Threads [default: the number of processors]
        #[arg(long, value_name = "N")]
        jobs: Option<NonZero<usize>>,
        /// Print one JSON value instead of text
        #[arg(long)]
        json: bool,
    },
    /// Measure payouts under the leader rule, and how long submissions wait. Exits with 1 if a
    /// target is missed
    Leader {
        #[command(flatten)]
        options: leader::Options,
        /// Threads [default: the number of processors]
        #[arg(long, value_name = "N")]
        jobs: Option<NonZero<usize>>,
        /// Print one JSON value instead of text
        #[arg(long)]
        json: bool,
    },
    /// Measure who wins a competition's heats, and how soon. Exits with 1 if a target is missed
    Heats {
        #[command(flatten)]
        options: leader::heats::Options,
        /// Print one JSON value instead of text
        #[arg(long)]
        json: bool,
    },
    /// Let entries with seeded tricks play in heats. Exits with 1 if an invariant of competitions
    /// is violated
    Tricks {
        /// Run every seed from A up to but excluding B
        #[arg(long, value_name = "A..B", value_parser = range, default_value = "0..100")]
        seeds: Range<u64>,
    },
    /// Let an outsider with 1 % of the stake attack the ledger of a public subnet. Exits with 1 if
    /// an attack succeeds
    Strangers {
        #[command(flatten)]
        options: strangers::Options,
        /// Print one JSON value instead of text
        #[arg(long)]
        json: bool,
    },
    /// Test scoring with miners that are absent or crash the scorer, and scorers that fail by
    /// themselves. Exits with 1 if an invariant of scoring is violated
    Scoring {
        /// Run every seed from A up to but excluding B
        #[arg(long, value_name = "A..B", value_parser = range, default_value = "0..100")]
        seeds: Range<u64>,
        /// Print each seed's plan and epochs
        #[arg(long)]
        trace: bool,
    },
    /// Give validators slow disks and pauses, while one miner copies another's answers. Exits with
    /// 1 if a miner pays for their lag, or epochs stop
    Lag {
        /// Run every seed from A up to but excluding B
        #[arg(long, value_name = "A..B", value_parser = range, default_value = "0..100")]
        seeds: Range<u64>,
    },
    /// Start further nodes with a validator's hotkey and peer id. Exits with 1 if two of them sign
    /// together, or none signs
    Twins {
        /// Run every seed from A up to but excluding B
        #[arg(long, value_name = "A..B", value_parser = range, default_value = "0..100")]
        seeds: Range<u64>,
    },
    /// Let four of seven validators disappear and return, and a cartel try to evict one. Exits with
    /// 1 if the subnet halts or a validator is wrongly removed from the committee
    Seats {
        #[command(flatten)]
        options: seats::Options,
        /// Print one JSON value instead of text
        #[arg(long)]
        json: bool,
    },
}

impl Arguments {
    fn seeds(&self) -> Range<u64> {
        let single = self.seed.map(|seed| seed..seed.saturating_add(1));
        let seeds = single.or_else(|| self.seeds.clone()).unwrap_or(SEARCH_SEEDS);
        if self.tracks { with_tracks(seeds) } else { seeds }
    }

    fn plan(&self, seed: u64) -> Plan {
        let rules = if self.planted.is_some() { RulesChoice::Pinned } else { self.rules };
        let plan = Plan::draw_with_rules(seed, self.mode, self.epochs, self.format, rules);
        if self.long_absences { plan.with_long_absences() } else { plan }
    }

    fn jobs(&self) -> usize {
        threads(self.jobs).get()
    }
}

fn range(text: &str) -> Result<Range<u64>, String> {
    let number = |text: &str| text.parse().map_err(|_| format!("`{text}` is not a number"));
    let (first, end) = text.split_once("..").ok_or("not of the form A..B")?;
    let range = number(first)?..number(end)?;
    if range.is_empty() { Err("A must be below B".into()) } else { Ok(range) }
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    if let Some(Command::Size { options, json }) = &arguments.command {
        conclude(size::measure(options), *json, |_| true)
    } else if let Some(Command::Marking { options, jobs, json }) = &arguments.command {
        let report = marking::measure(options, threads(*jobs), progress);
        conclude(report, *json, |report| report.missed.is_empty())
    } else if let Some(Command::Leader { options, jobs, json }) = &arguments.command {
        let report = leader::measure(options, threads(*jobs), progress);
        conclude(report, *json, |report| report.missed.is_empty())
    } else if let Some(Command::Heats { options, json }) = &arguments.command {
        conclude(leader::heats::measure(options, progress), *json, |report| {
            report.missed.is_empty()
        })
    } else if let Some(Command::Tricks { seeds }) = &arguments.command {
        search(seeds.clone(), leader::strategies::check_rules_6)
    } else if let Some(Command::Seats { options, json }) = &arguments.command {
        conclude(seats::measure(options), *json, |_| true)
    } else if let Some(Command::Strangers { options, json }) = &arguments.command {
        let report: Result<_, String> = Ok(strangers::measure(options, progress));
        conclude(report, *json, |report| report.rows.iter().all(|row| row.passed))
    } else if let Some(Command::Scoring { seeds, trace }) = &arguments.command {
        search(seeds.clone(), |seed| {
            if *trace {
                println!("{}", scoring::trace(seed));
            }
            scoring::check(seed)
        })
    } else if let Some(Command::Lag { seeds }) = &arguments.command {
        search(seeds.clone(), ganglion_sim::lag::check)
    } else if let Some(Command::Twins { seeds }) = &arguments.command {
        search(seeds.clone(), ganglion_sim::twins::check)
    } else if let Some(name) = &arguments.planted {
        planted(&arguments, name)
    } else if arguments.trace {
        trace(&arguments)
    } else {
        campaign::simulate(&arguments)
    }
}

fn search(seeds: Range<u64>, check: impl Fn(u64) -> Result<(), String>) -> ExitCode {
    let mut violations = 0;
    for seed in seeds.clone() {
        if let Err(violation) = check(seed) {
            println!("VIOLATION seed {seed}: {violation}");
            violations += 1;
        }
    }
    println!("{} seeds, {violations} with violations", seeds.end - seeds.start);
    if violations == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn threads(jobs: Option<NonZero<usize>>) -> NonZero<usize> {
    jobs.or_else(|| std::thread::available_parallelism().ok()).unwrap_or(NonZero::<usize>::MIN)
}

fn progress(finished: usize, all: usize) {
    eprintln!("{finished} of {all} runs finished");
}

/// Prints the report of a measurement.
fn conclude<R: Display + serde::Serialize>(
    report: Result<R, impl Display>,
    json: bool,
    meets_targets: impl Fn(&R) -> bool,
) -> ExitCode {
    let report = match report {
        Ok(report) => report,
        Err(error) => {
            eprintln!("the measurement failed: {error}");
            return ExitCode::FAILURE;
        }
    };
    if json {
        println!("{}", serde_json::json!(report));
    } else {
        print!("{report}");
    }
    if meets_targets(&report) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

#[cfg(feature = "planted-bugs")]
fn planted(arguments: &Arguments, name: &str) -> ExitCode {
    bug_search::planted(arguments, name)
}

#[cfg(not(feature = "planted-bugs"))]
fn planted(_: &Arguments, name: &str) -> ExitCode {
    eprintln!(
        "built without injected bugs; run: cargo run --release -p ganglion-sim --features planted-bugs -- --planted {name}"
    );
    ExitCode::from(2)
}

fn trace(arguments: &Arguments) -> ExitCode {
    remember();
    let plan = arguments.plan(arguments.seeds().start);
    println!("{plan}");
    let outcome = run(plan, true);
    for line in &outcome.lines {
        println!("{line}");
    }
    for violation in &outcome.violations {
        println!("VIOLATION {violation}");
    }
    let hash: String = outcome.hash.iter().map(|byte| format!("{byte:02x}")).collect();
    println!("{} epochs, trace {hash}", outcome.epochs);
    if outcome.violations.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;

    #[test]
    fn rejects_invalid_arguments() {
        Arguments::command().debug_assert();
        let parse = |line: &str| Arguments::try_parse_from(line.split_whitespace());
        for wrong in [
            "sim",
            "sim --seeds 5..5",
            "sim --seeds 5",
            "sim --seeds a..b",
            "sim --seeds 0..9 --seed 3",
            "sim --seeds 0..9 --trace",
            "sim --seeds 0..9 --epochs 19",
            "sim --seeds 0..9 --jobs 0",
            "sim --seeds 0..9 --known",
            "sim --seeds 0..9 --repeat-every 0",
            "sim --seeds 0..9 --save known.rs",
            "sim --seeds 0..9 --format 3",
            "sim size --validators 0",
            "sim leader --epochs 99",
            "sim leader --queued 201",
            "sim size --copies 0.5",
            "sim --seeds 0..9 size",
        ] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
        assert_eq!(parse("sim --seeds 3..9").unwrap().seeds(), 3..9);
        assert_eq!(parse("sim --seed 3 --trace --mode amnesia").unwrap().seeds(), 3..4);
        assert!(parse("sim --seed 3 --format 2").unwrap().plan(3).bundles.is_some());
        assert_eq!(parse("sim --seed 3 --rules 2").unwrap().plan(3).rules.number(), 2);
        assert_eq!(parse("sim --seed 3 --planted all").unwrap().plan(3).rules.number(), 1);
        assert_eq!(parse("sim --seed 3 --tracks").unwrap().seeds().start, 1_000_000_003);
        assert!(parse("sim size --miners 24 --json").unwrap().command.is_some());
        assert_eq!(parse("sim --planted all").unwrap().seeds(), SEARCH_SEEDS);
    }
}
