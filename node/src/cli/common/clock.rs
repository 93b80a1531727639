//! Estimates when an epoch begins or ends, from the nominal epoch length.

use ganglion_api::Client;
use ganglion_api::estimate::Period;
use ganglion_api::types::Status;
use ganglion_base::exit::Failure;
use ganglion_base::units::show_ms;

/// A subnet's current epoch and epoch length. Epochs can overrun, so estimates are lower bounds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct EpochClock {
    closing: u64,
    deadline_in_ms: u64,
    epoch_ms: u64,
}

impl EpochClock {
    pub(crate) const fn of(status: &Status) -> Self {
        let Status { closing, deadline_in_ms, epoch_ms, .. } = status;
        Self { closing: *closing, deadline_in_ms: *deadline_in_ms, epoch_ms: *epoch_ms }
    }

    pub(crate) fn now(client: &Client) -> Result<Self, Failure> {
        Ok(Self::of(&client.status()?))
    }

    /// The whole epochs until `epoch` begins, counting the present one.
    pub(crate) fn until(&self, epoch: u64) -> Period {
        Period::new(epoch.saturating_sub(self.closing).max(1), self.epoch_ms)
    }

    /// Formats when an epoch ends, as in `epoch 130 (in about 12m)`.
    pub(crate) fn end_of(&self, epoch: u64) -> String {
        match epoch.checked_sub(self.closing) {
            Some(ahead) => {
                let ms = ahead.saturating_mul(self.epoch_ms).saturating_add(self.deadline_in_ms);
                format!("epoch {epoch} (in about {})", approximate_duration(ms))
            }
            None => format!("epoch {epoch} (past)"),
        }
    }

    /// Formats when an epoch begins, as in `epoch 130 on (in about 12m)`.
    pub(crate) fn from(&self, epoch: u64) -> String {
        match epoch.checked_sub(self.closing) {
            Some(ahead @ 1..) => {
                let full_epochs_ms = (ahead - 1).saturating_mul(self.epoch_ms);
                let ms = full_epochs_ms.saturating_add(self.deadline_in_ms);
                format!("epoch {epoch} on (in about {})", approximate_duration(ms))
            }
            _ => format!("epoch {epoch} on (now)"),
        }
    }
}

/// Formats a duration, rounded up to about two significant digits.
fn approximate_duration(ms: u64) -> String {
    const STEPS: [(u64, u64); 4] =
        [(120_000, 1_000), (7_200_000, 60_000), (172_800_000, 3_600_000), (u64::MAX, 86_400_000)];
    let step = STEPS.iter().find(|(below, _)| ms < *below).map_or(86_400_000, |(_, step)| *step);
    show_ms(ms.div_ceil(step).max(1).saturating_mul(step))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_durations_up() {
        for (ms, text) in [
            (0, "1s"),
            (4_200, "5s"),
            (119_001, "2m"),
            (600_001, "11m"),
            (7_200_000, "2h"),
            (360_000_000, "5d"),
        ] {
            assert_eq!(approximate_duration(ms), text, "{ms}");
        }
    }

    #[test]
    fn estimates_epoch_start_and_end() {
        let clock = EpochClock { closing: 10, deadline_in_ms: 4_000, epoch_ms: 10_000 };
        assert_eq!(clock.end_of(9), "epoch 9 (past)");
        assert_eq!(clock.end_of(10), "epoch 10 (in about 4s)");
        assert_eq!(clock.end_of(12), "epoch 12 (in about 24s)");
        assert_eq!(clock.until(12).to_string(), "about 20 seconds (2 epochs)");
        assert_eq!(clock.from(10), "epoch 10 on (now)");
        assert_eq!(clock.from(12), "epoch 12 on (in about 14s)");
    }
}
