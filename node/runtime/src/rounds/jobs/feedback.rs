//! Sends the results of an epoch to the worker as feedback.

use std::collections::BTreeSet;

use futures::future::join_all;
use ganglion_consensus::ledger::TrackState;
use ganglion_subnet::Feedback;
use ganglion_worker::protocol::{Feedback as WorkerFeedback, FieldRow};

use super::JobContext;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::jobs::feedback";

impl JobContext {
    pub(super) async fn feedback(&self, feedback: &Feedback) {
        join_all(TrackState::all(&self.state).map(|track| self.track_feedback(track, feedback)))
            .await;
    }

    async fn track_feedback(&self, track: TrackState<'_>, feedback: &Feedback) {
        let Some(worker) = self.workers.running().and_then(|all| all.in_track(track.name())) else {
            return;
        };
        let scores = self.view.rounds().latest_scores();
        let scores = scores.and_then(|scores| serde_json::to_value(scores).ok());
        if let Some(message) = worker_feedback(&within(track, feedback.clone()))
            && let Err(error) = worker.feedback(message, scores).await
        {
            tracing::debug!(target: LOG, %error, "failed to deliver feedback to the worker");
        }
    }
}

/// Keeps only this node and the track's miners, and ranks them among themselves.
fn within(track: TrackState<'_>, mut feedback: Feedback) -> Feedback {
    if track.name().is_some() {
        let miners: BTreeSet<_> = track.miners().chain([feedback.uid]).collect();
        feedback.field.retain(|row| miners.contains(&row.uid));

        let mut ranks: Vec<u16> = feedback.field.iter().map(|row| row.rank).collect();
        ranks.sort_unstable();
        for row in &mut feedback.field {
            let better = ranks.partition_point(|rank| *rank < row.rank);
            row.rank = u16::try_from(better + 1).unwrap_or(u16::MAX);
        }
    }
    feedback
}

/// Converts a fraction of 65535 to the float from 0 to 1 that the worker protocol uses.
fn share(value: u16) -> f64 {
    f64::from(value) / f64::from(u16::MAX)
}

fn worker_feedback(feedback: &Feedback) -> Option<WorkerFeedback> {
    let own = feedback.field.iter().find(|performance| performance.uid == feedback.uid)?;

    let best = feedback.field.iter().map(|performance| performance.consensus).max().unwrap_or(0);
    let field = feedback.field.iter().map(|performance| FieldRow {
        uid: performance.uid.get(),
        hotkey: performance.hotkey.to_string(),
        score: score(performance.consensus, best),
        incentive: share(performance.incentive),
        rank: performance.rank.into(),
    });

    Some(WorkerFeedback {
        epoch: feedback.epoch,
        uid: own.uid.get(),
        incentive: share(own.incentive),
        rank: own.rank.into(),
        consensus_weight: share(own.consensus),
        score: score(own.consensus, best),
        field: field.collect(),
    })
}

/// A miner's score is its consensus weight relative to `best`, the highest consensus weight.
fn score(consensus: u16, best: u16) -> Option<f64> {
    (best > 0).then(|| f64::from(consensus) / f64::from(best))
}
