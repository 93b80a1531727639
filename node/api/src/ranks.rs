//! Ranks a track's miners by their certified or reported scores (`docs/spec/leaderboard.md`).

use std::cmp::Reverse;

use ganglion_consensus::ledger::{EpochResult, State, TrackState};
use ganglion_types::extensions::Rules;
use ganglion_types::{Hotkey, Uid};

use crate::competition::DisplayName;
use crate::entry_scores::{
    EntryId, Reported, TrackReports, entry_scores, reign_scores, score_to_beat, with_margin,
};
use crate::privacy::reigns;
use crate::ranking::{ProgressPoint, RankedMiner, Ranking};
use crate::types::Amount;

/// The rounds after which a live miner has a rank, so that no lucky newcomer leads.
const ROUNDS_TO_RANK: u32 = 16;
/// The rounds on which a score must rest to be stored in the history, or to be the record. One lucky
/// round would otherwise stay the record for good.
const ROUNDS_TO_RECORD: u32 = 4;

fn is_competition(state: &State) -> bool {
    state.hyperparameters().extensions.competition.is_some()
}

fn row(state: &State, track: TrackState<'_>, uid: Uid, reported: &Reported) -> Option<RankedMiner> {
    let submission = state.submissions().get(&uid);
    let id = submission.map_or_else(|| EntryId::live(state, uid), |row| EntryId::of(uid, row));
    let medians = reported.entries.get(&id);

    let score = match submission {
        Some(_) if track.leader_uid() == Some(uid) => score_to_beat(state, track, reported)
            .map(|target| (target.leader_score_ppm, target.certified)),
        Some(row) => entry_scores(uid, row, reported).map(|own| (own.score_ppm, own.certified)),
        None => medians.map(|medians| (medians.recent, false)),
    };

    let medians = medians.cloned().unwrap_or_default();
    Some(RankedMiner {
        uid: uid.get(),
        hotkey: state.participant(uid)?.hotkey.to_string(),
        name: DisplayName::of(state, uid).map(|shown| shown.name),
        score_ppm: score.map(|(score, _)| score),
        certified: score.is_some_and(|(_, is_certified)| is_certified),
        rounds: medians.rounds.max(submission.map_or(0, |row| row.epochs.into())),
        metrics: medians.metrics,
        metrics_withheld: medians.metrics_withheld,
        service_ppm: medians.service,
        reporting_stake_ppm: medians.stake_ppm,
        ..RankedMiner::default()
    })
}

/// Returns the track's miners in order, without their pay.
fn ranked(state: &State, track: TrackState<'_>, reported: &Reported) -> Vec<RankedMiner> {
    let mut rows: Vec<_> =
        track.miners().filter_map(|uid| row(state, track, uid, reported)).collect();

    // In a young subnet, and after a revision, nobody has many rounds.
    let most = rows.iter().map(|row| row.rounds).max().unwrap_or(0);
    let needed = ROUNDS_TO_RANK.min(most / 2);
    let has_rank = |row: &RankedMiner| {
        let has_enough = match state.submissions().get(&Uid::new(row.uid)) {
            Some(submission) => !submission.status.is_pending(),
            None => row.rounds >= needed,
        };
        has_enough && row.score_ppm.is_some()
    };

    // Submissions were scored in different rounds, and only a trial compares one with the leader.
    let champion = if is_competition(state) { track.leader_uid().map(Uid::get) } else { None };
    let merit = |row: &RankedMiner| (Some(row.uid) == champion, has_rank(row), row.score_ppm);
    rows.sort_by_key(|row| Reverse(merit(row)));

    // Equal miners share a rank, and the next ranks are skipped: 1, 2, 2, 4.
    let mut rank: u16 = 1;
    for equal in rows.chunk_by_mut(|one, other| merit(one) == merit(other)) {
        for row in &mut *equal {
            row.rank = has_rank(row).then_some(rank);
        }
        rank = rank.saturating_add(u16::try_from(equal.len()).unwrap_or(u16::MAX));
    }
    rows
}

