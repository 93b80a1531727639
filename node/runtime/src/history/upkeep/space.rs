//! Warns of a full disk while there is still time to make room.

use std::time::Duration;

use ganglion_base::units::show_bytes;
use ganglion_package::{RESERVE_BYTES, blocking};

use super::Upkeep;
use crate::status::notices::Level;

const POLL: Duration = Duration::from_secs(5);

impl Upkeep {
    /// Maintains the notice `disk_low`.
    pub(super) async fn watch_space(&self) {
        loop {
            let dir = self.dir.clone();
            let free =
                blocking(move || ganglion_base::available_space(dir)).await.unwrap_or(u64::MAX);
            let rules = self.view.state().hyperparameters().extensions.competition;
            let entry = rules.map_or(0, |rules| rules.max_bytes);
            self.view.notices().update("disk_low", notice(free, entry));
            tokio::time::sleep(POLL).await;
        }
    }
}

/// `entry` is the largest submission, which is stored both packed and unpacked.
fn notice(free: u64, entry: u64) -> Option<(Level, String)> {
    let text = format!(
        "The data directory's disk has only {} free. Below {}, the node fetches no submissions or \
         packages, and with a full disk it stops signing. Make room; see docs/operating/disk.md.",
        show_bytes(free),
        show_bytes(RESERVE_BYTES)
    );
    (free < entry.saturating_add(RESERVE_BYTES).saturating_mul(2)).then_some((Level::Warning, text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_notice_comes_while_the_next_entry_still_fits() {
        let entry = 10 << 30;
        assert!(notice(RESERVE_BYTES + 2 * entry, entry).is_some());
        assert!(notice(RESERVE_BYTES + 1, 0).is_some() && notice(2 * RESERVE_BYTES, 0).is_none());
    }
}
