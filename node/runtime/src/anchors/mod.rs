//! Publishes certified epochs to the chain that the operator configured. The subnet never waits for it.
//!
//! ```text
//! view ──newest epoch (watch)──────► task ──► Outbox ──► file, synced
//! HTTP ──commands (queue of 8)──────►  │  ◄── carry_out ──► Anchor (embedded, evm, substrate)
//!                                      └──► AnchorStatus ──► HTTP, metrics
//! ```
//! The task owns the outbox and publishes its state as [`AnchorStatus`]. A file or chain failure stops
//! or delays anchoring, but never stops the node.

mod budget;
pub mod chains;
mod cost;
mod exchange;
mod file;
mod lookup;
mod status;
pub(crate) mod task;
pub(crate) mod trusted;

use std::path::Path;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use ganglion_api::types::AnchorStatus;
use ganglion_chain::embedded::{Embedded, Entry, Reader};
use ganglion_chain::outbox::{Cuts, Judged, Truth, judge};
use ganglion_chain::{Anchor, AnchorError, CutHead, Reason, range_path};
use ganglion_config::keys::KeyPair;
use ganglion_config::settings::{AnchorBackend, AnchorConfig, AnchorFees};
use ganglion_types::{Canonical as _, Cut, CutId, Digest, Epoch, MerkleProof, SubnetId, limits};
use tokio::sync::mpsc;

use crate::history::shared_reader::SharedReader;
use crate::status::view::View;

pub use exchange::{Exchange, WitnessLogs};
pub use file::PaperFile;
pub use task::{Task, limit_publishers, stored_parked_reason};
pub use trusted::open_for_reading;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::anchors";

/// Capacity of the queue of operator commands.
pub const ORDERS: usize = 8;
/// Subdirectory of the data directory for anchor files.
const DIR: &str = "anchors";
/// Subdirectory of [`DIR`] for the copies of other nodes' witness logs.
const WITNESSES_DIR: &str = "witnesses";
/// How long the node retries a rate-limited request before it reports the failure.
const RATE_LIMIT_TIMEOUT: Duration = Duration::from_secs(30);

/// An operator's command to the anchoring task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Retry all pending anchors now.
    Retry,
}

/// A cloneable handle for querying and controlling anchoring.
#[derive(Clone, Debug)]
pub struct Anchors {
    status: Arc<RwLock<AnchorStatus>>,
    orders: mpsc::Sender<Order>,
    anchor: Arc<dyn Anchor>,
    settled: lookup::Settled,
    witness: Option<Witness>,
    cuts: StoredCuts,
    subnet: SubnetId,
}

/// This node's witness log, and its copies of other nodes' logs.
#[derive(Clone, Debug)]
struct Witness {
    own: Reader<PaperFile>,
    others: WitnessLogs,
}

/// Initialises the counters to 0, so that they are exported before their first event.
pub(crate) fn begin_metrics() {
    status::begin_metrics();
    exchange::begin_metrics();
}

