//! Applies the network faults that a testnet orders in a node's directory.
//!
//! The testnet replaces [`FAULTS_FILE`], and the node answers in [`FAULTS_APPLIED_FILE`]. A node
//! that starts without the first file, or in a directory that no testnet made, never looks again.

use std::num::NonZeroU64;
use std::path::{Path, PathBuf};
use std::time::Duration;

use ganglion_base::files::{self, FileError};
use ganglion_p2p as p2p;
use ganglion_p2p::{FaultControl, NetworkFaults, Reachable};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::node::NodeError;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::node";

/// The file that marks a directory as made by a testnet.
pub const TESTNET_MARKER: &str = "testnet-node";
/// The file with a node's [`FaultOrder`].
pub const FAULTS_FILE: &str = "network-faults.json";
/// The file with the number of the order that the node last applied.
pub const FAULTS_APPLIED_FILE: &str = "network-faults.applied";
/// Size limit of an order, enough for 5,000 hotkeys.
const ORDER_BYTES: u64 = 256 << 10;
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// All network faults of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FaultOrder {
    /// Tells this order from earlier ones.
    pub number: u64,
    /// Whether the node reaches only `peers`. Otherwise it reaches all but those.
    pub is_isolated: bool,
    /// The SS58 addresses of hotkeys.
    pub peers: Vec<String>,
    /// Milliseconds added to every round trip.
    pub latency_ms: u32,
    /// Bytes per second in each direction.
    pub bandwidth: Option<NonZeroU64>,
}

#[derive(Debug, thiserror::Error)]
enum OrderError {
    #[error(transparent)]
    File(#[from] FileError),
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    #[error("invalid hotkey {0:?}")]
    Hotkey(String),
}

/// Returns the number and the faults of the order in a node's directory.
fn read_order(dir: &Path) -> Result<(u64, NetworkFaults), OrderError> {
    let text = files::read_text(&dir.join(FAULTS_FILE), ORDER_BYTES)?;
    let order: FaultOrder = serde_json::from_str(&text)?;

    let peers = order.peers.into_iter().map(|key| key.parse().map_err(|_| OrderError::Hotkey(key)));
    let peers = peers.collect::<Result<_, _>>()?;
    let reachable =
        if order.is_isolated { Reachable::Only(peers) } else { Reachable::Except(peers) };
    let latency = Duration::from_millis(order.latency_ms.into());
    Ok((order.number, NetworkFaults { reachable, latency, bandwidth: order.bandwidth }))
}

/// Returns whether a testnet controls the network of the node in `dir`.
pub(crate) fn are_ordered(dir: &Path) -> bool {
    dir.join(TESTNET_MARKER).is_file() && dir.join(FAULTS_FILE).is_file()
}

/// Starts a network that has the ordered faults from its first connection on.
pub(crate) async fn start(
    dir: &Path,
    config: p2p::Config,
) -> Result<(p2p::Handle, mpsc::Receiver<p2p::Event>), NodeError> {
    let (_, faults) = read_order(dir)
        .map_err(|error| NodeError::Setting { setting: FAULTS_FILE, reason: error.to_string() })?;
    let (network, events, control) = p2p::start_with_faults(config, faults).await?;

    tokio::spawn(follow(dir.to_owned(), control));
    Ok((network, events))
}

/// Applies and confirms each new order, until the network stops.
async fn follow(dir: PathBuf, control: FaultControl) {
    let mut applied = None;
    let mut has_failed = false;
    while !control.is_stopped() {
        let outcome = apply_if_new(&dir, &control, &mut applied).await;
        if !has_failed && let Err(error) = &outcome {
            tracing::warn!(target: LOG, %error, "cannot follow the testnet's network faults");
        }
        has_failed = outcome.is_err();

        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn apply_if_new(
    dir: &Path,
    control: &FaultControl,
    applied: &mut Option<u64>,
) -> Result<(), OrderError> {
    let (number, faults) = read_order(dir)?;
    if *applied == Some(number) || !control.set(faults.clone()).await {
        return Ok(());
    }

    let path = dir.join(FAULTS_APPLIED_FILE);
    let written = tokio::fs::write(&path, number.to_string()).await;
    written.map_err(|source| FileError::Io { verb: "write", path, source })?;
    *applied = Some(number);
    tracing::info!(target: LOG, ?faults, "applied the testnet's network faults");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_order_counts_only_in_a_directory_that_a_testnet_made() {
        for (names, counts) in [
            (&[FAULTS_FILE][..], false),
            (&[TESTNET_MARKER], false),
            (&[FAULTS_FILE, TESTNET_MARKER], true),
        ] {
            let dir = tempfile::tempdir().unwrap();
            for name in names {
                std::fs::write(dir.path().join(name), "").unwrap();
            }
            assert_eq!(are_ordered(dir.path()), counts, "{names:?}");
        }
    }
}
