//! Estimates each undecided entry's verdict under `rules = 6`, by projecting the running heat once.
//!
//! Times are epochs from the last certified one. They are fractional, because the pace is.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{HeatTerms, Judge, Submission, SubmissionStatus, TrackState};
use ganglion_types::{Epoch, Uid};

use super::heat_text::{self, Fate};
use super::projection::{self, Verdict};
use super::rules::TrialRules;
use super::{Estimate, Period, SLOWEST_PACE};
use crate::heat::HeatPlace;
use crate::states::Outlook;

/// Estimates the verdicts of the track's undecided entries for which `is_wanted` holds.
pub(super) fn estimates(
    track: TrackState<'_>,
    terms: HeatTerms,
    is_wanted: impl Fn(Uid) -> bool,
) -> BTreeMap<Uid, Estimate> {
    let forecast = Forecast::new(track, terms);
    let running = forecast.runners.iter().enumerate().filter(|(_, runner)| is_wanted(runner.uid));
    let mut all: BTreeMap<_, _> =
        running.map(|(at, runner)| (runner.uid, forecast.running(at, runner))).collect();

    let waiting = rows(track, track.queue()).filter(|(_, row)| is_queued(row));
    let waiting: Vec<_> = waiting.collect();
    let estimate = forecast.waiting(&waiting);
    let wanted = waiting.iter().filter(|(uid, _)| is_wanted(*uid));
    all.extend(wanted.map(|(uid, _)| (*uid, estimate.clone())));
    all
}

/// The most epochs until the rounds of the track's next heat begin, if validators keep their pace.
pub(super) fn longest_wait(track: TrackState<'_>, terms: &HeatTerms) -> u64 {
    // Any number of large entries can still join that heat.
    let uids = usize::from(track.state.hyperparameters().max_allowed_uids);
    let fetching = terms.fetch_epochs(std::iter::repeat_n(terms.table.max_bytes, uids));
    longest_rest(track, terms) + 1 + fetching
}

/// The most epochs until the running heat ends.
fn longest_rest(track: TrackState<'_>, terms: &HeatTerms) -> u64 {
    let entries = track.on_trial();
    let count = entries.len();
    let Some((_, row)) = rows(track, entries).next() else { return 1 };
    let last = if track.leader().is_some() { terms.longest } else { terms.hold };
    until(track, row.starts) + terms.epochs(count, row.epochs..last).max(1)
}

fn rows(track: TrackState<'_>, uids: Vec<Uid>) -> impl Iterator<Item = (Uid, &Submission)> {
    uids.into_iter().filter_map(move |uid| Some((uid, track.state.submissions().get(&uid)?)))
}

fn is_queued(row: &Submission) -> bool {
    row.status == SubmissionStatus::Queued
}

fn until(track: TrackState<'_>, epoch: Option<Epoch>) -> u64 {
    epoch.map_or(0, |epoch| epoch.get().saturating_sub(track.state.epoch().get()))
}

/// The epochs that one entry's turn takes, as measured in the running heat or else in the last one.
fn turn_epochs(track: TrackState<'_>, terms: &HeatTerms) -> f64 {
    let own = track.state.submissions().iter().filter(|(uid, _)| track.contains(**uid));
    let played: Vec<_> = own.map(|(_, row)| row).filter(|row| row.epochs > 0).collect();
    let planned = 1.0 / terms.turns_per_epoch() as f64;
    let Some(last) = played.iter().max_by_key(|row| (row.starts, row.epochs)) else {
        return planned;
    };

    let heat = played.iter().filter(|row| row.starts == last.starts);
    let turns = heat.map(|row| f64::from(row.epochs)).sum::<f64>() + f64::from(last.epochs);
    let end = last.decided_at.unwrap_or(track.state.epoch());
    let elapsed = end.get().saturating_sub(last.starts.map_or(0, Epoch::get));
    // One lost epoch is common while entries load for the first time, and says nothing of a pace.
    let elapsed = elapsed.saturating_sub(1).max(last.epochs.into());
    let measured = (elapsed as f64 / turns).min(SLOWEST_PACE * planned);
    // Rounds that took one epoch each may have had time to spare.
    if elapsed > last.epochs.into() { measured } else { measured.min(planned) }
}

/// An entry of the running heat.
struct Runner<'a> {
    uid: Uid,
    row: &'a Submission,
    /// Its verdict if it had no rivals.
    alone: Verdict,
    /// The further rounds until it leaves the heat.
    rounds: u16,
    fate: Fate,
}

struct Forecast<'a> {
    track: TrackState<'a>,
    terms: HeatTerms,
    rules: TrialRules,
    turn_epochs: f64,
    /// Best first.
    runners: Vec<Runner<'a>>,
    /// The time at which each number of further rounds has counted.
    times: Vec<f64>,
    longest_rest: u64,
}

impl<'a> Forecast<'a> {
    fn new(track: TrackState<'a>, terms: HeatTerms) -> Self {
        let mut forecast = Self {
            track,
            terms,
            rules: TrialRules::in_force(track.state),
            turn_epochs: turn_epochs(track, &terms),
            runners: Vec::new(),
            times: Vec::new(),
            longest_rest: longest_rest(track, &terms),
        };
        forecast.runners = forecast.project();

        let mut exits: Vec<u16> = forecast.runners.iter().map(|runner| runner.rounds).collect();
        exits.sort_unstable();
        let mut time = until(track, track.heat_starts()) as f64;
        forecast.times.push(time);
        for round in 0..exits.last().copied().unwrap_or(0) {
            time += forecast.round_epochs(exits.len() - exits.partition_point(|it| *it <= round));
            forecast.times.push(time);
        }
        forecast
    }

