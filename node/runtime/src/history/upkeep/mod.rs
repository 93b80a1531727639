//! The background task that keeps milestones, prunes the certificate log, fills its gaps and looks
//! for damage and a full disk (`docs/spec/history.md`).

mod filling;
pub(crate) mod kept_epochs;
mod scrubbing;
mod space;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use ganglion_config::settings::{AnchorBackend, Config, History};
use ganglion_consensus::ledger::State;
use ganglion_p2p as p2p;
use ganglion_persist::history::{HISTORY_EPOCHS, default_history};
use ganglion_persist::{
    Pruning, Rows, StoreAccess, creation_time, is_created_under_rules_3, keep_pay, maintain_log,
};
use ganglion_storage::{Reader, Recovered, Store, StoreError};
use ganglion_types::merkle;

use super::shared_reader::SharedReader;
use super::sources::Fetcher;
use crate::Context;
use crate::anchors::Anchors;
use crate::status::notices::Level;
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::history";

/// Epochs between two passes.
const PASS_EPOCHS: u64 = 16;
/// The wait before a pass, in which peers connect after a start, and a sync stores more epochs.
const PASS_DELAY: Duration = Duration::from_secs(2);
/// The most eras that one pass fetches.
const PASS_ERAS: usize = 64;
/// The size of the old log from which the notice `log_large` offers pruning.
const LARGE_BYTES: u64 = 1_000_000_000;

/// How much history a node keeps.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Retention {
    /// The epochs whose results are kept; `None` for all.
    pub(crate) history_epochs: Option<u64>,
    /// Whether the log is pruned, if the settings decide that.
    prunes: Option<bool>,
    created: Option<u64>,
}

impl Retention {
    pub(crate) fn new(
        config: &Config,
        store: &mut Store,
        found: &Recovered,
    ) -> Result<Self, StoreError> {
        let created = creation_time(store, found, ganglion_base::units::now_ms())?;
        let mut prunes = config.prune_log();
        if config.archive
            || config.serving.history == History::All
            || config.values.snapshot_every == 0
        {
            if prunes == Some(true) {
                tracing::warn!(target: LOG, "prune_log has no effect with archive, with history_epochs = all, or without snapshots");
            }
            prunes = Some(false);
        }

        let history_epochs = match config.serving.history {
            _ if config.archive => None,
            History::Auto if prunes == Some(true) => Some(HISTORY_EPOCHS),
            History::Auto => default_history(store, found)?,
            History::All => None,
            History::Epochs(epochs) => Some(epochs),
        };
        kept_epochs::record(store, history_epochs)?;
        Ok(Self { history_epochs, prunes, created })
    }

    /// The epochs whose cuts are kept; `None` for all.
    pub(crate) fn log_epochs(&self, state: &State) -> Option<u64> {
        let is_default = self.created.is_some_and(|time| is_created_under_rules_3(state, time));
        if self.prunes.unwrap_or(is_default) { self.history_epochs } else { None }
    }
}

pub(crate) struct Upkeep {
    dir: PathBuf,
    /// The flag that selects this node in a command.
    node_flag: String,
    is_archive: bool,
    retention: Retention,
    /// Whether the settings name a place for anchors, even if it could not be opened.
    has_backend: bool,
    anchors: Option<Anchors>,
    view: View,
    reader: SharedReader,
    network: p2p::Handle,
}

impl Upkeep {
    pub(crate) fn new(
        config: &Config,
        retention: Retention,
        context: &Context,
        network: &p2p::Handle,
    ) -> Self {
        Self {
            dir: config.data_dir.clone(),
            node_flag: config.node_flag(),
            is_archive: config.archive,
            retention,
            has_backend: config.anchor.backend != AnchorBackend::None,
            anchors: context.anchors.clone(),
            view: context.view.clone(),
            reader: context.library.clone(),
            network: network.clone(),
        }
    }

    /// Runs until it is aborted.
    pub(crate) async fn run(self) {
        tokio::join!(self.follow_epochs(), self.fill_gaps(), self.scrub(), self.watch_space());
    }

