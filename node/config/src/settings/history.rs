//! The settings that decide how much history a node keeps, and whether it may skip some.

use super::resolve::{Resolver, boolean, number};
use super::table::{Setting, setting};
use super::{Config, Source};

pub(super) const HISTORY_EPOCHS: Setting = setting!(
    "history_epochs",
    "GANGLION_HISTORY_EPOCHS",
    false,
    "epochs",
    "auto, all, or 256 and more",
    "\"auto\"",
    "For how many epochs results, snapshots and witness log entries are kept. Payout proofs and the \
     explorer's charts need the results; `prune_log` applies it to cuts too. auto is 10000, \
     except in a data directory from before this setting existed, where it is all. An archive \
     keeps all."
);

pub(super) const PRUNE_LOG: Setting = setting!(
    "prune_log",
    "GANGLION_PRUNE_LOG",
    false,
    "word",
    "auto, true or false",
    "\"auto\"",
    "Whether the node deletes a block and its certificate once both `history_epochs` and the \
     unbonding period have passed. It keeps the few that others need to verify the history. auto \
     is true for a new node, except in older subnets, and an archive node never prunes."
);

pub(super) const REQUIRE_CHECKPOINT: Setting = setting!(
    "require_checkpoint",
    "GANGLION_REQUIRE_CHECKPOINT",
    false,
    "word",
    "true or false",
    "\"false\"",
    "Whether the node needs a new `checkpoint` to continue from a snapshot after an absence so long \
     that its peers have pruned what it missed. Otherwise it verifies a snapshot from its own last \
     cut. With `archive`, or `history_epochs` set to all, it always needs one."
);

pub(super) const WAIT_IF_EMPTY: Setting = setting!(
    "wait_if_empty",
    "GANGLION_WAIT_IF_EMPTY",
    false,
    "word",
    "true or false",
    "\"true\"",
    "Whether a validator that starts with an empty data directory, over ten minutes after genesis, \
     signs only once a peer has confirmed the last epoch. This keeps a validator that has lost \
     its disk from forking the subnet. If the subnet itself starts that late, a founder whose \
     hotkey `launch` or `founder` did not create needs `ganglion keys history resume --yes`."
);

pub(super) const TESTNET: Setting = setting!(
    "testnet",
    "GANGLION_TESTNET",
    false,
    "word",
    "true or false",
    "\"false\"",
    "Whether the node's key is a testnet's throwaway key. `ganglion testnet` sets it. It makes \
     false the default of `wait_if_empty`. Unless that is set to true, a validator that is a quorum \
     by itself also does not wait for its peers after a restart."
);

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
