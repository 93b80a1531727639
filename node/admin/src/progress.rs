//! How long work on a node's files reports to the command that started it.

/// Receives the progress and the remarks of long work.
pub trait Progress {
    /// Reports that `done` of `total` things are done. A count from 0 begins a new phase.
    fn count(&mut self, label: &str, done: u64, total: u64);

    /// Reports that the counting is over.
    fn finish(&mut self);

    /// Tells the user something that is no failure.
    fn note(&mut self, text: &str);
}

#[cfg(test)]
pub(crate) struct Silent;

#[cfg(test)]
impl Progress for Silent {
    fn count(&mut self, _: &str, _: u64, _: u64) {}

    fn finish(&mut self) {}

    fn note(&mut self, _: &str) {}
}
