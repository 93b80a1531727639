//! Runs many seeds in parallel, with progress output and a summary.

use std::fmt;
use std::ops::Range;
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use clap::ValueEnum as _;
use ganglion_sim::plan::{Mode, RulesChoice, TRACK_SEEDS};
use ganglion_sim::report::{Contests, Summary};
use ganglion_sim::returning::JUMPS;
use ganglion_sim::{remember, run_once, run_twice};
use serde::Serialize;

use crate::Arguments;

/// The minimum interval between two progress lines.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// From this many seeds on, a run fails unless it has exercised every rule.
const CAMPAIGN_SEEDS: u64 = 1_000;
/// Likewise for the seeds with tracks.
const TRACK_CAMPAIGN_SEEDS: u64 = 60;

/// A seed that violated an invariant.
#[derive(Debug, Serialize)]
struct Finding {
    seed: u64,
    violations: Vec<String>,
    /// A description of the seed's plan.
    plan: String,
    /// The command that replays the seed with a trace.
    replay: String,
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "VIOLATION seed {}: {}", self.seed, self.violations.join("\n          "))?;
        write!(f, "  {}\n  replay: {}", self.plan, self.replay)
    }
}

/// The combined result of all seeds, printed as text or JSON.
#[derive(Debug, Serialize)]
struct Outcome {
    #[serde(flatten)]
    summary: Summary,
    contests: Contests,
    findings: Vec<Finding>,
    /// Seeds that ran twice.
    repeated: u64,
    threads: usize,
    seconds: f64,
}

struct Run<'a> {
    arguments: &'a Arguments,
    seeds: Range<u64>,
    began: Instant,
    next: AtomicU64,
    totals: Mutex<Totals>,
}

#[derive(Debug)]
struct Totals {
    summary: Summary,
    contests: Contests,
    findings: Vec<Finding>,
    repeated: u64,
    last_printed: Instant,
}

/// Simulates the selected seeds on `--jobs` threads and prints the summary.
pub(crate) fn simulate(arguments: &Arguments) -> ExitCode {
    let seeds = arguments.seeds();
    let threads = arguments.jobs();
    let began = Instant::now();
    let summary = Summary::default();
    let contests = Contests::default();
    let totals =
        Totals { summary, contests, findings: Vec::new(), repeated: 0, last_printed: began };
    let next = AtomicU64::new(seeds.start);
    let run = Run { arguments, seeds, began, next, totals: Mutex::new(totals) };
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| run.work());
        }
    });
    let Totals { summary, contests, mut findings, repeated, .. } =
        run.totals.into_inner().unwrap_or_else(PoisonError::into_inner);
    findings.sort_by_key(|finding| finding.seed);
    let outcome = Outcome {
        summary,
        contests,
        findings,
        repeated,
        threads,
        seconds: began.elapsed().as_secs_f64(),
    };
    if arguments.json {
        println!(
            "{}",
            serde_json::to_string_pretty(&outcome).expect("the outcome is serializable")
        );
    } else {
        println!("{outcome}");
    }
    let forked = arguments.mode == Mode::Bounded || outcome.summary.forks > 0;
    if !forked {
        eprintln!("no seed forked: the attack has become too weak to show anything");
    }
    if arguments.marking && outcome.contests.get("marks compared") == 0 {
        eprintln!("no mark was compared, so these seeds show nothing about cross-marking");
        return ExitCode::FAILURE;
    }
    if arguments.long_absences && outcome.contests.get(JUMPS) == 0 {
        eprintln!("no node used snapshot sync, so these seeds show nothing about long absences");
        return ExitCode::FAILURE;
    }
    let missing = missing_events(arguments, &outcome);
    let is_vacuous = !missing.is_empty();
    if is_vacuous {
        eprintln!("these events never occurred, so their rules were not tested: {missing:?}");
    }
    if forked && !is_vacuous && outcome.findings.is_empty() {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}

