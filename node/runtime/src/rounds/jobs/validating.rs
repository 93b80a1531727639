//! A validator's jobs before scoring: makes the round's tasks, and fetches each miner's answers.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use ganglion_base::lock;
use ganglion_base::units::show_seconds;
use ganglion_consensus::ledger::TrackState;
use ganglion_subnet::{Input, JobId};
use ganglion_types::marking::AUTHORS;
use ganglion_types::{Digest, Epoch, Hotkey, Payload, TrackId, limits};
use ganglion_worker::WorkerError;
use ganglion_worker::protocol::ERROR_CODES;
use tokio::time::Instant;

use super::drawing::{Draw, Drawn, DrawnTrack, MakeError};
use super::{JobContext, SHARED_BYTES};
use crate::rounds::bundles::{Audience, Bundle, FetchError, Samples, SpoolError, Wanted};
use crate::rounds::report::{Cause, assign_worker, worker_problem};

/// One track's tasks in a round, and the answers that were fetched for them.
#[derive(Debug)]
pub(super) struct RoundTasks {
    job: JobId,
    pub(super) track: TrackId,
    /// The epoch in which the tasks were made. The scorer is told this one.
    pub(super) epoch: Epoch,
    /// `false` for another validator's tasks, which the round report does not cover.
    pub(super) is_own: bool,
    pub(super) inputs: Arc<Bundle>,
    pub(super) secrets: Arc<Bundle>,
    /// The tasks as miners get them, with the inputs of all tracks.
    pub(super) published: Arc<Bundle>,
    /// Whether the scorers that made them keep their inputs private.
    pub(super) is_private: bool,
    answers: Mutex<BTreeMap<Hotkey, Bundle>>,
}

impl RoundTasks {
    /// This validator's tasks from an earlier process. They count as private, because the form in
    /// which samples are offered is not stored.
    pub(super) fn restored(track: TrackId, epoch: Epoch, tasks: DrawnTrack) -> Self {
        Self {
            job: JobId(0),
            track,
            epoch,
            is_own: true,
            published: Arc::clone(&tasks.inputs),
            inputs: tasks.inputs,
            secrets: tasks.secrets,
            is_private: true,
            answers: Mutex::default(),
        }
    }

    pub(super) fn answers(&self) -> MutexGuard<'_, BTreeMap<Hotkey, Bundle>> {
        lock(&self.answers)
    }
}

fn full_spool_text(error: &SpoolError) -> String {
    format!("the tasks cannot be stored: {error}. Free some disk space")
}

impl JobContext {
    /// Generates the round's tasks and returns their inputs as payloads. The list is empty on
    /// failure.
    pub(super) async fn make_tasks(
        &self,
        job: JobId,
        draw: Draw,
        deadline: Instant,
    ) -> Vec<Payload> {
        // Free the spool space of the previous round's bundles first.
        self.made().clear();
        let Some(worker) = self.workers.scorer() else {
            self.worker_problem();
            return Vec::new();
        };
        self.view.set_worker(worker);
        assign_worker(worker, &self.state, self.view.read(|now| now.uid()));

        let began = Instant::now();
        let drawn = self.draw(draw, deadline).await;
        drawn.skipped.iter().for_each(|(track, error)| self.report_no_tasks(*track, error));
        if self.is_competition() {
            self.recover_scorers(&drawn).await;
        } else {
            self.report_draws(&drawn, began, deadline);
        }
        let is_full = drawn.skipped.values().any(|error| matches!(error, MakeError::Spool(_)));
        if is_full && drawn.tracks.is_empty() {
            self.free_spool();
        }

        self.publish(job, draw, drawn).await.unwrap_or_else(|error| {
            self.problem(Cause::Storage, full_spool_text(&error));
            self.free_spool();
            Vec::new()
        })
    }

