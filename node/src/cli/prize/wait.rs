//! Waits for something to happen on the chain, without exhausting a free provider.

use std::time::{Duration, Instant};

use ganglion_base::pause;
use ganglion_chain::AnchorError;

use crate::cli::output;

const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// How long the chain's node may keep failing.
const PATIENCE: Duration = Duration::from_secs(60);

/// Returns the pause after a wait has lasted this long. A quick chain is thus answered quickly.
fn pause_after(waited: Duration) -> Duration {
    (waited / 2).clamp(PAUSE_MIN, PAUSE_MAX)
}

/// Polls until `step` returns no more to say, and shows each new line.
pub(super) fn wait(
    mut step: impl FnMut() -> Result<Option<String>, AnchorError>,
) -> Result<(), AnchorError> {
    let mut shown = String::new();
    let mut changed_at = Instant::now();
    let mut failing_since: Option<Instant> = None;
    loop {
        match step() {
            Ok(None) => return Ok(()),
            Ok(Some(line)) => {
                failing_since = None;
                if line != shown {
                    output::note(&line);
                    shown = line;
                    changed_at = Instant::now();
                }
            }
            Err(error) => {
                let failed_for = failing_since.get_or_insert_with(Instant::now).elapsed();
                if !error.is_transient() || failed_for > PATIENCE {
                    return Err(error);
                }
            }
        }
        pause(pause_after(failing_since.unwrap_or(changed_at).elapsed()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn twenty_minutes_of_finality_take_few_polls() {
        let times = std::iter::successors(Some(Duration::ZERO), |at| Some(*at + pause_after(*at)));
        let times: Vec<_> = times.take_while(|at| at.as_secs() < 20 * 60).collect();
        assert_eq!(times[1], PAUSE_MIN);
        assert!(times.len() < 40, "{}", times.len());
    }
}
