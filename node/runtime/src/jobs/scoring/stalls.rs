//! Finds and bars the miners whose answers stall the scorer.
//!
//! A slow scorer looks like a stalled one, so calls get a time limit only after a round in which
//! scoring stopped. The limit is lifted again if it catches no miner.

use std::collections::BTreeMap;
use std::time::Duration;

use ganglion_services::rounds::Cause;
use ganglion_subnet::Response;
use ganglion_types::Hotkey;
use tokio::time::Instant;

use super::{ScoreError, Scoring, Tally};

/// A call's time limit is the round's scoring time divided by this.
const LIMIT_DIVISOR: u32 = 10;
/// An answer counts as stalling only if another earns a score this many times faster.
const SLOWNESS: u32 = 8;
/// Maximum length of a bar, in epochs.
const BAR_MAX: u64 = 255;
/// Epochs after a bar's end from which the next one is short again.
const FORGOTTEN_AFTER: u64 = 1_024;

/// What a validator remembers about stalls between rounds.
#[derive(Debug, Default)]
pub(in crate::jobs) struct Stalls {
    is_limited: bool,
    /// The last bar of each miner. Only miners with a uid have an entry.
    bars: BTreeMap<Hotkey, Bar>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Bar {
    epochs: u64,
    last_epoch: u64,
}

impl Stalls {
    /// Returns the time limit of a call, in a round that has `time` for scoring.
    pub(super) fn limit(&self, time: Duration) -> Option<Duration> {
        self.is_limited.then_some(time / LIMIT_DIVISOR)
    }

    pub(super) fn is_barred(&self, miner: &Hotkey, epoch: u64) -> bool {
        self.bars.get(miner).is_some_and(|bar| epoch <= bar.last_epoch)
    }

    /// Bars a miner for 1, 3, 7 and up to [`BAR_MAX`] epochs after `epoch`.
    fn bar(&mut self, miner: Hotkey, epoch: u64) {
        let bar = self.bars.entry(miner).or_default();
        if epoch > bar.last_epoch + FORGOTTEN_AFTER {
            bar.epochs = 0;
        }
        bar.epochs = (2 * bar.epochs + 1).min(BAR_MAX);
        bar.last_epoch = epoch + bar.epochs;
    }

    /// Decides whether the next round's calls have a limit, and forgets miners without a uid.
    pub(super) fn end_round(&mut self, tally: &Tally, has_uid: impl Fn(&Hotkey) -> bool) {
        self.bars.retain(|miner, _| has_uid(miner));
        if tally.has_hit_limit {
            self.is_limited = tally.has_found_stall;
        } else if tally.has_stopped() {
            self.is_limited = true;
        }
    }
}

impl Tally {
    /// Returns whether tasks are left although no call has returned for half of the scoring time.
    fn has_stopped(&self) -> bool {
        let is_idle = self.last_reply.is_none_or(|at| at.elapsed() >= self.time / 2);
        is_idle && self.unfinished().next().is_some()
    }
}

impl Scoring<'_> {
    /// Makes a call beside others. If it exceeds the limit, it is repeated alone.
    pub(super) async fn shared_call(
        &self,
        task: usize,
        miners: &[usize],
    ) -> Result<(), ScoreError> {
        let shared = self.context.scorer_lock.read().await;
        let limit = self.tally().limit;
        let result = self.call(task, miners, limit).await;
        drop(shared);
        if matches!(result, Err(ScoreError::Stalled)) {
            return self.exclusive_call(task, miners).await;
        }
        result
    }

    /// Makes a call with no other in flight. If it exceeds the limit, it is repeated without the
    /// answers that stall.
    pub(super) async fn exclusive_call(
        &self,
        task: usize,
        miners: &[usize],
    ) -> Result<(), ScoreError> {
        let _exclusive = self.context.scorer_lock.write().await;
        self.clear_stalled_calls().await;
        let limit = self.tally().limit;
        match (self.call(task, miners, limit).await, limit) {
            (Err(ScoreError::Stalled), Some(limit)) => {
                self.find_stalls(task, limit).await;
                self.call(task, miners, None).await
            }
            (result, _) => result,
        }
    }

    async fn clear_stalled_calls(&self) {
        if self.worker.has_overdue_call() {
            self.worker.clone().unblock().await;
        }
    }

