//! Keeps submissions from making a validator count as idle (`docs/spec/competitions.md`, "Idle
//! validators").

use std::collections::BTreeSet;
use std::sync::MutexGuard;

use ganglion_base::lock;
use ganglion_consensus::ledger::TrackState;
use ganglion_subnet::{Input, evaluations_expire};
use ganglion_types::TrackId;
use ganglion_worker::{Launch, WorkerError, WorkerState};

use crate::rounds::jobs::JobContext;
use crate::rounds::jobs::drawing::{Drawn, MakeError};

impl JobContext {
    /// States that this epoch has no evaluation for a reason that a submission may have caused.
    pub(super) fn excuse_epoch(&self) {
        if evaluations_expire(&self.state) {
            self.driver.input(Input::RoundExcused);
        }
    }

    pub(super) fn touched(&self) -> MutexGuard<'_, BTreeSet<TrackId>> {
        lock(&self.touched)
    }

    /// Restarts each scorer that an answer may have left unable to make tasks in time, and excuses the epoch
    /// while one loads. A scorer that fails in a new process gets neither.
    pub(in crate::rounds::jobs) async fn recover_scorers(&self, drawn: &Drawn) {
        let touched = std::mem::take(&mut *self.touched());
        let mut is_excused = false;
        for (track, error) in &drawn.skipped {
            let Some(scorer) = self.scorer_of(*track) else { continue };
            let is_broken = matches!(
                error,
                MakeError::Behind(_)
                    | MakeError::Worker(
                        WorkerError::Refused { .. }
                            | WorkerError::Malformed { .. }
                            | WorkerError::Timeout { .. }
                    )
            ) && matches!(*scorer.state().borrow(), WorkerState::Ready(_));
            if is_broken && touched.contains(track) {
                scorer.restart().await;
            } else if touched.contains(track) {
                self.touched().insert(*track);
            }

            let is_starting = *scorer.state().borrow() == WorkerState::Starting;
            let may_run = matches!(scorer.launch(), Launch::Run(_));
            is_excused |= is_starting && may_run && scorer.start_failure().is_none();
        }

        let has_work = |id: &TrackId| !TrackState::of(&self.state, *id).contestants().is_empty();
        if is_excused && !drawn.tracks.keys().any(has_work) {
            self.excuse_epoch();
        }
    }
}
