//! The trace of a run, as a hash and as readable lines.

use std::fmt::Write as _;

/// The number of bytes that are hashed in one batch.
const PENDING: usize = 16 * 1024;

/// A running hash of all events, and optionally their readable lines.
#[derive(Debug)]
pub(crate) struct Trace {
    hasher: blake3::Hasher,
    /// Bytes that are not yet hashed. Hashing in batches is much faster.
    pending: Vec<u8>,
    lines: Option<Vec<String>>,
    began: u64,
}

impl Trace {
    /// Creates an empty trace whose lines show times relative to `began`.
    #[must_use]
    pub(crate) fn new(began: u64, with_lines: bool) -> Self {
        let pending = Vec::with_capacity(2 * PENDING);
        Self { hasher: blake3::Hasher::new(), pending, lines: with_lines.then(Vec::new), began }
    }

    /// Hashes an event's time, node, label and payload.
    pub(crate) fn note(&mut self, at: u64, node: usize, what: &'static str, bytes: &[u8]) {
        self.pending.extend_from_slice(&at.to_be_bytes());
        self.pending.extend_from_slice(&(node as u64).to_be_bytes());
        self.pending.extend_from_slice(&(bytes.len() as u64).to_be_bytes());
        self.pending.extend_from_slice(what.as_bytes());
        self.pending.extend_from_slice(bytes);
        if self.pending.len() >= PENDING {
            // Hash only full batches, whose chunks BLAKE3 processes in parallel.
            let whole = self.pending.len() / PENDING * PENDING;
            self.hasher.update(&self.pending[..whole]);
            self.pending.drain(..whole);
        }
    }

    /// Returns whether readable lines are recorded.
    pub(crate) const fn has_lines(&self) -> bool {
        self.lines.is_some()
    }

    /// Adds a readable line, if lines are recorded.
    pub(crate) fn line(&mut self, at: u64, node: usize, text: impl FnOnce() -> String) {
        if let Some(lines) = &mut self.lines {
            let since = at.saturating_sub(self.began);
            let mut line = String::new();
            // Writing to a string never fails.
            let _ = write!(line, "{:>9.3}s  n{node:<2} {}", since as f64 / 1_000.0, text());
            lines.push(line);
        }
    }

    /// Returns the hash of all events so far.
    #[must_use]
    pub(crate) fn hash(&self) -> [u8; 32] {
        let mut hasher = self.hasher.clone();
        *hasher.update(&self.pending).finalize().as_bytes()
    }

    #[must_use]
    pub(crate) fn take_lines(&mut self) -> Vec<String> {
        self.lines.take().unwrap_or_default()
    }
}

impl Drop for Trace {
    /// Prints the lines during a panic, since they would otherwise be lost.
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.take_lines().iter().for_each(|line| eprintln!("{line}"));
        }
    }
}
