//! Reads the parent's last certified state from a running or stopped node.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use ganglion_api::condition::MissingValidator;
use ganglion_api::types::Status;
use ganglion_api::{Client, reachable};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units;
use ganglion_config::settings::Config;
use ganglion_consensus::ledger::{RowKey, State, Table};
use ganglion_persist::restart;
use ganglion_runtime::node::NodeError;
use ganglion_storage::{DirectoryLock, Holder};
use ganglion_types::{Body, Canonical as _, CutId, Item, Manifest, PeerRecord, Role, limits};

use crate::progress::Progress;
use crate::stopped;

/// Epoch lengths without a certified cut after which a subnet counts as halted.
const HALTED_AFTER: u64 = 3;
/// Timeout for one page of ledger rows, for which the node may have to re-execute epochs.
const PAGE_WAIT: Duration = Duration::from_secs(65);

/// A node's copy of the subnet that is relaunched.
#[derive(Debug)]
pub struct Parent {
    /// The ledger after the last epoch that the node has.
    pub state: State,
    /// `None` for a stopped node.
    status: Option<Status>,
    /// The peers that a stopped node has stored.
    pub(crate) peers: Vec<PeerRecord>,
}

/// Returns whether a process uses the data directory.
pub fn is_running(dir: &Path) -> bool {
    matches!(DirectoryLock::holder(dir), Ok(Holder::Process(_)))
}

/// Creates a client for the node running in `dir`. Fails until the node has recorded its API
/// address.
pub fn client(dir: &Path) -> Result<Client, Failure> {
    let address = ganglion_api::announced(dir).ok_or_else(|| {
        let message = format!("{} is in use, but no node serves an API there", dir.display());
        Failure::environment(Code::NODE_NOT_STARTED, message)
    })?;
    Ok(Client::new(&reachable(address).to_string())?)
}

/// Returns the role of a running or stopped node by its own ledger, if that can be read.
pub fn role_of(config: &Config, manifest: &Manifest, progress: &mut dyn Progress) -> Option<Role> {
    let state = Parent::read(config, &Arc::new(manifest.clone()), progress).ok()?.state;
    let uid = state.uid_of(&stopped::hotkey(config).ok()?)?;
    Some(state.participant(uid)?.role)
}

impl Parent {
    /// Reads the ledger through a running node's API, or from a stopped node's files.
    pub fn read(
        config: &Config,
        manifest: &Arc<Manifest>,
        progress: &mut dyn Progress,
    ) -> Result<Self, Failure> {
        if is_running(&config.data_dir) {
            Self::query(&client(&config.data_dir)?, manifest)
        } else {
            Self::open(&config.data_dir, manifest, progress)
        }
    }

    pub(crate) fn open(
        dir: &Path,
        manifest: &Arc<Manifest>,
        progress: &mut dyn Progress,
    ) -> Result<Self, Failure> {
        let subnet = *manifest.subnet_id().as_bytes();
        let (mut store, found) =
            stopped::open_store(dir, subnet, progress).map_err(NodeError::from)?;
        let state = restart::recover(&mut store, &found, manifest).map_err(NodeError::from)?;
        let rows = store.reader().peers().map_err(NodeError::from)?;
        let peers = rows.iter().filter_map(|row| {
            match Item::from_bytes(&row.record, limits::ITEM_BYTES).ok()?.body() {
                Body::PeerRecord(record) => Some(record.clone()),
                _ => None,
            }
        });
        Ok(Self { state, status: None, peers: peers.collect() })
    }

    fn query(client: &Client, manifest: &Arc<Manifest>) -> Result<Self, Failure> {
        let status = client.status()?;
        let ledger = client.ledger()?;
        let state = if ledger.epoch == 0 {
            // The stages route has no rows for genesis, so build that state from the manifest.
            State::genesis(manifest.clone()).ok()
        } else {
            let mut rows = BTreeMap::new();
            for table in Table::ALL {
                if ledger.tables.get(table.name()).is_some_and(|rows| *rows > 0) {
                    read_table(client, ledger.epoch, table, &mut rows)?;
                }
            }
            let head = hex::decode(&ledger.cut).ok().and_then(|bytes| CutId::from_slice(&bytes));
            head.and_then(|head| State::from_rows(manifest.clone(), head, &rows).ok())
        };
        let state = state.filter(|state| {
            state.root().to_hex() == ledger.state_root && state.subnet().to_hex() == status.subnet
        });
        let state = state.ok_or_else(|| invalid_state(client))?;
        Ok(Self { state, status: Some(status), peers: Vec::new() })
    }