/// Returns the events that did not occur, although enough unfiltered seeds ran to require them.
fn missing_events(arguments: &Arguments, outcome: &Outcome) -> Vec<&'static str> {
    let is_filtered = arguments.optional_rules
        || arguments.seat_rules
        || arguments.marking
        || arguments.long_absences
        || !matches!(arguments.rules, RulesChoice::Mixed | RulesChoice::Pinned)
        || arguments.format.is_some();
    if is_filtered || arguments.mode != Mode::Bounded {
        return Vec::new();
    }

    match (TRACK_SEEDS.contains(&arguments.seeds().start), outcome.summary.seeds) {
        (true, TRACK_CAMPAIGN_SEEDS..) => outcome.contests.missing_with_tracks(),
        (false, CAMPAIGN_SEEDS..) => outcome.contests.missing(),
        _ => Vec::new(),
    }
}

impl Run<'_> {
    fn work(&self) {
        remember();
        loop {
            let seed = self.next.fetch_add(1, Ordering::Relaxed);
            if seed >= self.seeds.end {
                return;
            }
            let plan = self.arguments.plan(seed);
            if (self.arguments.optional_rules && !plan.has_optional_rules())
                || (self.arguments.seat_rules && !plan.has_seat_rules())
                || (self.arguments.marking && !plan.has_marking())
            {
                continue;
            }
            let mut contests = Contests::default();
            let is_repeated = seed.is_multiple_of(self.arguments.repeat_every.get());
            let (plan, outcome, same) = if is_repeated {
                run_twice(plan, &mut contests)
            } else {
                (plan.clone(), run_once(plan, &mut contests), true)
            };
            let mut violations: Vec<String> =
                outcome.violations.iter().map(ToString::to_string).collect();
            if !same {
                violations.push("two runs of the seed have different traces".into());
            }
            let mut totals = self.totals();
            totals.summary.add(&plan, &outcome);
            totals.contests.add(&contests);
            totals.repeated += u64::from(is_repeated);
            if !violations.is_empty() {
                let plan = plan.to_string();
                let replay = self.replay(seed);
                self.found(&mut totals, Finding { seed, violations, plan, replay });
            }
            self.print_progress(&mut totals);
        }
    }

    fn totals(&self) -> MutexGuard<'_, Totals> {
        self.totals.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn found(&self, totals: &mut Totals, finding: Finding) {
        if !self.arguments.json {
            println!("{finding}");
        }
        totals.findings.push(finding);
        if !self.arguments.keep_going {
            self.next.store(self.seeds.end, Ordering::Relaxed);
        }
    }

    fn print_progress(&self, totals: &mut Totals) {
        if totals.last_printed.elapsed() < PROGRESS_INTERVAL {
            return;
        }
        totals.last_printed = Instant::now();
        let seconds = self.began.elapsed().as_secs();
        let done = totals.summary.seeds;
        let all = self.seeds.end - self.seeds.start;
        let bad = totals.findings.len();
        eprintln!("{seconds:>5} s  {done} of {all} seeds, {bad} with violations");
    }

    fn replay(&self, seed: u64) -> String {
        let mode = self.arguments.mode.to_possible_value();
        let mode = mode.as_ref().map_or("bounded", |mode| mode.get_name());
        let rules = self.arguments.rules.to_possible_value();
        let rules = rules.as_ref().map_or("mixed", |rules| rules.get_name());
        let epochs = self.arguments.epochs;
        let absences = if self.arguments.long_absences { " --long-absences" } else { "" };
        let format = self.arguments.format.and_then(|format| format.to_possible_value());
        let format = format.map_or_default(|format| format!(" --format {}", format.get_name()));
        format!(
            "cargo run --release -p ganglion-sim -- --seed {seed} --trace --epochs {epochs} --mode {mode} --rules {rules}{format}{absences}"
        )
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { summary, contests, findings, repeated, threads, seconds } = self;
        let each = seconds.max(0.001);
        writeln!(f, "{summary}{contests}")?;
        writeln!(
            f,
            "{:.1} seeds/s, {:.0} epochs/s ({repeated} seeds run twice), {threads} threads, {seconds:.1} s",
            summary.seeds as f64 / each,
            summary.epochs as f64 / each,
        )?;
        write!(f, "{} seeds, {} with violations", summary.seeds, findings.len())
    }
}
