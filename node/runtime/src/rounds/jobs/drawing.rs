//! Draws a round's tasks for every track, and joins their inputs for publication.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use ganglion_base::units::show_seconds;
use ganglion_consensus::ledger::TrackState;
use ganglion_types::sign::tagged_hash;
use ganglion_types::{Digest, TrackId};
use ganglion_worker::WorkerError;
use tokio::time::{Instant, timeout_at};

use super::{CALL_BYTES, JobContext, call_concurrency, feature_conflict};
use crate::rounds::bundles::{Bundle, BundleWriter, SpoolError};

/// The values from which a worker generates a round's tasks.
#[derive(Clone, Copy, Debug)]
pub(super) struct Draw {
    pub(super) seed: Digest,
    pub(super) round: u32,
    /// The number of tasks.
    pub(super) count: u32,
    /// `false` for another validator's tasks.
    pub(super) is_own: bool,
}

/// The tasks of one track.
pub(super) struct DrawnTrack {
    pub(super) inputs: Arc<Bundle>,
    pub(super) secrets: Arc<Bundle>,
}

/// The tasks of each active track, or the reason why it has none.
#[derive(Default)]
pub(super) struct Drawn {
    pub(super) tracks: BTreeMap<TrackId, DrawnTrack>,
    pub(super) skipped: BTreeMap<TrackId, MakeError>,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum MakeError {
    #[error(transparent)]
    Worker(#[from] WorkerError),
    #[error(transparent)]
    Spool(#[from] SpoolError),
    #[error("{0}")]
    Conflict(&'static str),
    #[error("make_task was too slow: it must finish within {} of the fastest track", show_seconds(*.0))]
    Behind(u64),
    #[error(
        "the tracks' inputs of one task have {0} bytes together. Raise max_input_bytes, or make them smaller"
    )]
    TooLarge(usize),
}

impl JobContext {
    /// Draws all tracks at once. When one has its tasks, the others get a quarter of the miners'
    /// time, so that a track that hangs leaves them the rest.
    pub(super) async fn draw(&self, draw: Draw, deadline: Instant) -> Drawn {
        // A marker's scorers are busy with its own round.
        let patience_ms = self.schedule().commit / if draw.is_own { 4 } else { 2 };
        let patience = Duration::from_millis(patience_ms);

        let mut drawn = Drawn::default();
        let mut pending = FuturesUnordered::new();
        for track in TrackState::active(&self.state) {
            drawn.skipped.insert(track.id, MakeError::Behind(patience_ms));
            pending.push(async move { (track.id, self.draw_track(track, draw, deadline).await) });
        }

        let mut cutoff = deadline + patience;
        while let Ok(Some((track, result))) = timeout_at(cutoff, pending.next()).await {
            match result {
                Ok(tasks) => {
                    let left = deadline.saturating_duration_since(Instant::now());
                    cutoff = cutoff.min(Instant::now() + patience.min(left / 2));
                    drawn.skipped.remove(&track);
                    drawn.tracks.insert(track, tasks);
                }
                Err(error) => drop(drawn.skipped.insert(track, error)),
            }
        }

        if self.has_tracks() {
            (0..draw.count as usize).for_each(|task| self.fit(&mut drawn, task));
        }
        drawn
    }

    /// A worker that supports task ranges is asked for chunks that fit the memory budget.
    async fn draw_track(
        &self,
        track: TrackState<'_>,
        draw: Draw,
        deadline: Instant,
    ) -> Result<DrawnTrack, MakeError> {
        let Draw { seed, round, count, is_own } = draw;
        // Tasks are regenerated within their own epoch, so a marking validator passes the same
        // epoch as their author did.
        let worker = self.scorer_of(track.id).ok_or(WorkerError::Stopped)?;
        let worker = worker.in_epoch(self.epoch().get());
        if self.track_count() > 1
            && let Some(reason) = worker.start_failure()
        {
            // Waiting for it would take time from the other tracks in every round.
            return Err(WorkerError::NotReady { reason }.into());
        }

        if is_own && let Some(queue) = self.scoring.get(&track.id) {
            queue.await_recovery(&worker, deadline).await?;
        }
        call_concurrency(&worker, deadline).await?;
        if let Some(conflict) = feature_conflict(&worker, self.state.hyperparameters()) {
            return Err(MakeError::Conflict(conflict));
        }

        // With one seed, a track's inputs could give away the secrets of another.
        let seed = track.name().map_or(seed, |name| {
            tagged_hash("ganglion/track-seed", &[seed.as_bytes(), name.as_bytes()])
        });
        let each = worker.payloads().input + worker.payloads().secret();
        let step = if worker.makes_task_ranges() { CALL_BYTES as usize / each } else { usize::MAX };
        let step = u32::try_from(step).unwrap_or(count).max(1);

        let mut inputs = self.task_writer(count as usize, self.track_count());
        let mut secrets = self.task_writer(count as usize, self.track_count());
        for start in (0..count).step_by(step as usize) {
            let range = start..count.min(start.saturating_add(step));
            let tasks = worker.make_tasks_until(*seed.as_bytes(), round.into(), range, deadline);
            for (number, task) in (start as usize..).zip(tasks.await?) {
                inputs.put(number, task.input).await?;
                secrets.put(number, task.secret).await?;
            }
        }
        Ok(DrawnTrack { inputs: Arc::new(inputs.finish()), secrets: Arc::new(secrets.finish()) })
    }

    /// Returns a writer for one of `parts` bundles of a kind. Inputs, secrets and, with tracks, the
    /// joined inputs share half of the spool.
    pub(super) fn task_writer(&self, count: usize, parts: usize) -> BundleWriter {
        let spool = &self.blobs.bundles.spool;
        let kinds = if self.has_tracks() { 3 } else { 2 };
        BundleWriter::new(spool, count, spool.share(2 * kinds * parts * self.batches_scored()))
    }

    /// The start of a track's entry in a joined task. Its name needs no escapes.
    fn entry_key(&self, track: TrackId) -> String {
        format!("\"{}\":", TrackState::of(&self.state, track).name().unwrap_or_default())
    }

    /// Skips the tracks with the largest inputs until the joined task is within its limit.
    fn fit(&self, drawn: &mut Drawn, task: usize) {
        let mut sizes: Vec<_> = (drawn.tracks.iter())
            .map(|(track, tasks)| {
                (self.entry_key(*track).len() + tasks.inputs.len(task) + 1, *track)
            })
            .collect();
        sizes.sort_unstable();

        let mut total = 1 + sizes.iter().map(|(bytes, _)| bytes).sum::<usize>();
        while total > self.task().input_limit() as usize
            && let Some((bytes, track)) = sizes.pop()
        {
            drawn.tracks.remove(&track);
            drawn.skipped.insert(track, MakeError::TooLarge(total));
            total -= bytes;
        }
    }

    /// Returns the tasks to publish, if any. With tracks, each is an object of inputs by name.
    pub(super) async fn join(&self, drawn: &Drawn) -> Result<Option<Arc<Bundle>>, SpoolError> {
        let Some(first) = drawn.tracks.values().next() else { return Ok(None) };
        if !self.has_tracks() {
            return Ok(Some(Arc::clone(&first.inputs)));
        }

        let count = first.inputs.index.count();
        let mut joined = self.task_writer(count, 1);
        for task in 0..count {
            let mut object = Vec::new();
            for (track, tasks) in &drawn.tracks {
                object.push(if object.is_empty() { b'{' } else { b',' });
                object.extend(self.entry_key(*track).into_bytes());
                object.extend(tasks.inputs.read(task).await?);
            }
            object.push(b'}');
            joined.put(task, object).await?;
        }
        Ok(Some(Arc::new(joined.finish())))
    }
}
