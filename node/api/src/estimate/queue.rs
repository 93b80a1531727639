//! Estimates each undecided entry's verdict before `rules = 6`, by walking through a track's
//! queue in order.
//!
//! Times are epochs from the last certified one. They are fractional, because the pace is.

use ganglion_consensus::ledger::{
    Judge, State, Submission, SubmissionStatus, TrackState, fetch_epochs,
};
use ganglion_types::{Competition, Epoch, Uid};

use super::projection::{self, Duel, Verdict};
use super::rules::TrialRules;
use super::text::{self, Delay, Situation};
use super::{Estimate, Period, SLOWEST_PACE};
use crate::states::Outlook;

/// The last trial's pace weighs as much as this many rounds of the running one.
const EARLIER_ROUNDS: f64 = 2.0;

/// Computes each estimate only when it is asked for.
pub(super) fn in_queue_order<'a>(
    state: &'a State,
    track: TrackState<'a>,
) -> impl Iterator<Item = (Uid, Estimate)> {
    let table = state.hyperparameters().extensions.competition;
    table.into_iter().flat_map(move |table| {
        let mut walk = Walk::new(state, track, table);
        let queue = track.queue().into_iter();
        let rows = queue.filter_map(move |uid| state.submissions().get_key_value(&uid));
        rows.enumerate().map(move |(ahead, (uid, row))| (*uid, walk.next(ahead, row)))
    })
}

/// The most epochs until the trial of the submission that has `ahead` others before it.
pub(super) fn longest_wait(
    state: &State,
    track: TrackState<'_>,
    table: &Competition,
    ahead: usize,
) -> u64 {
    if ahead >= usize::from(table.trials) {
        return table.longest_wait(state.longest_trial(), ahead as u64, 0);
    }
    // A trial slot is free, but trials start in order.
    let wait = |uid: &Uid| match state.submissions().get(uid).and_then(|row| row.starts) {
        Some(starts) => starts.get().saturating_sub(state.epoch().get()),
        None => table.longest_wait(0, 0, 0),
    };
    track.queue().iter().take(ahead + 1).map(wait).max().unwrap_or(0)
}

/// The epochs per round in the running trials, or else in the last one that was decided.
fn pace(state: &State, track: TrackState<'_>, rows: &[&Submission]) -> f64 {
    let elapsed = |row: &Submission, end: Epoch| {
        // A win restarts the other trials, but leaves their `starts` alone.
        let wins = track.leader().into_iter().chain(track.former_leaders()).map(|it| it.since);
        let earlier = wins.filter(|since| row.decided_at.is_none_or(|decided| *since < decided));
        let since = earlier.fold(row.starts?, Epoch::max);
        // The epochs of a second trial do not include those of the first.
        (!row.is_second_trial).then(|| end.get().saturating_sub(since.get()) as f64)
    };

    let last = rows.iter().filter(|row| row.epochs > 0).max_by_key(|row| row.decided_at);
    // One lost epoch is common while an entry loads for the first time, and says nothing of a pace.
    let earlier =
        last.and_then(|row| Some((elapsed(row, row.decided_at?)? - 1.0) / f64::from(row.epochs)));
    let earlier = earlier.unwrap_or(1.0).max(1.0);

    let running = rows.iter().filter(|row| row.status == SubmissionStatus::OnTrial);
    let present = running.min_by_key(|row| row.starts).and_then(|row| {
        let epochs = elapsed(row, state.epoch())? + EARLIER_ROUNDS * earlier;
        Some(epochs / (f64::from(row.epochs) + EARLIER_ROUNDS))
    });
    present.unwrap_or(earlier).clamp(1.0, SLOWEST_PACE)
}

/// A win that is expected of an earlier entry.
#[derive(Clone, Copy)]
struct Win {
    at: f64,
    /// The winner's score, if it has one yet.
    score: Option<f64>,
    /// The rounds that a clearly better entry will need against it.
    clear_trial: u16,
}

/// The end of one entry's trial.
#[derive(Clone, Copy)]
struct End {
    at: f64,
    passes: bool,
}

struct Walk<'a> {
    state: &'a State,
    track: TrackState<'a>,
    table: Competition,
    rules: TrialRules,
    pace: f64,
    /// The rounds of a trial against the present leader: at least, and for a clearly better entry.
    shortest_trial: u16,
    clear_trial: u16,
    /// The median rounds of the trials that were lost, which is what most entries do.
    lost_trial: Option<u16>,
    /// The latest verdicts of the earlier entries, latest first; twice as many as there are slots.
    ends: Vec<f64>,
    last_start: f64,
    /// No entry wins before all earlier ones can have their verdict.
    last_earliest: f64,
    last_win: Option<Win>,
}

