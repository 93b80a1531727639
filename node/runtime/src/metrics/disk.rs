//! Metrics for the size of the data directory and the free disk space.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use ganglion_storage::{group_names, sizes};
use metrics::{counter, gauge};

use super::{float, float64};

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::metrics::disk";

const PART: &str = "ganglion_store_bytes";
const FREE: &str = "ganglion_store_free_bytes";
const QUARANTINED: &str = "ganglion_store_set_aside";
const SUSPENDED: &str = "ganglion_store_suspended";
const SUSPENSIONS: &str = "ganglion_store_suspensions_total";

/// Minimum interval between scans of the data directory. A year's data has about 50,000 files, so
/// the interval grows, up to [`INTERVAL_MAX`], to keep scanning at 0.1 % of the time.
const INTERVAL_MIN: Duration = Duration::from_secs(15);
const INTERVAL_MAX: Duration = Duration::from_secs(60);

/// Initialises the suspension metrics to 0.
pub(super) fn begin() {
    counter!(SUSPENSIONS).increment(0);
    gauge!(SUSPENDED).set(0.0);
}

/// Records whether signing is suspended because the disk is not writable.
pub fn suspended(now: bool) {
    gauge!(SUSPENDED).set(if now { 1.0 } else { 0.0 });
    if now {
        counter!(SUSPENSIONS).increment(1);
    }
}

/// Periodically measures the data directory. Runs until it is aborted.
pub async fn watch_disk(dir: PathBuf) {
    loop {
        let began = Instant::now();
        let dir = dir.clone();
        // The scan has no result, and is cancelled only when the runtime shuts down.
        let _ = tokio::task::spawn_blocking(move || measure(&dir)).await;
        tokio::time::sleep((began.elapsed() * 1_000).clamp(INTERVAL_MIN, INTERVAL_MAX)).await;
    }
}

/// Updates the disk gauges. On a read error they keep their previous values.
fn measure(dir: &Path) {
    match sizes(dir) {
        Ok(sizes) => {
            for part in group_names() {
                let group = sizes.groups.iter().find(|group| group.name == part);
                let bytes = group.map_or(0, |group| group.bytes);
                gauge!(PART, "part" => part.replace(' ', "_")).set(float64(bytes));
            }
            gauge!(QUARANTINED).set(float(sizes.set_aside));
        }
        Err(error) => {
            tracing::debug!(target: LOG, %error, "cannot measure the size of the data directory")
        }
    }
    match ganglion_base::available_space(dir) {
        Ok(bytes) => gauge!(FREE).set(float64(bytes)),
        Err(error) => {
            tracing::debug!(target: LOG, %error, "cannot determine the free disk space")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metrics::builder;

    fn exported(dir: &Path) -> String {
        let recorder = builder().unwrap().build_recorder();
        metrics::with_local_recorder(&recorder, || measure(dir));
        recorder.handle().render()
    }

    #[test]
    fn measures_each_part_and_counts_quarantined_files() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("certificates-00000000.log"), [1; 300]).unwrap();
        std::fs::create_dir(dir.path().join("state.corrupt-1")).unwrap();
        std::fs::create_dir(dir.path().join("prizes")).unwrap();
        std::fs::write(dir.path().join("prizes/referee.json"), "{}").unwrap();
        let text = exported(dir.path());
        for line in [
            "ganglion_store_bytes{part=\"prizes\"} 2",
            "ganglion_store_bytes{part=\"certificate_log\"} 300",
            "ganglion_store_bytes{part=\"tables\"} 0",
            "ganglion_store_set_aside 1",
        ] {
            assert!(text.lines().any(|found| found == line), "{line} in {text}");
        }
        let free = text.lines().find_map(|line| line.strip_prefix("ganglion_store_free_bytes "));
        assert!(free.unwrap().parse::<f64>().unwrap() > 0.0);
        // A missing directory reports no free space, and causes no panic.
        assert!(!exported(&dir.path().join("gone")).contains("ganglion_store_free_bytes"));
    }
}
