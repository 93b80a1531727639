//! Keeps payout notes on every node, and runs the referee of a node that has one
//! (`docs/spec/prizes.md`). This module bypasses the driver.

use std::path::PathBuf;
use std::sync::Arc;

use ganglion_config::keys::KeyPair;
use ganglion_p2p::Handle as Network;
use ganglion_package::blocking;

use super::{REFEREE_RECORD, RefereeRecord, RefereeSettings, collecting, referee};
use crate::driver::submit::Submit;
use crate::history::shared_reader::SharedReader;
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
pub(crate) const LOG: &str = "ganglion::prizes";

/// The parts of a node that prizes need.
#[derive(Clone)]
pub(crate) struct Prizes {
    pub(crate) data_dir: PathBuf,
    pub(crate) home: ganglion_config::home::Home,
    pub(crate) view: View,
    pub(crate) reader: SharedReader,
    pub(crate) network: Network,
    pub(crate) submit: Arc<dyn Submit>,
    pub(crate) hotkey: KeyPair,
}

impl Prizes {
    /// Runs for as long as the node does.
    pub(crate) async fn run(self) {
        let this = self.clone();
        blocking(move || {
            if let Err(error) = super::keep_referee_key(&this.data_dir, &this.home) {
                tracing::warn!(target: LOG, "cannot keep a copy of the referee's key: {error}");
            }
            collecting::load(&this);
        })
        .await;

        let mut certified = self.view.certified();
        // Dropping it ends the referee's thread.
        let mut running = None;
        loop {
            let this = self.clone();
            let is_started = running.is_some();
            let must_start = blocking(move || {
                collecting::follow(&this);
                !is_started && this.needs_referee()
            });
            if must_start.await {
                running = referee::start(self.clone());
            }

            if certified.changed().await.is_err() {
                return;
            }
        }
    }

    /// Returns whether the node is a referee, or has a record to withdraw that says so.
    fn needs_referee(&self) -> bool {
        let state = self.view.state();
        // Older subnets may use the record's name for something else.
        let has_record = |uid| {
            let record = state.records(uid).find(|(name, _)| *name == REFEREE_RECORD);
            record.is_some_and(|(_, record)| RefereeRecord::parse(&record.value).is_some())
        };
        state.uid_of(&self.hotkey.hotkey()).is_some_and(has_record)
            || !matches!(RefereeSettings::read(&self.data_dir), Ok(None))
    }
}