impl<'a> Walk<'a> {
    fn new(state: &'a State, track: TrackState<'a>, table: Competition) -> Self {
        let rules = TrialRules::in_force(state);
        let is_own = |uid: &Uid| TrackState::of_miner(state, *uid).id == track.id;
        let rows = state.submissions().iter().filter(|(uid, _)| is_own(uid));
        let rows: Vec<&Submission> = rows.map(|(_, row)| row).collect();

        let lost = rows.iter().filter(|row| row.status == SubmissionStatus::Lost);
        let mut lost: Vec<u16> = lost.map(|row| row.epochs).collect();
        lost.sort_unstable();

        let leader_score = track.leader().map(|_| fraction(track.leader_score().unwrap_or(0)));
        Self {
            state,
            track,
            table,
            rules,
            pace: pace(state, track, &rows),
            shortest_trial: rules.shortest_trial(leader_score),
            clear_trial: rules.clear_trial(leader_score),
            lost_trial: lost.get(lost.len() / 2).copied(),
            ends: Vec::new(),
            last_start: 0.0,
            last_earliest: 0.0,
            last_win: None,
        }
    }

    /// Estimates the entry that has `ahead` others before it, and notes what it means for later ones.
    fn next(&mut self, ahead: usize, row: &Submission) -> Estimate {
        let is_queued = row.status == SubmissionStatus::Queued;
        let start = if is_queued { self.likely_start(row) } else { self.until(row.starts) };
        let running = (row.epochs > 0).then(|| self.project(row));
        let rounds = if row.is_second_trial { self.shortest_trial } else { self.clear_trial };
        let (shortest, alone) =
            running.unwrap_or((self.shortest_trial, Verdict { rounds, passes: true }));

        let (end, delay) = self.in_turn(row, start, alone);
        // A lower bound must not use the pace, because a slow one may be due to a past outage.
        let mut earliest = (self.earliest_start(row) + f64::from(shortest)).min(end.at);
        if end.passes {
            earliest = earliest.max(self.last_earliest);
        }

        let outlook = match running {
            None if is_queued => Outlook::Queued,
            None => Outlook::Starting,
            Some(_) if alone.passes => Outlook::Ahead,
            Some(_) => Outlook::of_loser(self.track, row),
        };
        let longest_wait = || longest_wait(self.state, self.track, &self.table, ahead) as f64;
        let latest_start = is_queued.then(|| self.slowed(ahead, longest_wait()).max(start));
        let latest = self.after(start, self.rounds_left(row)).max(end.at);
        let mut estimate = Estimate {
            outlook: outlook.clone(),
            start: is_queued.then(|| self.period(start)),
            latest_start: latest_start.map(|epochs| self.period(epochs)),
            earliest: self.period(earliest),
            likely: self.period(end.at),
            latest: (!is_queued).then(|| self.period(latest)),
            heat: None,
            text: String::new(),
        };

        let has_leader = self.track.leader().is_some();
        let lead_ppm = has_leader.then_some(row.lead);
        let winner = self.track.leader().filter(|it| row.starts.is_some_and(|at| at < it.since));
        let restarted_by =
            if row.is_second_trial { None } else { winner.and_then(|reign| reign.uid) };
        estimate.text =
            text::entry(&estimate, Situation { outlook, lead_ppm, delay, restarted_by });
        self.record(row, start, earliest, end);
        estimate
    }

    /// The rounds until a running trial's earliest verdict, and its likely one, if it were alone.
    fn project(&self, row: &Submission) -> (u16, Verdict) {
        if let Some(judge) = Judge::of(self.track, row) {
            let best_case = projection::best_case(&judge, row);
            return (best_case.rounds, projection::as_so_far(&judge, row));
        }

        // Under older rules, a trial that has not ended early is taken to run to its deadline.
        let early = self.shortest_trial.saturating_sub(row.epochs);
        let left = if early > 0 { early } else { self.rules.hold().saturating_sub(row.epochs) };
        let mut rounds = left.max(1);
        let passes = row.lead > self.track.margin().cast_signed();

        let is_first_duel = self.track.leader().is_some() && !row.is_second_trial;
        if passes && is_first_duel && self.rules.needs_second_trial(f64::from(row.lead) / 1e6) {
            // The second trial is taken to be as long as the whole first one.
            rounds = rounds.saturating_add(row.epochs.saturating_add(rounds));
        }
        (early.max(1), Verdict { rounds, passes })
    }