    /// A frozen node keeps its cuts as evidence.
    fn may_write(&self) -> bool {
        self.view.read(|now| now.storage.is_none() && now.forks.is_empty())
    }

    async fn follow_epochs(&self) {
        let mut certified = self.view.certified();
        loop {
            tokio::time::sleep(PASS_DELAY).await;
            let state = self.view.state();
            if self.may_write() {
                self.maintain(Arc::clone(&state)).await;
                self.fetch_eras(&state).await;
            }
            let next = state.epoch().get() + PASS_EPOCHS;
            if certified.wait_for(|epoch| epoch.get() >= next).await.is_err() {
                return;
            }
        }
    }

    /// The last anchored epoch, if this node is meant to anchor.
    fn anchored(&self) -> Option<u64> {
        let Some(status) = self.anchors.as_ref().map(Anchors::status) else {
            return self.has_backend.then_some(0);
        };
        status.publisher.is_some().then_some(status.done)
    }

    async fn maintain(&self, state: Arc<State>) {
        let kept = self.retention.log_epochs(&state);
        let pruning =
            kept.map(|history_epochs| Pruning { history_epochs, anchored: self.anchored() });
        let would_keep = self.retention.history_epochs.unwrap_or(HISTORY_EPOCHS);
        let before = state
            .epoch()
            .get()
            .saturating_sub(would_keep.max(state.hyperparameters().unbonding_epochs));
        if let Some(files @ 1..) =
            self.with(move |reader| maintain_log(reader, &state, pruning)).await
        {
            tracing::info!(target: LOG, files, "deleted old parts of the certificate log");
        }
        if kept.is_none() && self.retention.prunes.is_none() {
            let bytes = self.with(move |reader| bytes_before(reader, before)).await;
            self.view.notices().update("log_large", bytes.and_then(large_log));
        }
    }

    /// Fetches missing eras until one fails. The order is random, so that an era that no peer has
    /// does not block the others.
    async fn fetch_eras(&self, state: &State) {
        let Some(stored) = self.with(|reader| reader.era_file().keys()).await else { return };
        let unpaid = merkle::root::<&[u8]>([]);
        let mut missing: Vec<_> = state.closed_eras().iter().collect();
        missing.retain(|era| {
            stored.binary_search(&era.first).is_err() && era.pay_root != unpaid.as_bytes()
        });
        fastrand::shuffle(&mut missing);
        let mut fetcher = Fetcher::new(&self.network, state);
        for era in missing.into_iter().take(PASS_ERAS) {
            let first = era.first;
            let Some(rows) = fetcher.fetch(Rows::Pay(first), &era.pay_root).await else { return };
            self.with(move |reader| keep_pay(reader, first, rows)).await;
        }
    }
}

impl StoreAccess for Upkeep {
    /// Runs a job on a blocking thread, and logs its failure.
    async fn with<T: Send + 'static>(
        &self,
        job: impl FnOnce(&Reader) -> Result<T, StoreError> + Send + 'static,
    ) -> Option<T> {
        let reader = self.reader.reader()?;
        let result = tokio::task::spawn_blocking(move || job(&reader)).await.ok()?;
        result
            .inspect_err(|error| tracing::warn!(target: LOG, %error, "cannot maintain the history"))
            .ok()
    }
}

/// Estimates the size of the log before an epoch from its last record there.
fn bytes_before(reader: &Reader, before: u64) -> Result<u64, StoreError> {
    let mut bytes = 0;
    for run in reader.runs() {
        let last = before.min(*run.end());
        let size = reader.logged(last)?.map_or(0, |record| record.bytes().len() as u64);
        bytes += size * last.saturating_sub(*run.start());
    }
    Ok(bytes)
}

fn large_log(bytes: u64) -> Option<(Level, String)> {
    let text = format!(
        "Old cuts take about {} GB in the certificate log. Set `prune_log` to true to delete them \
         and their results, or to false to keep them.",
        bytes / LARGE_BYTES
    );
    (bytes >= LARGE_BYTES).then_some((Level::Info, text))
}
