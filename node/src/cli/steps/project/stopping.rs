//! Runs a local check until it ends, or a signal stops it.

use std::time::Duration;

use ganglion_base::exit::Failure;

use crate::cli::signals;

/// Time to end the workers after a signal.
const STOP_GRACE: Duration = Duration::from_secs(2);

/// Runs `check` to completion. On a signal, kills the workers and then exits the process.
pub(crate) fn until_stopped(
    check: impl Future<Output = Result<(), Failure>>,
) -> Result<(), Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(anyhow::Error::new)?;
    let stop = signals::intercept(STOP_GRACE);
    let outcome = runtime.block_on(async {
        tokio::select! {
            checked = check => Ok(checked),
            signal = stop.requested() => Err(signal),
        }
    });
    // This kills the workers.
    drop(runtime);
    outcome.unwrap_or_else(|signal| signal.exit())
}