    /// The end of a trial that would have the verdict `alone` if no entry were before it.
    fn in_turn(&self, row: &Submission, start: f64, alone: Verdict) -> (End, Delay) {
        let mut end = End { at: self.after(start, alone.rounds), passes: alone.passes };
        let mut delay = Delay::None;

        if let Some(win) = self.last_win.filter(|win| end.passes || end.at > win.at) {
            let verdict = match win.score.zip(self.score(row)) {
                Some((leader_score, own)) => {
                    self.rules.verdict(Duel { leader_score, gain: own - leader_score, noise: 0.0 })
                }
                None => Verdict { rounds: win.clear_trial, passes: true },
            };
            end = End { at: self.after(start.max(win.at), verdict.rounds), passes: verdict.passes };
            delay = if start < win.at { Delay::Restart } else { Delay::None };
        }

        // Only the first in the queue can win.
        match self.ends.first() {
            Some(&at) if end.passes && at > end.at => (End { at, passes: true }, Delay::Turn),
            _ => (end, delay),
        }
    }

    fn record(&mut self, row: &Submission, start: f64, earliest: f64, mut end: End) {
        // An entry without scores was told its time as a winner. But most lose, if there is a leader.
        let has_rival = self.track.leader().is_some() || self.last_win.is_some();
        if row.epochs == 0 && !row.is_second_trial && has_rival {
            let since = self.last_win.map_or(start, |win| win.at.max(start));
            let usual = self.last_win.map_or(self.clear_trial, |win| win.clear_trial);
            end = End { at: self.after(since, self.lost_trial.unwrap_or(usual)), passes: false };
        }

        if end.passes {
            let score = self.score(row);
            let clear_trial = self.rules.clear_trial(Some(score.unwrap_or(0.0)));
            self.last_win = Some(Win { at: end.at, score, clear_trial });
        }
        self.last_start = start;
        self.last_earliest = self.last_earliest.max(earliest.min(end.at));
        self.ends.insert(self.ends.partition_point(|later| *later > end.at), end.at);
        self.ends.truncate(2 * usize::from(self.table.trials));
    }

    /// When a queued entry has been fetched, and a slot is free for it.
    fn likely_start(&self, row: &Submission) -> f64 {
        let slots = usize::from(self.table.trials).max(1);
        let fewer_than = |count: usize| self.ends.get(count - 1).map_or(0.0, |end| end + 1.0);
        let scheduled = if row.starts.is_some() { 0.0 } else { fewer_than(2 * slots) };
        (scheduled + self.earliest_start(row)).max(fewer_than(slots)).max(self.last_start)
    }

    /// When an entry's trial would begin if a slot were free for it now.
    fn earliest_start(&self, row: &Submission) -> f64 {
        match row.starts {
            Some(_) => self.until(row.starts),
            None => fetch_epochs(self.rules.extensions.rules, &self.table, row.size) as f64,
        }
    }

    /// An entry's score so far. Its lead is less noisy than its mean, as it is from the same tasks.
    fn score(&self, row: &Submission) -> Option<f64> {
        let scores = row.scores?;
        Some(match self.track.leader_score().zip(scores.lead) {
            Some((leader, lead)) if lead < i32::MAX => {
                (fraction(leader) * (1.0 + f64::from(lead) / 1e6)).min(1.0)
            }
            _ => fraction(scores.own),
        })
    }

    fn rounds_left(&self, row: &Submission) -> u16 {
        let is_single = self.track.leader().is_none() || row.is_second_trial;
        let deadline = if is_single { self.rules.hold() } else { self.rules.longest_trial() };
        deadline.saturating_sub(row.epochs).max(1)
    }

    /// The ledger's bound on a wait counts one epoch per round, which matters if all slots are taken.
    fn slowed(&self, ahead: usize, wait: f64) -> f64 {
        if ahead < usize::from(self.table.trials) { wait } else { wait * self.pace }
    }

    /// When `rounds` rounds that begin at `start` have counted. A round's scores are revealed in the
    /// epoch after it, so the first one counts at `start + 1`.
    fn after(&self, start: f64, rounds: u16) -> f64 {
        start + f64::from(rounds) * self.pace
    }

    fn until(&self, epoch: Option<Epoch>) -> f64 {
        epoch.map_or(0, |epoch| epoch.get().saturating_sub(self.state.epoch().get())) as f64
    }

    fn period(&self, epochs: f64) -> Period {
        Period::rounded(epochs, self.rules.epoch_ms)
    }
}

fn fraction(millionths: u32) -> f64 {
    f64::from(millionths) / 1e6
}
