//! How long work reports to whoever started it.

/// A terminal, a testnet's screen or a node's log.
pub trait Progress: Send {
    /// Shows a line that the next one replaces.
    fn show(&mut self, text: &str);

    /// Shows a line that stays.
    fn note(&mut self, text: &str);
}

/// Shows nothing.
impl Progress for () {
    fn show(&mut self, _: &str) {}

    fn note(&mut self, _: &str) {}
}
