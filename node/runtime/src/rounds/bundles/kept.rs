//! Copies of the answers that a miner serves as bundles or blobs, which outlast a restart.
//!
//! ```text
//! answers/<epoch>-<digest> = body ‖ index ‖ due u64 ‖ size of the body u64        big-endian
//! ```
//! The files are neither synced nor checksummed: a machine does not reboot within a round, and
//! validators verify what they fetch.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use ganglion_types::bundle::BundleIndex;
use ganglion_types::{Epoch, limits};

use super::spool::RESERVE_BYTES;
use super::{Bundle, Spool};

/// More than the index of the largest bundle.
const INDEX_BYTES_MAX: u64 = 1 << 20;

/// The directory with one round's answers. All methods block.
#[derive(Clone, Debug)]
pub(crate) struct KeptAnswers(PathBuf);

impl KeptAnswers {
    pub(crate) fn new(data_dir: &Path) -> Self {
        Self(data_dir.join("answers"))
    }

    /// Stores one of a round's `batches` bundles, and deletes those of earlier rounds. `due` is
    /// the Unix time in milliseconds at which miners commit.
    pub(crate) fn save(
        &self,
        epoch: Epoch,
        due: u64,
        bundle: &Bundle,
        batches: usize,
    ) -> io::Result<()> {
        fs::create_dir_all(&self.0)?;
        for (_, path) in self.files().filter(|(of, _)| *of < epoch) {
            // Another batch may have deleted it.
            let _ = fs::remove_file(path);
        }
        let Bundle { index, body } = bundle;
        let size = index.size() as u64;
        if ganglion_base::available_space(&self.0)? < RESERVE_BYTES + size * batches as u64 {
            return Err(io::ErrorKind::StorageFull.into());
        }

        let path = self.0.join(format!("{}-{}", epoch.get(), index.digest()));
        // Equal answers have the same file, which may be in use.
        let mut file = File::options().write(true).create(true).truncate(false).open(path)?;
        let offsets = (0..).step_by(limits::BUNDLE_PART_BYTES);
        for part in offsets.map_while(|offset| index.part(offset)) {
            file.write_all(&body.read_blocking(part)?)?;
        }
        file.write_all(&index.to_bytes())?;
        file.write_all([due, size].map(u64::to_be_bytes).as_flattened())
    }

    /// Returns the bundles of `epoch`, each with its `due`, and deletes all others.
    pub(crate) fn load(&self, epoch: Epoch, spool: &Spool) -> Vec<(u64, Bundle)> {
        let mut bundles = Vec::new();
        for (of, path) in self.files() {
            if of == epoch
                && let Some(kept) = read(&path, spool)
            {
                bundles.push(kept);
            } else {
                let _ = fs::remove_file(path);
            }
        }
        bundles
    }

    fn files(&self) -> impl Iterator<Item = (Epoch, PathBuf)> {
        fs::read_dir(&self.0).into_iter().flatten().flatten().filter_map(|entry| {
            let epoch = entry.file_name().to_str()?.split_once('-')?.0.parse().ok()?;
            Some((Epoch::new(epoch), entry.path()))
        })
    }
}

fn read(path: &Path, spool: &Spool) -> Option<(u64, Bundle)> {
    let file = File::open(path).ok()?;
    let mut trailer = [[0; 8]; 2];
    let end = file.metadata().ok()?.len().checked_sub(size_of_val(&trailer) as u64)?;
    file.read_exact_at(trailer.as_flattened_mut(), end).ok()?;
    let [due, size] = trailer.map(u64::from_be_bytes);

    let length = end.checked_sub(size).filter(|length| *length <= INDEX_BYTES_MAX)?;
    let mut index = vec![0; usize::try_from(length).ok()?];
    file.read_exact_at(&mut index, size).ok()?;
    let index = BundleIndex::from_bytes(&index).ok().filter(|index| index.size() as u64 == size)?;
    Some((due, Bundle { index, body: spool.adopt(file, size) }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rounds::bundles::BundleWriter;

    #[tokio::test]
    async fn only_complete_answers_of_the_open_round_are_kept() {
        let dir = tempfile::tempdir().unwrap();
        let (spool, kept) = (Spool::new(dir.path().into()), KeptAnswers::new(dir.path()));
        for (epoch, size) in [(Epoch::new(2), 10), (Epoch::new(3), 3 << 20)] {
            let mut writer = BundleWriter::new(&spool, 3, u64::MAX);
            writer.put(2, vec![7; size]).await.unwrap();
            writer.put(0, b"42".to_vec()).await.unwrap();
            let bundle = writer.finish();
            kept.save(epoch, 99, &bundle, 1).unwrap();
            assert_eq!(kept.files().count(), 1);

            let (due, loaded) = kept.load(epoch, &spool).remove(0);
            assert_eq!((due, loaded.index.digest()), (99, bundle.index.digest()));
            assert_eq!(loaded.read(0).await.unwrap(), b"42");
        }

        let (epoch, path) = kept.files().next().unwrap();
        let bytes = fs::read(&path).unwrap();
        for length in [0, 100, bytes.len() - 8, bytes.len() - 1] {
            fs::write(&path, &bytes[..length]).unwrap();
            assert!(kept.load(epoch, &spool).is_empty() && !path.exists());
        }
        fs::write(&path, bytes).unwrap();
        assert!(kept.load(epoch.next(), &spool).is_empty() && !path.exists());
    }
}