impl Anchors {
    /// Returns the current anchoring status.
    #[must_use]
    pub fn status(&self) -> AnchorStatus {
        self.status.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Limits this node's own witness log to about its latest `entries`; `None` keeps all.
    pub fn keep_entries(&self, entries: Option<u64>) {
        if let Some(witness) = &self.witness {
            witness.own.keep(entries);
        }
    }

    /// Queues a command. Returns `false` if the queue is full or the anchoring task has ended.
    #[must_use]
    pub fn order(&self, order: Order) -> bool {
        self.orders.try_send(order).is_ok()
    }

    /// Finds the anchors that cover `epoch`, and compares each with this node's cuts.
    ///
    /// # Errors
    /// If the chain fails, or an incomplete search found no anchor.
    pub async fn find(&self, epoch: Epoch) -> Result<Vec<Judged>, AnchorError> {
        let mut found =
            lookup::find(self.anchor.as_ref(), &self.settled, self.subnet, epoch).await?;
        if let Some(logs) = self.witness_logs().cloned() {
            // With `block_in_place`, this thread could end afterwards, and with it any worker
            // that it started with `bwrap --die-with-parent`.
            let others = tokio::task::spawn_blocking(move || logs.covering(epoch)).await;
            let others = others.unwrap_or_else(|error| Err(std::io::Error::other(error)));
            let others = others.map_err(|error| {
                AnchorError::Unreachable(Reason::new(format!(
                    "cannot read the copy of a witness log: {error}"
                )))
            })?;
            found.extend(others.iter().filter_map(Entry::found));
        }
        let judged = found.into_iter().map(|found| {
            let truth = judge(&self.cuts, &found.payload);
            Judged { found, truth }
        });
        Ok(judged.collect())
    }

    /// Returns the Merkle proof of an epoch's cut within an anchor, if that anchor matches this
    /// node's cuts.
    #[must_use]
    pub fn path(&self, epoch: Epoch, judged: &Judged) -> Option<MerkleProof> {
        let payload = &judged.found.payload;
        if judged.truth != Truth::Same || !payload.covers(epoch) {
            return None;
        }
        let epochs = payload.first().get()..=payload.last().get();
        let cuts = epochs.map(|epoch| self.cuts.head(Epoch::new(epoch)).map(|head| head.cut));
        let cuts: Vec<CutId> = cuts.collect::<Option<_>>()?;
        let position = usize::try_from(epoch.get().checked_sub(payload.first().get())?).ok()?;
        range_path(&cuts, position)
    }

    /// Returns the length of this node's witness log, and up to `max` entries starting at number
    /// `from`. The result is empty if the node keeps no log.
    ///
    /// # Errors
    /// On I/O failure.
    pub fn entries(&self, from: u64, max: usize) -> std::io::Result<(u64, Vec<Entry>)> {
        let Some(Witness { own, .. }) = &self.witness else { return Ok((0, Vec::new())) };
        Ok((own.count(), own.entries(from, max)?))
    }

    /// Returns the copies of other nodes' witness logs. Only a node with its own log keeps copies.
    #[must_use]
    pub fn witness_logs(&self) -> Option<&WitnessLogs> {
        self.witness.as_ref().map(|witness| &witness.others)
    }
}

/// Reads certified cuts from the store, for building and checking anchors.
#[derive(Clone, Debug)]
pub struct StoredCuts(SharedReader);

impl Cuts for StoredCuts {
    fn head(&self, epoch: Epoch) -> Option<CutHead> {
        let reader = self.0.reader()?;
        let bytes = reader.cut(epoch.get()).ok().flatten()?;
        Cut::from_bytes(&bytes, limits::AGREEMENT_BYTES).ok().map(|cut| CutHead::of(&cut))
    }
}

/// An error that prevents anchoring from starting.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The anchor files could not be accessed.
    #[error("cannot use the anchor files: {0}")]
    File(#[from] std::io::Error),
    /// The outbox of pending anchors could not be opened.
    #[error("{0}")]
    Outbox(#[from] ganglion_chain::OutboxError),
    /// The chain settings are invalid.
    #[error("{0}")]
    Chain(#[from] AnchorError),
    /// The key that pays the fees is missing or invalid.
    #[error("{0}")]
    Key(String),
    /// The program was built without the Cargo feature for this chain.
    #[error("this program was built without the feature {0}; build it with --features chains")]
    NotBuilt(&'static str),
}

/// Sets up the configured anchor backend, or returns `None` if anchoring is off. The caller must
/// run the returned task.
///
/// # Errors
/// See [`StartError`]. The node then reports the error and runs without anchors.
pub fn start(
    (config, fees): (&AnchorConfig, &AnchorFees),
    data_dir: &Path,
    hotkey: &KeyPair,
    (subnet, store, view): (SubnetId, SharedReader, View),
) -> Result<Option<(Anchors, Task)>, StartError> {
    let dir = data_dir.join(DIR);
    let mut budget = None;
    let (anchor, witness): (Arc<dyn Anchor>, _) = match &config.backend {
        AnchorBackend::None => return Ok(None),
        AnchorBackend::Embedded => {
            std::fs::create_dir_all(&dir)?;
            // Each hotkey has its own log, so rotating the key starts a new one.
            let file = PaperFile::open(&dir.join(format!("witness-{}.log", hotkey.hotkey())))?;
            let mut salt = [0; 32];
            getrandom::fill(&mut salt).map_err(|error| StartError::Key(error.to_string()))?;
            let key = hotkey.signing_key().clone();
            let salt = Digest::new(salt);
            let log = Embedded::open(file, subnet, key, salt, ganglion_base::units::now_ms)?;
            let reader = log.reader();
            let others = WitnessLogs::open(&dir.join(WITNESSES_DIR), subnet)?;
            (Arc::new(log), Some(Witness { own: reader, others }))
        }
        external => {
            if let Some(warning) = chains::warning(external) {
                tracing::warn!(target: LOG, "{warning}");
            }
            std::fs::create_dir_all(&dir)?;
            let options = chains::Options {
                patience: RATE_LIMIT_TIMEOUT,
                tip_floor: fees.tip_floor,
                dir: Some(&dir),
            };
            let anchor = chains::open(external, Some(hotkey.signing_key()), options)?;
            if let Some(limit) = fees.daily_budget {
                let path = file::path(&dir, anchor.chain(), "budget");
                budget = Some(budget::Budget::open(path, limit)?);
            }
            (anchor, None)
        }
    };

    let cuts = StoredCuts(store.clone());
    let (orders, receiver) = mpsc::channel(ORDERS);
    let status = Arc::new(RwLock::new(status::initial(anchor.as_ref())));
    let outbox = task::open(&dir, anchor.as_ref(), &store, config)?;
    let settled = lookup::Settled::default();
    let anchors = Anchors { status, orders, anchor, settled, witness, cuts, subnet };
    let task = Task::new(outbox, budget, &anchors, (view, receiver));
    Ok(Some((anchors, task)))
}