    /// The judge of an entry's trial, once it has rounds to project from.
    fn judge(&self, row: &Submission) -> Option<Judge> {
        if row.epochs > 0 { Judge::of(self.track, row) } else { None }
    }

    fn leader_score(&self) -> Option<f64> {
        self.track.leader().map(|_| f64::from(self.track.leader_score().unwrap_or(0)) / 1e6)
    }

    fn round_epochs(&self, entries: usize) -> f64 {
        ((entries + 1) as f64 * self.turn_epochs).max(1.0)
    }

    /// The rounds that a heat of `entries` runs at least before one of them wins.
    const fn least_rounds(&self, entries: usize) -> u16 {
        if entries > 1 { self.terms.hold } else { 1 }
    }

    /// Finds when and why each entry leaves the running heat, if all keep their places.
    fn project(&self) -> Vec<Runner<'a>> {
        let unscored =
            Verdict { rounds: self.rules.clear_trial(self.leader_score()), passes: true };
        let runner = |(at, (uid, row)): (usize, (Uid, &'a Submission))| {
            let judge = self.judge(row);
            let alone = judge.map_or(unscored, |judge| projection::as_so_far(&judge, row));
            let mut coming = (1..alone.rounds).map(|more| (more, row.epochs.saturating_add(more)));
            let cut = coming.find(|(_, round)| row.epochs > 0 && self.terms.room(*round) <= at);
            let (rounds, fate) = match cut {
                Some((more, round)) => (more, Fate::Cut { round }),
                None if alone.passes => (alone.rounds, Fate::Wins),
                None => (alone.rounds, Fate::Loses),
            };
            Runner { uid, row, alone, rounds, fate }
        };
        let mut runners: Vec<_> =
            rows(self.track, self.track.ranking()).enumerate().map(runner).collect();

        // The first entry to pass ends the heat, and the best one that remains wins it.
        let passing = runners.iter().filter(|runner| runner.fate == Fate::Wins);
        let Some(first) = passing.min_by_key(|runner| runner.rounds) else { return runners };
        let least = self.least_rounds(runners.len()).saturating_sub(first.row.epochs);
        let end = first.rounds.max(least);
        let mut winner = None;
        for runner in runners.iter_mut().filter(|it| it.fate == Fate::Wins || it.rounds >= end) {
            runner.rounds = end;
            runner.fate = winner.map_or(Fate::Wins, |winner| Fate::Outranked { winner });
            winner.get_or_insert(runner.uid);
        }
        runners
    }

    fn running(&self, at: usize, runner: &Runner<'_>) -> Estimate {
        let Runner { row, alone, fate, .. } = *runner;
        let entries = self.runners.len();
        let start = self.times[0];
        let likely = self.times[usize::from(runner.rounds)];
        let shortest = match self.judge(row) {
            Some(judge) => projection::best_case(&judge, row).rounds,
            None => self.rules.shortest_trial(self.leader_score()),
        };
        let outlook = match fate {
            _ if row.epochs == 0 => Outlook::Starting,
            Fate::Wins => Outlook::Ahead,
            _ if alone.passes => Outlook::Outranked,
            _ => Outlook::of_loser(self.track, row),
        };

        let count = |count: usize| u16::try_from(count).unwrap_or(u16::MAX);
        let place = HeatPlace { place: count(at + 1), entries: count(entries) };
        let mut estimate = Estimate {
            outlook: outlook.clone(),
            start: None,
            latest_start: None,
            earliest: self.period((start + f64::from(shortest)).min(likely)),
            likely: self.period(likely),
            latest: Some(self.period(likely.max(self.longest_rest as f64))),
            heat: (row.epochs > 0).then_some(place),
            text: String::new(),
        };
        estimate.text = if row.epochs == 0 {
            let is_fetched = row.starts <= Some(self.track.state.next_epoch());
            let start = (!is_fetched).then(|| self.period(start));
            heat_text::starting(self.track, &estimate, entries, start.as_ref())
        } else {
            heat_text::playing(self.track, &estimate, row, (outlook, fate), place)
        };
        estimate
    }

    /// The estimate that all `waiting` entries share, because they form the next heat together.
    fn waiting(&self, waiting: &[(Uid, &Submission)]) -> Estimate {
        let fetching = self.terms.fetch_epochs(waiting.iter().map(|(_, row)| row.size)) as f64;
        let start = self.times.last().map_or(1.0, |end| end.max(1.0)) + 1.0 + fetching;
        let latest_start = (longest_wait(self.track, &self.terms) as f64).max(start);

        // If the lead is vacant, the running heat is expected to fill it.
        let leader_score = self.leader_score().or((!self.runners.is_empty()).then_some(0.0));
        let rounds = self.rules.clear_trial(leader_score).max(self.least_rounds(waiting.len()));
        let entries = (0..rounds).map(|round| waiting.len().min(self.terms.room(round)));
        let likely = start + entries.map(|entries| self.round_epochs(entries)).sum::<f64>();
        let earliest = 2.0 + fetching + f64::from(self.rules.shortest_trial(leader_score));

        let start = self.period(start);
        let latest_start = self.period(latest_start);
        Estimate {
            outlook: Outlook::Queued,
            text: heat_text::waiting(self.track, &start, &latest_start, &self.period(likely)),
            start: Some(start),
            latest_start: Some(latest_start),
            earliest: self.period(earliest.min(likely)),
            likely: self.period(likely),
            latest: None,
            heat: None,
        }
    }

    fn period(&self, epochs: f64) -> Period {
        Period::rounded(epochs, self.rules.epoch_ms)
    }
}
