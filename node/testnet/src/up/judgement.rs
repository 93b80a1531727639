//! Evaluates a run that has ended.

use std::collections::BTreeSet;

use ganglion_base::text::counted;

use super::neurons::Neurons;
use super::outcome::load_failure;
use super::{End, Run, Scenario};
use crate::assertions::{Assertion, WorkMetric};
use crate::measure::{self, Outcome, Work};
use crate::observe::{Life, NodeView, Observation};
use crate::report::{Case, Report};
use crate::timeline::Entry;
use crate::verdict::{Allowance, Evidence};
use crate::{problems, usage};

/// The results of a file's assertions.
#[derive(Default)]
struct Asserted {
    outcomes: Vec<Outcome>,
    cases: Vec<Case>,
    /// The epochs of the halts that an assertion expects.
    halts: BTreeSet<u64>,
}

impl Run {
    /// Returns the report of a run that was to certify `asked` epochs.
    pub(super) fn judge(&self, seen: &Observation, end: &End, asked: u64) -> Report {
        let mut timeline: Vec<Entry> = self.scenario.iter().flat_map(Scenario::timeline).collect();
        timeline.sort_by_key(|entry| entry.began.map_or(u64::MAX, |began| began.time_ms));
        let history = self.fleet.history();
        let work = Work::new(seen, &history, &timeline, asked);

        // After a halt that lasts, a scenario is judged on the epochs that it has.
        let is_scenario = !timeline.is_empty() || self.measures(WorkMetric::Halts { ended: false });
        let halted = if is_scenario { work.lasting_halt() } else { None };
        let (wanted, assertions) =
            self.assertions_up_to(&work, halted.map_or(asked, |epoch| (epoch - 1).max(1)));
        let asserted = self.assert(&work, &assertions, wanted);

        // With events, a timeout is a stall despite a quorum, which they do not explain.
        let is_expected = halted.is_some_and(|epoch| asserted.halts.contains(&epoch))
            && (*end == End::Halted || timeline.is_empty());
        let mut checks = Vec::from_iter(end_failure(end, seen, is_expected));
        let is_complete = checks.is_empty();

        // Pay follows accuracy only within a track.
        let is_rated = self.fleet.digits && history.track_pay.is_empty();
        let mut evidence = Evidence::of(seen, wanted, self.batch_size, is_rated);
        checks.extend(evidence.excuse(&work, &asserted.halts, self.batch_size));
        let lag = Allowance::of(seen, wanted);
        checks.extend(evidence.failures(&self.budgets, &lag));
        for exit in self.neurons.iter().flat_map(Neurons::failures) {
            if !checks.contains(&exit) {
                checks.push(exit);
            }
        }
        if !is_rated && self.first_weights.is_none() && is_complete {
            checks.extend(problems::nobody_scored(seen, wanted));
        }
        checks.extend(self.contest.iter().flat_map(|contest| contest.failures(seen)));
        checks.extend(self.anchors.iter().filter_map(|anchors| anchors.failure.clone()));
        checks.extend(self.prize.iter().filter_map(super::prize::Prize::failure));

        let loading = self.warm_up.as_ref().map_or(0, |warm_up| warm_up.epochs);
        let rounds = work.count_rounds(loading + 1..=wanted);
        // External weights have no rounds, nor has a competition without submissions.
        let needs_rounds =
            self.first_weights.is_none() && self.contest.is_none() && !evidence.miners.is_empty();
        if !timeline.is_empty() && (needs_rounds || rounds.total > 0) {
            checks.extend(work.unscored(loading + 1..=wanted));
            checks.extend(work.unscored_revisions(loading + 1..=wanted));
        }

        let mut cases = vec![Case::new("checks", "built-in checks", checks)];
        cases.extend(timeline.iter().map(|entry| {
            Case::new("events", &format!("line {}: {}", entry.line, entry.text), entry.failure())
        }));
        cases.extend(asserted.cases);
        let load = self.load_state.report();
        cases.extend(match &load {
            Ok(load) => load.map(|load| Case::new("checks", "load", load_failure(load))),
            Err(why) => {
                Some(Case::new("checks", "load", [format!("the load did not complete: {why}")]))
            }
        });

        let failures = cases.iter().flat_map(|case| case.failures.clone()).collect();
        let mut report = Report::of(seen, wanted, failures, asserted.outcomes);
        report.load = load.ok().flatten().cloned();
        report.usage = usage::by_role(seen, &self.log_bytes(seen));
        let first = self.first_weights.as_ref().map_or(1, |first| first.first_epoch().min(wanted));
        report = report.with_work(&work, &self.reserved, first..=wanted, rounds, cases);
        report.lag = if is_rated { lag.sentence() } else { None };
        report
    }

    /// Returns whether some assertion has this metric.
    pub(super) fn measures(&self, metric: WorkMetric) -> bool {
        self.assertions.iter().any(|assertion| assertion.metric.of_work() == Some(metric))
    }

    /// Returns the last epoch to check, and the assertions in the subnet's epoch numbers.
    fn assertions_up_to(&self, work: &Work<'_>, wanted: u64) -> (u64, Vec<Assertion>) {
        match &self.first_weights {
            None => (wanted, self.assertions.clone()),
            Some(first) if first.has_arrived() => {
                let shifted = self.assertions.iter().flat_map(|assertion| {
                    let open =
                        assertion.metric.of_work().filter(|metric| metric.covers_open_epoch());
                    let last = open.and(work.lasting_halt()).unwrap_or(wanted);
                    first.shift(std::slice::from_ref(assertion), last)
                });
                (wanted, shifted.collect())
            }
            // No weights ever arrived, so check only the epochs that all nodes have, and skip the
            // assertions.
            Some(_) => {
                let running = work.seen.nodes.iter().filter(|node| node.life == Life::Running);
                (running.map(NodeView::certified).min().unwrap_or(0), Vec::new())
            }
        }
    }

    fn assert(&self, work: &Work<'_>, assertions: &[Assertion], wanted: u64) -> Asserted {
        let mut asserted = Asserted::default();
        for assertion in assertions {
            let about_work = assertion.metric.of_work();
            let (outcome, failure) = if let Some(about_work) = about_work {
                work.evaluate(assertion, about_work, wanted)
            } else {
                let outcome = measure::evaluate(work.seen, &self.reserved, assertion, wanted);
                let failure = outcome.failure();
                (outcome, failure)
            };

            if let Some(WorkMetric::Halts { ended }) = about_work {
                asserted.halts.extend(work.halts_in(outcome.epochs.0..=outcome.epochs.1, ended));
            }
            asserted.cases.push(Case::new("assertions", &assertion.name, failure));
            asserted.outcomes.push(outcome);
        }
        asserted
    }
}

/// Returns the failure of a run that ended early, unless it did so in a halt that was expected.
fn end_failure(end: &End, seen: &Observation, is_expected: bool) -> Option<String> {
    let certified = counted(seen.newest(), "epoch");
    match end {
        End::Epochs => None,
        End::Halted => {
            (!is_expected).then(|| format!("the run ended in a halt, with {certified} certified"))
        }
        End::TimedOut(sentence) => (!is_expected).then(|| sentence.clone()),
        End::Stopped(how) => {
            Some(format!("the run was stopped early: {how}, with {certified} certified"))
        }
        End::AllExited => Some("all nodes exited before the run ended".into()),
    }
}
