//! The setting that limits how much history a node keeps.

use super::resolve::{Resolver, number};
use super::table::{Setting, setting};

pub(super) const HISTORY_EPOCHS: Setting = setting!(
    "history_epochs",
    "GANGLION_HISTORY_EPOCHS",
    false,
    "epochs",
    "auto, all, or 256 and more",
    "\"auto\"",
    "For how many epochs results, snapshots and witness log entries are kept. Payout proofs and the \
     explorer's charts need the results; certificates are always kept. auto is 10000 for a new data \
     directory, and all for one that had epochs before this setting existed. An archive keeps all."
);

/// The setting `history_epochs`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum History {
    /// Limited in a new data directory, unlimited in an older one.
    #[default]
    Auto,
    /// Unlimited.
    All,
    /// The latest epochs.
    Epochs(u64),
}

impl Resolver<'_> {
    pub(super) fn history(&mut self) -> History {
        let parse = |text: &str| match text {
            "auto" => Ok(History::Auto),
            "all" => Ok(History::All),
            _ => number(text, 256, u32::MAX)
                .map(|epochs| History::Epochs(epochs.into()))
                .map_err(|_| "must be auto, all, or a number from 256".to_owned()),
        };
        self.one(&HISTORY_EPOCHS, parse).unwrap_or_default()
    }
}