    /// Tries each answer to `task` alone, and discards the scores.
    async fn find_stalls(&self, task: usize, limit: Duration) {
        let excluded = self.tally().excluded.clone();
        let mut miners: Vec<usize> =
            (0..self.responses.len()).filter(|miner| !excluded.contains(miner)).collect();
        // In a fixed order, a few miners could use up the time before any other is tried.
        fastrand::shuffle(&mut miners);
        let mut suspects = Vec::new();
        let mut has_quick_answer = false;
        for miner in miners {
            self.clear_stalled_calls().await;
            match self.assess(task, &[miner], Some(limit)).await {
                Ok(((scored, ..), time)) => {
                    let has_score = scored.scores.iter().flatten().any(|score| *score > 0);
                    has_quick_answer |= has_score && time <= limit / SLOWNESS;
                }
                Err(ScoreError::Stalled) => suspects.push(miner),
                Err(_) => {}
            }
            if has_quick_answer {
                suspects.drain(..).for_each(|miner| self.bar(miner));
            }
        }
        self.clear_stalled_calls().await;
        let tally = &mut *self.tally();
        if !tally.has_found_stall {
            tally.limit = None;
        }
    }

    fn bar(&self, miner: usize) {
        let Response { hotkey, uid, .. } = &self.responses[miner];
        self.context.stalls().bar(*hotkey, self.context.epoch().get());
        self.exclude_for_stall(miner);
        self.tally().has_found_stall = true;
        let message = format!(
            "an answer of uid {uid} stalled the scorer. Limit the scorer's time for each answer"
        );
        self.report(|round| round.problem(Cause::ScorerSlow, message));
    }

    /// Leaves out the miners that earlier rounds have barred.
    pub(super) fn apply_bars(&self) {
        let epoch = self.context.epoch().get();
        for (miner, response) in self.responses.iter().enumerate() {
            let is_barred = self.context.stalls().is_barred(&response.hotkey, epoch);
            if is_barred {
                self.exclude_for_stall(miner);
            }
        }
    }

    fn exclude_for_stall(&self, miner: usize) {
        self.tally().excluded.insert(miner);
        self.tally().stalling.insert(miner);
        let message = "it is not scored, because one of its answers stalled the scorer";
        self.report(|round| round.miner_problem(&self.responses[miner].hotkey, message.into()));
    }

    /// Returns the deadline of a call that starts now. A scorer that is restarting gets its time
    /// once it is ready.
    pub(super) async fn call_deadline(
        &self,
        limit: Option<Duration>,
    ) -> Result<Instant, ScoreError> {
        let Some(limit) = limit else { return Ok(self.deadline) };
        self.worker.ready(self.deadline.saturating_duration_since(Instant::now())).await?;
        Ok(self.deadline.min(Instant::now() + limit))
    }
}

#[cfg(test)]
mod tests {
    use ganglion_services::fixture::hotkey;

    use super::*;

    const TIME: Duration = Duration::from_secs(10);

    #[test]
    fn the_limit_follows_a_stopped_round_and_ends_if_it_catches_nobody() {
        let mut stalls = Stalls::default();
        let mut is_limited_after = |tally: Tally| {
            stalls.end_round(&Tally { open: vec![1], time: TIME, ..tally }, |_| true);
            stalls.limit(TIME).is_some()
        };
        assert!(!is_limited_after(Tally { last_reply: Some(Instant::now()), ..Tally::default() }));
        assert!(is_limited_after(Tally::default()));
        let caught = Tally { has_hit_limit: true, has_found_stall: true, ..Tally::default() };
        assert!(is_limited_after(caught));
        assert!(!is_limited_after(Tally { has_hit_limit: true, ..Tally::default() }));
    }

    #[test]
    fn each_bar_is_longer_and_ends_with_the_uid() {
        let mut stalls = Stalls::default();
        for epochs in [1, 3, 7, 15, 31, 63, 127, 255, 255] {
            stalls.bar(hotkey(1), 10);
            assert!(stalls.is_barred(&hotkey(1), 10 + epochs));
            assert!(!stalls.is_barred(&hotkey(1), 11 + epochs));
        }
        stalls.bar(hotkey(1), 2_000);
        assert!(!stalls.is_barred(&hotkey(1), 2_002));
        stalls.end_round(&Tally::default(), |_| false);
        assert!(!stalls.is_barred(&hotkey(1), 10));
    }
}
