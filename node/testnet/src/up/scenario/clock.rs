//! Follows the subnet's epochs more closely than the polls of all nodes do.

use std::sync::Arc;
use std::time::Duration;

use ganglion_api::Client;
use ganglion_base::units::now_ms;
use ganglion_subnet::Schedule;

use super::stage::Stage;
use crate::events::Phase;
use crate::timeline::Moment;

/// Time between polls while the next epoch may open at any moment, and otherwise.
const POLL_MS: (u64, u64) = (40, 500);
/// On loopback, agreement is over so soon that an event must begin just before it.
const AGREEMENT_LEAD_MS: u64 = 100;

#[derive(Clone, Copy, Debug)]
pub(super) struct Clock {
    /// The open epoch and its beginning. The epoch is 0 before genesis.
    pub(super) opened: Moment,
    /// The end of its window, in Unix milliseconds.
    deadline_ms: u64,
    pub(super) schedule: Schedule,
}

impl Clock {
    pub(super) const fn new(schedule: Schedule) -> Self {
        Self { opened: Moment { epoch: 0, time_ms: 0 }, deadline_ms: u64::MAX, schedule }
    }

    pub(super) fn now(&self) -> Moment {
        Moment { epoch: self.opened.epoch, time_ms: now_ms() }
    }

    pub(super) const fn open(&mut self, epoch: u64, time_ms: u64) {
        if epoch > self.opened.epoch {
            self.opened = Moment { epoch, time_ms };
            self.deadline_ms = time_ms + self.schedule.epoch;
        }
    }

    pub(super) fn has_reached(&self, epoch: u64, phase: Phase, time_ms: u64) -> bool {
        let begins = match phase {
            Phase::Agreement => self.deadline_ms.saturating_sub(AGREEMENT_LEAD_MS),
            _ => self.opened.time_ms + phase.offset(&self.schedule),
        };
        (self.opened.epoch, time_ms) >= (epoch, begins)
    }
}

/// Keeps the stage's clock in step with a validator, and never returns.
pub(super) async fn follow(stage: Arc<Stage>) {
    loop {
        let mut pause = POLL_MS.1;
        if stage.clock().opened.epoch > 0
            && let Ok(name) = stage.best_validator()
            && let Ok(status) = stage.ask(&name, Client::status).await
        {
            let mut clock = stage.clock();
            clock.open(status.closing, now_ms());
            if status.closing == clock.opened.epoch && status.deadline_in_ms > 0 {
                clock.deadline_ms = now_ms() + status.deadline_in_ms;
            }
            pause = status.deadline_in_ms.clamp(POLL_MS.0, POLL_MS.1);
        }
        tokio::time::sleep(Duration::from_millis(pause)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_phase_counts_from_the_opening_of_its_epoch() {
        let mut clock = Clock::new(Schedule::new(10_000, &ganglion_types::Phases::default()));
        assert!(!clock.has_reached(1, Phase::Tasks, 99_000));

        clock.open(3, 50_000);
        clock.open(2, 51_000);
        let first = |epoch, phase| (50_000..99_000).find(|at| clock.has_reached(epoch, phase, *at));
        assert_eq!(first(2, Phase::Agreement), Some(50_000));
        assert_eq!(first(3, Phase::Answers), Some(54_000));
        assert_eq!(first(3, Phase::Agreement), Some(59_900));
        assert_eq!(first(4, Phase::Tasks), None);
    }
}
