//! Keeps every task, answer, score and time of a local run as JSON lines, for `dev --log`.

use std::sync::{Arc, Mutex, MutexGuard};

use ganglion_base::lock;
use serde::Serialize;
use serde_json::value::RawValue;

/// The most bytes that are kept, which is also the limit of one round's tasks.
const BYTES_MAX: usize = 1 << 30;

/// One miner's answer to one task.
#[derive(Serialize)]
pub(super) struct Line<'a> {
    pub(super) track: Option<&'a str>,
    pub(super) round: u32,
    pub(super) miner: &'a str,
    pub(super) input: Option<&'a RawValue>,
    pub(super) secret: Option<&'a RawValue>,
    pub(super) answer: Option<&'a RawValue>,
    pub(super) score: Option<f64>,
    pub(super) reason: Option<&'a str>,
    pub(super) answer_ms: Option<f64>,
    pub(super) scoring_ms: Option<f64>,
}

/// The lines of a local run. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct AnswerLog(Arc<Mutex<Vec<u8>>>);

impl AnswerLog {
    fn bytes(&self) -> MutexGuard<'_, Vec<u8>> {
        lock(&self.0)
    }

    pub(super) fn add(&self, line: &Line<'_>) {
        let mut bytes = self.bytes();
        if bytes.len() < BYTES_MAX && serde_json::to_writer(&mut *bytes, line).is_ok() {
            bytes.push(b'\n');
        }
    }

    /// Removes the lines. Returns them, and whether later ones were dropped at the limit of 1 GiB.
    #[must_use]
    pub fn take(&self) -> (Vec<u8>, bool) {
        let bytes = std::mem::take(&mut *self.bytes());
        let is_cut = bytes.len() >= BYTES_MAX;
        (bytes, is_cut)
    }
}
