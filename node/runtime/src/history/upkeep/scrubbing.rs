//! Slowly reads the files of the history, so that damage is reported while peers and backups still
//! have what it cost.
//!
//! A pass also reads one epoch of each segment, to find missing files. It then rests for a second
//! per 64 KiB read: at least 20 s, and at most a day.

use std::path::PathBuf;
use std::time::Duration;

use ganglion_p2p::idle_pause;
use ganglion_persist::StoreAccess as _;
use ganglion_storage::history::certificate_log::SEGMENT_EPOCHS;
use ganglion_storage::{Reader, StoreError, check_file, checked_files};

use super::Upkeep;
use crate::status::notices::Level;

/// Bytes that are read between two idle pauses, which makes about 1 MiB per second.
const BURST_BYTES: u64 = 2 << 20;
/// The bytes that opening a file counts as.
const FILE_BYTES: u64 = 16 << 10;
/// After reading everything, the node rests for a second per this many bytes, within bounds.
const RESTING_BYTES: u64 = 64 << 10;
const REST_MIN: Duration = Duration::from_secs(20);
const REST_MAX: Duration = Duration::from_secs(24 * 3_600);

const UNREADABLE: &str = "If the disk has bad sectors, first copy the directory to another one, with zeros in their place";

#[derive(Clone, Debug)]
enum Part {
    File(PathBuf),
    /// Reading one epoch of each segment finds the files that are missing.
    Epoch(u64),
}

impl Upkeep {
    /// Runs until it is aborted.
    pub(super) async fn scrub(&self) {
        let mut rest = REST_MIN / 4;
        loop {
            tokio::time::sleep(rest).await;
            let bytes = self.read_history().await.unwrap_or(0);
            rest = Duration::from_secs(bytes / RESTING_BYTES).clamp(REST_MIN, REST_MAX);
        }
    }

    /// Reads up to the first damage, updates the notice, and returns the number of bytes.
    async fn read_history(&self) -> Option<u64> {
        let dir = self.dir.clone();

        let mut total = 0;
        for part in self.with(move |reader| list_parts(dir, reader)).await? {
            let (bytes, damage) = self.check(part.clone()).await?;
            for _ in total / BURST_BYTES..(total + bytes) / BURST_BYTES {
                idle_pause().await;
            }
            total += bytes;

            // A file that was being written can look damaged once.
            if damage.is_some() {
                idle_pause().await;
                if let (_, Some(damage)) = self.check(part).await? {
                    self.view.notices().set("damaged", Level::Warning, self.damage_text(&damage));
                    return Some(total);
                }
            }
        }
        self.view.notices().clear("damaged");
        Some(total)
    }

    /// Returns the size of a part, and its damage.
    async fn check(&self, part: Part) -> Option<(u64, Option<String>)> {
        let dir = self.dir.clone();
        let subnet = *self.view.state().subnet().as_bytes();
        self.with(move |reader| match part {
            Part::File(name) => {
                let bytes = dir.join(&name).metadata().map_or(0, |meta| meta.len());
                let damage = match check_file(&dir, &name, subnet) {
                    Ok(damage) => damage.map(|damage| format!("is damaged: {damage}")),
                    Err(error) => Some(format!("cannot be read: {error}. {UNREADABLE}")),
                };
                let text = damage.map(|damage| format!("The file {} {damage}", name.display()));
                Ok((bytes.max(FILE_BYTES), text))
            }
            Part::Epoch(epoch) => {
                let error = reader.cut(epoch).and_then(|_| reader.result(epoch, 0)).err();
                let text = error.map(|error| format!("Epoch {epoch} cannot be read: {error}"));
                Ok((FILE_BYTES, text))
            }
        })
        .await
    }

    fn damage_text(&self, damage: &str) -> String {
        format!(
            "{damage}. Stop the node, run `ganglion recover{}` and start it again soon, while its \
             peers still have what is lost. Check the disk too.",
            self.node_flag
        )
    }
}

/// Lists the parts to check: the files in random order, then the epochs.
fn list_parts(dir: PathBuf, reader: &Reader) -> Result<Vec<Part>, StoreError> {
    let files = checked_files(&dir).map_err(|source| StoreError::Io { path: dir, source })?;
    let mut parts: Vec<Part> = files.into_iter().map(Part::File).collect();
    // A node that restarts often must not always read the same files.
    fastrand::shuffle(&mut parts);
    for run in reader.runs() {
        let ends = run.start().next_multiple_of(SEGMENT_EPOCHS)..=*run.end();
        parts.extend(ends.step_by(SEGMENT_EPOCHS as usize).map(Part::Epoch));
    }
    Ok(parts)
}