    /// Tells a track's queue if its `make_task` failed, so that it can restart a damaged scorer.
    fn report_draws(&self, drawn: &Drawn, began: Instant, deadline: Instant) {
        // A draw that ends long after its deadline shows that this node was paused, not its scorer.
        let allowed = deadline.saturating_duration_since(began);
        if Instant::now() > deadline + allowed / 2 {
            return;
        }

        for (track, queue) in &self.scoring {
            match drawn.skipped.get(track) {
                Some(MakeError::Worker(error)) => queue.fail_draw(began, error.clone()),
                Some(MakeError::Behind(_)) => {
                    // The track was given up early, and may only be slower than the others. It has
                    // failed if it cannot make even one task, which may wait behind the first call.
                    let Some(scorer) = self.scorer_of(*track) else { continue };
                    let scorer = scorer.in_epoch(self.epoch().get());
                    let queue = queue.clone();
                    tokio::spawn(async move {
                        let latest = deadline + allowed;
                        if let Err(error) = scorer.make_tasks_until([0; 32], 0, 0..1, latest).await
                        {
                            queue.fail_draw(began, error);
                        }
                    });
                }
                _ => {}
            }
        }
    }

    async fn publish(
        &self,
        job: JobId,
        draw: Draw,
        drawn: Drawn,
    ) -> Result<Vec<Payload>, SpoolError> {
        let Some(published) = self.join(&drawn).await? else { return Ok(Vec::new()) };
        let payloads = self.publishable_tasks(&published).await?;
        self.store_tasks(job, draw, drawn, &published);
        // A competition's tasks stay secret until their round ends, since new entries can join it.
        let made = TrackState::active(&self.state).find_map(|track| self.tasks_of(job, track.id));
        if let Some(made) = made.filter(|made| made.is_private || !self.is_competition()) {
            self.offer_samples(&made);
        }

        self.report(|round| round.made(draw.count));
        self.workers.service().follow(&self.state);
        self.workers.service().round_began.notify_one();
        Ok(payloads)
    }

    /// Returns whether any track's inputs are private. A published task has those of all tracks.
    fn has_private_inputs(&self) -> bool {
        let mut scorers = TrackState::active(&self.state).filter_map(|it| self.scorer_of(it.id));
        scorers.any(|scorer| {
            scorer.withholds_texts() || (self.is_competition() && scorer.has_feature(ERROR_CODES))
        })
    }

    /// Lets any peer ask for one of `tasks`, unless they are private.
    pub(super) fn offer_samples(&self, tasks: &RoundTasks) {
        self.blobs.bundles.set_samples(if tasks.is_private {
            Samples::Packaged(self.workers.packages().and_then(|all| all.sample(&self.state)))
        } else {
            Samples::Tasks(Arc::clone(&tasks.published))
        });
    }

    /// Names the tracks for which `job` made no tasks, if there are any.
    pub(super) fn skipped_tracks(&self, job: JobId) -> Option<Input> {
        let active = self.state.tracks().active().map(|(track, _)| track);
        let tracks: Vec<_> = active.filter(|track| self.tasks_of(job, *track).is_none()).collect();
        (!tracks.is_empty()).then_some(Input::TracksSkipped(tracks))
    }

    async fn publishable_tasks(&self, inputs: &Arc<Bundle>) -> std::io::Result<Vec<Payload>> {
        if !self.task().uses_bundles() {
            return self.as_blobs(inputs, SHARED_BYTES).await;
        }
        Ok(inputs.inline(limits::BUNDLES_INLINE_BYTES).await?.unwrap_or_else(|| {
            vec![self.blobs.bundles.offer(self.epoch(), Arc::clone(inputs), Audience::Participants)]
        }))
    }

    fn report_no_tasks(&self, track: TrackId, error: &MakeError) {
        let (cause, message) = match error {
            MakeError::Worker(WorkerError::NotReady { .. }) => return self.scorer_problem(track),
            MakeError::Behind(_) => worker_problem(self.scorer_of(track).as_ref())
                .unwrap_or_else(|| (Cause::NoTasks, error.to_string())),
            MakeError::TooLarge(_) => (Cause::NoTasks, error.to_string()),
            MakeError::Worker(WorkerError::Timeout { .. }) => {
                let time = show_seconds(self.schedule().commit);
                let message = format!(
                    "make_task was too slow: tasks must be made, sent and answered within {time}"
                );
                (Cause::NoTasks, message)
            }
            MakeError::Worker(error) => (
                Cause::NoTasks,
                format!("make_task failed: {}. See the node's log", error.detail()),
            ),
            MakeError::Conflict(conflict) => {
                (Cause::ScorerFailed, format!("this validator makes no tasks: {conflict}"))
            }
            MakeError::Spool(error) => (Cause::Storage, full_spool_text(error)),
        };
        self.track_problem(track, cause, message);
    }

