//! Processor time of one Yuma epoch in this checkout and in the release, as a table.

mod shapes;
#[allow(dead_code, reason = "shared with the vector tests")]
#[path = "../../consensus/tests/it/yuma_state.rs"]
mod state;

use std::error::Error;
use std::fs::{self, File};
use std::hint::black_box;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::time::Duration;

use flate2::read::GzDecoder;
use ganglion_consensus::yuma::{EpochInput, InstructionSet};
use ganglion_types::ConsensusMode;
use rustix::time::{ClockId, clock_gettime};
use serde::Deserialize;

use state::{Overrides, State};

/// The builds take turns this many times, and the median of each is reported.
const ROUNDS: usize = 15;

/// An epoch is repeated until one sample takes about this long.
const SAMPLE: Duration = Duration::from_millis(4);

#[derive(Deserialize)]
struct Case {
    input: State,
    steps: Vec<Step>,
}

#[derive(Deserialize)]
struct Step {
    set: Overrides,
}

/// The state before the first epoch of the first case in a vector file.
fn read(path: &Path) -> Result<State, Box<dyn Error>> {
    let mut line = String::new();
    BufReader::new(GzDecoder::new(File::open(path)?)).read_line(&mut line)?;
    let Case { mut input, steps } = serde_json::from_str(&line)?;
    if let Some(step) = steps.into_iter().next() {
        step.set.apply(&mut input);
    }
    Ok(input)
}

fn for_release<'a>(input: &EpochInput<'a>) -> release::yuma::EpochInput<'a> {
    macro_rules! convert {
        ($($field:ident)*; $($parameter:ident)*) => {
            release::yuma::EpochInput {
                $($field: input.$field,)*
                parameters: release::yuma::Hyperparameters {
                    $($parameter: input.parameters.$parameter,)*
                },
            }
        };
    }
    convert!(n current_block last_mechanism_step_block last_update block_at_registration stake
        stake_frac owner_uid validator_permit weights bonds commit_blocks rao_emission;
        tempo activity_cutoff stake_threshold max_allowed_validators kappa bonds_penalty
        bonds_moving_average yuma3 liquid_alpha alpha_low alpha_high alpha_sigmoid_steepness)
}

/// Processor time per call, including page faults and freeing the result.
fn time<T>(calls: u32, epoch: impl Fn() -> T) -> Duration {
    let now = || Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap_or_default();
    let start = now();
    for _ in 0..calls {
        black_box(epoch());
    }
    (now() - start) / calls
}

fn median_microseconds(mut times: Vec<Duration>) -> f64 {
    times.sort_unstable();
    times[times.len() / 2].as_secs_f64() * 1e6
}

/// Checks that all builds agree on `state`, and prints its line of the table.
fn compare(name: &str, state: &State, sets: &[InstructionSet]) {
    let input = state.input();
    let old_input = for_release(&input);
    let old = || release::yuma::run(black_box(&old_input)).expect("valid input");
    let new = |set: InstructionSet| {
        set.run(black_box(&input), ConsensusMode::Current, &[]).expect("valid input")
    };
    let expected = old();
    for set in sets {
        let output = new(*set);
        macro_rules! check {
            ($($field:ident)*) => {$(
                let field = stringify!($field);
                assert!(output.$field == expected.$field, "{name}, {set}: `{field}` differs");
            )*};
        }
        check!(consensus incentive dividends validator_trust stake_weight new_validator_permit
            active server_emission validator_emission emission bonds raw_consensus raw_incentive
            raw_dividends raw_validator_share);
    }

    let calls = SAMPLE.div_duration_f64(time(3, old)).clamp(1.0, 1e4) as u32;
    let mut old_times = Vec::new();
    let mut new_times = vec![Vec::new(); sets.len()];
    for _ in 0..ROUNDS {
        old_times.push(time(calls, old));
        for (times, set) in new_times.iter_mut().zip(sets) {
            times.push(time(calls, || new(*set)));
        }
    }
    let old = median_microseconds(old_times);
    let new: Vec<f64> = new_times.into_iter().map(median_microseconds).collect();
    let ratios: String = new.iter().map(|new| format!(" {:.2} |", old / new)).collect();
    println!("| {name} | {old:.1} | {:.1} |{ratios}", new[0]);
}

fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let directory = arguments.next().ok_or("usage: run DIRECTORY [FILTER]")?;
    let filter = arguments.next().unwrap_or_default();
    let entries = fs::read_dir(&directory).map_err(|error| format!("{directory}: {error}"))?;
    let mut paths: Vec<PathBuf> =
        entries.map(|entry| entry.map(|entry| entry.path())).collect::<Result<_, _>>()?;
    paths.sort();

    let sets = InstructionSet::available();
    let names: String = sets.iter().map(|set| format!(" ratio, {set} |")).collect();
    println!("| case | release, µs | this build, µs |{names}");
    println!("|---|---:|---:|{}", "---:|".repeat(sets.len()));
    for path in paths {
        let name = path.file_name().and_then(|name| name.to_str()?.strip_suffix(".jsonl.gz"));
        if let Some(name) = name.filter(|name| name.contains(&filter)) {
            compare(name, &read(&path)?, &sets);
        }
    }
    for shape in shapes::ALL {
        for (bonds, liquid) in [("yuma2", false), ("yuma3-liquid", true)] {
            let name = format!("{}-{bonds}", shape.name);
            if name.contains(&filter) {
                compare(&name, &shape.state(liquid), &sets);
            }
        }
    }
    Ok(())
}