fn present(
    state: &State,
    track: TrackState<'_>,
    rows: &[RankedMiner],
    reported: &Reported,
) -> Option<ProgressPoint> {
    let first = rows.first().filter(|row| row.rank.is_some())?;
    if is_competition(state) && track.leader_uid().is_none() {
        return None;
    }

    let reports = reported.tracks.get(&track.id);
    Some(ProgressPoint {
        epoch: state.epoch().get(),
        score_ppm: first.score_ppm?,
        certified: first.certified,
        reporting_stake_ppm: first.reporting_stake_ppm,
        hotkey: Some(first.hotkey.clone()),
        metrics: first.metrics.clone(),
        task_version: reports.map_or_default(|reports| reports.task_version.clone()),
        ..ProgressPoint::default()
    })
}

/// Returns the track's first-ranked miner as a point to store in its history, once its score rests
/// on enough rounds.
#[must_use]
pub fn present_best(
    state: &State,
    track: TrackState<'_>,
    reported: &Reported,
) -> Option<ProgressPoint> {
    let rows = ranked(state, track, reported);
    rows.first().filter(|first| first.rounds >= ROUNDS_TO_RECORD)?;
    present(state, track, &rows, reported)
}

/// Returns the scores with which the leaders that the ledger remembers have won.
fn wins(track: TrackState<'_>, reports: &TrackReports, reported: &Reported) -> Vec<ProgressPoint> {
    let former = track.former_leaders().iter().filter(|reign| reign.until > Some(reign.since));
    let won = former.chain(track.leader()).filter_map(|reign| {
        let scores = reign_scores(reign, reported)?;
        let epoch = reign.since.get();

        // The ledger does not keep old params, so the next stored point stands for the task.
        let next = reports.history.iter().find(|point| point.epoch >= epoch);
        Some(ProgressPoint {
            epoch,
            score_ppm: scores.score_ppm,
            certified: scores.certified,
            reporting_stake_ppm: scores.reporting_stake_ppm,
            hotkey: Some(reign.hotkey.to_string()),
            metrics: scores.metrics,
            task_version: next.map_or(&reports.task_version, |next| &next.task_version).clone(),
            ..ProgressPoint::default()
        })
    });
    won.collect()
}

fn history(state: &State, mut points: Vec<ProgressPoint>) -> Vec<ProgressPoint> {
    // A node that syncs again has stored points from beyond its state.
    points.retain(|point| point.epoch <= state.epoch().get());
    points.sort_by_key(|point| point.epoch);
    points.dedup_by_key(|point| point.epoch);

    for point in &mut points {
        let hotkey = point.hotkey.as_deref().and_then(|text| text.parse::<Hotkey>().ok());
        let uid = hotkey.and_then(|hotkey| state.uid_of(&hotkey));
        point.uid = uid.map(Uid::get);
        point.name = uid.and_then(|uid| DisplayName::of(state, uid)).map(|shown| shown.name);
    }
    points
}

/// Returns the highest of the scores that rest on enough rounds. The present does not count, because
/// it is not kept, and the record would fall with it.
fn record(
    state: &State,
    track: TrackState<'_>,
    wins: &[ProgressPoint],
    stored: &[ProgressPoint],
) -> Option<ProgressPoint> {
    // Release 0.6.0 stored a subnet's first point after a single round.
    let stored = stored.iter().filter(|point| point.epoch > ROUNDS_TO_RECORD.into());
    let mut points = history(state, stored.cloned().collect());

    if is_competition(state) {
        // A revision restarts the leader's recent score from one round, and the ledger does not say
        // when. So the first point on a new task is left out.
        let mut version = None;
        points.retain(|point| {
            let before = version.replace(point.task_version.clone());
            before.is_none_or(|before| before == point.task_version)
        });
    }

    // A trial can be won after `hold` rounds, but from rules 4 on only if there was no leader.
    let extensions = state.hyperparameters().extensions;
    let is_long = extensions.leader_rule().is_some_and(|it| u32::from(it.hold) >= ROUNDS_TO_RECORD);
    let was_opposed = |win: &ProgressPoint| {
        extensions.rules >= Rules::V4
            && reigns(track).any(|reign| reign.since.get() == win.epoch && reign.lead != 0)
    };
    // Of points with one epoch, the first is kept.
    let wins = wins.iter().filter(|win| is_long || was_opposed(win));
    let points = wins.cloned().chain(points).collect();
    history(state, points).into_iter().max_by_key(|point| point.score_ppm)
}

