//! A validator's last job of a round: has the worker score every answer.
//!
//! This module calls the worker and words the round report. What the replies count for is decided
//! in [`ganglion_subnet::scoring`]. [`batch`] holds one batch's answers and the replies so
//! far. [`host`] makes the calls for miners' answers, and [`submission`] those of a competition.

mod accounts_file;
mod batch;
mod calls;
mod canary;
mod host;
mod queue;
mod submission;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use ganglion_base::units::show_seconds;
use ganglion_consensus::ledger::TrackState;
use ganglion_subnet::queue::Status;
use ganglion_subnet::scoring::{EqualAnswers, RoundResult, ScoringRules, Weighing};
use ganglion_subnet::{JobId, Response};
use ganglion_types::{Hotkey, TrackId};
use ganglion_worker::WorkerHandle;
use ganglion_worker::protocol::{PROBES, SAMPLING};
use tokio::time::Instant;

use self::batch::OpenBatch;
use super::validating::RoundTasks;
use super::{JobContext, call_concurrency, weighing};
use crate::rounds::report::{Cause, Measured};

pub(super) use self::batch::ScoredBatch;
pub(super) use self::queue::ScoringQueue;

/// A service factor below this is shown as a problem in the miner's row of the round report.
const POOR_SERVICE: f64 = 0.9;

/// The scored batch of one track's miners.
pub(super) struct ScoredTrack {
    id: TrackId,
    /// The number of tasks in the batch.
    tasks: usize,
    responses: Vec<Response>,
    pub(super) batch: ScoredBatch,
}

impl JobContext {
    /// Scores the answers to the validator's own tasks, and then asks for the scorer's weights if it
    /// sets any. Both end by `deadline`.
    pub(super) async fn score(
        &self,
        made: JobId,
        responses: &[Response],
        deadline: Instant,
    ) -> RoundResult {
        let weigher = self.weigher();
        let scoring_ends =
            if weigher.is_some() { weighing::scoring_ends(deadline) } else { deadline };
        let tracks = self.score_tracks(made, None, responses, scoring_ends).await;
        let has_failed = tracks.iter().any(|track| track.batch.has_scorer_failed());

        let mut result = RoundResult::default();
        if !tracks.is_empty() {
            let factors = self.service_factors(responses);
            let mut scored_tasks = 0;
            for track in tracks {
                let track_result = track.batch.result();
                scored_tasks = scored_tasks.max(self.scored_tasks(&track, &track_result));
                self.report_track(track, &track_result);
                result.add_track(track_result);
            }
            self.report(|round| round.scored(scored_tasks));
            result.apply_service_factors(ScoringRules::of(&self.state), &factors);
        }

        if let Some(worker) = weigher {
            let weighing = self.weigh(worker, responses, &result, deadline).await;
            // A worker that cannot score must not renew its weights from old results.
            result.weighing = Some(if has_failed { Weighing::Failed } else { weighing });
        }
        result
    }

    /// Returns the number of a track's tasks that the round report shows as scored.
    fn scored_tasks(&self, track: &ScoredTrack, result: &RoundResult) -> usize {
        // A worker that sets its own weights may leave answers unscored until their truth is known.
        if self.weigher().is_some() && !track.responses.is_empty() {
            return track.tasks - track.batch.counted.unfinished.len();
        }
        let has_score = |task: &usize| result.miners().any(|(_, row)| row[*task].score().is_some());
        (0..track.tasks).filter(has_score).count()
    }

    /// Adds a track's problems, and each miner's reasons and figures, to the round report.
    fn report_track(&self, track: ScoredTrack, result: &RoundResult) {
        let ScoredTrack { id, tasks, responses, mut batch } = track;
        if batch.tally.handled() == 0 && batch.has_only_excluded(&responses) {
            let message = "no answer was scored: only suspended (barred) or paused miners answered";
            self.track_problem(id, Cause::NoAnswers, message.into());
        }

        if batch.has_mostly_errors()
            && let Some(error) = batch.raised.take()
        {
            let message = format!("the scorer failed on most answers: {error}. See the node's log");
            self.track_problem(id, Cause::ScorerFailed, message);
        }

        let times = responses.iter().enumerate();
        let times: Vec<_> = times.filter_map(|(at, it)| Some((batch.time_of(at)?, it))).collect();
        self.report(|round| {
            times.iter().for_each(|(time, it)| round.miner_timed(&it.hotkey, *time))
        });

        let unscored = batch.counted.miners.iter().filter(|it| **it == Status::Waiting).count();
        let finished = tasks - batch.counted.unfinished.len();
        if (finished < tasks || 2 * unscored > responses.len()) && !batch.is_failure_reported {
            let shown =
                |time: Duration| show_seconds(time.as_millis().try_into().unwrap_or(u64::MAX));
            let time = shown(batch.time);
            let miners = responses.len();
            let done = if finished < tasks {
                format!("it finished {finished} of {tasks} tasks in {time}")
            } else {
                format!("it finished {} of {miners} miners in {time}", miners - unscored)
            };
            let total: Duration = times.iter().map(|(time, _)| *time).sum();
            let dearest = times.iter().find(|(time, _)| miners > 1 && *time > total * 2 / 3);
            let dearest = dearest.map_or_default(|(time, Response { uid, .. })| {
                format!(", and the answers of uid {uid} took {}", shown(*time))
            });
            let message = format!(
                "the scorer was too slow: {done}{dearest}. Use a faster scorer, or let it handle more calls concurrently"
            );
            self.track_problem(id, Cause::ScorerSlow, message);
        }

        self.report_reasons(&mut batch, &responses, result);
        self.report_quality(&responses, result, batch.take_metrics());
    }

