//! Decides whether a miner's late answers are the fault of its model or of the network.

use std::time::Duration;

/// How a batch spent its time.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Timing {
    /// The time from the round's start until answers are due.
    pub(super) window: Duration,
    /// What was left of it when the batch, or its bundle, had arrived.
    pub(super) left: Duration,
    /// The sums over all tasks of the time spent on fetching a blob, and on answering.
    pub(super) fetching: Duration,
    pub(super) answering: Duration,
    pub(super) answered: usize,
    pub(super) late: usize,
}

impl Timing {
    /// Returns the time in which the model had inputs to work on.
    pub(super) fn model_time(&self) -> Duration {
        let busy = self.fetching + self.answering;
        if busy.is_zero() {
            self.left
        } else {
            self.left.mul_f64(self.answering.div_duration_f64(busy))
        }
    }

    /// Returns whether the model would have finished with the whole window, at the pace that it
    /// showed. One that finished no task must have had under half of the window.
    pub(super) fn is_delivery_at_fault(&self) -> bool {
        let time = self.model_time().as_millis();
        let window = self.window.as_millis();
        let tasks = (self.answered + self.late) as u128;
        2 * time < window
            || (self.answered > 0 && time * tasks < window * self.answered as u128 * 9 / 10)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_model_is_blamed_only_if_more_time_would_not_have_helped() {
        for (left, fetching, answered, expected) in [
            (10, 0, 0, false),
            (10, 0, 99, false),
            (4, 0, 0, true),
            (7, 0, 90, true),
            (7, 0, 30, false),
            (10, 9, 20, true),
        ] {
            let timing = Timing {
                window: Duration::from_secs(10),
                left: Duration::from_secs(left),
                fetching: Duration::from_secs(fetching),
                answering: Duration::from_secs(1),
                answered,
                late: 100 - answered,
            };
            assert_eq!(timing.is_delivery_at_fault(), expected, "{timing:?}");
        }
    }
}