/// What a track's miners were paid in one epoch.
#[derive(Clone, Copy, Debug)]
pub struct TrackPay<'a> {
    state: &'a State,
    result: &'a EpochResult,
    total: u128,
}

impl<'a> TrackPay<'a> {
    /// Adds up the pay of the track's miners in `result`.
    #[must_use]
    pub fn of(state: &'a State, track: TrackState<'_>, result: &'a EpochResult) -> Self {
        let pay = Self { state, result, total: 0 };
        Self { total: track.miners().map(|uid| u128::from(pay.rao(uid))).sum(), ..pay }
    }

    fn rao(&self, uid: Uid) -> u64 {
        // The uid may have been reassigned after the epoch was paid.
        let paid = self.result.row(uid).filter(|paid| self.state.uid_of(&paid.hotkey) == Some(uid));
        paid.map_or(0, |paid| paid.paid.get())
    }

    /// Returns a miner's share of that pay, in millionths.
    #[must_use]
    pub fn share_ppm(&self, uid: Uid) -> u32 {
        // A miner that has just left the track is not part of the total.
        (u128::from(self.rao(uid)) * 1_000_000 / self.total.max(1)).min(1_000_000) as u32
    }
}

fn add_pay(rows: &mut [RankedMiner], pay: TrackPay<'_>) {
    for row in rows {
        let uid = Uid::new(row.uid);
        row.pay_rao = Amount(pay.rao(uid));
        row.pay_share_ppm = pay.share_ppm(uid);
    }
}

fn to_beat(
    state: &State,
    track: TrackState<'_>,
    rows: &[RankedMiner],
    reported: &Reported,
) -> Option<u32> {
    if is_competition(state) {
        return score_to_beat(state, track, reported).map(|target| target.score_ppm);
    }
    let score = match track.leader_uid() {
        Some(leader) => {
            let score = rows.iter().find(|row| row.uid == leader.get())?.score_ppm?;
            with_margin(state, track, score)
        }
        None => rows.first()?.score_ppm?,
    };
    Some(score.max(track.least_score()))
}

/// Builds a track's ranking from a state, its last epoch's result and the validators' reports.
#[must_use]
pub fn ranking(
    state: &State,
    track: TrackState<'_>,
    result: &EpochResult,
    reported: &Reported,
) -> Ranking {
    let reports = reported.tracks.get(&track.id).cloned().unwrap_or_default();
    let mut miners = ranked(state, track, reported);
    let score_to_beat_ppm = to_beat(state, track, &miners, reported);

    let wins = wins(track, &reports, reported);
    let best = record(state, track, &wins, &reports.history);

    // Of points with one epoch, the first is kept.
    let now = present(state, track, &miners, reported);
    let points = now.into_iter().chain(wins).chain(reports.history);
    let history = history(state, points.collect());

    add_pay(&mut miners, TrackPay::of(state, track, result));
    let unscored = miners.iter().rposition(|row| row.score_ppm.is_some()).map_or(0, |at| at + 1);
    miners[unscored..].sort_by_key(|row| Reverse(row.pay_rao.0));

    let stakes = miners.iter().map(|row| row.reporting_stake_ppm);
    Ranking {
        has_scores: !state.hyperparameters().extensions.external_weights,
        reporting_stake_ppm: stakes.fold(reports.stake_ppm, u32::max),
        miners,
        score_to_beat_ppm,
        best,
        history,
        test_data: reports.test_data,
    }
}
