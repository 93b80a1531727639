//! Runs Yuma test vectors (files of epochs with expected results) through the epoch function.
//!
//! The format is in `docs/spec/yuma.md`, "Vectors": one case per line as a JSON object, which holds
//! an input state and steps that change it. [`run`] prints what each step gives, [`check()`] compares
//! that with what the step expects. Files are read line by line, so only their longest line has to
//! fit in memory.

mod check;
mod error;
mod format;
mod lines;

use std::io::Write;
use std::path::{Path, PathBuf};

use ganglion_base::text;
use ganglion_consensus::yuma::{self, EpochOutput};
use serde::de::{DeserializeOwned, IgnoredAny};

pub(crate) use check::{Difference, Report};
pub(crate) use error::{Location, Rule, VectorError};

use format::{Case, Expected, State, StepOutput, StepState};
use lines::Lines;

/// Longest line that is read or written. A case with 4,096 uids has about 4 MiB.
const LINE_BYTES_MAX: u64 = 96 << 20;

/// Writes one line for every case of `files`: its id and the result of each of its steps.
///
/// # Errors
/// Fails at the first case that cannot be read or run, or the first file without cases. Earlier
/// results have been written by then.
pub(crate) fn run(files: &[PathBuf], out: &mut impl Write) -> Result<(), VectorError> {
    for file in files {
        for_each_case(file, |place, case: Case<IgnoredAny>| {
            let mut line = format!(r#"{{"id":{},"steps":["#, serde_json::json!(case.id));
            let mut runner = CaseRunner::new(place, case.id, case.input);
            for (index, step) in case.steps.into_iter().enumerate() {
                let output = serde_json::to_string(&StepOutput::new(runner.run_step(step.set)?));
                let output = output.map_err(|error| VectorError::Write(error.into()))?;
                if (line.len() + output.len()) as u64 > LINE_BYTES_MAX {
                    let message = "its results would take more than 96 MiB; split its steps";
                    return Err(format::too_large(&runner.place, message.into()));
                }
                line.extend([if index == 0 { "" } else { "," }, &output]);
            }
            line.push_str("]}");
            writeln!(out, "{}", text::json(&line)).map_err(VectorError::Write)
        })?;
    }
    out.flush().map_err(VectorError::Write)
}

/// Runs every case of `files` and compares each step with its expected output.
///
/// A case stops at its first difference, because later steps depend on that result.
///
/// # Errors
/// Fails at the first case that cannot be read or run, or that has a step without expected values.
pub(crate) fn check(files: &[PathBuf]) -> Result<Report, VectorError> {
    let mut report = Report::default();
    for file in files {
        for_each_case(file, |place, case: Case<Expected>| {
            report.cases += 1;
            let mut runner = CaseRunner::new(place, case.id, case.input);
            for (index, step) in case.steps.into_iter().enumerate() {
                let expected = step.expected.filter(|expected| !expected.is_empty());
                let expected = expected.ok_or_else(|| runner.rule_error(Rule::NothingExpected))?;
                let output = runner.run_step(step.set)?;
                report.epochs += 1;
                if let Some(mismatch) = expected.compare(&output, &mut report.fields_equal) {
                    report.add_difference(Difference {
                        place: runner.place.clone(),
                        case: runner.id.clone(),
                        step: index,
                        mismatch,
                    });
                    break;
                }
            }
            Ok(())
        })?;
    }
    Ok(report)
}

fn for_each_case<E: DeserializeOwned>(
    file: &Path,
    mut visit: impl FnMut(Location, Case<E>) -> Result<(), VectorError>,
) -> Result<(), VectorError> {
    let mut lines = Lines::open(file, LINE_BYTES_MAX)?;
    let mut is_empty = true;
    while let Some((place, line)) = lines.next()? {
        is_empty = false;
        let case = Case::parse(&place, line)?;
        visit(place, case)?;
    }
    if is_empty { Err(VectorError::NoCase { file: lines::name_of(file) }) } else { Ok(()) }
}

/// Runs the steps of one case, carrying the state from each step to the next.
struct CaseRunner {
    place: Location,
    id: String,
    state: State,
    step: usize,
}

impl CaseRunner {
    fn new(place: Location, id: String, state: State) -> Self {
        Self { place, id, state, step: 0 }
    }

    fn run_step(&mut self, set: StepState) -> Result<EpochOutput, VectorError> {
        set.apply(&mut self.state).map_err(|rule| self.rule_error(rule))?;
        let input = self.state.input().map_err(|rule| self.rule_error(rule))?;
        let (mode, stored) = self.state.consensus_mode();
        let output = yuma::run(&input, mode, stored).map_err(|source| VectorError::Epoch {
            place: self.place.clone(),
            case: self.id.clone(),
            step: self.step,
            source,
        })?;
        self.state.advance(&output);
        self.step += 1;
        Ok(output)
    }

    fn rule_error(&self, rule: Rule) -> VectorError {
        VectorError::Step {
            place: self.place.clone(),
            case: self.id.clone(),
            step: self.step,
            rule,
        }
    }
}