    /// Returns the validators that the running node considers offline.
    pub fn missing(&self) -> Option<&[MissingValidator]> {
        Some(&self.status.as_ref()?.presence.as_ref()?.missing)
    }

    /// Returns a reason to suspect that this is not the subnet's final state, if there is one.
    pub fn liveness_evidence(&self) -> Option<String> {
        let epoch = self.state.epoch();
        let length = self.state.timing().epoch_ms;
        if let Some(ahead) = self.status.as_ref().and_then(|report| report.behind) {
            return Some(format!(
                "this node is at epoch {epoch}, but a peer reports epoch {ahead}"
            ));
        }
        let Some(age) = units::now_ms().checked_sub(self.state.chain().time) else {
            // The last cut's time is in the future because of a wrong clock, so rely on the running
            // node's notices.
            let mut notices = self.status.iter().flat_map(|report| &report.notices);
            let is_halted = notices.any(|notice| matches!(&*notice.code, "halted" | "successor"));
            let time = units::show_time(self.state.chain().time);
            return (!is_halted).then(|| {
                format!("the subnet does not look halted: epoch {epoch} has the future time {time}")
            });
        };
        (age < length.saturating_mul(HALTED_AFTER)).then(|| {
            let age = units::show_ms(age / 1_000 * 1_000);
            format!("the subnet does not look halted: epoch {epoch} was certified {age} ago")
        })
    }

    /// Fails if the node sees signs that the subnet still runs.
    pub fn require_halted(&self) -> Result<(), Failure> {
        let Some(evidence) = self.liveness_evidence() else { return Ok(()) };
        Err(Failure::check(Code::NOT_HALTED, evidence))
    }

    /// Returns warnings where the successor's excluded validators differ from those that this node
    /// sees offline.
    pub fn warnings(&self, successor: &Manifest) -> Vec<String> {
        if self.status.as_ref().is_none_or(|report| report.peers == 0) {
            let epoch = self.state.epoch();
            return vec![format!(
                "this node is stopped or has no peers, so it cannot tell whether epoch {epoch} is \
                 the subnet's last. Compare it with another operator's."
            )];
        }
        let (Some(missing), Some(succession)) = (self.missing(), successor.succession()) else {
            return Vec::new();
        };
        let members = self.state.participants().filter(|(_, participant)| participant.is_member());
        let warnings = members.filter_map(|(uid, participant)| {
            let is_missing = missing.iter().any(|absent| absent.uid == uid.get());
            match (succession.without.contains(&participant.hotkey), is_missing) {
                (true, false) => Some(format!("uid {uid} is left out, although it is online.")),
                (false, true) => Some(format!(
                    "uid {uid} keeps its stake, but this node does not hear from it. It may have moved already."
                )),
                _ => None,
            }
        });
        warnings.collect()
    }
}

fn read_table(
    client: &Client,
    epoch: u64,
    table: Table,
    rows: &mut BTreeMap<RowKey, Vec<u8>>,
) -> Result<(), Failure> {
    let mut after = None;
    loop {
        let page = client.within(PAGE_WAIT).stage_rows(
            epoch,
            table.name(),
            after.as_deref(),
            Some(1_000),
        )?;
        let before = rows.len();
        for row in &page.rows {
            let decoded = hex::decode(&row.key).ok().zip(hex::decode(&row.value).ok());
            let (key, value) = decoded.ok_or_else(|| invalid_state(client))?;
            rows.insert((table.number(), key), value);
        }
        // A page without new rows ends the loop, even if the node claims to have more.
        if !page.more || rows.len() == before {
            return Ok(());
        }
        let Some(last) = page.rows.last() else { return Ok(()) };
        after = Some(last.key.clone());
    }
}

fn invalid_state(client: &Client) -> Failure {
    let message = format!("the node at {} did not send a state of this manifest", client.base());
    Failure::environment(Code::OTHER_SUBNET, message)
        .with_hint("Stop the node, and run the command again: it then reads the node's files.")
}
