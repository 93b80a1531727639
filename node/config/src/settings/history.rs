//! The settings that decide how much history a node keeps, and whether it may skip some.

use super::declarations::{HISTORY_EPOCHS, PRUNE_LOG, REQUIRE_CHECKPOINT, TESTNET, WAIT_IF_EMPTY};
use super::resolve::{Resolver, boolean, number};
use super::{Config, Source};

/// The setting `history_epochs`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum History {
    /// Keep limited history in a new data directory, and all of it in one that predates this
    /// setting.
    #[default]
    Auto,
    /// Keep all history.
    All,
    /// Keep this many recent epochs.
    Epochs(u64),
}

/// The settings that decide whether epochs may be missing from a node's log.
#[derive(Clone, Copy, Debug)]
pub(super) struct Gaps {
    prune_log: Option<bool>,
    require_checkpoint: bool,
    wait_if_empty: bool,
    testnet: bool,
}

impl Config {
    /// Returns whether a node may skip epochs only from a checkpoint.
    #[must_use]
    pub fn requires_checkpoint(&self) -> bool {
        self.gaps.require_checkpoint || self.archive || self.serving.history == History::All
    }

    /// Returns the setting `prune_log`; `None` for auto.
    #[must_use]
    pub const fn prune_log(&self) -> Option<bool> {
        self.gaps.prune_log
    }

    /// Returns the setting `wait_if_empty`.
    #[must_use]
    pub const fn waits_if_empty(&self) -> bool {
        self.gaps.wait_if_empty
    }

    /// Returns whether a validator that is a quorum by itself waits for its peers after a restart.
    #[must_use]
    pub const fn waits_after_restart(&self) -> bool {
        self.gaps.wait_if_empty || !self.gaps.testnet
    }
}

impl Resolver<'_> {
    pub(super) fn gaps(&mut self) -> Gaps {
        let parse = |text: &str| match text {
            "auto" => Ok(None),
            _ => boolean(text).map(Some).map_err(|_| "must be auto, true or false".to_owned()),
        };
        let prune_log = self.single(&PRUNE_LOG, parse).flatten();
        let require_checkpoint = self.single(&REQUIRE_CHECKPOINT, boolean).unwrap_or_default();

        let mut wait_if_empty = self.single(&WAIT_IF_EMPTY, boolean).unwrap_or(true);
        let testnet = self.single(&TESTNET, boolean).unwrap_or_default();
        if testnet && self.source(&WAIT_IF_EMPTY) == Source::Default {
            wait_if_empty = false;
            self.show_default(&WAIT_IF_EMPTY, "false");
        }
        Gaps { prune_log, require_checkpoint, wait_if_empty, testnet }
    }

    pub(super) fn history(&mut self) -> History {
        let parse = |text: &str| match text {
            "auto" => Ok(History::Auto),
            "all" => Ok(History::All),
            _ => number(text, 256, u32::MAX)
                .map(|epochs| History::Epochs(epochs.into()))
                .map_err(|_| "must be auto, all, or a number from 256".to_owned()),
        };
        self.single(&HISTORY_EPOCHS, parse).unwrap_or_default()
    }
}
