//! Keeps a miner's own scores across restarts, so that it can compare its models.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Mutex;

use ganglion_api::rounds::RoundScore;
use ganglion_base::lock;
use ganglion_types::Epoch;

use super::file;

const ROUNDS_MAX: usize = 512;

#[derive(Debug)]
pub(super) struct OwnScores {
    path: PathBuf,
    by_epoch: Mutex<BTreeMap<u64, f64>>,
}

impl OwnScores {
    pub(super) fn open(path: PathBuf) -> Self {
        Self { by_epoch: Mutex::new(file::load(&path)), path }
    }

    /// Adds or corrects scores, and writes the file if any is new. Blocks on disk I/O.
    pub(super) fn add(&self, scores: &[(Epoch, f64)]) {
        let mut all = lock(&self.by_epoch);
        let mut is_changed = false;
        for (epoch, score) in scores {
            is_changed |= all.insert(epoch.get(), *score) != Some(*score);
        }
        while all.len() > ROUNDS_MAX {
            all.pop_first();
        }

        if is_changed {
            let copy = all.clone();
            drop(all);
            file::save(&self.path, &copy);
        }
    }

    pub(super) fn all(&self) -> Vec<RoundScore> {
        let row = |(epoch, score): (&u64, &f64)| RoundScore { epoch: *epoch, score: *score };
        lock(&self.by_epoch).iter().map(row).collect()
    }
}