    /// Abandons a competition's unfinished round, which may hold the space that new tasks need.
    fn free_spool(&self) {
        if let Ok(Some(history)) = self.history.try_lock().as_deref_mut() {
            history.abandon();
        }
    }

    /// Returns the number of task batches that share the spool in one round.
    pub(super) fn batches_scored(&self) -> usize {
        if self.is_marking() { 1 + AUTHORS } else { 1 }
    }

    pub(super) fn made(&self) -> MutexGuard<'_, Vec<Arc<RoundTasks>>> {
        lock(&self.made)
    }

    /// Stores generated tasks until the next round starts.
    pub(super) fn store_tasks(
        &self,
        job: JobId,
        draw: Draw,
        drawn: Drawn,
        published: &Arc<Bundle>,
    ) {
        for (track, DrawnTrack { inputs, secrets }) in drawn.tracks {
            self.made().push(Arc::new(RoundTasks {
                job,
                track,
                epoch: self.epoch(),
                is_own: draw.is_own,
                inputs,
                secrets,
                published: Arc::clone(published),
                is_private: self.has_private_inputs(),
                answers: Mutex::default(),
            }));
        }
    }

    /// Returns the tasks that `job` generated for a track, if they belong to the current round.
    pub(super) fn tasks_of(&self, job: JobId, track: TrackId) -> Option<Arc<RoundTasks>> {
        self.made().iter().rfind(|made| made.job == job && made.track == track).cloned()
    }

    /// Fetches a miner's bundle of answers for scoring. Returns each answer's digest and size, or
    /// an empty list on failure.
    pub(super) async fn fetch_answers(
        &self,
        made: JobId,
        miner: Hotkey,
        digest: Digest,
        size: u64,
        deadline: Instant,
    ) -> Vec<Payload> {
        let Some(uid) = self.state.uid_of(&miner) else { return Vec::new() };
        let track = TrackState::of_miner(&self.state, uid);
        let Some(made) = self.tasks_of(made, track.id) else { return Vec::new() };

        let bundles = track.miners().count() * self.track_count() * self.batches_scored();
        let wanted = Wanted {
            peer: miner,
            digest,
            size,
            count: made.inputs.index.count(),
            limit: self.task().output_limit() as usize,
            // Answers get half of the spool. The other half is for tasks and secrets.
            allowance: self.blobs.bundles.spool.share(2 * bundles),
            deadline,
        };

        let fetched = async {
            let bundle = self.fetcher.fetch(wanted).await?;
            let outputs = self.digests(&bundle).await.map_err(SpoolError::from)?;
            made.answers().insert(miner, bundle);
            Ok(outputs)
        };
        fetched.await.unwrap_or_else(|error: FetchError| {
            if made.is_own {
                self.report(|round| round.miner_problem(&miner, error.to_string()));
            }
            if let FetchError::Spool(error) = error {
                let message =
                    format!("a miner's answers cannot be stored: {error}. Free some disk space");
                self.problem(Cause::Storage, message);
            }
            Vec::new()
        })
    }

    pub(super) async fn digests(&self, bundle: &Bundle) -> std::io::Result<Vec<Payload>> {
        let mut outputs = Vec::with_capacity(bundle.index.count());
        for task in 0..bundle.index.count() {
            let _reserved = self.reserve(bundle.len(task)).await;
            let bytes = bundle.read(task).await?;
            let digest = Digest::new(*blake3::hash(&bytes).as_bytes());
            let size = bytes.len() as u64;
            outputs.push(if size == 0 { Payload::EMPTY } else { Payload::Blob { digest, size } });
        }
        Ok(outputs)
    }
}