    /// Records how good each miner's answers were, whatever else its pay depends on. So neither
    /// service factors nor the splitting of equal answers apply here.
    fn report_quality(&self, responses: &[Response], result: &RoundResult, metrics: Vec<Measured>) {
        let miners: Vec<Hotkey> = responses.iter().map(|response| response.hotkey).collect();
        let means = result.means(&miners, responses, &EqualAnswers::default()).unwrap_or_default();
        let mut metrics: BTreeMap<_, _> = miners.into_iter().zip(metrics).collect();

        self.report(|round| {
            for mean in means {
                let own = metrics.remove(&mean.miner).unwrap_or_default();
                round.miner_measured(mean.miner, Measured { score: mean.score, ..own });
            }
        });
    }

    /// Scores all tracks at once, on the `selected` tasks or else on all. Void tracks are left out.
    pub(super) async fn score_tracks(
        &self,
        made: JobId,
        selected: Option<&[usize]>,
        responses: &[Response],
        deadline: Instant,
    ) -> Vec<ScoredTrack> {
        let tracks = TrackState::active(&self.state).map(|track| async move {
            let made = self.tasks_of(made, track.id)?;
            let mut responses = responses.to_vec();
            responses.retain(|miner| TrackState::of_miner(&self.state, miner.uid).id == track.id);

            let tasks = made.inputs.index.count();
            let selected = selected.map_or_else(|| (0..tasks).collect(), <[usize]>::to_vec);
            let batch = self.score_batch(&made, selected, &responses, deadline).await?;
            Some(ScoredTrack { id: track.id, tasks, responses, batch })
        });
        join_all(tracks).await.into_iter().flatten().collect()
    }

    /// Has the worker score the answers to `tasks`. Returns `None` if the worker is down or
    /// declares the round void.
    pub(super) async fn score_batch(
        &self,
        made: &RoundTasks,
        tasks: Vec<usize>,
        responses: &[Response],
        deadline: Instant,
    ) -> Option<ScoredBatch> {
        let batch = OpenBatch::new(self, made, tasks, responses, deadline).await?;
        let Ok(concurrency) = call_concurrency(&batch.worker, deadline).await else {
            self.scorer_problem(made.track);
            return None;
        };

        let scored = if self.is_competition() {
            let scored = batch.score_submission(concurrency).await;
            // The caller may score them again, in a new process.
            *made.answers() = batch.bundles;
            scored
        } else {
            self.scoring.get(&made.track)?.score(batch).await?
        };

        if let Some(reason) = scored.tally.void_reason() {
            let (cause, what) = if !made.is_own {
                (Cause::NotMarked, "another validator's tasks could not be scored")
            } else if self.is_competition() {
                (Cause::ScorerFailed, "a submission was not scored")
            } else {
                (Cause::ScorerFailed, "the round is void")
            };
            self.track_problem(made.track, cause, format!("{what}: {reason}"));
            return None;
        }
        Some(scored)
    }

    /// Updates the service factors and returns one per response, in millionths. The list is empty if
    /// the scorer has no probes and no users' calls are recorded.
    fn service_factors(&self, responses: &[Response]) -> Vec<(Hotkey, i64)> {
        let service = self.workers.service();
        let mut scorers = self.scoring.keys().filter_map(|track| self.scorer_of(*track));
        let has_probes = scorers.any(|worker| worker.has_feature(PROBES));
        if !has_probes && !service.has_calls() {
            return Vec::new();
        }

        let answered = responses
            .iter()
            .filter(|response| response.outputs.iter().any(|output| !output.is_empty()));
        let answered: BTreeSet<_> = answered.map(|response| response.hotkey).collect();
        service.round_scored(|miner| answered.contains(miner));

        let mut factors = Vec::with_capacity(responses.len());
        for Response { hotkey, .. } in responses {
            let (factor, reason) = service.factor(hotkey);
            self.report(|round| {
                round.miner_service(hotkey, factor);
                if factor < POOR_SERVICE {
                    round.miner_problem(hotkey, reason);
                }
            });
            factors.push((*hotkey, millionths(factor)));
        }
        factors
    }
}

/// Limits a sampling scorer to one call at a time. Otherwise a miner could choose the sample by
/// making its other answers slow to read.
fn slots(worker: &WorkerHandle, concurrency: usize) -> usize {
    if worker.has_feature(SAMPLING) { 1 } else { concurrency }
}

#[allow(clippy::cast_possible_truncation, reason = "a service factor is between 0 and 1")]
fn millionths(factor: f64) -> i64 {
    (factor * 1e6).round() as i64
}
